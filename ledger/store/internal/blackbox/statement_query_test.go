package blackbox

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// statementLines returns the balances and the rows of all pages, oldest row first.
func (b *books) statementLines(q views.StatementQuery, size int) []string {
	b.t.Helper()
	var balances, rows []string
	for p, more := (db.Page{Size: size}), true; more; more = p.Token != "" {
		v, next, err := b.QueryStatement(b.t.Context(), q, p)
		b.check(err)
		p.Token = next

		balances = append(balances, fmt.Sprint("from ", v.Opening, " to ", v.Closing))
		for _, r := range v.Rows {
			rows = append(rows, fmt.Sprint(r.Seq, r.Type, r.Order, r.Delta.Available, r.After.Available, v.Attributes[r.Seq], len(v.Grants[r.Seq])))
		}
	}

	if q.NewestFirst {
		slices.Reverse(rows)
	}
	return append(slices.Compact(balances), rows...)
}

// dayLines is like statementLines for a statement by day.
func (b *books) dayLines(q views.StatementQuery, zone string, size int) []string {
	b.t.Helper()
	location, err := time.LoadLocation(zone)
	b.check(err)

	var balances, days []string
	for p, more := (db.Page{Size: size}), true; more; more = p.Token != "" {
		v, next, err := b.StatementByDay(b.t.Context(), q, location, p)
		b.check(err)
		p.Token = next

		balances = append(balances, fmt.Sprint("from ", v.Opening.Available, " to ", v.Closing.Available))
		for _, d := range v.Days {
			days = append(days, fmt.Sprint(d.Date, " ", d.Closing.Committed-d.Opening.Committed, d.Closing.Reversed-d.Opening.Reversed))
		}
	}

	if q.NewestFirst {
		slices.Reverse(days)
	}
	return append(slices.Compact(balances), days...)
}

func byModel(c ledger.Command, model string) ledger.Command {
	c.Attributes = []ledger.Attribute{{Name: "model", Value: model}}
	return c
}

// useAtRandom writes blocks of several sizes to acme, a few hours apart, and returns their times.
func (b *books) useAtRandom(r *rand.Rand, blocks int) (times []time.Time) {
	n := 0
	for range blocks {
		b.Clock.Advance(oneOf(r, 0, time.Millisecond, 5*time.Hour, 9*time.Hour))
		times = append(times, b.Now())

		var cmds []ledger.Command
		for range oneOf(r, 1, 1, 2, 7) {
			n++
			id, earlier := fmt.Sprint("j", n), fmt.Sprint("j", n-1-r.IntN(9))
			cmds = append(cmds, oneOf(r,
				byModel(job(ledger.OpCharge, id, 1+r.Int64N(9)), "small"), byModel(job(ledger.OpHold, id, 20), "large"),
				job(ledger.OpSettle, earlier, r.Int64N(20)), job(ledger.OpRefund, earlier, 0), job(ledger.OpReclaimCharge, earlier, 0),
				grant(id, 30, 0, day)))
		}
		b.Batch(ledger.BucketID{Budget: budgetID("acme")}, cmds...) // some are rejected
	}
	return times
}

// The oracle is the statement that reads forwards in one page, before anything is archived.
func TestStatementIsTheSameInEitherOrderAndFromTheArchive(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for seed := range uint64(2) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			b, r := newBooks(t), rand.New(rand.NewPCG(seed, 1))
			b.Must(wallet("acme", ledger.Policy{LateCommit: ledger.LateReclaim}), onBudget(ledger.OpFund, "acme", "pack", 10_000))
			times := b.useAtRandom(r, 40)

			// Nothing may be due when the archiver writes its checkpoint, and its cutoff is a whole second.
			b.Clock.Advance(b.Now().Truncate(time.Hour).Add(2 * day).Sub(b.Now()))
			b.Must(job(ledger.OpCharge, "last", 1))
			b.Clock.Advance(time.Hour)
			end := b.Now()

			queries := []views.StatementQuery{{}, {ByCharge: true}, {Cutoff: storetest.Start.Add(-time.Hour)}}
			for i := range 10 {
				from := r.IntN(len(times))
				q := views.StatementQuery{From: times[from], Cutoff: times[from+r.IntN(len(times)-from)], ByCharge: i%2 == 0}
				queries = append(queries, q)
			}

			var rows, days [][]string
			for i := range queries {
				queries[i].Wallet = budgetID("acme")
				rows = append(rows, b.statementLines(queries[i], db.MaxPageSize))
				days = append(days, b.dayLines(queries[i], "Asia/Seoul", 0))
			}

			compare := func(stage string) {
				for i, q := range queries {
					for _, newestFirst := range []bool{false, true} {
						q.NewestFirst, q.WithArchive = newestFirst, true
						size := oneOf(r, 1, 3, 100)
						if got := b.statementLines(q, size); !slices.Equal(got, rows[i]) {
							t.Fatalf("%s, %+v by %d:\n got %q\nwant %q", stage, q, size, got, rows[i])
						}
						if got := b.dayLines(q, "Asia/Seoul", size); !slices.Equal(got, days[i]) {
							t.Fatalf("%s, the days of %+v by %d:\n got %q\nwant %q", stage, q, size, got, days[i])
						}
					}
				}
			}

			compare("in the store")
			for _, at := range []time.Time{times[12], times[27], end.Add(-time.Minute)} {
				b.ArchiveBudget("acme", end.Sub(at.Truncate(time.Second)))
				compare(fmt.Sprint("with ", len(b.files.List()), " files"))
			}
		})
	}
}

