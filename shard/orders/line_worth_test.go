package orders

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// Two wallets pay for shoes and socks together. Whatever the first one has, each unit returns exactly its price.
func TestSharesOfATotalAddUpToEachLine(t *testing.T) {
	t.Parallel()
	s, rng := newShop(t), rand.New(rand.NewPCG(3, 4))
	s.wallet("second", 1_000_000)

	for n := range 24 {
		balance, shoes, socks, pairs := int64(1001), int64(1000), int64(1000), int64(1)
		if n > 0 {
			shoes, socks, pairs = 500+rng.Int64N(999), 500+rng.Int64N(999), 1+rng.Int64N(4)
			balance = 100 + rng.Int64N(800)
		}
		id := fmt.Sprint("first", n)
		s.wallet(id, balance)

		revise := func(pairs int64, quoted bool) {
			c := hold(id, 0)
			c.Order.UpToTotal = shoes + pairs*socks
			for _, wallet := range []string{id, "second"} {
				b := upTo(itemized(card(wallet, 0), 1, shoes, pairs, pairs*socks))
				if !quoted {
					b.Quote = nil
				}
				c.Order.Benefits = append(c.Order.Benefits, b)
			}
			s.must(c)
		}
		revise(pairs, true)
		switch n % 3 {
		case 1:
			revise(pairs, false)
		case 2:
			s.must(paidBy(id, "before the edit", 0))
			pairs++
			revise(pairs, true)
		}
		s.must(paidBy(id, "p", 0))

		s.wantUnitPrice(id, "shoes", 1, shoes)
		s.wantUnitPrice(id, "socks", pairs, socks)
		s.want(id, "")
	}
}

// wantUnitPrice refunds the units of a line one by one.
func (s *shop) wantUnitPrice(id, line string, units, price int64) {
	s.t.Helper()
	for unit := range units {
		shares := s.must(refundOf(id, fmt.Sprint(line, unit), unitsOf(line, 1))).Order.Refund.Shares

		var sum int64
		for _, share := range shares {
			sum += share.Amount
		}
		if sum != price {
			s.t.Errorf("order %s returns %s for unit %d of %s, want %d in all", id, amountsText(shares), unit, line, price)
		}
	}
}
