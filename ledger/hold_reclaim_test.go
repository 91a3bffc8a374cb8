package ledger

import (
	"testing"
	"time"
)

// A released or expired amount can be reclaimed in whole or in parts, even after a partial commit, but never
// exceeded.
func TestReclaimOfWhatWasReturned(t *testing.T) {
	part := Command{Op: OpCommit, ID: "p1", Amount: 15, Partial: true}
	for name, tc := range map[string]struct {
		before   []Command
		returned int64
	}{
		"released":                             {[]Command{{Op: OpRelease}}, 40},
		"expired":                              {[]Command{{Op: OpExpire}}, 40},
		"committed in part, then released":     {[]Command{part, {Op: OpRelease}}, 25},
		"committed in part, then expired":      {[]Command{part, {Op: OpExpire}}, 25},
		"released rest, and a part refunded":   {[]Command{part, {Op: OpRelease}, {Op: OpReverse, ID: "r", Amount: 5}}, 25},
		"released rest, and the part refunded": {[]Command{part, {Op: OpRelease}, {Op: OpReverse, ID: "r", Amount: 15}}, 25},
		"still held":                           {[]Command{part}, 0},
		"committed for less":                   {[]Command{{Op: OpCommit, ID: "p1", Amount: 15}}, 0},
		"committed":                            {[]Command{{Op: OpCommit}}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.ok(Command{Op: OpReserve, Amount: 40, TTL: time.Minute})
			w.now = w.now.Add(time.Minute)
			w.ok(tc.before...)
			spent := w.attempt().Leg.Committed
			if got := w.attempt().Returned(); got != tc.returned {
				t.Fatalf("%d was returned, want %d", got, tc.returned)
			}
			if tc.returned == 0 {
				w.refused(IllegalState, Command{Op: OpReclaim})
				return
			}
			if r := w.refused(OverCommitRefused, Command{Op: OpReclaim, ID: "p2", Amount: tc.returned + 1}); r.Limit != itoa(tc.returned) {
				t.Errorf("the limit is %s, want %d", r.Limit, tc.returned)
			}
			first := w.ok(Command{Op: OpReclaim, ID: "p2", Amount: 10})
			if o := first.Result.Outcome; o.Amount != 10 || o.Committed != spent+10 || w.attempt().Returned() != tc.returned-10 {
				t.Errorf("a reclaim of 10 leads to %+v and leaves %d", o, w.attempt().Returned())
			}
			wantFields(t, w.do(Command{Op: OpReclaim, ID: "p2", Amount: 11}).Rejection, "amount_minor")
			if d := w.do(Command{Op: OpReclaim, ID: "p2", Amount: 10}); !d.Result.Replayed || d.Result.Outcome != first.Result.Outcome {
				t.Errorf("the same reclaim again gives %+v, %v", d.Result, d.Rejection)
			}
			w.ok(Command{Op: OpReclaim, ID: "p3"})
			if a := w.attempt(); a.Leg.Committed != spent+tc.returned || a.Returned() != 0 {
				t.Errorf("the reclaim of the rest leads to %+v, %d are left", a.Leg, a.Returned())
			}
			w.refused(IllegalState, Command{Op: OpReclaim, ID: "p4"})
		})
	}
}
