package blackbox

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/scan"
)

// pastFilling is longer than wallets wait for their next file.
const pastFilling = 25 * time.Hour

// With the default minimum, wallets of a few entries leave together, and everything reads as before.
func TestWalletsShareAFile(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const wallets, checkouts = 600, 400
	m, ctx := newMall(t, storetest.New(t), scan.DefaultArchiveConfig().MinEntries), t.Context()
	m.openWallets(0, wallets)
	opened, empty := m.Now(), m.bytesByTable()
	m.checkOut(0, checkouts)
	before := m.history(opened, opened.Add(time.Second))

	m.age(pastRetention)
	forecast, err := m.scanner.Forecast(ctx)
	m.check(err)
	m.expect("the planned entries of wallets", forecast.Plans[1].Entries(), 2*wallets+3*checkouts)

	m.archiveAfter(0)
	m.expect("the files", m.contents(), "spring 400 orders, (600 wallets) 400 orders")
	m.expect("the stored blocks", len(m.Rows(m.Keys.Table(schema.TableBlock).All())), 2) // a CHECKPOINT for each file
	m.Audit()

	left := 0
	for table, size := range m.bytesByTable() {
		if table != schema.TableExpiry { // which its scanner empties
			left += max(0, size-empty[table])
		}
	}
	if left >= 500*checkouts {
		t.Errorf("a checkout leaves %d bytes: %v, before %v", left/checkouts, m.bytesByTable(), empty)
	}

	m.files.opens.Store(0)
	m.expect("the history", m.history(opened, opened.Add(time.Second)), before)
	if opens := m.files.opens.Load(); opens > 12 {
		t.Errorf("reading %d wallets opens %d files", wallets, opens)
	}

	ex, err := m.files.Explain(ctx, "t1", "o-399")
	m.check(err)
	last := ex.Timeline[len(ex.Timeline)-1].Entry
	m.expect("the last entry of an order", []any{last.Bucket.Budget, last.After.Available}, []any{walletNumber(399), 979})
}

// Release 0.4.0 never archived a small wallet, and an upgrade alone does not change that.
func TestUpgradedStoreKeepsSmallWallets(t *testing.T) {
	t.Parallel()
	const minEntries = 20

	// The store has 30 wallets, two of which have paid an order.
	m := newMall(t, openSaved(t, "format4-small-wallets"), minEntries)
	m.archiveAfter(pastRetention)
	m.expect("the archived ledgers", len(m.Rows(m.Keys.BeginPrefix().All())), 0)

	m.configure(minEntries, true)
	m.archiveAfter(0)
	m.expect("the files", m.contents(), "(30 wallets) 2 orders")
	m.Audit()
}

func TestSettingKeepsSmallWallets(t *testing.T) {
	t.Parallel()
	const minEntries = 20
	m := newMall(t, storetest.New(t), minEntries)
	m.openWallets(0, 30)
	m.checkOut(0, 2)

	m.configure(minEntries, false, func(c *scan.ArchiveConfig) { c.KeepSmallWallets = true })
	m.archiveAfter(pastRetention)
	m.expect("the archived ledgers", len(m.Rows(m.Keys.BeginPrefix().All())), 0)

	m.configure(minEntries, false)
	m.archiveAfter(0)
	m.expect("the files", m.contents(), "(30 wallets) 2 orders")
	m.Audit()
}

// A wallet's chain runs from its own file of format 4 through shared files.
func TestWalletChainsCrossFiles(t *testing.T) {
	t.Parallel()
	m := openMall(t, loadSaved(t, "format4-archived-wallets"), 2)
	copySavedArchive(t, "format4-archived-wallets", m.dir)
	m.RaiseFormat()
	m.expect("the files of format 4", m.contents(), "spring 0 orders, w-0000000 0 orders, w-0000001 0 orders")
	m.expect("the queue of format 4", len(m.Rows(m.Keys.ArchiveQueue().All())), 0)

	m.configure(2, true)
	for i := range 2 {
		m.checkOut(i, i+1)
		now := m.Now()
		before := m.history(time.Time{}, now)
		m.archiveAfter(pastRetention)
		m.expect("the history", m.history(time.Time{}, now), before)
		m.Audit()
	}
	m.expect("the shared files", strings.Count(m.contents(), "(2 wallets) 1 orders"), 2)

	replay, err := m.Auditor().VerifyChain(t.Context(), storetest.Budget(walletNumber(1)))
	m.check(err)
	m.expect("the problem of a chain", replay.Buckets[0].Problem+replay.Buckets[0].Missing, "")

	m.check(os.Remove(filepath.Join(m.dir, "t1/wallets/00000005-1.parquet")))
	results, err := m.files.CheckAll(t.Context(), func(string) {})
	m.check(err)
	if fault := results[len(results)-1].Fault; !strings.Contains(fmt.Sprint(fault), "preceding entry is missing") {
		t.Errorf("without its predecessor, a file has the fault %v", fault)
	}
}

