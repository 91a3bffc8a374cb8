package archiver

import (
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxDeferred is the maximum number of previously deferred orders (skipped because of pending activity) that are
// rechecked per file.
const maxDeferred = 1 << 15

// source reads the contents of a file from the store.
type source struct {
	a       *Archiver
	f       *fileScope
	members []member
	// throttle limits the rate at which orders are read, which is most of the work.
	throttle Throttle
}

// sourceOf returns the contents of a planned file.
func (a *Archiver) sourceOf(ctx context.Context, f *schema.ArchiveFile, throttle Throttle) (*source, error) {
	if f.Shared != nil {
		return a.sharedSource(ctx, f, throttle)
	}

	scope, err := a.loadScope(ctx, f)
	s := &source{a: a, f: scope, throttle: throttle}
	for _, c := range f.Cuts {
		s.members = append(s.members, member{id: ledger.BucketID{Budget: f.Budget, Index: c.Bucket}, from: c.From, to: c.To})
	}
	return s, err
}

// blocksBetween returns the range of a bucket's blocks that start with one of the given entries.
func (a *Archiver) blocksBetween(id ledger.BucketID, from, to uint64) kv.Range {
	return kv.Range{Begin: a.keys.Block(id, from), End: kv.After(a.keys.Block(id, to))}
}

func (s *source) Header() *archive.Header { return &s.f.Header }

var errStopIteration = errors.New("iteration stopped")

// Blocks iterates over the blocks that the file covers.
func (s *source) Blocks(ctx context.Context) iter.Seq2[*archive.Block, error] {
	return func(yield func(*archive.Block, error) bool) {
		ranges := make([]kv.Range, len(s.members))
		for i, m := range s.members {
			ranges[i] = s.a.blocksBetween(m.id, m.from, m.to)
		}

		err := s.a.db.ScanEach(ctx, ranges, func(i int, scan db.Scanner) error {
			return scan(func(rows []kv.KeyValue) error {
				for _, row := range rows {
					b, err := s.a.keys.DecodeBlock(row.Key, row.Value)
					if err != nil {
						return schema.Corrupt("ledger block", err)
					}
					stored := archive.Row{Key: s.a.keys.Relative(row.Key), Value: row.Value}
					if !yield(&archive.Block{Row: stored, Block: b, Currency: s.members[i].currency}, nil) {
						return errStopIteration
					}
				}
				return nil
			})
		})
		if err != nil && !errors.Is(err, errStopIteration) {
			yield(nil, err)
		}
	}
}

// Orders iterates over the orders that are eligible for the file.
func (s *source) Orders(ctx context.Context) iter.Seq2[*archive.Order, error] {
	return func(yield func(*archive.Order, error) bool) {
		orders, err := s.a.collectOrders(ctx, s.f, s.Blocks(ctx))
		if err != nil {
			yield(nil, err)
			return
		}
		apart, keep := s.a.db.KnownFormat() >= schema.Format4, strings.Fields(s.a.keep)
		for batch := range slices.Chunk(orders.keys, orderBatchSize) {
			candidates, err := s.a.loadCandidates(ctx, s.f, batch)
			if err != nil {
				yield(nil, err)
				return
			}
			if err := s.throttle(ctx, len(batch)); err != nil {
				yield(nil, err)
				return
			}
			for i := range candidates {
				if candidates[i].eligibility != eligible {
					continue
				}
				o := &candidates[i].Order
				if apart {
					o.Anonymized, err = schema.Anonymized(o, keep)
				}
				if !yield(o, err) || err != nil {
					return
				}
			}
		}
	}
}

// orderSet holds, in key order, the orders that a file's entries refer to and the orders deferred from earlier files.
type orderSet struct {
	keys []ledger.OrderKey
	// correlations holds the correlation IDs found in each order's entries. The order's row may not have all of them.
	correlations map[ledger.OrderKey][]string
	// deferred marks the orders deferred from earlier files.
	deferred map[ledger.OrderKey]bool
}

func (a *Archiver) collectOrders(ctx context.Context, f *fileScope, blocks iter.Seq2[*archive.Block, error]) (*orderSet, error) {
	correlations := map[ledger.OrderKey][]string{}
	var unprefixed schema.Keys
	for row, err := range blocks {
		if err != nil {
			return nil, err
		}
		b := row.Block
		if b == nil {
			if b, err = unprefixed.ReadBlock(row.Key, row.Value); err != nil {
				return nil, schema.Corrupt("ledger block", err)
			}
		}
		for i := range b.Entries {
			en := &b.Entries[i]
			if en.Order == "" {
				continue
			}
			k := ledger.OrderKey{Tenant: f.Budget.Tenant, Order: en.Order, Benefit: en.Benefit}
			if prev := correlations[k]; en.Correlation != "" && !slices.Contains(prev, en.Correlation) {
				correlations[k] = append(prev, en.Correlation)
			} else if prev == nil {
				correlations[k] = nil
			}
		}
	}

	set := &orderSet{correlations: correlations, deferred: map[ledger.OrderKey]bool{}}
	for _, k := range f.late {
		set.deferred[k] = true
		if _, ok := correlations[k]; !ok {
			correlations[k] = nil
		}
	}
	set.keys = sortedOrders(maps.Keys(correlations))

	var err error
	f.queued, err = a.queuedCharges(ctx, f.Budget.Tenant, set.keys)
	if err != nil {
		return set, err
	}

	f.waiting, err = a.waitingRedemptions(ctx, f.Budget.Tenant)
	return set, err
}

// sortedOrders returns reservations in the order of their rows.
func sortedOrders(keys iter.Seq[ledger.OrderKey]) []ledger.OrderKey {
	byRow := map[string]ledger.OrderKey{}
	for k := range keys {
		byRow[string(new(schema.Keys).Reservation(k))] = k
	}

	sorted := make([]ledger.OrderKey, 0, len(byRow))
	for _, row := range slices.Sorted(maps.Keys(byRow)) {
		sorted = append(sorted, byRow[row])
	}
	return sorted
}
