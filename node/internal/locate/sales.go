package locate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// A card with a given code may have been sold in another region, if its sale is a retry. The question before the sale
// cannot see a concurrent one, and may get no answer. So the sale stays unconfirmed until a later question is answered.

// salesPerPass stays within what a peer answers at once.
const salesPerPass = answeredPerSecond * savedSeconds

// CheckSale rejects the sale of a gift card whose code only another region has.
func (l *Locator) CheckSale(ctx context.Context, tenant, code string) error {
	peers, err := l.peers(ctx)
	if err != nil || len(peers) == 0 {
		return err
	}

	// The sale itself rejects a text that is no code.
	if canonical, _ := coupon.Canonical("code", code); canonical == "" {
		return nil
	}

	own, err := l.store.Coupons.Lookup(ctx, tenant, code)
	if err != nil || own[0] != nil {
		return err
	}

	answers := l.ask(ctx, l.withoutSilent(peers), tenant, &cofferv1.LocateRequest{Codes: []string{code}}, questionTimeout)
	if seller := sellerOf(answers, 0); seller != nil {
		return wrongRegion(seller.region, "region", "has the code")
	}
	return nil
}

// sellerOf returns the answer of a region that has the question's code i, or nil.
func sellerOf(answers []answer, i int) *answer {
	for n := range answers {
		known := answers[n].GetCodes()[i]
		if known == cofferv1.CodeAnswer_CODE_ANSWER_USABLE || known == cofferv1.CodeAnswer_CODE_ANSWER_ENDED {
			return &answers[n]
		}
	}
	return nil
}

// isUnknownToAll reports whether every region that is not drained has denied having the question's code i.
func isUnknownToAll(peers map[string]region.Region, answers []answer, i int) bool {
	for _, peer := range peers {
		denies := func(a answer) bool {
			return a.region.Name == peer.Name && a.GetCodes()[i] == cofferv1.CodeAnswer_CODE_ANSWER_UNKNOWN
		}
		if !peer.Drained && !slices.ContainsFunc(answers, denies) {
			return false
		}
	}
	return true
}

func (f *FollowUp) followSales(ctx context.Context, peers map[string]region.Region) error {
	cards, err := f.readSales(ctx)
	if err != nil {
		return err
	}

	byTenant := map[string][]*coupon.Code{}
	for _, card := range cards {
		byTenant[card.Budget.Tenant] = append(byTenant[card.Budget.Tenant], card)
	}

	var errs []error
	for _, cards := range byTenant {
		for batch := range slices.Chunk(cards, maxCodes) {
			errs = append(errs, f.confirmSales(ctx, peers, batch))
		}
	}
	return errors.Join(errs...)
}

// readSales returns the cards of the next page of unconfirmed sales.
func (f *FollowUp) readSales(ctx context.Context) (cards []*coupon.Code, err error) {
	keys := &f.store.DB().Keys
	prefix := keys.UnconfirmedSales()
	rest := prefix.All()
	if f.nextSale != nil {
		rest.Begin = f.nextSale
	}

	err = f.store.DB().Read(ctx, func(r kv.Reader) error {
		rows, more, err := r.Range(rest, kv.RangeOptions{Limit: salesPerPass}).Wait()
		if err != nil {
			return err
		}

		f.nextSale = nil
		if more && len(rows) > 0 {
			f.nextSale = append(slices.Clone(rows[len(rows)-1].Key), 0)
		}

		cards, err = db.Gather(r, rows, func(r kv.Reader, row kv.KeyValue) (*coupon.Code, error) {
			key := schema.KeyReader{B: row.Key[len(prefix):]}
			return schema.Codes.Get(keys, r, keys.Code(key.Str(), key.Str()))
		})
		return err
	})
	return slices.DeleteFunc(cards, func(c *coupon.Code) bool { return c == nil }), err
}

// confirmSales asks about cards of one tenant, and opens a case for each that another region has too.
func (f *FollowUp) confirmSales(ctx context.Context, peers map[string]region.Region, cards []*coupon.Code) error {
	request := &cofferv1.LocateRequest{}
	for _, card := range cards {
		request.Codes = append(request.Codes, card.Text)
	}
	answers := f.ask(ctx, f.withoutSilent(peers), cards[0].Budget.Tenant, request, followUpTimeout)

	var answered []*coupon.Code
	var found []casefile.Case
	for i, card := range cards {
		seller := sellerOf(answers, i)
		if seller == nil && !isUnknownToAll(peers, answers, i) {
			continue
		}
		answered = append(answered, card)

		if seller != nil {
			c, err := f.soldTwice(ctx, card, seller.region.Name)
			if err != nil {
				return err
			}
			found = append(found, c)
		}
	}
	if len(answered) == 0 {
		return nil
	}

	d := f.store.DB()
	return d.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		for _, card := range answered {
			tx.Clear(d.Keys.UnconfirmedSale(card.Budget.Tenant, card.ID))
		}
		return f.store.Cases.Change(tx, d.Now(), nil, found, "")
	})
}

func (f *FollowUp) soldTwice(ctx context.Context, card *coupon.Code, seller string) (casefile.Case, error) {
	wallet, err := f.store.Budget(ctx, card.Budget)
	if err != nil {
		return casefile.Case{}, err
	}

	const evidence = "region %s also has the code of card %s; keep the card in one region, and void its credits in the other (coffer wallet void)"
	return casefile.Case{
		Tenant: card.Budget.Tenant, Kind: casefile.CardSoldTwice, Subject: card.ID, Budget: card.Budget,
		Amount: wallet.Total.Funded, Currency: wallet.Currency, Evidence: fmt.Sprintf(evidence, seller, card.Masked()),
	}, nil
}
