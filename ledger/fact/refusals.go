package fact

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
)

// transientCodes are the rejections that may clear without intervention. All others are permanent.
var transientCodes = map[ledger.Code]bool{
	// Another command, or time, may change the order.
	ledger.IllegalState:        true,
	ledger.ReservationNotFound: true,
	ledger.RefundNotFound:      true,
	ledger.RefundExceedsCommit: true,
	ledger.AttemptHoldsMoney:   true,
	ledger.NotDue:              true,
	ledger.OrderPending:        true,
	ledger.JobDelivered:        true, // the next plan sees the delivery, and sends no refund
	ledger.ApprovalRequired:    true, // waits without a deadline; see ignoresDeadline

	// Funds may become available.
	ledger.InsufficientBudget: true,
	ledger.DebtCapReached:     true,
	ledger.LimitReachedCode:   true,
	ledger.BudgetFrozenCode:   true,
	ledger.BudgetNotStarted:   true,

	// The node or the store may recover.
	ledger.Overloaded:      true,
	ledger.Draining:        true,
	ledger.Unavailable:     true,
	ledger.OutcomeUnknown:  true,
	ledger.Internal:        true,
	ledger.Fenced:          true, // the new leader will process the fact
	ledger.UpgradeRequired: true, // clears when the store's format is raised
}

// Transient reports whether a rejection code is transient, so that a retry may succeed without intervention.
func Transient(c ledger.Code) bool { return transientCodes[c] }

// rejectionText formats a rejection without its advice, which is meant for direct callers.
func rejectionText(r *ledger.Rejection) string {
	s := string(r.Code) + ": "
	// Include the amount field: money.Reword formats the "allowed" value as money only if the text has an amount.
	if r.Field == "amount_minor" {
		s += r.Field + " " + r.Value + " "
	}
	s += r.Message
	if r.Limit != "" {
		s += fmt.Sprintf(" (allowed: %s)", r.Limit)
	}
	return s
}
