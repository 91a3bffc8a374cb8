package calls

import (
	"bytes"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// MaxAdded is the maximum number of rows per Add call.
	MaxAdded = 256
	// generationBytes is the size at which a generation (log segment) is full. All generations together hold 512 MiB.
	generationBytes = 64 << 20
	// maxRead limits the rows read per generation.
	maxRead = 256
)

// Calls is a store's log of duplicate and rejected commands. It is safe for concurrent use.
type Calls struct {
	db       *db.DB
	keys     *schema.Keys
	maxBytes uint64 // generation size limit
}

// New returns a call log backed by d.
func New(d *db.DB) *Calls { return &Calls{db: d, keys: &d.Keys, maxBytes: generationBytes} }

// Add merges up to MaxAdded records into the log. Their keys must be distinct.
func (c *Calls) Add(ctx context.Context, calls []schema.Calls) error {
	return c.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		ring, err := c.writePosition(tx)
		if err != nil {
			return err
		}
		reads := make([]kv.Value, len(calls))
		for i := range calls {
			reads[i] = tx.Get(c.keys.Call(ring.Generation, &calls[i].CallKey))
		}
		for i, v := range reads {
			prev, _, err := v.Wait()
			if err != nil {
				return err
			}
			c.put(tx, &ring, prev, &calls[i], a.MayHaveCommitted)
		}
		tx.Set(c.keys.CallRing(), schema.EncodeCallRing(ring))
		return nil
	})
}

// writePosition returns the log's write position. The log is a ring buffer of segments called generations; if the
// current generation is full, writePosition starts the next one. Every writer reads the row with the position, so two
// writers cannot both start the same generation.
func (c *Calls) writePosition(tx kv.Tx) (ring schema.CallRing, err error) {
	v, ok, err := tx.Get(c.keys.CallRing()).Wait()
	if err != nil || !ok {
		return ring, err
	}
	ring, decodeErr := schema.DecodeCallRing(v)
	if decodeErr != nil || ring.Bytes >= c.maxBytes {
		ring = schema.CallRing{Generation: (ring.Generation + 1) % schema.CallGenerations}
		tx.ClearRange(c.keys.CallGeneration(ring.Generation))
	}
	return ring, nil
}

// put merges delta into prev, the stored value of its row. It also writes the index rows that map the call's command
// ID and correlation IDs to its order.
func (c *Calls) put(tx kv.Tx, ring *schema.CallRing, prev []byte, delta *schema.Calls, isRetry bool) {
	merged, err := schema.DecodeCalls(delta.CallKey, prev)
	if err != nil { // absent or corrupt
		merged = schema.Calls{CallKey: delta.CallKey}
	}
	if isRetry && merged.Last.Equal(delta.Last) {
		return // an earlier attempt of this transaction committed
	}
	newIDs := slices.DeleteFunc(slices.Clone(delta.Correlations), func(id string) bool { return slices.Contains(merged.Correlations, id) })
	k := c.keys.Call(ring.Generation, &delta.CallKey)
	if len(prev) == 0 {
		ring.Bytes += uint64(len(k))
		if delta.ID != "" && !isCartRefusal(&delta.CallKey) {
			newIDs = append(newIDs, delta.ID)
		}
	}
	for _, id := range newIDs {
		indexKey := c.keys.CallsWithID(ring.Generation, delta.Tenant, id).Str(delta.Order).Str(delta.Benefit)
		tx.Set(indexKey, nil)
		ring.Bytes += uint64(len(indexKey))
	}
	merged.Join(delta)
	row := schema.EncodeCalls(&merged)
	tx.Set(k, row)
	ring.Bytes += uint64(len(row)) - uint64(len(prev))
}

// Of returns the calls for an order, or for one of its benefits, in no particular order. Very large results are
// truncated.
func (c *Calls) Of(ctx context.Context, tenant, order, benefit string) (calls []schema.Calls, err error) {
	rows, err := c.read(ctx, kv.RangeOptions{Limit: maxRead}, func(generation uint64) schema.Key {
		k := c.keys.CallsOf(generation, tenant, order)
		if benefit != "" {
			k = k.Str(benefit)
		}
		return k
	})
	indexByKey := map[schema.CallKey]int{}
	for _, row := range rows {
		k, keyErr := c.keys.ReadCall(row.Key)
		record, valueErr := schema.DecodeCalls(k, row.Value)
		if keyErr != nil || valueErr != nil {
			continue
		}
		if i, seen := indexByKey[k]; seen { // the same call also has a row in another generation
			calls[i].Join(&record)
			continue
		}
		indexByKey[k] = len(calls)
		calls = append(calls, record)
	}
	return calls, err
}

// Orders returns the reservation keys of the calls that match id, which may be a command ID, correlation ID or order
// ID. The result may contain duplicates and reservations that do not exist.
func (c *Calls) Orders(ctx context.Context, tenant, id string) (keys []ledger.OrderKey, err error) {
	rows, err := c.read(ctx, kv.RangeOptions{Limit: maxRead}, func(generation uint64) schema.Key { return c.keys.CallsWithID(generation, tenant, id) })
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		if k, err := c.keys.ReadCallWithID(row.Key); err == nil {
			keys = append(keys, k)
		}
	}
	orderCalls, err := c.Of(ctx, tenant, id, "")
	for i := range orderCalls {
		// Nothing was refused to a cart that has only missed a campaign.
		if refusal, _ := CartRefusalOf(&orderCalls[i].CallKey); refusal.Cause != UnmetTerms {
			keys = append(keys, orderCalls[i].OrderKey)
		}
	}
	return keys, err
}

// read returns the rows under a prefix, reading all generations concurrently.
func (c *Calls) read(ctx context.Context, options kv.RangeOptions, prefix func(generation uint64) schema.Key) (all []kv.KeyValue, err error) {
	err = c.db.Read(ctx, func(r kv.Reader) error {
		all = nil
		var generations [schema.CallGenerations]kv.Rows
		for g := range generations {
			generations[g] = r.Range(prefix(uint64(g)).All(), options)
		}
		for _, rows := range generations {
			page, _, err := rows.Wait()
			if err != nil {
				return err
			}
			for _, row := range page {
				all = append(all, kv.KeyValue{Key: bytes.Clone(row.Key), Value: bytes.Clone(row.Value)})
			}
		}
		return nil
	})
	return all, err
}
