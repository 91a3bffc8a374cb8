package importer

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"github.com/coffer-ledger/coffer/internal/long"
)

// styled is a cell with a number format, or a formula and its stored result.
type styled struct {
	value           any
	format, formula string
}

const testSheet = "Sheet1"

// workbookOf returns a workbook with the given rows. change may be nil.
func workbookOf(t *testing.T, rows [][]any, change func(*excelize.File)) string {
	book := excelize.NewFile()
	for y, cells := range rows {
		for x, value := range cells {
			c, ok := value.(styled)
			if !ok {
				c.value = value
			}

			name, _ := excelize.CoordinatesToCellName(x+1, y+1)
			book.SetCellValue(testSheet, name, c.value)
			if c.format != "" {
				id, _ := book.NewStyle(&excelize.Style{CustomNumFmt: &c.format})
				book.SetCellStyle(testSheet, name, name, id)
			}
			if c.formula != "" {
				book.SetCellFormula(testSheet, name, c.formula)
			}
		}
	}

	if change != nil {
		change(book)
	}
	raw, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	return withNumericFormulas(t, raw.Bytes())
}

func TestWorkbooks(t *testing.T) {
	long.Test(t)
	wallets, codes := Options{Kind: Wallets}, Options{Kind: Codes}
	head := []any{"code", "balance"}
	dated := []any{"code", "balance", "expires"}
	merge := func(from, to string) func(*excelize.File) {
		return func(book *excelize.File) { book.MergeCell(testSheet, from, to) }
	}
	recalculate := func(book *excelize.File) { book.SetCalcProps(&excelize.CalcPropsOptions{FullCalcOnLoad: new(true)}) }
	const june2033 = 48731

	for name, c := range map[string]struct {
		opt    Options
		rows   [][]any
		change func(*excelize.File)
		want   string
	}{
		"sum below the cards": {
			wallets,
			[][]any{head, {"A1", 10}, {"A2", 5}, {"Total outstanding", styled{15, "", "SUM(B2:B3)"}}},
			nil,
			"balanceMinor:1000, & balanceMinor:500, & !1500 & warning: line 4",
		},
		"outdated sum": {wallets, [][]any{head, {"A1", 10}, {"A2", 5}, {"Rest", styled{12, "", "SUBTOTAL(9,B2:B3)"}}}, nil, "!1200 & cell B4"},
		"added cells":  {wallets, [][]any{head, {"A1", 10}, {"A2", 5}, {"A3", 1}, {"Owed", styled{15, "", "B2+$B$3"}}}, nil, "!1500 & cell B5"},
		"average":      {wallets, [][]any{head, {"A1", 10}, {"A2", 4}, {"Mean", styled{7, "", "AVERAGE(B2:B3)"}}}, nil, "!700 & cell B4"},
		"same as above": {
			wallets,
			[][]any{head, {"A1", 10}, {"A2", styled{20, "", "B2+B2"}}, {"A3", styled{7, "", "SUM(Sales!B2:B9)"}}},
			nil,
			"balanceMinor:2000, & balanceMinor:700, & !warning",
		},
		"sum of a row": {wallets, [][]any{{"code", "balance", "a", "b"}, {"Ann", styled{3, "", "SUM(C2:D2)"}, 1, 2}}, nil, "balanceMinor:300,"},
		"hidden cents": {
			wallets, [][]any{head, {"A1", styled{12.5, "0", ""}}, {"A2", styled{0.4, "#,##0", ""}}}, nil, "balanceMinor:1250, & balanceMinor:40, & !warning",
		},
		"number beside text": {
			wallets, [][]any{head, {"A1", 12.125}, {"A2", "7,50"}}, nil, "balanceMinor:1213, & balanceMinor:750, & 12.125 in cell B2 to 12.13",
		},
		"binary error": {wallets, [][]any{head, {"A1", 0.0999999999999943}}, nil, "balanceMinor:10, & !warning"},
		"crowns": {
			wallets, [][]any{{"code", "balance", "currency"}, {"A1", styled{1234.5, `#,##0.00\ [$Kč-405]`, ""}, "CZK"}}, nil, "balanceMinor:123450,",
		},
		"other currency": {wallets, [][]any{head, {"A1", styled{500, `[$¥-411]#,##0`, ""}}}, nil, "problem: cell B2 & sign ¥"},
		"amount as date": {wallets, [][]any{head, {"A1", styled{46154, "dd.mmm", ""}}}, nil, "problem: cell B2 & is a date"},
		"major as cents": {wallets, [][]any{{"code", "balance_cents"}, {"A1", 12.5}}, nil, "problem: cell B2 & whole number"},
		"merged end": {
			wallets, [][]any{dated, {"A1", 10, "2020-01-31"}, {"A2", 20}}, merge("C2", "C3"), "balanceMinor:2000,currency:EUR,expireTime:2020-02-01",
		},
		"merged amount": {wallets, [][]any{head, {"A1", 10}, {"A2"}}, merge("B2", "B3"), "problem: cell B3 & merged"},
		"amount merged across columns": {
			wallets, [][]any{dated, {"A1", 10}}, merge("B2", "C2"), "balanceMinor:1000, & !expireTime",
		},
		"code merged over its amount": {
			wallets, [][]any{head, {"A1", 10}, {4711}}, merge("A3", "B3"), "problem: & balance & !471100",
		},
		"tall row": {
			wallets,
			[][]any{{"code", "balance", "note"}, {"A1", 10, "a"}, {nil, nil, "b"}},
			func(book *excelize.File) { merge("A2", "A3")(book); merge("B2", "B3")(book) }, "balanceMinor:1000,",
		},
		"placeholder": {wallets, [][]any{head, {"A1", styled{0, "", "50-10"}}}, recalculate, "problem: the formula in cell B2"},
		"unread placeholder": {
			wallets, [][]any{{"code", "balance", "note"}, {"A1", 5, styled{0, "", "1+1"}}}, recalculate, "balanceMinor:500,",
		},
		"calculated zero": {wallets, [][]any{head, {"A1", styled{0, "", "5-5"}}}, nil, "code:A1"},
		"code as date":    {codes, [][]any{{"code"}, {styled{46091, "d-mmm", ""}}}, nil, "problem: code & cell A2 is a date"},
		"padded ID":       {codes, [][]any{{"code"}, {styled{123, "000000", ""}}}, nil, "code:000123"},
		"end as month":    {wallets, [][]any{dated, {"A1", 1, styled{june2033, "mm/yy", ""}}}, nil, "expireTime:2033-07-01T00"},
		"end as day":      {wallets, [][]any{dated, {"A1", 1, styled{june2033, "dd/mm/yy", ""}}}, nil, "expireTime:2033-06-02T00"},
		"invisible end":   {wallets, [][]any{dated, {"A1", 1, styled{june2033, ";;;", ""}}}, nil, "problem: & serial number"},
		"error as code":   {wallets, [][]any{head, {"A1", 1}, {"#SPILL!", 5}}, nil, "problem: & #SPILL!"},
		"hidden row": {
			wallets,
			[][]any{head, {"A1", 1}, {"A2", 2}},
			func(book *excelize.File) { book.SetRowVisible(testSheet, 3, false) },
			"code:A2 & hidden rows that are read like the others: 1",
		},
	} {
		checkOutcome(t, name, outcomeOfFile(t, c.opt, workbookOf(t, c.rows, c.change)), c.want)
	}
}

