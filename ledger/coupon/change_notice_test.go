package coupon

import (
	"testing"
	"time"
)

func TestNoticeOutlastsTheRemovalOfTheEnd(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	terms := Terms{Ends: now.AddDate(0, 1, 0), Notice: 24 * time.Hour}
	c := &Code{Kind: Shared, State: Active, Terms: terms.withDefaults(Shared)}

	for _, step := range []struct{ end, due time.Time }{
		{time.Time{}, time.Time{}},
		{now.AddDate(0, 0, 10), now.AddDate(0, 0, 9)},
	} {
		next, rej := (&Change{Ends: &step.end}).Apply(now, c)
		if rej != nil {
			t.Fatalf("end %v: %v", step.end, rej)
		}

		c = next
		if !c.Due().Equal(step.due) {
			t.Errorf("end %v: the notice is due at %v, want %v", step.end, c.Due(), step.due)
		}
	}
}
