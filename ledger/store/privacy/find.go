package privacy

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sort"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// finder passes to visit, in key order and from the task's cursor on, the rows in the ranges that the run may select.
type finder func(r *run, ctx context.Context, ranges []kv.Range, visit visitor) error

// visitor takes a page of rows, which is not empty.
type visitor = func([]kv.KeyValue) error

// read passes a stage's rows to visit. A finder moves the same cursor as a scan, so either can continue the other.
func (r *run) read(ctx context.Context, s stage, visit visitor) error {
	ranges := s.ranges(r.keys, r.task.Tenant)
	if s.find != nil {
		if err := s.find(r, ctx, ranges, visit); !errors.Is(err, hints.ErrUnusable) {
			return err
		}
	}
	return r.scan(ctx, ranges, visit)
}

// scanHinted is like scan for the rows that are filed under one of the terms, or are in known.
func (r *run) scanHinted(ctx context.Context, ranges []kv.Range, terms []schema.Term, known hints.Set, visit visitor) error {
	span := kv.Range{Begin: r.keys.Relative(ranges[0].Begin), End: r.keys.Relative(ranges[len(ranges)-1].End)}
	if bytes.Compare(r.task.Cursor, span.Begin) > 0 {
		span.Begin = r.task.Cursor
	}

	// Another tenant's term may have the same hash.
	foreign := func(row kv.KeyValue) bool {
		i := sort.Search(len(ranges), func(i int) bool { return bytes.Compare(row.Key, ranges[i].End) < 0 })
		return bytes.Compare(row.Key, ranges[i].Begin) < 0
	}
	return hints.Scan(ctx, r.db, terms, known, span, func(rows []kv.KeyValue) error {
		rows = slices.DeleteFunc(rows, foreign)
		if err := r.unhintMissing(ctx, rows); err != nil {
			return err
		}

		if rows = hints.Existing(rows); len(rows) == 0 {
			return nil
		}
		return visit(rows)
	})
}

func (r *run) unindexed(ctx context.Context) (hints.Set, error) {
	return hints.Unindexed(ctx, r.db, func(id ledger.BudgetID) bool { return id.Tenant == r.task.Tenant })
}

// orderTerms returns the terms of the orders that the run selects, or nil if it must read all.
func (r *run) orderTerms() []schema.Term {
	if r.sweeps() {
		return r.unsweptDays()
	}
	return []schema.Term{schema.AttributeTerm(r.task.Tenant, r.subject())}
}

func (r *run) findOrders(ctx context.Context, ranges []kv.Range, visit visitor) error {
	terms := r.orderTerms()
	if terms == nil {
		return hints.ErrUnusable
	}
	known, err := r.unindexed(ctx)
	if err != nil {
		return err
	}

	if !r.sweeps() {
		listed, more, err := hints.WithAttribute(ctx, r.db, r.task.Tenant, r.subject(), hints.MaxMatches)
		if err != nil || more {
			return cmp.Or(err, hints.ErrUnusable)
		}
		maps.Copy(known, listed)
	}
	return r.scanHinted(ctx, ranges, terms, known, visit)
}

// findPointers finds none: an export shows none, and a complete index strips them when the next stage catches it up.
func (r *run) findPointers(ctx context.Context, _ []kv.Range, _ visitor) error {
	if !r.erases() {
		return nil
	}
	return hints.Read(ctx, r.db, func(kv.Reader) error { return nil })
}

func (r *run) findTexts(ctx context.Context, ranges []kv.Range, visit visitor) error {
	return r.scanHinted(ctx, ranges, []schema.Term{schema.TextTerm(r.task.Tenant)}, nil, visit)
}

// findCodes finds the codes that the subject holds, and those with exceptions or a reason.
func (r *run) findCodes(ctx context.Context, ranges []kv.Range, visit visitor) error {
	held := hints.Set{}
	err := r.eachHeldCode(ctx, func(c *coupon.Code) { held[string(schema.Codes.Key(&schema.Keys{}, c))] = true })
	if err != nil {
		return err
	}
	return r.scanHinted(ctx, ranges, []schema.Term{schema.TextTerm(r.task.Tenant)}, held, visit)
}

// eachHeldCode calls visit with the key fields of each code that the subject holds.
func (r *run) eachHeldCode(ctx context.Context, visit func(*coupon.Code)) error {
	for _, id := range r.customers() {
		held := schema.CodesByHolder.Prefix(r.keys, r.task.Tenant, id).All()
		err := r.db.Scan(ctx, held, func(entries []kv.KeyValue) error {
			for _, entry := range entries {
				if c, err := schema.CodesByHolder.Parse(r.keys, entry.Key); err == nil {
					visit(c)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
