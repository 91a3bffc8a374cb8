package region

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

const patience = 10 * time.Second

func refused(age time.Duration, amounts ...int64) *Demand {
	d := &Demand{}
	for _, amount := range amounts {
		d.Refusals = append(d.Refusals, Refusal{Amount: amount, At: time.Unix(1000, 0).Add(-age)})
	}
	return d
}

// settle lets the regions send what they plan until none does, and returns what each then has.
func settle(t *testing.T, parts []Part) (left []int64) {
	t.Helper()
	for round, moved := 0, true; moved; round++ {
		if round == 20 {
			t.Fatalf("the funds keep moving: %+v", parts)
		}

		moved = false
		for i := range parts {
			for _, m := range DefaultSizing().PlanDemand(parts[i].Region, parts, patience) {
				parts[i].Left -= m.Amount
				parts[slices.IndexFunc(parts, func(p Part) bool { return p.Region == m.To })].Left += m.Amount
				moved = true
			}
			if parts[i].Left < 0 {
				t.Fatalf("a region has sent more than it had: %+v", parts)
			}
		}
	}

	for _, p := range parts {
		left = append(left, p.Left)
	}
	return left
}

func TestPlanFollowsDemand(t *testing.T) {
	upTo := &Demand{Refusals: []Refusal{{Amount: 500, UpTo: true}}}
	for name, c := range map[string]struct {
		eu, us Part
		want   []int64
	}{
		"one order":                {Part{Left: 900, Rate: 1}, Part{Left: 100, Demand: refused(0, 250)}, []int64{750, 250}},
		"the floor yields to one":  {Part{Left: 900, Rate: 1}, Part{Left: 100, Demand: refused(0, 990)}, []int64{10, 990}},
		"but not to several":       {Part{Left: 900, Rate: 1}, Part{Left: 100, Demand: refused(0, 500, 500, 500)}, []int64{100, 900}},
		"too large for all":        {Part{Left: 900, Rate: 1}, Part{Left: 100, Demand: refused(0, 1001)}, []int64{900, 100}},
		"an order that takes less": {Part{Left: 300, Rate: 1}, Part{Demand: upTo}, []int64{0, 300}},
		"the last use":             {Part{Left: 1, Rate: 1}, Part{Demand: refused(0, 1)}, []int64{0, 1}},
		"the richer of two":        {Part{Left: 14, Demand: refused(0, 25)}, Part{Left: 11, Demand: refused(time.Second, 25)}, []int64{25, 0}},
		"a turn ends":              {Part{Left: 25, Demand: refused(time.Minute, 25)}, Part{Demand: refused(0, 25)}, []int64{0, 25}},
		"a drained region":         {Part{Left: 100}, Part{Drained: true, Demand: refused(0, 25)}, []int64{100, 0}},
	} {
		c.eu.Region, c.us.Region = "eu", "us"
		if got := settle(t, []Part{c.eu, c.us}); !slices.Equal(got, c.want) {
			t.Errorf("%s: the regions have %v, want %v", name, got, c.want)
		}
	}
}

// Whatever the regions have and want, the funds come to rest, and a region can then pay for an order if all together can.
func TestPlanSettlesAndServesAnOrder(t *testing.T) {
	for seed := range uint64(3000) {
		r := rand.New(rand.NewPCG(seed, 0))
		scale := []int64{3, 100, 1_000_000}[seed%3]

		parts, funds := make([]Part, 2+r.IntN(3)), int64(0)
		for i := range parts {
			parts[i] = Part{Region: fmt.Sprint("r", i), Left: r.Int64N(scale), Rate: r.Int64N(2) * r.Int64N(1000)}
			if r.IntN(2) == 0 {
				parts[i].Demand = refused(time.Duration(r.IntN(30))*time.Second, 1+r.Int64N(2*scale), 1+r.Int64N(scale))
			}
			funds += parts[i].Left
		}

		settle(t, parts)
		wanted := slices.ContainsFunc(parts, func(p Part) bool { return len(p.Demand.payable(funds)) > 0 })
		served := slices.ContainsFunc(parts, func(p Part) bool { return len(p.Demand.payable(p.Left)) > 0 })
		if wanted && !served {
			t.Fatalf("seed %d: no region can pay for an order: %+v", seed, parts)
		}
	}
}

func TestStoredUndoesAdd(t *testing.T) {
	// Region eu has taken over 600 of us, including 100 in transit to it. Since then us has spent 300.
	eu := Share{Region: "eu", Sent: map[string]int64{"us": 600}, Received: map[string]int64{"us": 600}}
	us := Share{Region: "us", Received: map[string]int64{"eu": 500}}
	eu.Balances.Funded, eu.Balances.Available = 1000, 1000
	us.Balances.Funded, us.Balances.Available, us.Balances.Committed = 500, 200, 300

	sum := Add([]Share{us, eu})
	for _, want := range []Share{eu, us} {
		if got, _ := sum.Stored(want.Region); got.Balances != want.Balances {
			t.Errorf("region %s has %+v, want %+v", want.Region, got.Balances, want.Balances)
		}
	}
}
