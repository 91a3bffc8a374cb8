package blackbox

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"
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
