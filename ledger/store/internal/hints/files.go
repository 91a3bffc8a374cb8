package hints

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// wholeFile takes the place of the slot for a term that much of a file has.
	wholeFile = schema.OrderSlots
	// maxSlots is the number of slots above which reading the whole file is cheaper.
	maxSlots = 32
	// writesPerTx is the number of a file's hints that one transaction changes.
	writesPerTx = 2048
)

// File is an archive file that may have orders with some term.
type File struct {
	*schema.ArchiveFile
	// Indexed is false if the file has no hints yet.
	Indexed bool
	// Prefixes holds the prefixes of those orders' keys. The empty prefix stands for the whole file.
	Prefixes [][]byte
}

// Files is the result of a lookup in the archive.
type Files struct {
	db *db.DB
	// Indexed is the number of the last file that the lookup has covered.
	Indexed uint64
	// More is set if the lookup stopped at its limit.
	More  bool
	slots map[uint64][]uint64
}

// AllFiles returns a result that rules out no file.
func AllFiles(d *db.DB) *Files { return &Files{db: d} }

// FindFiles looks up the archived orders with one of the terms, or about limit of them.
func FindFiles(ctx context.Context, d *db.DB, terms []schema.Term, limit int) (*Files, error) {
	indexed, err := indexedFiles(ctx, d)
	if err != nil || indexed == 0 {
		return AllFiles(d), err
	}

	numbers := kv.Range{Begin: schema.Key(nil).Uint(0), End: schema.Key(nil).Uint(indexed + 1)}
	places, more, err := collect(ctx, d, prefixesOf(terms, d.Keys.FileHints), numbers, limit)
	if errors.Is(err, ErrUnusable) || more && limit >= MaxMatches {
		return AllFiles(d), nil
	}
	if err != nil {
		return nil, err
	}
	if still, err := indexedFiles(ctx, d); err != nil || still < indexed { // the index was dropped meanwhile
		return AllFiles(d), err
	}

	found := &Files{db: d, Indexed: indexed, More: more, slots: map[uint64][]uint64{}}
	for _, place := range places.Sorted() {
		r := schema.KeyReader{B: []byte(place)}
		number, slot := r.Uint(), r.Uint()
		if err := r.End(); err != nil {
			return nil, schema.Corrupt("index key", err)
		}
		found.slots[number] = append(found.slots[number], slot)
	}
	return found, nil
}

// Each calls visit for the files that were found and for all later ones, of any tenant, in order. It skips those whose
// records have a relative key before from.
func (f *Files) Each(ctx context.Context, from []byte, visit func(File) error) error {
	keys := &f.db.Keys
	var ranges []kv.Range
	for _, number := range slices.Sorted(maps.Keys(f.slots)) {
		ranges = append(ranges, kv.KeyRange(keys.ArchiveFile(number)))
	}
	ranges = append(ranges, kv.Range{Begin: keys.ArchiveFile(f.Indexed + 1), End: keys.ArchiveFiles().All().End})
	for i := range ranges {
		if bytes.Compare(keys.Relative(ranges[i].Begin), from) < 0 {
			ranges[i].Begin = keys.Absolute(from)
		}
	}

	return f.db.ScanEach(ctx, ranges, func(_ int, scan db.Scanner) error {
		return scan(func(rows []kv.KeyValue) error {
			for _, row := range rows {
				record, err := keys.ReadArchiveFile(row.Key, row.Value)
				if err != nil {
					return err
				}
				if err := visit(File{record, record.Number <= f.Indexed, slotPrefixes(f.slots[record.Number])}); err != nil {
					return err
				}
			}
			return nil
		})
	})
}

func slotPrefixes(slots []uint64) (prefixes [][]byte) {
	if len(slots) == 0 || len(slots) > maxSlots || slices.Contains(slots, wholeFile) {
		return [][]byte{nil}
	}
	for _, slot := range slots {
		prefixes = append(prefixes, unprefixed.Table(schema.TableReservation).Uint(slot))
	}
	return prefixes
}

// EachOrder calls visit for the orders in an archive file whose keys have one of the prefixes.
func EachOrder(ctx context.Context, location archive.Files, f File, visit func(*ledger.Reservation) error) error {
	file, err := location.Open(ctx, f.Name())
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // it was only read

	for _, prefix := range f.Prefixes {
		for o, err := range file.Orders(ctx, prefix) {
			if err != nil {
				return err
			}
			res, err := unprefixed.DecodeReservationRow(kv.KeyValue(o.Row))
			if err != nil {
				return err
			}
			if err := visit(res); err != nil {
				return err
			}
		}
	}
	return nil
}

func indexedFiles(ctx context.Context, d *db.DB) (uint64, error) {
	return readCount(ctx, d, d.Keys.HintedFiles())
}

func readCount(ctx context.Context, d *db.DB, key []byte) (n uint64, err error) {
	err = d.Read(ctx, func(r kv.Reader) error {
		raw, _, err := r.Get(key).Wait()
		n = uint64(schema.DecodeCount(raw))
		return err
	})
	return n, err
}

func (s Set) addPlace(t schema.Term, number, slot uint64) {
	s[string(unprefixed.FileHints(t).Uint(number).Uint(slot))] = true
}

func slotOf(res *ledger.Reservation) uint64 {
	r := unprefixed.Read(unprefixed.Reservation(res.Key), schema.TableReservation)
	return r.Uint()
}

// AddAttributes adds the hints that an archived order's personal attributes may have.
func (s Set) AddAttributes(number uint64, res *ledger.Reservation) {
	for _, t := range personalTerms(res) {
		s.addPlace(t, number, slotOf(res))
		s.addPlace(t, number, wholeFile)
	}
}

func personalTerms(res *ledger.Reservation) (terms []schema.Term) {
	for i := range res.Attempts {
		a := &res.Attempts[i]
		for _, at := range slices.Concat(a.Attributes, a.FormerAttributes()) {
			if at.Personal(nil) {
				terms = append(terms, schema.AttributeTerm(res.Key.Tenant, at))
			}
		}
	}
	return terms
}

// InFile returns the hints that lead from a term to a file.
func InFile(ctx context.Context, d *db.DB, t schema.Term, number uint64) (Set, error) {
	found := Set{}
	err := d.Scan(ctx, d.Keys.FileHints(t).Uint(number).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			found[string(d.Keys.Relative(row.Key))] = true
		}
		return nil
	})
	return found, err
}

// Delete deletes rows. It commits nothing if they are gone.
func Delete(ctx context.Context, d *db.DB, keys Set) error {
	for page := range slices.Chunk(keys.Sorted(), db.BatchSize(ctx, writesPerTx)) {
		err := d.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
			return db.Interleave(tx, len(page), func(r kv.Reader, i int) error {
				key := d.Keys.Absolute([]byte(page[i]))
				_, exists, err := r.Get(key).Wait()
				if exists {
					tx.Clear(key)
				}
				return err
			})
		})
		if err != nil {
			return err
		}
	}
	return nil
}
