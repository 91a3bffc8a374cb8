package privacy

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxSuperseded bounds the superseded files that an erasure names.
const maxSuperseded = 50

// noteSuperseded lists the files that name the subject, and that the store does not know because they were written after
// its backup. It changes none: if this store is a rehearsal, the original still uses them.
func (r *run) noteSuperseded(ctx context.Context) error {
	names, err := r.unknownFiles(ctx)
	if err != nil {
		return err
	}

	names = slices.DeleteFunc(names, func(name string) bool { return !r.mayBeIn(ctx, name) })
	if more := len(names) - maxSuperseded; more > 0 {
		names = append(names[:maxSuperseded], fmt.Sprintf("and %d more", more))
	}
	if len(names) > 0 && ctx.Err() == nil {
		note(&r.task.Remaining, "archive files that a restore has superseded, with their .attributes: "+strings.Join(names, ", "))
	}
	return ctx.Err()
}

// unknownFiles returns the names of the files in the archive of a restored store that it has no record of.
func (r *run) unknownFiles(ctx context.Context) (names []string, err error) {
	var incarnation uint64
	err = r.db.Read(ctx, func(rd kv.Reader) (err error) {
		incarnation, err = r.db.Incarnation(rd)
		return err
	})
	if err != nil || incarnation == 1 || r.views.Archive() == nil {
		return nil, err
	}

	// The listing comes first, because a new file has its record before it is written.
	names, err = r.views.Archive().Names(ctx)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		note(&r.task.Remaining, "any archive files that a restore has superseded, because the archive cannot be listed")
	}

	known := map[string]bool{}
	err = hints.AllFiles(r.db).Each(ctx, nil, func(f hints.File) error {
		known[f.Name()] = true
		return nil
	})
	return slices.DeleteFunc(names, func(name string) bool { return known[name] }), err
}

// mayBeIn reports whether a file is the tenant's, and has an order that names the subject or cannot be read.
func (r *run) mayBeIn(ctx context.Context, name string) bool {
	file, err := r.views.Archive().Open(ctx, name)
	if err != nil {
		note(&r.task.Remaining, "archive files that cannot be read (coffer archive verify)")
		return false
	}
	defer file.Close() //nolint:errcheck // it was only read

	if file.Header().Budget.Tenant != r.task.Tenant {
		return false
	}
	for o, err := range file.Orders(ctx, nil) {
		if err != nil {
			return true
		}
		if res, err := new(schema.Keys).DecodeReservationRow(kv.KeyValue(o.Row)); err != nil || r.names(res) {
			return true
		}
	}
	return false
}
