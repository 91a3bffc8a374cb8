package store

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxCardCodes is the most codes, including revoked ones, that a replacement handles.
const maxCardCodes = 64

// CardRequest asks for a gift card's code.
type CardRequest struct {
	// Wallet is the card's wallet. A sale derives its name from Key if only the tenant is set.
	Wallet ledger.BudgetID
	// Key is the idempotency key. Only the same caller can repeat a request.
	Key string
	By  ledger.Caller
	// Text is the code, or empty to generate one.
	Text string
	// Order is the order that has bought the card of a sale, or empty.
	Order string
	// ExpectedCode, unless empty, is the ID of the code that a card must have when its replacement first arrives.
	ExpectedCode string
}

// SoldWallet returns the wallet that the request's sale creates.
func (req *CardRequest) SoldWallet() ledger.BudgetID {
	wallet := req.Wallet
	if wallet.IsZero() {
		sum := sha256.Sum256([]byte(req.Key))
		wallet.Key = fmt.Sprintf("card-%x", sum[:8])
	}
	return wallet
}

// Card is the result of a [CardRequest].
type Card struct {
	Code     *coupon.Code
	Replayed bool
	// PriceIgnored is [ledger.Result.PriceIgnored] of a sale.
	PriceIgnored bool
	// OrderIgnored is set if only the repeat of a sale names an order.
	OrderIgnored bool
}

// SellCard creates a wallet, grants it fund and creates its code, in one transaction. After APPROVAL_REQUIRED the wallet
// and the code exist, and after any other rejection nothing does. holder may be empty.
func (s *Store) SellCard(ctx context.Context, req CardRequest, fund ledger.Command, holder string) (Card, error) {
	if r := ledger.CheckOptionalID("order_id", req.Order); r != nil {
		return Card{}, r
	}
	req.Wallet = req.SoldWallet()
	create := createWallet(fund.Currency)
	if fund.TTL == 0 && fund.Terms == nil {
		fund.Priority = ledger.MaxPriority // a FUND without any term would create no grant
	}
	cmds := []*ledger.Command{&create, &fund}
	for _, c := range cmds {
		c.Budget, c.By = req.Wallet, req.By
		*c = c.Normalize()
		if r := c.Validate(); r != nil {
			return Card{}, r
		}
	}
	var funded Applied
	var orderIgnored bool
	card, err := s.issueCard(ctx, &req, cmds, func(b *batch, code *coupon.Code, exists bool) error {
		wallet, err := b.books.Budget(req.Wallet)
		if err != nil {
			return err
		}
		if wallet != nil && (!exists || code.Holder != holder) {
			return &ledger.Rejection{
				Code: ledger.IdempotencyConflict, Field: "wallet", Value: req.Wallet.String(),
				Message: "exists, and was not created by this sale",
				Instead: "repeat a sale with its first credential and values; another key and wallet would sell a second card",
			}
		}
		if r := ledger.CheckOptionalID("customer", holder); r != nil {
			return r
		}
		if holder != "" && !exists {
			code.Holder, code.Assigned = holder, b.now
		}
		if exists && b.soldOtherwise(&fund) {
			return coupon.Exists("code", code)
		}
		if !exists {
			if err := b.awaitOtherRegions(code, req.Text == ""); err != nil {
				return err
			}
		}
		if funded, _, err = b.runInTurn(cmds...); err != nil {
			return err
		}
		if funded.Err != nil && !awaitsApproval(funded.Err) {
			return funded.Err
		}

		if !exists {
			return b.addToOrder(req.Order, &fund)
		}
		orderIgnored, err = b.compareOrder(req.Order, wallet)
		return err
	})
	if err = cmp.Or(err, funded.Err); err != nil {
		return Card{}, err
	}

	card.PriceIgnored, card.OrderIgnored = funded.Result.PriceIgnored, orderIgnored
	return card, nil
}

// awaitOtherRegions lists the sale of a card as unconfirmed if there are other regions, to which its retry may have gone.
func (b *batch) awaitOtherRegions(code *coupon.Code, generated bool) error {
	var value []byte
	if generated {
		value = []byte{schema.SaleByWallet}
	}

	others, _, err := b.tx.Snapshot().Range(b.s.keys.Regions().All(), kv.RangeOptions{Limit: 1}).Wait()
	if len(others) > 0 {
		b.tx.Set(b.s.keys.UnconfirmedSale(code.Budget.Tenant, code.ID), value)
	}
	return err
}

