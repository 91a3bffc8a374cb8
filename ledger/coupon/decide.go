package coupon

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Types of the notes that codes and batches add to their budget's ledger, which publishes them as events.
const (
	NoteCreated        = "code.created"
	NoteClaimed        = "code.claimed"
	NoteIssued         = "code.issued"
	NoteRevoked        = "code.revoked"
	NoteUpdated        = "code.updated"
	NotePaused         = "code.paused"
	NoteResumed        = "code.resumed"
	NoteExpiring       = "code.expiring"
	NoteExpired        = "code.expired"
	NoteBatchCompleted = "code_batch.completed"
	NoteBatchUpdated   = "code_batch.updated"
	NoteBatchCancelled = "code_batch.cancelled"
	NoteBatchFailed    = "code_batch.failed"
)

// Note returns a note about the code. Its subject is only the code's ID: the ledger is permanent, and a holder is
// personal data.
func (c *Code) Note(now time.Time, noteType string) *ledger.Noted {
	return &ledger.Noted{Budget: c.Budget, What: noteType, About: c.ID, At: now}
}

// ClaimRequest asks for a code from a budget's stock.
type ClaimRequest struct {
	Budget   ledger.BudgetID
	Customer string
	Claim
	// LacksFunds says that the budget was never funded, or has spent all its funds. A repeated claim is still answered.
	LacksFunds bool
	// FundsUnread, if not nil, says why the funds are unknown. It too stops only a new claim.
	FundsUnread *ledger.Rejection
}

// Check validates the request's fields.
func (r *ClaimRequest) Check() *ledger.Rejection {
	// The dummy command is never run. Validating it checks the budget's name.
	dummy := ledger.Command{Op: ledger.OpFreeze, Budget: r.Budget, ID: "-"}
	return cmp.Or(dummy.Validate(), ledger.CheckID("customer", r.Customer), ledger.CheckID("idempotency_key", r.Key),
		ledger.CheckOptionalID("eligibility.rule_version", r.RuleVersion), checkSize("eligibility.inputs", r.Inputs, MaxInputsBytes))
}

// CheckClaimable rejects new claims on a budget that is frozen or can no longer pay. Codes may be claimed before the
// budget's start time.
func CheckClaimable(now time.Time, b *ledger.Budget) *ledger.Rejection {
	if b.State == ledger.BudgetFrozen {
		return &ledger.Rejection{
			Code: ledger.BudgetFrozenCode, Field: "budget", Value: b.ID.String(), State: b.State.String(), Message: "is frozen", Instead: "claim again once it is unfrozen",
		}
	}
	return checkBudget(now, b, Unique)
}

// Assign returns a copy of c with the request's customer as its holder. The code c is in stock, or nil if the stock is
// empty. earlierClaims is the number of codes that the customer has already claimed from the budget.
func Assign(now time.Time, r *ClaimRequest, c *Code, budget *ledger.Budget, earlierClaims int) (*Code, *ledger.Rejection) {
	if r.FundsUnread != nil {
		return nil, r.FundsUnread
	}
	if r.LacksFunds {
		return nil, &ledger.Rejection{
			Code: ledger.InsufficientBudget, Field: "budget", Value: r.Budget.String(),
			Message: "has no funds, so its coupons cannot be used", Instead: "fund the campaign, and claim again",
		}
	}
	if c == nil {
		return nil, &ledger.Rejection{Code: ledger.OutOfStock, Field: "budget", Value: r.Budget.String(), Message: "has no codes in stock"}
	}
	if int64(earlierClaims) >= c.ClaimLimit {
		return nil, &ledger.Rejection{
			Code: ledger.ClaimLimit, Field: "customer", Value: r.Customer, Limit: fmt.Sprintf("%d per customer", c.ClaimLimit),
			Message: fmt.Sprintf("has already claimed %d of the codes of budget %s", earlierClaims, r.Budget),
		}
	}
	next := *c
	next.State, next.Holder, next.Claim = Active, r.Customer, r.Claim
	next.assignAt(now, budget)
	return &next, nil
}

// Revoke returns a revoked copy of c. Revoking does not undo the code's uses, and their number is ignored: even a code
// that is used up would become usable again when its order is released or refunded.
func Revoke(now time.Time, c Code, _ int64, reason string) (*Code, *ledger.Rejection) {
	if state := c.StateAt(now); !state.Live() {
		return nil, &ledger.Rejection{
			Code: ledger.CodeIllegalState, Field: "code", Value: c.Masked(), State: state.String(),
			Message: "is " + strings.ToLower(state.String()),
		}
	}
	c.State, c.Reason = Revoked, reason
	return &c, nil
}

// ProcessExpiry processes the expiry notice or the expiry of c, whichever is due. It returns the updated code and the
// type of the note to publish, if any. A code that is used up gets no note.
func ProcessExpiry(now time.Time, c Code, used int64) (next *Code, note string) {
	if c.StateAt(now) != Expired {
		c.Noticed, note = true, NoteExpiring
	} else if c.State = Expired; c.Events || c.Batch == "" && c.Origin.Digest == 0 {
		note = NoteExpired
	}
	if c.UsedUp(used) {
		note = ""
	}
	return &c, note
}

// Check returns an error if the stored code violates an invariant.
func (c *Code) Check() error {
	switch {
	case c.Kind == 0 || c.State == 0:
		return fmt.Errorf("it has kind %d and state %d", c.Kind, c.State)
	case c.Successor != "" && (c.State.Live() || c.Kind != Shared):
		return fmt.Errorf("it is %s and %s, but its text was reused", c.Kind, c.State)
	case c.Holder == "" && c.Claim.Key != "":
		return fmt.Errorf("it is %s and claimed, but has no holder", c.State)
	case c.State == InStock && (c.Holder != "" || c.Kind != Unique):
		return fmt.Errorf("it is in stock, but is %s and has holder %q", c.Kind, c.Holder)
	}
	return nil
}
