package locate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// A card may have been sold in another region, if its sale is a retry. The question before the sale cannot see a concurrent
// one, and may get no answer. So the sale stays unconfirmed until a later question is answered.

// salesPerPass stays within what a peer answers at once.
const salesPerPass = answeredPerSecond * savedSeconds

// sale is a card whose sale is unconfirmed.
type sale struct {
	*coupon.Code
	generated bool
}

// CheckSale rejects the sale of a gift card that only another region has sold. code is empty if it is to be generated.
func (l *Locator) CheckSale(ctx context.Context, wallet ledger.BudgetID, code string) error {
	peers, err := l.peers(ctx)
	if err != nil || len(peers) == 0 {
		return err
	}

	if isNew, err := l.isNewSale(ctx, wallet, code); err != nil || !isNew {
		return err
	}

	// Like a funding, a sale is worth the wait for a region that was silent a moment ago.
	request := &cofferv1.LocateRequest{}
	hasCard := addCard(request, wallet, code)
	answers := l.ask(ctx, peers, wallet.Tenant, request, questionTimeout)

	switch seller, _ := whoHas(peers, answers, hasCard); {
	case seller == nil:
		return nil
	case code == "":
		return wrongRegion(seller.region, "region", "has the wallet of this sale")
	default:
		return wrongRegion(seller.region, "region", "has the code")
	}
}

// isNewSale reports whether a sale would create a card in this region.
func (l *Locator) isNewSale(ctx context.Context, wallet ledger.BudgetID, code string) (bool, error) {
	if code == "" {
		own, err := l.answerWallets(ctx, wallet.Tenant, []string{wallet.String()})
		return err == nil && !own[0], err
	}

	// The sale itself rejects a text that is no code.
	if canonical, _ := coupon.Canonical("code", code); canonical == "" {
		return false, nil
	}

	own, err := l.store.Coupons.Lookup(ctx, wallet.Tenant, code)
	return err == nil && own[0] == nil, err
}

// addCard adds a card to a question. Each region generates other codes, so without a given code it asks for the wallet,
// whose name follows from the sale's key.
func addCard(request *cofferv1.LocateRequest, wallet ledger.BudgetID, givenCode string) verdict {
	if givenCode == "" {
		i := len(request.Wallets)
		request.Wallets = append(request.Wallets, wallet.String())
		return func(a answer) (has, answered bool) { return a.GetWallets()[i], true }
	}

	i := len(request.Codes)
	request.Codes = append(request.Codes, givenCode)
	return func(a answer) (has, answered bool) {
		known := a.GetCodes()[i]
		answered = known != cofferv1.CodeAnswer_CODE_ANSWER_UNSPECIFIED
		return answered && known != cofferv1.CodeAnswer_CODE_ANSWER_UNKNOWN, answered
	}
}

func (f *FollowUp) followSales(ctx context.Context, peers map[string]region.Region) error {
	cards, err := f.readSales(ctx)
	if err != nil {
		return err
	}

	byTenant := map[string][]sale{}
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
func (f *FollowUp) readSales(ctx context.Context) (cards []sale, err error) {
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

		cards, err = db.Gather(r, rows, func(r kv.Reader, row kv.KeyValue) (sale, error) {
			key := schema.KeyReader{B: row.Key[len(prefix):]}
			code, err := schema.Codes.Get(keys, r, keys.Code(key.Str(), key.Str()))
			return sale{code, slices.Contains(row.Value, schema.SaleByWallet)}, err
		})
		return err
	})
	return slices.DeleteFunc(cards, func(s sale) bool { return s.Code == nil }), err
}

// confirmSales asks about cards of one tenant, and opens a case for each that another region has too.
func (f *FollowUp) confirmSales(ctx context.Context, peers map[string]region.Region, cards []sale) error {
	request := &cofferv1.LocateRequest{}
	hasCard := make([]verdict, len(cards))
	for i, card := range cards {
		givenCode := card.Text
		if card.generated {
			givenCode = ""
		}
		hasCard[i] = addCard(request, card.Budget, givenCode)
	}
	answers := f.ask(ctx, f.withoutSilent(peers), cards[0].Budget.Tenant, request, followUpTimeout)

	var answered []sale
	var found []casefile.Case
	for i, card := range cards {
		seller, decided := whoHas(peers, answers, hasCard[i])
		if !decided {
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

func (f *FollowUp) soldTwice(ctx context.Context, card sale, seller string) (casefile.Case, error) {
	wallet, err := f.store.Budget(ctx, card.Budget)
	if err != nil {
		return casefile.Case{}, err
	}

	finding := "also has the code of"
	if card.generated {
		finding = "has made the same sale, with another code, as that of"
	}

	const evidence = "region %s %s card %s; keep the card in one region, and void its credits in the other (coffer wallet void)"
	return casefile.Case{
		Tenant: card.Budget.Tenant, Kind: casefile.CardSoldTwice, Subject: card.ID, Budget: card.Budget,
		Amount: wallet.Total.Funded, Currency: wallet.Currency, Evidence: fmt.Sprintf(evidence, seller, finding, card.Masked()),
	}, nil
}
