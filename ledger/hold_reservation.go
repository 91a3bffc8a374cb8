package ledger

import (
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// State is the state of one attempt of a reservation.
type State uint8

// Reservation states; doc.go has the diagram.
const (
	StateNone           State = iota // not reserved; the attempt may have receipts of commands that Resolve voided
	StateReserved                    // money is held
	StateCommitted                   // money is spent
	StatePartlyReversed              // partly refunded
	StateReversed                    // fully refunded
	StateReleased                    // the hold was released
	StateExpired                     // the hold expired
	StateRejected                    // Reserve was permanently rejected
	StateCancelled                   // tombstone: Release arrived before Reserve
	StateVoid                        // Resolve voided the Reserve
)

var stateNames = [...]string{
	"NONE", "RESERVED", "COMMITTED", "PARTLY_REVERSED", "REVERSED", "RELEASED", "EXPIRED",
	"REJECTED", "CANCELLED", "VOID",
}

func (s State) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return "UNKNOWN"
}

// Valid reports whether s is a known state.
func (s State) Valid() bool { return int(s) < len(stateNames) }

// HoldsMoney reports whether an attempt in this state has reserved or spent money, which blocks other attempts of the
// benefit.
func (s State) HoldsMoney() bool {
	return s == StateReserved || s == StateCommitted || s == StatePartlyReversed
}

// Leg holds a reservation's amounts in one bucket. A reservation has exactly one leg, although the stored form is a
// list.
type Leg struct {
	Bucket   BucketID
	Currency string
	// Amount is the requested amount. Held is the part still reserved, and Lapsed the part that expired and may be
	// committed late. Committed is the sum of commits, and Reversed the sum of refunds less reinstatements.
	Amount, Held, Lapsed, Committed, Reversed int64
}

// Attempt is one try to spend one benefit of one order.
type Attempt struct {
	Number uint32
	State  State
	// CaseOpened is set once a rejected late commit or an unpaid delivered charge has opened a case.
	CaseOpened bool
	Leg        Leg
	// Created is when Reserve was accepted, and Expires is when the hold expires.
	Created, Expires time.Time
	// CommitSeq is the Seq of the last COMMIT or RECLAIM entry, to which
	// refunds refer.
	CommitSeq uint64
	// Overdrawn is the part of the held and spent amounts that took a wallet into debt.
	Overdrawn int64
	// Unpaid is the last of [Attempt.RejectedSettlements], or nil.
	Unpaid *UnpaidSettlement
	// UnpaidParts holds the partial settlements before Unpaid.
	UnpaidParts []UnpaidSettlement
	// Running is the highest running total of a live hold, or nil.
	Running *ChargeTotal
	// RejectedCommits lists the late commits that its case is about, oldest first.
	RejectedCommits []RejectedCommit
	// Charge records which of a wallet's credits pay for the attempt, or is nil.
	Charge *lots.Charge
	// BeforeLots divides what a hold took before its wallet had lots; see [CountOldHold].
	BeforeLots lots.Portions
	// Grant is the grant that a redemption has paid for, or has abandoned, or nil.
	Grant       *RedeemedGrant
	Correlation string
	// Attributes and Uses determine how the attempt counts against limits.
	Attributes []Attribute
	Uses       []Use
	Receipts   []Receipt
}

// Reservation is the stored row for one benefit of one order, with all its attempts.
type Reservation struct {
	Key OrderKey
	// EventSeq is the number of entries of this reservation so far.
	EventSeq uint32
	// OrderStays is set in a stub whose order was first paid without a benefit. That order's row is never archived.
	OrderStays bool
	// Amended marks a benefit of an order that a command on it alone has changed before store format 11. The order's next
	// step on the row clears it. It is set only together with InCart.
	Amended bool
	// InCart is set once a command on the whole order has used the row. Fence is a fencing token that is nonzero while
	// such a command is pending; only steps with the same token may change the row. See package ledger/order.
	InCart bool
	Fence  uint64
	// Archive is the number of the archive file that holds the row, or 0. An archived row is a stub without attempts.
	Archive  uint64
	Attempts []Attempt
	// InlineOrder is the encoded row of the whole order, if this row carries it. Only the store uses it.
	InlineOrder string
}

