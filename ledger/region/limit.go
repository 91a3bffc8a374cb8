package region

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// LimitChanges returns the settings in which next differs from old.
func LimitChanges(old, next *ledger.Limit) (changes Settings) {
	add := func(changed bool, name SettingName, value int64, subject ...ledger.Attribute) {
		if changed {
			changes = append(changes, Setting{Limit: next.Name, Name: name, Value: value, Subject: subject})
		}
	}
	paused := int64(0)
	if next.Paused {
		paused = 1
	}
	add(old.Max != next.Max, SettingMax, next.Max)
	add(old.Paused != next.Paused, SettingPaused, paused)
	add(!old.Starts.Equal(next.Starts), SettingStarts, next.Starts.UnixMilli())
	add(!old.Ends.Equal(next.Ends), SettingEnds, next.Ends.UnixMilli())
	for _, e := range next.Exceptions {
		i := exceptionIndex(old, e.Subject)
		add(i < 0 || old.Exceptions[i].Max != e.Max, SettingException, e.Max, e.Subject...)
	}
	for _, e := range old.Exceptions {
		add(exceptionIndex(next, e.Subject) < 0, SettingException, -1, e.Subject...)
	}
	return changes
}

func exceptionIndex(l *ledger.Limit, subject []ledger.Attribute) int {
	return slices.IndexFunc(l.Exceptions, func(e ledger.Exception) bool { return slices.Equal(e.Subject, subject) })
}

// Apply updates a limit with the given settings, and returns a rejection if the result is invalid. It leaves the
// maximum of a global limit (one without attributes) unchanged, because that is only this region's part; see
// [Resize].
func (settings Settings) Apply(l *ledger.Limit) *ledger.Rejection {
	part := l.Max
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
		case SettingException:
			if r := l.CheckSubject(s.Subject); r != nil {
				return r
			}
			if i := exceptionIndex(l, s.Subject); i >= 0 {
				l.Exceptions = slices.Delete(l.Exceptions, i, i+1)
			}
			if s.Value >= 0 {
				l.Exceptions = append(l.Exceptions, ledger.Exception{Subject: s.Subject, Max: s.Value})
			}
		}
	}
	r := l.Check()
	if len(l.By) == 0 {
		l.Max = part
	}
	return r
}

// Resize returns the amount to add to the local region's part of a global limit, parts[0], so that all parts add up
// to total. parts is the result of [Limit].
//
// Regions reduce their parts concurrently. Each gives up its unused allowance first, and then any excess that the other
// regions' unused allowance cannot cover. Only one region may increase its part, or the total would be exceeded; raise
// is true for that region.
func Resize(parts []Share, total int64, raise bool) int64 {
	excess := Add(parts).Funded - total
	if excess <= 0 {
		if raise {
			return -excess
		}
		return 0
	}
	rest := excess
	for i := range parts[1:] {
		rest -= max(0, parts[i+1].Balances.Available)
	}
	return -max(0, min(excess, parts[0].Balances.Available), rest)
}
