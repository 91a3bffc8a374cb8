package store

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A sale reads and writes its order in its own transaction, and a reversal the order's cards. So a card is either refused
// or frozen, whichever of the two comes first.

// addToOrder records that an order, unless its ID is empty, has bought the wallet that the batch has created for fund.
// Before format 11, it only checks that.
func (b *batch) addToOrder(id string, fund *ledger.Command) error {
	if id == "" {
		return nil
	}

	o := b.rows.Order(ledger.OrderKey{Tenant: fund.Budget.Tenant, Order: id})
	if o.Unusable != nil {
		return o.Unusable
	}

	card, rejection := o.History.Standing(o.Benefits).PlanSale(fund)
	if rejection != nil {
		rejection.Value = ledger.Excerpt(id)
		return rejection
	}
	if b.s.db.KnownFormat() < schema.Format11 {
		return nil
	}

	wallet, _ := b.books.Cached(fund.Budget)
	wallet.SoldWith = id
	o.History.Cards = append(o.History.Cards, card)
	return nil
}

// compareOrder checks the order that the repeat of a sale names. A shop that has begun to name orders must still be able to
// repeat its earlier sales, so their order is ignored.
func (b *batch) compareOrder(id string, wallet *ledger.Budget) (ignored bool, _ error) {
	switch {
	case wallet.SoldWith == id, b.s.db.KnownFormat() < schema.Format11:
		return false, nil
	case wallet.SoldWith == "":
		return true, nil
	}

	return false, &ledger.Rejection{
		Code: ledger.IdempotencyConflict, Field: "order_id", Value: ledger.Excerpt(id), Fields: []string{"order_id"},
		Message: "differs from that of the first sale with this key, which was " + ledger.Excerpt(wallet.SoldWith),
		Instead: "give each card its own key",
	}
}

// stopBoughtCards freezes the gift cards that the command c has left unpaid, and lifts those freezes once the cards are paid
// for again. before and after are the results of unpaidCards around c.
func (b *batch) stopBoughtCards(c *ledger.Command, o *rows.Order, before, after []revision.UnpaidCards) error {
	if len(o.History.Cards) == 0 || b.dryRun {
		return nil
	}

	freeze, unfreeze := o.History.Standing(o.Benefits).StopCards(before, after)
	names := slices.Concat(freeze, unfreeze)
	for _, name := range names {
		b.books.PrefetchAll(ledger.ParseBudget(o.Tenant, name))
	}

	var changes []*ledger.Command
	for _, name := range names {
		wallet, err := b.books.Budget(ledger.ParseBudget(o.Tenant, name))
		if err != nil {
			return err
		}

		change := wallet.UnfreezePaid()
		if slices.Contains(freeze, name) {
			change = wallet.FreezeUnpaid()
		}
		if change != nil {
			change.By = ledger.Caller{Person: c.By.Person, Resent: c.By.Resent}
			changes = append(changes, change)
		}
	}
	return b.runChangesOfCards(changes)
}

func (b *batch) runChangesOfCards(changes []*ledger.Command) error {
	if len(changes) == 0 {
		return nil
	}
	if err := b.rows.LoadReceipts(changes); err != nil {
		return err
	}

	for _, change := range changes {
		if err := b.runBudget(change, new(Applied)); err != nil {
			return err
		}
	}
	return nil
}
