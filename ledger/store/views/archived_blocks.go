package views

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// partsPerRead is the number of a bucket's files that are looked up together.
	partsPerRead = 16
	// locatedBuckets is the number of buckets whose files are looked up together.
	locatedBuckets = 256
	// maxRecords bounds the records of files that a Reading caches.
	maxRecords = 4096
)

// place is an entry of a bucket.
type place struct {
	bucket ledger.BucketID
	entry  uint64
}

// part says which file has a range of a bucket's entries.
type part struct{ from, to, file uint64 }

// locate looks up, in one transaction, the files that have the entries from some places on. It forgets earlier places.
func (a *Reading) locate(ctx context.Context, places []place) error {
	if len(a.records) > maxRecords {
		clear(a.records)
	}

	return a.s.db.Read(ctx, func(r kv.Reader) error {
		found, err := db.Gather(r, places, a.readParts)
		if err != nil {
			return err
		}

		a.parts = make(map[ledger.BucketID][]part, len(places))
		files := map[uint64]bool{}
		for i, parts := range found {
			a.parts[places[i].bucket] = append(a.parts[places[i].bucket], parts...)
			for _, p := range parts {
				files[p.file] = true
			}
		}
		_, err = db.Gather(r, slices.Sorted(maps.Keys(files)), a.readRecord)
		return err
	})
}

func (a *Reading) readParts(r kv.Reader, at place) (parts []part, err error) {
	rows, _, err := r.Range(a.s.keys.ArchivedFrom(at.bucket, at.entry), kv.RangeOptions{Limit: partsPerRead}).Wait()
	for _, row := range rows {
		last, number, err := a.s.keys.ReadArchivedUpTo(row)
		if err != nil {
			return nil, err
		}
		parts = append(parts, part{from: at.entry, to: last, file: number})
		at.entry = last + 1
	}
	return parts, err
}

// partAt returns the part that starts at a place. Its file is 0 if the entry is not archived.
func (a *Reading) partAt(ctx context.Context, at place) (part, error) {
	for _, p := range a.parts[at.bucket] {
		if p.from <= at.entry && at.entry <= p.to {
			return part{from: at.entry, to: p.to, file: p.file}, nil
		}
	}

	found, err := db.ReadEach(ctx, a.s.db, []place{at}, 1, a.readParts)
	if err != nil || len(found[0]) == 0 {
		return part{}, err
	}
	if a.parts != nil {
		a.parts[at.bucket] = found[0]
	}
	return found[0][0], nil
}

// record returns the store's record of a file.
func (a *Reading) record(ctx context.Context, number uint64) (*schema.ArchiveFile, error) {
	if f := a.records[number]; f != nil {
		return f, nil
	}
	_, err := db.ReadEach(ctx, a.s.db, []uint64{number}, 1, a.readRecord)
	return a.records[number], err
}

func (a *Reading) readRecord(r kv.Reader, number uint64) (*schema.ArchiveFile, error) {
	if f := a.records[number]; f != nil {
		return f, nil
	}

	key := a.s.keys.ArchiveFile(number)
	raw, ok, err := r.Get(key).Wait()
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, schema.Corrupt("archive", fmt.Errorf("the record of file %d is missing, but another row refers to it", number))
	}
	a.records[number], err = a.s.keys.ReadArchiveFile(key, raw)
	return a.records[number], err
}

// borrow is like File, but the next call may close the file.
func (a *Reading) borrow(ctx context.Context, number uint64) (archive.File, error) {
	if f := a.open[number]; f != nil {
		return f, nil
	}

	// Wallet after wallet goes through the same files in the same order, so closing the oldest would never save an open.
	if last := len(a.evictable) - 1; last+1 >= maxOpenFiles {
		_ = a.open[a.evictable[last]].Close() // it was only read
		delete(a.open, a.evictable[last])
		a.evictable = a.evictable[:last]
	}

	f, err := a.File(ctx, number)
	if err == nil {
		a.evictable = append(a.evictable, number)
	}
	return f, err
}

// readPart calls visit for the blocks of a part until it returns false, and reports whether it never did.
func (a *Reading) readPart(ctx context.Context, id ledger.BucketID, p part, visit func(*archive.Block) bool) (more bool, err error) {
	f, err := a.borrow(ctx, p.file)
	if err != nil {
		return false, err
	}

	for b, err := range schema.ArchivedBlocks(ctx, f, id, p.from) {
		if err != nil {
			return false, fmt.Errorf("read file %d of the archive: %w", p.file, err)
		}
		if !visit(b) {
			return false, nil
		}
	}
	return true, nil
}

