package db

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Limits on the work for one page. If a limit is reached, the page is returned short, with a token for the next page.
const (
	maxPageBytes   = 1 << 20
	maxPageScan    = 4 * MaxPageSize // rows examined, including those that are filtered out
	maxPageBatches = 3               // successive reads of the range
	// probeRows is the number of rows in a page's first read, when the size of the items is not known yet.
	probeRows = DefaultPageSize
)

// A List describes a paged list that has an item for each row of a range.
type List[T any] struct {
	// Name binds page tokens to the list.
	Name  string
	Range kv.Range
	// Parts, if not nil, restricts the list to these subranges of Range, in order.
	Parts   []kv.Range
	Reverse bool
	// Group, if not nil, is the group of a spread index that contains Range. Read and page tokens get plain keys.
	Group schema.Key
	// Through, if not nil, returns the Reader with which Range is read.
	Through func(kv.Reader) kv.Reader
	// Omit, if set, reports whether a row has no item. Unlike Read, it costs no read and no memory, and Read is then called
	// only for as many rows as the page lacks.
	Omit func(row kv.KeyValue) bool
	// Read returns the item for a row, or false to omit it. The reads of all calls overlap; see [Interleave].
	Read func(r kv.Reader, row kv.KeyValue) (T, bool, error)
	// Weight, if set, returns the size of an item in bytes, to limit the size of a page.
	Weight func(*T) int
}

// Rows returns a Read function for the rows of t or the entries of one of its indexes. keep, if not nil, filters the
// rows. An index entry whose row is missing is omitted, so that the rest of the list stays readable; the audit reports
// such entries.
func Rows[R any](s *DB, t *schema.Table[R], keep func(*R) bool) func(kv.Reader, kv.KeyValue) (R, bool, error) {
	return func(r kv.Reader, row kv.KeyValue) (zero R, _ bool, _ error) {
		found, err := t.Resolve(&s.Keys, r, row)
		switch {
		case errors.Is(err, schema.ErrDangling):
			return zero, false, nil
		case err != nil:
			return zero, false, err
		}
		return *found, keep == nil || keep(found), nil
	}
}

// Pointers converts the items of a page to pointers. It passes next and err through, so that it can wrap a call of
// [List.Page].
func Pointers[T any](items []T, next string, err error) ([]*T, string, error) {
	var all []*T
	for i := range items {
		all = append(all, &items[i])
	}
	return all, next, err
}

// Page reads one page and returns the token of the next page, or "" after the last. Its items come from one
// transaction. See [FirstItems] for when it is empty.
func (l List[T]) Page(ctx context.Context, s *DB, p Page) (items []T, next string, err error) {
	return FirstItems(ctx, p, func(p Page) ([]T, string, error) { return l.page(ctx, s, p) })
}

func (l List[T]) page(ctx context.Context, s *DB, p Page) (items []T, next string, err error) {
	lastKey, size, err := s.ParsePage(p, l.Name, l.Range)
	if err != nil {
		return nil, "", err
	}
	if l.Parts == nil {
		l.Parts = []kv.Range{l.Range}
	}
	if lastKey != nil && len(l.Parts) != 1 && l.partOf(lastKey) < 0 {
		return nil, "", BadToken(p.Token)
	}
	err = s.Read(ctx, func(r kv.Reader) error {
		var end []byte
		items, end, err = l.read(r, lastKey, size)
		if next = ""; end != nil {
			next = s.PageToken(l.Name, end)
		}
		return err
	})
	if err != nil {
		return nil, "", err
	}
	return items, next, nil
}

