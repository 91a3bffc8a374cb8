package console

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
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
)

// importData is the template data of the import page.
type importData struct {
	// Budget is the campaign of the codes, or empty for gift cards and store credit. Back is the URL of their list.
	Budget, Back string
	// Fields has the settings, once there is a file.
	Fields []field
	// Content is the file in base 64.
	Content string
	Report  *importer.Report
	Error   *userError
}

// Settings returns the fields as a form.
func (d *importData) Settings() *confirmation { return &confirmation{Fields: d.Fields} }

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
	if v.r.Method == http.MethodPost {
		d.Fields = v.importFields(d.Budget != "")
		if err := v.runImport(d); err != nil {
			d.Report, d.Error = nil, new(userErrorOf(err))
			p.Status = d.Error.status
		}
		d.askForSettings()
	}
	v.render(p)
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
	if d.Fields, err = v.askAboutNewUnit(d.Fields); err != nil {
		return err
	}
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
