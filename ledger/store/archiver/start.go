package archiver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// ErrBusy is returned while another file is unfinished.
var ErrBusy = errors.New("another archive file is in progress")

// Start creates the row of a planned file. It always verifies the entries first, so that inconsistent data is never
// archived. Afterwards, no entry of the budget can be written with a time before the plan's cutoff.
func (a *Archiver) Start(ctx context.Context, p *Plan) (f *schema.ArchiveFile, err error) {
	budget, err := a.Definition(ctx, p.Budget)
	if err != nil {
		return nil, err
	}
	for i := range p.Cuts {
		id := ledger.BucketID{Budget: p.Budget, Index: p.Cuts[i].Bucket}
		v, err := a.audit.VerifyUpTo(ctx, id, p.Cuts[i].To, budget.Policy.Floor())
		if err == nil && v.Problem != "" {
			err = schema.Corrupt("ledger of "+id.String(), fmt.Errorf("cannot be archived: %s", v.Problem))
		}
		if err != nil {
			return nil, err
		}
	}
	if err := a.finalize(ctx, p); err != nil {
		return nil, err
	}
	err = a.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		f = &schema.ArchiveFile{Header: p.Header, Step: schema.ArchivePlanned, Partitions: p.partitions}
		err = db.Steps(tx,
			func(r kv.Reader) (err error) { f.Number, err = a.nextNumber(r); return err },
			func(r kv.Reader) error { return a.checkUnclaimed(r, f, budget) },
			func(r kv.Reader) error { return a.checkCurrent(r, p) })
		if err != nil {
			return err
		}
		f.Incarnation, err = a.db.Incarnation(tx)
		if err != nil {
			return err
		}
		tx.Set(a.keys.ArchiveFile(f.Number), schema.EncodeArchiveFile(f))

		if divided := assignedPartitions(ctx) != allPartitions; divided { // the other nodes do not wait for this file
			tx.Set(a.parkedKey(f), schema.EncodeSeen(f.Number))
		}
		return nil
	})
	return f, err
}

// finalize keeps later entries out of the period that a plan covers.
func (a *Archiver) finalize(ctx context.Context, p *Plan) error {
	cutoff := p.Until.Add(-time.Millisecond)
	if p.Shared == nil {
		return a.Finalize(ctx, p.Budget, cutoff)
	}
	return a.FinalizeTenant(ctx, p.Budget.Tenant, cutoff)
}

// newestFile returns the file with the highest number, or nil.
func (a *Archiver) newestFile(r kv.Reader) (*schema.ArchiveFile, error) {
	rows, _, err := r.Range(a.keys.ArchiveFiles().All(), kv.RangeOptions{Limit: 1, Reverse: true}).Wait()
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	return a.keys.ReadArchiveFile(rows[0].Key, rows[0].Value)
}

// InProgress returns the newest file if it is unfinished, or nil.
func (a *Archiver) InProgress(ctx context.Context) (f *schema.ArchiveFile, err error) {
	err = a.db.Read(ctx, func(r kv.Reader) error {
		f, err = a.newestFile(r)
		return err
	})
	if err != nil || f == nil || f.Step == schema.ArchiveDone {
		return nil, err
	}
	return f, nil
}

// checkCurrent returns ErrBusy if another file has taken entries of a plan since it was made.
func (a *Archiver) checkCurrent(r kv.Reader, p *Plan) error {
	return db.Interleave(r, len(p.Cuts), func(r kv.Reader, i int) error {
		cut := &p.Cuts[i]
		begin, err := a.Begin(r, ledger.BucketID{Budget: p.Budget, Index: cut.Bucket})
		if err == nil && begin.Seq >= cut.From {
			return ErrBusy
		}
		return err
	})
}
