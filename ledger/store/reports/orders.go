package reports

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/internal/spool"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

const (
	// orderBatch is the number of reservations whose stored rows and budgets are looked up together.
	orderBatch = 1024
	// budgetsPerTx is the number of budgets that one transaction looks up.
	budgetsPerTx = 64
	// maxCachedBudgets is the maximum number of budgets that one Orders call caches.
	maxCachedBudgets = 1 << 15
)

// Order is one attempt of an order's benefit, or of a charge, as it was at the cutoff.
type Order struct {
	Key ledger.OrderKey
	// Attempt is the attempt as it is stored now. Use it only for immutable fields: its state and amounts may have
	// changed since the cutoff.
	Attempt *ledger.Attempt
	// Budget is nil if the attempt was cancelled or voided before it was assigned a budget.
	Budget *ledger.Budget
	// Last is the receipt of the last command up to the cutoff. Its outcome is the attempt's state.
	Last *ledger.Receipt

	// measured is nil if Budget is.
	measured    *budgetAtCutoff
	allocation  *views.Allocation
	reservation *ledger.Reservation
}

// Orders calls visit once for each attempt that was created in the period, including rejected ones, in no particular
// order. For one budget it reads the orders that the index lists. Otherwise it reads all of the tenant's orders in the
// store, and the archive files that may overlap the period.
//
// Archiving an order leaves a stub in the store with the number of the archive file. Other copies of the order may
// exist, in another file or in the store, so only the copy that the stub points to is visited. Orders first reads the
// completed archive files and then scans the store. During the scan it skips a stub if it has already read the stub's
// file, and otherwise reads the order from that file.
func (s *Reports) Orders(ctx context.Context, q Query, visit func(*Order) error) error {
	return (&orderReader{Reports: s, q: &q, visit: visit, times: []time.Time{q.Cutoff}}).read(ctx)
}

func (o *orderReader) read(ctx context.Context) error {
	o.Reports, o.copies = o.spooled(ctx, o.q)
	defer o.copies.Clear()

	s, q := o.Reports, o.q
	if err := s.finalize(ctx, q); err != nil {
		return err
	}
	o.budgets, o.unfinished = map[ledger.BudgetID]*budgetAtCutoff{}, map[uint64]bool{}

	stored, files, err := o.lookUp(ctx)
	if err != nil {
		return err
	}
	if err := o.readArchive(ctx, files, stored); err != nil {
		return err
	}

	if stored == nil {
		return o.readStore(ctx)
	}
	return hints.Fetch(ctx, s.db, stored, func(rows []kv.KeyValue) error { return o.readStored(ctx, hints.Existing(rows)) })
}

// readStore reads the tenant's stored orders. It joins the pages of short ranges, since each batch takes round trips.
func (o *orderReader) readStore(ctx context.Context) error {
	var pending []kv.KeyValue
	add := func(rows []kv.KeyValue) error {
		if len(pending)+len(rows) >= orderBatch {
			rows, pending = append(pending, rows...), nil
			return o.readStored(ctx, rows)
		}
		for _, row := range rows {
			pending = append(pending, kv.KeyValue{Key: bytes.Clone(row.Key), Value: bytes.Clone(row.Value)})
		}
		return nil
	}
	ranges := o.db.Keys.TenantReservations(o.q.Tenant)
	if err := o.db.ScanEach(ctx, ranges, func(_ int, scan db.Scanner) error { return scan(add) }); err != nil {
		return err
	}
	return o.readStored(ctx, pending)
}

// orderReader is the state of one call of Orders.
type orderReader struct {
	*Reports
	q      *Query
	visit  func(*Order) error
	copies *spool.Files
	// flush, unless nil, is called after each batch of visits.
	flush func() error
	// times ends with the cutoff. anyAge selects the attempts from before the period too.
	times  []time.Time
	anyAge bool
	// allocations, unless nil, collects the allocations of the next batch.
	allocations map[ledger.OrderKey][]views.Allocation
	// lastFile is the highest archive file number when the read began, and unfinished holds the relevant files that
	// were not finished then.
	lastFile   uint64
	unfinished map[uint64]bool
	budgets    map[ledger.BudgetID]*budgetAtCutoff
}

