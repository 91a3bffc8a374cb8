package blackbox

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// reportAge is the age of a report's cutoff. With a later one, the call would wait for the second to end.
const reportAge = 2 * time.Second

// TestScale is the benchmark of a large tenant; see bench/README.md. One store grows through the given sizes.
func TestScale(t *testing.T) {
	if os.Getenv("COFFER_TEST_SCALE") == "" {
		t.Skip("set COFFER_TEST_SCALE to numbers of wallets, such as 10000,100000,1000000")
	}
	sizes := positiveNumbers(t, os.Getenv("COFFER_TEST_SCALE"))
	nodes := positiveNumbers(t, cmp.Or(os.Getenv("COFFER_TEST_NODES"), "1"))[0]
	month := time.Now().UTC().Format("2006-01")

	// The control has no checkouts, so it shows how much of the store is due to wallets alone.
	control := newLargeTenant(t, "control", 1)
	control.importCards(sizes[0])
	control.awaitIndex()
	control.stop()

	w := newLargeTenant(t, "tenant", nodes)
	readLimits := map[string]time.Duration{}
	auditPerWallet := map[string]float64{}
	for _, size := range sizes {
		w.importCards(size)
		w.loadCheckouts(size / walletsPerCheckout)
		w.awaitIndex()

		w.timeReads(month, readLimits)
		w.timeScanners()

		w.timeAudits()
		w.checkMemory()
		w.countAudit(auditPerWallet)
	}

	w.measureArchive(control)
	w.start(w.archiveSetting())
	w.audit()
	w.checkMemory()
}

func positiveNumbers(t *testing.T, list string) (numbers []int) {
	for text := range strings.SplitSeq(list, ",") {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			t.Fatalf("%q is not a positive number", text)
		}
		numbers = append(numbers, n)
	}
	return numbers
}

// judge prints a figure, and fails the benchmark if it exceeds a limit other than zero.
func (w *largeTenant) judge(what, format string, got, limit float64, note string) {
	text := fmt.Sprintf(format, got)
	switch {
	case limit == 0:
	case got <= limit:
		text += fmt.Sprintf(", ok (limit "+format+")", limit)
	default:
		text += fmt.Sprintf(", MISSED (limit "+format+")", limit)
		w.Fail()
	}
	w.figure(what, "%s%s", text, note)
}

// timeReads takes the median of five calls of each kind. The first size sets the limits.
func (w *largeTenant) timeReads(month string, limits map[string]time.Duration) {
	for _, read := range []struct {
		name string
		call func()
	}{
		{"campaign list", w.listCampaigns},
		{"month's totals", func() { w.readTotals(month) }},
		{"funders' shares", func() { w.readShares(month) }},
		{"customer's export", func() { contains(w.T, w.command("customer export c-1"), `"o-1"`) }},
	} {
		var times []time.Duration
		for range 5 {
			start := time.Now()
			read.call()
			times = append(times, time.Since(start))
		}

		slices.Sort(times)
		median := times[len(times)/2]
		w.judge(read.name, "%.3f s", median.Seconds(), limits[read.name].Seconds(), fmt.Sprintf("; slowest %.3f s", slices.Max(times).Seconds()))
		limits[read.name] = cmp.Or(limits[read.name], 2*median+100*time.Millisecond)
	}
}

func (w *largeTenant) listCampaigns() {
	w.expect("listed campaigns", int64(strings.Count(w.command("campaign list"), "summer-")), scaleCampaigns)
}

func (w *largeTenant) report(month string, shares bool) *cofferv1.GetReportResponse {
	scope := &cofferv1.ReportScope{PeriodStart: month, PeriodEnd: time.Now().Add(-reportAge).UTC().Format(time.RFC3339Nano)}
	res, err := w.client(0).GetReport(w.Context(), &cofferv1.GetReportRequest{Scope: scope, Shares: shares})
	w.check(err)
	return res
}

