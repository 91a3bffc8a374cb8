package views

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Begin returns the starting point of a bucket's ledger in the store, after all archived entries.
func (s *Views) Begin(r kv.Reader, id ledger.BucketID) (schema.Begin, error) {
	raw, _, err := r.Get(s.keys.Begin(id)).Wait()
	if err != nil {
		return schema.Begin{}, err
	}
	b, err := schema.DecodeBegin(raw)
	if err != nil {
		return b, schema.Corrupt("beginning of bucket "+id.String(), err)
	}
	return b, nil
}

// Archive returns the store's archive, or nil if none is configured.
func (s *Views) Archive() archive.Files { return s.files }

// WithArchive returns views of the same store that read its archive through files.
func (s *Views) WithArchive(files archive.Files) *Views {
	return New(s.db, s.calls, s.cases, s.due, files)
}

// ArchiveFiles calls visit for the row of each archive file, in file number order.
func (s *Views) ArchiveFiles(ctx context.Context, visit func(*schema.ArchiveFile) error) error {
	return s.db.Scan(ctx, s.keys.ArchiveFiles().All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			f, err := s.keys.ReadArchiveFile(row.Key, row.Value)
			if err != nil {
				return err
			}
			if err := visit(f); err != nil {
				return err
			}
		}
		return nil
	})
}

// maxOpenFiles is the number of files that a Reading keeps open for their blocks.
const maxOpenFiles = 32

// A Reading is a reader of archive files. It keeps files open until Close, and is not safe for concurrent use.
type Reading struct {
	s    *Views
	open map[uint64]archive.File
	// evictable holds the numbers of the open files that no caller of File has seen.
	evictable []uint64
	// records and parts cache rows of the store; see locate.
	records map[uint64]*schema.ArchiveFile
	parts   map[ledger.BucketID][]part
}

// ReadArchive returns an archive reader, which the caller must close.
func (s *Views) ReadArchive() *Reading {
	return &Reading{s: s, open: map[uint64]archive.File{}, records: map[uint64]*schema.ArchiveFile{}}
}

// Close closes all open files.
func (a *Reading) Close() {
	for _, f := range a.open {
		_ = f.Close() // the file was only read, so a close error loses nothing
	}
}

// Unreachable returns the GONE error for an unreadable archive file. It wraps fs.ErrNotExist if the file is missing.
func Unreachable(f *schema.ArchiveFile, err error) *ledger.Rejection {
	r := &ledger.Rejection{Code: ledger.Gone, Message: fmt.Sprintf("file %d of the archive (%s) cannot be read", f.Number, f.Name()), Cause: err}
	if errors.Is(err, fs.ErrNotExist) {
		r.Message = fmt.Sprintf("file %d of the archive (%s) is missing from the archive location", f.Number, f.Name())
	}
	return r
}

var errNoFiles = errors.New("archive.files is not set")

// File opens a file by number. The file stays open until Close.
func (a *Reading) File(ctx context.Context, number uint64) (archive.File, error) {
	a.evictable = slices.DeleteFunc(a.evictable, func(n uint64) bool { return n == number })
	if f := a.open[number]; f != nil {
		return f, nil
	}
	meta, err := a.record(ctx, number)
	if err != nil {
		return nil, err
	}
	if a.s.files == nil {
		return nil, Unreachable(meta, errNoFiles)
	}
	f, err := a.s.files.Open(ctx, meta.Name())
	if err != nil {
		return nil, Unreachable(meta, err)
	}
	a.open[number] = f
	return f, nil
}

// Order reads an order's reservations and allocations from an archive file.
func (a *Reading) Order(ctx context.Context, number uint64, tenant, order string) (reservations []ledger.Reservation, allocations []Allocation, err error) {
	f, err := a.File(ctx, number)
	if err != nil {
		return nil, nil, err
	}
	var unprefixed schema.Keys
	for o, err := range f.Orders(ctx, unprefixed.OrderPrefix(tenant, order)) {
		if err != nil {
			return nil, nil, fmt.Errorf("read file %d of the archive: %w", number, err)
		}
		res, allocs, err := archivedOrder(number, o)
		if err != nil {
			return nil, nil, err
		}
		reservations, allocations = append(reservations, *res), append(allocations, allocs...)
	}
	return reservations, allocations, nil
}

