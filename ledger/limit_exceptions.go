package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Bounds of exceptions.
const (
	// MaxExceptions is the number of exceptions that a limit or a code stores with its definition, and MaxExceptionBytes
	// the total size of their attributes. A limit can have any number more; see [Limit.ExceptionRows].
	MaxExceptions     = 256
	MaxExceptionBytes = 64 << 10
	// MaxExceptionChanges is the number of exceptions that one call can set. MaxExceptionBytes applies to them too.
	MaxExceptionChanges = 1000
)

// AnyValue stands for every value of an attribute in an exception, as in team=acme, member=*.
const AnyValue = "*"

// Exception overrides a limit's maximum for one subject, or with [AnyValue] for each of several. Subject has the attributes
// in Limit.By, sorted.
type Exception struct {
	Subject []Attribute
	Max     int64
	// Ends, if not zero, is when the limit's own maximum applies again. It requires [Limit.ExceptionRows].
	Ends time.Time
}

// EncodedSubject returns the subject in the form of [Use.Subject].
func (e *Exception) EncodedSubject() string {
	values := make([]string, len(e.Subject))
	for i, a := range e.Subject {
		values[i] = a.Value
	}
	return strings.Join(values, subjectSeparator)
}

// Active reports whether the exception applies at the given time.
func (e *Exception) Active(now time.Time) bool { return e.Ends.IsZero() || now.Before(e.Ends) }

// HasAnyValue reports whether the exception is for several subjects.
func (e *Exception) HasAnyValue() bool { return e.countAnyValues() > 0 }

func (e *Exception) countAnyValues() (n int) {
	for _, a := range e.Subject {
		if a.Value == AnyValue {
			n++
		}
	}
	return n
}

// ExceptionSubjects returns the encoded subjects of the exceptions that would apply to a subject: its own, and then each
// that has [AnyValue] in place of one value.
func (l *Limit) ExceptionSubjects(subject string) []string {
	subjects := []string{subject}
	if len(l.By) < 2 {
		return subjects
	}

	values := strings.Split(subject, subjectSeparator)
	for i, value := range values {
		values[i] = AnyValue
		subjects = append(subjects, strings.Join(values, subjectSeparator))
		values[i] = value
	}
	return subjects
}

// ChooseException returns the exception that applies at a time, or nil. found has the exception of each of
// [Limit.ExceptionSubjects], or nil.
//
// A subject's own exception comes first, so Ann gets her 2,500 although her team's members get 300. Among the others the
// lowest wins, so that a team's 900 do not lift the cap of 100 on an expensive model.
func ChooseException(found []*Exception, at time.Time) (chosen *Exception) {
	for i, e := range found {
		switch {
		case e == nil || !e.Active(at):
		case i == 0:
			return e
		case chosen == nil || e.Max < chosen.Max:
			chosen = e
		}
	}
	return chosen
}

// MaxOf returns the maximum for a subject, according to l.Exceptions. It ignores their ends.
func (l *Limit) MaxOf(subject string) int64 {
	if len(l.Exceptions) == 0 {
		return l.Max
	}

	subjects := l.ExceptionSubjects(subject)
	found := make([]*Exception, len(subjects))
	for i := range subjects {
		found[i] = l.exceptionOf(subjects[i])
	}

	if e := ChooseException(found, time.Time{}); e != nil {
		return e.Max
	}
	return l.Max
}

// exceptionOf returns the member of l.Exceptions that has exactly this encoded subject, or nil.
func (l *Limit) exceptionOf(subject string) *Exception {
	values := strings.Split(subject, subjectSeparator)
	for i := range l.Exceptions {
		if e := &l.Exceptions[i]; slices.EqualFunc(e.Subject, values, func(a Attribute, v string) bool { return a.Value == v }) {
			return e
		}
	}
	return nil
}

// CheckAnyValues rejects a new exception that has [AnyValue] twice, or no other value. Earlier releases have stored such
// exceptions, which apply only to the subject with those very values, and can be removed.
func CheckAnyValues(changes []Exception) *Rejection {
	for _, e := range changes {
		n, subject := e.countAnyValues(), subjectExcerpt(e.Subject)
		switch {
		case n == 0 || e.Max < 0:
		case n == len(e.Subject):
			r := Invalid("exceptions", subject, "at least one value other than "+AnyValue, "would apply to everyone")
			r.Instead = "change the maximum itself"
			return r
		case n > 1:
			return Invalid("exceptions", subject, "at most one "+AnyValue, "leaves several attributes open")
		}
	}
	return nil
}

// subjectExcerpt quotes a subject in an error, as in "member=*, team=*".
func subjectExcerpt(subject []Attribute) string {
	return Excerpt(strings.ReplaceAll(canonicalAttributes(subject), subjectSeparator, ", "))
}

