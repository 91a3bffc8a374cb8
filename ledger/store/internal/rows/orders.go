package rows

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Order is the state of an order for which the batch runs HoldOrder, CommitOrder or ReleaseOrder.
type Order struct {
	order.Order
	// Unusable is set if the order's rows cannot be used. All commands on the order are then rejected with it.
	Unusable *ledger.Rejection

	// stored is the order's row as it was read from the store. Its value is nil if there is none.
	stored cell.Cell[*order.Row]
	// carrier is the reservation that holds the row, if that is inline.
	carrier      *Row
	reservations kv.Rows
	history      history.Rows
	// unannounced is set if no earlier transaction can have written a milestone of the order or its payments.
	unannounced bool
	// found is the order as it was read, if it was paid then. committers is as for [order.Order.Log].
	found      *order.Observation
	committers map[string]string
	// firstBenefits saves an allocation for Order.Benefits.
	firstBenefits [2]*ledger.Reservation
}

// Attribute records who has sent c, for the order's log.
func (o *Order) Attribute(c *ledger.Command) {
	isVoid := c.Op == ledger.OpVoidGrant || c.Op == ledger.OpUndoVoid
	if o.found == nil || c.Op != ledger.OpCommitOrder && !isVoid {
		return
	}

	id := c.ID
	if isVoid {
		id = c.NamedGrant()
	}

	if o.committers == nil {
		o.committers = map[string]string{}
	}
	o.committers[id] = cmp.Or(o.committers[id], c.By.Person)
}

// Order returns the order of a whole-order command.
func (s *Rows) Order(k ledger.OrderKey) *Order { return s.orders[k] }

// HasOrders reports whether the batch has a whole-order command.
func (s *Rows) HasOrders() bool { return len(s.orders) > 0 }

// Milestones returns the events of the batch's orders. Call it after Flush, which chooses the partitions of new orders.
func (s *Rows) Milestones() (all schema.Milestones) {
	for _, o := range s.sortedOrders {
		all.AddOfOrder(&o.Row, o.Milestones...)
	}
	return all
}

// prefetchOrders issues the read of the reservations of each order that has a whole-order command. It reads in key
// order, which lets the embedded engine reuse its position.
func (s *Rows) prefetchOrders(cmds []*ledger.Command) {
	for i, c := range cmds {
		if !c.Op.OnOrder() || s.orders[c.Key] != nil {
			continue
		}
		s.addOrder(c.Key, len(cmds)-i)
	}
	slices.SortFunc(s.sortedOrders, func(x, y *Order) int { return bytes.Compare(x.stored.Key, y.stored.Key) })
	for _, o := range s.sortedOrders {
		o.reservations = history.ReadReservations(s.keys, s.tx, o.Tenant, o.ID)
	}
}

// addOrder adds an order that is not read yet. expected is as for add.
func (s *Rows) addOrder(k ledger.OrderKey, expected int) *Order {
	if s.orders == nil {
		s.orders, s.sortedOrders = make(map[ledger.OrderKey]*Order, expected), make([]*Order, 0, expected)
	}
	o := &Order{history: history.Of(s.keys, k.Tenant, k.Order)}
	o.stored.Key = s.keys.Order(k.Tenant, k.Order)
	o.Tenant, o.ID, o.Now, o.Scratch, o.Benefits = k.Tenant, k.Order, s.now, &s.orderScratch, o.firstBenefits[:0]
	s.orders[k], s.sortedOrders = o, append(s.sortedOrders, o)
	return o
}

// prefetchCreditedOrders issues the reads of the orders whose store credit the commands grant or void. Only a grant's
// receipt names the order of a void, so the receipts must be loaded.
func (s *Rows) prefetchCreditedOrders(cmds []*ledger.Command) {
	for _, c := range cmds {
		var grant *ledger.BudgetReceipt
		if name := c.NamedGrant(); name != "" {
			grant = s.Receipt(c.Budget.Tenant, name).Value
		}

		if id := c.CreditedOrder(grant); id != "" {
			s.PrefetchOrder(ledger.OrderKey{Tenant: c.Budget.Tenant, Order: id})
		}
	}
}

// prefetchCartsOfBenefits issues the read of the whole ID for each command on a benefit that may belong to an order. The
// reservations must be loaded.
func (s *Rows) prefetchCartsOfBenefits(cmds []*ledger.Command) {
	for _, c := range cmds {
		row := s.rows[c.Key]
		if row != nil && row.Value.InCart && order.IsOnlyForReservations(c) {
			s.PrefetchOrder(ledger.OrderKey{Tenant: c.Key.Tenant, Order: c.Key.Order})
		}
	}
}

// PrefetchOrder issues the reads of an order on which no command of the batch runs. It must precede the end of Load.
func (s *Rows) PrefetchOrder(k ledger.OrderKey) {
	if s.orders[k] != nil {
		return
	}

	o := s.addOrder(k, 1)
	o.reservations = history.ReadReservations(s.keys, s.tx, o.Tenant, o.ID)
	o.stored.Prefetch(s.tx, cell.Serializable)
	o.history.Prefetch(s.tx)
}

// Orders returns the orders of all whole-order commands.
func (s *Rows) Orders() []*Order { return s.sortedOrders }

