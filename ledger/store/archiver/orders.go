package archiver

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// unprefixed builds and reads the keys in files, which omit the store's prefix.
var unprefixed schema.Keys

// fileOrder is a reservation that a file's entries refer to, or that was deferred from an earlier file.
type fileOrder struct {
	key ledger.OrderKey
	row []byte // its relative key
	// bucket has its last entry in the file. It is nil if there is none.
	bucket *ledger.BucketID
	// correlations holds the correlation IDs of its entries. Its row may not have all of them.
	correlations []string

	// digest and size describe the file's copy of it, and are zero if there is none.
	digest [sha256.Size]byte
	size   int
}

// orderSet holds the orders of one file.
type orderSet map[ledger.OrderKey]*fileOrder

func (s orderSet) add(k ledger.OrderKey) *fileOrder {
	o := s[k]
	if o == nil {
		o = &fileOrder{key: k, row: bytes.Clone(unprefixed.Reservation(k))}
		s[k] = o
	}
	return o
}

func (s orderSet) addLate(keys []ledger.OrderKey) {
	for _, k := range keys {
		s.add(k)
	}
}

func (s orderSet) addBlock(b *ledger.Block) {
	bucket := b.Bucket
	for i := range b.Entries {
		en := &b.Entries[i]
		if en.Order == "" {
			continue
		}

		o := s.add(ledger.OrderKey{Tenant: bucket.Budget.Tenant, Order: en.Order, Benefit: en.Benefit})
		o.bucket = &bucket
		if en.Correlation != "" && !slices.Contains(o.correlations, en.Correlation) {
			o.correlations = append(o.correlations, en.Correlation)
		}
	}
}

// addCopies records the orders in a file. It returns those that have no entries there.
func (s orderSet) addCopies(ctx context.Context, file archive.File) (late []*ledger.Reservation, err error) {
	for stored, err := range file.Orders(ctx, nil) {
		if err != nil {
			return nil, err
		}
		res, err := unprefixed.DecodeReservationRow(kv.KeyValue(stored.Row))
		if err != nil {
			return nil, err
		}

		o := s.add(res.Key)
		o.digest, o.size = digestOf(stored)
		if o.bucket == nil {
			late = append(late, res)
		}
	}
	return late, nil
}

// digestOf returns a hash of an order's rows, and their size. It lets Clear take a file's orders in any sequence without
// holding them in memory.
func digestOf(o *archive.Order) (digest [sha256.Size]byte, size int) {
	text := appendRow(make([]byte, 0, 1024), o.Row)
	for _, row := range o.More {
		text = appendRow(text, row)
	}
	return sha256.Sum256(text), len(text)
}

func appendRow(text []byte, row archive.Row) []byte {
	text = binary.AppendUvarint(text, uint64(len(row.Key)))
	text = binary.AppendUvarint(text, uint64(len(row.Value)))
	return append(append(text, row.Key...), row.Value...)
}

// matches reports whether the file has an order exactly as the store does.
func (o *fileOrder) matches(stored *archive.Order) bool {
	digest, _ := digestOf(stored)
	return digest == o.digest
}

func compareRows(x, y *fileOrder) int { return bytes.Compare(x.row, y.row) }

// sorted returns the orders in the sequence of their rows.
func (s orderSet) sorted() []*fileOrder { return slices.SortedFunc(maps.Values(s), compareRows) }

// lanes divides the orders so that all of a bucket are in one lane, in the sequence of their rows. Each transaction of Clear
// updates the totals of its orders' buckets, so different lanes do not conflict, and a small wallet is updated once. Small
// buckets share a lane of up to size orders.
func (s orderSet) lanes(size int) (lanes [][]*fileOrder) {
	byBucket := map[string][]*fileOrder{}
	for _, o := range s {
		var bucket schema.Key
		if o.bucket != nil {
			bucket = unprefixed.Begin(*o.bucket)
		}
		byBucket[string(bucket)] = append(byBucket[string(bucket)], o)
	}

	for _, bucket := range slices.Sorted(maps.Keys(byBucket)) {
		orders, last := byBucket[bucket], len(lanes)-1
		if last >= 0 && len(lanes[last])+len(orders) <= size {
			lanes[last] = append(lanes[last], orders...)
		} else {
			lanes = append(lanes, orders)
		}
	}

	for _, lane := range lanes {
		slices.SortFunc(lane, compareRows)
	}
	return lanes
}

func keysOf(orders []*fileOrder) []ledger.OrderKey {
	keys := make([]ledger.OrderKey, len(orders))
	for i, o := range orders {
		keys[i] = o.key
	}
	return keys
}
