package tabular

import (
	"bytes"
	"encoding/csv"
	"errors"
	"io"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
)

type row struct {
	Time        int64  `parquet:"time,timestamp(millisecond)"`
	Month       string `parquet:"month" tabular:"plain"`
	ID          string `parquet:"id,optional"`
	Attempt     int64  `parquet:"attempt,optional"`
	Decimals    int32  `parquet:"decimals"`
	AmountMinor int64  `parquet:"amount_minor"`
}

func write(t *testing.T, format Format, rows ...row) *bytes.Buffer {
	t.Helper()
	var out bytes.Buffer
	w := NewWriter[row](&out, format, time.FixedZone("", -3*3600))
	for i := range rows {
		if err := w.Write(&rows[i]); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return &out
}

func TestCSVFormats(t *testing.T) {
	t.Parallel()
	at := time.Date(2026, 4, 1, 2, 30, 0, 5e6, time.UTC).UnixMilli()
	rows := []row{{at, "2026-03", "12345678901234567890", 1, 2, -5}, {at + 1000, "2026-03", `a,"b"`, 0, 0, 7}, {at, "", "", 2, 9, math.MinInt64}}
	for format, want := range map[Format]string{
		CSV: `time,month,id,attempt,decimals,amount_minor
2026-03-31T23:30:00.005-03:00,2026-03,12345678901234567890,1,2,-5
2026-03-31T23:30:01.005-03:00,2026-03,"a,""b""",,0,7
2026-03-31T23:30:00.005-03:00,,,2,9,-9223372036854775808
`,
		Spreadsheet: byteOrderMark + `time,month,id,attempt,amount
2026-03-31 23:30:00,2026-03,'12345678901234567890,1,-0.05
2026-03-31 23:30:01,2026-03,"a,""b""",,7
2026-03-31 23:30:00,,,2,-9223372036.854775808
`,
	} {
		if got := write(t, format, rows...).String(); got != want {
			t.Errorf("format %d:\n%s\nwant:\n%s", format, got, want)
		}
	}
}

func TestTextIsEscaped(t *testing.T) {
	t.Parallel()
	formulas := []string{"=1+1", "+1", "-a", "@SUM(A1)", "  =1", "\t=1", "\r\n=1", "\r=1", "-1003", " +1003", "\t@1", "＝1", "'quoted"}
	numbers := []string{"007", "1E5", "3-4", "12:30", "1,5", "50%"}
	numbers = append(numbers, "MAR-10", "SEPT2", "1-Dec", "10 März 2026", "TRUE", "false", "WAHR", "$5", "(7)", "5 PM", "1 a",
		"2026-03-01T10:00", "#N/A", "１２", "3月4日", "R$ 5", "10OUT")
	numbers = append(numbers, "00", "123456789012", "1234567890123456", "1.5", "1.50", " 1003", "1003 ", "1-2", "2026-3", "3-2026", "1-2-3", "MAR1")
	kept := []string{"0", "1003", "12345678901", "#1003", "1003_2", "1003-2", "100234-1", "112-1234567-7654321", "1-2-3-4"}
	for _, format := range []Format{CSV, Spreadsheet} {
		for _, text := range slices.Concat(formulas, numbers, kept, []string{"o-1", "1a", "e", "a=b", "é", " ", "MARCH", "MARKET-10", "SPRING25", "TRUE-1", "a-1", "p-1", "t-1"}) {
			cells, err := csv.NewReader(write(t, format, row{ID: text})).ReadAll()
			if err != nil {
				t.Fatal(err)
			}
			want := string(bytes.ReplaceAll([]byte(text), []byte("\r\n"), []byte("\n"))) // as the reader does
			if slices.Contains(formulas, text) || format == Spreadsheet && slices.Contains(numbers, text) {
				want = "'" + want
			}
			if got := cells[1][2]; got != want {
				t.Errorf("format %d: %q became %q, want %q", format, text, got, want)
			}
		}
	}
}

func TestSemicolonStartsNoFormula(t *testing.T) {
	t.Parallel()
	cells, err := csv.NewReader(write(t, Spreadsheet, row{ID: "a;=1;b; @c"})).ReadAll()
	if want := "a;'=1;b;' @c"; err != nil || cells[1][2] != want {
		t.Errorf("cells are %q (%v), want %q", cells, err, want)
	}
}

func TestParquetKeepsValues(t *testing.T) {
	t.Parallel()
	for _, n := range []int{0, batchRows + 3} {
		rows := make([]row, n)
		for i := range rows {
			rows[i] = row{Time: int64(i), ID: "=1", Attempt: int64(i % 2), AmountMinor: math.MaxInt64 - int64(i)}
		}
		out := write(t, Parquet, rows...)
		got, err := parquet.Read[row](bytes.NewReader(out.Bytes()), int64(out.Len()))
		if err != nil || !slices.Equal(got, rows) {
			t.Errorf("read %d of %d rows: %v", len(got), n, err)
		}
	}
}

func TestUnknownFigureDiffersFromZero(t *testing.T) {
	t.Parallel()
	type figures struct {
		Decimals   int32  `parquet:"decimals"`
		EndedMinor *int64 `parquet:"ended_minor"`
		SoldMinor  int64  `parquet:"sold_minor"`
	}
	file := func(format Format) *bytes.Buffer {
		var out bytes.Buffer
		w := NewWriter[figures](&out, format, time.UTC)
		if err := errors.Join(w.Write(&figures{2, nil, 5}), w.Write(&figures{2, new(int64), 5}), w.Close()); err != nil {
			t.Fatal(err)
		}
		return &out
	}

	if got, want := file(Spreadsheet).String(), byteOrderMark+"ended,sold\n,0.05\n0.00,0.05\n"; got != want {
		t.Errorf("the spreadsheet is %q, want %q", got, want)
	}

	out := file(Parquet)
	got, err := parquet.Read[figures](bytes.NewReader(out.Bytes()), int64(out.Len()))
	if err != nil || got[0].EndedMinor != nil || got[1].EndedMinor == nil {
		t.Errorf("Parquet has %+v, %v", got, err)
	}
}

func TestWriteErrorsAreReported(t *testing.T) {
	t.Parallel()
	r, closed := io.Pipe()
	_ = r.Close()
	for _, format := range []Format{CSV, Parquet, Spreadsheet} {
		w := NewWriter[row](closed, format, time.UTC)
		if err := errors.Join(w.Write(&row{}), w.Close()); !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("format %d: %v", format, err)
		}
	}
}
