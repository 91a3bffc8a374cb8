package blackbox

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

const day = 24 * time.Hour

// books is a store with an archive. Its clock starts at noon on 1 March 2026.
type books struct {
	*storetest.Store
	t     *testing.T
	files *storetest.Files
}

func newBooks(t *testing.T) *books {
	t.Helper()
	s, files := storetest.New(t), &storetest.Files{}
	return &books{s.OpenPeer(s.Engine, store.Options{Archive: files}), t, files}
}

func (b *books) check(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(storetest.Causes(err))
	}
}

func (b *books) query(start, end string) reports.Query {
	b.t.Helper()
	p, r := report.ParsePeriod(start, end, "America/Sao_Paulo", b.Now())
	if r != nil {
		b.t.Fatal(r)
	}
	return reports.Query{Tenant: "t1", Period: p}
}

func (b *books) open(key string, buckets int, amount int64) {
	b.Must(storetest.Create(key, buckets, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, key, "fund-"+key, amount))
}

// sell commits n orders of 10 each.
func (b *books) sell(budget, prefix string, n int) {
	for i := range n {
		order := fmt.Sprint(prefix, i)
		b.Must(storetest.Reserve(budget, order, 10), storetest.On(ledger.OpCommit, order, "", 0))
	}
}

// rows returns the roll-forward by budget and month, and compares each closing balance with a replay.
func (b *books) rows(q reports.Query) map[string]report.Figures {
	b.t.Helper()
	got := map[string]report.Figures{}
	b.check(b.Reports().RollForward(b.t.Context(), q, func(r *report.Row) error {
		replay, err := b.Auditor().Replay(b.t.Context(), ledger.ParseBudget("t1", r.Budget), r.Period.Cutoff)
		if err == nil && (r.Closing != replay.Total.Available+replay.Total.Reserved || r.Reserved != replay.Total.Reserved) {
			b.t.Errorf("%+v differs from the replay, %+v", r, replay.Total)
		}
		got[r.Budget+" "+r.Month] = r.Figures
		return err
	}))
	return got
}

// entries returns the number and the sum of the entries, and checks that each span has no gaps. It calls during once,
// after the first block.
func (b *books) entries(q reports.Query, during func()) (n int, sum ledger.Balances) {
	b.t.Helper()
	b.check(b.Reports().Ledgers(b.t.Context(), q, func(l *reports.Ledger) error {
		seq := l.From.Seq
		err := l.Scan(func(block *ledger.Block) error {
			if n == 0 && during != nil {
				during()
			}
			for i := range block.Entries {
				if seq++; block.Entries[i].Seq != seq {
					return fmt.Errorf("entry %d follows entry %d", block.Entries[i].Seq, seq-1)
				}
				sum, _ = sum.Add(block.Entries[i].Delta)
				n++
			}
			return nil
		})
		if err == nil && seq != l.To.Seq {
			err = fmt.Errorf("%s ends with entry %d, want %d", l.Bucket, seq, l.To.Seq)
		}
		return err
	}))
	return n, sum
}

// orders describes each attempt. It calls during once, after the first.
func (b *books) orders(q reports.Query, during func()) (got []string) {
	b.t.Helper()
	b.check(b.Reports().Orders(b.t.Context(), q, func(o *reports.Order) error {
		if len(got) == 0 && during != nil {
			during()
		}
		s := &o.Last.Outcome
		got = append(got, fmt.Sprintf("%s %s%s %d/%d/%d", o.Key.Order, s.State, o.Last.Rejection, s.Held, s.Committed, s.Reversed))
		return nil
	}))
	slices.Sort(got)
	return got
}

