package bench

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"

	"github.com/coffer-ledger/coffer/ledger"
)

// Row sizes of the raw engine, in bytes. They approximate the ledger's rows for a reserve.
const (
	rawRow        = 250 // a reservation
	rawEntry      = 180 // one entry of a block
	rawExpiryLine = 30  // one line of an expiry row
	rawBalance    = 80  // a bucket's balances
	rawPointer    = 32  // an outbox row that points to a block
)

// raw is Pebble with the ledger's block layout and no ledger logic. It is the upper bound for the executor's
// throughput. Each call is one synced group commit of one bucket: one row read and written per command, plus a hashed
// block, an expiry row, an outbox pointer and a balance row.
type raw struct {
	db      *pebble.DB
	free    chan *rawBucket // buckets with no batch in flight
	mu      sync.Mutex
	buckets int
	filler  []byte       // incompressible bytes from which row values are cut
	remove  func() error // deletes the store's directory

	commands        atomic.Uint64
	earlierCommands uint64         // the value of commands when this round began; guarded by mu
	sizes           map[int]uint64 // batch counts by size; guarded by mu
}

// rawBucket is a bucket with at most one batch in flight.
type rawBucket struct {
	name string
	seq  uint64 // number of commands written so far
}

// maxRawBuckets bounds the buckets of a run on the raw engine.
const maxRawBuckets = 1 << 16

// openRaw opens Pebble with the embedded engine's options. Other engines use kvOnly.
func openRaw(ctx context.Context, cfg Config, deps Deps) (Target, error) {
	if deps.Shared != "" {
		return openKV(ctx, cfg, deps, false)
	}
	dir, remove, err := tempDir(cfg)
	if err != nil {
		return nil, err
	}
	cache := pebble.NewCache(256 << 20)
	defer cache.Unref()
	opt := &pebble.Options{
		Cache: cache, FormatMajorVersion: pebble.FormatValueSeparation, MemTableSize: 64 << 20,
		MemTableStopWritesThreshold: 4, L0CompactionThreshold: 4, Logger: nopLogger{},
	}
	opt.EnsureDefaults()
	for i := range opt.Levels {
		opt.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
	}
	db, err := pebble.Open(dir, opt)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open pebble: %w", err), remove())
	}
	r := &raw{db: db, free: make(chan *rawBucket, maxRawBuckets), remove: remove, sizes: map[int]uint64{}, filler: make([]byte, 1<<18)}
	for i := range r.filler {
		if i%sha256.Size == 0 {
			sum := sha256.Sum256(binary.BigEndian.AppendUint64(nil, uint64(i)))
			copy(r.filler[i:], sum[:])
		}
	}
	return r, nil
}

// nopLogger discards Pebble's log. Pebble's methods still return their errors.
type nopLogger struct{}

func (nopLogger) Infof(string, ...any)           {}
func (nopLogger) Errorf(string, ...any)          {}
func (nopLogger) Fatalf(format string, a ...any) { panic(fmt.Sprintf(format, a...)) }

// Make implements Target.
func (r *raw) Make(_ context.Context, b budgetSpec) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if done := r.commands.Load(); done > r.earlierCommands { // a new round: drop the previous round's buckets
		for range r.buckets {
			<-r.free
		}
		r.buckets, r.earlierCommands = 0, done
	}
	if r.buckets+b.buckets > maxRawBuckets {
		return fmt.Errorf("the raw engine supports at most %d buckets", maxRawBuckets)
	}
	for i := range b.buckets {
		r.free <- &rawBucket{name: fmt.Sprintf("%s/%d", b.id, i)}
	}
	r.buckets += b.buckets
	return nil
}

