package server

import (
	"cmp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
)

// unheldCodeKey stands for the benefit key of a code that was refused before any hold.
const unheldCodeKey = "code"

// cartRefusals collects what the holds of one cart were refused, so that support staff see each refusal once, however
// many holds the call has sent.
type cartRefusals struct {
	record   func(reserve *ledger.Command, r *ledger.Rejection)
	rejected []rejectedBenefit
}

// rejectedBenefit is a benefit as a reserve, with its latest rejection.
type rejectedBenefit struct {
	reserve ledger.Command
	cause   *ledger.Rejection
}

// note remembers the benefits that have rejected a hold.
func (f *cartRefusals) note(hold *ledger.Command, r *ledger.Rejection) {
	for _, b := range rejectedBenefits(hold, r) {
		isSame := func(old rejectedBenefit) bool {
			return old.reserve.Key == b.reserve.Key && old.reserve.Code == b.reserve.Code
		}
		f.rejected = append(slices.DeleteFunc(f.rejected, isSame), b)
	}
}

func rejectedBenefits(hold *ledger.Command, r *ledger.Rejection) (all []rejectedBenefit) {
	for _, refusal := range r.Refusals {
		if i := benefitIndex(hold, refusal.Benefit); i >= 0 {
			all = append(all, rejectedBenefit{hold.Order.Benefits[i].Reserve(hold), refusal.Rejection})
		}
	}
	return all
}

func benefitIndex(hold *ledger.Command, key string) int {
	return slices.IndexFunc(hold.Order.Benefits, func(b ledger.CartBenefit) bool { return b.Key == key })
}

// recordLeftOut records what is missing from the hold that the order has accepted.
func (f *cartRefusals) recordLeftOut(hold *ledger.Command, priced *pricing.Priced) {
	refused := priced.Refused()
	for i := range refused {
		f.record(f.reserveOf(hold, &refused[i]), rejectionOfRefused(&refused[i]))
	}

	// The shop's own discounts and store credit. One that has only moved on to its next key was not refused.
	for _, b := range f.rejected {
		isRecorded := slices.ContainsFunc(refused, func(r pricing.Refused) bool { return isReserveOf(&b.reserve, &r) })
		isLeftOut := benefitIndex(hold, b.reserve.Key.Benefit) < 0 && b.cause.Code != ledger.OperationLimit
		if b.reserve.Code == "" && isLeftOut && !isRecorded {
			f.record(&b.reserve, b.cause)
		}
	}
}

func isReserveOf(reserve *ledger.Command, r *pricing.Refused) bool {
	return reserve.Code == r.Code && (r.Code != "" || reserve.Budget.String() == r.Budget)
}

// recordFailure records the benefits that have made the whole call fail, unless their rejection will pass.
func (f *cartRefusals) recordFailure(hold *ledger.Command, r *ledger.Rejection) {
	if ledger.IsUnconfirmed(r) {
		return
	}

	lasting := []ledger.Class{ledger.ClassInvalid, ledger.ClassNotFound, ledger.ClassConflict, ledger.ClassState}
	for _, b := range rejectedBenefits(hold, r) {
		if slices.Contains(lasting, b.cause.Code.Info().Class) {
			f.record(&b.reserve, b.cause)
		}
	}
}

// reserveOf returns a refused benefit as it was sent in a hold, or else as it would have been sent.
func (f *cartRefusals) reserveOf(hold *ledger.Command, r *pricing.Refused) *ledger.Command {
	for i := range f.rejected {
		if reserve := &f.rejected[i].reserve; isReserveOf(reserve, r) {
			return reserve
		}
	}

	unheld := ledger.CartBenefit{Key: cmp.Or(r.Key, unheldCodeKey), Code: r.Code}
	if r.Budget != "" {
		unheld.Budget = ledger.ParseBudget(hold.Key.Tenant, r.Budget)
	}
	if r.Amount != 0 {
		unheld.Amount, unheld.Currency = r.Amount, hold.Order.Currency
	}
	return new(unheld.Reserve(hold))
}

// rejectionOfRefused gives the refusals of pricing the form of the ledger's, whose exact reasons only staff may read.
func rejectionOfRefused(r *pricing.Refused) *ledger.Rejection {
	isCode := r.Code != ""

	switch {
	case isCode && r.Reason == cofferv1.RefusalReason_REFUSAL_REASON_LOGIN_REQUIRED:
		return ledger.RefuseCode(ledger.CodeNeedsCustomer)
	case isCode && r.Cause != nil:
		return r.Cause
	case r.Cause != nil: // a campaign may have rejected another cart
		own := *r.Cause
		own.Requested = r.Amount
		return &own
	case r.Reason == cofferv1.RefusalReason_REFUSAL_REASON_INVALID:
		return ledger.RefuseCode(ledger.CodeUnknown)
	}

	reason := strings.TrimPrefix(r.Reason.String(), "REFUSAL_REASON_")
	return &ledger.Rejection{Code: ledger.CodeRefused, CodeReason: ledger.CodeReason(reason), Message: r.Why}
}
