package blackbox

import (
	"bufio"
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/blobstore"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// exportTotals holds the number of rows of a file and the sums of two columns.
type exportTotals struct{ rows, committed, reversed int64 }

// An export under load, half of it from the archive, adds up to the replay in bounded memory. COFFER_TEST_EXPORT sets
// the number of entries; with -artifacts, the files are kept.
func TestLargeExport(t *testing.T) {
	entries, _ := strconv.Atoi(cmp.Or(os.Getenv("COFFER_TEST_EXPORT"), "1000"))
	w, orders := halfArchived(t, entries)
	c := client.New(w.url, client.WithTenant("t1"), client.WithAttemptTimeout(time.Hour))
	defer c.Close()
	ctx, stop := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer stop()
	var added atomic.Int64
	for worker := range 4 {
		load.Go(func() {
			for i, tick := 0, time.Tick(10*time.Millisecond); ctx.Err() == nil; i++ {
				order := fmt.Sprint("load-", worker, "-", i)
				w.exec.DoAll(ctx, []ledger.Command{storetest.Reserve("SPRING", order, 3)})
				w.exec.DoAll(ctx, []ledger.Command{storetest.On(ledger.OpCommit, order, "", 0)})
				added.Add(2)
				<-tick
			}
		})
	}
	cutoff := w.store.Now().Add(100 * time.Millisecond)
	replay, err := c.Replay(ctx, &cofferv1.ReplayRequest{Budget: "SPRING", CutoffTime: timestamppb.New(cutoff)})
	if err != nil {
		t.Fatal(err)
	}
	for _, dataset := range []cofferv1.ExportDataset{cofferv1.ExportDataset_EXPORT_DATASET_ENTRIES, cofferv1.ExportDataset_EXPORT_DATASET_ORDERS} {
		for _, format := range []cofferv1.ExportFormat{cofferv1.ExportFormat_EXPORT_FORMAT_CSV, cofferv1.ExportFormat_EXPORT_FORMAT_PARQUET} {
			got := measureExport(t, c, &cofferv1.ExportRequest{Dataset: dataset, Format: format, Scope: &cofferv1.ReportScope{PeriodEnd: cutoff.Format(time.RFC3339Nano)}})
			want := exportTotals{0, replay.GetTotal().GetCommittedMinor(), replay.GetTotal().GetReversedMinor()}
			if b := replay.GetBuckets(); dataset == cofferv1.ExportDataset_EXPORT_DATASET_ENTRIES {
				want.rows = int64(b[0].GetSeq() + b[1].GetSeq())
			} else { // each order of the load has reserved or committed 3
				want.rows = orders + (want.committed+replay.GetTotal().GetReservedMinor()-10*orders)/3
			}
			if got != want || want.reversed == 0 {
				t.Errorf("%s as %s adds up to %+v, want %+v", dataset, format, got, want)
			}
		}
	}
	t.Logf("the load added %d entries", added.Load())
}

// halfArchived returns a node with about the given number of entries, half of them in Parquet files, and the number of
// orders. Each order has committed 10.
func halfArchived(t *testing.T, entries int) (w *world, orders int64) {
	t.Helper()
	const ordersPerFile = 16_000
	archive, err := blobstore.New(t.TempDir(), os.Getenv)
	if err != nil {
		t.Fatal(err)
	}
	var behind atomic.Int64
	behind.Store(int64(48 * time.Hour))
	engine, prefix := testengine.Open(t)
	st := storetest.Open(t, engine, store.Options{Prefix: prefix, Archive: archive, Now: func() time.Time { return time.Now().Add(-time.Duration(behind.Load())) }})
	budget := st.Must(storetest.Create("SPRING", 2, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "SPRING", "fund", 1<<40)).Definition
	for half := range 2 {
		var batches [2][]ledger.Command
		for i := range entries / 4 {
			order := fmt.Sprintf("%d%011d", half, i)
			bucket := budget.Route(storetest.Order(order))
			batch := &batches[bucket.Index]
			*batch = append(*batch, storetest.Reserve("SPRING", order, 10), storetest.On(ledger.OpCommit, order, "pay-"+order, 0))
			if orders++; i%100 == 0 {
				*batch = append(*batch, storetest.On(ledger.OpReverse, order, "refund", 4))
			}
			if len(*batch) >= 200 {
				st.Batch(bucket, *batch...)
				*batch = nil
			}
			if half == 0 && i%ordersPerFile == ordersPerFile-1 {
				behind.Add(-int64(2 * time.Minute))
				st.ArchiveBudget("SPRING", time.Minute)
			}
		}
		for i, batch := range batches {
			st.Batch(ledger.BucketID{Budget: budget.ID, Index: uint16(i)}, batch...)
		}
		if behind.Store(0); half == 0 {
			st.ArchiveBudget("SPRING", 24*time.Hour)
		}
	}
	if p, err := st.Archiver().Plan(t.Context(), budget.ID, st.Now().Add(-24*time.Hour), true); err != nil || p.Entries() > 1 {
		t.Fatalf("the older half is not archived: %+v, %v", p, err)
	}
	return newWorld(t, st), orders
}

// heapSampler is a writer that tracks the peak of the live heap, with a collection after every 4 MiB.
type heapSampler struct {
	io.Writer
	unsampled int
	peak      uint64
}

func (s *heapSampler) Write(p []byte) (int, error) {
	if s.unsampled += len(p); s.unsampled >= 4<<20 {
		s.unsampled, s.peak = 0, max(s.peak, liveHeap())
	}
	return s.Writer.Write(p)
}

// measureExport writes an export to a file, logs its rate and returns its totals. A large export is repeated to check
// its memory.
func measureExport(t *testing.T, c *client.Client, req *cofferv1.ExportRequest) exportTotals {
	t.Helper()
	const maxGrowth = 128 << 20
	f, err := os.CreateTemp(t.ArtifactDir(), "")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	start := time.Now()
	res, err := c.Export(t.Context(), req, f)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s: %d rows, %.0f rows/s", res.GetFileName(), res.GetRows(), float64(res.GetRows())/time.Since(start).Seconds())
	if res.GetRows() >= 100_000 {
		before := liveHeap()
		sampler := heapSampler{Writer: io.Discard, peak: before, unsampled: 4 << 20}
		if _, err := c.Export(t.Context(), req, &sampler); err != nil || sampler.peak-before > maxGrowth {
			t.Errorf("the live heap grew too much, or the export failed: %v", err)
		}
		t.Logf("%s: the live heap grew by %d MiB", res.GetFileName(), (sampler.peak-before)>>20)
	}
	totals, err := readTotals(f, req.GetFormat())
	if err != nil || totals.rows != int64(res.GetRows()) {
		t.Fatalf("read %d of %d rows: %v", totals.rows, res.GetRows(), err)
	}
	if err := os.Rename(f.Name(), filepath.Join(t.ArtifactDir(), res.GetFileName())); err != nil {
		t.Fatal(err)
	}
	return totals
}

func readTotals(f *os.File, format cofferv1.ExportFormat) (sum exportTotals, err error) {
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return sum, err
	}
	if format == cofferv1.ExportFormat_EXPORT_FORMAT_PARQUET {
		type amounts struct {
			Committed int64 `parquet:"committed_minor"`
			Reversed  int64 `parquet:"reversed_minor"`
		}
		rows, err := parquet.ReadFile[amounts](f.Name())
		for _, r := range rows {
			sum = exportTotals{sum.rows + 1, sum.committed + r.Committed, sum.reversed + r.Reversed}
		}
		return sum, err
	}
	in := csv.NewReader(bufio.NewReader(f))
	header, err := in.Read()
	for at := slices.Index(header, "committed_minor"); err == nil; {
		var cells []string
		if cells, err = in.Read(); errors.Is(err, io.EOF) {
			return sum, nil
		} else if err == nil {
			committed, _ := strconv.ParseInt(cells[at], 10, 64)
			reversed, _ := strconv.ParseInt(cells[at+1], 10, 64)
			sum = exportTotals{sum.rows + 1, sum.committed + committed, sum.reversed + reversed}
		}
	}
	return sum, err
}