func TestPayloadKeepsHiddenDecimals(t *testing.T) {
	rows := [][]any{{"code", "discount"}}
	var want []string
	for _, c := range []struct {
		value        float64
		format, want string
	}{
		{0.125, "0%", "12.5%"},
		{-0.125, "0%", "-12.5%"},
		{0.004, "0%", "0.4%"},
		{0.12345, "0.0%", "12.345%"},
		{12.5, `0"%"`, "12.5%"},
		{12.5, "0", "12.5"},
		{7.49, `#,##0"€"`, "7.49€"},
		{0.07, "0%", "7%"},
		{0.125, "0.00%", "12.50%"},
		{0.0999999999999943, "0.00", "0.10"},
		{123, "000000", "000123"},
		{123, `"V2-"0`, "V2-123"},
	} {
		rows = append(rows, []any{fmt.Sprint("A", len(rows)), styled{c.value, c.format, ""}})
		want = append(want, c.want)
	}

	book := workbookOf(t, rows, nil)
	payload := regexp.MustCompile(`payload:(?:\{discount:)?([^,}]+)`)
	for _, opt := range []Options{
		{Kind: Codes, Payload: []string{"discount"}},
		{Kind: Codes, Columns: map[string]string{"payload": "discount"}},
	} {
		var got []string
		for _, m := range payload.FindAllStringSubmatch(outcomeOfFile(t, opt, book), -1) {
			got = append(got, m[1])
		}
		if !slices.Equal(got, want) {
			t.Errorf("payloads are %q, want %q", got, want)
		}
	}
}

var (
	balancePattern = regexp.MustCompile(`balanceMinor:(\d+),currency:EUR(,expireTime:2020)?`)
	cellPattern    = regexp.MustCompile(`cell [A-D]\d+`)
)

