package console

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/files/importer"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

const (
	importPath = "/import"
	// maxImportBytes bounds an uploaded file, after unpacking. The preview carries it in its forms, so that any node can
	// serve the next step and none keeps the codes.
	maxImportBytes = 2 << 20
	// maxWorkbookBytes leaves room for the markup around such a table.
	maxWorkbookBytes = 8 * maxImportBytes
	// maxImportFormBytes leaves room for the previewed file in base 64, and for another one that replaces it.
	maxImportFormBytes = 3 * maxImportBytes

	errImportTooLarge = formError("The file is larger than 2 MiB. Split it, or import it with the command line.")
	replaceChoice     = "Replace them"
	claimsChoice      = "Can be claimed, because nobody has them yet"
	stopChoice        = "Stop the import"
	keepChoice        = "Keep them"
	spentChoice       = "Empty them, because they are spent"
	noCombiningChoice = "Convert them; a cart then takes only one"
	allShippingChoice = "Convert it for every country and rate"
	translateChoice   = "Convert them for carts"
	noHeaderChoice    = "Is data; the columns are named 1, 2 and so on"
	keepIDsChoice     = "Take them as they are written"
	commaChoice       = "With a decimal comma: 1.355,90"
	pointChoice       = "With a decimal point: 1,355.90"
)

var missingChoices = map[string]importer.Missing{keepChoice: importer.MissingIsKept, spentChoice: importer.MissingIsSpent}

// importData is the template data of the import page.
type importData struct {
	// Budget is the campaign of the codes, or empty for gift cards and store credit. Back is the URL of their list.
	Budget, Back string
	Fields       []field
	// Content is the file in base 64.
	Content string
	Report  *importer.Report
	Error   *userError
}

// CanImport reports whether the user may import codes and balances.
func (v *visit) CanImport() bool { return v.May(cofferv1connect.ImportServiceImportRecordsProcedure) }

// importPage serves the form, the preview and the result of an import.
func (v *visit) importPage() {
	if !v.CanImport() {
		v.renderForbidden()
		return
	}
	d := &importData{Budget: v.arg("id"), Back: v.To("wallets")}
	p := &page{Title: "Import gift cards or store credit", Area: "Wallets", Name: "import", Data: d, CLI: "coffer wallet import FILE"}
	if d.Budget != "" {
		d.Back = v.To("codes", "id", d.Budget)
		p.Title, p.Area, p.CLI = "Import codes into "+d.Budget, "Campaigns", "coffer code import "+shellQuote(d.Budget)+" FILE"
	}
	d.Fields = importFields(d.Budget != "")
	v.restoreValues(d.Fields)
	if v.r.Method == http.MethodPost {
		if err := v.runImport(d); err != nil {
			d.Report, d.Error = nil, new(userErrorOf(err))
			p.Status = d.Error.status
		}
	}
	v.render(p)
}

func importFields(codes bool) []field {
	first := []field{{Name: "currency", Label: "Currency", Hint: "If the file has no currency column (--currency)."}}
	missing := []string{stopChoice, keepChoice, spentChoice}
	if codes {
		missing = []string{stopChoice, keepChoice}
		first = []field{
			{Name: "uses", Label: "Uses of each code", Hint: "For rows without a maximum: a number (--uses), or unlimited (--unlimited)."},
			{Name: "translate", Label: "Discounts from Shopify or WooCommerce (--translate)", Options: []string{"Keep them as text", translateChoice}},
			{Name: "combining", Label: "Converted codes that have combined (--no-combining)", Options: []string{stopChoice, noCombiningChoice}},
			{Name: "shipping", Label: "Converted free shipping (--all-shipping)", Options: []string{stopChoice, allShippingChoice}},
			{Name: "payload", Label: "Columns for the payload", Hint: "Headings, separated by commas (--payload-column)."},
			{Name: "claims", Label: "Unused codes without a customer (--claims)", Options: []string{"Are already handed out", claimsChoice}},
		}
	}
	return append(first, []field{
		{Name: "sheet", Label: "Sheet", Hint: "If a workbook has several; choose the file again with it (--sheet)."},
		{Name: "encoding", Label: "Character set", Hint: "If it is not UTF-8 or UTF-16, such as windows-1252, gbk or shift_jis (--encoding)."},
		{Name: "header", Label: "The first row (--no-header)", Options: []string{"Has the headings", noHeaderChoice}},
		{Name: "columns", Label: "Columns", Hint: "For other headings, such as code=Voucher, ends=Last day (--column)."},
		{Name: "ignore", Label: "Columns to leave out", Hint: "Headings, separated by commas (--ignore-column)."},
		{Name: "dates", Label: "Order of day and month", Hint: "dmy or mdy, if the file does not show it (--date-order)."},
		{Name: "numbers", Label: "Amounts (--decimal-comma, --decimal-point)", Options: []string{"As the file shows", commaChoice, pointChoice}},
		{Name: "ids", Label: "IDs and codes that look like mistakes (--keep-ids)", Options: []string{stopChoice, keepIDsChoice}},
		{Name: "update", Label: "Changed rows (--update)", Options: []string{stopChoice, replaceChoice}},
		{Name: "missing", Label: "Earlier rows that an update lacks (--missing)", Options: missing},
	}...)
}

