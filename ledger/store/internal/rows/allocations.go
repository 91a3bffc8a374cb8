package rows

import (
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// allocationID identifies the allocation of an attempt or, if refund is set, the split of one of its refunds.
type allocationID struct {
	order   ledger.OrderKey
	attempt uint32
	refund  string
}

func (s *Rows) allocation(c *ledger.Command) *cell.Cell[*ledger.Allocation] {
	return s.allocations.Get(allocationID{c.Key, c.Attempt, ""}, func() *cell.Cell[*ledger.Allocation] {
		return &cell.Cell[*ledger.Allocation]{Key: s.keys.Allocation(c.Key, c.Attempt, "")}
	})
}

func (s *Rows) split(c *ledger.Command) *cell.Cell[*ledger.Split] {
	return s.splits.Get(allocationID{c.Key, c.Attempt, c.ID}, func() *cell.Cell[*ledger.Split] {
		return &cell.Cell[*ledger.Split]{Key: s.keys.Allocation(c.Key, c.Attempt, c.ID)}
	})
}

// prefetchAllocations issues the reads of the allocations and splits that the batch's refunds and undos may need.
func (s *Rows) prefetchAllocations(cmds []*ledger.Command) {
	for _, o := range s.sortedOrders {
		s.prefetchForRetakes(o)
	}

	for _, c := range cmds {
		switch {
		case c.Op == ledger.OpReverse, c.Op == ledger.OpReinstate:
			s.prefetchAllocationsOf(s.Reservation(c.Key), c)
		case c.Op.RefundsOrder(), c.Op.OnOrder() && s.orders[c.Key].History.HasWaitingRefund():
			for _, res := range s.orders[c.Key].Benefits {
				s.prefetchAllocationsOf(res, c)
			}
		case c.Op.OnOrder():
			s.prefetchForEdit(s.orders[c.Key], c)
		}
	}
}

// prefetchForRetakes issues the reads for the shares that any command may make the order spend again: those of a
// reversal, and those that an undo has yet to take back.
func (s *Rows) prefetchForRetakes(o *Order) {
	if o.History == nil {
		return
	}

	for i := range o.History.Refunds {
		r := &o.History.Refunds[i]
		for _, share := range r.Shares {
			reversed := r.Reversal != nil && !r.Undone
			owed := r.Undone && !share.Done
			res := revision.Benefits(o.Benefits).Get(share.Benefit)
			if res != nil && (reversed || owed) {
				s.prefetchAllocationsOf(res, &ledger.Command{Op: ledger.OpReinstate, ID: r.ID})
			}
		}
	}
}

// prefetchForEdit issues the reads of the allocations that the commit of an unpaid edit may change.
func (s *Rows) prefetchForEdit(o *Order, c *ledger.Command) {
	for _, res := range o.Benefits {
		if a := revision.Active(res); a != nil && revision.IsPaid(a) && o.History.HasUnpaidEdit() {
			s.prefetchAllocationsOf(res, c)
		}
	}
}

func (s *Rows) prefetchAllocationsOf(res *ledger.Reservation, c *ledger.Command) {
	for i := range res.Attempts {
		a := &res.Attempts[i]
		if !a.Quoted() || !a.Paid() && !a.State.HoldsMoney() {
			continue
		}
		step := &ledger.Command{Key: res.Key, Attempt: a.Number, ID: c.ID}
		s.allocation(step).Prefetch(s.tx, cell.Serializable)
		if c.Op == ledger.OpReinstate || c.Op == ledger.OpUndoRefund {
			s.split(step).Prefetch(s.tx, cell.Serializable)
		}
	}
}

// LoadAllocation loads the allocation of an attempt that has a quote into v. For a reinstatement, it also loads the
// split of the refund that is being reinstated.
func (s *Rows) LoadAllocation(c *ledger.Command, v *ledger.View) (err error) {
	if c.Op == ledger.OpReinstate {
		s.split(c).Prefetch(s.tx, cell.Serializable)
	}
	v.Allocation, err = require(s.tx, s.allocation(c), "allocation of "+c.Key.String(), schema.DecodeAllocation)
	if err != nil || c.Op != ledger.OpReinstate {
		return err
	}
	v.Split, err = require(s.tx, s.split(c), "split of "+c.Key.String(), func(raw []byte) (*ledger.Split, error) {
		return schema.DecodeSplit(raw, v.Allocation)
	})
	return err
}

// require loads a row that must exist. Errors refer to the row by the given description.
func require[T any](tx kv.Tx, row *cell.Cell[T], description string, decode func([]byte) (T, error)) (T, error) {
	err := row.Load(tx, cell.Serializable, func(raw []byte) (T, error) {
		value, err := decode(raw)
		return value, schema.CorruptIf(description, err)
	})
	if err == nil && !row.Exists {
		err = schema.Corrupt(description, errors.New("row is missing"))
	}
	return row.Value, err
}
