package exports

import (
	"context"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/store/privacy"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxWaitingRows is the number of rows whose reasons an export reads together.
const maxWaitingRows = 1024

// reasonColumns returns the columns of an exported row that may refer to a reason. The rest of the array is nil.
func reasonColumns(row any) [2]*string {
	switch r := row.(type) {
	case *entryRow:
		return [2]*string{&r.Cause, &r.CorrelationID}
	case *statementRow:
		return [2]*string{&r.Cause}
	case *spendingRow:
		return [2]*string{&r.Grant}
	case *creditSaleRow:
		return [2]*string{&r.Keys}
	case *walletRow:
		return [2]*string{&r.Grant}
	}
	return [2]*string{}
}

func refersToReason(column *string) bool {
	return column != nil && strings.Contains(*column, schema.ReasonPrefix)
}

// revealingWriter passes rows on in order, with the text of their reasons. From the first reference on, rows wait.
type revealingWriter[T any] struct {
	store   *privacy.Store
	tenant  string
	next    func(*T) error
	waiting []T
}

func (w *revealingWriter[T]) write(ctx context.Context, row *T) error {
	columns := reasonColumns(row)
	mustWait := len(w.waiting) > 0 || slices.ContainsFunc(columns[:], refersToReason)
	if !mustWait {
		return w.next(row)
	}

	w.waiting = append(w.waiting, *row)
	if len(w.waiting) < maxWaitingRows {
		return nil
	}
	return w.flush(ctx)
}

func (w *revealingWriter[T]) flush(ctx context.Context) error {
	if len(w.waiting) == 0 {
		return nil
	}

	var texts []*string
	for i := range w.waiting {
		for _, column := range reasonColumns(&w.waiting[i]) {
			if refersToReason(column) {
				texts = append(texts, column)
			}
		}
	}
	if err := w.store.RevealReasons(ctx, w.tenant, texts...); err != nil {
		return err
	}

	for i := range w.waiting {
		if err := w.next(&w.waiting[i]); err != nil {
			return err
		}
	}
	w.waiting = w.waiting[:0]
	return nil
}