// loadOrders waits for the reads that prefetchOrders issued. The reservations of single-benefit commands must be
// loaded, so that whole-order commands share the same cached rows.
func (s *Rows) loadOrders(cmds []*ledger.Command) error {
	if len(s.orders) == 0 {
		return nil
	}
	for k, row := range s.rows {
		if o := s.orders[ledger.OrderKey{Tenant: k.Tenant, Order: k.Order}]; o != nil {
			o.attach(&row.Value)
		}
	}
	for _, load := range [...]func(*Order) error{s.loadReservations, s.loadRow, s.loadHistory} {
		for _, o := range s.sortedOrders {
			if o.Unusable != nil {
				continue
			}
			if err := load(o); err != nil && !errors.As(err, &o.Unusable) {
				return err
			}
		}
	}
	for _, o := range s.sortedOrders {
		if o.Unusable == nil {
			o.found = o.Observe()
		}
	}
	for _, c := range cmds {
		if c.Op.OnOrder() {
			s.addBenefits(s.orders[c.Key], c)
		}
	}
	s.sort()
	return nil
}

// attach adds a row to the order's benefits, which stay sorted by key. It ignores a wallet charge with the order's ID.
func (o *Order) attach(res *ledger.Reservation) {
	if !res.Key.IsCharge() {
		i, _ := slices.BinarySearchFunc(o.Benefits, res.Key.Benefit, func(r *ledger.Reservation, key string) int { return cmp.Compare(r.Key.Benefit, key) })
		o.Benefits = slices.Insert(o.Benefits, i, res)
	}
}

func (s *Rows) loadReservations(o *Order) error {
	stored, _, err := o.reservations.Wait()
	if err != nil {
		return err
	}
	if len(stored) > order.MaxReservations {
		stored, err = s.readOverfull(o)
		if err != nil {
			return err
		}
	}

	for _, pair := range stored {
		res, err := s.keys.DecodeReservationRow(pair)
		if err != nil {
			return err
		}
		if row := s.add(res.Key, len(s.orders)); row != nil {
			row.Fill(*res, cell.Serializable)
			o.attach(&row.Value)
		}
		if res.InlineOrder != "" {
			o.carrier = s.rows[res.Key]
		}
	}

	if o.carrier == nil { // in case the prediction was wrong
		o.stored.Prefetch(s.tx, cell.Serializable)
	}
	return nil
}

// readOverfull returns all reservations of an overfull order that has work to finish. It rejects any other, so that
// callers cannot repeat a read of unlimited size.
func (s *Rows) readOverfull(o *Order) ([]kv.KeyValue, error) {
	row, err := schema.Orders.Get(s.keys, s.tx, o.stored.Key) // a row with work is never inline
	if err != nil {
		return nil, err
	}
	if row == nil || row.Due.IsZero() {
		return nil, order.Overfull(o.ID)
	}

	stored, _, err := s.tx.Range(s.keys.OrderPrefix(o.Tenant, o.ID).All(), kv.RangeOptions{}).Wait()
	return stored, err
}

// loadHistory completes an order whose row and reservations are loaded.
func (s *Rows) loadHistory(o *Order) (err error) {
	o.History, err = o.history.Wait(o.stored.Value)
	if err != nil {
		return err
	}
	if !o.stored.Exists {
		o.unannounced = len(o.History.Payments) == 0
		return nil
	}

	if p := o.stored.Value.Pending; p != nil && p.Phase < order.Raise {
		return schema.Corrupt("order "+ledger.Excerpt(o.ID), errors.New("its pending change has no phase"))
	}
	o.Row = *o.stored.Value
	if o.Pending != nil {
		s.addBenefits(o, &o.Pending.Command)
	}
	return nil
}

// addBenefits adds an empty row to an order for each new benefit of the cart of c.
func (s *Rows) addBenefits(o *Order, c *ledger.Command) {
	for i := range c.Order.Benefits {
		k := ledger.OrderKey{Tenant: o.Tenant, Order: o.ID, Benefit: c.Order.Benefits[i].Key}
		if row := s.add(k, len(s.orders)); row != nil {
			o.attach(&row.Value)
		}
	}
}

// AddBenefits is like addBenefits for a command that an order has started by itself, after the rows were loaded.
func (s *Rows) AddBenefits(c *ledger.Command) {
	if len(c.Order.Benefits) > 0 {
		s.addBenefits(s.orders[c.Key], c)
		s.sort()
	}
}

// flushOrders writes the order rows that changed. No row is written for a new order whose command was rejected as
// invalid.
func (s *Rows) flushOrders() {
	for _, o := range s.sortedOrders {
		if o.Unusable != nil {
			continue
		}

		before := o.stored.Value
		refunded := len(o.History.Refunds) > 0
		isNew := before == nil && (refunded || o.Revision > 0 || o.Pending != nil || o.Commits != nil || o.History.Started())
		changed := isNew || before != nil && o.changed(before)

		if entry := o.Log(o.found, o.committers); entry != nil {
			schema.OrderLog.Put(s.keys, s.tx, nil, entry)
		}

		o.history.IndexPayments(s.tx, s.now, o.History)
		o.history.IndexRefunds(s.tx, o.History)

		// A history moves into the row only when that is written anyway.
		inline := history.IsInline(before) || changed
		rowChanged := o.history.Write(s.tx, o.History, &o.Row, inline)

		o.OwnPartition = o.OwnPartition || o.unannounced
		if changed || rowChanged {
			o.Stamp()
			s.putRow(o)
		}
	}
}

// changed reports whether the order's row differs from the stored one. Every phase of a change increases the fence.
func (o *Order) changed(before *order.Row) bool {
	return o.Fence != before.Fence || !o.Due.Equal(before.Due)
}
