package reconciler

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// This file handles the integrity cases of buckets.

// OpenCase opens c unless it is already open or an operator has dismissed it.
func (r *Reconciler) OpenCase(ctx context.Context, c casefile.Case) error {
	return r.updateCases(ctx, nil, []casefile.Case{c}, "")
}

// CloseCase closes c with the given resolution.
func (r *Reconciler) CloseCase(ctx context.Context, c casefile.Case, resolution string) error {
	return r.updateCases(ctx, []casefile.Case{c}, nil, resolution)
}

// RestoreEvents recreates the missing events of an EVENT_GAP case, closes the case and returns the number of events.
func (r *Reconciler) RestoreEvents(ctx context.Context, c casefile.Case) (events int, err error) {
	slash := max(0, strings.LastIndexByte(c.Subject, '/'))
	id, ok := ledger.ParseBucket(c.Budget, c.Subject[:slash])
	from, err := strconv.ParseUint(strings.TrimPrefix(c.Subject[slash:], "/"), 10, 64)
	if c.Kind != casefile.EventGap || !ok || err != nil {
		return 0, &ledger.Rejection{Code: ledger.InvalidArgument, Field: "case_id", Value: fmt.Sprintf("%.80q", c.ID()), Limit: "a case of kind " + casefile.EventGap.String(), Message: "is not about missing events"}
	}
	if events, err = r.outbox.Restore(ctx, id, from); err != nil {
		return events, err
	}
	return events, r.CloseCase(ctx, c, "its events were restored")
}

// Settled reports whether an operator has dismissed c; see [casefile.Case.Settled].
func (r *Reconciler) Settled(ctx context.Context, c casefile.Case) (settled bool, err error) {
	err = r.db.Read(ctx, func(tx kv.Reader) error {
		cur, err := r.cases.Find(tx, c.Tenant, c.ID())
		settled = c.Settled(cur)
		return err
	})
	return settled, err
}

func (r *Reconciler) updateCases(ctx context.Context, before, after []casefile.Case, resolution string) error {
	return r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		return r.cases.Change(tx, r.db.Now(), before, after, resolution)
	})
}

// BucketCases returns the open cases for balance drift and broken hash chains.
func (r *Reconciler) BucketCases(ctx context.Context) (open []casefile.Case, err error) {
	err = r.db.Read(ctx, func(tx kv.Reader) error {
		kinds := []casefile.Kind{casefile.ChainBreak, casefile.BalanceDrift}
		byKind, err := db.Gather(tx, kinds, func(tx kv.Reader, kind casefile.Kind) ([]casefile.Case, error) {
			ofKind, _, err := r.readOpenCases(tx, r.keys.OpenCases(kind))
			return ofKind, err
		})
		open = slices.Concat(byKind...)
		return err
	})
	return open, err
}