// Attempt returns the attempt with number n, or nil.
func (r *Reservation) Attempt(n uint32) *Attempt {
	if r == nil {
		return nil
	}
	for i := range r.Attempts {
		if r.Attempts[i].Number == n {
			return &r.Attempts[i]
		}
	}
	return nil
}

// receipts counts the receipts of all attempts.
func (r *Reservation) receipts() int {
	n := 0
	for i := range r.Attempts {
		n += len(r.Attempts[i].Receipts)
	}
	return n
}

// size returns the approximate size of the row in bytes.
func (r *Reservation) size() (n int) {
	for i := range r.Attempts {
		a := &r.Attempts[i]
		for _, s := range a.RejectedSettlements() {
			n += len(s.ID) + s.Usage.size() + 16
		}
		for _, c := range a.RejectedCommits {
			n += len(c.ID) + 16
		}
		n += len(a.Correlation) + len(canonicalAttributes(a.Attributes)) + a.Charge.Size() + 64
		for j := range a.Uses {
			n += len(a.Uses[j].Limit) + 16
		}
		for j := range a.Receipts {
			n += a.Receipts[j].size()
		}
	}
	return n
}

func (r *Receipt) size() int {
	n := len(r.ID) + len(r.Request) + r.Usage.size() + 48
	if r.Adjustment != nil {
		n += r.Adjustment.Quote.size()
	}
	for i := range r.Limits {
		n += len(r.Limits[i].Limit) + len(canonicalAttributes(r.Limits[i].Subject)) + 32
	}
	for i := range r.Grants {
		n += len(r.Grants[i].Key) + len(strings.Join(r.Grants[i].Kinds, ",")) + 24
	}
	return n
}

// holder returns an attempt that holds money and whose number is not n, or nil if there is none.
func (r *Reservation) holder(n uint32) *Attempt {
	for i := range r.Attempts {
		if a := &r.Attempts[i]; a.Number != n && a.State.HoldsMoney() {
			return a
		}
	}
	return nil
}

// Receipt records a command's key, canonical request and outcome, to make the command idempotent. It is stored in the
// row that the command changed.
type Receipt struct {
	Op Op
	// Void is set if Resolve voided the command, so that it can never take effect. See also [Receipt.IsWithdrawal].
	Void bool
	// Delivered is that of a Charge.
	Delivered bool
	// Stage, if not 0, says that the command was the step of a total, whose amount is Total and whose usage is Usage.
	Stage Stage
	Total int64
	// ID is the payment, refund or operation ID.
	ID string
	// Request is the canonical form; empty on a VOID receipt.
	Request []byte
	// Rejection is the code of a recorded rejection, or empty if the command was accepted.
	Rejection Code
	// Requested and Available are the amounts of a recorded INSUFFICIENT_BUDGET.
	Requested, Available int64
	// Limits lists the limits of a recorded LIMIT_REACHED.
	Limits []LimitReached
	// CodeReason is the internal reason for a recorded CODE_REFUSED.
	CodeReason CodeReason
	// Outcome is the original response.
	Outcome Outcome
	// Sink is the bucket that received a closed budget's reversal, or nil.
	Sink *BucketID
	// Grants lists the amount that each grant paid or got back.
	Grants []Grant
	// Overdrawn is by how much the command has raised its wallet's debt.
	Overdrawn int64
	// Voided is how much of what an order's commit has spent was taken back while it was held, and is a debt of the
	// wallet.
	Voided int64
	// Adjustment is set on the receipt of an Adjust.
	Adjustment *Adjustment
	// Sale is set on the Commit that first spends a campaign in an order with a total.
	Sale *OrderTotal
	// Usage is that of the command, or nil.
	Usage *ModelUsage
}

