package privacy

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

func exceptionsOf(k *schema.Keys, tenant string) []kv.Range {
	return []kv.Range{k.AllExceptions().Str(tenant).All()}
}

// findExceptions reads only the rows of the subject's own values if a limit has one attribute. With several, any row may
// have one of them.
func (r *run) findExceptions(ctx context.Context, ranges []kv.Range, visit visitor) error {
	if r.sweeps() {
		return r.scan(ctx, ranges, visit)
	}

	var narrowed []kv.Range
	for _, l := range r.limits {
		switch {
		case !l.ExceptionRows:
		case len(l.By) > 1:
			narrowed = append(narrowed, r.keys.Exceptions(l.Tenant, l.Name).All())
		default:
			for v := range r.own(true) {
				narrowed = append(narrowed, kv.KeyRange(r.keys.Exceptions(l.Tenant, l.Name).Str(v.Value)))
			}
		}
	}

	slices.SortFunc(narrowed, func(a, b kv.Range) int { return bytes.Compare(a.Begin, b.Begin) })
	narrowed = slices.CompactFunc(narrowed, func(a, b kv.Range) bool { return bytes.Equal(a.Begin, b.Begin) })
	return r.scan(ctx, narrowed, visit)
}

// deleteExceptionRow deletes an exception of the subject. A sweep deletes those that ended before its cutoff.
func (r *run) deleteExceptionRow(row kv.KeyValue) (*change, error) {
	_, name, _, err := r.keys.ExceptionOf(row.Key)
	l := r.limits[name]
	if err != nil || l == nil { // the limit is newer than the stage
		return nil, err
	}

	e, err := r.keys.DecodeExceptionRow(l, row)
	if err != nil {
		return nil, err
	}

	outdated := r.sweeps() && !e.Active(r.cutoff)
	if !outdated && !r.owns(e.Subject) {
		return nil, nil
	}
	return &change{Record: Record{"exception", l.Name, describeException(e)}, write: func(tx kv.Tx) { tx.Clear(row.Key) }}, nil
}

func describeException(e *ledger.Exception) string {
	text := fmt.Sprintf("%s: at most %d", describe(e.Subject), e.Max)
	if !e.Ends.IsZero() {
		text += " until " + e.Ends.UTC().Format(time.RFC3339)
	}
	return text
}
