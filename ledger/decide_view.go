package ledger

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// View is the state that a decision reads. Decide modifies only Scratch.
type View struct {
	// Now is the server's clock, in whole milliseconds.
	Now time.Time
	// BackupEnd is set only for a resent command in a restored store that is not live yet; see [View.Excuses].
	BackupEnd time.Time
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
	// Correction is the row of the charge's [OrderKey.Correction]. It is nil until a decision returns NeedCorrection.
	Correction *Reservation
	// Raised is set if the store has format 11.
	Raised bool
	// Wallets is set if the budget is a wallet.
	Wallets Wallets
	// Scratch, if not nil, is overwritten with the Attempt and Entry of an accepted command, which saves allocating
	// them. The decision is then valid only until Scratch is used again.
	Scratch *Scratch
	// ChecksOnly asks only whether a reserve would be accepted. If so, the decision may have nothing but Outcome.Held.
	ChecksOnly bool

	// swap is copied from the command's Step.Swap.
	swap bool
	// byCard is set if a gift card pays from a wallet that has an overdraft, which the card may not use.
	byCard bool
	// kind is the value of the charge's "kind" attribute. ineligible is the amount in grants that cannot pay for the
	// charge; see [Bucket.Ineligible].
	kind       string
	ineligible int64
	// excused is the amount of expired credits that a resent command may spend. It has been subtracted from ineligible.
	excused int64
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
	// NeedCorrection requests View.Correction.
	NeedCorrection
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
	// Lots, if not nil, is the effect on wallets. Its entries include Entry.
	Lots *WalletChanges

	// Continues is set if the command has more to do. The store applies the decision, and calls Decide again.
	Continues bool
}

// accepted reports whether the decision is complete and no rejection.
func (d *Decision) accepted() bool { return d.Need == NeedNothing && d.Rejection == nil }

// spendable returns the amount that a new reservation or charge may take.
func (v *View) spendable() int64 { return v.available() + v.overdraftAllowance() }
