package relay

import (
	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
)

// checkPage asserts that a page's events are in order and follow all events read so far.
func (f *flow) checkPage(page *outbox.EventPage) {
	if !invariant.Enabled {
		return
	}
	last := f.readPos
	for _, e := range page.Events {
		invariant.Check(last.Before(e.At), "event %s is read after %s", e.At, last)
		last = e.At
	}
}

// checkAdvance asserts that the cursor never moves back or past readPos, and that each event it passes is delivered
// or is parked in the same transaction.
func (f *flow) checkAdvance(a *outbox.Advance) {
	if !invariant.Enabled {
		return
	}
	invariant.Check(!a.To.Before(f.cursor.At), "the cursor moves backwards from %s to %s", f.cursor.At, a.To)
	invariant.Check(!f.readPos.Before(a.To), "cursor advances to %s, past the read position %s", a.To, f.readPos)
	toPark := a.Park
	for _, en := range f.window {
		if a.To.Before(en.At) {
			break
		}
		if en.done {
			continue
		}
		invariant.Check(len(toPark) > 0 && toPark[0].Event == en.Event, "the cursor passes event %s, which is neither delivered nor parked", en.At)
		toPark = toPark[1:]
	}
	invariant.Check(len(toPark) == 0, "%d parked events are ahead of the cursor", len(toPark))
}

// checkCounts asserts that the flow's counters match its keys and entries.
func (f *flow) checkCounts() {
	if !invariant.Enabled {
		return
	}
	keysInFlight, delivered := 0, 0
	for _, k := range f.keys {
		if k.inFlight() {
			keysInFlight++
		}
	}
	for _, en := range f.window {
		if en.done {
			delivered++
		}
	}
	invariant.Check(f.inFlight >= 0 && f.retries >= 0 && f.inFlight+f.retries == keysInFlight,
		"counters show %d events and %d retries in flight, but %d keys are in flight", f.inFlight, f.retries, keysInFlight)
	invariant.Check(f.delivered == delivered, "counter shows %d delivered events in the window, but there are %d", f.delivered, delivered)
}

// eventKey identifies an event key within its partition.
type eventKey struct {
	partition uint64
	name      string
}

// checkSingleInFlight asserts that no other event of the same key is in flight to the sink, from any pump or retry.
// Call done when the delivery returns.
func (a *activeSink) checkSingleInFlight(e *event.Event) (done func()) {
	if !invariant.Enabled {
		return func() {}
	}
	k := eventKey{e.At.Partition, e.Key()}
	other, duplicate := a.inFlight.LoadOrStore(k, e.At)
	invariant.Check(!duplicate, "event %s of key %s is sent while %v is in flight", e.At, k.name, other)
	return func() { a.inFlight.Delete(k) }
}
