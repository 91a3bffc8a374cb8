package orders

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

// basket is the unrefunded part of an order's benefit A, as the shop sees it.
type basket struct {
	*shop
	order   string
	lines   []ledger.QuoteLine
	refunds []ledger.QuoteLine // the ID is the line's, and the index is the refund's
}

var funders = []ledger.Funder{{ID: "shop", Weight: 2}, {ID: "brand", Weight: 1}}

func (b *basket) line(id string) *ledger.QuoteLine {
	i := slices.IndexFunc(b.lines, func(l ledger.QuoteLine) bool { return l.ID == id })
	if i < 0 {
		i, b.lines = len(b.lines), append(b.lines, ledger.QuoteLine{ID: id})
	}
	return &b.lines[i]
}

func (b *basket) total() (sum int64) {
	for _, l := range b.lines {
		sum += l.Amount
	}
	return sum
}

// pay holds and commits the basket as a new revision.
func (b *basket) pay() {
	b.t.Helper()
	benefit := from("A", b.total())
	benefit.Quote = &ledger.Quote{Funders: funders, Lines: slices.Clone(b.lines)}
	c := hold(b.order, 0, benefit)
	c.Order.Net = true
	b.must(c)
	b.must(whole(ledger.OpCommitOrder, b.order, 0))
}

// refund returns units of a line. The last units must be worth exactly what is left of the line.
func (b *basket) refund(id string, units int64) {
	b.t.Helper()
	c := on(ledger.OpReverse, b.order, "A", fmt.Sprint("r", len(b.refunds)), 0)
	c.Lines = []ledger.RefundLine{{ID: id, Quantity: units}}
	got, l := b.must(c).Outcome.Amount, b.line(id)
	if got > l.Amount || units == l.Quantity && got != l.Amount {
		b.t.Fatalf("order %s: %d units of %+v are worth %d", b.order, units, *l, got)
	}
	l.Quantity, l.Amount = l.Quantity-units, l.Amount-got
	b.lines = slices.DeleteFunc(b.lines, func(l ledger.QuoteLine) bool { return l.Quantity == 0 })
	b.refunds = append(b.refunds, ledger.QuoteLine{ID: id, Quantity: units, Amount: got})
}

// reinstate undoes a refund, unless it is undone already.
func (b *basket) reinstate(i int) {
	b.t.Helper()
	if r := &b.refunds[i]; r.Quantity > 0 {
		b.must(on(ledger.OpReinstate, b.order, "A", fmt.Sprint("r", i), 0))
		l := b.line(r.ID)
		l.Quantity, l.Amount, r.Quantity = l.Quantity+r.Quantity, l.Amount+r.Amount, 0
	}
}

// Whatever is added, swapped, refunded and reinstated, each line is worth what its last quote said.
func TestLinesKeepTheirWorthAcrossRefunds(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 1, 1_000_000)
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 1))
		b := basket{shop: s, order: fmt.Sprint("o", seed), lines: []ledger.QuoteLine{{ID: "kept", Quantity: 1, Amount: 801}, {ID: "l0", Quantity: 3, Amount: 200}}}
		b.pay()
		for range 12 {
			id, other := fmt.Sprint("l", r.IntN(4)), &b.lines[r.IntN(len(b.lines))]
			switch op := r.IntN(5); {
			case op == 0:
				l := b.line(id)
				l.Quantity, l.Amount = l.Quantity+1+r.Int64N(3), l.Amount+10+r.Int64N(500)
				b.pay()
			case op == 1 && len(b.refunds) > 0:
				b.reinstate(r.IntN(len(b.refunds)))
			case other.ID == "kept":
			case op == 2:
				other.ID = fmt.Sprint("swapped", r.Uint32())
				b.pay()
			default:
				b.refund(other.ID, 1+r.Int64N(other.Quantity))
			}
			s.want(b.order, fmt.Sprint("A 0+", b.total()))
		}
		for len(b.lines) > 0 {
			last := b.lines[len(b.lines)-1]
			b.refund(last.ID, last.Quantity)
		}
		s.wantAvailable("A", 1_000_000)
	}
}

func TestQuoteOfABenefitIncludesItsRefundedLines(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 1, 10_000)
	b := basket{shop: s, order: "o", lines: quote(800, 200).Lines}
	b.pay()
	b.refund("line1", 1)
	increase := on(ledger.OpCommit, "o", "A", "more", 300)
	increase.Increase, increase.Quote = true, quote(1000, 0, 300)
	if r := s.refused(ledger.IllegalState, increase); r.Message != "cannot change its funders after a refund of attempt 1" {
		t.Errorf("other funders: %v", r)
	}
	increase.Quote.Funders = funders
	if r := s.refused(ledger.IllegalState, increase); r.Value != `"line1"` {
		t.Errorf("a refunded line is missing: %v", r)
	}
	increase.Quote.Lines = quote(800, 200, 300).Lines
	s.must(increase)
	*b.line("line2") = increase.Quote.Lines[2]
	b.refund("line0", 1)
	b.refund("line2", 1)
	s.wantAvailable("A", 10_000)
}
