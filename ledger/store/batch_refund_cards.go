package store

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A return voids the sales of its gift cards in its own transaction, so a card cannot be spent between the check and the void.

// cardChange returns the void that the return c makes of a card, or the opposite if c is an undo.
func cardChange(c *ledger.Command, wallet, grant string, amount int64) *ledger.Command {
	card := ledger.ParseBudget(c.Key.Tenant, wallet)
	change := &ledger.Command{
		Op: ledger.OpVoidGrant, Budget: card, Amount: amount,
		ID: "return-" + hashText(card.String()) + hashText(c.Key.Order) + hashText(c.ID), Terms: &ledger.Terms{Name: grant},
		Correlation: c.Correlation, By: c.By,
	}

	if c.Op == ledger.OpUndoRefund {
		change.Op, change.ID, change.Terms.Size = ledger.OpUndoVoid, change.ID+"-undo", ledger.UpTo
	}
	return change
}

func hashText(s string) string { return fmt.Sprintf("%016x", ledger.Hash64(0, s)) }

// SoldCards implements order.Transaction.
func (t orderTransaction) SoldCards(c *ledger.Command) ([]revision.SoldCard, error) {
	wallets := c.Order.Refund.Cards.Wallets
	if len(wallets) == 0 {
		return nil, nil
	}

	grants, err := t.saleKeys(c.Key.Tenant, wallets)
	if err != nil {
		return nil, err
	}

	voids := make([]*ledger.Command, len(wallets))
	for i, wallet := range wallets {
		voids[i] = cardChange(c, wallet, grants[i], 0)
	}
	if err := t.loadCardChanges(voids); err != nil {
		return nil, err
	}

	o := t.rows.Order(c.Key)
	currency := o.History.Standing(o.Benefits).Account.Price.Currency

	cards := make([]revision.SoldCard, len(wallets))
	for i, void := range voids {
		cards[i].Wallet = wallets[i]
		if err := t.describeSale(&cards[i], void, currency); err != nil {
			return nil, err
		}

		if wallet, _ := t.books.Cached(void.Budget); wallet != nil && wallet.SoldWith != o.ID {
			cards[i].OtherOrder = wallet.SoldWith
		}
	}
	return cards, nil
}

// saleKeys returns the key of each wallet's first grant, or "" if the wallet is no gift card.
func (b *batch) saleKeys(tenant string, wallets []string) ([]string, error) {
	ids := make([]ledger.BudgetID, len(wallets))
	for i, name := range wallets {
		ids[i] = ledger.ParseBudget(tenant, name)
		b.books.PrefetchAll(ids[i])
	}

	// A lot that has nothing left moves out of its wallet's row.
	type cardRows struct{ codes, spent []kv.KeyValue }
	stored, err := db.Gather(b.tx, ids, func(r kv.Reader, id ledger.BudgetID) (rows cardRows, err error) {
		first := kv.RangeOptions{Limit: 1}
		codes, spent := r.Range(b.s.keys.CodesOf(id, coupon.GiftCard).All(), first), r.Range(b.s.keys.SpentLots(id).All(), first)
		if rows.codes, _, err = codes.Wait(); err == nil {
			rows.spent, _, err = spent.Wait()
		}
		return rows, err
	})
	if err != nil {
		return nil, err
	}

	keys := make([]string, len(ids))
	for i, id := range ids {
		if len(stored[i].codes) == 0 {
			continue
		}
		if keys[i], err = b.firstGrant(id, stored[i].spent); err != nil {
			return nil, err
		}
	}
	return keys, nil
}

// firstGrant returns the name of the oldest lot that a wallet has created, among those in its row and the given rows.
func (b *batch) firstGrant(id ledger.BudgetID, rows []kv.KeyValue) (string, error) {
	wallet, err := b.books.Bucket(ledger.BucketID{Budget: id})
	if err != nil || wallet.Value.Lots == nil {
		return "", err
	}

	known := slices.Clone(wallet.Value.Lots.Lots)
	for _, row := range rows {
		l, err := schema.DecodeLot(row.Value)
		if err != nil {
			return "", schema.Corrupt("lot of wallet "+id.String(), err)
		}
		known = append(known, *l)
	}

	var first *lots.Lot
	for i := range known {
		if l := &known[i]; l.Root.Wallet == id.String() && (first == nil || first.Root.After(l.Root)) {
			first = l
		}
	}
	if first == nil {
		return "", nil
	}
	return first.Grant, nil
}