// owed sums the balances of an outcome that have not ended.
func owed(outcome string) (sum int64) {
	for _, m := range balancePattern.FindAllStringSubmatch(outcome, -1) {
		if n, _ := strconv.ParseInt(m[1], 10, 64); m[2] == "" {
			sum += n
		}
	}
	return sum
}

// randomTable returns the rows and merged ranges of a table of cards, and what it owes in cents.
func randomTable(rng *rand.Rand) (rows [][]any, merges [][2]string, want int64) {
	pick := func(values ...string) string { return values[rng.IntN(len(values))] }
	mark := pick(".", ",")
	amount := func(mills int64, formula string) any {
		if formula == "" && mills%10 == 0 && rng.IntN(4) == 0 {
			return fmt.Sprintf("%d%s%02d", mills/1000, mark, mills%1000/10)
		}

		format := pick("", "0", "0.0", "#,##0.00", "0.000", `#,##0.00\ "€"`, `[$€-407]\ #,##0`, `#,##0.00\ [$EUR];[Red]-0`, "0.00E+00", "#,##0,", "# ?/?")
		return styled{float64(mills) / 1000, format, formula}
	}
	total := func(mills int64, from int) []any {
		label := pick("Total outstanding", "Summe offen", "Still to redeem", "Razem", "ALLE", "Kaikki kortit", "未使用残高", "Stand 31.12.2026")
		return []any{label, amount(mills, pick("", fmt.Sprintf("SUM(B%d:B%d)", from, len(rows)))), pick("", "EUR")}
	}

	rows = [][]any{{"code", "balance", "currency", "expires"}}
	hasSubtotals, all := rng.IntN(3) == 0, int64(0)
	for range 1 + rng.IntN(3) {
		first, section := len(rows)+1, int64(0)
		hasEnded := rng.IntN(3) == 0

		for range 2 + rng.IntN(3) {
			mills := 10*(1+rng.Int64N(500_000)) + rng.Int64N(2)*rng.Int64N(10)
			rows = append(rows, []any{fmt.Sprint("CARD-", len(rows)), amount(mills, ""), "EUR"})
			section += mills
			if !hasEnded {
				want += (mills + 5) / 10
			}
		}

		const june2020, june2093 = 43997, 70660
		end := map[bool]int{true: june2020, false: june2093}[hasEnded]
		rows[first-1] = append(rows[first-1], styled{end, pick("dd.mm.yyyy", "m/d/yy", `[$-40C]d\ mmmm\ yyyy`, `yyyy"年"m"月"d"日"`), ""})
		merges = append(merges, [2]string{fmt.Sprint("D", first), fmt.Sprint("D", len(rows))})

		all += section
		if hasSubtotals {
			rows = append(rows, total(section, first))
		}
	}

	if rng.IntN(4) > 0 {
		rows = append(rows, total(all, 2))
	}
	return rows, merges, want
}

func TestRandomWorkbookOwesItsSum(t *testing.T) {
	long.Test(t)
	const seeds = 150
	imported := 0

	for seed := range uint64(seeds) {
		rows, merges, want := randomTable(rand.New(rand.NewPCG(seed, 0)))
		got := outcomeOfFile(t, Options{Kind: Wallets}, workbookOf(t, rows, func(book *excelize.File) {
			for _, m := range merges {
				book.MergeCell(testSheet, m[0], m[1])
			}
		}))

		_, problem, isRefused := strings.Cut(got, "problem: ")
		problem, _, _ = strings.Cut(problem, "\n")
		switch {
		case isRefused && !cellPattern.MatchString(problem):
			t.Errorf("seed %d is refused without a cell: %s", seed, problem)
		case isRefused:
		case owed(got) != want:
			t.Errorf("seed %d owes %d, want %d: %v", seed, owed(got), want, rows)
		default:
			imported++
		}
	}

	if imported < seeds*3/4 {
		t.Errorf("only %d of %d workbooks were imported", imported, seeds)
	}
}

// withNumericFormulas removes the type "text" that the library gives the result of every formula.
func withNumericFormulas(t *testing.T, raw []byte) string {
	in, err := zip.NewReader(bytes.NewReader(raw), int64(len(raw)))
	if err != nil {
		t.Fatal(err)
	}

	var out strings.Builder
	archive := zip.NewWriter(&out)
	for _, part := range in.File {
		text, _ := fs.ReadFile(in, part.Name)
		w, _ := archive.CreateHeader(&zip.FileHeader{Name: part.Name})
		w.Write(bytes.ReplaceAll(text, []byte(` t="str"`), nil))
	}
	archive.Close()
	return out.String()
}
