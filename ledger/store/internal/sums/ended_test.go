package sums

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/report"
)

var february = time.Date(2030, 2, 1, 0, 0, 0, 0, time.UTC)

func TestExpiredCovers(t *testing.T) {
	const tick = time.Millisecond
	for _, c := range []struct {
		name string
		// These are measured from the start of February.
		end, raised, reached time.Duration
		want                 bool
	}{
		{"just within both bounds", 0, -tick, tick, true},
		{"raised with the end", 0, 0, tick, false},
		{"expiry has only reached the end", 0, -tick, 0, false},
		{"a quarter past", 15 * time.Minute, 0, time.Hour, true},
		{"five past", 5 * time.Minute, 0, time.Hour, false},
		{"a millisecond past", tick, 0, time.Hour, false},
	} {
		expired := Expired{after: february.Add(c.raised), before: february.Add(c.reached)}
		if got := expired.Covers(report.Period{Cutoff: february.Add(c.end - tick)}); got != c.want {
			t.Errorf("%s: got %t, want %t", c.name, got, c.want)
		}
	}
}

func TestEndedCreditsCountFromTheirLastMomentUntilTheirBlock(t *testing.T) {
	for written, want := range map[time.Duration]string{
		7 * time.Minute:   "[15 at -1 ms -15 at 420000 ms]",
		0:                 "[15 at -1 ms -15 at 0 ms]",
		-time.Millisecond: "[]", // the end was rounded up, and no period ends in between
	} {
		var changes []string
		block := &ledger.Block{Time: february.Add(written), Ended: lots.Endings{{At: february, Money: 15}}}

		emitEnded(group{class: wallets, payer: "USD"}, block, func(c *change) {
			if !c.ofEnded() {
				t.Errorf("a change is in the group %+v", c.group)
			}
			changes = append(changes, fmt.Sprint(c.money()[lots.Breakage], " at ", c.at-february.UnixMilli(), " ms"))
		})

		if got := fmt.Sprint(changes); got != want {
			t.Errorf("a block at %v has the changes %s, want %s", written, got, want)
		}
	}
}