// Do implements Target with a group commit on any free bucket.
func (r *raw) Do(ctx context.Context, cmds []ledger.Command) []Reply {
	var b *rawBucket
	select {
	case b = <-r.free:
	case <-ctx.Done():
		return failedReplies(len(cmds), ledger.Unavailable, ctx.Err())
	}
	defer func() { r.free <- b }()
	if err := r.commit(b, cmds); err != nil {
		return failedReplies(len(cmds), ledger.Unavailable, err)
	}
	r.mu.Lock()
	r.sizes[len(cmds)]++
	r.mu.Unlock()
	r.commands.Add(uint64(len(cmds)))
	return make([]Reply, len(cmds))
}

func failedReplies(n int, code ledger.Code, err error) []Reply {
	out := make([]Reply, n)
	for i := range out {
		out[i] = Reply{Code: code, Err: err}
	}
	return out
}

func (r *raw) commit(b *rawBucket, cmds []ledger.Command) error {
	batch := r.db.NewBatch()
	defer batch.Close() //nolint:errcheck // the batch is committed or abandoned
	key := make([]byte, 0, 128)
	for i := range cmds {
		key = rawKey(key[:0], &cmds[i].Key)
		if err := r.read(key); err != nil {
			return err
		}
		if err := batch.Set(key, r.filler[i:i+rawRow], nil); err != nil {
			return err
		}
	}
	n := len(cmds)
	block := r.filler[:n*rawEntry]
	sum := sha256.Sum256(block)
	b.seq += uint64(n)
	for _, row := range []struct {
		table string
		value []byte
	}{
		{"led", block}, {"exp", r.filler[:n*rawExpiryLine]}, {"out", sum[:rawPointer]},
	} {
		if err := batch.Set(fmt.Appendf(nil, "%s/%s/%016x", row.table, b.name, b.seq), row.value, nil); err != nil {
			return err
		}
	}
	balanceKey := []byte("bal/" + b.name)
	if err := errors.Join(r.read(balanceKey), batch.Set(balanceKey, r.filler[:rawBalance], nil)); err != nil {
		return err
	}
	return batch.Commit(pebble.Sync)
}

// rawKey appends a reservation's key to b: a hash byte that spreads the load, then the tenant, order and benefit.
func rawKey(b []byte, k *ledger.OrderKey) []byte {
	h := fnv.New32a()
	_, _ = io.WriteString(h, k.Order)
	b = append(b, 'r', byte(h.Sum32()>>24))
	b = append(b, k.Tenant...)
	b = append(b, k.Order...)
	return append(b, k.Benefit...)
}

// read looks up a key and discards the result. Only the cost of the lookup matters.
func (r *raw) read(key []byte) error {
	_, closer, err := r.db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return closer.Close()
}

// Balances implements Target. It always fails.
func (r *raw) Balances(context.Context, ledger.BudgetID) (ledger.Balances, error) {
	return ledger.Balances{}, errNoReads
}

// Counters implements Target.
func (r *raw) Counters(context.Context) (Counters, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return Counters{NoConflicts: true, Commands: r.commands.Load(), Batches: maps.Clone(r.sizes)}, nil
}

// Audit implements Target. It checks that every written row exists.
func (r *raw) Audit(ctx context.Context, _ func(string, uint64)) (*Audit, error) {
	it, err := r.db.NewIterWithContext(ctx, &pebble.IterOptions{LowerBound: []byte("r"), UpperBound: []byte("s")})
	if err != nil {
		return nil, err
	}
	a := &Audit{None: true}
	for ok := it.First(); ok; ok = it.Next() {
		a.Reservations++
	}
	if err := errors.Join(it.Error(), it.Close()); err != nil {
		return nil, err
	}
	if a.OK = a.Reservations == r.commands.Load(); !a.OK {
		a.Problems = []string{fmt.Sprintf("found %d rows, but %d were written", a.Reservations, r.commands.Load())}
	}
	return a, nil
}

// Engine implements Target.
func (r *raw) Engine() string { return "Pebble alone, block layout, fsync of every batch" }

// Close implements Target.
func (r *raw) Close() error { return errors.Join(r.db.Close(), r.remove()) }
