package orders

import (
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// shopWithPaidOrder has an archive, and an order of 100 of which a campaign has paid 10.
func shopWithPaidOrder(t *testing.T) *shop {
	t.Helper()
	plain := storetest.New(t)
	s := openShop(t, plain.OpenPeer(plain.Engine, store.Options{Archive: &storetest.Files{}}))
	s.budget("sale", 1, 1000)
	s.must(withPrices(hold("o", 1, from("sale", 10)), ledger.PricedLine{ID: "a", Quantity: 1, Price: 100}))
	s.must(payFor("o"))
	return s
}

func TestRepeatedPayoutOfArchivedOrder(t *testing.T) {
	t.Parallel()
	payout := func() ledger.Command {
		return refundOf("o", "out", ledger.RefundRequest{Payment: "pay", PaymentAmount: new(int64(8)), Goodwill: 8})
	}
	submit := func(s *shop, f fact.Fact) {
		f.ID, f.Order, f.Ref = fact.ID{Tenant: tenant, Source: "bank", Event: "e"}, "o", "out"
		_, err := s.Due.SubmitFacts(s.t.Context(), []fact.Fact{f.Normalize()}, fact.DefaultSchedule())
		if err != nil {
			s.t.Fatal(err)
		}
	}

	for name, tc := range map[string]struct {
		send   func(*shop)
		advice string
	}{
		"by call": {func(s *shop) { s.refused(ledger.Gone, payout()) }, "moves only money"},
		"by fact": {func(s *shop) {
			submit(s, fact.Fact{Kind: fact.RefundSucceeded, Payment: "pay", Amount: new(int64(8))})
		}, "moves only money"},
		"it fails after the repeat": {func(s *shop) {
			s.refused(ledger.Gone, payout())
			s.refused(ledger.Gone, undoOf("o", "out"))
		}, "still lacks it"},
		"it fails by fact": {func(s *shop) { submit(s, fact.Fact{Kind: fact.RefundCancelled}) }, "still lacks it"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := shopWithPaidOrder(t)
			s.must(payout())
			s.Clock.Advance(48 * time.Hour)
			s.ArchiveBudget("sale", 24*time.Hour)

			tc.send(s)
			s.wantCases("o", "WARNING FACT_EXCEPTION 0")
			s.wantAdvice("o", tc.advice)
			s.Audit()
		})
	}
}

func TestDisputeOfArchivedOrderMayBeARepeat(t *testing.T) {
	t.Parallel()
	s := shopWithPaidOrder(t)
	s.Clock.Advance(48 * time.Hour)
	s.ArchiveBudget("sale", 24*time.Hour)

	s.refused(ledger.Gone, refundOf("o", "dispute", chargebackOf("pay")))
	s.wantCases("o", "WARNING FACT_EXCEPTION 10")
	s.wantAdvice("o", "if that is a repeat, or the purchase stands, only resolve")
}

// wantAdvice checks the evidence of the cases of an order's facts.
func (s *shop) wantAdvice(id, want string) {
	s.t.Helper()
	view, err := s.Due.OrderFacts(s.t.Context(), tenant, id)
	if err != nil {
		s.t.Fatal(err)
	}

	for _, v := range fact.Plan(view) {
		row := fact.Row{State: v.State, Code: v.Code, Reason: v.Reason}
		for _, c := range row.Cases() {
			if !strings.Contains(c.Evidence, want) {
				s.t.Errorf("the evidence %q lacks %q", c.Evidence, want)
			}
			if strings.Contains(c.Evidence, "not applied") {
				s.t.Errorf("the evidence %q denies that the refund was applied", c.Evidence)
			}
		}
	}
}

func TestArchiveWaitsForAnUnusableRefund(t *testing.T) {
	t.Parallel()
	s := shopWithPaidOrder(t)
	s.wallet("ann", 40)
	s.must(hold("p", 1, from("sale", 10), card("ann", 40)))
	s.must(paidBy("p", "p1", 1))
	s.must(storetest.OnBudget(ledger.OpFreeze, "ann", "freeze", 0))
	s.must(refundOf("p", "r", everything))

	s.Clock.Advance(48 * time.Hour)
	s.ArchiveBudget("sale", 24*time.Hour)

	for id, want := range map[string]bool{"o": true, "p": false} {
		res, err := s.Reservation(t.Context(), ledger.OrderKey{Tenant: tenant, Order: id, Benefit: "sale"})
		if err != nil {
			t.Fatal(err)
		}
		if got := res.Archive != 0; got != want {
			t.Errorf("order %s is archived: %t, want %t", id, got, want)
		}
	}
}
