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

	accepted, err := b.decideFirst(benefit.Reserve(c))
	return accepted != nil, err
}

// hasStatedTerms reports whether the code of a benefit of c has the terms that the benefit states.
//
// Marketing has lowered the code from 20 % to 10 %. The next cart of 100.00 must cost 90.00 on every node.
func (b *batch) hasStatedTerms(c *ledger.Command, benefit *ledger.CartBenefit) (bool, error) {
	code, err := b.presentedCode(c, benefit.CodeID)
	if err != nil || code == nil {
		return false, err
	}
	if code.Kind != coupon.Shared || code.Budget != benefit.Budget {
		return false, nil
	}

	campaign, err := b.books.Budget(code.Budget)
	if campaign == nil {
		return false, err
	}
	return ledger.CodeTerms(code.Payload, campaign.Policy.Discount) == benefit.Terms, nil
}

// decideFirst decides a reserve as the first of its benefit, and returns nil unless the batch would accept it. It records
// nothing, but may move funds into the reserve's bucket.
func (b *batch) decideFirst(reserve ledger.Command) (*ledger.Decision, error) {
	reserve.Attempt, reserve.Quote = 1, nil
	row := new(rows.Row)
	row.Value.Key = reserve.Key

	v, err := b.resetView(&reserve, row, 0)
	if err != nil {
		return nil, err
	}

	bucket, _, err := b.findBucket(&reserve, v)
	if err != nil || bucket == nil {
		return nil, err
	}
	target := benefitRows{reservation: row, bucket: bucket}
	if err := b.loadBucket(v, &target); err != nil {
		return nil, err
	}

	if reserve.CodeID != "" {
		if err := b.codes.Evaluate(&reserve, v); err != nil {
			return nil, err
		}
	}

	d := new(ledger.Decision)
	if err := b.reachDecision(&reserve, v, &target, d); err != nil || d.Rejection != nil {
		return nil, err
	}
	return d, nil
}
