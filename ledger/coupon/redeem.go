package coupon

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Refusal returns the reason why cmd cannot redeem the code, or "" if it can. It does not check the code's usage
// counters. c is nil if the code does not exist.
func (c *Code) Refusal(cmd *ledger.Command, now time.Time) ledger.CodeReason {
	if c == nil {
		return ledger.CodeUnknown
	}
	customer := ledger.AttributeValue(cmd.Attributes, ledger.CustomerAttribute)
	held := cmd.Step != nil && cmd.Step.Continues != nil
	switch state := c.StateAt(now); {
	case state == Revoked && !held:
		return ledger.CodeRevoked
	case state == Expired && !held:
		return ledger.CodeExpired
	case !state.Live() && !held:
		return ledger.CodeUnknown
	case cmd.Budget != c.Budget:
		return ledger.CodeOtherBudget
	case customer == "" && (c.Holder != "" || c.limitsCustomers()):
		return ledger.CodeNeedsCustomer
	case !c.heldBy(customer):
		return ledger.CodeOtherHolder
	case now.Before(c.Starts):
		return ledger.CodeNotStarted
	}
	return ""
}

func (c *Code) heldBy(customer string) bool { return c.Holder == "" || c.Holder == customer }

// limitsCustomers reports whether the per-customer maximum needs its own counter, because it can be reached before the
// total. That is always true of a shared code, since a region may hold only part of its total.
func (c *Code) limitsCustomers() bool {
	return c.PerCustomer > 0 && (c.Kind == Shared || c.Uses == Unlimited || c.PerCustomer < c.Uses)
}

// Counters returns the counters that a redemption with the given attributes increases. The customer's counter comes
// first, because checking the total may move capacity between shares.
func (c *Code) Counters(attributes []ledger.Attribute) []ledger.Use {
	total := ledger.CodeUse(c.ID, c.Kind == Shared)
	if customer, ok := ledger.CustomerCodeUse(c.ID, attributes); ok && c.limitsCustomers() {
		return []ledger.Use{customer, total}
	}
	return []ledger.Use{total}
}

// Limit returns a limit that represents the maximum of the code's counter u.
func (c *Code) Limit(u *ledger.Use) *ledger.Limit {
	l := &ledger.Limit{Tenant: c.Budget.Tenant, Max: c.Uses, Version: c.Version}
	switch {
	case u.Of != 0:
		l.Max = c.PerCustomer
	case c.Uses == Unlimited:
		l.Max = ledger.MaxSum
	}
	return l
}

// CanRedeemAgain reports whether an attempt that released the code may redeem it again, as in a late commit, provided
// that a use is left. The code's expiry is ignored, because the order was placed in time.
func (c *Code) CanRedeemAgain(a *ledger.Attempt) bool {
	return c.State != Revoked && c.heldBy(ledger.AttributeValue(a.Attributes, ledger.CustomerAttribute))
}