// runImport previews the uploaded file, and imports it if the form confirms that and the file has no problem.
func (v *visit) runImport(d *importData) error {
	if v.r.ContentLength > maxImportFormBytes {
		return errImportTooLarge
	}
	if _, ok := formKey(v.secret, v.r.PostFormValue("form")); !ok {
		return formError("This form belongs to another session or was modified. Choose the file again.")
	}
	content, err := v.uploadedFile()
	if err != nil {
		return err
	}
	d.Content = base64.RawURLEncoding.EncodeToString(content)
	opt, err := v.importOptions(d.Budget)
	if err != nil {
		return err
	}
	opt.Content = io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content)))
	file, err := importer.Open(v.ctx, opt)
	if err != nil {
		return unreadable(err)
	}
	reason := v.arg("reason")
	send := func(ctx context.Context, req *cofferv1.ImportRecordsRequest) (*cofferv1.ImportRecordsResponse, error) {
		req.Reason = reason
		return v.imports.ImportRecords(v.person.For(ctx, v.Tenant), req)
	}
	list := func(ctx context.Context, req *cofferv1.ListImportTargetsRequest) (*cofferv1.ListImportTargetsResponse, error) {
		return v.imports.ListImportTargets(v.person.For(ctx, v.Tenant), req)
	}

	d.Report, err = file.Check(v.r.Context(), send)
	if err == nil {
		err = file.Compare(v.r.Context(), list, send, d.Report)
	}
	if err == nil && reason != "" && d.Report.ProblemCount == 0 { // only the preview's form has a reason
		d.Report, err = file.Import(v.r.Context(), send)
	}
	return err
}

func unreadable(err error) error { return formError(fmt.Sprintf("The file cannot be read: %v.", err)) }

// uploadedFile returns the unpacked content of a newly chosen file, or else of the previewed one.
func (v *visit) uploadedFile() ([]byte, error) {
	in := base64.NewDecoder(base64.RawURLEncoding, strings.NewReader(v.r.PostFormValue("content")))
	switch file, _, err := v.r.FormFile("file"); {
	case err == nil:
		defer file.Close() //nolint:errcheck // in memory
		in = file
	case !errors.Is(err, http.ErrMissingFile) && !errors.Is(err, http.ErrNotMultipart):
		return nil, unreadable(err)
	}
	unpacked, err := table.Format{WorkbookBytes: maxWorkbookBytes, Sheet: v.arg("sheet")}.Unpack(in)
	if err != nil {
		return nil, unreadable(err)
	}
	content, err := io.ReadAll(io.LimitReader(unpacked, maxImportBytes+1))
	switch {
	case err != nil:
		return nil, unreadable(err)
	case len(content) > maxImportBytes:
		return nil, errImportTooLarge
	}
	return content, nil
}

func (v *visit) importOptions(budget string) (importer.Options, error) {
	opt := importer.Options{
		Kind: importer.Wallets, Budget: budget, Zone: v.zone, Currency: v.arg("currency"), DateOrder: v.arg("dates"),
		Update: v.arg("update") == replaceChoice, Ignore: strings.Split(v.arg("ignore"), ","), Columns: map[string]string{},
		Terms: &cofferv1.CodeTerms{}, Claimable: v.arg("claims") == claimsChoice, Missing: missingChoices[v.arg("missing")],
		Encoding: v.arg("encoding"), NoHeader: v.arg("header") == noHeaderChoice, KeepIDs: v.arg("ids") == keepIDsChoice,
		Numbers: table.NewNumbers(v.arg("numbers") == commaChoice, v.arg("numbers") == pointChoice),
	}
	isComma := func(r rune) bool { return r == ',' }
	if budget != "" {
		opt.Kind, opt.Payload = importer.Codes, strings.FieldsFunc(v.arg("payload"), isComma)
		opt.Translate = v.arg("translate") == translateChoice
		opt.NoCombining, opt.AllShipping = v.arg("combining") == noCombiningChoice, v.arg("shipping") == allShippingChoice
		opt.GetBudget = func(name string) (*cofferv1.Budget, error) {
			res, err := v.budgets.GetBudget(v.ctx, &cofferv1.GetBudgetRequest{Budget: name})
			return res.GetBudget(), err
		}
	}
	for pair := range strings.FieldsFuncSeq(v.arg("columns"), isComma) {
		key, heading, ok := strings.Cut(pair, "=")
		if !ok {
			return opt, formError("Write each column as FIELD=HEADING.")
		}
		opt.Columns[strings.TrimSpace(key)] = strings.TrimSpace(heading)
	}
	if text := v.arg("uses"); text != "" {
		uses, err := strconv.ParseInt(strings.Replace(strings.ToLower(text), "unlimited", "-1", 1), 10, 64)
		if err != nil {
			return opt, formError("Enter the uses as a whole number, or as unlimited.")
		}
		opt.Terms.Uses = &uses
	}
	return opt, nil
}
