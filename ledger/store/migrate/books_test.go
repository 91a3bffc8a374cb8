package migrate_test

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

const day = 24 * time.Hour

// holdStory is a wallet with 10.00 bought that has opened a hold in format 4, on March 1. Five stores have all stories:
//
//	format-4    as it was then
//	open-in-9   raised to format 9, where each wallet got a top-up, which opened its books
//	open-in-6   raised to format 6 for the top-ups, and then to 9
//	ended-in-9  raised to format 9, where the holds ended before the top-ups; saved on April 10
//	ended-in-6  the same in format 6, and then raised to 9
type holdStory struct {
	name string
	// free credits pay first, and spent is 0 for a release.
	free, held, spent int64
	// deferred is what remains of the 10.00.
	deferred int64
}

// topUp is the amount of a top-up.
const topUp = 50

var holdStories = func() (all []holdStory) {
	for _, s := range []holdStory{
		{"free-settled", 400, 300, 300, 1000},
		{"free-released", 400, 300, 0, 1000},
		{"mixed-settled", 400, 600, 600, 800},
		{"mixed-part", 400, 600, 500, 900},
		{"overdraft-released", 0, 1300, 0, 1000},
		{"overdraft-settled", 0, 1300, 1300, 0},
	} {
		charge, order := s, s
		charge.name, order.name = "charge-"+s.name, "order-"+s.name
		all = append(all, charge, order)
	}
	return all
}()

func (s holdStory) isOrder() bool { return strings.HasPrefix(s.name, "order") }

func (s holdStory) hold() ledger.Command {
	c := storetest.Reserve(s.name, s.name, s.held)
	c.Op, c.Key.Benefit = ledger.OpHold, ledger.ChargeBenefit
	if s.isOrder() {
		c.Op, c.Key.Benefit, c.Wallet = ledger.OpReserve, "gift", true
	}
	return c
}

func (s holdStory) fund(id string, amount int64) ledger.Command {
	return storetest.OnBudget(ledger.OpFund, s.name, s.name+"-"+id, amount)
}

// beginStories does in a new store what the saved ones have done in format 4.
func beginStories(st *storetest.Store) {
	for _, s := range holdStories {
		create := storetest.Create(s.name, 1, ledger.Policy{Overdraft: 500, DebtCap: 500})
		create.Kind = ledger.KindWallet
		st.Must(create, s.fund("bought", 1000))

		if s.free > 0 {
			trial := s.fund("trial", s.free)
			trial.TTL, trial.Terms = 300*day, &ledger.Terms{Free: true}
			st.Must(trial)
		}
		st.Must(s.hold())
	}
}

func endHolds(st *storetest.Store) {
	for _, s := range holdStories {
		c := ledger.Command{Op: ledger.OpSettle, Key: s.hold().Key, Amount: s.spent}
		switch {
		case s.spent == 0:
			c.Op = ledger.OpRelease
		case s.isOrder():
			c.Op = ledger.OpCommit
		}
		st.Must(c)
	}
}

func topUpAll(st *storetest.Store) { fundAll(st, "top-up", topUp) }

// repayAll gives each wallet more than it owes.
func repayAll(st *storetest.Store) { fundAll(st, "repayment", 400) }

func fundAll(st *storetest.Store, id string, amount int64) {
	for _, s := range holdStories {
		st.Must(s.fund(id, amount))
	}
}

// query selects the time from a month's start up to now, and moves the clock past that.
func query(st *storetest.Store, month time.Month) reports.Query {
	period := report.Period{From: time.Date(2026, month, 1, 0, 0, 0, 0, time.UTC), Cutoff: st.Now(), Zone: time.UTC}
	st.Clock.Advance(2 * time.Second)
	return reports.Query{Tenant: storetest.Budget("").Tenant, Period: period}
}

func revenue(st *storetest.Store, q reports.Query) []report.Revenue {
	st.Helper()
	earnings, err := st.Reports().Earnings(context.Background(), q, false)
	if err != nil {
		st.Fatal(storetest.Causes(err))
	}
	return earnings.Revenue
}

// figures sums up a wallet's revenue over all months.
type figures struct{ arrived, revenue, redeemed, discount, closing int64 }

func figuresOf(st *storetest.Store, wallet string, q reports.Query) (f figures) {
	st.Helper()
	q.Budget = storetest.Budget(wallet)
	for _, month := range revenue(st, q) {
		f.arrived += month.Sold + month.Imported
		f.revenue += month.Revenue
		f.redeemed += month.Redeemed
		f.discount += month.Discount
		f.closing = month.Closing
	}
	return f
}

// follow brings the sums of reports up to date, with which the audit compares the books.
func follow(st *storetest.Store) {
	st.Helper()
	for more := true; more; {
		var err error
		if _, more, err = st.Lists.Follow(context.Background()); err != nil {
			st.Fatal(storetest.Causes(err))
		}
	}
}