// OrderTotal is the total of an order's revision.
type OrderTotal struct {
	Amount   int64
	Currency string
	// Shared is set if another campaign has counted the order first.
	Shared bool
}

// Outcome is the state of a reservation right after a command.
type Outcome struct {
	State State
	// Late is set for a Commit that arrived after Expire and was accepted under the RECLAIM policy.
	Late bool
	// Amount is the amount that the command moved.
	Amount int64
	// Held, Committed and Reversed are the amounts of the attempt's Leg after the command.
	Held, Committed, Reversed int64
	// Expires is when the hold expires, and At is when the command was decided.
	Expires, At time.Time
	// Bucket and Seq identify the entry that the command wrote. Seq is 0 if there is none.
	Bucket BucketID
	Seq    uint64
	// Expired is the part of what returned to a wallet that had expired, and is therefore not in its balance.
	Expired int64
	// Unpaid is the part of a charge's total that has not fitted its wallet.
	Unpaid int64
}

// Overdue reports whether the hold is past its expiry time but not yet expired by the scanner. It can still be
// committed.
func (a *Attempt) Overdue(now time.Time) bool {
	return a.State == StateReserved && !a.Expires.After(now)
}

// receipt returns the receipt of a command, or nil.
func (a *Attempt) receipt(op Op, id string) *Receipt {
	if a == nil {
		return nil
	}
	for i := range a.Receipts {
		if r := &a.Receipts[i]; r.Op == op && r.ID == id {
			return r
		}
	}
	return nil
}

// lastSpending returns the receipt of the last command that spent money, or nil.
func (a *Attempt) lastSpending() *Receipt {
	for i := len(a.Receipts) - 1; i >= 0; i-- {
		r := &a.Receipts[i]
		switch r.Op {
		case OpCommit, OpReclaim, OpCharge, OpSettle, OpReclaimCharge:
			if !r.Void && r.Rejection == "" && r.Outcome.Amount > 0 {
				return r
			}
		}
	}
	return nil
}

// StandingRefunds returns the receipts of the refunds that have taken effect and were not undone, oldest first.
func (a *Attempt) StandingRefunds() (refunds []*Receipt) {
	for i := range a.Receipts {
		switch r := &a.Receipts[i]; {
		case r.Void || r.Rejection != "":
		case r.Op == OpReverse:
			refunds = append(refunds, r)
		case r.Op == OpReinstate:
			refunds = slices.DeleteFunc(refunds, func(refund *Receipt) bool { return refund.ID == r.ID })
		}
	}
	return refunds
}

// Returned returns the maximum that Reclaim may take: the amount that was released or expired and is not yet reclaimed.
// The part of a hold that a final Commit left unspent does not count, because that Commit set the benefit's final cost.
func (a *Attempt) Returned() int64 {
	returned, released := a.Leg.Lapsed, false
	for i := range a.Receipts {
		switch r := &a.Receipts[i]; {
		case r.Void || r.Rejection != "":
		case r.Op == OpAdjust:
			if returned, released = a.Leg.Lapsed, r.Outcome.State == StateReleased; released {
				returned = r.Outcome.Amount
			}
		case r.Op == OpRelease:
			returned, released = r.Outcome.Amount, true
		case released && (r.Op == OpReclaim || r.Op == OpReclaimCharge):
			returned -= r.Outcome.Amount
		case released && r.Op == OpSettle && r.Partial():
			returned = max(0, returned-r.Outcome.Amount)
		case released && r.Op == OpSettle:
			returned = 0
		}
	}
	return returned
}

// spent reports whether an attempt in this state has committed money, even if it was later refunded.
func (s State) spent() bool {
	return s == StateCommitted || s == StatePartlyReversed || s == StateReversed
}

// HasLeg reports whether an attempt in this state was assigned a bucket, so that its Leg is set.
func (s State) HasLeg() bool {
	return s != StateNone && s != StateCancelled && s != StateVoid
}
