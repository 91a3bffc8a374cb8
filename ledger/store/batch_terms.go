package store

import (
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
)

// HoldCart may price a shared code by terms that its node remembers, and skip the code's check. The transaction of the hold
// then does that check's work, with rows that it reads anyway. It only says yes or no, and a no leaves no trace: the check
// that follows finds the reason, and counts the guess and the refusal as for any other cart.

// confirmTerms returns [ledger.UnconfirmedTerms] unless each benefit of c that states its terms would pass a check.
func (b *batch) confirmTerms(c *ledger.Command, o *rows.Order) error {
	// The order has given the command its number, so an earlier transaction has confirmed the terms.
	if c.Order.Revision != 0 {
		return nil
	}

	for i := range c.Order.Benefits {
		benefit := &c.Order.Benefits[i]
		if benefit.Terms == "" {
			continue
		}

		confirmed, err := b.confirmsBenefit(c, o, benefit)
		if _, rejected := errors.AsType[*ledger.Rejection](err); err != nil && !rejected {
			return err
		}
		if !confirmed {
			return ledger.UnconfirmedTerms()
		}
	}
	return nil
}

func (b *batch) confirmsBenefit(c *ledger.Command, o *rows.Order, benefit *ledger.CartBenefit) (bool, error) {
	// What the order holds is not known until the change of another call is complete.
	if o.Pending != nil {
		return false, nil
	}

	if has, err := b.hasStatedTerms(c, benefit); !has {
		return false, err
	}

	// A check accepts a code that the order holds, even if it is paused or used up since. A new customer needs a new hold.
	if held := b.attemptWithCode(c, benefit.CodeID); held != nil {
		return slices.Equal(held.Attributes, c.Attributes), nil
	}

	_, accepted, err := b.checkFirst(new(benefit.Reserve(c)))
	return accepted, err
}

// hasStatedTerms reports whether the code of a benefit of c has the terms that the benefit states.
//
// Marketing has lowered the code from 20 % to 10 %. The next cart of 100.00 must cost 90.00 on every node.
func (b *batch) hasStatedTerms(c *ledger.Command, benefit *ledger.CartBenefit) (bool, error) {
	code, err := b.presentedCode(c, benefit.CodeID)
	if err != nil || code == nil {
		return false, err
	}

	campaign, err := b.books.Budget(benefit.Budget)
	if campaign == nil {
		return false, err
	}
	return termsOf(code, campaign) == benefit.Terms, nil
}

// termsOf returns the terms that a hold must state for a code, or "" unless that is a shared code of the campaign.
func termsOf(code *coupon.Code, campaign *ledger.Budget) string {
	if code == nil || code.Kind != coupon.Shared || code.Budget != campaign.ID {
		return ""
	}
	return ledger.CodeTerms(code.Payload, campaign.Policy.Discount)
}

// checkFirst reports whether the batch would accept a reserve as the first of its benefit, and what that would hold. It
// modifies reserve. It records nothing, but may move funds into the reserve's bucket.
func (b *batch) checkFirst(reserve *ledger.Command) (held int64, accepted bool, err error) {
	v, err := b.viewOfFirst(reserve)
	if err != nil {
		return 0, false, err
	}

	bucket, _, err := b.findBucket(reserve, v)
	if err != nil || bucket == nil {
		return 0, false, err
	}
	target := benefitRows{reservation: &b.firstRow, bucket: bucket}
	if err := b.loadBucket(v, &target); err != nil {
		return 0, false, err
	}
	return b.runChecks(reserve, v, &target)
}

// viewOfFirst makes reserve the first of its benefit, and returns a view with its empty row.
func (b *batch) viewOfFirst(reserve *ledger.Command) (*ledger.View, error) {
	reserve.Attempt, reserve.Quote = 1, nil
	b.firstRow = rows.Row{}
	b.firstRow.Value.Key = reserve.Key

	return b.resetView(reserve, &b.firstRow, 0)
}

// runChecks is the rest of checkFirst, once v has a budget and a bucket.
func (b *batch) runChecks(reserve *ledger.Command, v *ledger.View, target *benefitRows) (held int64, accepted bool, err error) {
	if reserve.CodeID != "" {
		if err := b.codes.Evaluate(reserve, v); err != nil {
			return 0, false, err
		}
	}

	v.ChecksOnly = true
	var d ledger.Decision
	err = b.reachDecision(reserve, v, target, &d)
	return d.Result.Outcome.Held, err == nil && d.Rejection == nil, err
}
