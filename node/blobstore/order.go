package blobstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// ErrNoOrder means that no archive file contains the order.
var ErrNoOrder = errors.New("not found in the archive")

// archivedBenefit is one benefit of an order, with the header of its file.
type archivedBenefit struct {
	*archive.Header
	*archive.Order
}

// olderThan reports whether t's file precedes the file with header h. An order can be in two files: an order that
// changes while its file is being written stays in the store and is archived again later.
func (t *archivedBenefit) olderThan(h *archive.Header) bool {
	return cmp.Or(cmp.Compare(t.Incarnation, h.Incarnation), cmp.Compare(t.Number, h.Number)) < 0
}

// Explain returns an archived order's history, using only the files.
func (f *Files) Explain(ctx context.Context, tenant, order string) (*views.Explanation, error) {
	names, err := f.list(ctx)
	if err != nil {
		return nil, err
	}
	tenantDir, _, _ := strings.Cut((&archive.Header{Budget: ledger.BudgetID{Tenant: tenant}}).Name(), "/")
	// headers holds the header of each file, by name. newest holds the latest copy of each benefit, by store key.
	ex, headers, newest := &views.Explanation{Order: order}, map[string]*archive.Header{}, map[string]archivedBenefit{}
	var keys schema.Keys
	for _, name := range names {
		if !strings.HasPrefix(name, tenantDir+"/") {
			continue
		}
		err := f.withFile(ctx, name, func(r *reader) error {
			headers[name] = r.header
			for o, err := range (joinedFile{r, f, name}).Orders(ctx, keys.OrderPrefix(tenant, order)) {
				if err != nil {
					return err
				}
				if prev, ok := newest[string(o.Key)]; !ok || prev.olderThan(r.header) {
					newest[string(o.Key)] = archivedBenefit{r.header, o.Clone()}
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	for _, key := range slices.Sorted(maps.Keys(newest)) {
		if err := views.ExplainArchived(ex, newest[key].Number, newest[key].Order); err != nil {
			return nil, err
		}
	}
	if len(ex.Reservations) == 0 {
		return nil, fmt.Errorf("order %.40q of tenant %s: %w; it may still be in the store (coffer order explain)", order, tenant, ErrNoOrder)
	}
	for i := range ex.Timeline {
		if en := ex.Timeline[i].Entry; en != nil {
			if err := f.loadEntry(ctx, headers, en); err != nil {
				return nil, err
			}
		}
	}
	return ex, nil
}

// loadEntry fills in an entry from its bucket and sequence number. It leaves the entry unchanged if no file contains
// it.
func (f *Files) loadEntry(ctx context.Context, headers map[string]*archive.Header, en *views.Entry) error {
	// After a restore, two files may have different entries with one number. The later file counts.
	newestFirst := slices.SortedFunc(maps.Keys(headers), func(x, y string) int {
		return cmp.Or(cmp.Compare(headers[y].Incarnation, headers[x].Incarnation), cmp.Compare(headers[y].Number, headers[x].Number))
	})

	for _, name := range newestFirst {
		if !mayContain(headers[name], en) {
			continue
		}

		var found bool
		err := f.withFile(ctx, name, func(r *reader) (err error) {
			found, err = r.loadEntry(ctx, en)
			return err
		})
		if err != nil || found {
			return err
		}
	}
	return nil
}

func mayContain(h *archive.Header, en *views.Entry) bool {
	c := h.CutOf(en.Bucket.Index)
	return h.Shared != nil || h.Budget == en.Bucket.Budget && c != nil && c.From <= en.Seq && en.Seq <= c.To
}

func (r *reader) loadEntry(ctx context.Context, en *views.Entry) (found bool, err error) {
	for row, err := range schema.ArchivedBlocks(ctx, r, en.Bucket, en.Seq) {
		if err != nil {
			return false, err
		}
		b, err := new(schema.Keys).ReadBlock(row.Key, row.Value)
		if err != nil {
			return false, err
		}

		if i := en.Seq - b.First; i < uint64(len(b.Entries)) {
			en.Entry, en.Time = b.Entries[i], b.Time
			return true, nil
		}
	}

	if r.header.Shared == nil {
		return false, fmt.Errorf("entry %d is missing from its block", en.Seq)
	}
	return false, nil
}

// withFile opens a file, calls use, and closes the file.
func (f *Files) withFile(ctx context.Context, name string, use func(*reader) error) error {
	r, err := f.open(ctx, name)
	if err != nil {
		return err
	}
	if err = use(r); err != nil {
		err = fmt.Errorf("%s: %w", name, err)
	}
	return errors.Join(err, r.Close())
}
