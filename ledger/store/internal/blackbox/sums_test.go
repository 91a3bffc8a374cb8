package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// fromSums returns a report that the sums must be able to give, and that must equal the replay.
func (b *books) fromSums(q reports.Query) *reports.Summary {
	b.t.Helper()
	summary, err := storetest.CompareSums(b.t.Context(), b.Store.Store, q)
	b.check(err)
	if summary == nil {
		b.t.Fatalf("the sums do not cover %s to %s", q.From, q.Cutoff)
	}
	return summary
}

func (b *books) wantReplay(q reports.Query) {
	b.t.Helper()
	summary, err := b.Reports().FromSums(b.t.Context(), q, reports.Sections{})
	b.check(err)
	if summary != nil {
		b.t.Errorf("the sums answered for %s to %s", q.From, q.Cutoff)
	}
}

// wantLiabilities compares the month, kind, count and closing balance of each row.
func (b *books) wantLiabilities(q reports.Query, want ...string) {
	b.t.Helper()
	var got []string
	for _, r := range b.fromSums(q).Liabilities {
		got = append(got, fmt.Sprint(r.Month, " ", r.Kind, " ", r.Count, r.Closing))
	}
	if !slices.Equal(got, want) {
		b.t.Errorf("the liabilities are %q, want %q", got, want)
	}
}

func (b *books) addCode(wallet string) {
	b.t.Helper()
	b.addCodeWithKey(wallet, "code of "+wallet)
}

func (b *books) addCodeWithKey(wallet, key string) {
	b.t.Helper()
	_, _, err := b.Coupons.Create(b.t.Context(), coupon.Request{Budget: budgetID(wallet), Kind: coupon.GiftCard, Key: key})
	b.check(err)
}

// newSummedBooks has a campaign with three sales and a wallet with 70 of 100 left, all in March.
func newSummedBooks(t *testing.T) *books {
	t.Helper()
	s, files := storetest.New(t), &storetest.Files{}
	b := &books{s.OpenPeer(s.Engine, store.Options{Archive: files}), t, files}
	indexAll(b.Store)
	b.open("B", 2, 1000)
	b.sell("B", "o", 3)
	b.Must(wallet("acme", ledger.Policy{}), goodwill("g", 100), job(ledger.OpCharge, "j", 30))
	b.Clock.Advance(time.Minute)
	indexAll(b.Store)
	return b
}

func TestSumsIncludeWhatTheIndexHasNotSeen(t *testing.T) {
	t.Parallel()
	b := newSummedBooks(t)
	b.Must(job(ledger.OpCharge, "late", 5))
	q := b.query("", "")
	b.wantLiabilities(q, "2026-03 WALLET 1 65")

	// The cutoff is final, also for a wallet that did not exist then.
	b.Must(job(ledger.OpCharge, "same time", 5), wallet("new", ledger.Policy{}), onBudget(ledger.OpFund, "new", "f", 9))
	b.wantLiabilities(q, "2026-03 WALLET 1 65")
}

func TestSumsCountEachWalletOnce(t *testing.T) {
	t.Parallel()
	b := newSummedBooks(t)
	for _, c := range []ledger.Command{
		job(ledger.OpCharge, "rest", 70), goodwill("again", 10), job(ledger.OpCharge, "all", 10),
		wallet("undone", ledger.Policy{}), onBudget(ledger.OpFund, "undone", "f", 9), onBudget(ledger.OpDefund, "undone", "d", 9),
	} {
		b.Must(c)
		b.Clock.Advance(day)
	}
	b.Clock.Advance(40 * day)

	b.wantLiabilities(b.query("2026-03", ""), "2026-03 WALLET 1 0")
	b.wantLiabilities(b.query("2026-03-01", "2026-03-05"), "2026-03 WALLET 2 9")
	b.wantLiabilities(b.query("2026-03-04", "2026-03-04"))
}

// In store format 5, a wallet with a code is a gift card from its creation. The raise leaves its months as they were. In the
// saved store, acme has 70 at the end of March and 50 in April, and has just got its first code.
func TestFirstCodeMovesAWalletsSums(t *testing.T) {
	t.Parallel()
	s, files := openSaved(t, "first-code"), &storetest.Files{}
	b := &books{s.OpenPeer(s.Engine, store.Options{Archive: files}), t, files}
	b.ArchiveBudget("acme", day)

	// The smallest steps take one block each, and the audit accepts each of them.
	slow := db.WithSmallerBatches(t.Context(), 10)
	for range 3 {
		_, _, err := b.Lists.Follow(slow)
		b.check(err)
		b.Audit()
	}
	b.wantLiabilities(b.query("2026-03", ""), "2026-03 GIFT_CARD 1 70", "2026-04 GIFT_CARD 1 50")
	b.Audit()

	b.addCodeWithKey("acme", "second code")
	b.Clock.Advance(time.Minute)
	b.wantLiabilities(b.query("2026-03", ""), "2026-03 GIFT_CARD 1 70", "2026-04 GIFT_CARD 1 50")
	b.Audit()
}

