package lists

import (
	"context"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

const (
	// pageEntries is the most that one transaction indexes, unless a single block has more.
	// Their rows always fit, and the commands that commit behind them do not wait long.
	pageEntries = 256
	// pagesInTurn is how many such transactions a busy partition gets before the others are looked at.
	pagesInTurn = 16
	// backfillBlocks is how many blocks are read at once of those that were there before;
	// a block has up to 64 KiB.
	backfillBlocks = 8
)

// Lists follow the ledger and tell what they met. They are safe for concurrent use.
type Lists struct {
	db     *db.DB
	keys   *schema.Keys
	views  *views.Views
	outbox *outbox.Outbox
	calls  *calls.Calls
}

// New makes the lists of a store.
func New(d *db.DB, v *views.Views, o *outbox.Outbox, c *calls.Calls) *Lists {
	return &Lists{db: d, keys: &d.Keys, views: v, outbox: o, calls: c}
}

// errMoved says that another one has followed the ledger meanwhile.
var errMoved = errors.New("the index was followed by another process")

// Follow indexes a part of what is new in the ledger, and tells how many entries that were,
// and whether there is more already. Of several that follow at once all but one do nothing.
func (x *Lists) Follow(ctx context.Context) (entries int, more bool, err error) {
	at, err := x.cursors(ctx)
	if err != nil {
		return 0, false, err
	}
	if at == nil {
		return 0, true, x.begin(ctx)
	}
	for p := range at {
		n, rest, err := x.partition(ctx, at[p])
		if trimmed := (*ledger.Rejection)(nil); errors.As(err, &trimmed) && trimmed.Code == ledger.EventsTrimmed {
			return entries, true, x.Drop(ctx) // nobody followed for longer than events are kept
		}
		if err != nil {
			return entries, false, err
		}
		entries, more = entries+n, more || rest
	}
	n, rest, err := x.backfill(ctx, backfillBlocks)
	return entries + n, more || rest, err
}

// Drop removes the index. Follow makes it again.
func (x *Lists) Drop(ctx context.Context) error {
	return x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.ClearRange(x.keys.IndexAll())
		return nil
	})
}

// cursors are how far the partitions were followed, nil where there is no index.
func (x *Lists) cursors(ctx context.Context) (at []event.Position, err error) {
	err = x.db.Read(ctx, func(r kv.Reader) error {
		at = make([]event.Position, schema.Partitions)
		rows := make([]kv.Value, schema.Partitions)
		for p := range rows {
			rows[p] = r.Get(x.keys.IndexCursor(uint64(p)))
		}
		for p, v := range rows {
			if _, ok, err := v.Wait(); err != nil || !ok {
				at = nil
				return err
			}
			if at[p], err = x.keys.PositionIn(v, uint64(p)); err != nil {
				return err
			}
		}
		return nil
	})
	return at, err
}

// begin has events followed from now on, and the blocks that are there already read from the
// first one on.
func (x *Lists) begin(ctx context.Context) error {
	ends := make([]event.Position, schema.Partitions)
	for p := range ends {
		var err error
		if ends[p], err = x.outbox.EndOfEvents(ctx, uint64(p)); err != nil {
			return err
		}
	}
	return x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		if _, ok, err := tx.Get(x.keys.IndexCursor(0)).Wait(); err != nil || ok {
			return err
		}
		for p := range ends {
			tx.Set(x.keys.IndexCursor(uint64(p)), schema.EncodePosition(ends[p]))
		}
		tx.Set(x.keys.IndexBackfill(), x.keys.Relative(x.keys.Table(schema.TableBlock).All().Begin))
		return nil
	})
}

// partition indexes what comes after a position, for one turn.
func (x *Lists) partition(ctx context.Context, at event.Position) (entries int, more bool, err error) {
	for range pagesInTurn {
		page, err := x.outbox.ReadBlocks(ctx, at, pageEntries)
		if err != nil || page.Next == at {
			return entries, false, err
		}
		n, err := x.advance(ctx, at, page.Next, page.Blocks)
		if errors.Is(err, errMoved) {
			return entries, false, nil
		}
		if err != nil {
			return entries, false, err
		}
		if entries += n; !page.More {
			return entries, false, nil
		}
		at = page.Next
	}
	return entries, true, nil
}

