// Package rows caches the rows of commands within one transaction attempt: reservations with their allocations, the
// receipts of budget commands, payments for credits, and the rows of whole orders.
package rows

import (
	"bytes"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Rows holds the rows that a transaction has read, with its changes.
type Rows struct {
	tx   kv.Tx
	keys *schema.Keys
	now  time.Time

	rows map[ledger.OrderKey]*Row
	// sorted holds the values of rows in key order, in which the embedded engine reads and writes them faster.
	sorted []*Row
	free   []newRow // allocated but unused; see add

	// siblings holds the reads of prefetchSiblings, by the key of their Reserve. It is allocated on first use.
	siblings map[ledger.OrderKey]kv.Rows
	// corrections holds the reads of PrefetchCorrection. It is allocated on first use.
	corrections map[ledger.OrderKey]kv.Value

	receipts    cell.Map[receiptID, Receipt]
	purchases   cell.Map[receiptID, purchaseRow]
	allocations cell.Map[allocationID, cell.Cell[*ledger.Allocation]]
	splits      cell.Map[allocationID, cell.Cell[*ledger.Split]]

	orders       map[ledger.OrderKey]*Order // allocated on first use
	sortedOrders []*Order                   // the values of orders in key order
	orderScratch order.Scratch

	hints []hint // see FlushHints
}

// New returns the Rows of tx.
func New(tx kv.Tx, keys *schema.Keys, now time.Time) Rows {
	return Rows{tx: tx, keys: keys, now: now}
}

// Row is a cached reservation. It has no attempts if none is stored.
type Row struct {
	cell.Cell[ledger.Reservation]
	// Limits lets the batch compute a command's limits once, for both planning and deciding.
	Limits LimitViews
}

// LimitViews holds the limits of a budget that apply to the given attributes.
type LimitViews struct {
	Budget     *ledger.Budget
	Attributes []ledger.Attribute
	Views      []ledger.LimitView
}

// newRow is a row with room for its first attempt.
type newRow struct {
	Row
	first [1]ledger.Attempt
}

// rowsPerAllocation is the number of rows that add allocates at once. It is low enough for the allocation to fit in one
// of the Go allocator's small size classes.
const rowsPerAllocation = 48

// Prefetch issues the reads of each command's reservation, receipt or order. It must be called once, before Load.
func (s *Rows) Prefetch(cmds []*ledger.Command) {
	s.rows, s.sorted = make(map[ledger.OrderKey]*Row, len(cmds)), make([]*Row, 0, len(cmds))
	for i, c := range cmds {
		switch {
		case c.Op.OnBudget():
			s.prefetchReceipts(c)
			if order, redeemed := c.PayingOrder(); redeemed {
				s.add(order, 1)
			}
		case !c.Op.OnOrder():
			s.add(c.Key, len(cmds)-i)
			s.prefetchSiblings(c)
		}
	}
	s.sort()
	for _, row := range s.sorted {
		row.Prefetch(s.tx, cell.Serializable)
	}
	s.prefetchOrders(cmds)
}

func (s *Rows) sort() {
	slices.SortFunc(s.sorted, func(x, y *Row) int { return bytes.Compare(x.Key, y.Key) })
}

// add adds an empty reservation and returns it, or returns nil if the row is already cached. The argument expected
// estimates the number of rows that are still to be added, including this one.
func (s *Rows) add(k ledger.OrderKey, expected int) *Row {
	if s.rows[k] != nil {
		return nil
	}
	if len(s.free) == 0 {
		s.free = make([]newRow, min(expected, rowsPerAllocation))
	}
	row := &s.free[0].Row
	row.Key, row.Value.Key, row.Value.Attempts = s.keys.Reservation(k), k, s.free[0].first[:0]
	s.free = s.free[1:]
	s.rows[k], s.sorted = row, append(s.sorted, row)
	return row
}

// Load waits for the reads that Prefetch issued for cmds.
func (s *Rows) Load(cmds []*ledger.Command) error {
	for _, row := range s.sorted {
		err := row.Load(s.tx, cell.Serializable, func(raw []byte) (ledger.Reservation, error) {
			err := schema.ReadReservationValue(raw, nil, &row.Value) // in place, to use the room for the first attempt
			if err != nil {
				err = schema.Corrupt("reservation "+row.Value.Key.String(), err)
			}
			return row.Value, err
		})
		if err != nil {
			return err
		}
	}
	if err := s.loadReceipts(); err != nil {
		return err
	}
	s.prefetchCreditedOrders(cmds)
	s.prefetchCartsOfBenefits(cmds)
	if err := s.loadOrders(cmds); err != nil {
		return err
	}
	s.prefetchAllocations(cmds)
	return nil
}

// Len returns the number of cached reservations.
func (s *Rows) Len() int { return len(s.rows) }

// Row returns the row of a command's benefit, or of a benefit of a whole order.
func (s *Rows) Row(k ledger.OrderKey) *Row { return s.rows[k] }

// Reservation returns a reservation, or nil if it is not cached.
func (s *Rows) Reservation(k ledger.OrderKey) *ledger.Reservation {
	if row := s.rows[k]; row != nil {
		return &row.Value
	}
	return nil
}

// Apply applies the attempt, allocation and split of the decision on c to its row.
func (s *Rows) Apply(c *ledger.Command, d *ledger.Decision, row *Row) {
	res := &row.Value
	if d.Entry != nil {
		res.EventSeq++
	}
	if d.SinkEntry != nil {
		res.EventSeq++
	}
	if d.Attempt != nil {
		row.Dirty, res.InCart = true, res.InCart || c.Step != nil
		res.Amended = res.Amended && c.Step == nil
		s.putAttempt(row, d)
	}
	if d.Allocation != nil {
		s.allocation(c).Set(d.Allocation)
		if d.Split != nil {
			s.split(c).Set(d.Split)
		}
	}
}

// Flush writes the changed rows. If record is set, it returns the reservations that it stored.
func (s *Rows) Flush(record bool) (written []kv.KeyValue) {
	s.flushOrders()
	s.flushPurchases()

	var buf []byte
	for _, row := range s.sorted {
		res := &row.Value
		if !row.Dirty {
			continue
		}
		if res.InCart && res.Fence == 0 && len(res.Attempts) == 0 { // the row was stored only as a lock during a cart change
			s.tx.Clear(row.Key)
			continue
		}
		buf = s.encode(buf, res)
		s.tx.Set(row.Key, buf)
		if record {
			written = append(written, kv.KeyValue{Key: row.Key, Value: buf})
			buf = nil // written keeps the buffer, so the next row needs a new one
		}
	}
	for _, r := range s.receipts {
		r.Flush(s.tx, schema.EncodeBudgetReceipt)
	}
	for _, a := range s.allocations {
		a.Flush(s.tx, schema.EncodeAllocation)
	}
	for _, split := range s.splits {
		split.Flush(s.tx, schema.EncodeSplit)
	}
	return written
}
