package orders

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// withPrices gives a HoldOrder lines and their total.
func withPrices(c ledger.Command, lines ...ledger.PricedLine) ledger.Command {
	c.Order.Lines, c.Order.Total, c.Order.Currency = lines, new(int64), "BRL"
	for _, l := range lines {
		*c.Order.Total += l.Price
	}
	return c
}

func payFor(order string) ledger.Command {
	c := whole(ledger.OpCommitOrder, order, 0)
	c.ID, c.Order.Paid = "pay", true
	return c
}

func returnOf(order, refund, line string) ledger.Command {
	return refundOf(order, refund, ledger.RefundRequest{Lines: []ledger.RefundLine{{ID: line, Quantity: 1}}})
}

// Package basket tries many more carts, but without their ledgers.
func TestRandomCartsReturnEveryShare(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const funds = 100_000
	s := openShop(t, storetest.New(t))

	var payers []ledger.CartBenefit
	for i := range ledger.MaxCartBenefits / 2 {
		s.budget(fmt.Sprint("sale", i), 1, funds)
		s.wallet(fmt.Sprint("card", i), funds)
		payers = append(payers, from(fmt.Sprint("sale", i), 0), card(fmt.Sprint("card", i), 0))
	}

	for seed := range ledger.MaxCartBenefits {
		rng, id := rand.New(rand.NewPCG(uint64(seed), 0)), fmt.Sprint("seed-", seed)

		var lines []ledger.PricedLine
		var units []string
		for _, line := range []string{"a", "b", "c"} {
			l := ledger.PricedLine{ID: line, Quantity: 1 + rng.Int64N(4), Price: 20 + rng.Int64N(2000)}
			lines, units = append(lines, l), append(units, slices.Repeat([]string{line}, int(l.Quantity))...)
		}

		cart := withPrices(hold(id, 1, slices.Clone(payers[:seed+1])...), lines...)
		for i := range cart.Order.Benefits {
			cart.Order.Benefits[i].Amount = 1 + rng.Int64N(*cart.Order.Total/int64(seed+1))
		}
		paid := *s.must(cart).Order.Bill.Due
		s.must(payFor(id))

		var owed int64
		for _, i := range rng.Perm(len(units)) {
			owed += s.must(returnOf(id, fmt.Sprint("r", i), units[i])).Order.Refund.Return.Owed
		}

		wantValue(t, id+": the money that is owed", owed, paid)
		for _, b := range payers {
			s.wantAvailable(b.Budget.Key, funds)
		}
	}
	s.Audit()
}

// largeCart returns a revision of 200 lines and two benefits, which Coffer divides over the lines, or else their quotes.
func largeCart(order string, revision int, derived bool) ledger.Command {
	var lines []ledger.PricedLine
	coupon, gift := &ledger.Quote{}, &ledger.Quote{}

	for i := range ledger.MaxQuoteLines {
		id := fmt.Sprintf("sku-%08d", i+revision)
		lines = append(lines, ledger.PricedLine{ID: id, Quantity: 2, Price: 9999})
		coupon.Lines = append(coupon.Lines, ledger.QuoteLine{ID: id, Quantity: 2, Amount: int64(100 + revision)})
		gift.Lines = append(gift.Lines, ledger.QuoteLine{ID: id, Quantity: 2, Amount: 500})
	}

	c := withPrices(hold(order, uint64(revision), from("sale", int64(200*(100+revision))), card("gift", 200*500)), lines...)
	if !derived {
		c.Order.Benefits[0].Quote, c.Order.Benefits[1].Quote = coupon, gift
	}
	return c
}

func TestPricedLinesCostNoMoreThanQuotes(t *testing.T) {
	atDistance(t, func(admin *shop) {
		admin.budget("sale", 1, 1_000_000)
		admin.wallet("gift", 1_000_000)

		measure := func(order string, derived bool) (trips, bytes int64) {
			engine := &meter{Store: admin.Engine}
			s := openSoleNode(admin.t, admin.OpenPeer(engine, store.Options{Writer: order}))
			began := time.Now()

			for revision := 1; revision <= 20; revision++ {
				s.must(largeCart(order, revision, derived))
			}
			s.must(payFor(order))
			s.must(returnOf(order, "r", "sku-00000100"))
			trips, bytes = int64(time.Since(began)/trip), engine.written.Load()

			s.want(order, "gift 0+99750, sale 0+23940")
			t.Logf("%s: %d round trips, %d bytes", order, trips, bytes)
			return trips, bytes
		}

		maxTrips, maxBytes := measure("quoted", false)
		trips, bytes := measure("priced", true)
		if trips > maxTrips {
			t.Errorf("priced lines take %d round trips, and quotes %d", trips, maxTrips)
		}
		if slack := maxBytes / 100; bytes > maxBytes+slack { // the derived shares have other digits
			t.Errorf("priced lines write %d bytes, and quotes %d", bytes, maxBytes)
		}
	})
}