// advance indexes the blocks between two positions, and moves the cursor from one to the other.
func (x *Lists) advance(ctx context.Context, from, to event.Position, blocks []*ledger.Block) (entries int, err error) {
	cursor := x.keys.IndexCursor(from.Partition)
	err = x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		now, err := x.keys.PositionIn(tx.Get(cursor), from.Partition)
		if err != nil {
			return err
		}
		if now != from {
			return errMoved
		}
		tx.Set(cursor, schema.EncodePosition(to))
		entries, err = x.add(tx, blocks, false)
		return err
	})
	return entries, err
}

// backfill indexes the next of the blocks that were there when the index began: up to limit
// of them, and fewer where their rows do not fit into a transaction.
func (x *Lists) backfill(ctx context.Context, limit int) (entries int, more bool, err error) {
	err = x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		from, ok, err := tx.Get(x.keys.IndexBackfill()).Wait()
		if err != nil || !ok {
			return err
		}
		rest := kv.Range{Begin: x.keys.Absolute(from), End: x.keys.Table(schema.TableBlock).All().End}
		rows, cut, err := tx.Snapshot().Range(rest, kv.RangeOptions{Limit: limit}).Wait()
		if err != nil {
			return err
		}
		blocks := make([]*ledger.Block, 0, len(rows))
		for _, row := range rows {
			if b, err := x.keys.ReadBlock(row.Key, row.Value); err == nil { // the audit names those that cannot be read
				blocks = append(blocks, b)
			}
		}
		if more = cut; more {
			tx.Set(x.keys.IndexBackfill(), x.keys.Relative(kv.After(rows[len(rows)-1].Key)))
		} else {
			tx.Clear(x.keys.IndexBackfill())
		}
		entries, err = x.add(tx, blocks, true)
		return err
	})
	if errors.Is(err, kv.ErrTxTooLarge) && limit > 1 {
		return x.backfill(ctx, limit/2)
	}
	if err != nil {
		return 0, false, err
	}
	return entries, more, nil
}

// touched is a reservation that entries name.
type touched struct {
	key    schema.Key
	stored kv.Value
	by     []*ledger.Entry
}

// add writes the rows of all reservations that the blocks name. pinned makes the transaction
// run again where one of them changes meanwhile: who follows their events need not care, since
// the change is an event that comes later.
func (x *Lists) add(tx kv.Tx, blocks []*ledger.Block, pinned bool) (entries int, err error) {
	for _, b := range blocks {
		entries += len(b.Entries)
	}
	rows := make(map[ledger.OrderKey]*touched, entries)
	var order []*touched
	r := kv.Reader(tx)
	if !pinned {
		r = tx.Snapshot()
	}
	for _, b := range blocks {
		for i := range b.Entries {
			en := &b.Entries[i]
			if en.Order == "" {
				continue
			}
			key := ledger.OrderKey{Tenant: b.Bucket.Budget.Tenant, Order: en.Order, Benefit: en.Benefit}
			t := rows[key]
			if t == nil {
				t = &touched{key: x.keys.Reservation(key)}
				t.stored = r.Get(t.key)
				rows[key], order = t, append(order, t)
			}
			t.by = append(t.by, en)
		}
	}
	var res ledger.Reservation // one for all rows, whose slices are used again
	names := schema.Names{}
	for _, t := range order {
		raw, ok, err := t.stored.Wait()
		if err != nil {
			return 0, err
		}
		if !ok {
			continue
		}
		if x.keys.ReadReservation(kv.KeyValue{Key: t.key, Value: raw}, names, &res) == nil {
			x.put(tx, &res, t.by)
		}
	}
	return entries, nil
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
