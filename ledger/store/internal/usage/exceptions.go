package usage

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

type exceptionID struct {
	limitID
	subject string
}

// subjectUse is a subject whose limit was not known yet when its counter was prefetched.
type subjectUse struct {
	tenant     string
	use        ledger.Use
	attributes []ledger.Attribute
}

func (s *Counters) exception(l *ledger.Limit, subject string) *cell.Cell[*ledger.Exception] {
	return s.exceptions.Get(exceptionID{limitID{l.Tenant, l.Name}, subject}, func() *cell.Cell[*ledger.Exception] {
		return &cell.Cell[*ledger.Exception]{Key: s.keys.Exceptions(l.Tenant, l.Name).Str(subject)}
	})
}

// PrefetchSubject issues the reads that [Counters.Remaining] needs for a limit that is not pooled. v.Limit only predicts
// them, and may be outdated. If it is nil, [Counters.PrefetchDeferred] issues those that depend on it.
func (s *Counters) PrefetchSubject(tenant string, v *ledger.LimitView, attributes []ledger.Attribute) {
	s.PrefetchCounter(tenant, &v.Use, attributes)

	switch {
	case v.Limit != nil:
		s.prefetchBesideCounter(v.Limit, &v.Use, attributes)
	case v.Use.CodeID() == "":
		s.deferred = append(s.deferred, subjectUse{tenant, v.Use, attributes})
	}
}

// PrefetchDeferred waits for the limits that PrefetchSubject lacked, and issues the remaining reads.
func (s *Counters) PrefetchDeferred() error {
	for _, d := range s.deferred {
		l, err := s.LimitOf(d.tenant, &d.use)
		if err != nil && !schema.IsCorrupt(err) { // only a command that needs the corrupt limit fails
			return err
		}
		if l != nil {
			s.prefetchBesideCounter(l, &d.use, d.attributes)
		}
	}

	s.deferred = nil
	return nil
}

// prefetchBesideCounter issues the reads of a subject's exceptions and last alert, if its limit can have any.
func (s *Counters) prefetchBesideCounter(l *ledger.Limit, u *ledger.Use, attributes []ledger.Attribute) {
	if l.ExceptionRows {
		for _, subject := range l.ExceptionSubjects(u.Subject(attributes)) {
			s.exception(l, subject).Prefetch(s.tx, cell.Serializable)
		}
	}
	if len(l.AlertPercents) > 0 {
		s.alert(l.Tenant, u, u.Subject(attributes)).Prefetch(s.tx, cell.Serializable)
	}
}

// maxOf returns a subject's maximum, and sets v.Exception.
func (s *Counters) maxOf(v *ledger.LimitView, subject string) (int64, error) {
	v.Exception = nil
	if !v.Limit.ExceptionRows {
		return v.Limit.MaxOf(subject), nil
	}

	var found []*ledger.Exception
	for _, candidate := range v.Limit.ExceptionSubjects(subject) {
		row := s.exception(v.Limit, candidate)
		if err := row.Load(s.tx, cell.Serializable, schema.DecodeException); err != nil {
			return 0, err
		}
		found = append(found, row.Value)
	}

	v.Exception = ledger.ChooseException(found, s.now)
	if v.Exception == nil {
		return v.Limit.Max, nil
	}
	return v.Exception.Max, nil
}
