package distant

import (
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// replyBytes is the maximum size of a storage server's response to one request.
const replyBytes = 80_000

// arrival says when a read's result arrives, and in which round of reads. The zero value means that the result is
// already available.
type arrival struct {
	round int
	at    time.Time
}

// pending is a read that Commit must wait for.
type pending interface{ waitErr() error }

// send simulates sending a read now and returns when its result arrives.
func (t *tx) send() arrival { return arrival{t.rounds + 1, t.requestVersion().Add(t.trip)} }

// await waits for an arrival and counts its round.
func (t *tx) await(op string, a arrival) error {
	if a.round > t.rounds {
		t.rounds = a.round
		t.store.rounds.Add(1)
		if t.store.opt.OnRound != nil {
			t.store.opt.OnRound(t.rounds)
		}
	}
	return t.waitFor(t.ctx, op, a.at)
}

// isArgumentError reports whether err rejected a read's arguments before the read was sent. Such an error does not fail
// the commit.
func isArgumentError(err error) bool {
	return errors.Is(err, kv.ErrKeyOutside) || errors.Is(err, kv.ErrKeyTooLarge) || errors.Is(err, kv.ErrInvertedRange)
}

func (t *tx) Get(key []byte) kv.Value { return reader{t, t.Tx}.Get(key) }

func (t *tx) Range(r kv.Range, opt kv.RangeOptions) kv.Rows { return reader{t, t.Tx}.Range(r, opt) }

func (t *tx) Snapshot() kv.Reader { return reader{t, t.Tx.Snapshot()} }

// reader delays the serializable or snapshot reads of a transaction.
type reader struct {
	tx    *tx
	inner kv.Reader
}

func (r reader) Get(key []byte) kv.Value {
	t := r.tx
	if t.ended {
		return r.inner.Get(key)
	}
	a, ok := t.cached[string(key)]
	if !ok {
		a = t.send()
		t.remember(key, a)
	}
	v := &value{tx: t, inner: r.inner.Get(key), arrival: a}
	t.reads = append(t.reads, v)
	return v
}

func (r reader) Range(rng kv.Range, opt kv.RangeOptions) kv.Rows {
	t := r.tx
	switch {
	case t.ended:
		return r.inner.Range(rng, opt)
	case opt.Limit < 0:
		return &rows{err: &kv.Error{Code: kv.CodeInternal, Op: "range", Detail: fmt.Sprintf("limit %d is negative", opt.Limit)}}
	}
	p := &rows{tx: t, inner: r.inner.Range(rng, opt), arrival: t.send()}
	t.reads = append(t.reads, p)
	return p
}

// value is a pending point read.
type value struct {
	tx    *tx
	inner kv.Value
	arrival
	arrived bool
}

func (v *value) Wait() ([]byte, bool, error) {
	if !v.arrived {
		if err := v.tx.await("get", v.arrival); err != nil {
			return nil, false, err
		}
		v.arrived = true
	}
	return v.inner.Wait()
}

func (v *value) waitErr() error {
	_, _, err := v.Wait()
	return err
}

// rows is a pending range read.
type rows struct {
	tx    *tx
	inner kv.Rows
	arrival
	arrived bool
	err     error
}

func (r *rows) Wait() ([]kv.KeyValue, bool, error) {
	if r.err != nil {
		return nil, false, r.err
	}
	got, more, err := r.inner.Wait()
	if !r.arrived {
		size := 0
		for _, row := range got {
			size += len(row.Key) + len(row.Value)
		}
		// Each full response of replyBytes delays the result by another round trip.
		r.arrived, r.at = true, r.at.Add(time.Duration(size/replyBytes)*r.tx.trip)
		if r.err = r.tx.await("range", r.arrival); r.err != nil {
			return nil, false, r.err
		}
	}
	return got, more, err
}

func (r *rows) waitErr() error {
	_, _, err := r.Wait()
	return err
}