func TestRollForward(t *testing.T) {
	t.Parallel()
	b := newBooks(t)
	b.open("SPRING", 3, 1000)
	wallet := storetest.Create("w", 1, ledger.Policy{})
	wallet.Kind = ledger.KindWallet
	grant := storetest.OnBudget(ledger.OpFund, "w", "gift", 50)
	grant.TTL = 40 * day
	b.Must(wallet, grant, ledger.Command{Op: ledger.OpCharge, Key: ledger.ChargeKey("t1", "j"), Budget: wallet.Budget, Amount: 20, Currency: "BRL"})
	b.sell("SPRING", "march", 5)
	b.Clock.Advance(30*day + 15*time.Hour - time.Millisecond) // the last millisecond of March in São Paulo
	b.Must(storetest.Reserve("SPRING", "late", 7))
	b.Clock.Advance(time.Millisecond)
	b.Must(storetest.On(ledger.OpCommit, "late", "", 0), storetest.On(ledger.OpReverse, "march0", "r", 4), storetest.OnBudget(ledger.OpDefund, "SPRING", "less", 100))
	b.Clock.Advance(20 * day)
	b.Must(storetest.OnBudget(ledger.OpFund, "w", "bought", 8), ledger.Command{Op: ledger.OpBreakage, Budget: wallet.Budget})
	b.Clock.Advance(15 * day)

	want := map[string]report.Figures{
		"SPRING 2026-03": {Funded: 1000, Spent: 50, Closing: 950, Reserved: 7, Outstanding: 950},
		"SPRING 2026-04": {Opening: 950, Funded: -100, Spent: 7, Refunded: 4, Closing: 847, Outstanding: 847},
		"SPRING 2026-05": {Opening: 847, Closing: 847, Outstanding: 847},
		"w 2026-03":      {Funded: 50, Spent: 20, Closing: 30, Outstanding: 30},
		"w 2026-04":      {Opening: 30, Funded: 8, Expired: 30, Closing: 8, Outstanding: 8},
		"w 2026-05":      {Opening: 8, Closing: 8, Outstanding: 8},
	}
	for _, keep := range []time.Duration{0, 50 * day, day} {
		if keep > 0 {
			b.ArchiveBudget("SPRING", keep)
			b.ArchiveBudget("w", keep)
		}
		if got := b.rows(b.query("2026-01", "")); !maps.Equal(got, want) {
			t.Errorf("with entries older than %s archived:\n%+v\nwant\n%+v", keep, got, want)
		}
	}
	names := b.files.List()
	if len(names) != 4 {
		t.Fatalf("files are %q", names)
	}
	b.files.Lose(names[1])
	storetest.WantCode(t, ledger.Gone, b.Reports().RollForward(t.Context(), b.query("2026-03", ""), func(*report.Row) error { return nil }))
	storetest.WantCode(t, ledger.Gone, b.Reports().Orders(t.Context(), b.query("", ""), func(*reports.Order) error { return nil }))
}

func TestReportQuerySelectsBudgets(t *testing.T) {
	t.Parallel()
	b := newBooks(t)
	for i, id := range []ledger.BudgetID{
		{Tenant: "t1", Key: "a"},
		{Tenant: "t1", Key: "ab"},
		{Tenant: "t1", Funder: "visa", Key: "a"},
		{Tenant: "t1", Funder: "visa2", Key: "a"},
		{Tenant: "t0", Key: "a"},
		{Tenant: "t10", Key: "a"},
	} {
		order := storetest.Reserve("", fmt.Sprint("o", i), 1)
		order.Budget, order.Key.Tenant = id, id.Tenant
		b.Must(ledger.Command{Op: ledger.OpCreate, Budget: id, Currency: "BRL"}, ledger.Command{Op: ledger.OpFund, Budget: id, ID: fmt.Sprint(i), Amount: 1 << i, Currency: "BRL"}, order)
	}
	b.Must(storetest.On(ledger.OpRelease, "never reserved", "", 0))
	for _, c := range []struct {
		q      reports.Query
		funded int64
		orders int
	}{
		{reports.Query{}, 15, 5},
		{reports.Query{Budget: storetest.Budget("a")}, 1, 1},
		{reports.Query{Funder: "visa"}, 4, 1},
		{reports.Query{Kinds: []ledger.BudgetKind{ledger.KindWallet}}, 0, 0},
	} {
		c.q.Tenant, c.q.Period = "t1", b.query("", "").Period
		if _, sum := b.entries(c.q, nil); sum.Funded != c.funded || len(b.orders(c.q, nil)) != c.orders {
			t.Errorf("%+v: funded %d with orders %q, want %d with %d", c.q, sum.Funded, b.orders(c.q, nil), c.funded, c.orders)
		}
	}
	q := b.query("", "")
	q.Budget = storetest.Budget("missing")
	storetest.WantCode(t, ledger.BudgetNotFound, b.Reports().Ledgers(t.Context(), q, nil))
	q.Budget, q.Kinds = storetest.Budget("a"), []ledger.BudgetKind{ledger.KindWallet}
	storetest.WantCode(t, ledger.BudgetKindMismatch, b.Reports().Ledgers(t.Context(), q, nil))
	storetest.WantCode(t, ledger.CutoffInFuture, b.Reports().Orders(t.Context(), b.query("", "2027-01-01T00:00:00Z"), nil))
}

