// Package exports writes the files of ReportService.Export. Each dataset is a row type, whose tags name its columns, and a
// function that produces those rows from the store's reports.
package exports

import (
	"bufio"
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/privacy"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/tabular"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/activity"
	"github.com/coffer-ledger/coffer/rpc/server/internal/apikeys"
)

// exportChunkBytes is the maximum number of file bytes in one response. It is below the size from which the server
// compresses: gzip would limit the export's throughput and Parquet files are already compressed.
const exportChunkBytes = 128 << 10

var exportFormats = map[cofferv1.ExportFormat]tabular.Format{
	cofferv1.ExportFormat_EXPORT_FORMAT_PARQUET:     tabular.Parquet,
	cofferv1.ExportFormat_EXPORT_FORMAT_SPREADSHEET: tabular.Spreadsheet,
	cofferv1.ExportFormat_EXPORT_FORMAT_XERO:        tabular.Spreadsheet,
}

// Caller says what an export may show.
type Caller struct {
	// Key is set for an API key. One that is restricted sees no customers, and no orders of other budgets.
	Key *apikeys.Key
	// ReadsCodes is set if the caller sees the whole text of codes, and ReadsCards if also that of gift cards.
	ReadsCodes, ReadsCards bool
}

// Stream receives the parts of a file.
type Stream interface {
	Send(*cofferv1.ExportResponse) error
}

// Exporter writes the exports of one caller.
type Exporter struct {
	store   *store.Store
	reports *reports.Reports
	caller  Caller
	// activity is flushed before it is exported. It is nil if authentication is off.
	activity *activity.Log
}

// New returns an Exporter. log may be nil.
func New(st *store.Store, log *activity.Log, caller Caller) *Exporter {
	return &Exporter{store: st, reports: st.Reports(), activity: log, caller: caller}
}

// Check rejects the options of a request that its dataset would ignore, or needs and lacks.
func Check(m *cofferv1.ExportRequest) *ledger.Rejection {
	if r := checkRevenueOptions(m); r != nil {
		return r
	}
	if m.GetAllOrders() && m.GetDataset() != cofferv1.ExportDataset_EXPORT_DATASET_SALES {
		return ledger.Invalid("all_orders", "true", "with sales", "does not apply to this dataset")
	}
	return nil
}

// revealsCodes reports whether the caller may export the text of codes, and records if so.
func (s *Exporter) revealsCodes(ctx context.Context) bool {
	if s.caller.ReadsCodes {
		activity.Add(ctx, "whole_codes", "all")
	}
	return s.caller.ReadsCodes
}

// Send sends the file of a request that has passed [Check]. q is the request's scope.
func (s *Exporter) Send(ctx context.Context, m *cofferv1.ExportRequest, q reports.Query, stream Stream) error {
	ctx = kv.WithPriority(ctx, kv.PriorityBatch)
	f := &exportFile{stream: stream, privacy: s.store.Privacy, query: q, format: exportFormats[m.GetFormat()]}

	switch m.GetDataset() {
	case cofferv1.ExportDataset_EXPORT_DATASET_ORDERS:
		return export(ctx, f, "orders", s.orderRows)
	case cofferv1.ExportDataset_EXPORT_DATASET_STATEMENTS:
		return exportNamed(ctx, s, f, "statements", s.statementRows)
	case cofferv1.ExportDataset_EXPORT_DATASET_REPORT:
		return export(ctx, f, "report", s.rollForwardRows)
	case cofferv1.ExportDataset_EXPORT_DATASET_CODES:
		return export(ctx, f, "codes", s.codeRows)
	case cofferv1.ExportDataset_EXPORT_DATASET_ACTIVITY:
		return export(ctx, f, "activity", s.activityRows)
	case cofferv1.ExportDataset_EXPORT_DATASET_WALLETS:
		return export(ctx, f, "wallets", s.walletRows)
	case cofferv1.ExportDataset_EXPORT_DATASET_USAGE:
		return export(ctx, f, "usage", s.usageRows)
	case cofferv1.ExportDataset_EXPORT_DATASET_SHARES:
		return export(ctx, f, "shares", s.shareRows)
	case cofferv1.ExportDataset_EXPORT_DATASET_SPENDING:
		return exportNamed(ctx, s, f, "spending", s.spendingRows)
	case cofferv1.ExportDataset_EXPORT_DATASET_JOURNAL:
		return s.exportJournal(ctx, f, m.GetAccounts())
	case cofferv1.ExportDataset_EXPORT_DATASET_BALANCES:
		return exportNamed(ctx, s, f, "balances", s.balanceRows)
	case cofferv1.ExportDataset_EXPORT_DATASET_SALES:
		return s.exportSales(ctx, f, m.GetAllOrders())
	case cofferv1.ExportDataset_EXPORT_DATASET_REVENUE:
		return s.exportRevenue(ctx, f, m)
	case cofferv1.ExportDataset_EXPORT_DATASET_REVENUE_DETAILS:
		if m.GetByWallet() {
			return s.exportRevenueByWallet(ctx, f, m)
		}
		return s.exportCreditSales(ctx, f, m)
	case cofferv1.ExportDataset_EXPORT_DATASET_POSTINGS:
		return s.exportPostings(ctx, f, m)
	default:
		return export(ctx, f, "entries", s.entryRows)
	}
}

