package migrate

import (
	"context"
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Bounds of one page.
const (
	pageRows  = 500
	pageBytes = 1 << 20
)

// Migration migrates one store. Several processes may run it at once.
type Migration struct {
	// RaisedFrom is the format from which [Migration.Prepare] has raised the store, or 0.
	RaisedFrom uint64

	db    *db.DB
	keys  *schema.Keys
	views *views.Views
	cases *cases.Cases

	endRevokedHolds EndHolds
}

// New returns the migration of the store in d.
func New(d *db.DB, v *views.Views, c *cases.Cases, endRevokedHolds EndHolds) *Migration {
	return &Migration{db: d, keys: &d.Keys, views: v, cases: c, endRevokedHolds: endRevokedHolds}
}

// Progress describes a step after one of its pages.
type Progress struct {
	// Step names the rows that the step migrates, such as "wallets".
	Step string
	// Rows is the number of rows that this process has read in the step.
	Rows uint64
	// Done is set after the last page.
	Done bool
}

// NextStep returns the name of the first step that remains in the store's known format, or "".
func (m *Migration) NextStep(ctx context.Context) (string, error) {
	pending, err := m.pending(ctx, m.db.KnownFormat())
	if len(pending) == 0 {
		return "", err
	}
	return pending[0].name, err
}

// Run takes the remaining steps up to a format, which the store must have. If report is not nil, Run calls it after
// each page.
func (m *Migration) Run(ctx context.Context, format uint64, report func(Progress)) error {
	pending, err := m.pending(ctx, format)
	if err != nil {
		return err
	}

	for _, s := range pending {
		if err := m.take(ctx, s, report); err != nil {
			return fmt.Errorf("migrate the store's %s: %w", s.name, err)
		}
	}
	return nil
}

// pending returns the unfinished steps up to a format that the store needs.
func (m *Migration) pending(ctx context.Context, format uint64) (pending []step, err error) {
	steps := m.steps()
	err = m.db.Read(ctx, func(r kv.Reader) error {
		pending = nil
		cursors := make([]kv.Value, len(steps))
		for i, s := range steps {
			cursors[i] = r.Get(m.keys.MigrationCursor(s.name))
		}

		origin, err := m.readOrigin(r)
		if err != nil {
			return err
		}

		for i, s := range steps {
			_, done, err := awaitCursor(cursors[i])
			if err != nil {
				return err
			}
			if !done && s.format <= format && s.needed(origin) {
				pending = append(pending, s)
			}
		}
		return nil
	})
	return pending, err
}

// awaitCursor returns the key, without the store's prefix, at which a step continues. It is nil before the first page.
func awaitCursor(read kv.Value) (next []byte, done bool, err error) {
	next, started, err := read.Wait()
	return next, started && len(next) == 0, err
}

// take runs the pages of a step. It halves a page whose writes are too large or too slow for one transaction.
func (m *Migration) take(ctx context.Context, s step, report func(Progress)) error {
	progress := Progress{Step: s.name}

	for limit := db.BatchSize(ctx, pageRows); !progress.Done; {
		var rows int
		var done bool
		err := m.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
			rows, done, err = m.takePage(tx, s, limit)
			return err
		})

		if prepare, isAsked := errors.AsType[preparation](err); isAsked {
			if err := prepare(ctx); err != nil {
				return err
			}
			continue
		}

		overwhelmed := errors.Is(err, kv.ErrTxTooLarge) || errors.Is(err, kv.ErrTimedOut)
		if overwhelmed && limit > 1 && ctx.Err() == nil {
			limit /= 2
			continue
		}
		if err != nil {
			return err
		}

		progress.Rows += uint64(rows)
		progress.Done = done
		if report != nil {
			report(progress)
		}
	}
	return nil
}

// takePage migrates up to limit rows from the step's cursor on, and moves the cursor past them.
func (m *Migration) takePage(tx kv.Tx, s step, limit int) (count int, done bool, err error) {
	cursor := m.keys.MigrationCursor(s.name)
	next, done, err := awaitCursor(tx.Get(cursor))
	if err != nil || done {
		return 0, done, err
	}

	remaining := s.rows
	if next != nil {
		remaining.Begin = m.keys.Absolute(next)
	}
	read, more, err := tx.Snapshot().Range(remaining, kv.RangeOptions{Limit: limit}).Wait()
	if err != nil {
		return 0, false, err
	}

	rows := firstBytes(read, pageBytes)
	done = !more && len(rows) == len(read)
	if done {
		tx.Set(cursor, nil)
	} else {
		tx.Set(cursor, m.keys.Relative(kv.After(rows[len(rows)-1].Key)))
	}
	return len(rows), done, s.page(tx, rows)
}

// firstBytes returns the leading rows that fit into size bytes. No single row is larger than a page.
func firstBytes(rows []kv.KeyValue, size int) []kv.KeyValue {
	for i, row := range rows {
		if size -= len(row.Key) + len(row.Value); size < 0 {
			return rows[:i]
		}
	}
	return rows
}
