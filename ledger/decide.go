package ledger

import (
	"fmt"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// View is the state that a decision reads. Decide modifies only Scratch.
type View struct {
	// Now is the server's clock, in whole milliseconds.
	Now time.Time
	// Budget is the reservation's budget, or the budget that a Reserve names. It is nil if absent.
	Budget *Budget
	// Bucket is the reservation's bucket, or nil if not yet known.
	Bucket *Bucket
	// Row is the reservation row, or an empty row if none is stored.
	Row *Reservation
	// Pulled is set once the store has handled NeedPull by moving funds from the budget's other buckets into Bucket.
	// TotalAvailable is then the available balance of the whole budget. When a reinstatement takes money back from
	// Sink, TotalAvailable is the available balance of the sink's budget instead.
	Pulled         bool
	TotalAvailable int64
	// Sink is the bucket that takes the refunds of a closed budget. It is set after NeedSink, for a refund or its
	// reinstatement.
	Sink *Bucket
	// Allocation is the attempt's allocation, and Split is the breakdown of the refund to reinstate. They are set
	// after NeedAllocation.
	Allocation *Allocation
	Split      *Split
	// Limits is nil until a decision returns NeedLimits. For a command that opens an attempt, it then holds the
	// budget's active limits. For other commands, it holds one element for each element of Attempt.Uses.
	Limits []LimitView
	// Code is the state of the command's coupon code. It is nil until a decision returns NeedCode.
	Code *CodeView
	// Wallets is set if the budget is a wallet and the store has format 5 or higher. The decision then uses lots.
	Wallets Wallets
	// Format is the highest store format that the decision may write.
	Format uint64
	// Format3 allows store format 3 whatever Format is.
	//
	// Deprecated: Set Format.
	Format3 bool
	// Scratch, if not nil, is overwritten with the Attempt and Entry of an accepted command, which saves allocating
	// them. The decision is then valid only until Scratch is used again.
	Scratch *Scratch

	// swap is copied from the command's Step.Swap.
	swap bool
	// byCard is set if a gift card pays from a wallet that has an overdraft, which the card may not use.
	byCard bool
	// kind is the value of the charge's "kind" attribute. ineligible is the amount in grants that cannot pay for the
	// charge; see [Bucket.Ineligible].
	kind       string
	ineligible int64
	// These fields are set by withLapsed when a refunded charge later succeeds. prepaid lists the expired credits that
	// pay for the charge, and restored lists the entries that add those credits back to the wallet. Bucket already
	// reflects both.
	prepaid  []Grant
	restored []Entry
	// undone is the refund that the command takes back, or nil.
	undone *Receipt
	// owner is the wallet that has the lots of a merged wallet, or nil.
	owner *Bucket
	// retaken is the return that the command takes back from lots, or nil. The command may then leave the wallet with
	// formerDebt, whatever the policy allows: that is what it owes now, or owed before that return.
	retaken    *lots.Cause
	formerDebt int64
	// reclaiming is set while a ReclaimCharge runs an unpaid settlement.
	reclaiming bool
}

// Scratch is memory for a decision; see [View].
type Scratch struct {
	attempt Attempt
	entry   Entry
}

// Need identifies additional state that a decision requires.
type Need uint8

// Needs. The store adds the requested state to the view and calls Decide again.
const (
	NeedNothing Need = iota
	// NeedPull requests that Decision.Short minor units be moved in from the budget's other buckets.
	NeedPull
	// NeedSink requests View.Sink. For a refund, the sink receives the money. For a reinstatement, it must pay back
	// Decision.Short minor units.
	NeedSink
	// NeedAllocation requests the allocation of a quoted attempt, for a refund.
	NeedAllocation
	// NeedLimits requests the limits that the command counts against. For a command on an existing attempt,
	// Decision.Counts holds the change in usage of each limit.
	NeedLimits
	// NeedCode requests the state of the command's coupon code.
	NeedCode
)

// Decision is the effect of a command, as values for the store to write.
type Decision struct {
	// Need is NeedNothing if the decision is complete. Short is the missing amount for NeedPull and NeedSink.
	Need  Need
	Short int64
	// SinkBucket is the sink if it is already known, as in a reinstatement.
	SinkBucket *BucketID
	// Counts is the change in limit usage per element of Attempt.Uses, or nil if nothing changes.
	Counts []int64

	Result Result
	// Rejection is nil if the command is accepted. A recorded rejection comes with an Attempt to write.
	Rejection *Rejection
	// Attempt, if not nil, is added to the row or replaces the attempt with the same number.
	Attempt *Attempt
	// Entry, if not nil, is appended to the bucket's ledger. Entry.After holds the new balances.
	Entry *Entry
	// SinkEntry, if not nil, is appended to the ledger of View.Sink.
	SinkEntry *Entry
	// Allocation replaces the attempt's allocation. Split is stored with the refund.
	Allocation *Allocation
	Split      *Split
	// Grants, if not nil, replaces the wallet's grants.
	Grants []Grant
	// Lapsed replaces the wallet's lapsed credits if Grants is not nil.
	Lapsed []Grant
	// Wallet, if not nil, replaces the wallet's state.
	Wallet *WalletState
	// Restored is appended to the ledger before Entry. It adds back the expired credits that pay for Entry.
	Restored []Entry
	// Lots, if not nil, is applied instead of Grants, Lapsed, Wallet and Restored. Its entries include Entry.
	Lots *WalletChanges
	// Amends is set if writing Attempt must set [Reservation.Amended].
	Amends bool
}

// Decide returns the effect of a normalized, valid order command in the given view. It is a pure function.
func Decide(v *View, c *Command) Decision {
	d := decide(v, c)
	switch {
	case d.Allocation == nil || d.Entry == nil:
	case v.atLeast(5):
		keepFunders(v, &d)
	case v.atLeast(4):
		keepFundersInFormat4(v, &d)
	}
	d.Amends = v.Row.InCart && d.Attempt != nil && v.atLeast(4) && c.amendsCart(&d)
	return d
}

func decide(v *View, c *Command) Decision {
	if v.Row.Archive != 0 {
		return reject(v.Row.Archived())
	}
	v = v.withOwner().withEligibility(c).withCard(c)
	if v.Row.InCart || c.Step != nil {
		if d, ok := decideInCart(v, c); ok {
			return d
		}
	}
	switch c.Op {
	case OpReserve, OpHold:
		return reserve(v, c)
	case OpCharge:
		return charge(v, c)
	case OpResolve:
		return resolve(v, c)
	case OpRelease:
		return release(v, c)
	case OpCommit, OpExtend, OpExpire, OpReclaim, OpReverse, OpReinstate, OpSettle, OpRefund, OpReclaimCharge:
	default:
		return reject(Invalid("operation", c.Op.String(), "a command on an order", "is not an order command"))
	}
	a, decided := findAttempt(v, c)
	if decided != nil {
		return *decided
	}
	switch c.Op {
	case OpCommit, OpSettle:
		return applyEditQuote(c, requote(v, c, a, commit(v, c, a)))
	case OpRefund:
		return refund(v, c, a)
	case OpReclaimCharge:
		return reclaimCharge(v, c, a)
	case OpExtend:
		return extend(v, c, a)
	case OpExpire:
		return expire(v, c, a)
	case OpReclaim:
		return applyEditQuote(c, reclaim(v, c, a))
	case OpReverse:
		return reverse(v, c, a)
	default:
		return reinstate(v, c, a)
	}
}

// findAttempt runs the checks common to commands that follow a Reserve. It returns the attempt, or a decision if the
// command is a duplicate or has no reservation to act on.
func findAttempt(v *View, c *Command) (*Attempt, *Decision) {
	a := v.Row.Attempt(c.Attempt)
	if rc := a.receipt(c.Op, c.ID); rc != nil {
		d := replay(c, rc)
		return nil, &d
	}
	if a == nil || a.State == StateNone || a.State == StateVoid {
		r := &Rejection{
			Code: ReservationNotFound, Field: v.Row.Key.field(), Value: Excerpt(v.Row.Key.Order),
			Message: fmt.Sprintf("has no reservation of benefit %s, attempt %d", Excerpt(v.Row.Key.Benefit), c.Attempt),
		}
		if v.Row.Key.IsJob() {
			r.Message = fmt.Sprintf("has no charge and no hold in attempt %d", c.Attempt)
		}
		d := reject(r)
		return nil, &d
	}
	if r := checkBudgetHint(c, a); r != nil {
		d := reject(r)
		return nil, &d
	}
	return a, nil
}

func checkBudgetHint(c *Command, a *Attempt) *Rejection {
	if c.Budget.IsZero() || a.Leg.Bucket.Budget.IsZero() || c.Budget == a.Leg.Bucket.Budget {
		return nil
	}
	return &Rejection{
		Code: BudgetMismatch, Field: "budget", Value: c.Budget.String(),
		Limit: a.Leg.Bucket.Budget.String(), Message: "is not the reservation's budget",
	}
}

func reject(r *Rejection) Decision { return Decision{Rejection: r} }

// illegalState rejects a command that is not allowed in the attempt's state. If the money was spent, the rejection
// says when and by which command, and how to refund it.
func illegalState(c *Command, a *Attempt, requiredState string) Decision {
	r := &Rejection{
		Code: IllegalState, State: a.State.String(), Attempt: a.Number,
		Message: fmt.Sprintf("%s requires state %s; attempt %d is %s", c.Op, requiredState, a.Number, a.State),
	}
	refundable := a.State == StateCommitted || a.State == StatePartlyReversed
	switch {
	case c.Op == OpRelease && refundable && c.Key.IsJob() && !a.Delivered():
		r.Instead = "refund the job instead (coffer job refund)"
	case c.Op == OpRelease && refundable && !c.Key.IsJob():
		r.Instead = "refund the committed amount (coffer order refund)"
	case c.Op == OpReverse && a.State == StateReserved && a.Edit() != nil:
		r.Message += ": an edit of the paid order is still held"
		r.Instead = "release the edit (coffer order release) or commit it (coffer order commit), then refund"
	case c.Increase && a.State == StateReserved:
		r.Instead = "commit the hold first (coffer order commit)"
	case c.Op == OpCommit && a.Reclaimable():
		r.Instead = "if the order was paid, reclaim the released amount (coffer order reclaim)"
	}
	if rc := a.lastSpending(); rc != nil && a.State.spent() {
		res := resultOf(c, rc.Outcome, true)
		r.Spent = &res
		r.Message += fmt.Sprintf(": %s took %d minor units at %s", rc.Op, rc.Outcome.Amount, formatTime(rc.Outcome.At))
	}
	return reject(r)
}

// replay returns the response to a command that already has a receipt.
func replay(c *Command, rc *Receipt) Decision {
	if rc.Void {
		return reject(&Rejection{
			Code: Voided, Attempt: c.Attempt, Replayed: true,
			Message: fmt.Sprintf("%s of attempt %d was voided by a resolve", rc.Op, c.Attempt),
		})
	}
	if fields := c.differences(rc.Request); len(fields) > 0 {
		return reject(&Rejection{
			Code: IdempotencyConflict, Fields: fields, Attempt: c.Attempt, State: rc.Outcome.State.String(),
			Message: fmt.Sprintf("%s with this key was first sent with different values for %s%s; %s",
				c.Op, strings.Join(fields, ", "), describeValues(c.Op, rc.Request, fields), rc.describeOutcome()),
		})
	}
	if rc.Rejection != "" {
		return reject(rc.Refusal(c.Attempt))
	}
	return Decision{Result: resultOf(c, rc.Outcome, true)}
}

// describeOutcome describes the outcome of the receipt's command, for error messages.
func (r *Receipt) describeOutcome() string {
	if r.Rejection == "" {
		return "the original request took effect"
	}
	return fmt.Sprintf("the original request was permanently rejected (%s)", r.Rejection)
}

// Refusal rebuilds a recorded rejection with its original amounts.
func (r *Receipt) Refusal(attempt uint32) *Rejection {
	if r.Rejection == CodeRefused {
		rej := RefuseCode(r.CodeReason)
		rej.Attempt, rej.Replayed = attempt, true
		return rej
	}
	rej := &Rejection{
		Code: r.Rejection, State: r.Outcome.State.String(), Attempt: attempt, Replayed: true,
		Requested: r.Requested, Available: r.Available,
		Message: fmt.Sprintf("attempt %d was permanently rejected for this reason", attempt),
	}
	if r.Rejection == InsufficientBudget {
		rej.Field, rej.Value, rej.Limit = "amount_minor", itoa(r.Requested), itoa(max(0, r.Available))
		rej.Message = fmt.Sprintf("exceeded what %s had available; attempt %d is permanently rejected", r.Outcome.Bucket.Budget, attempt)
	}
	if len(r.Limits) > 0 {
		original := limitRejection(r.Limits)
		rej.Limits, rej.Message = original.Limits, fmt.Sprintf("%s; attempt %d is permanently rejected", original.Message, attempt)
	}
	return rej
}

func resultOf(c *Command, o Outcome, replayed bool) Result {
	return Result{Key: c.Key, Attempt: c.Attempt, Budget: o.Bucket.Budget, Outcome: o, Replayed: replayed}
}

// Later returns the later of two times. It is used, for example, to keep a bucket's block timestamps monotonic.
func Later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// insufficientFunds asks the store to move funds from the budget's other buckets (NeedPull), if the policy allows
// that and it has not been tried yet. Otherwise it rejects the command.
func insufficientFunds(v *View, requested int64) Decision {
	missing := requested - v.spendable()
	if (v.Budget.Policy.Exhaustion == Exact || v.swap) && !v.Pulled {
		return Decision{Need: NeedPull, Short: missing}
	}
	available := v.available()
	if v.Pulled {
		available = v.TotalAvailable - v.ineligible
	}
	available += v.overdraftAllowance()
	return reject(&Rejection{
		Code: InsufficientBudget, Field: "amount_minor", Value: itoa(requested), Limit: itoa(max(0, available)),
		Requested: requested, Available: available, Message: "exceeds what " + v.Budget.label() + " has available",
	})
}