// exported returns the given columns of an export's rows, joined by spaces.
func (w *world) exported(c *client.Client, dataset cofferv1.ExportDataset, columns ...string) (rows []string) {
	w.Helper()
	var file strings.Builder
	if _, err := c.Export(w.Context(), &cofferv1.ExportRequest{Dataset: dataset}, &file); err != nil {
		w.Fatal(err)
	}
	lines, err := csv.NewReader(strings.NewReader(file.String())).ReadAll()
	if err != nil {
		w.Fatal(err)
	}
	for _, line := range lines[1:] {
		var cells []string
		for _, name := range columns {
			cells = append(cells, line[slices.Index(lines[0], name)])
		}
		rows = append(rows, strings.TrimSpace(strings.Join(cells, " ")))
	}
	return rows
}

func (w *world) wantRows(got []string, want ...string) {
	w.Helper()
	if !slices.Equal(got, want) {
		w.Errorf("rows are %q, want %q", got, want)
	}
}

// check fails the test if a call returned an error.
func (w *world) check(_ any, err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func TestGiftCardsInReportsAndExports(t *testing.T) {
	t.Parallel()
	o, ctx := openOffice(t), t.Context()
	for wallet, amount := range map[string]int64{"card": 50, "customer": 70} {
		o.check(o.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: wallet, Currency: "BRL"}))
		o.check(o.client.Grant(ctx, &cofferv1.GrantRequest{Wallet: wallet, AmountMinor: amount, Currency: "BRL", IdempotencyKey: wallet}))
	}
	o.check(o.client.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: "card", Code: "GIFT-7K2M-9QXD-4TWA", Kind: cofferv1.CodeKind_CODE_KIND_GIFT_CARD}))
	o.check(o.as("shop").Charge(ctx, &cofferv1.ChargeRequest{Wallet: "customer", JobId: "=1+1", AmountMinor: new(int64(30)), Currency: "BRL"}))
	res, err := o.as("carla").GetReport(ctx, &cofferv1.GetReportRequest{})
	o.check(res, err)
	var liabilities []string
	for _, r := range res.GetLiabilities() {
		liabilities = append(liabilities, fmt.Sprint(r.GetKind(), " ", r.GetCount(), r.GetOutstandingMinor()))
	}
	o.wantRows(liabilities, "GIFT_CARD 1 50", "WALLET 1 40")
	o.wantRows(o.exported(o.client, cofferv1.ExportDataset_EXPORT_DATASET_STATEMENTS, "wallet", "type", "amount_minor", "balance_minor", "actor", "order_id"),
		"card OPENING 0 0", "card FUND 50 50 ops", "card CLOSING 0 50",
		"customer OPENING 0 0", "customer FUND 70 70 ops", "customer CHARGE -30 40 shop '=1+1", "customer CLOSING 0 40")
	o.wantRows(o.exported(o.client, cofferv1.ExportDataset_EXPORT_DATASET_CODES, "budget", "code"), "card GIFT-7K2M-9QXD-4TWA")
	if masked := o.exported(o.as("audit"), cofferv1.ExportDataset_EXPORT_DATASET_CODES, "code_id", "code"); len(masked) != 1 || strings.Contains(masked[0], "7K2M") {
		t.Errorf("an auditor exports %q", masked)
	}
	_, err = o.as("shop").Export(ctx, &cofferv1.ExportRequest{}, io.Discard)
	o.refused(err, ledger.PermissionDenied)
	_, err = o.client.GetReport(ctx, &cofferv1.GetReportRequest{Scope: &cofferv1.ReportScope{Budget: "card", Funder: "visa"}})
	o.refused(err, ledger.InvalidArgument)
}
