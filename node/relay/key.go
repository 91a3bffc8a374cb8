package relay

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/internal/invariant"
)

// key holds the delivery state of one event key. Its events are sent in order, with at most one in
// flight.
type key struct {
	name  string
	state keyState
	queue []*entry // its events in the window that are neither delivered nor parked, in order

	// sent is when the event in flight was sent, and acceptedAtSend is the sink's success count at that time.
	sent           time.Time
	acceptedAtSend uint64

	// err is the key's last failure, or nil after a success. failedAt is the time of that failure.
	// acceptedAtFailure is the sink's success count at the key's first failure.
	err               error
	failedAt          time.Time
	acceptedAtFailure uint64

	// These fields apply only to parked keys.
	retryRequest uint64    // number of the latest retry request (outbox.Retry.Asked); 0 if the key needs manual review
	tries        int       // number of failed attempts since the key was loaded or a retry was requested
	nextRetry    time.Time // time of the next retry; zero if not in flow.due
}

// keyState is the delivery state of a key. It subdivides the three states in the package comment. FLOWING consists of
// idle, ready and sending; HELD is held; and PARKED consists of the remaining states.
type keyState uint8

const (
	idle          keyState = iota // nothing queued or in flight
	ready                         // queued in flow.ready or flow.failed
	sending                       // first event in flight
	held                          // first event failed; in flow.held until triage
	parking                       // the next save parks its events
	stalled                       // like parking, but the first event is stalled in flight
	stalledParked                 // stored as parked, with the first event still in flight
	parked                        // stored as parked, waiting for a retry or an operator
	retrying                      // stored as parked, being retried
	emptied                       // no parked events left; becomes idle when its delivery in flight ends
)

// predecessors lists the valid previous states of each state. pump.load creates the keys that have parked events in the
// store directly as parked, without a transition.
var predecessors = [...][]keyState{
	idle:          {sending, held, stalled, parked, retrying, emptied},
	ready:         {idle},
	sending:       {ready},
	held:          {sending},
	parking:       {sending, held, stalled},
	stalled:       {sending},
	stalledParked: {stalled},
	parked:        {parking, retrying},
	retrying:      {parked, stalledParked},
	emptied:       {stalledParked, retrying},
}

// setState changes the key's state, and asserts that the transition is valid.
func (k *key) setState(next keyState) {
	if invariant.Enabled {
		invariant.Check(slices.Contains(predecessors[next], k.state), "key %s: invalid transition from state %d to %d", k.name, k.state, next)
	}
	k.state = next
}

// mustPark reports whether the key's events must be parked instead of sent.
func (k *key) mustPark() bool { return k.state >= parking && k.state != emptied }

// isStored reports whether the store holds parked events of the key, according to the flow's last
// read or write.
func (k *key) isStored() bool { return k.state >= stalledParked && k.state != emptied }

// inFlight reports whether one of the key's events is being delivered.
func (k *key) inFlight() bool {
	switch k.state {
	case sending, stalled, stalledParked, retrying, emptied:
		return true
	default:
		return false
	}
}
