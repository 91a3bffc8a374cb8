package hints

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// errStop ends IndexFiles without a failure.
var errStop = errors.New("no further file can be indexed now")

// IndexFiles writes the hints of this node's share of the next limit archive files. Lookups trust the hints only up to the
// first file that lacks them, such as one that is unfinished or missing.
func IndexFiles(ctx context.Context, d *db.DB, location archive.Files, limit uint64) error {
	indexed, later, err := countIndexed(ctx, d)
	if err != nil {
		return err
	}

	progressed := false
	err = (&Files{db: d, Indexed: indexed}).Each(ctx, nil, func(f File) error {
		if f.Number > indexed+limit {
			return errStop
		}
		if f.Step != schema.ArchiveDone || later[f.Number] || !db.Owns(ctx, f.Number%schema.Partitions) {
			return nil
		}

		progressed = true
		return indexFile(ctx, d, location, f)
	})
	if errors.Is(err, errStop) || errors.Is(err, fs.ErrNotExist) { // the audit reports a missing file
		err = nil
	}

	if err == nil && progressed {
		_, _, err = countIndexed(ctx, d)
	}
	return err
}

// progressKey returns the key of the row that is empty while a file gets its hints, and not empty until the file is counted.
func progressKey(d *db.DB, number uint64) schema.Key { return d.Keys.HintedFiles().Uint(number) }

// countIndexed brings the count of the leading files with hints up to date. It also returns the later files that have theirs.
func countIndexed(ctx context.Context, d *db.DB) (indexed uint64, later map[uint64]bool, err error) {
	counter := d.Keys.HintedFiles()
	err = d.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		progress := tx.Range(counter.All(), kv.RangeOptions{})
		raw, _, err := tx.Get(counter).Wait()
		if err != nil {
			return err
		}
		indexed, later = uint64(schema.DecodeCount(raw)), map[uint64]bool{}

		rows, _, err := progress.Wait()
		for _, row := range rows {
			suffix := schema.KeyReader{B: row.Key[len(counter):]}
			number, complete := suffix.Uint(), len(row.Value) > 0
			if complete && number == indexed+1 {
				indexed++
				tx.Set(counter, schema.Plus(int64(indexed)))
			}

			if number <= indexed {
				tx.Clear(row.Key)
			} else {
				later[number] = complete
			}
		}
		return err
	})
	return indexed, later, err
}

func indexFile(ctx context.Context, d *db.DB, location archive.Files, f File) error {
	edits, err := readCount(ctx, d, d.Keys.FileEdits())
	if err != nil {
		return err
	}

	slots := slotsByTerm{}
	err = EachOrder(ctx, location, f, func(res *ledger.Reservation) error {
		slots.addOrder(f.ArchiveFile, res)
		return nil
	})
	if err != nil {
		return err
	}

	// A lookup reads the whole file for a term in many slots, so one hint will do.
	places := Set{}
	for term, found := range slots {
		if len(found) > maxSlots {
			found = []uint16{wholeFile}
		}
		for _, slot := range found {
			places.addPlace(term, f.Number, uint64(slot))
		}
	}
	return writePlaces(ctx, d, f.Number, edits, places)
}

// writePlaces stores a file's hints, unless the index was dropped meanwhile or the count of edits has changed.
func writePlaces(ctx context.Context, d *db.DB, number, edits uint64, places Set) error {
	progress := progressKey(d, number)
	pages := slices.Collect(slices.Chunk(places.Sorted(), db.BatchSize(ctx, writesPerTx)))

	for i, page := range append(pages, nil) {
		err := d.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
			editsRead := tx.Get(d.Keys.FileEdits())
			_, started, err := tx.Get(progress).Wait()
			if err != nil || i > 0 && !started {
				return cmp.Or(err, errStop)
			}
			raw, _, err := editsRead.Wait()
			if err != nil || uint64(schema.DecodeCount(raw)) != edits {
				return cmp.Or(err, errStop)
			}

			for _, key := range page {
				tx.Set(d.Keys.Absolute([]byte(key)), nil)
			}

			switch {
			case i == len(pages):
				tx.Set(progress, schema.One)
			case !started:
				tx.Set(progress, nil)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// slotsByTerm holds the slots of a file in which each term occurs.
type slotsByTerm map[schema.Term][]uint16

// add relies on a file's orders being sorted by slot.
func (s slotsByTerm) add(t schema.Term, slot uint16) {
	if slots := s[t]; len(slots) == 0 || slots[len(slots)-1] != slot {
		s[t] = append(slots, slot)
	}
}

func (s slotsByTerm) addOrder(f *schema.ArchiveFile, res *ledger.Reservation) {
	slot, personal := uint16(slotOf(res)), personalTerms(res)
	for _, t := range personal {
		s.add(t, slot)
	}

	for i := range res.Attempts {
		a := &res.Attempts[i]
		if id := a.Leg.Bucket.Budget; id == f.Owner() {
			s.add(schema.BudgetTerm(id), wholeFile)
		} else {
			s.add(schema.BudgetTerm(id), slot)
		}
		if len(personal) == 0 {
			continue
		}

		s.add(schema.DayTerm(res.Key.Tenant, a.Created), wholeFile)
		if last := len(a.Receipts) - 1; last > 0 { // an edit may have brought attributes back
			s.add(schema.DayTerm(res.Key.Tenant, a.Receipts[last].Outcome.At), wholeFile)
		}
	}
}
