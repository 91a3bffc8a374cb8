package order

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// beginHold checks a HoldOrder against the order's revision, its paid benefits and its payments.
func beginHold(c call) (_ *Change, err error) {
	if resendsKnownCart(c) {
		return nil, nil
	}
	if !isNewRevision(c) {
		return nil, asError(checkRetry(c))
	}
	if r := cmp.Or(ledger.RefuseOmittedInHold(c.command.Omitted, c.Revision), checkReserved(c), checkUnpaid(c)); r != nil {
		return nil, r
	}

	c.found = snapshotOf(c.Order)

	next := newCart(c)
	next.Targets = c.settlement().Pins()
	if next.hasLines() {
		if r := next.checkQuotes(); r != nil {
			return nil, r
		}
		next.takeQuotedLines()
	}
	next.Moved, err = next.findMoved(c.tx)
	if err != nil {
		return nil, err
	}

	if r := next.checkBenefits(); r != nil {
		return nil, r
	}
	if r := cmp.Or(next.checkTotal(), next.checkLines()); r != nil {
		return nil, r
	}

	room, tooLow := next.findRoom()
	if r := cmp.Or(tooLow, next.checkReplaced()); r != nil {
		return nil, r
	}
	next.Room = room

	// A conflict uses up the revision, as a lack of funds does. Undo has no steps yet, and only records the rejection.
	next.Refusals, err = next.conflicts(c.tx)
	if err != nil {
		return nil, err
	}
	if next.Refusals != nil {
		next.Phase = Undo
	}
	return next.Change, nil
}

// isNewRevision reports whether a HoldOrder has an unused number. One without a number gets the next.
func isNewRevision(c call) bool {
	named := c.command.Order.Revision
	return named == 0 || named > c.Revision
}

// newCart returns the change for a new revision, with what it needs to roll back.
func newCart(c call) cart {
	request := c.command.Order
	p := c.Scratch.newChange(Change{
		Command:  *c.command,
		Revision: cmp.Or(request.Revision, c.Revision+1),
		Phase:    Raise,
		Recorded: true,
		Before:   make([]Hold, len(request.Benefits)),
	})

	for i := range request.Benefits {
		if a := revision.Latest(c.benefit(request.Benefits[i].Key)); a != nil {
			p.Before[i] = save(a)
		}
	}
	return cart{Change: p, order: c.Order}
}

// checkRetry returns the rejection for a revision that is not new, or nil if it is a retry of the accepted one.
func checkRetry(c call) *ledger.Rejection {
	number := c.command.Order.Revision
	above := fmt.Sprint("above ", c.Revision)

	switch {
	case number < c.Revision:
		return revision.Stale(number, above, "is older than the order's current revision")

	case c.Released:
		return revision.Stale(number, above, "was released")

	case !repeatsCart(c):
		return &ledger.Rejection{
			Code: ledger.IdempotencyConflict, Field: "revision", Value: fmt.Sprint(number), Fields: []string{"benefits"},
			Message: "was first sent with different benefits, attributes or ttl",
			Instead: "send the changed cart with a higher revision",
		}

	case len(c.Refusals) > 0:
		r := refuseHold(c.Refusals)
		r.Replayed = true
		return r

	case c.History.IsOrder() && c.History.Current().Number != number:
		return revision.Stale(number, above, fmt.Sprintf("is void, because revision %d was paid", c.History.Current().Number))
	}
	return nil
}

// repeatsCart reports whether a HoldOrder has the content of the order's last one.
func repeatsCart(c call) bool {
	last := c.Row.Digest
	if len(c.Refusals) > 0 {
		return c.digest == last || rejectedDigest(c.command) == last
	}

	// A digest omits the budgets that codes imply.
	namesOtherBudget := func(b ledger.CartBenefit) bool {
		a := revision.Latest(c.benefit(b.Key))
		return b.CodeID != "" && a != nil && b.CodeID == a.CodeID() && b.Budget != a.Leg.Bucket.Budget
	}

	// Before store format 11, it also omitted what lines replace.
	sameDigest := c.digest == last || c.command.WithoutReplaces().CartDigest() == last
	return sameDigest && !slices.ContainsFunc(c.command.Order.Benefits, namesOtherBudget)
}

// rejectedDigest returns the digest to store for a rejected cart. It ignores the currency and amount of benefits with
// coupon codes. A caller cannot learn the currency of a rejected code, so a retry may name a different currency. Such a
// retry must get the same rejection as the original request.
func rejectedDigest(c *ledger.Command) string {
	masked := *c
	masked.Order = &ledger.OrderCommand{Benefits: slices.Clone(c.Order.Benefits), Net: c.Order.Net, UpToTotal: c.Order.UpToTotal}
	masked.Order.Total, masked.Order.Currency = c.Order.Total, c.Order.Currency
	masked.Order.Lines, masked.Order.MinimumCharge = c.Order.Lines, c.Order.MinimumCharge
	for i := range masked.Order.Benefits {
		if b := &masked.Order.Benefits[i]; b.CodeID != "" {
			b.Amount, b.Currency = 0, ""
		}
		if len(c.Order.Lines) > 0 { // the pending change no longer has the quotes as they came
			masked.Order.Benefits[i].Quote = nil
		}
	}
	return masked.CartDigest()
}

// useUp records the fate of a revision, so that its retry gets the same answer.
func (r *Row) useUp(number uint64, digest string, refusals []ledger.Refusal) {
	r.Revision = number
	r.Digest = digest
	r.Refusals = refusals
	r.Released = false
}
