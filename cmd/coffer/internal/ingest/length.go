package ingest

import (
	"fmt"
	"os"

	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// maxLines bounds memory use by limiting the lines of a statement or order file, and the bookings of a statement.
const maxLines = 10_000_000

// checkLength rejects a table with too many lines before any of its rows takes time and memory.
func checkLength(path string, d Dialect) error {
	in, err := os.Open(path)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read only

	content, err := d.format().Unpack(in)
	if err != nil {
		return err
	}
	text, err := d.format().Decode(content)
	if err != nil {
		return err
	}

	if !isXML(headOf(text)) && table.HasMoreLines(text, maxLines) {
		return fmt.Errorf("it has more than %d lines; split it", maxLines)
	}
	return nil
}