// Folded returns a copy of the exceptions in the form in which l stores them: their ends are whole milliseconds, and their
// attribute values are folded as those of a use.
func (l *Limit) Folded(exceptions []Exception) []Exception {
	use := Use{Fold: l.Fold, FoldAddresses: l.FoldAddresses}
	out := slices.Clone(exceptions)
	for i := range out {
		e := &out[i]
		e.Ends = e.Ends.Truncate(time.Millisecond)

		e.Subject = slices.Clone(e.Subject)
		for j, a := range e.Subject {
			if use.Folds(a) {
				e.Subject[j].Value = fold(a.Value)
			}
		}
	}
	return out
}

// SetExceptions replaces the exceptions that have the same subjects. A negative maximum removes the exception.
func (l *Limit) SetExceptions(exceptions []Exception) *Rejection {
	if r := cmp.Or(l.replaceExceptions(exceptions), CheckAnyValues(l.Folded(exceptions))); r != nil {
		return r
	}
	return l.checkExceptions()
}

// ChangeExceptions is like [Limit.SetExceptions], but sets l.ExceptionRows if the definition cannot store the result.
func (l *Limit) ChangeExceptions(changes []Exception) *Rejection {
	if r := l.replaceExceptions(changes); r != nil {
		return r
	}

	l.ExceptionRows = l.NeedsExceptionRows()
	return l.checkExceptions()
}

func (l *Limit) replaceExceptions(exceptions []Exception) *Rejection {
	l.Exceptions = slices.Clone(l.Exceptions)
	for _, e := range l.Folded(exceptions) {
		if r := l.CheckSubject(e.Subject); r != nil {
			return r
		}
		i := slices.IndexFunc(l.Exceptions, func(old Exception) bool { return slices.Equal(old.Subject, e.Subject) })
		switch {
		case i >= 0 && e.Max >= 0:
			l.Exceptions[i] = e
		case i >= 0:
			l.Exceptions = slices.Delete(l.Exceptions, i, i+1)
		case e.Max >= 0:
			l.Exceptions = append(l.Exceptions, e)
		}
	}
	return nil
}

// NeedsExceptionRows reports whether l has [Limit.ExceptionRows] set, or has exceptions that require it.
func (l *Limit) NeedsExceptionRows() bool { return l.ExceptionRows || checkInline(l.Exceptions) != nil }

// CheckSubject checks that subject has exactly the attributes in l.By, with valid values.
func (l *Limit) CheckSubject(subject []Attribute) *Rejection {
	if len(l.By) == 0 || !slices.EqualFunc(subject, l.By, func(a Attribute, name string) bool { return a.Name == name }) {
		return Invalid("exceptions", subjectExcerpt(subject), "a value for each of "+cmp.Or(strings.Join(l.By, ", "), "no attributes"), "is not a subject of limit "+l.Name)
	}
	return CheckAttributes(subject)
}

func (l *Limit) checkExceptions() *Rejection {
	if !l.ExceptionRows {
		if r := checkInline(l.Exceptions); r != nil {
			return r
		}
	}

	seen := map[string]bool{}
	for _, e := range l.Exceptions {
		if r := l.checkException(&e); r != nil {
			return r
		}

		subject := canonicalAttributes(e.Subject)
		if seen[subject] {
			return Invalid("exceptions", Excerpt(subject), "one maximum for each subject", "is repeated")
		}
		seen[subject] = true
	}
	return nil
}

func (l *Limit) checkException(e *Exception) *Rejection {
	if r := l.CheckSubject(e.Subject); r != nil {
		return r
	}
	if e.Max < 0 || e.Max > MaxSum {
		return Invalid("exceptions", itoa(e.Max), fmt.Sprintf("0 to %d", int64(MaxSum)), "is out of range")
	}

	// An end at the epoch would be stored as no end.
	if !e.Ends.IsZero() && e.Ends.UTC().Year() < minAnchorYear {
		return Invalid("exceptions.end_time", formatTime(e.Ends), "a time from the year "+itoa(minAnchorYear)+" on", "is out of range")
	}
	return nil
}

// checkInline rejects exceptions that a definition cannot store.
func checkInline(exceptions []Exception) *Rejection {
	for _, e := range exceptions {
		if !e.Ends.IsZero() {
			return Invalid("exceptions.end_time", formatTime(e.Ends), "unset", "is not supported by the exceptions of a code")
		}
	}
	return checkExceptionsSize(exceptions, MaxExceptions)
}

// CheckExceptionChanges rejects more exceptions than one call can set.
func CheckExceptionChanges(changes []Exception) *Rejection {
	r := checkExceptionsSize(changes, MaxExceptionChanges)
	if r != nil {
		r.Instead = "set the exceptions in several calls"
	}
	return r
}

func checkExceptionsSize(exceptions []Exception, maxCount int) *Rejection {
	if len(exceptions) > maxCount {
		return Invalid("exceptions", fmt.Sprint(len(exceptions)), fmt.Sprint(maxCount), "exceeds the maximum count")
	}

	size := 0
	for _, e := range exceptions {
		size += len(canonicalAttributes(e.Subject))
		if size > MaxExceptionBytes {
			return Invalid("exceptions", fmt.Sprintf("%d bytes", size), fmt.Sprintf("%d bytes of attributes in total", MaxExceptionBytes), "exceeds the maximum size")
		}
	}
	return nil
}
