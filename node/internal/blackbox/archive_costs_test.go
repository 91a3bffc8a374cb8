package blackbox

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// meter holds and settles calls with three attributes. Every second one is for the team of wallet 0.
func (m *mall) meter(calls, wallets int) {
	command := func(op ledger.Op, i int) ledger.Command {
		team := i % 2 * (1 + i/2%(wallets-1))
		key := ledger.ChargeKey("t1", fmt.Sprintf("%036x", uint64(i)*0x9e3779b97f4a7c15))
		if op == ledger.OpSettle {
			return ledger.Command{Op: op, Key: key, Amount: 1}
		}

		c := storetest.Reserve(walletNumber(team), "", 2)
		c.Op, c.Key = op, key
		c.Attributes = []ledger.Attribute{
			{Name: "member", Value: fmt.Sprint("m-", i/2%20)}, {Name: "model", Value: fmt.Sprint("model-", i%3)}, {Name: "team", Value: walletNumber(team)},
		}
		return c
	}

	m.Must(storetest.OnBudget(ledger.OpFund, walletNumber(0), "large", 1<<30))
	for from := 0; from < calls; from += 200 {
		m.each(from, from+200, func(i int) ledger.Command { return command(ledger.OpHold, i) })
		m.each(from, from+200, func(i int) ledger.Command { return command(ledger.OpSettle, i) })
	}
}

func TestCostOfArchivingACall(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const calls, wallets = 2400, 200
	m := newMall(t, storetest.New(t), 100)
	m.openWallets(0, wallets)
	m.overspend(1) // so that the store has hints
	m.meter(calls, wallets)
	m.age(pastRetention)

	before := m.counter.Counts()
	m.check(m.scanner.Pass(t.Context()))
	used := m.counter.Counts().Sub(before)

	m.expect("the archived calls", m.scanner.Status().Orders, calls+1)
	m.expect("the hints of stored rows", len(m.Rows(kv.Range{Begin: m.Keys.Hints(0), End: m.Keys.FileHints(0)})), 0)
	for _, cost := range []struct {
		name    string
		total   int64
		allowed float64
	}{{"commits", used.Commits, 0.1}, {"reads", used.Reads(), 6}, {"writes", used.Writes(), 9}} {
		each := float64(cost.total) / calls
		t.Logf("%.2f %s", each, cost.name)
		if each > cost.allowed {
			t.Errorf("archiving a call takes %.2f %s, want at most %v", each, cost.name, cost.allowed)
		}
	}
}

func TestArchiveDeletesEmptyCounters(t *testing.T) {
	t.Parallel()
	m := newMall(t, storetest.New(t), 2)
	m.limitedCampaign(1)
	for customer := range 3 {
		id := fmt.Sprint("abandoned-", customer)
		m.Must(limitedCoupon(id, customer), storetest.On(ledger.OpRelease, id, "", 0))
	}
	m.Must(limitedCoupon("paid", 1), storetest.On(ledger.OpCommit, "paid", "p", 0))
	m.age(pastRetention)

	// Customer 2 returns after the archiver has read the counter as zero.
	returned := false
	m.check(m.passOn(t.Context(), func(committing bool) error {
		if committing && !returned && slices.Contains(m.unfinishedFiles(), schema.ArchiveCut) {
			returned = true
			m.Must(limitedCoupon("back", 2))
		}
		return nil
	}))

	m.expect("the counters", m.counters(), "map[c-1:1 c-2:1]")
	m.Must(limitedCoupon("again", 0))
	m.Refused(ledger.LimitReachedCode, limitedCoupon("twice", 2))
}

