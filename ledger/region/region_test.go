package region

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
)

// world holds the true state of all regions and every snapshot that they reported.
type world struct {
	now  []Share
	said [][]Share
}

// send takes funds from a region, to be delivered to another later.
func (w *world) send(from, to int, amount int64) {
	w.now[from].Balances.Funded -= amount
	w.now[from].Balances.Available -= amount
	w.now[from].Sent[w.now[to].Region] += amount
	w.say(from)
}

func (w *world) receive(from, to int, amount int64) {
	w.now[to].Balances.Funded += amount
	w.now[to].Balances.Available += amount
	w.now[to].Received[w.now[from].Region] += amount
	w.say(to)
}

func (w *world) say(i int) {
	s := w.now[i]
	sent, received := map[string]int64{}, map[string]int64{}
	for _, o := range w.now {
		sent[o.Region], received[o.Region] = s.Sent[o.Region], s.Received[o.Region]
	}
	s.Sent, s.Received = sent, received
	w.said[i] = append(w.said[i], s)
}

// For snapshots from any times, the shares and the funds in transit add up to the funded total.
func TestAdd(t *testing.T) {
	seed := seeded.Seed(t)
	r := rand.New(rand.NewPCG(seed, 0))
	for range 200 {
		w := &world{said: make([][]Share, 3)}
		for i, name := range []string{"a", "b", "c"} {
			w.now = append(w.now, Share{Region: name, Sent: map[string]int64{}, Received: map[string]int64{}})
			w.now[i].Balances = ledger.Balances{Funded: 100, Available: 100}
		}
		for i := range w.now {
			w.say(i)
		}
		type way struct {
			from, to int
			amount   int64
		}
		var open []way
		for range 30 {
			from := r.IntN(3)
			if len(open) > 0 && r.IntN(2) == 0 {
				i := r.IntN(len(open))
				w.receive(open[i].from, open[i].to, open[i].amount)
				open = slices.Delete(open, i, i+1)
			} else if have := w.now[from].Balances.Available; have > 0 {
				m := way{from, (from + 1 + r.IntN(2)) % 3, 1 + r.Int64N(have)}
				w.send(m.from, m.to, m.amount)
				open = append(open, m)
			}
			read := make([]Share, 3)
			for i := range read {
				read[i] = w.said[i][r.IntN(len(w.said[i]))]
			}
			sum := Add(read)
			got := int64(0)
			for _, s := range sum.Shares {
				got += s.Balances.Funded
			}
			for _, m := range sum.InTransit {
				if m.Amount <= 0 {
					t.Fatalf("seed %d: %+v is on its way", seed, m)
				}
				got += m.Amount
			}
			if got != 300 || sum.Funded != 300 {
				t.Fatalf("seed %d: shares and ways are %d, the sum says %d, want 300: %+v", seed, got, sum.Funded, read)
			}
		}
	}
}

func TestGive(t *testing.T) {
	z := Sizing{Floor: 20, Slack: 30}
	for name, tc := range map[string]struct {
		parts []Part
		want  []Move
	}{
		"a new region":             {[]Part{{Region: "a", Left: 1000}, {Region: "b"}}, []Move{{"a", "b", 500}}},
		"even":                     {[]Part{{Region: "a", Left: 600}, {Region: "b", Left: 400}}, nil},
		"spent faster":             {[]Part{{Region: "a", Left: 500, Rate: 1}, {Region: "b", Left: 500, Rate: 9}}, []Move{{"a", "b", 320}}},
		"a little less":            {[]Part{{Region: "a", Left: 400, Rate: 1}, {Region: "b", Left: 600, Rate: 9}}, nil},
		"others give, too":         {[]Part{{Region: "a", Left: 600}, {Region: "b"}, {Region: "c", Left: 600}}, []Move{{"a", "b", 200}}},
		"it is short itself":       {[]Part{{Region: "a", Left: 100}, {Region: "b", Left: 900}}, nil},
		"the other is away":        {[]Part{{Region: "a", Left: 1000}, {Region: "b", Away: true}}, nil},
		"it is drained":            {[]Part{{Region: "a", Left: 1000, Rate: 5, Drained: true}, {Region: "b"}}, []Move{{"a", "b", 1000}}},
		"the other is drained":     {[]Part{{Region: "a", Left: 1000}, {Region: "b", Drained: true}}, nil},
		"drained, and nobody else": {[]Part{{Region: "a", Left: 1000, Drained: true}, {Region: "b", Away: true}}, nil},
		"nothing left":             {[]Part{{Region: "a"}, {Region: "b", Rate: 3}}, nil},
	} {
		if got := z.PlanDemand("a", tc.parts, 0); !slices.Equal(got, tc.want) {
			t.Errorf("%s: %v, want %v", name, got, tc.want)
		}
	}
}

// After a plan is carried out, the next plan moves nothing.
func TestPlansEnd(t *testing.T) {
	parts := []Part{{Region: "a", Left: 10_000, Rate: 1}, {Region: "b", Left: 10, Rate: 7}, {Region: "c", Rate: 2}}
	for round := range 3 {
		var all []Move
		for _, p := range parts {
			all = append(all, DefaultSizing().PlanDemand(p.Region, parts, 0)...)
		}
		if round > 0 && all != nil {
			t.Errorf("round %d moves %v", round, all)
		}
		for _, w := range all {
			for i := range parts {
				if parts[i].Region == w.From {
					parts[i].Left -= w.Amount
				}
				if parts[i].Region == w.To {
					parts[i].Left += w.Amount
				}
			}
		}
	}
}