func TestIdleArchiveIsFlat(t *testing.T) {
	long.Test(t)
	t.Parallel()
	idle := func(wallets int) (reads []int64) {
		m := newMall(t, storetest.New(t), 2)
		m.openWallets(0, wallets)
		m.checkOut(0, wallets)
		for _, age := range []time.Duration{time.Hour, pastRetention} {
			m.archiveAfter(age)
			reads = append(reads, m.reads(func() {
				m.check(m.scanner.Pass(t.Context()))
				m.check(lastError(m.scanner.Forecast(t.Context())))
			}))
		}
		return reads
	}
	if few, many := idle(100), idle(300); !slices.Equal(few, many) {
		t.Errorf("a pass and a plan take %v reads with 100 wallets, and %v with 300", few, many)
	}
}

// An archived wallet costs nothing however much time passes, until it has an entry or a rejection again.
func TestArchivedWalletsRestAndWake(t *testing.T) {
	t.Parallel()
	m := newMall(t, storetest.New(t), 2)
	m.openWallets(0, 5)
	m.archiveAfter(pastRetention)
	m.expect("the queued wallets", len(m.Rows(m.Keys.ArchiveQueue().All())), 1) // which has the CHECKPOINT

	m.overspend(2)
	m.checkOut(3, 4)
	m.expect("the queued wallets after a checkout", len(m.Rows(m.Keys.ArchiveQueue().All())), 2)
	m.archiveAfter(pastRetention)
	m.expect("the stored orders", m.Audit().Reservations, 0)
}

// Each wallet has its own retention, and one that cannot leave does not hold the others back.
func TestWalletsLeaveIndependently(t *testing.T) {
	t.Parallel()
	m := newMall(t, storetest.New(t), 2)
	m.openWallets(0, 6)
	for i, retention := range []time.Duration{time.Hour, 3 * pastRetention} {
		c := storetest.OnBudget(ledger.OpUpdate, walletNumber(i), fmt.Sprint("keep-", i), 0)
		c.Changes, c.Policy.Retention = ledger.ChangeRetention, retention
		m.Must(c)
	}
	m.Must(storetest.OnBudget(ledger.OpClose, walletNumber(2), "close", 0))
	m.each(0, 1000, func(i int) ledger.Command {
		return storetest.OnBudget(ledger.OpFund, walletNumber(3), fmt.Sprint("many-", i), 1)
	})
	m.overspend(4)

	m.archiveAfter(2 * time.Hour)
	m.expect("the files after two hours", m.contents(), "(1 wallet) 0 orders")

	damaged := m.Rows(m.Keys.BlocksAfter(ledger.BucketID{Budget: storetest.Budget(walletNumber(5))}, 1))[0]
	m.Set(damaged.Key, bytes.ReplaceAll(damaged.Value, []byte("f-5"), []byte("F-5")))
	m.age(pastRetention)
	if err := m.scanner.Pass(t.Context()); !schema.IsCorrupt(err) {
		t.Errorf("a pass over a damaged wallet returns %v", err)
	}

	m.Set(damaged.Key, damaged.Value)
	m.archiveAfter(pastFilling)
	m.expect("the files", m.contents(), "spring 0 orders, w-0000003 0 orders, (1 wallet) 0 orders, (2 wallets) 1 orders, (1 wallet) 0 orders")
	m.expect("the queued wallets", m.queued(), "[w-0000000 1h0m0s w-0000001 28872h0m0s w-0000002 0s w-0000003 0s w-0000005 0s]") // all with a stored entry
	m.Audit()
}

