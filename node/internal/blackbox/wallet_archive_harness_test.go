package blackbox

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	"github.com/coffer-ledger/coffer/node/blobstore"
	"github.com/coffer-ledger/coffer/node/scan"
	"github.com/coffer-ledger/coffer/shard/executors"
)

// pastRetention is longer than the default retention.
const pastRetention = 401 * 24 * time.Hour

// countedFiles counts how often files are opened.
type countedFiles struct {
	*blobstore.Files
	opens atomic.Int64
}

func (f *countedFiles) Open(ctx context.Context, name string) (archive.File, error) {
	f.opens.Add(1)
	return f.Files.Open(ctx, name)
}

// mall is a store with one campaign, many wallets and an archive. Customer c-N has wallet w-N and order o-N.
type mall struct {
	*storetest.Store
	t       *testing.T
	base    *storetest.Store
	counter *kvtest.Counter
	dir     string
	files   *countedFiles
	exec    scan.Executor
	scanner *scan.Archive
}

func newMall(t *testing.T, base *storetest.Store, minEntries int) *mall {
	t.Helper()
	m := openMall(t, base, minEntries)
	m.follow()
	m.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 1<<40))
	return m
}

// openMall is like newMall, and leaves the store as it is.
func openMall(t *testing.T, base *storetest.Store, minEntries int) *mall {
	t.Helper()
	m := &mall{t: t, base: base, counter: kvtest.Counting(base.Engine), dir: t.TempDir()}
	location, _ := blobstore.New(m.dir, nil)
	m.files = &countedFiles{Files: location}
	m.Store = base.OpenPeer(m.counter, store.Options{Archive: m.files})

	chain, err := executors.New(executors.DefaultConfig(), m.Store.Store, zerolog.Nop())
	m.check(err)
	t.Cleanup(func() { _ = chain.Shard.Drain(context.Background()) })
	m.exec = chain.Orders

	m.configure(minEntries, false)
	return m
}

func (m *mall) configure(minEntries int, smallWallets bool, changes ...func(*scan.ArchiveConfig)) {
	cfg := scan.DefaultArchiveConfig()
	cfg.MinEntries, cfg.SmallWallets = minEntries, smallWallets
	for _, change := range changes {
		change(&cfg)
	}

	scanner, err := scan.NewArchive(cfg, 0, archiver.Followers{Lists: true}, m.Archiver(), storeExecutor{m.Store}, zerolog.Nop())
	m.check(err)
	m.scanner = scanner
}

func (m *mall) check(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(storetest.Causes(err))
	}
}

func walletNumber(i int) string { return fmt.Sprintf("w-%07d", i) }

func customerNumber(i int) ledger.Attribute {
	return ledger.Attribute{Name: "customer", Value: fmt.Sprint("c-", i)}
}

// each sends a command for every number in [from, to).
func (m *mall) each(from, to int, command func(i int) ledger.Command) {
	m.t.Helper()
	for ; from < to; from += 200 {
		var batch []ledger.Command
		for i := from; i < min(to, from+200); i++ {
			batch = append(batch, command(i))
		}
		for _, reply := range m.exec.DoAll(m.t.Context(), batch) {
			m.check(reply.Err)
		}
	}
	m.Clock.Advance(time.Second)
}

func (m *mall) openWallets(from, to int) {
	m.each(from, to, func(i int) ledger.Command {
		c := storetest.Create(walletNumber(i), 1, ledger.Policy{})
		c.Kind = ledger.KindWallet
		return c
	})
	m.each(from, to, func(i int) ledger.Command {
		return storetest.OnBudget(ledger.OpFund, walletNumber(i), fmt.Sprint("f-", i), 1000)
	})
}

// checkOut holds a discount and store credit for each customer, changes the cart, and pays.
func (m *mall) checkOut(from, to int) {
	key := func(i int) ledger.OrderKey { return ledger.OrderKey{Tenant: "t1", Order: fmt.Sprint("o-", i)} }
	for revision := range int64(2) {
		m.each(from, to, func(i int) ledger.Command {
			cart := &ledger.OrderCommand{Revision: uint64(revision + 1), Total: new(int64(100)), Lines: oneLine(100), Currency: "BRL", Benefits: []ledger.CartBenefit{
				{Key: "coupon", Budget: storetest.Budget("spring"), Amount: 10 + revision, Currency: "BRL"},
				{Key: "credit", Budget: storetest.Budget(walletNumber(i)), Wallet: true, Amount: 20 + revision, Currency: "BRL"},
			}}
			return ledger.Command{Op: ledger.OpHoldOrder, Key: key(i), TTL: time.Hour, Order: cart, Attributes: []ledger.Attribute{customerNumber(i)}}
		})
	}
	m.each(from, to, func(i int) ledger.Command {
		return ledger.Command{Op: ledger.OpCommitOrder, Key: key(i), ID: fmt.Sprint("pay-", i), Order: &ledger.OrderCommand{Revision: 2, Paid: true}}
	})
}

