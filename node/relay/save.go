package relay

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/outbox"
)

// saveAfter reports whether the cursor must be saved, and how long after the previous save.
func (f *flow) saveAfter() (after time.Duration, needed bool) {
	blockedReason := f.blockedReason()
	switch {
	case f.unsaved >= f.r.cfg.Batch:
		return 0, true
	case f.headMustPark() && f.parkCapacity() > 0, (blockedReason == "") != (f.cursor.Trouble == ""):
		return urgentSaveInterval, true
	case f.unsaved > 0, f.donePos != f.cursor.At:
		return nextTick(f.saved, saveInterval).Sub(f.saved), true
	case f.headMustPark():
		return saveInterval, true
	case blockedReason != f.cursor.Trouble:
		return errorSaveInterval, true
	default:
		return 0, false
	}
}

// headMustPark reports whether the window's first event must be parked before the cursor can advance.
func (f *flow) headMustPark() bool { return len(f.window) > 0 && f.window[0].key.mustPark() }

// parkCapacity returns how many more events may be parked.
func (f *flow) parkCapacity() int {
	return max(0, f.r.cfg.MaxParked-int(min(f.cursor.Parked, outbox.MaxParked)))
}

// blockedReason returns the operator-facing reason why the sink is blocked, or "" if it is not.
func (f *flow) blockedReason() string {
	switch {
	case len(f.window) == 0:
		return ""
	case f.headMustPark() && f.parkCapacity() == 0:
		return fmt.Sprintf("%d events of partition %d are parked, and more are refused (allowed: %d): retry or skip them", f.cursor.Parked, f.partition, f.r.cfg.MaxParked)
	case !f.sinkHealth.healthy:
		return f.sinkHealth.lastErr
	default:
		return ""
	}
}

// save writes the cursor when due. The cursor advances past the delivered events at the head of the window, and
// past the events that the same transaction parks.
func (f *flow) save(ctx context.Context, now time.Time) error {
	after, needed := f.saveAfter()
	if !needed || now.Sub(f.saved) < after {
		return nil
	}
	if f.headMustPark() && f.parkCapacity() == 0 { // reread the number of parked events, which an operator may have reduced
		if err := f.sync(ctx); err != nil {
			return err
		}
	}
	f.checkCounts()
	n, parks := f.advanceable()
	a := outbox.Advance{To: f.donePos, Park: parks, Room: uint64(f.r.cfg.MaxParked), Trouble: f.blockedReason()}
	if n > 0 {
		a.To, a.Delivered = f.window[n-1].At, n-len(parks)
	}
	if f.unsaved == 0 && a.To == f.cursor.At && a.Trouble == f.cursor.Trouble {
		f.saved = now
		return nil
	}
	if after > 0 && f.r.signals.busy.Load() { // so other pumps save at the same tick
		ctx = outbox.WithSharing(ctx)
	}
	err := f.advance(ctx, a)
	if errors.Is(err, outbox.ErrParkedChanged) {
		f.saved = now
		return f.findEmptied(ctx)
	}
	if err != nil {
		return err
	}
	f.donePos = a.To
	f.sink.totals.parked.Add(uint64(len(parks)))
	for _, en := range f.window[:n] {
		if !en.done {
			f.markParked(en.key, now)
		}
	}
	f.pop(n)
	return nil
}

// advanceable returns the number of events that the cursor can pass, and a park request for each of those events that
// is undelivered.
func (f *flow) advanceable() (n int, parks []outbox.Park) {
	limit := min(maxBatch, f.parkCapacity())
	for _, en := range f.window {
		if !en.done {
			if !en.key.mustPark() || len(parks) == limit {
				break
			}
			parks = append(parks, f.parkRequest(en))
		}
		n++
	}
	return n, parks
}

// parkRequest returns the request to park an event. A key's first parked event carries the reason; later events queue
// behind it.
func (f *flow) parkRequest(en *entry) outbox.Park {
	if en.key.isStored() {
		return outbox.Park{Event: en.Event}
	}
	err := en.key.err
	return outbox.Park{Event: en.Event, First: true, Reason: parkReason(err), Tries: 1, Retry: f.r.cfg.maxTries(err) > 1}
}

// markParked records that the first event in a key's queue is now stored as parked.
func (f *flow) markParked(k *key, now time.Time) {
	k.queue = k.queue[1:]
	if k.isStored() {
		return
	}
	canRetry := f.r.cfg.maxTries(k.err) > 1
	if canRetry {
		k.retryRequest = 1 // parking a key stores its first retry request
	}
	if k.state == stalled {
		k.setState(stalledParked)
		return
	}
	k.setState(parked)
	if canRetry {
		f.schedule(k, now.Add(f.keyBackoff(k, k.err)))
	}
}

// advance writes the cursor.
func (f *flow) advance(ctx context.Context, a outbox.Advance) error {
	a.From = f.cursor
	a.Delivered += f.unsaved
	f.checkAdvance(&a)
	c, err := f.r.st.AdvanceSink(ctx, f.fence, f.sink.SinkID, a)
	if err != nil {
		return err
	}
	if a.Trouble != "" && f.cursor.Trouble == "" {
		f.log().Warn().Str("trouble", a.Trouble).Msg("sink is blocked")
	}
	f.cursor, f.saved, f.unsaved = c, time.Now(), 0
	return nil
}

// findEmptied finds keys that no longer have parked events in the store, and resumes their normal delivery. save calls
// it when parking an event fails because the key's earlier parked events have all been delivered or skipped meanwhile.
func (f *flow) findEmptied(ctx context.Context) error {
	names, err := f.r.st.ParkedNames(ctx, f.sink.SinkID, f.partition)
	if err != nil {
		return err
	}
	for _, k := range f.keys {
		switch {
		case !k.isStored() || names[k.name]:
		case k.state == parked:
			f.release(k)
		default:
			k.setState(emptied)
		}
	}
	return nil
}

// release returns a formerly parked key to normal delivery.
func (f *flow) release(k *key) {
	f.unschedule(k)
	k.setState(idle)
	*k = key{name: k.name, queue: k.queue}
	f.enqueue(k)
}
