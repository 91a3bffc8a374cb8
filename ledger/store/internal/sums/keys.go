package sums

import (
	"math/rand/v2"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Sub-tables below [schema.Keys.Sums]:
//
//	0, tenant, funder, key, bucket           queued because the wallet got a code; written with the code
//	1, tenant, funder, key, bucket           queued because blocks are missing from the sums
//	2, tenant, funder, key, bucket           queued because it could not be read; only reports try again
//	3, partition, tenant, funder, key, bucket  a wallet with blocks that the integrity scanner has not seen
//	3, partition, tenant, funder, key, bucket, serial  the same for a list of wallets
//	4                                        the state
//	5                                        the next bucket of the backfill; absent once it is complete
//	6, tenant, funder, key, bucket           cursor
//	7, tenant, level, start, since, group    figures
//	7, tenant, 0, start, serial, group       a run: the figures of several milliseconds
//	8, tenant, until, from                   times at which sums and a replay may differ
//	9, tenant                                moves between wallets and gift cards: steps taken, and unfinished moves
//
// Package charges has the sub-tables 16 to 19.
const (
	queueCoded = iota
	queueBehind
	queueStuck
	queueChanged
	subState
	subBackfill
	subCursors
	subRows
	subDoubts
	subMoves
)

// spans are the lengths of the levels of rows, in milliseconds. Each divides the next.
var spans = [...]int64{1, 5_000, quarter, day, 32 * day}

const (
	quarter = int64(15 * time.Minute / time.Millisecond)
	day     = 96 * quarter

	// quarterLevel is the first level that is never deleted.
	quarterLevel = 2
	// pairLevel holds the changes that have a second time, by millisecond.
	pairLevel = len(spans)
)

// FineRetention is how long a period can begin or end at any millisecond, and still be read from sums.
const FineRetention = 35 * 24 * time.Hour

func floor(at, span int64) int64 { return at - at%span }

func (s *Store) key(sub uint64) schema.Key { return s.keys.Sums().Uint(sub) }

// bucketIn parses the key of a cursor or of a queue's entry.
func (s *Store) bucketIn(key []byte) (ledger.BucketID, error) {
	k := schema.KeyReader{B: key[len(s.keys.Sums()):]}
	k.Uint()
	id := k.Bucket()
	return id, schema.CorruptIf("key of the report sums", k.End())
}

// rowID identifies a row of figures.
type rowID struct {
	tenant       string
	level        int
	start, since int64
	group
}

// eachRow calls visit for each row that a change belongs to. pruned is the time before which the finest are deleted.
func (c *change) eachRow(tenant string, pruned int64, visit func(rowID)) {
	if c.since != 0 {
		visit(rowID{tenant, pairLevel, c.at, c.since, c.group})
		return
	}
	for level, span := range spans {
		if level >= quarterLevel || c.at >= pruned {
			visit(rowID{tenant, level, floor(c.at, span), 0, c.group})
		}
	}
}

func (s *Store) rowPrefix(tenant string, level int, start int64) schema.Key {
	return s.key(subRows).Str(tenant).Uint(uint64(level)).Uint(uint64(start))
}

// rowRange returns the rows of a level that start in [from, until).
func (s *Store) rowRange(tenant string, level int, from, until int64) kv.Range {
	return kv.Range{Begin: s.rowPrefix(tenant, level, from), End: s.rowPrefix(tenant, level, until)}
}

func (s *Store) rowKey(id *rowID) schema.Key {
	k := s.rowPrefix(id.tenant, id.level, id.start).Uint(uint64(id.since))
	return k.Uint(uint64(id.class)).Str(id.funder).Str(id.key).Str(id.currency).Str(id.payer)
}

// newSerial returns a number that makes a key unique.
func newSerial() int64 { return 1 + rand.Int64N(1<<62) } // not a secret
