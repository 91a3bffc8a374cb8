package region

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// SettingName identifies a setting that all regions of a budget share. The names are stored.
type SettingName string

// Setting names. SettingState and SettingDiscount apply to a budget, its start and end to a budget or a limit, and the
// others to a limit.
const (
	SettingState     SettingName = "state"      // a ledger.BudgetState
	SettingDiscount  SettingName = "discount"   // in Setting.Text; the value is 1 if it is automatic
	SettingMax       SettingName = "max"        // per subject, or the total of all regions if the limit has no attributes
	SettingPaused    SettingName = "paused"     // 0 or 1
	SettingStarts    SettingName = "start_time" // Unix milliseconds
	SettingEnds      SettingName = "end_time"   // Unix milliseconds
	SettingException SettingName = "exception"  // the subject's maximum; -1 removes the exception
	// SettingEndingException is a SettingException with an end. Its own name makes older releases skip it.
	SettingEndingException SettingName = "ending_exception"

	// A code has the settings of a limit, and these.
	SettingPayload     SettingName = "payload" // in Setting.Text
	settingPerCustomer SettingName = "per_customer"
	settingNoClaims    SettingName = "no_claims" // of a batch, and only in an approval request
)

// MaxSettings bounds the number of settings that are kept for one limit, and maxSettingBytes bounds their stored size.
// Beyond these bounds, the settings of the oldest exceptions are dropped. That affects only a region that has not
// fetched those settings yet.
const (
	MaxSettings     = 2 * ledger.MaxExceptions
	maxSettingBytes = 90_000
	settingOverhead = 96
)

// maxUnconfirmed is how many unconfirmed changes of a limit's exceptions all regions together may have.
const maxUnconfirmed = 500

// Setting is a last-writer-wins register: every region keeps the value with the latest timestamp.
type Setting struct {
	// Limit is empty for a setting of the budget.
	Limit string
	Name  SettingName
	// Subject is set for an exception.
	Subject []ledger.Attribute
	Value   int64
	Text    string
	// Ends is set for SettingEndingException.
	Ends time.Time
	// At and Region are when and where the value was set.
	At     time.Time
	Region string
}

// Valid reports whether a setting that another region reported can be stored.
func (s *Setting) Valid() bool {
	if ledger.CheckRegion("region", s.Region) != nil || s.isException() != (len(s.Subject) > 0) {
		return false
	}
	if (s.Name == SettingEndingException) == s.Ends.IsZero() {
		return false
	}
	switch s.Name {
	case SettingState:
		return s.Limit == "" && s.Value >= int64(ledger.BudgetOpen) && s.Value <= int64(ledger.BudgetClosed)
	case SettingDiscount:
		return s.Limit == ""
	case SettingStarts, SettingEnds:
		return true
	case SettingMax, SettingPaused, SettingException, SettingEndingException, SettingPayload, settingPerCustomer:
		return s.Limit != "" && ledger.CheckAttributes(s.Subject) == nil
	}
	return false
}

func (s *Setting) isException() bool {
	return s.Name == SettingException || s.Name == SettingEndingException
}

// size returns what the setting of an exception counts towards maxSettingBytes.
func (s *Setting) size() int {
	size := settingOverhead
	for _, a := range s.Subject {
		size += len(a.Name) + len(a.Value)
	}
	return size
}

func (s *Setting) closes() bool {
	return s.Name == SettingState && s.Value == int64(ledger.BudgetClosed)
}

// supersedes reports whether s replaces old. Closing a budget is final, so it wins regardless of time.
func (s *Setting) supersedes(old *Setting) bool {
	if s.closes() != old.closes() {
		return s.closes()
	}
	return cmp.Or(s.At.Compare(old.At), cmp.Compare(s.Region, old.Region)) > 0
}

// Settings holds at most one value for each setting. Its methods do not modify the receiver.
type Settings []Setting

func (settings Settings) index(s *Setting) int {
	return slices.IndexFunc(settings, func(o Setting) bool {
		sameName := o.Name == s.Name || o.isException() && s.isException()
		return o.Limit == s.Limit && sameName && slices.Equal(o.Subject, s.Subject)
	})
}