// soldOtherwise reports whether a wallet has had funds, but not through fund.
func (b *batch) soldOtherwise(fund *ledger.Command) bool {
	wallet, err := b.books.Bucket(ledger.BucketID{Budget: fund.Budget})
	return err == nil && wallet.Value.Grants != nil && !b.rows.Receipt(fund.Budget.Tenant, fund.ID).Exists
}

// ReplaceCard revokes the codes of a gift card, ends their holds, and creates a code with the terms of the latest, and with
// its holder unless that is erased.
func (s *Store) ReplaceCard(ctx context.Context, req CardRequest, reason string) (Card, error) {
	if r := coupon.CheckReason(reason); r != nil {
		return Card{}, r
	}
	var revoked int64
	card, err := s.issueCard(ctx, &req, nil, func(b *batch, code *coupon.Code, exists bool) error {
		old, err := s.cardCodes(b.tx, req.Wallet)
		switch {
		case err != nil:
			return err
		case exists && len(old) == 1: // the lost code itself
			return coupon.Exists("code", code)
		case exists:
			return nil
		}
		if err := s.checkExpectedCode(b.tx, &req); err != nil {
			return err
		}

		latest := slices.MaxFunc(old, func(a, b coupon.Code) int { return a.Created.Compare(b.Created) })
		code.Terms, code.Holder, code.Assigned = latest.Terms, latest.Holder, latest.Assigned
		if latest.HolderIsErased() {
			code.Holder = ""
		}
		revoked = 0
		for _, c := range old {
			if c.State == coupon.Revoked {
				continue
			}
			next := c
			next.State, next.Reason = coupon.Revoked, cmp.Or(reason, "replaced")
			schema.Codes.Put(s.keys, b.tx, &c, &next)
			b.tx.Set(s.keys.Note(next.Note(b.now, coupon.NoteRevoked)), nil)
			s.Coupons.Log(b.tx, next.Act(b.now, coupon.ActReplaced, req.By.Person))
			revoked++
		}

		s.Coupons.Log(b.tx, code.Act(b.now, coupon.ActReplacement, req.By.Person))
		return nil
	})
	if err != nil {
		return Card{}, err
	}

	s.Coupons.Totals.Revoked.Add(revoked)
	return card, s.endRevokedHolds(ctx, req.Wallet)
}

// checkExpectedCode rejects the replacement of a code that its sender has not seen. Ana and Ben both replace a lost card.
// Without the check, Ben would revoke the code that Ana has just given to the customer.
func (s *Store) checkExpectedCode(r kv.Reader, req *CardRequest) error {
	if req.ExpectedCode == "" {
		return nil
	}

	current, err := s.Coupons.CurrentCard(r, req.Wallet)
	if err != nil || current.ID == req.ExpectedCode {
		return err
	}
	return &ledger.Rejection{ // without the value, in case it is a code's text
		Code: ledger.CodeIllegalState, Field: "expected_code_id", Message: "is not the ID of the card's current code",
		Instead: "read the card again (coffer wallet get)",
	}
}

// CheckCardEnd rejects a wallet that is not a gift card, or whose code would stop paying before end. Only codes from
// CreateCode and from imports of codes have an end of their own.
func (s *Store) CheckCardEnd(ctx context.Context, wallet ledger.BudgetID, end time.Time) error {
	return s.db.Read(ctx, func(r kv.Reader) error {
		codes, err := s.cardCodes(r, wallet)
		for _, c := range codes {
			if own := c.Expires(); c.State != coupon.Revoked && !own.IsZero() && (end.IsZero() || own.Before(end)) {
				return &ledger.Rejection{
					Code: ledger.CodeIllegalState, Field: "code", Value: c.Masked(), Message: "has an earlier end of its own",
					Instead: "remove that end first (coffer code update)",
				}
			}
		}
		return err
	})
}

// cardCodes returns the codes of a wallet, which must have one.
func (s *Store) cardCodes(r kv.Reader, wallet ledger.BudgetID) ([]coupon.Code, error) {
	entries, _, err := r.Range(s.keys.CodesOf(wallet, coupon.GiftCard).All(), kv.RangeOptions{Limit: maxCardCodes + 1}).Wait()
	switch {
	case err != nil:
		return nil, err
	case len(entries) == 0:
		return nil, &ledger.Rejection{
			Code: ledger.CodeNotFound, Field: "wallet", Message: "is not the wallet of a gift card",
			Instead: "look up the card's wallet (coffer code get)",
		}
	case len(entries) > maxCardCodes:
		return nil, ledger.Invalid("wallet", wallet.String(), fmt.Sprintf("up to %d codes", maxCardCodes), "has too many codes")
	}
	return schema.Codes.ResolveAll(s.keys, r, entries)
}

