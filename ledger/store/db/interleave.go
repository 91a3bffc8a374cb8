package db

import (
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// MaxParallel is the number of transactions that one call may run concurrently. The FoundationDB client allows 128 in
// total.
const MaxParallel = 8

// Interleave calls the function read for each i below n and overlaps the reads of all calls, so that together they
// take as many round trips as the longest call alone. Use it where each item needs a chain of dependent reads.
//
// The calls run as coroutines, never concurrently, so they need no locks. A call is suspended when it waits for a read
// that it issued through the Reader passed to it. It resumes when every other call is also waiting or has returned.
// The calls therefore finish in no particular order, and must not read keys that another call writes. The first error
// ends all calls. Interleave may be nested. If reads are synchronous, the calls simply run one after the other.
func Interleave(r kv.Reader, n int, read func(r kv.Reader, i int) error) error {
	if n == 1 || kv.IsSynchronous(r) {
		return inSequence(r, n, read)
	}

	in, nested := r.(*interleaver)
	if !nested {
		in = &interleaver{reader: r}
	}
	type call struct {
		resume func() (struct{}, bool)
		yield  func(struct{}) bool
	}
	var failure error
	calls, parent := make([]*call, n), in.yield
	defer func() { in.yield = parent }()
	for i := range calls {
		c := &call{}
		var stop func()
		c.resume, stop = iter.Pull(func(yield func(struct{}) bool) {
			c.yield, in.yield = yield, yield
			if err := read(in, i); failure == nil {
				failure = err
			}
		})
		defer func() { in.yield = c.yield; stop() }()
		calls[i] = c
	}
	for {
		waiting := calls[:0]
		for _, c := range calls {
			in.yield = c.yield
			if _, waits := c.resume(); waits {
				waiting = append(waiting, c)
			}
			if failure != nil {
				return failure
			}
		}
		if calls = waiting; len(calls) == 0 {
			return nil
		}
		if parent == nil {
			in.round++
		} else if !parent(struct{}{}) {
			return errAbandoned
		}
	}
}

func inSequence(r kv.Reader, n int, read func(r kv.Reader, i int) error) error {
	for i := range n {
		if err := read(r, i); err != nil {
			return err
		}
	}
	return nil
}

// Gather returns the result of read for each item, in the order of items. It overlaps the reads as [Interleave] does.
func Gather[T, R any](r kv.Reader, items []T, read func(r kv.Reader, item T) (R, error)) ([]R, error) {
	if len(items) == 0 {
		return nil, nil
	}
	results := make([]R, len(items))
	err := Interleave(r, len(items), func(r kv.Reader, i int) (err error) {
		results[i], err = read(r, items[i])
		return err
	})
	if err != nil {
		return nil, err
	}
	return results, nil
}

// ReadEach is like [Gather] but runs its own read-only transactions, one for every perTx items.
func ReadEach[T, R any](ctx context.Context, d *DB, items []T, perTx int, read func(r kv.Reader, item T) (R, error)) ([]R, error) {
	all := make([]R, 0, len(items))
	for part := range slices.Chunk(items, perTx) {
		var results []R
		err := d.Read(ctx, func(r kv.Reader) (err error) {
			results, err = Gather(r, part, read)
			return err
		})
		if err != nil {
			return nil, err
		}
		all = append(all, results...)
	}
	return all, nil
}

// Lookup describes the range read for each key in one table.
type Lookup[K any] struct {
	Limit int              // the maximum number of rows per key, or 0 for no limit
	Range func(K) kv.Range // returns the range to read for a key
}

// MultiTableRanges returns the result of [Ranges] for each table. The initial reads that Ranges makes for the tables
// share one round trip.
func MultiTableRanges[K any](r kv.Reader, keys []K, tables ...Lookup[K]) ([][]kv.Rows, error) {
	return Gather(r, tables, func(r kv.Reader, t Lookup[K]) ([]kv.Rows, error) {
		return Ranges(r, keys, kv.RangeOptions{Limit: t.Limit}, t.Range), nil
	})
}

// Steps runs independent steps and overlaps their reads as [Interleave] does.
func Steps(r kv.Reader, steps ...func(r kv.Reader) error) error {
	return Interleave(r, len(steps), func(r kv.Reader, i int) error { return steps[i](r) })
}

// Prefetch starts a read of key without waiting for it. A transaction caches what it has read, so a later read of the
// key costs no further round trip, and still sees the transaction's own writes.
func Prefetch(r kv.Reader, key []byte) { r.Get(key) }

// errAbandoned ends the remaining calls of Interleave after one has failed.
var errAbandoned = errors.New("read abandoned after another read failed")

// interleaver is the reader of all calls of an Interleave, including nested ones.
type interleaver struct {
	reader kv.Reader
	round  int // advances whenever every unfinished call is waiting for a read
	// yield suspends the running call. It returns false if the call must end.
	yield func(struct{}) bool
}

// await suspends the running call if the read that it waits for was issued in the current round. issuedRound is the
// round in which the read was issued.
func (in *interleaver) await(issuedRound int) error {
	if issuedRound == in.round && in.yield != nil && !in.yield(struct{}{}) {
		return errAbandoned
	}
	return nil
}

func (in *interleaver) Get(key []byte) kv.Value {
	return &interleavedValue{in, in.round, in.reader.Get(key)}
}

func (in *interleaver) Range(r kv.Range, opt kv.RangeOptions) kv.Rows {
	return &interleavedRows{in, in.round, in.reader.Range(r, opt)}
}

type interleavedValue struct {
	in          *interleaver
	issuedRound int
	value       kv.Value
}

func (v *interleavedValue) Wait() ([]byte, bool, error) {
	if err := v.in.await(v.issuedRound); err != nil {
		return nil, false, err
	}
	return v.value.Wait()
}

type interleavedRows struct {
	in          *interleaver
	issuedRound int
	rows        kv.Rows
}

func (r *interleavedRows) Wait() ([]kv.KeyValue, bool, error) {
	if err := r.in.await(r.issuedRound); err != nil {
		return nil, false, err
	}
	return r.rows.Wait()
}
