package orders

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestRefusedIncreaseKeepsTheHold(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 4, 2000)
	first := s.must(hold("o", 1, from("A", 2000))).Order
	s.Clock.Advance(time.Minute)
	for _, replayed := range []bool{false, true} {
		r := s.refused(ledger.InsufficientBudget, hold("o", 2, from("A", 2500)))
		if r.Replayed != replayed || len(r.Refusals) != 1 || r.Refusals[0].Benefit != "A" || r.Requested != 500 || strings.Contains(r.Error(), "attempt") {
			t.Errorf("%+v", r)
		}
		s.want("o", "A 2000")
		s.must(storetest.OnBudget(ledger.OpFund, "A", "more", 500)) // a duplicate of the revision must not take it
	}
	if got := s.must(ledger.ResumeOrder(tenant, "o")).Order; got.Revision != 1 || !slices.Equal(got.Benefits, first.Benefits) {
		t.Errorf("the order is %+v, want %+v", got, first)
	}
	s.must(hold("o", 3, from("A", 2500)))
	s.want("o", "A 2500")
}

func TestDecreaseAlwaysSucceeds(t *testing.T) {
	t.Parallel()
	ended := ledger.Command{Op: ledger.OpUpdate, Budget: storetest.Budget("A"), ID: "end", Changes: ledger.ChangeEnds}
	ended.Policy.Ends = storetest.Start.Add(time.Second)
	for code, change := range map[ledger.Code]ledger.Command{
		ledger.InsufficientBudget: storetest.OnBudget(ledger.OpNote, "A", "nothing", 0),
		ledger.BudgetEnded:        ended,
		ledger.BudgetFrozenCode:   storetest.OnBudget(ledger.OpFreeze, "A", "freeze", 0),
		ledger.BudgetClosedCode:   storetest.OnBudget(ledger.OpClose, "A", "close", 0),
	} {
		s := newShop(t)
		s.budget("A", 1, 2000)
		s.must(hold("o", 1, from("A", 2000)))
		s.must(change)
		s.Clock.Advance(time.Minute)
		rival := hold("rival", 0, from("A", 2000))
		replies := s.orders.DoAll(context.Background(), []ledger.Command{rival, hold("o", 2, from("A", 1500)), rival})
		storetest.WantCode(t, code, replies[2].Err)
		s.want("o", "A 1500")
		s.refused(code, hold("o", 3, from("A", 2001)))
		s.must(hold("o", 4))
		s.want("o", "")
	}
}

func TestRowsDoNotGrow(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := newShop(t)
	s.limit(ledger.Limit{Name: "once", By: []string{"customer"}, Max: 1})
	s.budget("A", 1, 5000, "once")
	s.budget("B", 1, 5000, "once")
	s.budget("empty", 1, 1)
	size := func() (n int) {
		for _, res := range s.rows("o") {
			if len(res.Attempts) != 1 || len(res.Attempts[0].Receipts) != 2 {
				t.Fatalf("%s has %+v", res.Key, res.Attempts)
			}
			n += len(schema.AppendReservation(nil, &res))
		}
		return n
	}
	early := 0
	for i := range int64(testengine.Size(1000, 100)) {
		s.Clock.Advance(time.Second)
		switch revision := uint64(i + 1); i % 20 {
		case 5:
			s.must(hold("o", revision, from("B", 1000)))
		case 10:
			s.refused(ledger.InsufficientBudget, hold("o", revision, from("A", 4000), from("empty", 2)))
		case 15:
			s.must(hold("o", revision))
		default:
			s.must(hold("o", revision, from("A", 1000+i%20*(i%3))))
		}
		if i == 19 {
			early = size()
		}
	}
	if late := size(); late > early+24 { // counters and times take a byte more
		t.Errorf("the rows grew from %d to %d bytes", early, late)
	}
	s.must(hold("o", 2000, from("A", 1234)))
	s.must(whole(ledger.OpCommitOrder, "o", 2000))
	s.want("o", "A 0+1234")
}