func (w *largeTenant) readTotals(month string) {
	var spent, cards int64
	for _, row := range w.report(month, false).GetLiabilities() {
		spent += row.GetSpentMinor()
		cards = int64(row.GetCount())
	}
	w.expect("gift cards", cards, int64(w.wallets))
	w.expect("spent from gift cards", spent, w.checkouts.Load()*scalePayment)
}

func (w *largeTenant) readShares(month string) {
	var spent int64
	for _, row := range w.report(month, true).GetShares() {
		if row.GetFunder() == "brand" {
			spent += row.GetSpentMinor()
		}
	}
	w.expect("the brand's share", spent, w.checkouts.Load()*scaleDiscount/2)
}

// timeScanners nearly empties one of a new campaign's two buckets, which calls for both an alert and a move.
func (w *largeTenant) timeScanners() {
	defaults := node.DefaultConfig()
	type scanner struct {
		name, metric string
		interval     time.Duration
		before       float64
	}
	waiting := []*scanner{
		{name: "spending alert", metric: "coffer_budget_thresholds_total", interval: defaults.Spending.Interval},
		{name: "rebalancing", metric: "coffer_rebalance_moves_total", interval: defaults.Rebalance.Interval},
	}

	name := fmt.Sprint("winter-", w.wallets)
	w.command("campaign create", name, "--currency EUR --buckets 2")
	w.command("campaign fund", name, "--amount 1000")
	w.command("campaign update", name, "--alert-spent 40")
	for _, s := range waiting {
		s.before = w.metric(s.metric)
	}

	start := time.Now()
	w.command("order reserve", name, "coupon --amount 450 --ttl 1m --budget", name)
	w.command("order commit", name, "coupon")
	w.await("the scanners", 250*time.Millisecond, func() bool {
		waiting = slices.DeleteFunc(waiting, func(s *scanner) bool {
			acted := w.metric(s.metric) > s.before
			if acted {
				w.judge(s.name, "%.1f s", time.Since(start).Seconds(), 2*s.interval.Seconds(), "")
			}
			return acted
		})
		return len(waiting) == 0
	})
}

func (w *largeTenant) checkMemory() {
	for i, n := range w.nodes {
		kib, err := strconv.ParseFloat(strings.TrimSuffix(peakMemory(n.cmd), " kB"), 64)
		w.check(err)
		w.judge("peak memory of "+n.id, "%.0f MiB", kib/1024, nodeMemory>>20, fmt.Sprint("; capped by a cgroup: ", w.groups[i] != ""))
	}
}

// measureArchive archives both stores, and leaves their nodes stopped.
func (w *largeTenant) measureArchive(control *largeTenant) {
	const maxBytes, walletsPerFile = 500, 1000

	w.awaitIndex()
	w.stop()
	allOld := time.Now().Add(ledger.MinRetention)
	before := w.bytesPerCheckout(control)
	w.figure("before archiving", "%.0f bytes a checkout", before)

	time.Sleep(time.Until(allOld))
	control.archive()
	files := w.archive()
	if files == 0 {
		w.Error("nothing was archived")
	}
	w.judge("archive files", "%.0f", float64(files), float64(2*scaleCampaigns+w.wallets/walletsPerFile), "")

	limit, note := float64(maxBytes), ""
	if entries := 2 * int(w.checkouts.Load()) / scaleCampaigns; entries < node.DefaultConfig().Archive.MinEntries {
		limit, note = 0, "; the campaigns are too small to be archived"
	}
	w.judge("after archiving", "%.0f bytes a checkout", w.bytesPerCheckout(control), limit, note)
}

func (w *largeTenant) archiveSetting() string {
	return "COFFER_ARCHIVE_FILES=" + filepath.Join(w.dir, "archive")
}

