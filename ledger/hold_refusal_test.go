package ledger

import (
	"strings"
	"testing"
)

// A release after a commit reports which command spent the money and how to refund it. A commit after a release
// suggests a reclaim.
func TestRefusalNamesTheWayOn(t *testing.T) {
	paid := []Command{{Op: OpReserve, Amount: 40}, {Op: OpCommit, ID: "p1", Amount: 15}}
	for name, tc := range map[string]struct {
		before []Command
		send   Command
		spent  int64 // amount of the last spending command, or 0
		words  string
	}{
		"committed":           {paid, Command{Op: OpRelease}, 15, "RELEASE requires state RESERVED; attempt 1 is COMMITTED: COMMIT took 15 minor units at 2026-03-01T12:00:00.000Z; refund the committed amount (coffer order refund)"},
		"refunded in part":    {append(paid[:2:2], Command{Op: OpReverse, ID: "r", Amount: 5}), Command{Op: OpRelease}, 15, "refund the committed amount (coffer order refund)"},
		"refunded":            {append(paid[:2:2], Command{Op: OpReverse, ID: "r", Amount: 15}), Command{Op: OpRelease}, 15, "check the state of the reservation"},
		"released":            {[]Command{paid[0], {Op: OpRelease, ID: "l"}}, Command{Op: OpCommit}, 0, "reclaim the released amount"},
		"committed, released": {[]Command{paid[0], {Op: OpCommit, ID: "p1", Amount: 15, Partial: true}, {Op: OpRelease}}, Command{Op: OpCommit, ID: "p2"}, 15, "reclaim the released amount"},
	} {
		w := newWorld(t)
		w.ok(tc.before...)
		r := w.refused(IllegalState, tc.send)
		if (r.Spent == nil) != (tc.spent == 0) || (r.Spent != nil && (r.Spent.Outcome.Amount != tc.spent || r.Spent.Key != w.row.Key)) {
			t.Errorf("%s: spent by %+v, want %d", name, r.Spent, tc.spent)
		}
		if !strings.Contains(r.Error(), tc.words) {
			t.Errorf("%s: %q does not say %q", name, r.Error(), tc.words)
		}
	}
}

func TestCut(t *testing.T) {
	for _, tc := range []struct {
		text string
		most int
		want string
	}{
		{"short", 5, "short"},
		{"longer", 5, "longe"},
		{"aéé", 4, "aé"}, // never half a character
		{"é", 1, ""},
		{"a\xffb", 9, "a\uFFFDb"},
		{"a\xffb", 3, "a"},
		{"", 0, ""},
	} {
		if got := Truncate(tc.text, tc.most); got != tc.want {
			t.Errorf("%q cut to %d bytes is %q, want %q", tc.text, tc.most, got, tc.want)
		}
	}
}