func TestSwapIsNettedInLimits(t *testing.T) {
	t.Parallel()
	for name, l := range map[string]ledger.Limit{
		"once per customer": {By: []string{"customer"}, Max: 1},
		"once in total":     {Max: 1},
		"an amount":         {By: []string{"customer"}, Max: 1000, Currency: "BRL"},
		"a total amount":    {Max: 1000, Currency: "BRL"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t)
			l.Name = "shared"
			s.limit(l)
			s.budget("A", 1, 5000, "shared")
			s.budget("B", 1, 5000, "shared")
			s.budget("empty", 1, 1)
			exhausted := func() {
				t.Helper()
				s.refused(ledger.LimitReachedCode, hold("other", 0, from("A", 300)))
				s.refused(ledger.LimitReachedCode, hold("other", 0, from("B", 300)))
			}
			s.must(hold("o", 1, from("A", 800)))
			s.refused(ledger.LimitReachedCode, hold("o", 2, from("A", 800), from("B", 900)))
			s.refused(ledger.InsufficientBudget, hold("o", 3, from("B", 900), from("empty", 2)))
			s.want("o", "A 800")
			exhausted()
			s.must(hold("o", 4, from("B", 900)))
			s.want("o", "B 900")
			exhausted()
			s.must(whole(ledger.OpReleaseOrder, "o", 0))
			s.must(hold("other", 0, from("A", 1000)))
		})
	}
}

func TestSwapIsNettedInABudget(t *testing.T) {
	t.Parallel()
	for _, exhaustion := range []ledger.Exhaustion{ledger.Exact, ledger.Strict} {
		s := newShop(t)
		s.must(storetest.Create("X", 8, ledger.Policy{Exhaustion: exhaustion}))
		s.must(storetest.OnBudget(ledger.OpFund, "X", "fund", 800))
		s.budget("Y", 1, 500)
		s.must(hold("o", 1, named("a", "X", 100), from("Y", 100)))
		s.must(storetest.OnBudget(ledger.OpDefund, "X", "defund", 700))
		s.refused(ledger.InsufficientBudget, hold("o", 2, named("b", "X", 101), from("Y", 200)))
		s.want("o", "Y 100, a 100")
		s.refused(ledger.InsufficientBudget, hold("o", 3, named("b", "X", 60), named("c", "X", 60)))
		s.want("o", "Y 100, a 100")
		s.must(hold("o", 4, named("b", "X", 60), upTo(named("c", "X", 60)), from("Y", 200)))
		s.want("o", "Y 200, b 60, c 40")
		s.wantAvailable("X", 0)
	}
}

func TestHoldChangesItsBudgetOrAttributes(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.limit(ledger.Limit{Name: "once", By: []string{"customer"}, Max: 1})
	s.budget("A", 2, 1000, "once")
	s.budget("B", 2, 1000, "once")
	as := func(customer string, c ledger.Command) ledger.Command {
		c.Attributes = []ledger.Attribute{{Name: "customer", Value: customer}}
		return c
	}
	s.must(hold("o", 1, named("coupon", "A", 1000)))
	s.refused(ledger.InsufficientBudget, hold("o", 2, named("coupon", "B", 1001)))
	s.wantAvailable("A", 0)
	s.must(hold("o", 3, named("coupon", "B", 1000)))
	s.wantAvailable("A", 1000)
	s.must(as("bob", hold("bob's", 1, from("A", 1))))
	s.refused(ledger.LimitReachedCode, as("bob", hold("o", 4, named("coupon", "B", 1000))))
	s.must(as("cat", hold("o", 5, named("coupon", "B", 1000))))
	s.must(hold("ann's", 1, from("A", 1)))
	s.must(whole(ledger.OpCommitOrder, "o", 5))
	s.must(refundOf("o", "r-1", amountOf("coupon", 300)))
	s.want("o", "coupon 0+700")
	s.must(undoOf("o", "r-1"))
	s.wantAvailable("B", 0)
}

func (s *shop) wallet(key string, grants ...int64) {
	s.t.Helper()
	create := storetest.Create(key, 1, ledger.Policy{})
	create.Kind = ledger.KindWallet
	s.must(create)
	for i, amount := range grants {
		grant := storetest.OnBudget(ledger.OpFund, key, fmt.Sprint(key, i), amount)
		grant.Priority = uint16(i + 1)
		s.must(grant)
	}
}

func card(wallet string, amount int64) ledger.CartBenefit {
	b := from(wallet, amount)
	b.Wallet = true
	return b
}

