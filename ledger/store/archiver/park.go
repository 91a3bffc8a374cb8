package archiver

import (
	"cmp"
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Park sets an unfinished file aside so that other budgets can be archived. The file's own budget starts no new file
// until the parked file is finished.
func (a *Archiver) Park(ctx context.Context, number uint64) error {
	return a.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		f, err := a.file(tx, number)
		if err != nil {
			return err
		}
		if f.Step != schema.ArchiveDone {
			tx.Set(a.parkedKey(f), schema.EncodeSeen(number))
		}
		return nil
	})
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

// nextNumber returns the number of the next file. It returns ErrBusy if the newest file is unfinished and not parked.
func (a *Archiver) nextNumber(r kv.Reader) (uint64, error) {
	newest, err := a.newestFile(r)
	if err != nil || newest == nil {
		return 1, err
	}
	if newest.Step == schema.ArchiveDone {
		return newest.Number + 1, nil
	}

	_, parked, err := r.Get(a.parkedKey(newest)).Wait()
	if !parked {
		return 0, cmp.Or(err, ErrBusy)
	}
	return newest.Number + 1, nil
}

// checkUnclaimed returns ErrBusy if a parked file may hold a budget that f needs. b gets the CHECKPOINT of f.
func (a *Archiver) checkUnclaimed(r kv.Reader, f *schema.ArchiveFile, b *ledger.Budget) error {
	ownFile := r.Get(a.keys.ParkedFile(b.ID))
	busy, err := a.busyPartitions(r, b.ID.Tenant)
	if err != nil {
		return err
	}

	var needed partitionSet
	switch {
	case f.Shared != nil:
		needed = partitionsOfFile(f)
	case b.Kind == ledger.KindWallet:
		needed = partitionOf(b.ID)
	}

	_, hasOwnFile, err := ownFile.Wait()
	if hasOwnFile || busy&needed != 0 {
		return ErrBusy
	}
	return err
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