// read returns up to size items that follow lastKey. If more rows remain, end is the key of the last row that was
// examined; otherwise end is nil.
func (l List[T]) read(r kv.Reader, lastKey []byte, size int) (items []T, end []byte, err error) {
	var scanned, scannedBytes, pageBytes int
	for range maxPageBatches {
		n := size - len(items)
		if scanned > len(items) { // Read filters out rows, so fetch more than needed
			n = min(max(n, 8*scanned, 256), maxPageScan-scanned)
		}
		if l.Weight != nil {
			n = min(n, max(probeRows, maxPageBytes*scanned/(scannedBytes+1)))
		}
		rows, err := l.rowsAfter(r, lastKey, n+1)
		if err != nil {
			return nil, nil, err
		}
		n, candidates := l.candidates(rows[:min(n, len(rows))], size-len(items))
		batch, keep := make([]T, len(candidates)), make([]bool, len(candidates))
		err = Interleave(r, len(candidates), func(r kv.Reader, i int) (err error) {
			batch[i], keep[i], err = l.Read(r, rows[candidates[i]])
			return err
		})
		if err != nil {
			return nil, nil, err
		}

		for i := range n {
			lastKey, scanned = rows[i].Key, scanned+1
			if len(candidates) > 0 && candidates[0] == i {
				weight := l.weigh(&batch[0])
				scannedBytes += weight
				if keep[0] {
					items, pageBytes = append(items, batch[0]), pageBytes+weight
				}
				candidates, batch, keep = candidates[1:], batch[1:], keep[1:]
			}
			if i+1 < len(rows) && (len(items) == size || pageBytes >= maxPageBytes || scanned == maxPageScan) {
				return items, lastKey, nil
			}
		}
		if n == len(rows) {
			return items, nil, nil
		}
	}
	return items, lastKey, nil
}

// candidates returns the indexes of the rows to read for a page that lacks some items, and the number of rows that it has
// examined.
func (l List[T]) candidates(rows []kv.KeyValue, lacking int) (examined int, indexes []int) {
	for i, row := range rows {
		if l.Omit == nil || !l.Omit(row) {
			indexes = append(indexes, i)
		}
		if l.Omit != nil && len(indexes) == lacking {
			return i + 1, indexes
		}
	}
	return len(rows), indexes
}

func (l List[T]) weigh(item *T) int {
	if l.Weight == nil {
		return 0
	}
	return l.Weight(item)
}

// rowsAfter reads, in one round trip, the first n rows after lastKey, or from the start if lastKey is nil.
func (l List[T]) rowsAfter(r kv.Reader, lastKey []byte, n int) (rows []kv.KeyValue, err error) {
	if l.Through != nil {
		r = l.Through(r)
	}
	parts := slices.Clone(l.Parts)
	if lastKey != nil {
		// The bounds of a single part may depend on the current time, so the part may no longer contain lastKey.
		if parts = parts[max(l.partOf(lastKey), 0):]; l.Reverse {
			parts[0].End = slices.MinFunc([][]byte{parts[0].End, lastKey}, bytes.Compare)
		} else {
			parts[0].Begin = slices.MaxFunc([][]byte{parts[0].Begin, kv.After(lastKey)}, bytes.Compare)
		}
	}
	if l.Group != nil {
		rows, err = schema.ReadSpread(r, l.Group, parts[0], kv.RangeOptions{Limit: n, Reverse: l.Reverse})
		for i := range rows {
			rows[i].Key = schema.PlainKey(l.Group, rows[i].Key)
		}
		return rows, err
	}
	pending := make([]kv.Rows, 0, len(parts))
	for _, p := range parts {
		if bytes.Compare(p.Begin, p.End) < 0 {
			pending = append(pending, r.Range(p, kv.RangeOptions{Limit: n, Reverse: l.Reverse}))
		}
	}
	for _, p := range pending {
		found, _, err := p.Wait()
		if err != nil {
			return nil, err
		}
		rows = append(rows, found[:min(len(found), n-len(rows))]...)
	}
	return rows, nil
}

// partOf returns the index of the part that contains key, or -1.
func (l List[T]) partOf(key []byte) int {
	return slices.IndexFunc(l.Parts, func(p kv.Range) bool { return bytes.Compare(p.Begin, key) <= 0 && bytes.Compare(key, p.End) < 0 })
}
