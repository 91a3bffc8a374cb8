package storecopy

import (
	"bytes"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

var errHasLedger = errors.New("it already has a ledger; choose a new directory, database or prefix")

// housekeeping returns the prefixes of the rows that nodes write although no user has created anything, in key order.
// Every other row counts as a user's, so that a new table is never deleted by oversight.
func (s *Side) housekeeping() []schema.Key {
	const metadata, members, signals, relays, sessions, staffNames = "M", "H", "S", "T", "p", "t"
	k := s.keys
	prefixes := []schema.Key{
		k.Table(metadata), k.Table(members), k.Leader(), k.Table(signals), k.Table(relays),
		k.Table(schema.TableIndex), k.CatalogBackfill(), k.ArchiveSteady(),
		// Someone has logged in to the console, or sent a call that was refused.
		k.Table(sessions), k.Table(staffNames), k.CallRing(), k.Table(schema.TableGuess),
	}
	for partition := range uint64(schema.Partitions) {
		prefixes = append(prefixes, k.ReconcileCursor(partition))
	}
	slices.SortFunc(prefixes, func(a, b schema.Key) int { return bytes.Compare(a, b) })
	return prefixes
}

// requireUnused fails if the side has a row other than housekeeping.
func (s *Side) requireUnused(r kv.Reader) error {
	first := kv.RangeOptions{Limit: 1}
	var gaps []kv.Rows
	rest := s.all()
	for _, prefix := range s.housekeeping() {
		gaps = append(gaps, r.Range(kv.Range{Begin: rest.Begin, End: prefix}, first))
		rest.Begin = prefix.All().End
	}
	gaps = append(gaps, r.Range(rest, first))

	for _, gap := range gaps {
		rows, _, err := gap.Wait()
		if err != nil {
			return err
		}
		if len(rows) > 0 {
			return errHasLedger
		}
	}
	return nil
}