// overspend leaves a rejected charge in a customer's wallet.
func (m *mall) overspend(i int) {
	m.t.Helper()
	c := storetest.Reserve(walletNumber(i), "", 5000)
	c.Op, c.Key, c.TTL = ledger.OpCharge, ledger.ChargeKey("t1", fmt.Sprint("much-", i)), 0
	c.Attributes = []ledger.Attribute{customerNumber(i)}
	m.Refused(ledger.InsufficientBudget, c)
}

func (m *mall) follow() {
	for more := true; more; {
		var err error
		_, more, err = m.Lists.Follow(m.t.Context())
		m.check(err)
	}
}

// age lets time pass as if the archive scanner had watched the clock all along.
func (m *mall) age(d time.Duration) {
	m.follow()
	m.Clock.Advance(d)
	m.Drop(m.Keys.ArchiveSteady())
}

func (m *mall) archiveAfter(d time.Duration) {
	m.t.Helper()
	m.age(d)
	m.check(m.scanner.Pass(m.t.Context()))
}

// contents verifies the files, and says what each holds.
func (m *mall) contents() string {
	m.t.Helper()
	results, err := m.files.CheckAll(m.t.Context(), func(string) {})
	m.check(err)

	var all []string
	for _, f := range results {
		m.check(f.Fault)
		all = append(all, fmt.Sprintf("%s %d orders", f.Contents(), f.Orders))
	}
	return strings.Join(all, ", ")
}

func (m *mall) expect(what string, got, want any) {
	m.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		m.t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// reads returns the number of reads and rows that work takes.
func (m *mall) reads(work func()) int64 {
	before := m.counter.Counts()
	work()
	used := m.counter.Counts().Sub(before)
	return used.Reads() + used.RowsRead
}

// orders returns the attempts that a query selects.
func (m *mall) orders(q reports.Query) (all []string) {
	m.t.Helper()
	q.Tenant, q.Cutoff = "t1", cmp.Or(q.Cutoff, m.Now())
	m.check(m.Reports().Orders(m.t.Context(), q, func(o *reports.Order) error {
		all = append(all, fmt.Sprint(o.Key.Order, "/", o.Key.Benefit, " ", o.Last.Outcome.State))
		return nil
	}))
	slices.Sort(all)
	return all
}

// history returns the ledgers and orders of a period.
func (m *mall) history(from, cutoff time.Time) []string {
	m.t.Helper()
	q := reports.Query{Tenant: "t1", Period: report.Period{From: from, Cutoff: cutoff}}
	all := m.orders(q)

	var spans []views.Span
	m.check(m.Reports().Ledgers(m.t.Context(), q, func(l *reports.Ledger) error {
		spans = append(spans, l.Span)
		return l.Scan(func(b *ledger.Block) error {
			all = append(all, fmt.Sprint(b.Bucket, b.First, b.Entries[0].After))
			return nil
		})
	}))
	totals, err := m.WalletTotals(m.t.Context(), spans)
	m.check(err)
	return append(all, fmt.Sprint(spans, totals))
}

// bytesByTable returns the size of the keys and values of each table.
func (m *mall) bytesByTable() map[string]int {
	sizes := map[string]int{}
	for _, row := range m.Rows(schema.Key(m.Keys.Prefix).All()) {
		key := m.Keys.Relative(row.Key)
		sizes[string(key[1])] += len(key) + len(row.Value)
	}
	return sizes
}

// queued returns the wallets in the archiver's queue, each with the retention that it is queued under.
func (m *mall) queued() (all []string) {
	for _, row := range m.Rows(m.Keys.ArchiveQueue().All()) {
		w, err := m.Keys.ReadQueuedWallet(row.Key)
		m.check(err)
		all = append(all, fmt.Sprint(w.ID, " ", w.Retention))
	}
	slices.Sort(all)
	return slices.Compact(all)
}
