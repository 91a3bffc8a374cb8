package views

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Views serves the store's read queries. It is safe for concurrent use.
type Views struct {
	// IsNear, if not nil, reports whether a round trip costs less than a read that may not be needed. Set it before the first call.
	IsNear func() bool

	db    *db.DB
	keys  *schema.Keys
	calls *calls.Calls
	cases *cases.Cases
	due   *due.Store
	files archive.Files
}

// New returns the views of a store. files is its archive, or nil if it has none.
func New(d *db.DB, callLog *calls.Calls, c *cases.Cases, j *due.Store, files archive.Files) *Views {
	return &Views{db: d, keys: &d.Keys, calls: callLog, cases: c, due: j, files: files}
}

// Now returns the ledger's current time, against which stored times are compared.
func (s *Views) Now() time.Time { return s.db.Now() }

// Budget is a budget with its buckets, read in one transaction.
type Budget struct {
	ledger.Budget
	// Buckets lists the active buckets in order, then those retired by resharding, then the bucket of unallocated
	// funds if it was ever used.
	Buckets []ledger.Bucket
	// Total is the sum over Buckets.
	Total ledger.Balances
	// Grants is set only for wallets.
	Grants []ledger.Grant
}

// Entry is a ledger entry with its bucket and time.
type Entry struct {
	ledger.Entry
	Bucket ledger.BucketID
	Time   time.Time
}

// TimelineEvent is one event in the history of an order.
type TimelineEvent struct {
	Time    time.Time
	Benefit string
	Attempt uint32
	Op      ledger.Op
	Text    string
	// Entry is nil for events that moved no funds: rejections, voids, tombstones and deliveries of charged work.
	Entry *Entry
	// Calls describes duplicate or rejected commands that had no effect. It is nil for other events.
	Calls *schema.Calls
	// About is the type of the event's subject, such as "payment", and AboutID is the subject's ID. Both are empty if
	// the event is a command on a benefit.
	About, AboutID string
	// Refused is set for a rejection. Cause is its exact reason, if a cart was refused a code.
	Refused bool
	Cause   ledger.CodeReason

	id          string // the command's ID
	codeRefused bool   // whether Text reveals why a coupon code was refused; see HideCodeReasons
}

// Explanation is the full history of an order.
type Explanation struct {
	Order        string
	Reservations []ledger.Reservation
	// Allocations has one element for each attempt that was reserved with a quote.
	Allocations []Allocation
	Timeline    []TimelineEvent
	// OpenCases holds the IDs of the order's open cases, other than requests for approval.
	OpenCases []string
	// History and Attributes describe the order as a whole. They are empty if one benefit is explained.
	History    []HistoryEvent
	Attributes []ledger.Attribute

	// whole holds all records of the order if the repair of an open case depends on them, even if one benefit is explained.
	whole difference.Order
}

// Statement is one page of a wallet's statement. Each row's available amount is the running balance.
type Statement struct {
	Wallet       ledger.Budget
	From, Cutoff time.Time
	// Snapshot reports that no cutoff was given, so the statement is not final.
	Snapshot         bool
	Opening, Closing ledger.Balances
	Rows             []Entry
	// Grants maps the sequence number of a charge's entry to the amounts taken from or returned to each grant.
	Grants map[uint64][]ledger.Grant
	// Attributes maps the sequence number of an entry to the current attributes of its charge or order.
	Attributes map[uint64][]ledger.Attribute
	// Usage maps the sequence number of a row to its job's model and its tokens.
	Usage map[uint64]ledger.ModelUsage
	// Days replaces Rows in a statement by day.
	Days []StatementDay
	// ArchiveOmitted reports that the statement starts at From because earlier entries are archived.
	ArchiveOmitted bool
	// Totals replaces Rows in the result of [Views.StatementTotals]. It is not sorted.
	Totals []StatementTotal
}

// Allocation holds the amounts paid and refunded per funder for one quoted attempt.
type Allocation struct {
	Key     ledger.OrderKey
	Attempt uint32
	ledger.Allocation
	// Refunds is sorted by ID and includes refunds that were undone.
	Refunds []Refund
}

// Refund is the split of one refund across lines and funders.
type Refund struct {
	ID string
	ledger.Split
}