// Of returns the settings of a limit, or those of the budget if limit is empty.
func (settings Settings) Of(limit string) Settings {
	var own Settings
	for i := range settings {
		if settings[i].Limit == limit {
			own = append(own, settings[i])
		}
	}
	return own
}

// Find returns the first setting with the given name, or nil.
func (settings Settings) Find(name SettingName) *Setting {
	if i := slices.IndexFunc(settings, func(s Setting) bool { return s.Name == name }); i >= 0 {
		return &settings[i]
	}
	return nil
}

// Missing returns the settings in the argument that the receiver lacks or has only an older value for.
func (settings Settings) Missing(other Settings) (missing Settings) {
	for _, s := range other {
		if i := settings.index(&s); i < 0 || s.supersedes(&settings[i]) {
			missing = append(missing, s)
		}
	}
	return missing
}

// Merge combines two lists of settings, keeping the latest value of each setting. Both lists must belong to the same
// budget or limit.
func (settings Settings) Merge(other Settings) Settings {
	merged := slices.Clone(settings)
	for _, s := range other {
		switch i := merged.index(&s); {
		case i < 0:
			merged = append(merged, s)
		case s.supersedes(&merged[i]):
			merged[i] = s
		}
	}
	slices.SortStableFunc(merged, newestFirst)
	count, size := 0, 0
	return slices.DeleteFunc(merged, func(s Setting) bool {
		if !s.isException() {
			return false
		}
		count, size = count+1, size+s.size()
		others := 4 // leave room for the other settings
		if strings.HasPrefix(s.Limit, CodePrefix) {
			others = 6
		}
		return count > MaxSettings-others || size > maxSettingBytes
	})
}

// newestFirst orders the changes of one call by subject, so that every region drops the same ones.
func newestFirst(a, b Setting) int {
	if byTime := b.At.Compare(a.At); byTime != 0 {
		return byTime
	}
	return slices.CompareFunc(a.Subject, b.Subject, func(x, y ledger.Attribute) int { return cmp.Compare(x.Value, y.Value) })
}

// Set records changes made in a region. Each gets a later timestamp than the value that it replaces, even if the
// region's clock is behind.
func (settings Settings) Set(now time.Time, region string, changes ...Setting) Settings {
	changes = slices.Clone(changes)
	for i := range changes {
		c := &changes[i]
		c.At, c.Region = now.Truncate(time.Millisecond), region
		if j := settings.index(c); j >= 0 {
			c.At = ledger.Later(c.At, settings[j].At.Add(time.Millisecond))
		}
	}
	return settings.Merge(changes)
}

// Latest returns the time of the newest setting, or zero.
func (settings Settings) Latest() (at time.Time) {
	for i := range settings {
		at = ledger.Later(at, settings[i].At)
	}
	return at
}

// Backlog is the changes of a limit's exceptions that one region has made, and that another may lack.
type Backlog struct {
	// Region has made the changes. Regions is the number of all regions.
	Region  string
	Regions int
	// Confirmed is the time up to which all regions have the same settings.
	Confirmed time.Time
}

// Max returns the most changes that the backlog may have; fewer fit if their subjects are long. Each region has an equal
// part of the settings that are kept, so that all backlogs fit together after a partition.
func (b Backlog) Max() int { return maxUnconfirmed / b.Regions }

// Admits reports whether the region may add changes to its settings.
func (b Backlog) Admits(settings, changes Settings) bool {
	if !slices.ContainsFunc(changes, func(s Setting) bool { return s.isException() }) {
		return true
	}

	count, size := 0, 0
	for _, s := range settings.Set(settings.Latest().Add(time.Millisecond), b.Region, changes...) {
		if s.isException() && s.Region == b.Region && s.At.After(b.Confirmed) {
			count++
			size += s.size()
		}
	}
	return count <= b.Max() && size <= maxSettingBytes/b.Regions
}