// describeSale fills in a card from the grant that its void names, unless that is no sale.
func (b *batch) describeSale(card *revision.SoldCard, void *ledger.Command, currency string) error {
	grant := void.NamedGrant()
	if grant == "" {
		return nil
	}

	v := ledger.BudgetView{Now: b.now}
	v.Budget, _ = b.books.Cached(void.Budget)
	if err := b.loadBalances(void, &v); err != nil {
		return err
	}

	var isSale bool
	err := b.books.WithLots(func() { card.CardSale, isSale = v.CardSale(grant, currency) })
	if isSale {
		card.Grant = grant
	}
	return err
}

// MoveCards implements order.Transaction.
func (t orderTransaction) MoveCards(c *ledger.Command, cards []revision.TakenCard) error {
	var changes []*ledger.Command
	for _, card := range cards {
		change := cardChange(c, card.Wallet, card.Grant, card.Voided)

		// Only this kind of void reaches expired value. It leaves no debt, because the amount has nothing that is spent.
		overrides := c.Op == ledger.OpRefundOrder && c.Order.Refund.Cards.Override

		// The undo of a return never means a void that has forgiven.
		if overrides || c.Op == ledger.OpUndoRefund {
			change.Terms.Spent = ledger.OweSpent
		}
		changes = append(changes, change)
	}
	if err := t.loadCardChanges(changes); err != nil {
		return err
	}
	changes = slices.DeleteFunc(changes, func(change *ledger.Command) bool { return change.Amount == 0 })

	// A rejection after the first card has changed would abort the whole batch.
	for _, change := range changes {
		if err := t.checkBudgetCommand(change); err != nil {
			return err
		}
	}

	for _, change := range changes {
		t.review.Exempt = change // the return has had its approval
		if err := t.runBudget(change, new(Applied)); err != nil {
			return t.abort(err)
		}
	}

	for _, card := range cards {
		t.countReturn(c, card)
	}
	return nil
}

// countReturn adds the return c to the receipt of a card's sale, or subtracts it if c is its undo.
func (b *batch) countReturn(c *ledger.Command, card revision.TakenCard) {
	if c.Op == ledger.OpUndoRefund {
		card.Value, card.Price = -card.Value, -card.Price
	}

	row := b.rows.Receipt(c.Key.Tenant, card.Grant)
	sale := *row.Value
	sale.Returns.Value += card.Value
	sale.Returns.Price += card.Price
	row.Set(&sale)
}

// checkReturnedCard rejects a caller's undo of a void that returns have counted. d is the decision that accepts c.
//
// The shop voids a card of 100, and the return of its line gives the 100 back. After the undo, the customer would have 200.
func (b *batch) checkReturnedCard(c *ledger.Command, d *ledger.BudgetDecision) *ledger.Rejection {
	followsReturn := c == b.review.Exempt
	if c.Op != ledger.OpUndoVoid || followsReturn || d.Grant == nil || d.Grant.VoidedAmount() >= d.Grant.Returns.Value {
		return nil
	}

	return &ledger.Rejection{
		Code: ledger.GrantIllegalState, Field: "grant", Value: ledger.Excerpt(c.Terms.Name),
		Message: "is the sale of a gift card that a return has taken back",
		Instead: "undo that return first (coffer order return --undo), or grant the amount again (coffer wallet grant)",
	}
}

// loadCardChanges reads the wallets, receipts and lots of all changes together.
func (b *batch) loadCardChanges(changes []*ledger.Command) error {
	changes = slices.DeleteFunc(slices.Clone(changes), func(c *ledger.Command) bool { return c.NamedGrant() == "" })
	for _, change := range changes {
		b.books.PrefetchAll(change.Budget)
	}

	if err := b.rows.LoadReceipts(changes); err != nil {
		return err
	}
	return b.prefetchLots(changes)
}
