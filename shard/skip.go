package shard

import (
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// MaybeSkipBenefit replaces the rejection of a Reserve that definitely did not run with a "no benefit" result, if the
// budget's policy asks for it. An order of 100 with a coupon of 10 then costs 100 during an outage, instead of failing.
// DoAll calls it for its own replies.
func (e *Executor) MaybeSkipBenefit(c *ledger.Command, reply *ledger.Reply) {
	// The step of a cart and the redemption of a code are parts of something larger, which must learn of the failure.
	isPlainReserve := c.Op == ledger.OpReserve && c.Step == nil && c.Grant == nil
	if !isPlainReserve || !skippable(reply.Err) {
		return
	}

	// The store may be down, so only a cached definition can tell the policy.
	budget := e.router.cached(c.Budget)
	if budget == nil || budget.Policy.OnUnavailable != ledger.SkipBenefit {
		return
	}

	e.count.skipped.Add(1)
	*reply = ledger.Reply{Result: ledger.Result{Key: c.Key, Attempt: max(c.Attempt, 1), Budget: c.Budget, Skipped: true}}
}

// skippable reports whether err was caused by unavailability or overload rather than by the content of the command.
func skippable(err error) bool {
	r, ok := err.(*ledger.Rejection) //nolint:errorlint // rejections in replies are never wrapped
	if !ok {
		return false
	}

	storeIsDamaged := r.Code == ledger.Corrupt && errors.Is(r, kv.ErrDamaged)
	return r.Code == ledger.Unavailable || r.Code == ledger.Overloaded || storeIsDamaged
}