// budgetAtCutoff is a budget with the position of each bucket at each of the reader's times.
type budgetAtCutoff struct {
	ledger.Budget
	positions map[uint16][]views.Position // by bucket index
}

// mayMatch reports whether an attempt passes the filters that need no further read.
func (o *orderReader) mayMatch(a *ledger.Attempt) bool {
	id := a.Leg.Bucket.Budget
	return (o.anyAge || o.q.Contains(a.Created)) && (o.q.matchesID(id) || id.IsZero() && !o.q.Filtered())
}

func (o *orderReader) relevant(res *ledger.Reservation) bool {
	for i := range res.Attempts {
		if o.mayMatch(&res.Attempts[i]) {
			return true
		}
	}
	return false
}

// readStored visits a page of reservation rows.
func (o *orderReader) readStored(ctx context.Context, rows []kv.KeyValue) error {
	var batch []*ledger.Reservation
	stubs := map[uint64][][]byte{} // keys of archived orders, ascending, by archive file number
	for _, row := range rows {
		res, err := o.db.Keys.DecodeReservationRow(row)
		switch {
		case err != nil:
			return err
		case res.Archive > o.lastFile || o.unfinished[res.Archive]:
			stubs[res.Archive] = append(stubs[res.Archive], o.db.Keys.Relative(row.Key))
		case o.relevant(res):
			batch = append(batch, res)
		}
	}
	for number, keys := range stubs {
		// Read only the part of the file that has the keys' longest common prefix.
		prefix, last := keys[0], keys[len(keys)-1]
		for !bytes.HasPrefix(last, prefix) {
			prefix = prefix[:len(prefix)-1]
		}
		if err := o.readFile(ctx, number, prefix, keys); err != nil {
			return err
		}
	}
	if err := o.loadAllocations(ctx, batch); err != nil {
		return err
	}
	return o.emit(ctx, batch)
}

// readFile visits the orders in an archive file whose keys start with prefix. If onlyKeys is not nil, it visits only
// the orders with those keys. onlyKeys must be sorted.
func (o *orderReader) readFile(ctx context.Context, number uint64, prefix []byte, onlyKeys [][]byte) error {
	// The benefits of an order are archived at about the same time, so few of the earlier files are needed again.
	if o.copies.Full() {
		o.copies.Clear()
	}

	reader := o.views.ReadArchive()
	defer reader.Close()
	file, err := reader.File(ctx, number)
	if err != nil {
		return err
	}
	var unprefixed schema.Keys
	var batch []*ledger.Reservation
	for row, err := range file.Orders(ctx, prefix) {
		if err != nil {
			return fmt.Errorf("read file %d of the archive: %w", number, err)
		}
		if _, wanted := slices.BinarySearchFunc(onlyKeys, row.Key, bytes.Compare); onlyKeys != nil && !wanted {
			continue
		}
		res, err := unprefixed.DecodeReservationRow(kv.KeyValue(row.Row.Clone()))
		if err != nil {
			return err
		}
		if o.relevant(res) {
			batch = append(batch, res)
			if err := o.keepAllocations(res, row); err != nil {
				return err
			}
		}
		if len(batch) == orderBatch {
			if err := o.emitArchived(ctx, number, batch); err != nil {
				return err
			}
			batch = batch[:0]
		}
	}
	return o.emitArchived(ctx, number, batch)
}

