package blackbox

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/coffer-ledger/coffer/internal/long"
)

func workbookFile(t *testing.T, rows ...[]any) string {
	book, path := excelize.NewFile(), filepath.Join(t.TempDir(), "rows.xlsx")
	for i, row := range rows {
		if err := book.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &row); err != nil {
			t.Fatal(err)
		}
	}

	if err := book.SaveAs(path); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestCommandsReadWorkbooks(t *testing.T) {
	t.Parallel()
	noon := func(year int) time.Time { return time.Date(year, 6, 3, 12, 0, 0, 0, time.UTC) }
	files := strings.NewReplacer(
		"CODES", workbookFile(t, []any{"code", "ends"}, []any{"0012", noon(2093)}, []any{"OLD-1", noon(2020)}),
		"CARDS", workbookFile(t, []any{"code", "balance"}, []any{734417290099, 0.30000000000000004}),
		"LONG", workbookFile(t, []any{"code", "balance"}, []any{6034551200987650, 1}),
		"BENEFITS", workbookFile(t, []any{"order_id", "benefit_key", "amount"}, []any{1001, "c", 12.5}),
		"BOOKINGS", workbookFile(t, []any{"Reference", "Amount", "Currency", "Booked"}, []any{"p-1", 50, "EUR", time.Now().UTC()}),
	)

	serve(t, t.TempDir()).script(t, "shop", files.Replace(inputBudget+inputUnknown+`code import B CODES
code check 0012 => 2093-06-03T12:00:00Z
code check OLD-1`+inputRefused+`
wallet import CARDS --currency EUR
code check 734417290099 => "balance_minor":"30"
wallet import LONG --currency EUR => a spreadsheet rounded
import BENEFITS --budget B --currency EUR => "totals_minor":{"EUR":1250}
`+strings.Replace(inputColumns, "FILE", "BOOKINGS", 1)+inputSettled))
}

func TestSpreadsheetExportsRunNoFormulaAndImportAgain(t *testing.T) {
	long.Test(t)
	t.Parallel()
	from, to, dir := serve(t, t.TempDir()), serve(t, t.TempDir()), t.TempDir()

	ids := []string{"1003", "#1003", "007", "1234567890123456", "1E5", "1-2", "MAR1", "TRUE", "=1+1", "+1", "@A1"}
	for _, id := range ids {
		from.cli(t, "wallet", "create", id, "--currency", "USD")
		from.cli(t, "wallet", "grant", id, "--amount", "5", "--key", id)
		from.cli(t, "charge", "create", id, "--wallet", id, "--amount", "1")
	}
	from.cli(t, "campaign", "create", "=A1", "--currency", "USD", "--funds", "9", "--code", "SAVE", "--percent", "10")

	export := func(dataset, format string) (path, text string) {
		path = filepath.Join(dir, dataset+"-"+format+".csv")
		from.cli(t, "export", dataset, "--format", format, "--output", path)
		raw, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return path, string(raw)
	}

	formula := regexp.MustCompile(`(?m)(^|,)"?\s*([=+@]|-[^\d])`)
	for dataset := range strings.FieldsSeq("entries orders codes wallets statements report shares spending journal balances revenue-details") {
		for _, format := range []string{"csv", "spreadsheet"} {
			if _, text := export(dataset, format); formula.MatchString(text) || !strings.Contains(text, "'=") && dataset != "shares" {
				t.Errorf("%s as %s has a formula, or no guarded one:\n%s", dataset, format, text)
			}
		}
	}

	path, text := export("wallets", "spreadsheet")
	contains(t, text, "\n1003,", "\n#1003,", "\n'007,", "\n'1234567890123456,", "\n'1E5,", "\n'1-2,", "\n'MAR1,", "\n'TRUE,")
	to.cli(t, "wallet", "import", path, "--keep-ids")
	for _, id := range ids {
		contains(t, to.cli(t, "wallet", "get", id), "4.00")
	}
}
