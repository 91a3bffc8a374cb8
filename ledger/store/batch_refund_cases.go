package store

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
)

// unusableRefunds returns a case for each refund whose value has not reached the customer. A gift card has paid 40, and has
// expired when the goods come back: the order is balanced, but the customer has neither the goods nor the 40.
//
// Only the command that changes this list opens a case, so an earlier refund gets none, and a closed case stays closed.
func (b *batch) unusableRefunds(o *rows.Order) (found []casefile.Case) {
	if b.dryRun {
		return nil
	}

	for i := range o.History.Refunds {
		r := &o.History.Refunds[i]
		c := casefile.Case{Tenant: o.Tenant, Kind: casefile.RefundUnusable, Order: o.ID}

		var parts []string
		for _, s := range r.Shares {
			amount := r.UnusablePart(&s, o.Benefits)
			if amount == 0 {
				continue
			}

			parts = append(parts, money.Text(amount, s.Currency)+" to wallet "+ledger.Excerpt(s.Budget.Key))
			c.Currency = cmp.Or(c.Currency, s.Currency)
			if s.Currency == c.Currency {
				c.Amount += amount
			}
		}
		if parts == nil {
			continue
		}

		const format = "refund %s has returned %s, which the customer cannot spend; either make that value usable " +
			"(coffer card extend, card replace or budget unfreeze) or grant it anew (coffer wallet grant), and close this case"
		c.Subject = o.ID + "/" + r.ID
		c.Evidence = ledger.Truncate(fmt.Sprintf(format, ledger.Excerpt(r.ID), strings.Join(parts, " and ")), casefile.MaxText)
		found = append(found, c)
	}
	return found
}

// unpaidCards returns a case for the gift cards that each return or goodwill has left valid, and one for those that a reversal
// has left unpaid. As with unusableRefunds, only the command that changes this list opens a case.
func (b *batch) unpaidCards(o *rows.Order) (found []casefile.Case) {
	if b.dryRun {
		return nil
	}

	for _, cards := range o.History.UnpaidCards(o.Benefits) {
		c := casefile.Case{
			Tenant: o.Tenant, Kind: casefile.SoldCardUnpaid, Order: o.ID, Subject: o.ID + "/" + cards.Cause.ID,
			Amount: cards.Price, Currency: cards.Currency,
		}

		cause := "a payment has gone back for"
		switch r := cards.Cause; {
		case r.Request.Goodwill > 0:
			cause = "goodwill " + ledger.Excerpt(r.ID) + " gives back the price of"
		case r.Return != nil:
			cause = "return " + ledger.Excerpt(r.ID) + " has taken back"
		}

		const format = "%s gift cards of %s (line %s), which Coffer has not voided; void their sale (coffer wallet void), " +
			"and close this case"
		c.Evidence = fmt.Sprintf(format, cause, money.Text(cards.Price, cards.Currency), ledger.Excerpt(cards.Line))
		found = append(found, c)
	}
	return found
}
