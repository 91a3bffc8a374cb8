package limits

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/exceptions"
)

// ListExceptions returns one page of a limit's exceptions, ordered by subject. It includes those that have ended.
func (s *Limits) ListExceptions(ctx context.Context, tenant, name string, p db.Page) (page []ledger.Exception, next string, err error) {
	list := "exceptions/" + tenant + "/" + name
	rest, size, err := s.db.OpenPage(p, list, s.keys.Exceptions(tenant, name).All())
	if err != nil {
		return nil, "", err
	}

	err = s.db.Read(ctx, func(r kv.Reader) error {
		limitRead, rowsRead := r.Get(s.keys.Limit(tenant, name)), r.Range(rest, kv.RangeOptions{Limit: size + 1})
		l, err := Find(limitRead, tenant, name)
		if err != nil {
			return err
		}
		rows, _, err := rowsRead.Wait()
		if err != nil {
			return err
		}

		// Both kinds of storage have the same order and tokens, because a limit may change its kind between two pages.
		if !l.ExceptionRows {
			listed := func(row kv.KeyValue) bool { return bytes.Compare(row.Key, rest.Begin) < 0 }
			rows = slices.DeleteFunc(exceptions.Rows(s.keys, l), listed)
		}

		next = ""
		if len(rows) > size {
			rows, next = rows[:size], s.db.PageToken(list, rows[size-1].Key)
		}
		page, err = s.decodeExceptions(l, rows)
		return err
	})
	return page, next, err
}

// addFirstExceptions makes l.Exceptions complete, or else fills it with the first [ledger.MaxExceptions] and sets
// l.MoreExceptions.
func (s *Limits) addFirstExceptions(r kv.Reader, l *ledger.Limit) error {
	if !l.ExceptionRows {
		return nil
	}

	rows, err := s.firstExceptionRows(r, l, ledger.MaxExceptions+1)
	if err != nil {
		return err
	}

	l.MoreExceptions = len(rows) > ledger.MaxExceptions
	l.Exceptions, err = s.decodeExceptions(l, rows[:min(len(rows), ledger.MaxExceptions)])
	return err
}

// withFirstExceptions is addFirstExceptions in a transaction of its own, for the result of a change.
func (s *Limits) withFirstExceptions(ctx context.Context, l *ledger.Limit) (*ledger.Limit, error) {
	if !l.ExceptionRows {
		return l, nil
	}

	err := s.db.Read(ctx, func(r kv.Reader) error { return s.addFirstExceptions(r, l) })
	return l, err
}

// hasExactRows reports whether the stored rows of exceptions are exactly l.Exceptions.
func (s *Limits) hasExactRows(r kv.Reader, l *ledger.Limit) (bool, error) {
	stored, err := s.firstExceptionRows(r, l, len(l.Exceptions)+1)

	same := func(a, b kv.KeyValue) bool { return bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value) }
	return slices.EqualFunc(stored, exceptions.Rows(s.keys, l), same), err
}

func (s *Limits) firstExceptionRows(r kv.Reader, l *ledger.Limit, n int) ([]kv.KeyValue, error) {
	rows, _, err := r.Range(s.keys.Exceptions(l.Tenant, l.Name).All(), kv.RangeOptions{Limit: n}).Wait()
	return rows, err
}

func (s *Limits) decodeExceptions(l *ledger.Limit, rows []kv.KeyValue) ([]ledger.Exception, error) {
	all := make([]ledger.Exception, len(rows))
	for i, row := range rows {
		e, err := s.keys.DecodeExceptionRow(l, row)
		if err != nil {
			return nil, err
		}
		all[i] = *e
	}
	return all, nil
}

// readMax starts reading a subject's maximum at the given time, and returns a function that waits for it.
func (s *Limits) readMax(r kv.Reader, l *ledger.Limit, subject string, at time.Time) func() (int64, error) {
	if !l.ExceptionRows {
		return func() (int64, error) { return l.MaxOf(subject), nil }
	}

	var reads []kv.Value
	for _, candidate := range l.ExceptionSubjects(subject) {
		reads = append(reads, r.Get(s.keys.Exceptions(l.Tenant, l.Name).Str(candidate)))
	}

	return func() (_ int64, err error) {
		found := make([]*ledger.Exception, len(reads))
		for i, read := range reads {
			if found[i], err = exceptions.Await(read); err != nil {
				return 0, err
			}
		}

		if e := ledger.ChooseException(found, at); e != nil {
			return e.Max, nil
		}
		return l.Max, nil
	}
}

// weighExceptions returns roughly how many bytes of rows a list has read for l beside its definition.
func weighExceptions(l **ledger.Limit) (size int) {
	const overhead = 16

	if !(*l).ExceptionRows {
		return 0
	}

	for _, e := range (*l).Exceptions {
		for _, a := range e.Subject {
			size += len(a.Name) + len(a.Value) + overhead
		}
	}
	return size
}
