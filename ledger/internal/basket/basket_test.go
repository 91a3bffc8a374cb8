package basket

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

// randomCart returns lines with odd prices, and benefits that pay up to all of them.
func randomCart(rng *rand.Rand) (lines []ledger.PricedLine, benefits []Benefit) {
	scale := []int64{10, 10_000, 1 << 48}[rng.IntN(3)]

	var left int64
	for i := range 1 + rng.IntN(8) {
		lines = append(lines, ledger.PricedLine{ID: fmt.Sprint(i), Quantity: 1 + rng.Int64N(7), Price: rng.Int64N(scale), Shipping: rng.IntN(5) == 0})
		left += lines[i].Price
	}

	for n := rng.Int64N(ledger.MaxCartBenefits + 1); n > 0; n-- {
		b := Benefit{Payer: Payer{Benefit: fmt.Sprint("b", n), Kind: Discount + Kind(rng.IntN(3))}}
		b.Amount = min(left, rng.Int64N(1+2*left/n))
		if b.Kind != Points {
			left -= b.Amount
		}

		if rng.IntN(4) == 0 {
			b.Named = []string{lines[rng.IntN(len(lines))].ID}
		}
		benefits = append(benefits, b)
	}
	return lines, benefits
}

func TestEachPayerGetsBackItsShare(t *testing.T) {
	for seed := range uint64(3000) {
		rng := rand.New(rand.NewPCG(seed, 0))
		lines, benefits := randomCart(rng)
		table, unfit := Divide(lines, benefits, &Table{})

		returned := returnAll(t, rng, table.Clone())
		for _, l := range lines {
			wantAmount(t, "the price of line "+l.ID, returned.PriceOf(returned.Line(l.ID)), l.Price)
			if got, want := returned.Line(l.ID).Shares, table.Line(l.ID).Shares; !slices.Equal(got, want) {
				t.Errorf("line %s returns %v, want %v", l.ID, got, want)
			}
		}

		for _, b := range benefits {
			column := returned.Column(b.Benefit)
			wantAmount(t, "the share of "+b.Benefit, returned.Share(column), b.Amount)

			if b.IsRestricted() && !slices.Contains(unfit, b.Benefit) {
				wantAmount(t, "the named line of "+b.Benefit, returned.Line(b.Named[0]).Shares[column], b.Amount)
			}
		}

		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}

// returnAll returns a table's units in random order, and adds up what comes back.
func returnAll(t *testing.T, rng *rand.Rand, table *Table) *Table {
	returned := &Table{}

	for len(table.Lines) > 0 {
		l := &table.Lines[rng.IntN(len(table.Lines))]
		units := 1 + rng.Int64N(l.Quantity)
		part := table.Part([]ledger.RefundLine{{ID: l.ID, Quantity: units}})

		wantAmount(t, "the price of some units", part.Price(), (2*table.PriceOf(l)*units+l.Quantity)/(2*l.Quantity))
		if least := slices.Min(part.Lines[0].Shares); least < 0 {
			t.Errorf("a payer gets %d", least)
		}

		table.Remove(part)
		returned.Add(part)
	}
	return returned
}

func wantAmount(t *testing.T, what string, got, want int64) {
	t.Helper()
	if got != want {
		t.Errorf("%s is %d, want %d", what, got, want)
	}
}
