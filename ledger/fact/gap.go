package fact

import (
	"crypto/sha256"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// The code of an OrderUnbalanced fact selects the kind of its case.
var (
	gapCodes = map[ledger.Verdict]ledger.Code{
		ledger.VerdictUnderpaid: ledger.PaymentTooLow, ledger.VerdictOverpaid: ledger.TotalTooLow,
	}
	gapKinds = map[ledger.Code]casefile.Kind{
		ledger.PaymentTooLow: casefile.Underpaid, ledger.TotalTooLow: casefile.Overpaid,
	}
)

// OfGap returns the fact that reports an order's latest gap. Each gap has its own, so that a person who resolves one
// cannot accept a difference that has arisen since.
func OfGap(tenant, order string, h *revision.History) Fact {
	digest := sha256.Sum256([]byte(order))
	event := fmt.Sprintf("%x-%d-unbalanced", digest[:16], h.Case.Reports)
	return Fact{ID: ID{Tenant: tenant, Source: SourcePayment, Event: event}, Kind: OrderUnbalanced, Order: order}.Normalize()
}

// planGap keeps f an exception for as long as its gap lasts.
func (p *planner) planGap(f *Row) Verdict {
	v := Verdict{ID: f.ID, Version: f.Version, State: Exception}
	h := p.view.History
	if !h.IsOrder() || p.view.More { // the order cannot be judged any more, so a person must
		v.Code, v.Reason, v.Stake = f.Code, f.Reason, f.Stake
		return v
	}

	standing := h.Standing(p.withArchived())
	gap := standing.OpenGap
	if gap == (account.Gap{}) || OfGap(f.Tenant, f.Order, h).ID != f.ID {
		v.State, v.Reason = Applied, "the order no longer has this difference"
		return v
	}

	v.Code, v.Reason = gapCodes[gap.Verdict], ledger.Truncate("order "+excerpt(f.Order)+": "+standing.DescribeGap(), maxReasonText)
	v.Stake.add(gap.Size(), standing.Account.Price.Currency)
	return v
}
