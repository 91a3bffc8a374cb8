package region

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// LimitChanges returns a setting for each difference between the old and the next version of a limit.
func LimitChanges(old, next *ledger.Limit) (changes Settings) {
	add := func(changed bool, name SettingName, value int64, subject ...ledger.Attribute) {
		if changed {
			changes = append(changes, Setting{Limit: next.Name, Name: name, Value: value, Subject: subject})
		}
	}
	add(old.Max != next.Max, SettingMax, next.Max)
	add(old.Paused != next.Paused, SettingPaused, flagValue(next.Paused))
	add(!old.Starts.Equal(next.Starts), SettingStarts, next.Starts.UnixMilli())
	add(!old.Ends.Equal(next.Ends), SettingEnds, next.Ends.UnixMilli())
	for _, e := range next.Exceptions {
		i := exceptionIndex(old, e.Subject)
		unchanged := i >= 0 && old.Exceptions[i].Max == e.Max && old.Exceptions[i].Ends.Equal(e.Ends)

		switch {
		case unchanged:
		case e.Ends.IsZero():
			changes = append(changes, Setting{Limit: next.Name, Name: SettingException, Value: e.Max, Subject: e.Subject})
		default:
			changes = append(changes, Setting{Limit: next.Name, Name: SettingEndingException, Value: e.Max, Subject: e.Subject, Ends: e.Ends})
		}
	}
	for _, e := range old.Exceptions {
		add(exceptionIndex(next, e.Subject) < 0, SettingException, -1, e.Subject...)
	}
	return changes
}

func exceptionIndex(l *ledger.Limit, subject []ledger.Attribute) int {
	return slices.IndexFunc(l.Exceptions, func(e ledger.Exception) bool { return slices.Equal(e.Subject, subject) })
}

// Exceptions returns the exceptions that the settings set or remove.
func (settings Settings) Exceptions() (all []ledger.Exception) {
	for _, s := range settings {
		if s.isException() {
			all = append(all, ledger.Exception{Subject: s.Subject, Max: s.Value, Ends: s.Ends})
		}
	}
	return all
}

// Apply updates a limit with the settings, and returns a rejection if the result is invalid. It does not change the
// maximum of a global limit (one without attributes): the setting is the total for all regions, whereas l.Max is only
// this region's part. See [Resize].
func (settings Settings) Apply(l *ledger.Limit) *ledger.Rejection {
	localMax := l.Max
	for _, s := range settings {
		switch s.Name {
		case SettingMax:
			l.Max = s.Value
		case SettingPaused:
			l.Paused = s.Value != 0
		case SettingStarts:
			l.Starts = time.UnixMilli(s.Value).UTC()
		case SettingEnds:
			l.Ends = time.UnixMilli(s.Value).UTC()
		case SettingException, SettingEndingException:
			if r := l.CheckSubject(s.Subject); r != nil {
				return r
			}
			if i := exceptionIndex(l, s.Subject); i >= 0 {
				l.Exceptions = slices.Delete(l.Exceptions, i, i+1)
			}
			if s.Value >= 0 {
				l.Exceptions = append(l.Exceptions, ledger.Exception{Subject: s.Subject, Max: s.Value, Ends: s.Ends})
			}
		}
	}
	l.ExceptionRows = l.NeedsExceptionRows()
	r := l.Check()
	if len(l.By) == 0 {
		l.Max = localMax
	}
	return r
}

// Resize returns the amount to add to the local region's part of a global limit, so that the parts of all regions add
// up to the given total. The result is negative if the part must shrink. The argument parts is the result of [Limit],
// with the local region first.
//
// If the total was lowered, all regions shrink their parts concurrently. A region gives up its unused allowance, up to
// the excess over the new total. It gives up more only if the other regions' unused allowance cannot cover the rest of
// the excess.
//
// If the total was raised, only one region may grow its part, or the total would be exceeded. mayRaise must be true for
// that region only.
func Resize(parts []Share, total int64, mayRaise bool) int64 {
	excess := Add(parts).Funded - total
	if excess <= 0 {
		if mayRaise {
			return -excess
		}
		return 0
	}
	uncovered := excess // the part of the excess that the other regions' unused allowance cannot cover
	for i := range parts[1:] {
		uncovered -= max(0, parts[i+1].Balances.Available)
	}
	return -max(0, min(excess, parts[0].Balances.Available), uncovered)
}
