package workbook

import (
	"archive/zip"
	"bytes"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
)

const testLimit = 1 << 20

func saved(t *testing.T, fill func(*excelize.File)) []byte {
	book := excelize.NewFile()
	fill(book)

	raw, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	return raw.Bytes()
}

// converted returns what a sheet shows, as CSV, or the error.
func converted(raw []byte) string { return convertedWithin(raw, "", testLimit) }

func convertedWithin(raw []byte, sheet string, limit int64) string {
	archive, err := zip.NewReader(bytes.NewReader(raw), int64(len(raw)))
	if err != nil {
		return err.Error()
	}

	var lines, out strings.Builder
	if err := Convert(&lines, archive, sheet, limit); err != nil {
		return err.Error()
	}

	for line := range strings.Lines(strings.TrimPrefix(lines.String(), "\ufeff")) {
		cells, _ := ParseLine(strings.TrimSuffix(line, "\n"))
		shown := make([]string, len(cells))
		for i, c := range cells {
			if c.Shown != "" {
				shown[i] = `"` + strings.ReplaceAll(c.Shown, `"`, `""`) + `"`
			}
		}
		out.WriteString(strings.Join(shown, ",") + "\n")
	}
	return out.String()
}

func TestCellsArriveAsDisplayed(t *testing.T) {
	const march4 = 46085.0 // of 2026
	for _, c := range []struct {
		value, format any
		want          string
	}{
		{"00123", 0, "00123"},
		{"6034551200987654", 49, "6034551200987654"},
		{`12" pizza`, 0, `12"" pizza`},
		{123, "000000", "000123"},
		{734417290099, 0, "734417290099"},
		{6034551200987650, 1, "6.03455120098765E+15"},
		{0.30000000000000004, 0, "0.3"},
		{0.0999999999999943, 0, "0.1"},
		{19.99 / 3, 2, "6.66"},
		{1250, 3, "1250"},
		{0, 44, "0.00"},
		{-1250.5, `#,##0.00\ "€";[Red]#,##0.00\ "€"`, "-1250.50 €"},
		{1250.5, `[$R$-416]\ #,##0.00`, "R$ 1250.50"},
		{0.15, 9, "15%"},
		{123, `"GC-"0000`, "GC-0123"},
		{"123", `"GC-"@`, "GC-123"},
		{"a\nb", 0, "a\nb"},
		{6034551200987650, "0000-0000-0000-0000", "6.03455120098765E+15"},
		{true, 0, "TRUE"},
		{march4, 14, "2026-03-04"},
		{march4, 31, "2026-03-04"},
		{march4, `[$-407]d\.\ mmmm\ yy;@`, "2026-03-04"},
		{march4 + 86399.0/86400, 22, "2026-03-04 23:59:59"},
		{march4 + 0.75, "mm/dd/yy h:mm AM/PM", "2026-03-04 18:00:00"},
	} {
		raw := saved(t, func(book *excelize.File) {
			var style excelize.Style
			style.NumFmt, _ = c.format.(int)
			if code, ok := c.format.(string); ok {
				style.CustomNumFmt = &code
			}

			id, _ := book.NewStyle(&style)
			book.SetCellValue("Sheet1", "A1", c.value)
			book.SetCellStyle("Sheet1", "A1", "A1", id)
		})

		if got := converted(raw); got != `"`+c.want+"\"\n" {
			t.Errorf("%v with format %v is %s, want %s", c.value, c.format, got, c.want)
		}
	}
}

func TestRowsKeepTheirNumbersAndWidth(t *testing.T) {
	raw := saved(t, func(book *excelize.File) {
		book.NewSheet("Cards")
		book.SetSheetRow("Cards", "A1", &[]string{"a", "b"})
		book.SetCellValue("Cards", "A3", "c")
	})

	if got, want := converted(raw), "\"a\",\"b\"\n\n\"c\",\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func withSheet(text string) []byte { return withParts(map[string][]repeated{sheetPart: {{text, 1}}}) }

func TestChoiceOfSheet(t *testing.T) {
	raw := saved(t, func(book *excelize.File) {
		book.NewSheet("Choices")
		book.SetCellValue("Sheet1", "A1", "visible")
		book.SetCellValue("Choices", "A1", "hidden")
		book.SetSheetVisible("Choices", false)
	})

	for sheet, want := range map[string]string{"": `"visible"`, "choices": `"hidden"`, "Cards": `no sheet "Cards" (found: "Sheet1, Choices")`} {
		if got := convertedWithin(raw, sheet, testLimit); !strings.Contains(got, want) {
			t.Errorf("sheet %q gives %q, want %s", sheet, got, want)
		}
	}
}

func TestDatesFrom1904(t *testing.T) {
	raw := saved(t, func(book *excelize.File) {
		id, _ := book.NewStyle(&excelize.Style{NumFmt: 14})
		book.SetWorkbookProps(&excelize.WorkbookPropsOptions{Date1904: new(true)})
		book.SetCellValue("Sheet1", "A1", 44623)
		book.SetCellStyle("Sheet1", "A1", "A1", id)
	})

	if got, want := converted(raw), "\"2026-03-04\"\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRefusals(t *testing.T) {
	for want, raw := range map[string][]byte{
		`2 sheets with data ("Sheet1, 2025")`: saved(t, func(book *excelize.File) {
			book.NewSheet("2025")
			book.SetCellValue("Sheet1", "A1", 1)
			book.SetCellValue("2025", "C7", 1)
		}),
		"without data":               saved(t, func(*excelize.File) {}),
		"B2 was never calculated":    withSheet(`<sheetData><row r="2"><c r="B2"><f>A2+365</f><v/></c></row></sheetData>`),
		"unexpected EOF":             withSheet(`<worksheet><sheetData><row><c><v>1</v></c></row>`),
		"unpacks to more than 1 MiB": withSheet(strings.Repeat("<", testLimit+1)),
	} {
		if got := converted(raw); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
