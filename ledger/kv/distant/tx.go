package distant

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// tx forwards every call to the engine's transaction immediately, and delays the results.
type tx struct {
	kv.Tx
	store    *Store
	ctx      context.Context
	trip     time.Duration // the duration of one round trip
	deadline time.Time

	versionAt time.Time // when the read version arrives; zero until it is requested
	expires   time.Time // when an offered read version becomes too old; zero if there is none
	rounds    int       // the number of rounds of reads that the transaction has waited for
	reads     []pending
	// cached holds the keys that the client library would serve from memory, and when their values arrive.
	cached map[string]arrival
	// overwritten holds the ranges that the transaction has set or cleared.
	overwritten  []kv.Range
	wrote, ended bool
}

// sleepUntil waits until the given time. It fails if ctx ends or the transaction times out first.
func (t *tx) sleepUntil(ctx context.Context, op string, at time.Time) error {
	if d := min(time.Until(at), time.Until(t.deadline)); ctx.Err() != nil || d > 0 && !pause.For(ctx, d) {
		return kv.ContextError(ctx, op)
	}
	if !time.Now().Before(t.deadline) {
		return &kv.Error{Code: kv.CodeTimedOut, Op: op}
	}
	return nil
}

// waitFor is like sleepUntil, for a request that uses the read version. It also fails if that version is too old by the
// time the result arrives.
func (t *tx) waitFor(ctx context.Context, op string, at time.Time) error {
	err := t.sleepUntil(ctx, op, at)
	if err == nil && !t.expires.IsZero() && at.After(t.expires) {
		return &kv.Error{Code: kv.CodeTooOld, Op: op}
	}
	return err
}

// requestVersion requests the read version if necessary and returns the earliest time at which it is available.
func (t *tx) requestVersion() time.Time {
	now := time.Now()
	if t.versionAt.IsZero() {
		t.versionAt = now.Add(t.trip)
		t.store.versions.Add(1)
	}
	if now.After(t.versionAt) {
		return now
	}
	return t.versionAt
}

func (t *tx) ReadVersion() (kv.Version, error) {
	v, err := t.Tx.ReadVersion()
	if err != nil {
		return 0, err
	}
	return v, t.sleepUntil(t.ctx, "read version", t.requestVersion())
}

// remember records that key is cached, and when its value arrives.
func (t *tx) remember(key []byte, a arrival) {
	if t.cached == nil {
		t.cached = map[string]arrival{}
	}
	t.cached[string(key)] = a
}

// overwrite records a write that fully replaces the value of key, so that later reads of key need no round trip.
func (t *tx) overwrite(key []byte) {
	t.wrote = true
	end := kv.After(key)
	t.overwritten = append(t.overwritten, kv.Range{Begin: end[:len(key)], End: end})
	t.remember(key, arrival{})
}

func (t *tx) Set(key, value []byte) { t.overwrite(key); t.Tx.Set(key, value) }

func (t *tx) Clear(key []byte) { t.overwrite(key); t.Tx.Clear(key) }

func (t *tx) SetStampedValue(key, value []byte, offset int) {
	t.overwrite(key)
	t.Tx.SetStampedValue(key, value, offset)
}

func (t *tx) ClearRange(r kv.Range) {
	t.wrote = true
	t.overwritten = append(t.overwritten, kv.Range{Begin: bytes.Clone(r.Begin), End: bytes.Clone(r.End)})
	t.Tx.ClearRange(r)
}

func (t *tx) Add(key, operand []byte) { t.wrote = true; t.Tx.Add(key, operand) }

func (t *tx) SetStampedKey(key []byte, offset int, value []byte) {
	t.wrote = true
	t.Tx.SetStampedKey(key, offset, value)
}

func (t *tx) AddWriteConflict(r kv.Range) { t.wrote = true; t.Tx.AddWriteConflict(r) }

// AddReadConflict adds the parts of r that the transaction has not overwritten.
func (t *tx) AddReadConflict(r kv.Range) {
	var holes []kv.Range
	for _, w := range t.overwritten {
		if bytes.Compare(w.Begin, r.End) < 0 && bytes.Compare(r.Begin, w.End) < 0 {
			holes = append(holes, w)
		}
	}
	slices.SortFunc(holes, func(a, b kv.Range) int { return bytes.Compare(a.Begin, b.Begin) })
	for _, h := range holes {
		if bytes.Compare(r.Begin, h.Begin) < 0 {
			t.Tx.AddReadConflict(kv.Range{Begin: r.Begin, End: h.Begin})
		}
		if bytes.Compare(h.End, r.End) >= 0 {
			return
		}
		if bytes.Compare(r.Begin, h.End) < 0 {
			r.Begin = h.End
		}
	}
	t.Tx.AddReadConflict(r)
}

func (t *tx) Commit(ctx context.Context) (kv.Stamp, error) {
	if t.ended {
		return t.Tx.Commit(ctx)
	}
	defer t.Cancel()
	for _, r := range t.reads {
		if err := r.waitErr(); err != nil && !isArgumentError(err) {
			return kv.Stamp{}, err
		}
	}
	if !t.wrote {
		return t.Tx.Commit(ctx)
	}
	if err := t.waitFor(ctx, "commit", t.requestVersion()); err != nil {
		return kv.Stamp{}, err
	}
	t.store.commits.Add(1)
	if t.trip == 0 {
		return t.apply(ctx)
	}
	// A commit that was sent takes effect even if its caller stops waiting.
	if err := t.sleepUntil(ctx, "commit", time.Now().Add(t.trip/2)); err != nil {
		_, _ = t.Tx.Commit(context.WithoutCancel(ctx))
		return kv.Stamp{}, err
	}
	stamp, err := t.apply(ctx)
	if err := t.sleepUntil(ctx, "commit", time.Now().Add(t.trip-t.trip/2)); err != nil {
		return kv.Stamp{}, err
	}
	return stamp, err
}

// apply commits on the engine.
func (t *tx) apply(ctx context.Context) (kv.Stamp, error) {
	stamp, err := t.Tx.Commit(ctx)
	if err == nil && !t.store.opt.IgnoreRecent {
		t.store.history.record(t.store.Store, stamp.Version())
	}
	return stamp, err
}

func (t *tx) Cancel() {
	t.Tx.Cancel()
	if !t.ended {
		t.ended = true
		<-t.store.slots
	}
}
