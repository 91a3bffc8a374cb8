package books

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// lotRows caches the rows of a tenant's lots, and implements lots.Rows. Asking for a row that is not cached issues its
// read.
type lotRows struct {
	tx     kv.Tx
	keys   *schema.Keys
	tenant string

	// read holds the stored rows by key, and by the prefix of a range. A missing row has no element.
	read map[string][]kv.KeyValue
	// issued holds the functions that wait for the reads in flight.
	issued map[string]func() ([]kv.KeyValue, error)
	// written holds the transaction's changes. A deleted row is nil.
	written map[string][]byte
	// unreadable is the first error in decoding a row.
	unreadable error
}

// cached returns the rows of a key or prefix. If they are yet to be read, it calls issue once.
func (r *lotRows) cached(key schema.Key, issue func() func() ([]kv.KeyValue, error)) ([]kv.KeyValue, bool) {
	rows, read := r.read[string(key)]
	if !read && r.issued[string(key)] == nil {
		r.issued[string(key)] = issue()
	}
	return rows, read
}

// get returns the value of a row, which is nil if there is none.
func (r *lotRows) get(key schema.Key) ([]byte, bool) {
	if value, ok := r.written[string(key)]; ok {
		return value, true
	}

	rows, read := r.cached(key, func() func() ([]kv.KeyValue, error) {
		pending := r.tx.Get(key)
		return func() ([]kv.KeyValue, error) {
			value, exists, err := pending.Wait()
			if !exists {
				return nil, err
			}
			return []kv.KeyValue{{Key: key, Value: value}}, err
		}
	})
	if len(rows) == 0 {
		return nil, read
	}
	return rows[0].Value, true
}

// scan returns the rows under a prefix, in key order.
func (r *lotRows) scan(prefix schema.Key) ([]kv.KeyValue, bool) {
	rng := prefix.All()
	stored, read := r.cached(prefix, func() func() ([]kv.KeyValue, error) {
		pending := r.tx.Range(rng, kv.RangeOptions{})
		return func() ([]kv.KeyValue, error) {
			rows, _, err := pending.Wait()
			return rows, err
		}
	})
	if !read || len(r.written) == 0 {
		return stored, read
	}

	rows := slices.DeleteFunc(slices.Clone(stored), func(row kv.KeyValue) bool {
		_, changed := r.written[string(row.Key)]
		return changed
	})
	for key, value := range r.written {
		if value != nil && key >= string(rng.Begin) && key < string(rng.End) {
			rows = append(rows, kv.KeyValue{Key: []byte(key), Value: value})
		}
	}
	slices.SortFunc(rows, func(a, b kv.KeyValue) int { return bytes.Compare(a.Key, b.Key) })
	return rows, true
}

// await waits for the reads in flight.
func (r *lotRows) await() error {
	for key, wait := range r.issued {
		rows, err := wait()
		if err != nil {
			return err
		}
		r.read[key] = rows
	}
	clear(r.issued)
	return nil
}

func (r *lotRows) decoded(err error) bool {
	r.unreadable = cmp.Or(r.unreadable, err)
	return err == nil
}

func (r *lotRows) budget(wallet string) ledger.BudgetID { return ledger.ParseBudget(r.tenant, wallet) }

func (r *lotRows) Lot(owner string, id lots.ID) (*lots.Lot, bool) {
	keys := []schema.Key{r.keys.Lot(r.tenant, lots.Place{ID: id}), r.keys.Lot(r.tenant, lots.Place{ID: id, Queue: owner})}
	if r.written[string(keys[1])] != nil { // a lot has one row, so the other need not be read
		keys = keys[1:]
	}

	allRead := true
	for _, key := range keys {
		value, read := r.get(key)
		if value != nil {
			l, err := schema.DecodeLot(value)
			return l, r.decoded(schema.CorruptIf("lot", err))
		}
		allRead = allRead && read
	}
	return nil, allRead
}

func (r *lotRows) Queued(wallet string) ([]lots.Lot, bool) {
	return r.lotsUnder(r.keys.QueuedLots(r.budget(wallet)))
}

func (r *lotRows) Spent(wallet string) ([]lots.Lot, bool) {
	return r.lotsUnder(r.keys.SpentLots(r.budget(wallet)))
}

func (r *lotRows) lotsUnder(prefix schema.Key) ([]lots.Lot, bool) {
	rows, read := r.scan(prefix)
	list, err := schema.DecodeLots(rows)
	if !r.decoded(err) {
		return nil, false
	}
	return list, read
}

func (r *lotRows) Named(wallet, name string) (ids []lots.ID, read bool) {
	rows, read := r.scan(r.keys.LotLinks(r.budget(wallet), name))
	for _, row := range rows {
		id, err := schema.DecodeLotLink(row.Value)
		if !r.decoded(schema.CorruptIf("link to a lot", err)) {
			return nil, false
		}
		ids = append(ids, id)
	}
	return ids, read
}

func (r *lotRows) Page(id lots.PageID) ([]*lots.Debt, bool) {
	value, read := r.get(r.keys.DebtPage(r.tenant, id))
	if value == nil {
		return nil, read
	}

	page, err := schema.DecodeDebtPage(value)
	return page, r.decoded(schema.CorruptIf("page of debts", err))
}

func (r *lotRows) apply(c *lots.Changes) {
	for place, l := range c.Lots {
		var value []byte
		if l != nil {
			value = schema.EncodeLot(l)
		}
		r.written[string(r.keys.Lot(r.tenant, place))] = value
	}
	for id, page := range c.Pages {
		r.written[string(r.keys.DebtPage(r.tenant, id))] = schema.EncodeDebtPage(page)
	}
	for _, link := range c.Links {
		r.written[string(r.keys.LotLink(r.tenant, link))] = schema.EncodeLotLink(link.ID)
	}
}

func (r *lotRows) flush() {
	for key, value := range r.written {
		if value == nil {
			r.tx.Clear([]byte(key))
		} else {
			r.tx.Set([]byte(key), value)
		}
	}
}
