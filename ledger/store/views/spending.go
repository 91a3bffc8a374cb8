package views

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// searchesPerTx limits how many buckets are grouped into one transaction. Each bucket needs one search for each
// requested time.
const searchesPerTx = 100

// Position is a bucket's state at some time: the sequence number of its last entry up to that time (0 if there is
// none), and the balances after that entry.
type Position struct {
	Seq uint64
	ledger.Balances
}

// Spending returns a budget's total balances at each of the given times; see [Views.Positions]. Values for the last
// second or two may still change.
func (s *Views) Spending(ctx context.Context, id ledger.BudgetID, times []time.Time) (*ledger.Budget, []ledger.Balances, error) {
	view, err := s.Budget(ctx, id)
	if err != nil {
		return nil, nil, err
	}
	byBucket, err := s.Positions(ctx, view.Buckets, times)
	if err != nil {
		return nil, nil, err
	}
	sum, err := Totals(id, byBucket, len(times))
	return &view.Budget, sum, err
}

// Totals adds up the positions of a budget's buckets at each of n times.
func Totals(id ledger.BudgetID, byBucket [][]Position, n int) ([]ledger.Balances, error) {
	sum := make([]ledger.Balances, n)
	for _, part := range byBucket {
		for i := range sum {
			var ok bool
			if sum[i], ok = sum[i].Add(part[i].Balances); !ok {
				return nil, schema.Corrupt("budget "+id.String(), errors.New("the sum of its buckets overflows"))
			}
		}
	}
	return sum, nil
}

// Positions returns the position of each bucket at each of the given times, which must be ascending. The buckets are
// read in several transactions.
//
// A requested time costs one search of a bucket's blocks if it precedes the bucket's last entry. Positions in the
// archived period are read from the archive, and an unreadable file yields GONE.
func (s *Views) Positions(ctx context.Context, buckets []ledger.Bucket, times []time.Time) ([][]Position, error) {
	byBucket := make([][]Position, len(buckets))
	var toSearch []int // indexes of the buckets that have entries after times[0]
	for i := range buckets {
		b := &buckets[i]
		if byBucket[i] = slices.Repeat([]Position{{b.Seq, b.Balances}}, len(times)); len(times) > 0 && b.Time.After(times[0]) {
			toSearch = append(toSearch, i)
		}
	}
	archived := make([]int, len(buckets))
	g, searchCtx := errgroup.WithContext(ctx)
	g.SetLimit(db.MaxParallel)
	for group := range slices.Chunk(toSearch, max(1, min(len(toSearch)/db.MaxParallel, searchesPerTx/max(1, len(times))))) {
		g.Go(func() error { return s.searchPositions(searchCtx, buckets, group, times, byBucket, archived) })
	}
	if err := g.Wait(); err != nil {
		return byBucket, err
	}

	places := map[int]place{}
	for i, n := range archived {
		if n > 0 {
			places[i] = place{buckets[i].ID, 1}
		}
	}
	return byBucket, s.eachArchived(ctx, places, func(a *Reading, i int) error {
		return a.positions(ctx, buckets[i].ID, times[:archived[i]], byBucket[i])
	})
}

// searchPositions sets byBucket[i] to the position of buckets[i] at each time, for each i in group. It sets archived[i]
// to the number of leading times for which only the archive knows the position.
func (s *Views) searchPositions(
	ctx context.Context, buckets []ledger.Bucket, group []int, times []time.Time, byBucket [][]Position, archived []int,
) error {
	return s.db.Read(ctx, func(r kv.Reader) error {
		return db.Interleave(r, len(group), func(r kv.Reader, j int) error {
			i := group[j]
			search, err := s.newSearch(r, buckets[i].ID, buckets[i].Seq)
			if err != nil {
				return err
			}

			if search.begin.Seq > 0 {
				archived[i], _ = slices.BinarySearchFunc(times, search.begin.Time, time.Time.Compare)
			}
			byBucket[i], err = search.positions(r, buckets[i].Balances, times)
			return err
		})
	})
}

// positions returns the bucket's position at each time. The argument current is the bucket's balances after its last
// entry.
func (t *timeSearch) positions(r kv.Reader, current ledger.Balances, times []time.Time) ([]Position, error) {
	out := slices.Repeat([]Position{{t.head, current}}, len(times))
	if t.head <= t.begin.Seq {
		return out, nil
	}
	last, err := t.header(r, t.head)
	if err != nil {
		return nil, err
	}
	numEarlier, _ := slices.BinarySearchFunc(times, last.At(), time.Time.Compare)
	return out, db.Interleave(r, numEarlier, func(r kv.Reader, i int) error {
		next, err := t.firstSince(r, times[i].UnixMilli()+1)
		if err == nil {
			out[i].Seq = next - 1
			out[i].Balances, err = t.balancesAfter(r, next-1)
		}
		return err
	})
}

// balancesAfter returns the balances after entry seq, or the starting balances if seq precedes the stored entries.
func (t *timeSearch) balancesAfter(r kv.Reader, seq uint64) (ledger.Balances, error) {
	if seq <= t.begin.Seq {
		return t.begin.Balances, nil
	}
	h, err := t.header(r, seq)
	if err != nil {
		return ledger.Balances{}, err
	}
	var e schema.RawEntry
	for range seq - h.First + 1 {
		h.Entries.Entry(&e)
	}
	if h.Entries.Bad {
		return e.After, schema.Corrupt("ledger block", fmt.Errorf("entry %d of bucket %s cannot be read", seq, t.bucket))
	}
	return e.After, nil
}