func auditWithReports(st *storetest.Store) {
	st.Helper()
	st.Audit() // while the sums lag behind
	follow(st)
	st.Audit()

	if _, err := storetest.CompareSums(context.Background(), st.Store, query(st, time.March)); err != nil {
		st.Fatal(err)
	}
}

type action = func(*storetest.Store)

var raise = (*storetest.Store).RaiseFormat

// restore puts the store into standby.
func restore(st *storetest.Store) {
	if _, _, err := st.Cluster.NextIncarnation(context.Background()); err != nil {
		st.Fatal(err)
	}
}

// raiseOnly leaves the steps that follow the raise to a later RaiseFormat.
func raiseOnly(st *storetest.Store) {
	if _, err := st.Cluster.RaiseFormat(context.Background()); err != nil {
		st.Fatal(err)
	}
}

// Wherever a hold from format 4 has ended, reports have the figures of a new store with the same commands.
func TestOldHoldsAreBookedAsNewOnes(t *testing.T) {
	t.Parallel()
	endFirst, topUpFirst := []action{endHolds, topUpAll}, []action{topUpAll, endHolds}

	for name, tc := range map[string]struct {
		saved      string
		old, fresh []action
		// closingOnly is set if format 6, which kept no books, has run a part of the story.
		closingOnly bool
	}{
		"raised at once":             {saved: "format-4", old: []action{raise, endHolds, topUpAll}, fresh: endFirst},
		"repaid while held":          {saved: "format-4", old: []action{raise, topUpAll, endHolds}, fresh: topUpFirst},
		"topped up before the steps": {saved: "format-4", old: []action{endHolds, topUpAll, auditWithReports, raise}, fresh: endFirst},
		"ended before the steps":     {saved: "format-4", old: []action{raiseOnly, endHolds, auditWithReports, raise, topUpAll}, fresh: endFirst},
		"open in 0.9.0":              {saved: "open-in-9", old: []action{raise, auditWithReports, endHolds}, fresh: topUpFirst},
		"ended in 0.9.0":             {saved: "ended-in-9", old: []action{raise}, fresh: endFirst},
		"ended in 0.9.0, restored":   {saved: "ended-in-9", old: []action{restore, raise}, fresh: endFirst},
		"open in format 6":           {saved: "open-in-6", old: []action{raise, auditWithReports, endHolds}, fresh: topUpFirst, closingOnly: true},
		"from format 6, ended first": {saved: "open-in-6", old: []action{endHolds, raise}, fresh: topUpFirst, closingOnly: true},
		"ended in format 6":          {saved: "ended-in-6", old: []action{raise}, fresh: endFirst, closingOnly: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			old, fresh := storetest.LoadSaved(t, savedWallets(t, tc.saved)), storetest.New(t)
			auditWithReports(old)
			beginStories(fresh)

			compare := func(when string) {
				auditWithReports(old)
				oldQuery, freshQuery := query(old, time.March), query(fresh, time.March)

				for _, s := range holdStories {
					got, want := figuresOf(old, s.name, oldQuery), figuresOf(fresh, s.name, freshQuery)
					if tc.closingOnly {
						got, want = figures{closing: got.closing}, figures{closing: want.closing}
					}

					// The top-up has repaid some of the overdraft before the books knew that it was an order's.
					if tc.saved == "open-in-9" && s.name == "order-overdraft-settled" {
						want.revenue, want.redeemed = want.revenue+topUp, want.redeemed-topUp
					}
					if got != want {
						t.Errorf("%s, %s has %+v, want %+v", when, s.name, got, want)
					}
				}
			}

			for _, act := range tc.old {
				act(old)
			}
			for _, act := range tc.fresh {
				act(fresh)
			}
			compare("after the holds")

			repayAll(old)
			repayAll(fresh)
			compare("after the repayment")
		})
	}
}

func TestOldHoldsDeferWhatWasBought(t *testing.T) {
	t.Parallel()
	st := storetest.LoadSaved(t, savedWallets(t, "format-4"))
	wantDeferred := func(when string, want func(holdStory) int64) {
		q := query(st, time.March)
		for _, s := range holdStories {
			if got := figuresOf(st, s.name, q).closing; got != want(s) {
				t.Errorf("%s, reports defer %d for %s, want %d", when, got, s.name, want(s))
			}
		}
	}

	st.RaiseFormat()
	wantDeferred("during the holds", func(holdStory) int64 { return 1000 })
	for _, s := range holdStories {
		// Only an order's overdraft needs books at once.
		wallet, needsNote := walletRow(st, s.name), s.isOrder() && s.free == 0
		if hasNote := wallet.Seq > wallet.Wallet.Conversion.Seq; hasNote != needsNote {
			t.Errorf("%s has a note: %v, want %v", s.name, hasNote, needsNote)
		}
	}

	endHolds(st)
	wantDeferred("after the holds", func(s holdStory) int64 { return s.deferred })
	for _, s := range holdStories {
		if held := walletRow(st, s.name).Wallet.Held; held != (ledger.HeldCredits{}) {
			t.Errorf("%s still holds %+v", s.name, held)
		}
	}
}

