package audit

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// tableAudit checks a [schema.Table] in both directions: each row has its index entries, and each index entry matches
// a row. These checks do not use the audit's snapshot. Each page is checked in one transaction with its related rows,
// so concurrent writes cause no false positives.
type tableAudit[R any] struct {
	*schema.Table[R]
	keys  *schema.Keys
	phase string  // the name under which progress is reported
	check checkID // the check under which problems are reported
	// state returns a row's state, for messages.
	state func(*R) fmt.Stringer
	// valid, if set, checks a row in isolation.
	valid func(*R) error
	// related checks a row against other tables.
	related func(r kv.Reader, row *R, f *findings) error
	// other, if set, checks a key that is not one of the table's rows, index entries or counters. It reports whether
	// it recognized the key.
	other func(r kv.Reader, row kv.KeyValue, f *findings) (bool, error)
}

// prefixes returns the key prefixes of the table and of its audited indexes.
func (t tableAudit[R]) prefixes() []schema.Key {
	prefixes := []schema.Key{t.Prefix(t.keys)}
	for _, x := range t.Indexes {
		p := x.Prefix(t.keys)
		if !x.AllowStale && !slices.ContainsFunc(prefixes, func(known schema.Key) bool { return bytes.HasPrefix(p, known) }) {
			prefixes = append(prefixes, p)
		}
	}
	return prefixes
}

// run scans the table and its indexes.
func (t tableAudit[R]) run(ctx context.Context, a *audit) error {
	t.keys = a.s.keys
	for _, p := range t.prefixes() {
		err := a.scanPages(ctx, t.phase, p.All(), func(r kv.Reader, rows []kv.KeyValue, f *findings) error {
			return db.Interleave(r, len(rows), func(r kv.Reader, i int) error { return t.visit(r, rows[i], f) })
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// recheck checks those of the keys that still exist, in one transaction. It does not count them.
func (t tableAudit[R]) recheck(ctx context.Context, a *audit, keys [][]byte) error {
	return a.inspect(ctx, func(r kv.Reader, f *findings) error {
		defer clear(f.runs)

		return db.Interleave(r, len(keys), func(r kv.Reader, i int) error {
			value, ok, err := r.Get(keys[i]).Wait()
			if err != nil || !ok {
				return err
			}
			return t.visit(r, kv.KeyValue{Key: keys[i], Value: value}, f)
		})
	})
}

func (t tableAudit[R]) visit(r kv.Reader, row kv.KeyValue, f *findings) error {
	if id, err := t.Parse(t.keys, row.Key); err == nil {
		return t.visitRow(r, id, row, f)
	}
	if x := schema.Match(t.keys, t.Indexes, row.Key); x != nil {
		return t.visitEntry(r, x, row, f)
	}
	if schema.Match(t.keys, t.Counters, row.Key) != nil {
		return nil
	}
	if t.other != nil {
		if known, err := t.other(r, row, f); known || err != nil {
			return err
		}
	}
	f.unreadable("%s key %x cannot be read", t.Name, row.Key)
	return nil
}

// describe names a row by the fields of its key.
func describe[R any](t *schema.Table[R], row *R) string {
	tenant, id := t.Identify(row)
	return t.Name + " " + id + " of tenant " + tenant
}

// visitRow checks a stored row and its index entries. id has only the fields that the row's key contains.
func (t tableAudit[R]) visitRow(r kv.Reader, id *R, stored kv.KeyValue, f *findings) error {
	f.checked(t.check)
	row, err := t.Decode(t.keys, stored)
	if err != nil {
		f.unreadable("%s cannot be read: %v", describe(t.Table, id), schema.Unwrapped(err))
		return nil
	}
	f.checked(checkReadable)
	if t.valid != nil {
		if err := t.valid(row); err != nil {
			f.add(t.check, "%s: %v", describe(t.Table, row), err)
		}
	}
	entries, entryReads := make([]kv.KeyValue, len(t.Indexes)), make([]kv.Value, len(t.Indexes))
	for i, x := range t.Indexes {
		if k := x.Entry(t.keys, row); k != nil && !x.AllowMissing {
			entries[i].Key, entryReads[i] = k, r.Get(k)
		}
	}
	for i, x := range t.Indexes {
		if entryReads[i] == nil {
			continue
		}
		var ok bool
		if entries[i].Value, ok, err = entryReads[i].Wait(); err != nil {
			return err
		}
		if target, targetErr := x.Target(t.keys, entries[i]); ok && targetErr == nil && bytes.Equal(t.Key(t.keys, target), stored.Key) {
			continue
		}
		effect := ""
		if x.Effect != "" {
			effect = ": " + x.Effect
		}
		f.add(t.check, "%s is %s and missing from the %s%s", describe(t.Table, row), t.state(row), x.Name, effect)
	}
	return t.related(r, row, f)
}

// visitEntry checks that an entry of index x refers to an existing row, and that the row still requires the entry.
func (t tableAudit[R]) visitEntry(r kv.Reader, x *schema.Index[R], entry kv.KeyValue, f *findings) error {
	f.checked(t.check)
	id, err := x.Target(t.keys, entry)
	if err != nil {
		f.unreadable("the %s row of %s cannot be read: %v", x.Name, describe(t.Table, id), err)
		return nil
	}
	switch row, err := t.Get(t.keys, r, t.Key(t.keys, id)); {
	case schema.IsCorrupt(err): // reported by visitRow
	case err != nil:
		return err
	case row == nil:
		f.add(t.check, "the %s refers to %s, which does not exist", x.Name, describe(t.Table, id))
	case !bytes.Equal(x.Entry(t.keys, row), entry.Key):
		f.add(t.check, "%s is %s and has a stale row in the %s", describe(t.Table, id), t.state(row), x.Name)
	}
	return nil
}

// maxRecounted limits the keys that recountSmall reads in one transaction, since rows can be large.
const maxRecounted = 1000

// recountSmall calls compare with a table's stored and recomputed counters, if the table fits in one transaction and
// is readable.
func recountSmall[R any](ctx context.Context, a *audit, t *schema.Table[R], compare func(c *recount, f *findings)) error {
	return a.inspect(ctx, func(r kv.Reader, f *findings) error {
		rows, more, err := r.Range(t.Prefix(a.s.keys).All(), kv.RangeOptions{Limit: maxRecounted}).Wait()
		if err != nil || more {
			return err
		}
		c := newRecount(a.s)
		count := rowCounterFor(c, t)
		if !slices.ContainsFunc(rows, func(row kv.KeyValue) bool { return count(row) != nil }) {
			compare(c, f)
		}
		return nil
	})
}