func archivedOrder(number uint64, o *archive.Order) (*ledger.Reservation, []Allocation, error) {
	var unprefixed schema.Keys
	res, err := unprefixed.DecodeReservationRow(kv.KeyValue(o.Row))
	if err != nil {
		return nil, nil, err
	}
	res.Archive = number
	var rows []kv.KeyValue
	for _, row := range o.More {
		if unprefixed.IsAllocation(row.Key) {
			rows = append(rows, kv.KeyValue(row))
		}
	}
	allocations, err := allocationsIn(&unprefixed, res.Key, rows)
	return res, allocations, err
}

// ArchivedAllocations returns the allocations of an archived reservation.
func ArchivedAllocations(o *archive.Order) ([]Allocation, error) {
	_, allocations, err := archivedOrder(0, o)
	return allocations, err
}

// ExplainArchived adds the timeline of an archived reservation to ex without using a store. The ledger entries in that
// timeline have only their bucket and sequence number set.
func ExplainArchived(ex *Explanation, number uint64, o *archive.Order) error {
	res, allocations, err := archivedOrder(number, o)
	if err != nil {
		return err
	}
	ex.Reservations, ex.Allocations = append(ex.Reservations, *res), append(ex.Allocations, allocations...)
	for i := range res.Attempts {
		addReceiptEvents(ex, res, &res.Attempts[i], res.Attempts[i].RedeemedCode())
	}
	addAllocationDetails(ex, res)
	slices.SortStableFunc(ex.Timeline, func(a, b TimelineEvent) int { return a.Time.Compare(b.Time) })
	return nil
}

// loadEntry fills in an archived entry from its bucket and sequence number.
func (a *Reading) loadEntry(ctx context.Context, en *Entry) error {
	b, err := a.blockAt(ctx, place{en.Bucket, en.Seq})
	if err == nil {
		en.Entry, en.Time = b.Entries[en.Seq-b.First], b.Time
	}
	return err
}

// readArchived reads the archived reservations and allocations of one benefit of an order, or of all benefits if the
// benefit argument is empty.
func (s *Views) readArchived(ctx context.Context, number uint64, tenant, order, benefit string) (reservations []ledger.Reservation, allocations []Allocation, err error) {
	reader := s.ReadArchive()
	defer reader.Close()
	if reservations, allocations, err = reader.Order(ctx, number, tenant, order); err != nil {
		return nil, nil, err
	}
	isOtherBenefit := func(k ledger.OrderKey) bool { return benefit != "" && k.Benefit != benefit }
	reservations = slices.DeleteFunc(reservations, func(r ledger.Reservation) bool { return isOtherBenefit(r.Key) })
	return reservations, slices.DeleteFunc(allocations, func(a Allocation) bool { return isOtherBenefit(a.Key) }), nil
}

// OrderWithArchive returns an order's reservations, including archived ones. If a reservation's archive file is
// unreadable, its stub is returned instead: the placeholder that holds only the file number.
func (s *Views) OrderWithArchive(ctx context.Context, tenant, order string) ([]ledger.Reservation, error) {
	reservations, err := s.Order(ctx, tenant, order, "")
	for i := range reservations {
		if reservations[i].Archive == 0 {
			continue
		}
		archived, _, readErr := s.readArchived(ctx, reservations[i].Archive, tenant, order, reservations[i].Key.Benefit)
		if readErr == nil && len(archived) > 0 {
			reservations[i] = archived[0]
		}
	}
	return reservations, err
}

// restore replaces the stubs (placeholders left by archiving) in ex with their archived reservations. An unreadable
// file is noted in the timeline.
func (a *Reading) restore(ctx context.Context, ex *Explanation, tenant string) error {
	restored := ex.Reservations[:0]
	filesRead := map[uint64]bool{}
	for i := range ex.Reservations {
		res := &ex.Reservations[i]
		if res.Archive == 0 {
			restored = append(restored, *res)
			continue
		}
		if filesRead[res.Archive] {
			continue
		}
		filesRead[res.Archive] = true
		reservations, allocations, err := a.Order(ctx, res.Archive, tenant, ex.Order)
		var r *ledger.Rejection
		switch {
		case errors.As(err, &r) && r.Code == ledger.Gone:
			ex.Timeline = append(ex.Timeline, TimelineEvent{Benefit: res.Key.Benefit, Text: "was archived, and " + r.Message, About: "archive", AboutID: fmt.Sprint(res.Archive)})
		case err != nil:
			return err
		}
		restored, ex.Allocations = append(restored, reservations...), append(ex.Allocations, allocations...)
	}
	ex.Reservations = restored
	return nil
}
