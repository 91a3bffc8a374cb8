package region_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
)

func exceptionSettings(first, end int) (changes region.Settings) {
	for n := first; n < end; n++ {
		subject := []ledger.Attribute{{Name: "member", Value: fmt.Sprint("m", n)}}
		changes = append(changes, region.Setting{Limit: "cap", Name: region.SettingException, Subject: subject, Value: 1})
	}
	return changes
}

// Otherwise each region would lack a setting of the other for good, and never confirm a change.
func TestRegionsDropTheSameSettingsOfOneCall(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_800_000_000, 0)
	ours := region.Settings{}.Set(now, "eu", exceptionSettings(0, 200)...)
	theirs := slices.Clone(ours)
	slices.Reverse(theirs)

	ours = ours.Set(now.Add(time.Second), "eu", exceptionSettings(200, 600)...)
	theirs = theirs.Merge(ours)

	if missing := theirs.Missing(ours); len(missing) > 0 {
		t.Errorf("the other region lacks %d of %d settings", len(missing), len(ours))
	}
}
