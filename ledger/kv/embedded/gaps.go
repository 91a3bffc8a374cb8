package embedded

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// A run's versions count up from the time at which it began, so the store has no commit between the last version of one
// run and the first of the next. Open records each such gap in a row. If somebody else has seen a commit in a gap, then
// the store has gone back in time, or is a copy that lacks that commit.
//
// For example, a run begins at 1000 and commits up to 1050. Its disk is rolled back to 1020, and the next run begins at
// 2000. The gap from 1020 to 2000 contains 1050, however often the store is opened afterwards.

// gapPrefix is the key prefix of the gaps. A key ends with the version after the gap, and its value is the one before.
var gapPrefix = []byte("\xff\xff/gap/")

// recordGap adds a gap to b. Nothing is known about the versions before a new store, whose previous version is 0.
func recordGap(b *pebble.Batch, previous, next kv.Version) error {
	if previous == 0 || previous == next {
		return nil
	}
	return b.Set(versionKey(gapPrefix, next), binary.BigEndian.AppendUint64(nil, uint64(previous)), nil)
}

func versionKey(prefix []byte, v kv.Version) []byte {
	return binary.BigEndian.AppendUint64(slices.Clone(prefix), uint64(v))
}

// LastCommit returns the version of the store's last synced write.
func (s *Store) LastCommit() kv.Version { return kv.Version(s.lastCommit.Load()) }

// Lacks reports whether a version that this store, its original or a copy has committed is missing here.
func (s *Store) Lacks(v kv.Version) (lacks bool, err error) {
	if v > s.LastCommit() {
		return true, nil
	}

	s.closing.RLock()
	defer s.closing.RUnlock()
	if s.closed {
		return false, &kv.Error{Code: kv.CodeClosed, Op: "read gaps"}
	}

	err = s.callEngine(func() (err error) {
		defer s.guard(&err)
		lacks, err = isInGap(s.db, v)
		return err
	})
	return lacks, err
}

func isInGap(db *pebble.DB, v kv.Version) (bool, error) {
	later, err := db.NewIter(&pebble.IterOptions{LowerBound: versionKey(gapPrefix, v+1), UpperBound: kv.PrefixEnd(gapPrefix)})
	if err != nil {
		return false, err
	}

	inGap := later.First() && kv.Version(binary.BigEndian.Uint64(later.Value())) < v
	return inGap, errors.Join(later.Error(), later.Close())
}
