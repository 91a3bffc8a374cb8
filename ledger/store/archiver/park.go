package archiver

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Park sets an unfinished file aside so that other budgets can be archived. The file's own budget starts no new file
// until the parked file is finished. Below store format 3, which allows only the newest file to be unfinished, Park
// does nothing and returns false.
func (a *Archiver) Park(ctx context.Context, number uint64) (parked bool, err error) {
	err = a.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		isFormat3 := a.db.AtLeast(tx, schema.Format3)
		f, err := a.file(tx, number)
		if err != nil {
			return err
		}
		if parked, err = isFormat3.Wait(); parked && f.Step != schema.ArchiveDone {
			tx.Set(a.keys.ParkedFile(f.Owner()), schema.EncodeSeen(number))
		}
		return err
	})
	return parked, err
}

// Parked returns the numbers of all parked files.
func (a *Archiver) Parked(ctx context.Context) (numbers []uint64, err error) {
	err = a.db.Scan(ctx, a.keys.ParkedFiles().All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			n, err := schema.DecodeSeen(row.Value)
			if err != nil {
				return schema.Corrupt("parked archive file", err)
			}
			numbers = append(numbers, n)
		}
		return nil
	})
	return numbers, err
}

// Progress returns the stored row of an archive file, which records the step that the file has reached.
func (a *Archiver) Progress(ctx context.Context, number uint64) (f *schema.ArchiveFile, err error) {
	err = a.db.Read(ctx, func(r kv.Reader) error {
		f, err = a.file(r, number)
		return err
	})
	return f, err
}

func (a *Archiver) file(r kv.Reader, number uint64) (*schema.ArchiveFile, error) {
	k := a.keys.ArchiveFile(number)
	raw, err := db.RequireRow(r.Get(k), fmt.Sprintf("file %d of the archive", number))
	if err != nil {
		return nil, err
	}
	return a.keys.ReadArchiveFile(k, raw)
}

// nextNumber returns the number of a budget's next file. It returns ErrBusy if the budget may be in a parked file or
// any file is in progress.
func (a *Archiver) nextNumber(r kv.Reader, b *ledger.Budget) (uint64, error) {
	parkedRow, sharedRow := r.Get(a.keys.ParkedFile(b.ID)), r.Get(a.keys.ParkedFile(ledger.BudgetID{Tenant: b.ID.Tenant}))
	newest, err := a.newestFile(r)
	if err != nil {
		return 0, err
	}
	_, busy, err := parkedRow.Wait()
	if err == nil && !busy && b.Kind == ledger.KindWallet {
		_, busy, err = sharedRow.Wait()
	}
	if err == nil && !busy && newest != nil && newest.Step != schema.ArchiveDone {
		var parked bool
		_, parked, err = r.Get(a.keys.ParkedFile(newest.Owner())).Wait()
		busy = !parked
	}
	switch {
	case err != nil:
		return 0, err
	case busy:
		return 0, ErrBusy
	case newest == nil:
		return 1, nil
	}
	return newest.Number + 1, nil
}

// lastDone returns the highest file number below limit whose file is finished, or 0 if there is none.
func (a *Archiver) lastDone(ctx context.Context, limit uint64) (uint64, error) {
	const page = 64
	for limit > 1 {
		var done uint64
		err := a.db.Read(ctx, func(r kv.Reader) error {
			rows, _, err := r.Range(kv.Range{Begin: a.keys.ArchiveFile(1), End: a.keys.ArchiveFile(limit)}, kv.RangeOptions{Limit: page, Reverse: true}).Wait()
			for i := 0; err == nil && done == 0 && i < len(rows); i++ {
				var f *schema.ArchiveFile
				if f, err = a.keys.ReadArchiveFile(rows[i].Key, rows[i].Value); err == nil && f.Step == schema.ArchiveDone {
					done = f.Number
				}
			}
			return err
		})
		if err != nil || done != 0 {
			return done, err
		}
		limit -= min(limit, page)
	}
	return 0, nil
}