// emitArchived visits the reservations in batch whose stubs point to the given file.
func (o *orderReader) emitArchived(ctx context.Context, number uint64, batch []*ledger.Reservation) error {
	if len(batch) == 0 {
		return nil
	}
	keys := make([]ledger.OrderKey, len(batch))
	for i, res := range batch {
		keys[i] = res.Key
	}
	stubs, err := o.views.Locate(ctx, keys)
	if err != nil {
		return err
	}
	current := batch[:0]
	for i, stub := range stubs {
		if stub != nil && stub.Archive == number {
			current = append(current, batch[i])
		}
	}
	return o.emit(ctx, current)
}

// emit visits the matching attempts of the reservations in batch.
func (o *orderReader) emit(ctx context.Context, batch []*ledger.Reservation) error {
	defer clear(o.allocations)
	if err := o.loadBudgets(ctx, batch); err != nil {
		return err
	}
	for _, res := range batch {
		for i := range res.Attempts {
			if order := o.atCutoff(res.Key, &res.Attempts[i]); order.Last != nil {
				order.reservation = res
				if err := o.visit(&order); err != nil {
					return err
				}
			}
		}
	}

	if o.flush == nil {
		return nil
	}
	return o.flush()
}

// atCutoff returns an attempt as it was at the cutoff. The result's Last field is nil if the query does not select the
// attempt.
func (o *orderReader) atCutoff(key ledger.OrderKey, a *ledger.Attempt) Order {
	order, b := Order{Key: key, Attempt: a}, o.budgets[a.Leg.Bucket.Budget]
	if !o.mayMatch(a) || b != nil && !o.q.matchesKind(b.Kind) {
		return order
	}
	if b != nil {
		order.Budget, order.measured = &b.Budget, b
	}
	for i, allocation := range o.allocations[key] {
		if allocation.Attempt == a.Number {
			order.allocation = &o.allocations[key][i]
		}
	}
	for i := range a.Receipts {
		r := &a.Receipts[i]
		afterCutoff := r.Outcome.At.After(o.q.Cutoff)
		if r.Outcome.Seq > 0 && b != nil { // more exact than times: a receipt may be dated before its ledger entry
			afterCutoff = order.interval(r) == len(order.positions())
		}
		if afterCutoff {
			break
		}
		if !r.Void || r.Outcome.State == ledger.StateVoid { // skip voided commands, unless they voided the attempt
			order.Last = r
		}
	}
	return order
}

// loadBudgets caches the budgets of the matching attempts in batch.
func (o *orderReader) loadBudgets(ctx context.Context, batch []*ledger.Reservation) error {
	if len(o.budgets) > maxCachedBudgets {
		clear(o.budgets)
	}
	missing := map[ledger.BudgetID]bool{}
	for _, res := range batch {
		for i := range res.Attempts {
			a := &res.Attempts[i]
			if id := a.Leg.Bucket.Budget; !id.IsZero() && o.budgets[id] == nil && o.mayMatch(a) {
				missing[id] = true
			}
		}
	}
	budgets, err := db.ReadEach(ctx, o.db, slices.Collect(maps.Keys(missing)), budgetsPerTx, o.readBudget)
	if err != nil {
		return err
	}
	positions, err := o.positions(ctx, budgets, o.times)
	for i := range positions {
		b := &budgetAtCutoff{Budget: budgets[i].Budget, positions: map[uint16][]views.Position{}}
		for j, p := range positions[i] {
			b.positions[budgets[i].Buckets[j].ID.Index] = p
		}
		o.budgets[b.ID] = b
	}
	return err
}

func (s *Reports) readBudget(r kv.Reader, id ledger.BudgetID) (views.Budget, error) {
	row, buckets := r.Get(s.db.Keys.Budget(id)), r.Range(s.db.Keys.BucketsOf(id), kv.RangeOptions{})
	b, err := views.AwaitBudget(row, id)
	if err != nil {
		return views.Budget{}, err
	}
	view, err := s.views.View(b, buckets)
	if err != nil {
		return views.Budget{}, err
	}
	return *view, nil
}
