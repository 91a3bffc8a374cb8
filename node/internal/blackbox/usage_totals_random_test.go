package blackbox

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// randomTeam uses and queries a large wallet at random.
type randomTeam struct {
	*largeTeam
	*rand.Rand
	// times holds the time of each block.
	times    []time.Time
	accepted map[ledger.Op]int
	// withoutModel has the IDs of the calls that lack that attribute.
	withoutModel map[string]bool
	// saved counts the queries that the totals have made cheaper, by whether they are by day.
	saved map[bool]int
}

func anyOf[T any](w *randomTeam, choices ...T) T { return choices[w.IntN(len(choices))] }

func (w *randomTeam) command() ledger.Command {
	recent, old := w.calls-w.IntN(12), 1+w.IntN(w.calls+1)
	switch n := w.IntN(20); {
	case n < 10:
		c := w.newCall(anyOf(w, ledger.OpCharge, ledger.OpHold), 20+w.Int64N(30))
		request := ledger.Attribute{Name: "request", Value: fmt.Sprint("request-", w.calls)}
		c.Attributes = append(c.Attributes[:anyOf(w, 0, 2, 3, 3, 3)], request)
		w.withoutModel[c.Key.Order] = ledger.AttributeValue(c.Attributes, ledger.ModelAttribute) == ""
		return c
	case n < 12: // a total may lower the tokens, cancel its charge or revive it
		c := onCall(ledger.OpSettle, anyOf(w, recent, recent, old), anyOf(w, 0, 5+w.Int64N(15)))
		c.Stage = anyOf(w, ledger.StageEnded, ledger.StageFinal)

		// Tokens keep their model after an erasure, which would divide the charge. The scan has only one row for it.
		if c.Amount > 0 && w.withoutModel[c.Key.Order] {
			c.Usage = &ledger.ModelUsage{Tokens: ledger.Tokens{Input: w.Int64N(100)}}
		}
		return c
	case n < 15:
		return onCall(ledger.OpSettle, recent, w.Int64N(20))
	case n < 17:
		c := onCall(ledger.OpSettle, anyOf(w, recent, recent, old), 1+w.Int64N(5))
		c.ID, c.Partial = fmt.Sprint("part-", w.Uint32()), true
		return c
	case n < 18:
		c := onCall(ledger.OpRefund, anyOf(w, recent, old, 1+old%10), 1+w.Int64N(5))
		c.ID = fmt.Sprint("refund-", w.Uint32())
		return c
	}
	return onCall(anyOf(w, ledger.OpRefund, ledger.OpReclaimCharge), anyOf(w, recent, old), 0)
}

// use writes blocks, about 1,300 entries a day. The clock sometimes steps back.
func (w *randomTeam) use(blocks int) {
	for range blocks {
		w.Clock.Advance(anyOf(w, 0, time.Second, time.Minute, 2*time.Minute, 3*time.Hour, -10*time.Minute))
		w.times = append(w.times, w.Now())

		cmds := make([]ledger.Command, anyOf(w, 1, 30, 90))
		for i := range cmds {
			cmds[i] = w.command()
		}
		for i, applied := range w.Batch(ledger.BucketID{Budget: w.wallet}, cmds...) {
			if applied.Err == nil {
				w.accepted[cmds[i].Op]++
			}
		}
	}
	w.Clock.Advance(3 * time.Hour)
}

// endHolds releases the open holds, for which an erasure and the archive would wait.
func (w *randomTeam) endHolds() {
	var cmds []ledger.Command
	for call := 1; call <= w.calls; call++ {
		c := onCall(ledger.OpRelease, call, 0)
		res, err := w.Locate(w.t.Context(), []ledger.OrderKey{c.Key})
		w.check(err)
		if a := res[0].Attempt(1); a != nil && a.State == ledger.StateReserved {
			cmds = append(cmds, c)
		}
	}
	w.each(0, len(cmds), func(i int) ledger.Command { return cmds[i] })
}

