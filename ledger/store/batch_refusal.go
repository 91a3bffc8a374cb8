package store

import (
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
)

// addCurrency sets the budget's currency on a rejection that contains amounts. Either argument may be nil.
func addCurrency(r *ledger.Rejection, b *ledger.Budget) {
	if r != nil && b != nil && (r.Requested != 0 || r.Spent != nil || strings.HasSuffix(r.Field, "_minor")) {
		r.Currency = b.Currency
	}
}

// clarify rewords a rejection, which may be nil, whose general message would mislead the sender of c.
func (b *batch) clarify(r *ledger.Rejection, c *ledger.Command, v *ledger.View) {
	switch {
	case r == nil:
	case r.Code == ledger.InsufficientBudget && c.Op == ledger.OpAdjust:
		r.Message = "is the increase, which " + r.Message
	case r.Code == ledger.LimitReachedCode && !c.Op.Opens():
		b.clarifyLostCode(r, c.Key.Tenant, v.Row.Attempt(c.Attempt))
	}
}

// clarifyLostCode says why an attempt cannot take back its code, if the cause is not the code's uses. The attempt has
// held the code, so the message does not reveal that it exists.
func (b *batch) clarifyLostCode(r *ledger.Rejection, tenant string, a *ledger.Attempt) {
	if a == nil {
		return
	}
	st := b.codes.rows[codeKey{tenant, a.CodeID()}]
	if st == nil || st.code == nil || st.code.CanRetake(a) {
		return
	}
	name := "code " + st.code.Masked() // as in loadRetakenCode
	others := slices.DeleteFunc(slices.Clone(r.Limits), func(l ledger.LimitReached) bool { return l.Limit == name })
	if len(others) == len(r.Limits) {
		return
	}
	r.Field, r.Value, r.Limits, r.Instead = "code", st.code.Masked(), others, "continue without the benefit"
	if r.Message = "now belongs to another customer"; st.code.State == coupon.Revoked {
		r.Message = "was revoked"
	}
	r.Message += ", so the order cannot use it again"
}
