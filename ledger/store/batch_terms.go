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

	// Marketing has lowered the code from 20 % to 10 %. The next cart of 100.00 must cost 90.00 on every node.
	code, err := b.presentedCode(c, benefit.CodeID)
	if err != nil || code == nil {
		return false, err
	}
	if code.Kind != coupon.Shared || code.Budget != benefit.Budget {
		return false, nil
	}

	campaign, err := b.books.Budget(code.Budget)
	if campaign == nil || ledger.CodeTerms(code.Payload, campaign.Policy.Discount) != benefit.Terms {
		return false, err
	}

	// A check accepts a code that the order holds, even if it is paused or used up since. A new customer needs a new hold.
	if held := b.attemptWithCode(c, benefit.CodeID); held != nil {
		return slices.Equal(held.Attributes, c.Attributes), nil
	}
	return b.wouldHold(benefit.Reserve(c))
}

// wouldHold reports whether the batch would accept a reserve with a code as the first of its benefit. It records nothing,
// but may move funds into the reserve's bucket.
func (b *batch) wouldHold(reserve ledger.Command) (bool, error) {
	reserve.Attempt, reserve.Quote = 1, nil
	row := new(rows.Row)
	row.Value.Key = reserve.Key

	v, err := b.resetView(&reserve, row, 0)
	if err != nil {
		return false, err
	}

	bucket, _, err := b.findBucket(&reserve, v)
	if err != nil || bucket == nil {
		return false, err
	}
	target := benefitRows{reservation: row, bucket: bucket}
	if err := b.loadBucket(v, &target); err != nil {
		return false, err
	}

	if err := b.codes.Evaluate(&reserve, v); err != nil {
		return false, err
	}

	var d ledger.Decision
	err = b.reachDecision(&reserve, v, &target, &d)
	return err == nil && d.Rejection == nil, err
}
