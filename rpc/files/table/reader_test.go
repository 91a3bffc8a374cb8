package table

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

var twoColumns = Options{
	Columns: []Column{{Key: "id", Names: []string{"order_id"}}, {Key: "sum", Names: []string{"amount"}}},
	IsData:  func(r *Row) bool { return r.Get("id") != "" && hasDigit(r.Get("sum")) && r.Get("id") != "Total" },
}

// rows returns the data rows as id=sum, and the counts of skipped rows.
func rows(f Format, content string) (string, map[string]int, error) {
	r, err := f.Open(strings.NewReader(content), twoColumns)
	if err != nil {
		return "", nil, err
	}
	var out []string
	for {
		row, err := r.Next()
		switch {
		case errors.Is(err, io.EOF):
			return strings.Join(out, " "), r.Skipped, nil
		case err != nil:
			return "", nil, err
		case row.Err != nil:
			return "", nil, row.Annotate("", row.Err)
		}
		out = append(out, row.Get("id")+"="+row.Get("sum"))
	}
}

func gzipped(content string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	io.WriteString(w, content)
	w.Close()
	return b.String()
}

// zipped builds a zip archive from alternating names and contents.
func zipped(files ...string) string {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for file := range slices.Chunk(files, 2) {
		f, _ := w.Create(file[0])
		io.WriteString(f, file[1])
	}
	w.Close()
	return b.String()
}

const cleanFile = "order_id,amount\né-1,5\n#2,6\n"

func TestOrdinaryFiles(t *testing.T) {
	t.Parallel()
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(cleanFile) }
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(with(",", "\t"))
	unmarked, _ := unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewEncoder().String(cleanFile)
	latin, _ := charmap.Windows1252.NewEncoder().String(cleanFile)
	for name, tc := range map[string]struct {
		content string
		format  Format
		skipped string
	}{
		"clean":              {content: cleanFile},
		"semicolons":         {content: with(",", ";")},
		"bars":               {content: with(",", " | ")},
		"CR LF":              {content: with("\n", "\r\n")},
		"CR":                 {content: with("\n", "\r")},
		"no final break":     {content: strings.TrimSpace(cleanFile)},
		"quotes and blanks":  {content: "\ufeff\"Order ID\", \"AMOUNT\"\n \"é-1\" ,5\u00a0\n\n , \n#2\t,6\n"},
		"guards":             {content: "order_id,amount\n`é-1,'5\n=\"#2\",`6\n"},
		"trailing separator": {content: with("5", "5,", "6", "6,")},
		"UTF-16":             {content: utf16},
		"UTF-16 unmarked":    {content: unmarked},
		"windows-1252":       {content: latin, format: Format{Encoding: "cp1252"}},
		"saved as UTF-8":     {content: cleanFile, format: Format{DefaultEncoding: "gbk"}},
		"gzip":               {content: gzipped(cleanFile)},
		"zip":                {content: zipped("d/", "", "d/a.csv", cleanFile, "__MACOSX/._a.csv", "x", "sums.csv", "x"), format: Format{ZipSkip: "sums"}},
		"titles":             {content: "sep=;\nReport, March\n;\n" + with(",", ";"), skipped: "title row:2"},
		"total":              {content: cleanFile + "Total,11\n# end\n", skipped: "comment:1 summary row:1"},
		"summary table":      {content: cleanFile + "总交易单数,总金额,手续费\n`2,`11,`0\n", skipped: "summary row:2"},
		"joined files":       {content: with("#2", "\ufefforder_id,amount\n#2"), skipped: "repeated header:1"},
	} {
		got, skipped, err := rows(tc.format, tc.content)
		if err != nil || got != "é-1=5 #2=6" || fmt.Sprint(skipped) != "map["+tc.skipped+"]" {
			t.Errorf("%s: %q, skipped %v, %v", name, got, skipped, err)
		}
	}
}