// issueCard runs a batch that may run cmds, and creates the requested code unless the wallet has it. prepare does the
// rest of the work, and may change a new code.
func (s *Store) issueCard(
	ctx context.Context, req *CardRequest, cmds []*ledger.Command, prepare func(b *batch, code *coupon.Code, exists bool) error,
) (card Card, err error) {
	if r := ledger.CheckID("idempotency_key", req.Key); r != nil {
		return card, r
	}
	wrote := false
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		b := s.newBatch(tx, s.db.Now())
		b.issuesCard = true
		b.books.PrefetchAll(req.Wallet)
		if req.Order != "" {
			b.rows.PrefetchOrder(ledger.OrderKey{Tenant: req.Wallet.Tenant, Order: req.Order})
		}
		if err := b.load(nil, cmds); err != nil {
			return err
		}
		code, exists, err := b.cardCode(req, db.Names(ctx, req.By.Person), len(cmds) > 0)
		if err != nil {
			return err
		}
		if err := prepare(b, code, exists); err != nil {
			return err
		}
		if !exists {
			wrote = true
			schema.Codes.Put(s.keys, tx, nil, code)
			tx.Set(s.keys.Note(code.Note(b.now, coupon.NoteCreated)), nil)
		}
		card = Card{Code: code, Replayed: exists && !(wrote && a.MayHaveCommitted)}
		b.flush()

		if wallet, _ := b.books.Cached(req.Wallet); wallet != nil && wallet.Revoked {
			return coupons.MarkRevokedCards(tx, s.db, req.Wallet)
		}
		return nil
	})
	if err != nil {
		return Card{}, err
	}
	if !card.Replayed {
		s.Coupons.Totals.Created.Add(1)
	}
	return card, nil
}

// cardCode returns the requested code, either stored under one of the caller's names or new.
func (b *batch) cardCode(req *CardRequest, names []string, sale bool) (code *coupon.Code, exists bool, err error) {
	secret, err := b.s.Coupons.EnsureSecret(b.tx)
	if err != nil {
		return nil, false, err
	}

	stored, err := db.Gather(b.tx, names, func(tx kv.Reader, name string) (*coupon.Code, error) {
		id, _, rej := req.codeRequest(secret, name, sale).Identify(secret)
		if rej != nil {
			return nil, rej
		}
		return schema.Codes.Get(b.s.keys, tx, b.s.keys.Code(req.Wallet.Tenant, id))
	})
	code = cmp.Or(stored...)
	switch {
	case err != nil:
		return nil, false, err
	case code != nil && (code.Budget != req.Wallet || req.Text != "" && !sale && code.State == coupon.Revoked):
		return nil, false, coupon.Exists("code", code)
	case code != nil:
		return code, true, nil
	}
	wallet, err := b.books.Budget(req.Wallet)
	if err != nil {
		return nil, false, err
	}

	r := req.codeRequest(secret, req.By.Person, sale)
	id, text, _ := r.Identify(secret) // validated above
	code, _, rej := coupon.Create(b.now, r, id, text, cmp.Or(wallet, &ledger.Budget{Kind: ledger.KindWallet}), nil)
	if rej != nil {
		return nil, false, rej
	}
	return code, false, nil
}

// codeRequest returns the request for the card's code, as a caller with this name makes it.
func (req *CardRequest) codeRequest(secret *coupon.Secret, name string, sale bool) *coupon.Request {
	r := &coupon.Request{Budget: req.Wallet, Kind: coupon.GiftCard, Text: req.Text}
	if r.Text == "" { // with the secret in the key, no other call and no other caller can derive the same text
		r.Key = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%x %t %q %q", secret[:], sale, name, req.Key)))
	}
	return r
}

// createWallet returns the command, without its budget, that creates the wallet of a sale or an import.
func createWallet(currency string) ledger.Command {
	return ledger.Command{
		Op: ledger.OpCreate, Kind: ledger.KindWallet, Currency: currency, Buckets: 1,
		Policy: ledger.Policy{LateCommit: ledger.LateReclaim},
	}
}

// runInTurn runs the commands that are not nil until one is rejected. It returns the last result, and whether any
// command took effect.
func (b *batch) runInTurn(cmds ...*ledger.Command) (last Applied, changed bool, err error) {
	for _, c := range cmds {
		if c == nil {
			continue
		}
		if err = b.run(c, &last); err != nil || last.Err != nil {
			break
		}
		changed = changed || !last.Result.Replayed
	}
	return last, changed, err
}

func awaitsApproval(err error) bool {
	return errors.Is(err, &ledger.Rejection{Code: ledger.ApprovalRequired})
}
