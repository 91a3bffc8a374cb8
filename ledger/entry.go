package ledger

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"time"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// EntryType identifies the transition that an entry records.
type EntryType uint8

// Entry types. Lifecycle entries of a budget (CREATE, FREEZE, UPDATE, …) have a zero delta and go to bucket 0.
const (
	EntryReserve EntryType = iota + 1
	EntryCommit
	EntryExtend
	EntryRelease
	EntryExpire
	EntryReclaim
	EntryReverse
	EntryReinstate
	EntryCreate
	EntryFund
	EntryDefund
	EntryFreeze
	EntryUnfreeze
	EntryClose
	EntryMoveOut
	EntryMoveIn
	EntryReshard
	EntryUpdate
	EntryThreshold
	EntryNote       // records an event that moves no money, such as a case being opened
	EntryCheckpoint // older entries are in the archive file named by the cause
	EntryAdjust     // a revision of an order changed a hold
)

// Entry types of charges, which also use RECLAIM. The gap in the numbering is reserved for new types.
const (
	EntryCharge EntryType = iota + 32
	EntryRefund
	EntryHold
	EntrySettle
	EntryBreakage // the unspent remainder of an expired grant
	EntryIssue    // a plan, a scheduled grant or an overage grant added credits
	EntryRollover // one of a pair that moves unspent credits to a plan's next grant, or to a renewal
	EntryVoid     // a grant was voided
	EntrySchedule // a plan, a scheduled grant or a grant's expiry changed
	EntryUndoVoid // the void of a grant was undone
)

var entryNames = [...]string{
	EntryReserve: "RESERVE", EntryCommit: "COMMIT", EntryExtend: "EXTEND", EntryRelease: "RELEASE", EntryExpire: "EXPIRE",
	EntryReclaim: "RECLAIM", EntryReverse: "REVERSE", EntryReinstate: "REINSTATE",
	EntryCreate: "CREATE", EntryFund: "FUND", EntryDefund: "DEFUND", EntryFreeze: "FREEZE", EntryUnfreeze: "UNFREEZE", EntryClose: "CLOSE",
	EntryMoveOut: "MOVE_OUT", EntryMoveIn: "MOVE_IN", EntryReshard: "RESHARD", EntryUpdate: "UPDATE", EntryThreshold: "THRESHOLD", EntryNote: "NOTE", EntryCheckpoint: "CHECKPOINT",
	EntryAdjust: "ADJUST",
	EntryCharge: "CHARGE", EntryRefund: "REFUND", EntryHold: "HOLD", EntrySettle: "SETTLE", EntryBreakage: "BREAKAGE",
	EntryIssue: "ISSUE", EntryRollover: "ROLLOVER", EntryVoid: "VOID", EntrySchedule: "SCHEDULE", EntryUndoVoid: "UNDO_VOID",
}

func (t EntryType) String() string {
	if t.Valid() {
		return entryNames[t]
	}
	if t == 0 {
		return ""
	}
	return "UNKNOWN"
}

// Valid reports whether t is a known entry type.
func (t EntryType) Valid() bool { return int(t) < len(entryNames) && entryNames[t] != "" }

// Opens reports whether the entry is the first of an attempt.
func (t EntryType) Opens() bool { return t == EntryReserve || t == EntryCharge || t == EntryHold }

// OfBudget reports whether the entry records a budget command rather than a command on an order or charge.
func (t EntryType) OfBudget() bool {
	ofLifecycle := t >= EntryCreate && t <= EntryClose
	ofUpkeep := t >= EntryReshard && t <= EntryCheckpoint
	ofGrant := t >= EntryBreakage && t <= EntryUndoVoid
	return ofLifecycle || ofUpkeep || ofGrant
}

// Entry is one immutable ledger row.
type Entry struct {
	// Seq numbers the bucket's entries from 1, without gaps.
	Seq  uint64
	Type EntryType
	// Order, Benefit and Attempt identify the reservation. They are empty for budget commands.
	Order, Benefit string
	Attempt        uint32
	// EventSeq numbers the reservation's entries from 1.
	EventSeq uint32
	// Delta is the change in the balances, and After is the result.
	Delta, After Balances
	// RefersTo is the Seq of the entry that this entry undoes, or 0. For an entry that changes a grant, it is the Seq
	// of the entry that created the grant. For an ADJUST, it is the Seq of the directly preceding ADJUST, if any.
	RefersTo uint64
	// Cause is the command's payment ID, refund ID or idempotency key, or the reason for an internal command.
	Cause string
	// Correlation is the tracing ID of the command, or else of the reserve; but see [Entry.OfFreeCredits].
	Correlation string
	// Peer is the other bucket of a move. For RESHARD it is the last active bucket of the new epoch.
	Peer *BucketID
	// CodeID is the ID of the coupon code that the attempt redeems, if any. [Entry.Digest] omits it, so that consumers
	// built for earlier releases still compute the same digest.
	CodeID string
	// Actor is the [Caller.Person] of the command that wrote the entry. It is empty for automatic changes, and in
	// entries from before store format 3. [Entry.Digest] omits Actor too. The block's hash covers both CodeID and Actor.
	Actor string
	// Resent is the [Caller.Resent] of that command. [Entry.Digest] omits it.
	Resent bool
}

// Digest returns the hex SHA-256 fingerprint of the entry in the given bucket. Events carry it so that consumers can
// verify them against the ledger. It is independent of the storage encoding.
func (e *Entry) Digest(bucket BucketID) string {
	b := make([]byte, 0, 256)
	for _, s := range []string{bucket.Budget.Tenant, bucket.Budget.String(), e.Order, e.Benefit, e.Cause, e.Correlation} {
		b = appendField(b, s)
	}
	for _, n := range []uint64{uint64(bucket.Index), e.Seq, uint64(e.Type), uint64(e.Attempt), uint64(e.EventSeq), e.RefersTo} {
		b = binary.AppendUvarint(b, n)
	}
	for _, s := range []*Balances{&e.Delta, &e.After} {
		for _, n := range []int64{s.Funded, s.Available, s.Reserved, s.Committed, s.Reversed} {
			b = binary.AppendVarint(b, n)
		}
	}
	if e.Peer != nil {
		b = binary.AppendUvarint(appendField(b, e.Peer.Budget.String()), uint64(e.Peer.Index))
	}
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

// Block holds the entries that one batch wrote to one bucket. Blocks form a hash chain.
type Block struct {
	Bucket  BucketID
	First   uint64   // Seq of Entries[0]
	Prev    [32]byte // hash of the bucket's previous block
	Hash    [32]byte
	Time    time.Time
	Writer  string // id of the node that wrote it
	Entries []Entry
	// Wallet holds the totals after the last entry.
	Wallet WalletTotals
	// Flows is how the transaction has changed the wallet's books. Only its last block has them.
	Flows lots.Flows
	// Ended says when the credits of that breakage ended.
	Ended lots.Endings
}
