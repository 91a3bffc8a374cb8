package store

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
)

// refundEffects is what the refunds of an order call for, apart from their steps.
type refundEffects struct {
	// These are cases. unpaid is what the last are about.
	ofRefunds, ofOverlaps, ofCards []casefile.Case
	unpaid                         []revision.UnpaidCards
}

func (b *batch) observeRefunds(o *rows.Order) refundEffects {
	return b.effectsOf(o, b.unpaidCards(o))
}

func (b *batch) effectsOf(o *rows.Order, unpaid []revision.UnpaidCards) refundEffects {
	return refundEffects{
		ofRefunds:  append(b.unusableRefunds(o), b.claimedReturns(o)...),
		ofOverlaps: b.overlappingReturns(o),
		ofCards:    casesOfCards(o, unpaid),
		unpaid:     unpaid,
	}
}

// followRefunds opens and closes the cases, and freezes the gift cards, for what the command c has changed since before.
func (b *batch) followRefunds(c *ledger.Command, o *rows.Order, before refundEffects) error {
	unpaid := b.unpaidCards(o)
	if err := b.stopBoughtCards(c, o, before.unpaid, unpaid); err != nil {
		return err
	}

	after := b.effectsOf(o, unpaid)
	addIgnoredFee(c, o, before.ofRefunds, after.ofRefunds)

	if err := b.s.Cases.Change(b.tx, b.now, before.ofRefunds, after.ofRefunds, "the refund was undone"); err != nil {
		return err
	}
	if err := b.s.Cases.Change(b.tx, b.now, before.ofOverlaps, after.ofOverlaps, "one of the returns was undone or claimed"); err != nil {
		return err
	}
	return b.s.Cases.Change(b.tx, b.now, before.ofCards, after.ofCards, "its cause was undone, or the cards were paid for or returned")
}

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
			"(coffer card extend, card replace or campaign unfreeze) or grant it anew (coffer wallet grant), and close this case"
		c.Subject = o.ID + "/" + r.ID
		c.Evidence = ledger.Truncate(fmt.Sprintf(format, ledger.Excerpt(r.ID), strings.Join(parts, " and ")), casefile.MaxText)
		found = append(found, c)
	}
	return found
}

// unpaidCards returns the gift cards of an order whose price has gone back. A preview needs none.
func (b *batch) unpaidCards(o *rows.Order) []revision.UnpaidCards {
	if b.dryRun {
		return nil
	}
	return o.History.UnpaidCards(o.Benefits)
}

// casesOfCards returns a case for the gift cards that each return or goodwill has left valid, and one for those that a reversal
// has left unpaid. As with unusableRefunds, only the command that changes this list opens a case.
func casesOfCards(o *rows.Order, unpaid []revision.UnpaidCards) (found []casefile.Case) {
	for _, cards := range unpaid {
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
		if cards.FollowReversal() && len(o.History.Cards) > 0 {
			c.Evidence = ledger.Truncate(c.Evidence+"; the order freezes those that it has bought: "+listWallets(o.History.Cards), casefile.MaxText)
		}
		found = append(found, c)
	}

	if slices.ContainsFunc(unpaid, revision.UnpaidCards.FollowReversal) {
		return found
	}
	return append(found, caseOfStoppedCards(o)...)
}

// caseOfStoppedCards returns a case for the cards that an order has frozen, if no reversal of the order stands for them. The
// money has then gone back by a payout, or with a registered payment.
func caseOfStoppedCards(o *rows.Order) []casefile.Case {
	cards, price := o.History.StoppedCards()
	if len(cards) == 0 {
		return nil
	}

	c := casefile.Case{Tenant: o.Tenant, Kind: casefile.SoldCardUnpaid, Order: o.ID, Subject: o.ID}
	c.Amount, c.Currency = price, o.History.Current().Price.Currency

	const format = "the order no longer pays for gift cards of %s, and has frozen them; void their sale (coffer wallet void), " +
		"and close this case; their wallets are %s"
	c.Evidence = ledger.Truncate(fmt.Sprintf(format, money.Text(c.Amount, c.Currency), listWallets(cards)), casefile.MaxText)
	return []casefile.Case{c}
}

func listWallets(cards []revision.BoughtCard) string {
	var names []string
	for _, card := range cards {
		names = append(names, card.Wallet)
	}
	return strings.Join(names, ", ")
}

// claimedReturns returns a case for each provisional return or goodwill that a later call has claimed. Two mugs may really
// have come back, one to support and one to the shop, and the customer is then owed only one.
func (b *batch) claimedReturns(o *rows.Order) (found []casefile.Case) {
	if b.dryRun {
		return nil
	}

	for i := range o.History.Refunds {
		r := &o.History.Refunds[i]
		if r.Claim == "" || r.Undone {
			continue
		}

		const format = "refund %s is taken for a repeat of %s, which a person has entered with the same units or goodwill; " +
			"if they are two, enter the second under a new ID (coffer order return), and close this case"
		c := casefile.Case{Tenant: o.Tenant, Kind: casefile.ReturnClaimed, Order: o.ID, Subject: o.ID + "/" + r.Claim}
		c.Amount, c.Currency = r.Return.Price()+r.Request.Goodwill, o.History.Funding().Accounted().Price.Currency
		c.Evidence = fmt.Sprintf(format, ledger.Excerpt(r.Claim), ledger.Excerpt(r.ID))
		found = append(found, c)
	}
	return found
}

// addIgnoredFee adds the fee of a claim to the case that its command c opens. Nothing else records that fee.
func addIgnoredFee(c *ledger.Command, o *rows.Order, before, after []casefile.Case) {
	for i := range after {
		isNewClaim := after[i].Kind == casefile.ReturnClaimed && !slices.Contains(before, after[i])
		if fee := o.History.IgnoredFee(c); isNewClaim && fee != "" {
			after[i].Evidence = ledger.Truncate(after[i].Evidence+"; "+fee, casefile.MaxText)
		}
	}
}

// overlappingReturns returns a case for each provisional return or goodwill that may repeat one of the shop.
func (b *batch) overlappingReturns(o *rows.Order) (found []casefile.Case) {
	if b.dryRun {
		return nil
	}

	for i := range o.History.Refunds {
		r := &o.History.Refunds[i]
		if !r.IsUnclaimed() {
			continue
		}
		reported := o.History.Overlaps(r)
		if len(reported) == 0 {
			continue
		}

		const format = "a person has entered refund %s, and the shop has reported %s for the same line, or as goodwill too; " +
			"if they are the same, undo the first (coffer order return --undo), and otherwise close this case"
		c := casefile.Case{Tenant: o.Tenant, Kind: casefile.ReturnOverlap, Order: o.ID, Subject: o.ID + "/" + r.ID}
		c.Amount, c.Currency = r.Return.Price()+r.Request.Goodwill, o.History.Funding().Accounted().Price.Currency
		c.Evidence = fmt.Sprintf(format, ledger.Excerpt(r.ID), ledger.Excerpt(reported[0]))
		found = append(found, c)
	}
	return found
}