// archive runs the nodes until nothing is left to archive. Only waiting times differ from the defaults.
func (w *largeTenant) archive() (files int) {
	w.check(os.MkdirAll(filepath.Join(w.dir, "archive"), 0o700))
	w.start(w.archiveSetting(), "COFFER_ARCHIVE_RETENTION=1m", "COFFER_RELAY_RETENTION=1m", "COFFER_RECONCILE_GRACE=1m", "COFFER_ARCHIVE_INTERVAL=2s")
	defer w.stop()

	idlePolls := 0
	took := w.await("the archive", 5*time.Second, func() bool {
		finished := int(w.metric("coffer_archive_files_total"))
		if finished > files {
			w.figure("archiving", "%d files, %.0f entries", finished, w.metric("coffer_archive_entries_total"))
		}

		idlePolls++
		if finished > files || w.countFiles() > finished || w.hasArchivePlans() {
			idlePolls = 0
		}
		files = finished
		return idlePolls == 2
	})

	w.figure("archiving", "done after %.0f s", took.Seconds())
	w.checkMemory()
	return w.countFiles()
}

func (w *largeTenant) hasArchivePlans() bool {
	res, err := w.client(0).PlanArchive(w.Context())
	w.check(err)
	return slices.ContainsFunc(res.GetPlans(), func(p *cofferv1.ArchivePlan) bool {
		return p.GetWaitsFor() != "" || int(p.GetEntries()) >= node.DefaultConfig().Archive.MinEntries
	})
}

func (w *largeTenant) countFiles() (n int) {
	w.check(filepath.WalkDir(filepath.Join(w.dir, "archive"), func(path string, _ fs.DirEntry, err error) error {
		if filepath.Ext(path) == ".parquet" {
			n++
		}
		return err
	}))
	return n
}

// bytesPerCheckout returns the size of the store beyond that of as many unused wallets.
func (w *largeTenant) bytesPerCheckout(control *largeTenant) (total float64) {
	extra := w.bytesByTable()
	for table, size := range control.bytesByTable() {
		extra[table] -= size * float64(w.wallets) / float64(control.wallets)
	}

	byTable := map[string]int{}
	for table, size := range extra {
		size /= float64(w.checkouts.Load())
		if table != fineSums {
			total += size
		}
		if int(size) != 0 {
			byTable[table] = int(size)
		}
	}
	w.figure("bytes by table", "%v", byTable)
	return total
}

// openEngine opens the store of stopped nodes for reading. The caller must close it.
func (w *largeTenant) openEngine() (engine kv.Store, prefix []byte) {
	location, err := cli.ParseStore(w.place)
	w.check(err)
	engine, err = location.Open(w.Context(), true)
	w.check(err)
	return engine, []byte(cmp.Or(location.Prefix, schema.DefaultPrefix))
}

// bytesByTable sums keys and values. It omits the store's prefix, which is long in tests on a cluster.
func (w *largeTenant) bytesByTable() map[string]float64 {
	engine, prefix := w.openEngine()
	defer engine.Close()

	sizes, total := map[string]float64{}, 0
	store := &db.DB{KV: engine, Keys: schema.Keys{Prefix: prefix}}
	w.check(store.Scan(w.Context(), schema.Key(store.Keys.Prefix).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			key := schema.KeyReader{B: store.Keys.Relative(row.Key)}
			size := len(key.B) + len(row.Value)
			sizes[tableOf(key)] += float64(size)
			total += size
		}
		return nil
	}))

	w.figure("store", "%d bytes, %d a wallet", total, total/w.wallets)
	return sizes
}

// fineSums stands for the sums of spans under a quarter of an hour. They are shown but not counted: they are deleted after
// 35 days, before the default retention ends, and remain here only because the benchmark does not wait that long.
const fineSums = "fine sums"

func tableOf(key schema.KeyReader) string {
	const sums, figures, quarterLevel = 16, 7, 2
	table := key.Str()
	if table != schema.TableIndex || key.Uint() != sums || key.Uint() != figures {
		return table
	}

	key.Str() // tenant
	if key.Uint() < quarterLevel {
		return fineSums
	}
	return table
}