func TestAllBenefitsOrNone(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("coupon", 2, 5000)
	s.budget("empty", 1, 1)
	s.wallet("card", 3000, 2000)
	r := s.refused(ledger.InsufficientBudget, hold("o", 1, from("coupon", 800), card("card", 7000), from("empty", 2)))
	if len(r.Refusals) != 2 || r.Refusals[0].Benefit != "card" || r.Refusals[1].Benefit != "empty" || r.Refusals[0].Rejection.Available != 5000 {
		t.Errorf("%+v", r)
	}
	s.want("o", "")
	s.wantAvailable("coupon", 5000)
	free := from("empty", 0)
	free.ZeroCost = true
	for i, amount := range []int64{4000, 1000, 3500, 7000} {
		s.must(hold("o", uint64(i+2), from("coupon", 800), upTo(card("card", amount)), free))
		s.want("o", fmt.Sprintf("card %d, coupon 800, empty 0", min(amount, 5000)))
	}
	s.must(whole(ledger.OpCommitOrder, "o", 0))
	s.want("o", "card 0+5000, coupon 0+800, empty 0+0")
	s.must(refundOf("o", "r-1", amountOf("card", 2500)))
	grants := s.must(storetest.OnBudget(ledger.OpFund, "card", "look", 1)).Totals
	if rc := s.rows("o")[0].Attempts[0].Receipts; grants.Available != 2501 || len(rc) != 4 || len(rc[3].Grants) != 2 || rc[3].Grants[0].Amount != -2000 || rc[3].Grants[1].Amount != -500 {
		t.Errorf("the refund went to %+v", rc[len(rc)-1].Grants)
	}
}

func TestUpToFollowsLimits(t *testing.T) {
	t.Parallel()
	for _, by := range [][]string{nil, {"customer"}} {
		s := newShop(t)
		s.limit(ledger.Limit{Name: "cap", By: by, Max: 1000, Currency: "BRL"})
		s.budget("A", 1, 5000, "cap")
		s.budget("B", 1, 5000, "cap")
		s.must(hold("o", 1, upTo(from("A", 400))))
		s.must(hold("o", 2, upTo(from("A", 4000))))
		s.must(hold("o", 3, upTo(from("A", 4500))))
		s.want("o", "A 1000")
		s.must(hold("o", 4, from("A", 300), upTo(from("B", 4000))))
		s.want("o", "A 300, B 700")
		s.refused(ledger.LimitReachedCode, hold("other", 1, from("A", 1)))
	}
}

func TestBadInputChangesNothing(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 1, 5000)
	s.wallet("card", 100)
	s.must(hold("o", 1, from("A", 10)))
	var many []ledger.CartBenefit
	for i := range ledger.MaxCartBenefits + 1 {
		many = append(many, named(fmt.Sprint(i), "A", 1))
	}
	dollars, quoted, noTTL, longTTL := from("A", 5), from("A", 5), hold("o", 2, from("A", 5)), hold("o", 2, from("A", 11))
	dollars.Currency, quoted.Quote, noTTL.TTL, longTTL.TTL = "USD", quote(6), 0, ledger.MaxLifetimeLimit
	for want, c := range map[string]ledger.Command{
		"INVALID_ARGUMENT benefits[1].benefit_key":  hold("o", 2, from("A", 1), from("A", 2)),
		"INVALID_ARGUMENT benefits":                 hold("o", 2, many...),
		"INVALID_ARGUMENT benefits[0].amount_minor": hold("o", 2, from("A", 0)),
		"INVALID_ARGUMENT benefits[0].benefit_key":  hold("o", 2, named(ledger.ChargeBenefit, "A", 1)),
		"INVALID_ARGUMENT benefits[0].quote.lines":  hold("o", 2, quoted),
		"INVALID_ARGUMENT order_id":                 hold("", 2),
		"INVALID_ARGUMENT revision":                 hold("o", 1<<63),
		"INVALID_ARGUMENT ttl":                      noTTL,
		"INVALID_ARGUMENT operation":                on(ledger.OpAdjust, "o", "A", "", 1),
		"IDEMPOTENCY_CONFLICT revision":             hold("o", 1, from("A", 11)),
		"TTL_TOO_LONG ":                             longTTL,
		"CURRENCY_MISMATCH ":                        hold("o", 2, dollars),
		"BUDGET_NOT_FOUND ":                         hold("o", 2, from("A", 20), from("missing", 1)),
		"BUDGET_KIND ":                              hold("o", 2, from("card", 1)),
	} {
		code, field, _ := strings.Cut(want, " ")
		if r := s.refused(ledger.Code(code), c); r.Field != field {
			t.Errorf("%v, want %s", r, want)
		}
		if s.want("o", "A 10"); len(s.rows("o")) != 1 {
			t.Errorf("%s left %+v", want, s.rows("o"))
		}
	}
	s.must(hold("o", 2, many[:ledger.MaxCartBenefits]...)) // the revision is still free
	s.wantAvailable("A", 5000-ledger.MaxCartBenefits)
}

