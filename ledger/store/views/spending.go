package views

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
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
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(db.MaxParallel)
	for group := range slices.Chunk(toSearch, max(1, min(len(toSearch)/db.MaxParallel, searchesPerTx/max(1, len(times))))) {
		g.Go(func() error { return s.searchPositions(ctx, buckets, group, times, byBucket) })
	}
	return byBucket, g.Wait()
}

// searchPositions sets byBucket[i] to the position of buckets[i] at each time, for each i in group.
func (s *Views) searchPositions(ctx context.Context, buckets []ledger.Bucket, group []int, times []time.Time, byBucket [][]Position) error {
	ledgerStarts := make([]schema.Begin, len(group))
	err := s.db.Read(ctx, func(r kv.Reader) error {
		return db.Interleave(r, len(group), func(r kv.Reader, j int) error {
			b := &buckets[group[j]]
			search, err := s.newSearch(r, b.ID, b.Seq)
			if err == nil {
				ledgerStarts[j] = search.begin
				byBucket[group[j]], err = search.positions(r, b.Balances, times)
			}
			return err
		})
	})
	for j := 0; err == nil && j < len(group); j++ {
		if i := group[j]; ledgerStarts[j].Seq > 0 {
			numArchived, _ := slices.BinarySearchFunc(times, ledgerStarts[j].Time, time.Time.Compare)
			err = s.archivedPositions(ctx, buckets[i].ID, times[:numArchived], byBucket[i])
		}
	}
	return err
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

// archivedPositions fills in a bucket's positions at times before its last archived entry. It opens only the files that
// cover one of the times.
func (s *Views) archivedPositions(ctx context.Context, id ledger.BucketID, times []time.Time, out []Position) error {
	for entry := uint64(1); len(times) > 0; {
		var f *schema.ArchiveFile
		err := s.db.Read(ctx, func(r kv.Reader) (err error) {
			f, err = s.fileContaining(r, id, entry)
			return err
		})
		if err != nil {
			return err
		}
		cut := f.CutOf(id.Index)
		n, _ := slices.BinarySearchFunc(times, cut.After.Time, time.Time.Compare)
		if n > 0 {
			if err := s.positionsFromFile(ctx, f.Number, cut, times[:n], out); err != nil {
				return err
			}
		}
		times, out, entry = times[n:], out[n:], cut.To+1
	}
	return nil
}

// fileContaining returns the archive file that contains an entry of a bucket.
func (s *Views) fileContaining(r kv.Reader, id ledger.BucketID, entry uint64) (*schema.ArchiveFile, error) {
	rows, _, err := r.Range(s.keys.ArchivedFrom(id, entry), kv.RangeOptions{Limit: 1}).Wait()
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 {
		return nil, missingEntry(id, entry)
	}
	_, number, err := s.keys.ReadArchivedUpTo(rows[0])
	if err != nil {
		return nil, err
	}
	k := s.keys.ArchiveFile(number)
	raw, err := db.RequireRow(r.Get(k), "archive file record")
	if err != nil {
		return nil, err
	}
	f, err := s.keys.ReadArchiveFile(k, raw)
	if err == nil && f.CutOf(id.Index) == nil {
		err = missingEntry(id, entry)
	}
	return f, err
}

// positionsFromFile fills in a bucket's positions at times before the end of one file.
func (s *Views) positionsFromFile(ctx context.Context, number uint64, cut *archive.Cut, times []time.Time, out []Position) error {
	reader := s.ReadArchive()
	defer reader.Close()
	file, err := reader.File(ctx, number)
	if err != nil {
		return err
	}
	var unprefixed schema.Keys
	balances, i := cut.Before.Balances, 0
	for row, err := range file.Blocks(ctx, cut.Bucket, cut.From) {
		if err != nil {
			return fmt.Errorf("read file %d of the archive: %w", number, err)
		}
		b, err := unprefixed.ReadBlock(row.Key, row.Value)
		if err != nil {
			return schema.Corrupt("archived block", err)
		}
		for ; i < len(times) && times[i].Before(b.Time); i++ {
			out[i] = Position{b.First - 1, balances}
		}
		if i == len(times) {
			break
		}
		balances = b.Entries[len(b.Entries)-1].After
	}
	return nil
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