func (w *randomTeam) query() usageQuery {
	q := w.byMember()
	q.attribute = anyOf(w, "member", "member", "model", "request", "absent", ledger.ErasedAttribute)
	q.pageSize = anyOf(w, 40, 1000, 1000)
	if w.files.opens.Load() > 0 { // small pages look up each archived charge, which is slow
		q.pageSize = max(q.pageSize, 200)
	}
	q.WithArchive = anyOf(w, true, true, false)
	q.NewestFirst = q.WithArchive && anyOf(w, true, false)

	third := len(w.times) / 3
	q.From = anyOf(w, time.Time{}, anyOf(w, w.times[:third]...))
	q.Cutoff = anyOf(w, time.Time{}, anyOf(w, w.times[2*third:]...))

	if anyOf(w, true, false) {
		var err error
		q.zone, err = time.LoadLocation(anyOf(w, "UTC", "Asia/Kathmandu", "America/New_York", "Pacific/Kiritimati"))
		w.check(err)
	}
	return q
}

func (w *randomTeam) compareSome(stage string) {
	w.t.Helper()
	w.compare(stage, w.byMember())
	for range 6 {
		if q := w.query(); w.compare(stage, q) {
			w.saved[q.zone != nil]++
		}
	}
}

func (w *randomTeam) eraseMember(i int) {
	w.t.Helper()
	name := fmt.Sprintf("member-%02d", i)
	w.expect("the totals have "+name, w.spansWith(name) > 0, true)

	w.erase(i)
	w.expect("rows with "+name+" after the erasure", w.spansWith(name), 0)
	w.total()
	w.expect("rows with "+name+" after the rebuild", w.spansWith(name), 0)
	w.compareSome("without " + name)
}

func (w *randomTeam) play(blocks int) {
	w.Clock.Advance(5 * 24 * time.Hour) // New York changes its clocks two days later
	w.use(blocks)
	w.total()
	w.use(20)
	w.compareSome("with the follower behind")

	w.buy()
	w.endHolds()
	w.total()
	w.eraseMember(1)
	w.expectTotalled("after an erasure")

	w.use(blocks)
	w.endHolds()
	w.total()
	w.ArchiveBudget("team", w.Now().Sub(w.times[len(w.times)/2].Truncate(time.Second)))
	w.compareSome("with an archive")
	w.expectTotalled("with an archive")

	w.sweep(w.times[len(w.times)/6])
	w.total()
	w.compareSome("after a sweep")
	w.eraseMember(2)
}

func newRandomTeam(t *testing.T, seed int) *randomTeam {
	t.Helper()
	return &randomTeam{
		largeTeam: newLargeTeam(t, storetest.New(t)), Rand: rand.New(rand.NewPCG(uint64(seed), 1)),
		accepted: map[ledger.Op]int{}, saved: map[bool]int{}, withoutModel: map[string]bool{},
	}
}

func TestUsageTotalsOfLongSpans(t *testing.T) {
	long.Test(t)
	t.Parallel()
	w := newRandomTeam(t, 3)
	w.use(550)
	w.endHolds()
	w.total()
	w.expect("spans above the leaves", len(w.Rows(w.Keys.Sums().Uint(17).Budget(w.wallet).Uint(1).All())), 2)

	w.compareSome("with long spans")
	w.eraseMember(1)
	w.expectTotalled("after an erasure")
}

func TestUsageTotalsEqualTheScan(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for seed, blocks := range []int{40, 60, 60} {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			w := newRandomTeam(t, seed)
			w.play(blocks)
			w.Audit()

			t.Logf("accepted: %v; queries from totals, by whether they are by day: %v", w.accepted, w.saved)
			w.expect("kinds of accepted commands", len(w.accepted), 5)
			w.expect("totals have answered for whole periods", w.saved[false] > 0, true)
			w.expect("totals have answered by day", w.saved[true] > 0, true)
			w.expect("the archive was read", w.files.opens.Load() > 0, true)
		})
	}
}