// Release 0.9.0 has earned 3.00 of free credits in March. April takes them back.
func TestRestatingLeavesClosedMonths(t *testing.T) {
	t.Parallel()
	st := storetest.LoadSaved(t, savedWallets(t, "ended-in-9"))
	march := query(st, time.March)
	march.Cutoff = time.Date(2026, time.April, 1, 0, 0, 0, 0, time.UTC).Add(-time.Millisecond)
	closed, blocks := revenue(st, march), st.Rows(st.Keys.Table(schema.TableBlock).All())

	st.RaiseFormat()
	follow(st)
	if got := revenue(st, march); !reflect.DeepEqual(got, closed) {
		t.Errorf("March has %+v, want %+v", got, closed)
	}
	stored := st.Rows(st.Keys.Table(schema.TableBlock).All())
	for _, block := range blocks {
		if !slices.ContainsFunc(stored, func(row kv.KeyValue) bool { return reflect.DeepEqual(row, block) }) {
			t.Errorf("block %q has changed", block.Key)
		}
	}

	april := query(st, time.April)
	april.Budget = storetest.Budget("charge-free-settled")
	total := revenue(st, april)[0]
	if got, want := [3]int64{total.Opening, total.Revenue, total.Closing}, [3]int64{700 + topUp, -300, 1000 + topUp}; got != want {
		t.Errorf("April's opening, revenue and closing are %d, want %d", got, want)
	}

	var parts []report.Revenue
	err := st.Reports().RevenueByWallet(t.Context(), april, func(_ ledger.BudgetID, part *report.Revenue) error {
		parts = append(parts, *part)
		return nil
	})
	total.Ended, total.EndedKnown = 0, false
	if err != nil || !reflect.DeepEqual(parts, []report.Revenue{total}) {
		t.Errorf("the wallet's own rows are %+v, want %+v: %v", parts, total, err)
	}
}

// The step for books finds a wallet's old blocks and holds in the archive, and waits if a file is missing.
func TestRestatingReadsTheArchive(t *testing.T) {
	t.Parallel()
	const wallet = "order-free-settled"
	files, loaded := &storetest.Files{}, storetest.LoadSaved(t, savedWallets(t, "ended-in-9"))
	st := loaded.OpenPeer(loaded.Engine, store.Options{Archive: files})
	st.ArchiveBudget(wallet, day)
	raiseOnly(st)

	putBack := files.Lose(files.List()[0])
	storetest.WantCode(t, ledger.Gone, st.Migration.Run(t.Context(), schema.MaxFormat, nil))
	putBack()
	if err := st.Migration.Run(t.Context(), schema.MaxFormat, nil); err != nil {
		t.Fatal(storetest.Causes(err))
	}

	auditWithReports(st)
	want := figures{arrived: 1000 + topUp, discount: 300, closing: 1000 + topUp}
	if got := figuresOf(st, wallet, query(st, time.March)); got != want {
		t.Errorf("the wallet has %+v, want %+v", got, want)
	}
}

func TestAuditComparesReportsWithBooks(t *testing.T) {
	t.Parallel()
	st := storetest.LoadSaved(t, savedWallets(t, "ended-in-9"))
	raiseOnly(st)
	st.Set(st.Keys.MigrationCursor(schema.MigrationOfBooks), nil) // as if the step were done

	rep, err := st.Auditor().Audit(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"12 problems", "reports defer 750 for wallet charge-free-settled of tenant t1, but its books defer 1050"} {
		if got := storetest.Failures(rep); !strings.Contains(got, want) {
			t.Errorf("the audit finds %q, want %q", got, want)
		}
	}
}

// The steps change nothing if they start again.
func TestStepsForWalletsAreRepeatable(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"format-4", "open-in-6", "open-in-9", "ended-in-9"} {
		st := storetest.LoadSaved(t, savedWallets(t, name))
		st.RaiseFormat()
		want := st.Saved().Rows

		st.Clock.Advance(time.Minute)
		st.Tamper(func(tx kv.Tx) {
			for _, step := range []string{"wallets", "holds", schema.MigrationOfBooks} {
				tx.Clear(st.Keys.MigrationCursor(step))
			}
		})
		st.RaiseFormat()
		if !reflect.DeepEqual(st.Saved().Rows, want) {
			t.Errorf("the second run has changed the rows of %s", name)
		}
	}
}

func TestKilledMigrationOfWalletsResumes(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"format-4", "open-in-6", "open-in-9", "ended-in-9"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			resumesAfterEachCommit(t, savedWallets(t, name))
		})
	}
}