// export sends the rows of a dataset as a file. Nothing is sent until the first chunk is full, so a rejected request
// fails before any data.
func export[T any](ctx context.Context, f *exportFile, dataset string, forEachRow func(context.Context, reports.Query, func(*T) error) error) error {
	f.name = exportName(dataset, &f.query) + f.format.Extension()
	buffer := bufio.NewWriterSize(f, exportChunkBytes)
	w, finalResponse := tabular.NewWriter[T](buffer, f.format, f.query.Zone), f.response(nil)
	rows := revealingWriter[T]{store: f.privacy, tenant: f.query.Tenant, next: w.Write}
	err := forEachRow(ctx, f.query, func(row *T) error {
		finalResponse.Rows++
		return rows.write(ctx, row)
	})
	if err == nil {
		err = rows.flush(ctx)
	}
	if err == nil {
		err = w.Close()
	}
	if err == nil {
		err = buffer.Flush()
	}
	if err != nil {
		return err
	}
	finalResponse.Done = true
	return f.stream.Send(finalResponse)
}

// unsafeInName matches what a file name should not contain.
var unsafeInName = regexp.MustCompile(`[^\pL\pN_-]+`)

// exportName names a file after its dataset and scope, such as shares-acme-2026-04-01-to-2026-04-30.
func exportName(dataset string, q *reports.Query) string {
	parts := []string{dataset}
	for _, kind := range q.Kinds {
		parts = append(parts, strings.ToLower(kind.String())+"s")
	}
	if name := cmp.Or(q.Budget.String(), q.Funder); name != "" {
		parts = append(parts, unsafeInName.ReplaceAllString(ledger.Truncate(name, ledger.MaxIDBytes), "_"))
	}
	if !q.From.IsZero() {
		parts = append(parts, q.From.In(q.Zone).Format(time.DateOnly), "to")
	}
	return strings.Join(append(parts, q.Cutoff.In(q.Zone).Format(time.DateOnly)), "-")
}

// exportFile is an io.Writer that sends a file to the caller.
type exportFile struct {
	stream  Stream
	privacy *privacy.Store
	query   reports.Query
	format  tabular.Format
	name    string
}

func (f *exportFile) response(data []byte) *cofferv1.ExportResponse {
	return &cofferv1.ExportResponse{Data: data, FileName: f.name, ContentType: f.format.ContentType(), CutoffTime: convert.Timestamp(f.query.Cutoff)}
}

// Write implements io.Writer.
func (f *exportFile) Write(p []byte) (int, error) {
	for chunk := range slices.Chunk(p, exportChunkBytes) {
		// Clone the chunk, because an in-process caller may retain the message after p has been reused.
		if err := f.stream.Send(f.response(slices.Clone(chunk))); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}