// Traffic and archiving during a read change nothing in it.
func TestReportReadsAreConsistent(t *testing.T) {
	t.Parallel()
	for _, dataset := range []string{"entries", "orders"} {
		b := newBooks(t)
		b.open("SPRING", 2, 10_000)
		for _, prefix := range []string{"a", "b", "c"} {
			b.sell("SPRING", prefix, 20)
			b.Clock.Advance(10 * day)
		}
		b.ArchiveBudget("SPRING", 25*day)
		q := b.query("", "")
		disturb := func() {
			b.sell("SPRING", "d", 3) // at the time of the cutoff, by the clock
			b.Must(storetest.On(ledger.OpReverse, "c7", "r", 1))
			b.ArchiveBudget("SPRING", 15*day)
		}
		if dataset == "orders" {
			got := b.orders(q, disturb)
			if len(slices.Compact(slices.Clone(got))) != 60 || len(got) != 60 || !slices.Contains(got, "c7 COMMITTED 0/10/0") {
				t.Errorf("orders are %q", got)
			}
			continue
		}
		want := ledger.Balances{Funded: 10_000, Available: 9400, Committed: 600}
		if n, sum := b.entries(q, disturb); n != 124 || sum != want { // with one CREATE, two FUND and one CHECKPOINT
			t.Errorf("%d entries add up to %+v, want 124 and %+v", n, sum, want)
		}
		if n, sum := b.entries(b.query("2026-03-11", "2026-03-21"), nil); n != 80 || sum.Committed != 400 {
			t.Errorf("%d entries from both the archive and the store add up to %+v", n, sum)
		}
	}
}

func TestOrdersAtTheCutoff(t *testing.T) {
	t.Parallel()
	b := newBooks(t)
	b.open("SPRING", 1, 100)
	b.sell("SPRING", "before", 1)
	b.Clock.Advance(day)
	b.sell("SPRING", "paid", 1)
	b.Refused(ledger.InsufficientBudget, storetest.Reserve("SPRING", "large", 500))
	b.Must(storetest.Reserve("SPRING", "open", 5), storetest.On(ledger.OpRelease, "cancelled", "", 0),
		ledger.Command{Op: ledger.OpResolve, Target: ledger.OpReserve, Key: storetest.Order("lost")},
		ledger.Command{Op: ledger.OpResolve, Target: ledger.OpReverse, ID: "lost", Key: storetest.Order("paid0")})
	b.Clock.Advance(day)
	b.Must(storetest.On(ledger.OpRelease, "open", "", 0), storetest.On(ledger.OpReverse, "paid0", "r", 10))
	b.sell("SPRING", "after", 1)
	want := []string{"cancelled CANCELLED 0/0/0", "large REJECTEDINSUFFICIENT_BUDGET 0/0/0", "lost VOID 0/0/0", "open RESERVED 5/0/0", "paid0 COMMITTED 0/10/0"}
	if got := b.orders(b.query("2026-03-02", "2026-03-02"), nil); !slices.Equal(got, want) {
		t.Errorf("orders are %q, want %q", got, want)
	}
}

// The cutoff of many wallets is recorded with one commit per page, and only once.
func TestWalletsAreFinalizedTogether(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	b := &books{Store: s, t: t}
	for i := range 40 {
		b.open(fmt.Sprint("w", i), 1, 1)
	}
	commits := 0
	s.OnCommit(func() embedded.Fault { commits++; return embedded.Fault{} })
	for range 2 {
		if n, sum := b.entries(b.query("", ""), nil); n != 80 || sum.Funded != 40 || commits != 1 {
			t.Errorf("%d entries with %d funded took %d commits", n, sum.Funded, commits)
		}
	}
}
