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

// clarifyRejection rewords r if its generic message would be misleading for c. r may be nil.
func (b *batch) clarifyRejection(r *ledger.Rejection, c *ledger.Command, v *ledger.View) {
	switch {
	case r == nil:
	case r.Code == ledger.InsufficientBudget && c.Op == ledger.OpAdjust:
		r.Message = "is the increase, which " + r.Message
	case r.Code == ledger.LimitReachedCode && !c.Op.Opens():
		b.clarifyUnusableCode(r, c.Key.Tenant, v.Row.Attempt(c.Attempt))
	}
}

// clarifyUnusableCode rewords r if an attempt cannot reacquire its code because the code was revoked or reassigned.
// The attempt has held the code before, so the message does not reveal a code that the caller did not know.
func (b *batch) clarifyUnusableCode(r *ledger.Rejection, tenant string, a *ledger.Attempt) {
	if a == nil {
		return
	}
	st := b.codes.rows[codeKey{tenant, a.CodeID()}]
	if st == nil || st.code == nil || st.code.CanRedeemAgain(a) {
		return
	}
	name := "code " + st.code.Masked() // the name that loadReacquiredCode gives the code's limit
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
