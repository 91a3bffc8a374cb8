// Package exceptions reads and writes the exceptions of limits, wherever they are stored.
//
// A limit keeps its exceptions in its definition, which every command reads anyway, until they are too many or one has an
// end. Then all of them move to rows of their own, and the limit gets [ledger.Limit.ExceptionRows].
//
// A change works on a limit whose Exceptions hold at least those of the subjects that it concerns: call [Load], change
// the limit, and call [Put].
package exceptions

import (
	"bytes"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Load adds to l, which was just decoded, its stored exceptions for the subjects of changes. It takes at most one round
// of reads, and skips invalid subjects.
func Load(r kv.Reader, keys *schema.Keys, l *ledger.Limit, changes []ledger.Exception) error {
	if !l.ExceptionRows {
		return nil
	}

	var subjects [][]ledger.Attribute
	var reads []kv.Value
	seen := map[string]bool{}
	for _, e := range changes {
		subject := e.EncodedSubject()
		if seen[subject] || l.CheckSubject(e.Subject) != nil {
			continue
		}

		seen[subject] = true
		subjects = append(subjects, e.Subject)
		reads = append(reads, r.Get(keys.Exceptions(l.Tenant, l.Name).Str(subject)))
	}

	for i, read := range reads {
		e, err := Await(read)
		if err != nil {
			return err
		}
		if e != nil {
			e.Subject = subjects[i]
			l.Exceptions = append(l.Exceptions, *e)
		}
	}
	return nil
}

// Await waits for the row of an exception, and returns it without its subject, or nil if there is none.
func Await(read kv.Value) (*ledger.Exception, error) {
	raw, ok, err := read.Wait()
	if err != nil || !ok {
		return nil, err
	}
	return schema.DecodeException(raw)
}

// Put stores the limit next and its exceptions. old is the limit as [Load] left it, or nil for a new one. r
// reads from tx, and lets the calls for several limits overlap.
func Put(tx kv.Tx, r kv.Reader, keys *schema.Keys, old, next *ledger.Limit) error {
	definition := Definition(next)
	if next.ExceptionRows {
		var stored []kv.KeyValue
		if old != nil && old.ExceptionRows {
			stored = Rows(keys, old)
		}

		// A limit that loses its last exception must stop costing its commands a read.
		if len(stored) > 0 && len(next.Exceptions) == 0 {
			all, _, err := r.Range(keys.Exceptions(next.Tenant, next.Name).All(), kv.RangeOptions{Limit: len(stored) + 1}).Wait()
			if err != nil {
				return err
			}
			definition.ExceptionRows = len(all) > len(stored)
		}
		replaceRows(tx, stored, Rows(keys, next))
	}

	tx.Set(keys.Limit(next.Tenant, next.Name), schema.EncodeLimit(definition))
	return nil
}

func replaceRows(tx kv.Tx, old, next []kv.KeyValue) {
	for _, row := range old {
		if _, kept := slices.BinarySearchFunc(next, row, compareKeys); !kept {
			tx.Clear(row.Key)
		}
	}
	for _, row := range next {
		tx.Set(row.Key, row.Value)
	}
}

// Definition returns a copy of l with only what its own row stores.
func Definition(l *ledger.Limit) *ledger.Limit {
	definition := *l
	if l.ExceptionRows {
		definition.Exceptions = nil
	}
	return &definition
}

// Rows returns the rows that would store l.Exceptions, in key order.
func Rows(keys *schema.Keys, l *ledger.Limit) []kv.KeyValue {
	rows := make([]kv.KeyValue, len(l.Exceptions))
	for i := range l.Exceptions {
		e := &l.Exceptions[i]
		rows[i] = kv.KeyValue{Key: keys.Exceptions(l.Tenant, l.Name).Str(e.EncodedSubject()), Value: schema.EncodeException(e)}
	}

	slices.SortFunc(rows, compareKeys)
	return rows
}

func compareKeys(a, b kv.KeyValue) int { return bytes.Compare(a.Key, b.Key) }