// An order that had to stay follows its entries later, although its wallet has no new ones.
func TestLateOrdersOfIdleWallets(t *testing.T) {
	t.Parallel()
	m := newMall(t, storetest.New(t), 2)
	m.openWallets(0, 2)
	m.checkOut(0, 2)
	unreadable := func(i int) schema.Key { return m.Keys.FactsOf("t1", fmt.Sprint("o-", i)).Str("?") }
	for i := range 2 {
		m.Set(unreadable(i), []byte("?"))
	}
	m.archiveAfter(pastRetention)

	for i := range 2 {
		m.Drop(unreadable(i))
	}
	m.archiveAfter(pastFilling)
	m.archiveAfter(2 * time.Hour)
	m.expect("the files", m.contents(), "spring 0 orders, (2 wallets) 0 orders, (0 wallets) 2 orders")
	m.expect("the archived order", m.orders(reports.Query{Budget: storetest.Budget(walletNumber(1))}), "[o-1/credit COMMITTED]")
	m.expect("the marks", len(m.Rows(m.Keys.LateOrders(storetest.Budget(walletNumber(1))).All())), 0)
	m.Audit()
}

func TestAuditFindsALostLinkToASharedFile(t *testing.T) {
	t.Parallel()
	m := newMall(t, storetest.New(t), 2)
	m.openWallets(0, 2)
	m.archiveAfter(pastRetention)
	m.Drop(m.Keys.ArchivedUpTo(ledger.BucketID{Budget: storetest.Budget(walletNumber(1))}, 2))

	rep, err := m.Auditor().Audit(t.Context(), nil)
	m.check(err)
	for _, want := range []string{"has 2 wallets, but 1 refer to it", "no archive file ends there"} {
		if got := storetest.Failures(rep); !strings.Contains(got, want) {
			t.Errorf("the audit says %q, want %q", got, want)
		}
	}
}

// The scanner dies at each commit in turn. It cuts two wallets at a time, so it also dies between wallets.
func TestKilledWhileArchivingWallets(t *testing.T) {
	long.Test(t)
	t.Parallel()
	commits := int64(0)
	for died := true; died; {
		commits, died = commits+1, false
		t.Run(fmt.Sprint(commits), func(t *testing.T) {
			m := newMall(t, storetest.New(t), 8)
			m.openWallets(0, 5)
			m.checkOut(1, 2)
			now := m.Now()
			before := m.history(time.Time{}, now)
			m.age(pastRetention)
			m.check(m.Archiver().Trim(t.Context(), m.Now(), archiver.Followers{}))

			engine := &mortalEngine{Store: m.Engine}
			engine.commits.Store(commits)
			died = shareFile(m.OpenPeer(engine, store.Options{Archive: m.files}), now) != nil
			m.expect("the history after the death", m.history(time.Time{}, now), before)
			m.Audit()

			m.archiveAfter(time.Minute)
			m.expect("the files", m.contents(), "(5 wallets) 1 orders")
			m.expect("the history", m.history(time.Time{}, now), before)
			m.expect("the archived orders", m.Audit().Reservations, 1)
		})
	}
	if commits < 10 {
		t.Errorf("archiving took only %d commits", commits-1)
	}
}

// shareFile takes the steps of one shared file in small transactions.
func shareFile(s *storetest.Store, before time.Time) error {
	ctx, a := db.WithSmallerBatches(context.Background(), 7), s.Archiver()
	unthrottled := func(context.Context, int) error { return nil }
	p, _, err := a.PlanWallets(ctx, schema.QueuedWallet{ID: storetest.Budget("")}, before, 1, unthrottled)
	if err != nil {
		return err
	}

	f, err := a.Start(ctx, p)
	if err == nil {
		err = a.Write(ctx, f, unthrottled)
	}
	if err == nil {
		err = s.Do(ledger.Checkpoint(f.Budget, f.Number, f.Name(), f.Digest)).Err
	}
	if err == nil {
		err = a.Cut(ctx, f)
	}
	if err == nil {
		err = a.Clear(ctx, f, unthrottled)
	}
	return err
}
