package scan

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/archiver"
)

func TestNextSharedFileFollowsTheRate(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	end := time.Unix(1<<30, 0)

	for _, c := range []struct {
		entries                  uint64
		covered, retention, want time.Duration
	}{
		{49_152, time.Hour, 400 * day, 2 * time.Hour},
		{393_216, time.Hour, 400 * day, 15 * time.Minute},
		{1000, time.Minute, 400 * day, 4 * time.Minute},
		{1000, day, 400 * day, day},
		{1000, day, 2 * day, 3 * time.Hour},
	} {
		next := fillingFile{end.Add(-c.covered), end}.next(c.entries, c.retention)
		if got := next.until.Sub(end); got != c.want {
			t.Errorf("after %d entries in %v, the next file takes %v, want %v", c.entries, c.covered, got, c.want)
		}
	}
}

func TestFullFileDoesNotWait(t *testing.T) {
	t.Parallel()
	since := time.Unix(1<<30, 0)
	if isFilling(&archiver.Plan{Since: since, Full: true}, since.Add(time.Minute), DefaultArchiveConfig().Retention) {
		t.Error("a full file waits for more entries")
	}
}
