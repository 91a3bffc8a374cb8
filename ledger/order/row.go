package order

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

const (
	// MaxBenefits is the maximum number of different benefits that an order may ever have had. It equals
	// fact.MaxLines, so that a payment can cover all of them.
	MaxBenefits = 128
	// ResumeAfter is how long a change may be pending before the scanner completes it.
	ResumeAfter = 5 * time.Second
	// MaxCommits is the number of completed commits that an order remembers in order to recognize their retries.
	MaxCommits = 128
	// MaxRefunds is the maximum number of refund IDs of one order, apart from those of payouts and reversals.
	MaxRefunds = revision.MaxRefunds
	// MaxPayouts and MaxReversals are the numbers of those after which only one that leaves nothing open is accepted.
	MaxPayouts, MaxReversals = revision.MaxPayouts, revision.MaxReversals
)

// Row is the stored state of an order. It exists once the order has received a HoldOrder, CommitOrder or ReleaseOrder.
type Row struct {
	Tenant, ID string
	// Revision is the last revision that was accepted or rejected, and Digest identifies its cart. Refusals holds the
	// reasons if it was rejected.
	Revision uint64
	Digest   string
	Refusals []ledger.Refusal
	// Accepted is the last revision that was accepted.
	Accepted uint64
	// Released is set if ReleaseOrder has ended Revision.
	Released bool
	// Fence is the fencing token of the latest phase.
	Fence uint64
	// Pending is the change in progress, and Due is when the scanner will complete it if nobody else has. Due is also set
	// while a payment has left work for the order. Otherwise both are zero.
	Due     time.Time
	Pending *Change
	// Commits lists the CommitOrder commands on reservations, if they named a payment or a revision. The
	// oldest is first.
	Commits []Committed
	// InlineHistory is the encoded history, if the row holds it. Only the store uses it.
	InlineHistory string

	// For the remaining fields, see record.go. A row from before store format 8 lacks them.

	// Attributes are set once a revision has had no benefit to keep them. Named is when they last changed.
	Attributes []ledger.Attribute
	Named      time.Time
	// Paid is when the order was first paid.
	Paid time.Time
	// Idle is when a cart last changed, if it is unpaid and has no benefit.
	Idle time.Time
	// OwnPartition is set if the order's ID selects the partition of its milestones. It never changes, so that no
	// milestone overtakes an earlier one.
	OwnPartition bool

	// Correlation is the correlation ID by which the search finds an order that was paid without a benefit.
	Correlation string
}

// Committed identifies a completed CommitOrder by the hash of its payment ID and the revision that it paid for.
type Committed struct{ Payment, Revision uint64 }

// Change is a command in progress.
type Change struct {
	// Command is the original request. Its OrderCommand.Revision may be 0. The work that a payment has left has no Digest.
	Command  ledger.Command
	Digest   string
	Revision uint64
	Phase    Phase
	Started  time.Time
	// Before holds the state of each benefit of a HoldOrder before the change.
	Before   []Hold
	Refusals []ledger.Refusal
	// Recorded is set if the outcome enters the order's history. A HoldOrder lacks it only if store format 3 has left it
	// pending, and then takes the steps with which it began.
	Recorded bool
	// Targets holds what payments pin during a HoldOrder, what Trim leaves of the holds, and what Untake restores. It is
	// fixed at the start, so messages about payments cannot disturb a change.
	Targets []revision.Target
	// Moved lists the benefits of a HoldOrder whose new attributes need a new hold. Without Recorded, all do.
	Moved []string
	// Room is what the total of a HoldOrder leaves for its up-to benefits. Like Targets, it is fixed at the start.
	Room int64
	// Quoted has the lines of each benefit's quote, if the HoldOrder has priced lines.
	Quoted [][]ledger.QuoteLine
}

// Hold is the saved state of a benefit, for rollback. Attempt is 0 if the benefit was new, and Live is false if it held
// no money.
type Hold struct {
	Attempt uint32
	Live    bool
	Amount  int64
	Expires time.Time
}

// cause is the reason why a commit or a Trim runs.
type cause uint8

const (
	byRequest cause = iota // a command that can be rejected
	bySuccess              // the customer has paid
	byFailure              // a payment has failed for good
	bySurplus              // a pin has ended, or a revision has become void
)

// cause decodes the change's cause, which the row stores as part of the command.
func (p *Change) cause() cause {
	switch {
	case p.Command.Order.Paid:
		return bySuccess
	case p.Phase != Trim:
		return byRequest
	case p.Command.ID != "": // see revision.Cause.Failure
		return byFailure
	default:
		return bySurplus
	}
}

// requested returns the requested benefit with the given key, or nil.
func (p *Change) requested(key string) *ledger.CartBenefit {
	benefits := p.Command.Order.Benefits
	if i := slices.IndexFunc(benefits, func(b ledger.CartBenefit) bool { return b.Key == key }); i >= 0 {
		return &benefits[i]
	}
	return nil
}

// requestedBy reports whether c is the command that started p, or a duplicate of it.
func (p *Change) requestedBy(c *ledger.Command, digest string) bool {
	// These commands start no change of their own. They only run what the history calls for.
	if c.Order.Resume || c.Order.Paid {
		return false
	}

	sameRevision := c.Order.Revision == p.Command.Order.Revision
	resentWithNumber := p.Recorded && c.Order.Revision == p.Revision
	return p.Digest == digest && (sameRevision || resentWithNumber) && p.hasBudgetsOf(c)
}

// hasBudgetsOf reports whether p requests each benefit of c from the same budget. Equal digests do not show this,
// because a digest omits the budgets of benefits with a code.
func (p *Change) hasBudgetsOf(c *ledger.Command) bool {
	return !slices.ContainsFunc(c.Order.Benefits, func(b ledger.CartBenefit) bool {
		requested := p.requested(b.Key)
		return requested == nil || requested.Budget != b.Budget
	})
}