// A plan that another file has overtaken would fail at its cut for ever.
func TestOvertakenPlanDoesNotStart(t *testing.T) {
	t.Parallel()
	m := newMall(t, storetest.New(t), 2)
	m.age(pastRetention)
	stale, err := m.Archiver().Plan(t.Context(), storetest.Budget("spring"), m.Now(), false)
	m.check(err)

	m.archiveAfter(0)
	if _, err := m.Archiver().Start(t.Context(), stale); !errors.Is(err, archiver.ErrBusy) {
		t.Errorf("the start of the plan returns %v, want ErrBusy", err)
	}
}

func TestArchiveLagRisesWhileDeletionIsPaused(t *testing.T) {
	t.Parallel()
	if testengine.Name() != "embedded" {
		t.Skip("it needs fake time")
	}

	synctest.Test(t, func(t *testing.T) {
		m := newMall(t, storetest.New(t), 2)

		// Parquet's pooled compressors must not pass between fake and real time, so the files stay in memory.
		m.Store = m.base.OpenPeer(m.counter, store.Options{Archive: &storetest.Files{}})
		m.configure(2, false)

		m.age(pastRetention)
		m.Set(m.Keys.ArchivePause(1), schema.EncodePause(m.Now().Add(time.Hour)))

		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- m.scanner.Run(ctx) }()

		time.Sleep(330 * time.Second)
		m.expect("the lag during an audit", m.scanner.Status().Lag, "5m30s")

		stop()
		m.check(<-ended)
		ctx, stop = context.WithCancel(t.Context())
		go func() { ended <- m.scanner.Run(ctx) }()

		time.Sleep(30 * time.Second)
		m.expect("the lag after partitions have moved", m.scanner.Status().Lag, "6m0s")

		m.Drop(m.Keys.ArchivePause(1))
		time.Sleep(time.Minute)
		m.expect("the lag after it", m.scanner.Status().Lag.Round(10*time.Second), "30s")

		stop()
		m.check(<-ended)
		m.expect("the lag of a node that does not archive", m.scanner.Status().Lag, "0s")
	})
}

func TestFillingAFileIsNoLag(t *testing.T) {
	t.Parallel()
	testengine.OnlyEmbedded(t, "it needs fake time")

	synctest.Test(t, func(t *testing.T) {
		m := newMall(t, storetest.New(t), 2)
		m.Store = m.base.OpenPeer(m.counter, store.Options{Archive: &storetest.Files{}})
		m.configure(2, false)
		m.archiveInSteps(m.sellInSteps(4, 3*time.Hour, 2, 4), 3*time.Hour)

		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- m.scanner.Run(ctx) }()

		time.Sleep(330 * time.Second)
		m.expect("the files", m.scanner.Status().Files, 1)
		m.expect("the lag", m.scanner.Status().Lag.Round(10*time.Second), "30s")

		stop()
		m.check(<-ended)
	})
}

// searchedFiles counts the searches for orders in its files.
type searchedFiles struct {
	archive.Files
	searches *int
}

type searchedFile struct {
	archive.File
	searches *int
}

func (f searchedFiles) Open(ctx context.Context, name string) (archive.File, error) {
	file, err := f.Files.Open(ctx, name)
	return searchedFile{file, f.searches}, err
}

func (f searchedFile) Orders(ctx context.Context, prefix []byte) iter.Seq2[*archive.Order, error] {
	*f.searches++
	return f.File.Orders(ctx, prefix)
}

func TestStatementReadsASmallFileOnce(t *testing.T) {
	t.Parallel()
	m := newMall(t, storetest.New(t), 2)
	m.openWallets(0, 11)
	m.meter(200, 11)
	m.archiveAfter(pastRetention)

	searches := 0
	reader := m.OpenPeer(m.Engine, store.Options{Archive: searchedFiles{m.files, &searches}})
	query := views.StatementQuery{Wallet: storetest.Budget(walletNumber(1)), ByCharge: true, WithArchive: true}
	statement, _, err := reader.QueryStatement(t.Context(), query, db.Page{})
	m.check(err)

	m.expect("the rows of a grant and ten calls", len(statement.Rows), 11)
	m.expect("the searches", searches, 1)
}