func TestLimitsOfPricedLines(t *testing.T) {
	t.Parallel()
	s := openShop(t, storetest.New(t))
	s.budget("sale", 4, 1<<53)

	cart := func(lines, benefits int) ledger.Command {
		c := hold("o", 0)
		for i := range benefits {
			c.Order.Benefits = append(c.Order.Benefits, named(fmt.Sprint(i), "sale", 1<<48))
		}

		var all []ledger.PricedLine
		for i := range lines {
			all = append(all, ledger.PricedLine{ID: fmt.Sprintf("%0128d", i), Quantity: ledger.MaxQuantity, Price: 1 << 45})
		}
		return withPrices(c, all...)
	}

	wantValue(t, "the limit of lines", s.refused(ledger.InvalidArgument, cart(201, 2)).Limit, "up to 200 lines")
	wantValue(t, "the limit of bytes", s.refused(ledger.InvalidArgument, cart(200, 13)).Limit, "49152 bytes")

	// The largest cart fits its rows, and so does its return.
	paid := *s.must(cart(200, 12)).Order.Bill.Due
	s.must(payFor("o"))
	wantValue(t, "owed", s.must(refundOf("o", "r", ledger.RefundRequest{Everything: true})).Order.Bill.Owed, paid)
	s.Audit()
}

func storeCredit(order, wallet string, amount int64) ledger.Command {
	c := storetest.OnBudget(ledger.OpFund, wallet, order+" to "+wallet, amount)
	c.Terms = &ledger.Terms{Order: order}
	return c
}

// Each debt goes to two wallets at once. The test engine fails a transaction that reads in a loop.
func TestDebtIsCreditedOnce(t *testing.T) {
	atDistance(t, func(s *shop) {
		const orders = 40
		s.budget("sale", 1, 1000)
		s.wallet("ann", 1)
		s.wallet("ben", 1)

		var returns, grants []ledger.Command
		for i := range orders {
			id := fmt.Sprint("o", i)
			s.must(withPrices(hold(id, 1, from("sale", 1)), ledger.PricedLine{ID: "a", Quantity: 1, Price: 10}))
			s.must(payFor(id))

			returns = append(returns, returnOf(id, "r", "a"))
			grants = append(grants, storeCredit(id, "ann", 9), storeCredit(id, "ben", 9))
		}

		for _, r := range s.orders.DoAll(s.t.Context(), returns) {
			s.check(r.Err)
		}

		rejected := 0
		for _, r := range s.orders.DoAll(s.t.Context(), grants) {
			if isCode(r.Err, ledger.RefundExceedsPaid) {
				rejected++
			}
		}

		wantValue(t, "rejected grants", rejected, orders)
		wantValue(t, "credit", s.Totals(storetest.Budget("ann")).Available+s.Totals(storetest.Budget("ben")).Available, 2+9*orders)
	})
}

func TestArchiveLosesNoDebt(t *testing.T) {
	t.Parallel()
	plain := storetest.New(t)
	s := openShop(t, plain.OpenPeer(plain.Engine, store.Options{Archive: &storetest.Files{}}))
	s.budget("sale", 1, 1000)
	s.wallet("ann", 1)

	for _, id := range []string{"owing", "settled"} {
		s.must(withPrices(hold(id, 1, from("sale", 1)), ledger.PricedLine{ID: "a", Quantity: 1, Price: 10}))
		s.must(payFor(id))
		s.must(returnOf(id, "r", "a"))
	}
	credit := storeCredit("settled", "ann", 4)
	s.must(credit)
	s.must(refundOf("settled", "payout", ledger.RefundRequest{Payment: "pay", PaymentAmount: new(int64(5))}))

	s.Clock.Advance(48 * time.Hour)
	s.ArchiveBudget("sale", 24*time.Hour)
	s.must(storeCredit("owing", "ann", 9))

	s.refused(ledger.Gone, ledger.Command{Op: ledger.OpVoidGrant, Budget: credit.Budget, ID: "void", Terms: &ledger.Terms{Name: credit.ID}})
	s.refused(ledger.Gone, undoOf("settled", "payout"))
	s.wantCases("settled", "WARNING FACT_EXCEPTION 0")
	s.Audit()
}
