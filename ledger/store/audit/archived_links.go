package audit

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// startsPerTx is the number of ledger starts that one transaction compares with the archive's records.
const startsPerTx = 256

// fileEndsAt reports whether a bucket's entries in some file end with entry seq and at the given point. The record of
// a shared file has no points; a replay of the wallet checks those.
func (s *Auditor) fileEndsAt(r kv.Reader, id ledger.BucketID, seq uint64, at archive.Point) (bool, error) {
	if seq == 0 {
		return at == archive.Point{}, nil
	}

	raw, ok, err := r.Get(s.keys.ArchivedUpTo(id, seq)).Wait()
	if err != nil || !ok {
		return false, err
	}
	number, err := schema.DecodeSeen(raw)
	if err != nil {
		return false, schema.Corrupt("archive index row", err)
	}

	key := s.keys.ArchiveFile(number)
	if raw, ok, err = r.Get(key).Wait(); err != nil || !ok {
		return false, err
	}
	f, err := s.keys.ReadArchiveFile(key, raw)
	if err != nil || f.Step < schema.ArchiveCut {
		return false, err
	}
	if f.Shared != nil {
		return f.Budget.Tenant == id.Budget.Tenant && at.Time.Before(f.Until), nil
	}
	c := f.CutOf(id.Index)
	return f.Budget == id.Budget && c != nil && c.To == seq && c.After == at, nil
}

// checkCuts checks that each range of a file continues an earlier file, and has left the store.
func (a *audit) checkCuts(ctx context.Context, f *schema.ArchiveFile) error {
	problems, err := db.ReadEach(ctx, a.s.db, f.Cuts, startsPerTx, func(r kv.Reader, c archive.Cut) (string, error) {
		id := ledger.BucketID{Budget: f.Budget, Index: c.Bucket}
		db.Prefetch(r, a.s.keys.Begin(id))
		continues, err := a.s.fileEndsAt(r, id, c.From-1, c.Before)
		if !continues {
			return fmt.Sprintf("archive file %d covers bucket %s from entry %d, which does not continue from the previous file", f.Number, id, c.From), err
		}

		begin, err := a.s.Begin(r, id)
		if begin.Seq < c.To {
			return fmt.Sprintf("the ledger of bucket %s begins after entry %d, but archive file %d ends with entry %d", id, begin.Seq, f.Number, c.To), err
		}
		return "", err
	})
	a.reportArchive(problems)
	return err
}

// checkLedgerStarts checks that each stored ledger begins where a file ends.
func (a *audit) checkLedgerStarts(ctx context.Context) error {
	check := func(r kv.Reader, row kv.KeyValue) (string, error) {
		id, keyErr := a.s.keys.ReadBegin(row.Key)
		begin, err := schema.DecodeBegin(row.Value)
		if err = errors.Join(keyErr, err); err != nil {
			return "", schema.Corrupt("ledger start", err)
		}

		if ok, err := a.s.fileEndsAt(r, id, begin.Seq, begin.Point); ok || err != nil {
			return "", err
		}
		return fmt.Sprintf("the ledger of bucket %s begins after entry %d, but no archive file ends there with the same balances and hash", id, begin.Seq), nil
	}

	var n uint64
	return a.s.db.Scan(ctx, a.s.keys.BeginPrefix().All(), func(rows []kv.KeyValue) error {
		n += uint64(len(rows))
		a.progress("archive", n)

		problems, err := db.ReadEach(ctx, a.s.db, rows, startsPerTx, check)
		a.reportArchive(problems)
		return err
	})
}

// checkWalletCounts checks that as many wallets point to each shared file as it holds.
func (a *audit) checkWalletCounts(ctx context.Context, want map[uint64]uint64) error {
	got := map[uint64]uint64{}
	err := a.s.db.Scan(ctx, a.s.keys.ArchivedRanges(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			_, number, err := a.s.keys.ReadArchivedUpTo(row)
			if err != nil {
				return err
			}
			got[number]++
		}
		return nil
	})
	if err != nil {
		return err
	}

	for _, number := range slices.Sorted(maps.Keys(want)) {
		if got[number] != want[number] {
			a.report(checkArchive, "archive file %d has %d wallets, but %d refer to it", number, want[number], got[number])
		}
	}
	return nil
}

func (a *audit) reportArchive(problems []string) {
	for _, problem := range problems {
		if problem != "" {
			a.report(checkArchive, "%s", problem)
		}
	}
}
