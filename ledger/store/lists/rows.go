package lists

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// touched is a reservation that entries name.
type touched struct {
	key ledger.OrderKey
	by  []*ledger.Entry
	// opened is the plain block whose entry opened an attempt, where no other entry names the
	// reservation. Its row is not read then.
	opened *ledger.Block
	stored kv.Value
}

// touchedBy groups the entries of blocks by reservation. plain says of each block whether it is plain.
func touchedBy(blocks []*ledger.Block, plain []bool, entries int) []touched {
	all, by := make([]touched, 0, entries), make([]*ledger.Entry, 0, entries) // neither grows, so pointers into them stay
	of := make(map[ledger.OrderKey]*touched, entries)
	for n, b := range blocks {
		for i := range b.Entries {
			en := &b.Entries[i]
			if en.Order == "" {
				continue
			}
			key := ledger.OrderKey{Tenant: b.Bucket.Budget.Tenant, Order: en.Order, Benefit: en.Benefit}
			if t := of[key]; t != nil {
				t.by, t.opened = append(t.by, en), nil
				continue
			}
			by = append(by, en)
			t := touched{key: key, by: slices.Clip(by[len(by)-1:])}
			if plain[n] && en.Type.Opens() {
				t.opened = b
			}
			all = append(all, t)
			of[key] = &all[len(all)-1]
		}
	}
	return all
}

// add writes the rows of all reservations that the blocks name, and reads those with r.
func (x *Lists) add(tx kv.Tx, r kv.Reader, blocks []*ledger.Block, plain []bool) (entries int, err error) {
	for _, b := range blocks {
		entries += len(b.Entries)
	}
	all := touchedBy(blocks, plain, entries)
	for i := range all {
		if t := &all[i]; t.opened == nil {
			t.stored = r.Get(x.keys.Reservation(t.key))
		}
	}
	var res ledger.Reservation // one for all rows, whose slices are used again
	names := schema.Names{}
	for _, t := range all {
		if t.opened != nil {
			x.put(tx, &ledger.Reservation{Key: t.key, Attempts: []ledger.Attempt{openedBy(t.opened, t.by[0])}}, t.by)
			continue
		}
		raw, ok, err := t.stored.Wait()
		if err != nil {
			return 0, err
		}
		if res.Key = t.key; ok && schema.ReadReservationValue(raw, names, &res) == nil {
			x.put(tx, &res, t.by)
		}
	}
	return entries, nil
}

// openedBy is what the index needs of the attempt that an entry of a plain block opened.
func openedBy(b *ledger.Block, en *ledger.Entry) ledger.Attempt {
	a := ledger.Attempt{Number: en.Attempt, State: ledger.StateReserved, Created: b.Time, Leg: ledger.Leg{Bucket: b.Bucket}}
	if en.Type == ledger.EntryCharge {
		a.State = ledger.StateCommitted
	}
	return a
}

// put writes the rows of the attempts that entries name.
func (x *Lists) put(tx kv.Tx, res *ledger.Reservation, entries []*ledger.Entry) {
	var last *ledger.Attempt
	for _, en := range entries {
		a := res.Attempt(en.Attempt)
		if a == nil {
			continue
		}
		if a != last {
			x.putState(tx, res.Key, a, en.Type.Opens())
			last = a
		}
		x.putIDs(tx, res.Key, a, en)
	}
}

// putState puts an attempt under the state that it has. One that was made since the last time
// stands nowhere yet.
func (x *Lists) putState(tx kv.Tx, key ledger.OrderKey, a *ledger.Attempt, made bool) {
	budget := a.Leg.Bucket.Budget
	tx.Set(x.keys.InState(budget, a.State).Attempt(key, a), nil)
	if made {
		for _, at := range a.Attributes {
			tx.Set(x.keys.With(key.Tenant, at).Attempt(key, a), nil)
		}
		return
	}
	was := map[ledger.State]bool{a.State: true}
	for i := range a.Receipts {
		if s := a.Receipts[i].Outcome.State; !was[s] {
			was[s] = true
			tx.Clear(x.keys.InState(budget, s).Attempt(key, a))
		}
	}
}

// putIDs has a reservation found by the ids that came with an entry's command: that of the
// payment, refund or operation, and the correlation id, which the first entry had unless it is
// another one.
func (x *Lists) putIDs(tx kv.Tx, key ledger.OrderKey, a *ledger.Attempt, en *ledger.Entry) {
	put := func(id string) {
		if id != "" {
			tx.Set(x.keys.WithID(key.Tenant, id).Str(key.Order).Str(key.Benefit), nil)
		}
	}
	for i := range a.Receipts {
		if rc := &a.Receipts[i]; rc.Outcome.Seq == en.Seq {
			put(rc.ID)
		}
	}
	if en.Type.Opens() || en.Correlation != a.Correlation {
		put(en.Correlation)
	}
}

// Forget removes an order that has left for the archive. ids are correlation ids of its commands that the row does not have.
func (x *Lists) Forget(tx kv.Tx, res *ledger.Reservation, ids []string) {
	ids = slices.Clone(ids)
	for i := range res.Attempts {
		a := &res.Attempts[i]
		if a.State.HasLeg() {
			tx.Clear(x.keys.InState(a.Leg.Bucket.Budget, a.State).Attempt(res.Key, a))
		}
		for _, at := range a.Attributes {
			tx.Clear(x.keys.With(res.Key.Tenant, at).Attempt(res.Key, a))
		}
		ids = append(ids, a.Correlation)
		for j := range a.Receipts {
			ids = append(ids, a.Receipts[j].ID)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if id != "" {
			tx.Clear(x.keys.WithID(res.Key.Tenant, id).Str(res.Key.Order).Str(res.Key.Benefit))
		}
	}
}
