package scan

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// NoteIndex stores notes, such as the opening of a case, until they are written to their budget's
// ledger as NOTE entries. *due.Store implements it.
type NoteIndex interface {
	Now() time.Time
	// Notes returns up to n of a tenant's queued notes, oldest first.
	Notes(ctx context.Context, tenant string, n int) ([]ledger.Noted, error)
	// Told dequeues notes that have been written to their ledgers.
	Told(ctx context.Context, notes []ledger.Noted) error
}

// Notes writes queued notes to their budgets' ledgers as NOTE entries. If a note records the opening of a case, Notes
// may also freeze the budget, depending on the case's kind and the budget's risk class. Commands are idempotent per
// note, so each opening of a case freezes the budget at most once and does not undo an operator's unfreeze. Notes is
// safe for concurrent use.
type Notes struct {
	idx  NoteIndex
	exec Executor
	log  zerolog.Logger

	mu     sync.Mutex
	status NotesStatus
}

// NotesStatus holds totals since the process started.
type NotesStatus struct {
	// Frozen counts frozen budgets. Took is the time from the opening of a case to the freezing of its budget, summed
	// over all freezes.
	Frozen uint64
	Took   time.Duration
}

// NewNotes returns a Notes. Register its Handle method with Work.Handle.
func NewNotes(idx NoteIndex, exec Executor, log zerolog.Logger) *Notes {
	return &Notes{idx: idx, exec: exec, log: log}
}

// Status returns the freeze counters.
func (w *Notes) Status() NotesStatus {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.status
}

// Handle writes up to n notes of a tenant.
func (w *Notes) Handle(ctx context.Context, tenant string, n int) (int, error) {
	notes, err := w.idx.Notes(ctx, tenant, n)
	if err != nil || len(notes) == 0 {
		return 0, err
	}
	cmds := make([]ledger.Command, len(notes))
	for i := range notes {
		cmds[i] = notes[i].Command()
	}
	replies := w.exec.DoAll(ctx, cmds)
	var mu sync.Mutex
	var written []ledger.Noted
	err = db.Overlap(ctx, len(notes), db.ScanWidth(ctx), func(i int) error {
		r := replies[i]
		if errors.Is(r.Err, &ledger.Rejection{Code: ledger.BudgetNotFound}) {
			withBudget(w.log.Warn(), notes[i].Budget, nil).Str("note", notes[i].What).Str("about", notes[i].About).Msg("dropping a note for an unknown budget")
			r.Err = nil
		} else if r.Err == nil {
			r.Err = w.freezeIfRequired(ctx, &notes[i], r.Result.Definition)
		}
		if r.Err == nil {
			mu.Lock()
			defer mu.Unlock()
			written = append(written, notes[i])
		}
		return r.Err
	})
	return len(written), errors.Join(w.idx.Told(ctx, written), err)
}

// freezeIfRequired freezes b if n records the opening of a case whose kind requires a freeze for b's risk class.
func (w *Notes) freezeIfRequired(ctx context.Context, n *ledger.Noted, b *ledger.Budget) error {
	kind, _, _ := strings.Cut(n.About, "/")
	if n.What != casefile.NoteOpened || !casefile.KindOf(kind).Freezes(b.Policy.Risk) {
		return nil
	}
	r := w.exec.DoAll(ctx, []ledger.Command{n.Freeze()})[0]
	if errors.Is(r.Err, &ledger.Rejection{Code: ledger.BudgetIllegalState}) {
		return nil // already frozen or closed
	}
	if r.Err != nil || r.Result.Replayed {
		return r.Err
	}
	withBudget(w.log.Warn(), n.Budget, nil).Str("case", n.About).Msg("a case has frozen the budget; it rejects new reservations")
	w.mu.Lock()
	defer w.mu.Unlock()
	w.status.Frozen++
	w.status.Took += max(0, w.idx.Now().Sub(n.At))
	return nil
}
