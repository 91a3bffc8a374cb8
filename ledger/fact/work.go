package fact

import (
	"crypto/sha256"
	"fmt"
	"regexp"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/queue"
)

// Sources of internal facts, from queues and from settled payments. Callers may not use SourcePayment, and may use
// SourceWork only with event IDs that do not match workEvent.
const (
	SourceWork    = "$queue"
	SourcePayment = "$payment"
)

// workEvent matches the event IDs that OfWork generates.
var workEvent = regexp.MustCompile(`^[0-9a-f]{32}-(done|dead)$`)

// OfWork returns the fact that a finished task reports about the charge that paid for it: success if the task is
// done, failure if it is a dead letter. It returns false if the task is in another state or has no charge. The task
// ID is the fact's reference.
//
// The event ID depends only on the charge and the outcome. All tasks, replays and re-enqueues of one charge therefore
// produce at most two distinct facts.
func OfWork(j *queue.Task) (Fact, bool) {
	kind, suffix := ChargeSucceeded, "done"
	switch j.State {
	case queue.Done:
	case queue.Dead:
		kind, suffix = ChargeFailed, "dead"
	default:
		return Fact{}, false
	}
	// The event ID contains a hash of the job ID, because the job ID itself could make the event ID too long.
	digest := sha256.Sum256(fmt.Appendf(nil, "%d/%s", j.Charge.Attempt, j.Charge.ID))
	return Fact{
		ID:   ID{Tenant: j.Key.Tenant, Source: SourceWork, Event: fmt.Sprintf("%x-%s", digest[:16], suffix)},
		Kind: kind, Order: j.Charge.ID, Attempt: j.Charge.Attempt, Ref: j.Key.ID, Correlation: j.Correlation,
	}.Normalize(), j.Charge.ID != ""
}

// checkSource rejects a caller's fact that impersonates a queue or a payment.
func (f *Fact) checkSource() *ledger.Rejection {
	switch f.Source {
	case SourceWork:
		if workEvent.MatchString(f.Event) {
			return invalid("event_id", excerpt(f.Event), "another event id or source", "has a format reserved for queue facts")
		}
	case SourcePayment:
		return invalid("source", excerpt(f.Source), "another source", "is reserved for payments")
	}
	return nil
}