func quote(amounts ...int64) *ledger.Quote {
	q := &ledger.Quote{}
	for i, amount := range amounts {
		q.Lines = append(q.Lines, ledger.QuoteLine{ID: fmt.Sprint("line", i), Quantity: 1, Amount: amount})
	}
	return q
}

func TestPaidOrderGrows(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.limit(ledger.Limit{Name: "once", By: []string{"customer"}, Max: 1})
	s.budget("A", 1, 5000, "once")
	s.must(hold("o", 1, from("A", 1000)))
	pay := whole(ledger.OpCommitOrder, "o", 0)
	pay.ID = "p-1"
	s.must(pay)
	s.refused(ledger.IllegalState, hold("o", 2, from("A", 900)))
	s.refused(ledger.IllegalState, whole(ledger.OpReleaseOrder, "o", 0))
	for range 2 { // edits that are abandoned
		s.must(hold("o", 0, from("A", 1100)))
		s.expire("o", "A")
		s.want("o", "A 0+1000")
		s.must(hold("o", 0, from("A", 1100)))
		s.must(whole(ledger.OpReleaseOrder, "o", 0))
		s.want("o", "A 0+1000")
	}
	s.must(hold("o", 0, from("A", 1200)))
	if !s.must(pay).Replayed {
		t.Error("a duplicate of the first payment paid for the increase")
	}
	s.want("o", "A 200+1000")
	for _, replayed := range []bool{false, true} {
		if res := s.must(whole(ledger.OpCommitOrder, "o", 0)); res.Replayed != replayed {
			t.Errorf("%+v", res)
		}
	}
	if got := s.Totals(storetest.Budget("A")); got.Committed != 1200 || got.Reversed != 0 || got.Reserved != 0 {
		t.Errorf("%+v", got)
	}
	s.must(refundOf("o", "r", amountOf("A", 1200)))
	s.must(hold("next", 1, from("A", 1))) // the order counted as one use
}

func TestPreviewAndExplain(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.limit(ledger.Limit{Name: "cap", By: []string{"customer"}, Max: 1000, Currency: "BRL"})
	var cart []ledger.CartBenefit
	for i := range ledger.MaxCartBenefits {
		s.budget(fmt.Sprint("B", i), 1, 100, "cap")
		cart = append(cart, from(fmt.Sprint("B", i), 10))
	}
	p, err := s.Preview(context.Background(), hold("o", 1, cart...))
	if err != nil || p.Err != nil || len(p.Result.Order.Benefits) != 16 || len(p.Events) != 16 || len(p.Limits) != 1 || p.Limits[0].After.Taken != 160 {
		t.Fatalf("%+v, %v", p, err)
	}
	p, _ = s.Preview(context.Background(), hold("o", 1, cart[0], from("B1", 101)))
	storetest.WantCode(t, ledger.InsufficientBudget, p.Err)
	s.want("o", "")
	for i := range int64(4) {
		s.must(hold("o", 0, from("B0", 10+i)))
	}
	ex, err := s.Explain(context.Background(), tenant, "o", "")
	if err != nil || len(ex.Timeline) != 2 || !strings.HasPrefix(ex.Timeline[1].Text, "after revision 4 it holds 0.13 BRL") || ex.Timeline[1].Entry.Delta.Reserved != 1 {
		t.Fatalf("%+v, %v", ex, err)
	}
}