func TestStatementByDay(t *testing.T) {
	t.Parallel()
	b := newBooks(t) // noon on 1 March
	b.Must(wallet("acme", ledger.Policy{}), onBudget(ledger.OpFund, "acme", "pack", 100), job(ledger.OpCharge, "a", 30))
	b.Clock.Advance(4 * time.Hour) // 2 March in Seoul
	b.Must(job(ledger.OpCharge, "b", 5))
	b.Clock.Advance(2 * day)
	b.Must(job(ledger.OpRefund, "a", 0), job(ledger.OpHold, "h", 40))

	all := views.StatementQuery{Wallet: budgetID("acme")}
	since1970, afternoon := all, all
	since1970.From = time.Unix(1, 0)
	afternoon.From, afternoon.Cutoff = storetest.Start.Add(time.Hour), storetest.Start.Add(day)

	for _, tc := range []struct {
		q    views.StatementQuery
		zone string
		want []string
	}{
		{all, "UTC", []string{"from 0 to 95", "2026-03-01 35 0", "2026-03-02 0 0", "2026-03-03 0 30"}},
		{since1970, "Asia/Seoul", []string{"from 0 to 95", "2026-03-01 30 0", "2026-03-02 5 0", "2026-03-03 0 0", "2026-03-04 0 30"}},
		{afternoon, "UTC", []string{"from 70 to 65", "2026-03-01 5 0", "2026-03-02 0 0"}},
	} {
		if got := b.dayLines(tc.q, tc.zone, 2); !slices.Equal(got, tc.want) {
			t.Errorf("%+v in %s has %q, want %q", tc.q, tc.zone, got, tc.want)
		}
	}

	// New York's 8 March has 23 hours.
	b.Clock.Advance(150 * day)
	if got := b.dayLines(all, "America/New_York", db.MaxPageSize); len(got) != 1+153 || got[9] != "2026-03-09 0 0" {
		t.Errorf("%d days, of which the ninth is %q", len(got)-1, got[9])
	}
}

// More charges than are looked up one by one.
func TestArchivedChargesKeepTheirAttributes(t *testing.T) {
	t.Parallel()
	const charges = 300
	b := newBooks(t)
	b.Must(wallet("acme", ledger.Policy{}), onBudget(ledger.OpFund, "acme", "pack", 1000))
	b.chargeMany(charges, 100)
	b.Clock.Advance(2 * day)
	q := views.StatementQuery{Wallet: budgetID("acme"), ByCharge: true}
	want := b.statementLines(q, db.MaxPageSize)
	b.ArchiveBudget("acme", day)

	v, _, err := b.QueryStatement(t.Context(), q, db.Page{})
	b.check(err)
	if !v.ArchiveOmitted || len(v.Rows) != 0 || v.From.IsZero() {
		t.Errorf("without the archive, there are %d rows from %s, and omitted is %t", len(v.Rows), v.From, v.ArchiveOmitted)
	}

	q.WithArchive = true
	if got := b.statementLines(q, db.MaxPageSize); len(got) != 2+charges || !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}

	b.files.Lose(b.files.List()[0])
	_, _, err = b.QueryStatement(t.Context(), q, db.Page{})
	wantCode(t, ledger.Gone, err)
}

// chargeMany charges acme 1 at a time, in blocks of the given size.
func (b *books) chargeMany(charges, perBlock int) {
	b.t.Helper()
	for first := 0; first < charges; first += perBlock {
		cmds := make([]ledger.Command, perBlock)
		for i := range cmds {
			cmds[i] = byModel(job(ledger.OpCharge, fmt.Sprintf("j%06d", first+i), 1), "small")
		}

		b.Clock.Advance(time.Second)
		for _, applied := range b.Batch(ledger.BucketID{Budget: budgetID("acme")}, cmds...) {
			b.check(applied.Err)
		}
	}
}