// Blocks calls visit for a bucket's archived blocks, starting with the one that contains the given entry, until visit
// returns false.
func (a *Reading) Blocks(ctx context.Context, id ledger.BucketID, entry uint64, visit func(*archive.Block) bool) error {
	for {
		p, err := a.partAt(ctx, place{id, entry})
		if err != nil || p.file == 0 {
			return err
		}

		more, err := a.readPart(ctx, id, p, visit)
		if !more {
			return err
		}
		entry = p.to + 1
	}
}

// errEnough ends decodePart early without a failure.
var errEnough = errors.New("no more blocks are needed")

// decodePart calls visit for the blocks of the file that has a place, from there on. It fails if any is missing.
func (a *Reading) decodePart(ctx context.Context, at place, visit func(*ledger.Block) error) error {
	p, err := a.partAt(ctx, at)
	if err != nil || p.file == 0 {
		return cmp.Or(err, missingEntry(at.bucket, at.entry))
	}

	var failure error
	_, err = a.readPart(ctx, at.bucket, p, func(row *archive.Block) bool {
		b, err := new(schema.Keys).ReadBlock(row.Key, row.Value)
		if err != nil || at.entry-b.First >= uint64(len(b.Entries)) {
			failure = schema.CorruptIf("archived block", err)
			return false
		}
		at.entry = b.First + uint64(len(b.Entries))
		failure = visit(b)
		return failure == nil
	})

	switch err = cmp.Or(err, failure); {
	case errors.Is(err, errEnough):
		return nil
	case err == nil && at.entry <= p.to:
		return missingEntry(at.bucket, at.entry)
	}
	return err
}

// blockAt returns the archived block that contains an entry.
func (a *Reading) blockAt(ctx context.Context, at place) (found *ledger.Block, err error) {
	err = a.decodePart(ctx, at, func(b *ledger.Block) error {
		found = b
		return errEnough
	})
	return found, err
}

// eachArchived calls read with the key of each place, in the order in which shared files have them. The calls share a
// reader that has located the places.
func (s *Views) eachArchived(ctx context.Context, places map[int]place, read func(a *Reading, i int) error) error {
	reader := s.ReadArchive()
	defer reader.Close()

	order := slices.SortedFunc(maps.Keys(places), func(i, j int) int {
		x, y := places[i].bucket.Budget, places[j].bucket.Budget
		return cmp.Or(strings.Compare(x.Funder, y.Funder), strings.Compare(x.Key, y.Key), i-j)
	})
	for group := range slices.Chunk(order, locatedBuckets) {
		next := make([]place, len(group))
		for j, i := range group {
			next[j] = places[i]
		}
		if err := reader.locate(ctx, next); err != nil {
			return err
		}

		for _, i := range group {
			if err := read(reader, i); err != nil {
				return err
			}
		}
	}
	return nil
}

// positions fills in a bucket's positions at times before its last archived entry. It opens only the files that cover
// one of the times.
func (a *Reading) positions(ctx context.Context, id ledger.BucketID, times []time.Time, out []Position) error {
	for at := (place{id, 1}); len(times) > 0; {
		p, err := a.partAt(ctx, at)
		if err != nil || p.file == 0 {
			return cmp.Or(err, missingEntry(id, at.entry))
		}
		f, err := a.record(ctx, p.file)
		if err != nil {
			return err
		}

		end := f.Until
		if cut := f.CutOf(id.Index); cut != nil {
			end = cut.After.Time
		}
		n, _ := slices.BinarySearchFunc(times, end, time.Time.Compare)
		if n > 0 {
			if err := a.positionsInFile(ctx, at, times[:n], out[:n]); err != nil {
				return err
			}
		}
		times, out, at.entry = times[n:], out[n:], p.to+1
	}
	return nil
}

// positionsInFile fills in a bucket's positions at times that the file starting at a place covers.
func (a *Reading) positionsInFile(ctx context.Context, at place, times []time.Time, out []Position) error {
	var end Position
	err := a.decodePart(ctx, at, func(b *ledger.Block) error {
		for len(times) > 0 && times[0].Before(b.Time) {
			out[0] = Position{b.First - 1, schema.StartOf(b).Balances}
			times, out = times[1:], out[1:]
		}
		if len(times) == 0 {
			return errEnough
		}

		last := &b.Entries[len(b.Entries)-1]
		end = Position{last.Seq, last.After}
		return nil
	})

	for i := range out {
		out[i] = end
	}
	return err
}
