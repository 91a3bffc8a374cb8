package audit

import (
	"bytes"
	"context"
	"errors"
	"iter"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// cursor reads a range at its caller's pace, so that tables with the same order can be read side by side.
type cursor struct {
	nextPage func() ([]kv.KeyValue, bool)
	close    func()
	rows     []kv.KeyValue // the rest of the current page
	err      error
}

var errCursorClosed = errors.New("cursor closed")

// newCursor returns a cursor, which reads nothing until it is used. The caller must close it.
func (s *Auditor) newCursor(ctx context.Context, rng kv.Range) *cursor {
	c := &cursor{}
	c.nextPage, c.close = iter.Pull(func(yield func([]kv.KeyValue) bool) {
		c.err = s.db.Scan(ctx, rng, func(rows []kv.KeyValue) error {
			if !yield(rows) {
				return errCursorClosed
			}
			return nil
		})
	})
	return c
}

// until visits the unread rows before end, or all if end is nil. visit must not retain a row.
func (c *cursor) until(end []byte, visit func(kv.KeyValue) error) error {
	for {
		if len(c.rows) == 0 {
			c.rows, _ = c.nextPage()
		}
		if len(c.rows) == 0 {
			return c.err
		}

		row := c.rows[0]
		if end != nil && bytes.Compare(row.Key, end) >= 0 {
			return nil
		}

		c.rows = c.rows[1:]
		if err := visit(row); err != nil {
			return err
		}
	}
}

// seek skips the rows before key, and reports whether key is the next.
func (c *cursor) seek(key []byte) (bool, error) {
	err := c.until(key, func(kv.KeyValue) error { return nil })
	return len(c.rows) > 0 && bytes.Equal(c.rows[0].Key, key), err
}
