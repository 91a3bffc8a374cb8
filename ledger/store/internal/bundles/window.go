package bundles

import (
	"bytes"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxSpread is the number of bundles by which cursors may differ and still be sure to share a read.
const maxSpread = 16

// A Window lets the readers of several partitions share a read of bundles, within one transaction. With a nil Window, each
// reads for itself.
type Window struct {
	size  int
	begin []byte
	rows  kv.Rows
}

// NewWindow returns a Window for readers that each need up to the given number of pointers.
func NewWindow(readers, pointers int) *Window {
	if readers == 1 {
		return nil
	}
	return &Window{size: pointers + maxSpread}
}

// read starts to read at least n bundles from a cursor on, or all that there are. It returns a function that waits for them.
func (w *Window) read(keys *schema.Keys, r kv.Reader, cursor event.Position, n int) func() ([]kv.KeyValue, bool, error) {
	begin, end := keys.Bundle(cursor), keys.Bundles().All().End
	readAlone := func() kv.Rows { return r.Range(kv.Range{Begin: begin, End: end}, kv.RangeOptions{Limit: n}) }
	if w == nil {
		return readAlone().Wait
	}

	// Cursors that have passed the same batch differ only in their user versions.
	if w.rows == nil || bytes.Compare(begin, w.begin) < 0 {
		w.begin = keys.Bundle(withUserVersion(cursor, 0))
		w.rows = r.Range(kv.Range{Begin: w.begin, End: end}, kv.RangeOptions{Limit: w.size})
	}

	shared := w.rows
	return func() ([]kv.KeyValue, bool, error) {
		rows, more, err := shared.Wait()
		rows = From(rows, begin)
		if more && len(rows) < n {
			return readAlone().Wait()
		}
		return rows, more, err
	}
}
