package orders

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestAuditFindsChangedAdjustments(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 1, 1000)
	for _, id := range []string{"o", "p"} {
		for i := range int64(4) {
			s.must(hold(id, 0, from("A", 10+i)))
		}
	}
	shift := func(res *ledger.Reservation, n int64) {
		a := &res.Attempts[0]
		o := &a.LastAdjustment().Outcome
		a.Leg.Amount, a.Leg.Held, o.Amount, o.Held = a.Leg.Amount+n, a.Leg.Held+n, o.Amount+n, o.Held+n
	}
	for want, change := range map[string]func(o, p *ledger.Reservation){
		"do not add up":           func(o, p *ledger.Reservation) { shift(o, 1); shift(p, -1) }, // the bucket's total stays right
		"has no matching receipt": func(o, _ *ledger.Reservation) { o.Attempts[0].LastAdjustment().Outcome.Seq-- },
		"counts 4 entries":        func(o, _ *ledger.Reservation) { o.Attempts[0].LastAdjustment().Adjustment.Entries++ },
		"which is not pending":    func(o, _ *ledger.Reservation) { o.Fence = 7 },
	} {
		before, o, p := append(s.rows("o"), s.rows("p")...), &s.rows("o")[0], &s.rows("p")[0]
		change(o, p)
		s.store(*o, *p)
		rep, err := s.Auditor().Audit(context.Background(), nil)
		if err != nil || !strings.Contains(storetest.Failures(rep), want) {
			t.Errorf("the audit reports %q, %v; want %q", storetest.Failures(rep), err, want)
		}
		s.store(before...)
	}
}

func (s *shop) store(rows ...ledger.Reservation) {
	for i := range rows {
		s.Set(s.Keys.Reservation(rows[i].Key), schema.AppendReservation(nil, &rows[i]))
	}
}

func TestArchiveTakesTheOrderRow(t *testing.T) {
	t.Parallel()
	plain := storetest.New(t)
	s := openShop(t, plain.OpenPeer(plain.Engine, store.Options{Archive: &storetest.Files{}}))
	s.budget("A", 1, 1000)
	s.budget("B", 1, 1000)
	for i := range int64(3) {
		s.must(hold("old", 0, from("A", 10+i), from("B", 10)))
		s.must(hold("open", 0, from("A", 10+i)))
	}
	s.must(whole(ledger.OpCommitOrder, "old", 0))
	s.Clock.Advance(48 * time.Hour)
	s.must(hold("open", 0, from("A", 20))) // its receipt now covers archived entries too
	for i, budget := range []string{"A", "B"} {
		s.ArchiveBudget(budget, 24*time.Hour)
		if got := len(s.places("old")) + len(s.places("open")); got != 2-i {
			t.Errorf("%d order rows remain after budget %s, want %d", got, budget, 2-i)
		}
		s.Audit()
	}
	s.refused(ledger.Gone, hold("old", 1, from("A", 10)))
	s.refused(ledger.Gone, hold("old", 9, named("new", "A", 10)))
	s.refused(ledger.Gone, whole(ledger.OpCommitOrder, "old", 0))
	s.must(hold("open", 0, from("A", 5)))
	s.Audit()
}
