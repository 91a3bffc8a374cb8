package table

import (
	"archive/zip"
	"bytes"
	"crypto/rand"
	"io"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

// The workbook has 50 KB. Its text is too long for compression to notice that it repeats.
func TestWorkbookThatRepeatsALongTextIsRefused(t *testing.T) {
	long.Test(t)

	var text strings.Builder
	for text.Len() < 64<<10 {
		text.WriteString(rand.Text())
	}

	var raw bytes.Buffer
	archive := zip.NewWriter(&raw)
	for name, content := range map[string]string{
		"xl/workbook.xml":            `<workbook><sheet name="S" id="1"/></workbook>`,
		"xl/_rels/workbook.xml.rels": `<Relationship Id="1" Target="sheet.xml"/>`,
		"xl/sharedStrings.xml":       "<si><t>" + text.String() + "</t></si>",
		"xl/sheet.xml":               "<sheetData>" + strings.Repeat(`<row><c t="s"><v>0</v></c></row>`, 3000) + "</sheetData>",
	} {
		part, _ := archive.Create(name)
		io.WriteString(part, content)
	}
	archive.Close()

	const want = "more than 96 MiB of text"
	_, err := Format{}.Unpack(&raw)
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