func TestRefusalsNameTheCause(t *testing.T) {
	t.Parallel()
	for words, content := range map[string]string{
		"it is empty":                     " \n,\n",
		"Excel workbook (xlsx)":           zipped("[Content_Types].xml", "", "xl/workbook.xml", ""),
		"contains 2 files":                zipped("a.csv", cleanFile, "b.csv", cleanFile),
		"not a complete zip":              zipped("a.csv", cleanFile)[:60],
		"is truncated":                    gzipped(cleanFile)[:30],
		"PDF":                             "%PDF-1.7",
		"MT940":                           ":20:a\n:25:b\n",
		"JSON":                            `[{"order_id": 1}]`,
		"--encoding":                      "\xb6\xa9\xb5\xa5,amount\n",
		`line 2: there is no column "amo`: "title\norder_id;sum\n",
		"appears twice":                   "order_id,amount,Amount\n",
		"line 3: row has 3 fields":        "order_id,amount\na,1\nb,1,\n",
		"line 4: row has 1 fields":        cleanFile + "#3\n",
		"line 4 is longer than 1048576":   cleanFile + strings.Repeat("x", MaxLineBytes+3),
		"more than 250 times its size":    gzipped(cleanFile + strings.Repeat(strings.Repeat(" ", 1<<16)+"\n", 300)),
	} {
		if _, _, err := rows(Format{}, content); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("%.40q: %v, want %q", content, err, words)
		}
	}
}

func TestNoteOfManyLines(t *testing.T) {
	t.Parallel()
	withNote := func(line string, lines int) string {
		return "order_id,amount,note\na,1,\"" + strings.Repeat(line+"\n", lines-1) + "end\"\nb,2,\n"
	}

	for _, lines := range []int{300, 1000} {
		if got, _, err := rows(Format{}, withNote(`x,9,""y""`, lines)); err != nil || got != "a=1 b=2" {
			t.Errorf("a note of %d lines: %q, %v", lines, got, err)
		}
	}

	const want = "line 2: a quoted field does not end within 1000 lines or 1048576 bytes"
	for _, content := range []string{withNote("x", 1001), withNote(strings.Repeat("x", 4096), 300)} {
		if _, _, err := rows(Format{}, content); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a note of %d bytes: %v, want %q", len(content), err, want)
		}
	}
}

func TestHasMoreLines(t *testing.T) {
	for _, text := range []string{"a\nb\nc\n", "a\r\nb\r\nc", "a\r\rc\r"} {
		if !HasMoreLines(strings.NewReader(text), 2) {
			t.Errorf("%q has no more than 2 lines", text)
		}
		if HasMoreLines(strings.NewReader(text), 3) {
			t.Errorf("%q has more than 3 lines", text)
		}
	}
}

// mixes returns deterministic random concatenations of pieces.
func mixes(n int, pieces ...string) (out []string) {
	r := rand.New(rand.NewPCG(1, 2))
	for range n {
		var b strings.Builder
		for range 1 + r.IntN(10) {
			b.WriteString(pieces[r.IntN(len(pieces))])
		}
		out = append(out, b.String())
	}
	return out
}

var cellPieces = []string{"a", "1", ",", ";", `"`, "\n", "\r", " ", "\t", "'", "`", "=", "-", "+", "@", "#", "é", "\xff", "\ufeff"}

// Any input yields rows in line order, each with an error or with the header's width.
func FuzzReader(f *testing.F) {
	for _, s := range mixes(300, cellPieces...) {
		f.Add(cleanFile + s + "\n" + s)
		f.Add(s + cleanFile)
	}
	f.Fuzz(func(t *testing.T, content string) {
		r, err := Format{}.Open(strings.NewReader(content), twoColumns)
		for last := 0; err == nil; {
			var row *Row
			if row, err = r.Next(); err == nil {
				if row.Line <= last || row.Err == nil && len(row.Cells) != len(r.Header) {
					t.Fatalf("%+v after line %d", row, last)
				}
				last = row.Line
			}
		}
	})
}

// An escaped cell is not a formula and round-trips.
func FuzzEscape(f *testing.F) {
	for _, s := range mixes(500, cellPieces...) {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, cell string) {
		cell = trim(strings.ReplaceAll(strings.ReplaceAll(cell, "\r", "\n"), "\ufeff", ""))
		escaped := Escape(cell)
		if strings.IndexAny(escaped, "=+-@\t\r") == 0 {
			t.Fatalf("%q is a formula", escaped)
		}
		var b strings.Builder
		csv.NewWriter(&b).WriteAll([][]string{{"amount", "order_id"}, {"1", escaped}})
		if got, _, err := rows(Format{}, b.String()); cell != "" && strings.Count(cell, "\n") < maxRecordLines && (err != nil || got != cell+"=1") {
			t.Fatalf("%q was written as %q and read as %q, %v", cell, escaped, got, err)
		}
	})
}
