package casefile

import (
	"slices"
	"time"
)

// MaxClosings is the number of earlier closings that a case keeps.
const MaxClosings = 16

// Closing is an earlier end of a case.
type Closing struct {
	Closed     time.Time
	Resolution string
	// Reopened is zero if the case stayed closed: an operator had dismissed it, and then its problem went away.
	Reopened time.Time
}

// Closings returns the earlier closings, oldest first.
func (c *Case) Closings() []Closing {
	if c.Earlier == nil {
		return nil
	}
	return *c.Earlier
}

// KeepClosing records the closing of old, which c replaces at the given time. Only an order's timeline shows closings, so
// other cases keep none.
func (c *Case) KeepClosing(now time.Time, old *Case) {
	if old == nil || old.State != Closed || c.Order == "" || c.Kind == ApprovalAsked {
		return
	}

	last := Closing{Closed: old.Closed, Resolution: old.Resolution}
	if c.State == Open {
		last.Reopened = now
	}

	all := slices.Concat(old.Closings(), []Closing{last})
	c.Earlier = new(all[max(0, len(all)-MaxClosings):])
}

// EarlierResolutions returns the resolutions of the earlier closings, for an erasure to change.
func (c *Case) EarlierResolutions() (texts []*string) {
	for i := range c.Closings() {
		texts = append(texts, &c.Closings()[i].Resolution)
	}
	return texts
}
