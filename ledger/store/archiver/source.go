package archiver

import (
	"context"
	"errors"
	"iter"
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
	a *Archiver
	f *fileScope
	// selection holds the blocks of a shared file, and is nil for any other.
	selection *selection
	// orders is set once Blocks has reached the end.
	orders orderSet
	// throttle limits the rate at which orders are read, which is most of the work.
	throttle Throttle
}

// sourceOf returns the contents of a planned file.
func (a *Archiver) sourceOf(ctx context.Context, f *schema.ArchiveFile, throttle Throttle) (*source, error) {
	if f.Shared != nil {
		return a.sharedSource(ctx, f, throttle)
	}

	scope, err := a.loadScope(ctx, f)
	return &source{a: a, f: scope, throttle: throttle}, err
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
		orders := orderSet{}
		err := s.eachPage(ctx, func(rows []kv.KeyValue, currency string) error {
			for _, row := range rows {
				b, err := s.a.keys.DecodeBlock(row.Key, row.Value)
				if err != nil {
					return schema.Corrupt("ledger block", err)
				}
				orders.addBlock(b)

				stored := archive.Row{Key: s.a.keys.Relative(row.Key), Value: row.Value}
				if !yield(&archive.Block{Row: stored, Block: b, Currency: currency}, nil) {
					return errStopIteration
				}
			}
			return nil
		})

		if err == nil {
			s.orders = orders
		} else if !errors.Is(err, errStopIteration) {
			yield(nil, err)
		}
	}
}

// eachPage passes the stored blocks to visit. The currency is empty unless the file is shared.
func (s *source) eachPage(ctx context.Context, visit func(rows []kv.KeyValue, currency string) error) error {
	if s.selection != nil {
		for _, m := range s.selection.members {
			if err := visit(m.blocks, m.currency); err != nil {
				return err
			}
		}
		return nil
	}

	ranges := make([]kv.Range, len(s.f.Cuts))
	for i, c := range s.f.Cuts {
		ranges[i] = s.a.blocksBetween(ledger.BucketID{Budget: s.f.Budget, Index: c.Bucket}, c.From, c.To)
	}
	return s.a.db.ScanEach(ctx, ranges, func(_ int, scan db.Scanner) error {
		return scan(func(rows []kv.KeyValue) error { return visit(rows, "") })
	})
}

// Orders iterates over the orders that are eligible for the file.
func (s *source) Orders(ctx context.Context) iter.Seq2[*archive.Order, error] {
	return func(yield func(*archive.Order, error) bool) {
		keys, err := s.orderKeys(ctx)
		if err != nil {
			yield(nil, err)
			return
		}

		batches := slices.Collect(slices.Chunk(keys, db.BatchSize(ctx, orderBatchSize)))
		for group := range slices.Chunk(batches, width(ctx)) {
			orders, err := s.loadEligible(ctx, group)
			if err != nil {
				yield(nil, err)
				return
			}

			for _, o := range orders {
				if !yield(o, nil) {
					return
				}
			}
		}
	}
}

// orderKeys returns the reservations to consider, in the order of their rows.
func (s *source) orderKeys(ctx context.Context) ([]ledger.OrderKey, error) {
	if s.orders == nil {
		for _, err := range s.Blocks(ctx) {
			if err != nil {
				return nil, err
			}
		}
	}

	s.orders.addLate(s.f.late)
	return keysOf(s.orders.sorted()), s.a.findUnfinished(ctx, s.f, s.orders)
}

// loadEligible reads several batches at once, and returns their eligible orders.
func (s *source) loadEligible(ctx context.Context, batches [][]ledger.OrderKey) ([]*archive.Order, error) {
	keep := strings.Fields(s.a.keep)
	found, throttle := make([][]*archive.Order, len(batches)), s.throttle.serialized()

	err := overlap(ctx, len(batches), func(n int) error {
		candidates, err := s.a.loadCandidates(ctx, s.f, batches[n])
		for i := 0; err == nil && i < len(candidates); i++ {
			if candidates[i].eligibility != eligible {
				continue
			}

			o := &candidates[i].Order
			o.Anonymized, err = schema.Anonymized(o, keep)
			found[n] = append(found[n], o)
		}

		if err != nil {
			return err
		}
		return throttle(ctx, len(candidates))
	})
	return slices.Concat(found...), err
}