func TestAuditFindsEachDamagedSum(t *testing.T) {
	t.Parallel()
	const cursors, figures = 6, 7
	for _, archived := range []bool{false, true} {
		b := newSummedBooks(t)
		rows := b.Rows(b.Keys.Sums().Uint(cursors).All())
		if archived {
			b.Clock.Advance(40 * day)
			b.ArchiveBudget("acme", day)
			b.ArchiveBudget("B", day)
			indexAll(b.Store)
			rows = nil
		}
		rows = append(rows, b.Rows(b.Keys.Sums().Uint(figures).All())...)
		if len(rows) < 12 {
			t.Fatalf("only %d rows", len(rows))
		}

		for _, row := range rows {
			changed := slices.Clone(row.Value)
			changed[len(changed)-5] ^= 2
			b.Set(row.Key, changed)
			b.wantDamagedSums(row.Key)
			b.Drop(row.Key)
			b.wantDamagedSums(row.Key)
			b.Set(row.Key, row.Value)
		}

		b.Drop(rows[0].Key)
		b.check(b.Lists.DropTotals(t.Context()))
		b.wantReplay(b.query("2026-03", "2026-03"))
		indexAll(b.Store)
		b.wantLiabilities(b.query("2026-03", "2026-03"), "2026-03 WALLET 1 70")
		b.Audit()
	}
}

func (b *books) wantDamagedSums(key []byte) {
	b.t.Helper()
	rep, err := b.Auditor().Audit(b.t.Context(), nil)
	b.check(err)
	if got := storetest.Failures(rep); !strings.Contains(got, "coffer store reindex") {
		b.t.Errorf("with damage to %q, the audit says %q", key, got)
	}
}

func TestAuditFindsACampaignThatTheIndexLacks(t *testing.T) {
	t.Parallel()
	b := newSummedBooks(t)
	entry := b.Keys.Campaigns().Budget(budgetID("B"))
	b.Drop(entry)
	b.wantDamagedSums(entry)

	b.check(b.Lists.DropTotals(t.Context()))
	indexAll(b.Store)
	b.Audit()
}

func TestSumsDeclineWhatTheyCannotKnow(t *testing.T) {
	t.Parallel()
	until := func(cutoff time.Time) reports.Query {
		return reports.Query{Tenant: "t1", Period: report.Period{Cutoff: cutoff, Zone: time.UTC}}
	}

	t.Run("an old millisecond in a busy quarter of an hour", func(t *testing.T) {
		b := newSummedBooks(t)
		b.Clock.Advance(40 * day)
		indexAll(b.Store)
		b.wantReplay(until(storetest.Start.Add(time.Second)))
		b.wantLiabilities(until(storetest.Start.Add(time.Hour)), "2026-03 WALLET 1 70")
	})

	t.Run("a time within a backward step of the clock", func(t *testing.T) {
		b := newSummedBooks(t)
		b.Clock.Advance(5 * time.Hour)
		b.Must(job(ledger.OpCharge, "ahead", 1))
		b.Clock.Advance(-4 * time.Hour)
		b.Must(job(ledger.OpCharge, "back", 2))
		b.Clock.Advance(day)
		b.wantReplay(until(storetest.Start.Add(3 * time.Hour)))
		b.wantLiabilities(until(storetest.Start.Add(6*time.Hour)), "2026-03 WALLET 1 67")
		b.Audit()
	})

	t.Run("a damaged block, until it is repaired", func(t *testing.T) {
		b := newSummedBooks(t)
		b.Must(job(ledger.OpCharge, "damaged", 1))
		block := b.Rows(b.Keys.BlocksAfter(ledger.BucketID{Budget: budgetID("acme")}, 3))[0]
		b.Set(block.Key, []byte("x"))
		indexAll(b.Store)
		b.wantReplay(b.query("", ""))

		b.Set(block.Key, block.Value)
		b.wantLiabilities(b.query("", ""), "2026-03 WALLET 1 69")
	})
}

// A block can reach the sums twice, as when its lost event is restored.
func TestSumsAddABlockOnce(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Must(storetest.Create("B", 1, ledger.Policy{}))
	s.Must(storetest.OnBudget(ledger.OpFund, "B", "fund", 1000))
	indexAll(s)

	blocks := s.Rows(s.Keys.Table(schema.TableBlock).All())
	row := blocks[len(blocks)-1]
	funding, err := s.Keys.ReadBlock(row.Key, row.Value)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Lists.Reindex(t.Context(), funding); err != nil {
		t.Fatal(err)
	}

	s.Audit() // which recomputes the sums
}
