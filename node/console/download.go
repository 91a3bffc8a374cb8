package console

import (
	"cmp"
	"mime"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// downloadWriteTimeout is how long a browser may take to accept one chunk of a file.
const downloadWriteTimeout = 30 * time.Second

// allSales is the key of the sales that include orders without a benefit.
const allSales = "all-sales"

// revenueByWallet is the key of the revenue details that have each wallet's roll-forward.
const revenueByWallet = "revenue-by-wallet"

// option is a form choice with the API value that it stands for.
type option[T any] struct {
	Key, Name string
	value     T
}

// datasets and formats list the choices of the export form. The first choice of each list is the default.
var (
	datasets = []option[cofferv1.ExportDataset]{
		{"entries", "Ledger entries", cofferv1.ExportDataset_EXPORT_DATASET_ENTRIES},
		{"orders", "Orders and charges", cofferv1.ExportDataset_EXPORT_DATASET_ORDERS},
		{"codes", "Codes, with today's states and uses", cofferv1.ExportDataset_EXPORT_DATASET_CODES},
		{allSales, "Sales and returns of all orders", cofferv1.ExportDataset_EXPORT_DATASET_SALES},
		{"sales", "Sales and returns of orders with a discount or credit", cofferv1.ExportDataset_EXPORT_DATASET_SALES},
		{"balances", "Wallet balances on the last day", cofferv1.ExportDataset_EXPORT_DATASET_BALANCES},
		{"wallets", "New wallets, with today's grants", cofferv1.ExportDataset_EXPORT_DATASET_WALLETS},
		{"statements", "Wallet statements", cofferv1.ExportDataset_EXPORT_DATASET_STATEMENTS},
		{"report", "Monthly report", cofferv1.ExportDataset_EXPORT_DATASET_REPORT},
		{"shares", "Funders' shares", cofferv1.ExportDataset_EXPORT_DATASET_SHARES},
		{"spending", "Wallet spending by grant", cofferv1.ExportDataset_EXPORT_DATASET_SPENDING},
		{"journal", "Journal", cofferv1.ExportDataset_EXPORT_DATASET_JOURNAL},
		{"revenue", "Revenue of credits and gift cards", cofferv1.ExportDataset_EXPORT_DATASET_REVENUE},
		{"postings", "Postings of that revenue", cofferv1.ExportDataset_EXPORT_DATASET_POSTINGS},
		{"revenue-details", "Credits sold and taken back", cofferv1.ExportDataset_EXPORT_DATASET_REVENUE_DETAILS},
		{revenueByWallet, "Revenue by wallet", cofferv1.ExportDataset_EXPORT_DATASET_REVENUE_DETAILS},
		{"activity", "Administrative activity", cofferv1.ExportDataset_EXPORT_DATASET_ACTIVITY},
	}
	formats = []option[cofferv1.ExportFormat]{
		{"spreadsheet", "CSV for spreadsheets", cofferv1.ExportFormat_EXPORT_FORMAT_SPREADSHEET},
		{"csv", "CSV with amounts in minor units", cofferv1.ExportFormat_EXPORT_FORMAT_CSV},
		{"parquet", "Parquet", cofferv1.ExportFormat_EXPORT_FORMAT_PARQUET},
	}
)

// optionArg returns the value of the option that the request parameter with the given name selects.
func optionArg[T any](v *visit, name string, options []option[T]) (value T, err error) {
	key := v.argOr(name, options[0].Key)
	i := slices.IndexFunc(options, func(o option[T]) bool { return o.Key == key })
	if i < 0 {
		return value, formError("There is no " + name + " named " + key + ".")
	}
	return options[i].value, nil
}

// exportData is the template data of the export form.
type exportData struct {
	Dataset, Format, Budget, From, To string
	Datasets, Formats                 any
	Error                             *userError
}

func (v *visit) exportForm() (*page, error) {
	if !v.May(cofferv1connect.ReportServiceExportProcedure) {
		v.renderForbidden()
		return nil, nil // already rendered
	}
	return v.exportPage(nil), nil
}

// offeredDatasets returns those that the visitor may export.
func offeredDatasets(v *visit) []option[cofferv1.ExportDataset] {
	return slices.DeleteFunc(slices.Clone(datasets), func(o option[cofferv1.ExportDataset]) bool {
		if !v.CanSee("report") { // marketing may export only codes
			return o.Key != "codes"
		}
		return o.value == cofferv1.ExportDataset_EXPORT_DATASET_SALES && !v.May(cofferv1connect.ReportServiceGetSalesProcedure)
	})
}

func (v *visit) exportPage(problem *userError) *page {
	offered := offeredDatasets(v)
	d := &exportData{
		Dataset: v.argOr("dataset", offered[0].Key), Format: v.arg("format"), Budget: v.arg("budget"), From: v.arg("from"), To: v.arg("to"),
		Datasets: offered, Formats: formats, Error: problem,
	}
	p := &page{Title: "Export", Area: "Export", Name: "export", Data: d, CLI: "coffer export " + shellQuote(d.Dataset)}
	switch d.Dataset {
	case allSales:
		p.CLI = "coffer export sales --all-orders"
	case revenueByWallet:
		p.CLI = "coffer export revenue-details --by-wallet"
	}
	if problem != nil {
		p.Status = problem.status
	}
	return p
}

// download streams an export or a list as a file.
func (v *visit) download() (*page, error) {
	if !v.May(cofferv1connect.ReportServiceExportProcedure) {
		v.renderForbidden()
		return nil, nil // already rendered
	}
	file := &attachment{visit: v}
	send := v.sendExport
	if v.arg("list") != "" {
		send = v.sendList
	}
	switch err := send(file); {
	case err == nil:
		return nil, nil // the file is the response
	case file.started:
		v.log.Warn().Err(err).Str("file", file.name).Msg("download aborted")
		panic(http.ErrAbortHandler) // the browser must not keep a partial file
	default:
		return v.exportPage(new(userErrorOf(err))), nil
	}
}

// attachment writes a file to the response. It delays the headers until the first Write, so an error before then can
// still be shown as a page.
type attachment struct {
	*visit
	name, contentType string
	started           bool // the headers have been written
}

// Write sends the next bytes of the file.
func (a *attachment) Write(p []byte) (int, error) {
	if !a.started {
		a.started = true
		a.w.Header().Set("Content-Type", a.contentType)
		a.w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": a.name}))
	}
	// Without a deadline, a browser that stops reading would keep one of the tenant's few slots for scans.
	response := http.NewResponseController(a.w)
	_ = response.SetWriteDeadline(time.Now().Add(downloadWriteTimeout))
	n, err := a.w.Write(p)
	if err == nil {
		_ = response.SetWriteDeadline(time.Time{})
	}
	return n, err
}

func (v *visit) sendExport(file *attachment) error {
	dataset, datasetErr := optionArg(v, "dataset", datasets)
	format, formatErr := optionArg(v, "format", formats)
	if err := cmp.Or(datasetErr, formatErr); err != nil {
		return err
	}

	// All orders of a campaign, wallet or funder have spent a benefit.
	allOrders := v.arg("dataset") == allSales && v.arg("budget") == "" && v.arg("funder") == ""
	scope := &cofferv1.ReportScope{
		PeriodStart: v.arg("from"), PeriodEnd: v.arg("to"), TimeZone: v.argOr("zone", v.Zone()), Budget: v.arg("budget"), Funder: v.arg("funder"), Kind: reportKinds[v.arg("kind")],
	}

	stream, err := v.reports.Export(v.ctx, &cofferv1.ExportRequest{
		Dataset: dataset, Format: format, Scope: scope, AllOrders: allOrders, ByWallet: v.arg("dataset") == revenueByWallet,
	})
	if err != nil {
		return err
	}
	defer func() { _ = stream.Close() }()
	for {
		res, err := stream.Receive()
		if err != nil {
			return err
		}
		file.name, file.contentType = res.GetFileName(), res.GetContentType()
		if _, err := file.Write(res.GetData()); err != nil || res.GetDone() {
			return err
		}
	}
}

// unsafeInName matches what a file's name should not have.
var unsafeInName = regexp.MustCompile(`[^\pL\pN.]+`)

// fileName returns the name of a list's file: what it lists, of what, and for which days. It never names a customer.
func (v *visit) fileName(list string) string {
	parts := []string{list}
	switch list {
	case "budgets":
		parts = []string{"campaigns", v.arg("name")}
	case "totals":
		parts = []string{"totals", v.Label(v.arg("id")), "by", v.argOr("total_by", ledger.ModelAttribute)}
	case "codes":
		parts = append(parts, v.arg("budget"))
	case "batch":
		parts = []string{"codes", v.arg("id"), batchName(v.arg("batch"))}
	case "payments":
		parts = append(parts, v.arg("order"))
	}

	parts = append(parts, v.arg("state"))
	if from := v.arg("from"); from != "" {
		parts = append(parts, from, "to")
	}
	parts = append(parts, v.argOr("to", v.Today()))

	return unsafeInName.ReplaceAllString(strings.Join(parts, "-"), "-") + ".csv"
}
