package workbook

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"io"
	"maps"
	"runtime"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

const (
	sheetPart   = "xl/worksheets/sheet1.xml"
	stringsPart = "xl/sharedStrings.xml"
	stylesPart  = "xl/styles.xml"
	fullLimit   = 512 << 20
)

// repeated is a piece of a part.
type repeated struct {
	text  string
	times int
}

// withParts returns a workbook of one sheet.
func withParts(parts map[string][]repeated) []byte {
	all := map[string][]repeated{
		"xl/workbook.xml":            {{`<workbook><sheets><sheet name="S" id="1"/></sheets></workbook>`, 1}},
		"xl/_rels/workbook.xml.rels": {{`<Relationships><Relationship Id="1" Target="worksheets/sheet1.xml"/></Relationships>`, 1}},
		sheetPart:                    {{`<sheetData><row><c><v>1</v></c></row></sheetData>`, 1}},
	}
	maps.Copy(all, parts)

	var raw bytes.Buffer
	archive := zip.NewWriter(&raw)
	archive.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) { return flate.NewWriter(w, flate.BestSpeed) })
	for name, pieces := range all {
		part, _ := archive.Create(name)
		for _, piece := range pieces {
			for range piece.times {
				io.WriteString(part, piece.text)
			}
		}
	}
	archive.Close()
	return raw.Bytes()
}

func TestOversizePartsAreRefusedInLittleMemory(t *testing.T) {
	long.Test(t)
	mebibyte := strings.Repeat("a", 1<<20)
	thousand := func(s string) string { return strings.Repeat(s, 1000) }

	for _, c := range []struct {
		part   string
		pieces []repeated
		want   string
	}{
		{stringsPart, []repeated{{"<sst><si><t>", 1}, {mebibyte, 200}}, "more than 1 MiB"},
		{stringsPart, []repeated{{"<sst><si>", 1}, {"<r><t>" + thousand("a") + "</t></r>", 2000}}, "more than 1 MiB"},
		{sheetPart, []repeated{{"<sheetData><row><c><is><t>", 1}, {mebibyte, 20}}, "cell A1: it has a cell or a tag of more than 1 MiB"},
		{sheetPart, []repeated{{`<sheetData a="`, 1}, {mebibyte, 20}}, "more than 1 MiB"},
		{sheetPart, []repeated{{thousand("<a>"), 1000}}, "nested too deeply"},
		{sheetPart, []repeated{{"<sheetData><row>", 1}, {thousand("<c/>"), 1000}}, "too many cells"},
		{sheetPart, []repeated{{`<sheetData><row r="2000000000">`, 1}}, "out of order or range"},
		{stylesPart, []repeated{{"<styleSheet><cellXfs>", 1}, {thousand("<xf/>"), 3000}}, "more than 262144 styles"},
		{stylesPart, []repeated{{"<styleSheet><fonts>", 1}, {thousand("<font></font>"), 3000}}, "more than 32 MiB"},
	} {
		raw := withParts(map[string][]repeated{c.part: c.pieces})

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		got := convertedWithin(raw, "", fullLimit)
		runtime.ReadMemStats(&after)

		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %.200q, want %q", c.pieces[0].text, got, c.want)
		}
		if allocated := (after.TotalAlloc - before.TotalAlloc) >> 20; allocated > 128 {
			t.Errorf("%s: allocated %d MiB", c.pieces[0].text, allocated)
		}
	}
}

func TestManyRowsLoad(t *testing.T) {
	long.Test(t)
	const rows = 200_000
	raw := withParts(map[string][]repeated{
		sheetPart: {{"<sheetData>", 1}, {`<row><c t="str"><v>A</v></c><c><v>1.5</v></c></row>`, rows}, {"</sheetData>", 1}},
	})

	if got := strings.Count(convertedWithin(raw, "", fullLimit), "\"A\",\"1.5\"\n"); got != rows {
		t.Errorf("got %d rows, want %d", got, rows)
	}
}

func TestLongPartNameIsRefused(t *testing.T) {
	raw := withParts(map[string][]repeated{
		"_rels/.rels": {{`<Relationship Type="officeDocument" Target="`, 1}, {"a", 60_000}, {`/workbook.xml"/>`, 1}},
	})

	const want = "name of its main part"
	if got := convertedWithin(raw, "", fullLimit); !strings.Contains(got, want) {
		t.Errorf("got %.200q, want %q", got, want)
	}
}

func TestMergedCellIsForgottenAfterItsRows(t *testing.T) {
	w := &rowWriter{out: io.Discard, room: fullLimit, row: 3, size: 2}
	w.cells = []Cell{{}, {Shown: "b"}}
	w.merged = []mergedCell{{Cell{Shown: "a"}, 2}, {}}

	if err := w.endRow(); err != nil {
		t.Fatal(err)
	}
	if kept := w.merged[0].Shown; kept != "" {
		t.Errorf("the text %q is still in memory", kept)
	}
}
