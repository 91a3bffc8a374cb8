package store

import (
	"bytes"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// pendingRead is an issued read of either a reservation row or a receipt.
type pendingRead struct {
	key     schema.Key
	stored  kv.Value
	row     *rowState
	receipt *receiptState
	// legacyKey is set if key is the legacy location of the receipt: release 0.1.0 did not escape idempotency keys.
	legacyKey bool
}

// newRow is a row with room for its first attempt.
type newRow struct {
	rowState
	first [1]ledger.Attempt
}

// rowsPerAllocation is the number of rows that readRows allocates at once. It is low enough for the allocation to fit
// in one of the Go allocator's small size classes.
const rowsPerAllocation = 64

// readRows issues the reads of each command's reservation or receipt, and of its approval rows.
func (b *batch) readRows(cmds []*ledger.Command) {
	reads := make([]pendingRead, 0, len(cmds))
	b.rows = make(map[ledger.OrderKey]*rowState, len(cmds))
	b.receipts = map[receiptID]*receiptState{}
	var free []newRow
	for i, c := range cmds {
		if c.Approvable() {
			b.prefetchApproval(c)
		} else if target := resolveTarget(c); target != nil {
			b.prefetchApproval(target)
		}
		if c.Op.OnBudget() {
			reads = b.appendReceipt(reads, c)
			if grant := c.NamedGrant(); grant != "" {
				reads = b.appendReceipt(reads, &ledger.Command{Budget: c.Budget, ID: grant})
			}
			continue
		}
		if c.Op.OnOrder() {
			if b.orders == nil {
				b.orders = make(map[ledger.OrderKey]*orderState, len(cmds)-i)
			}
			b.readOrder(c.Key)
			continue
		}
		if b.rows[c.Key] != nil {
			continue
		}
		if len(free) == 0 {
			free = make([]newRow, min(len(cmds)-i, rowsPerAllocation))
		}
		r := &free[0].rowState
		r.Key, r.Attempts, r.key, free = c.Key, free[0].first[:0], b.s.keys.Reservation(c.Key), free[1:]
		b.rows[c.Key] = r
		reads = append(reads, pendingRead{key: r.key, row: r})
	}
	// The embedded engine reads and writes keys faster in sorted order.
	slices.SortFunc(reads, func(a, b pendingRead) int { return bytes.Compare(a.key, b.key) })
	b.read = reads
	for i := range reads {
		reads[i].stored = b.tx.Get(reads[i].key)
	}
}

// appendReceipt appends the reads of a budget command's receipt, unless they were already added.
func (b *batch) appendReceipt(reads []pendingRead, c *ledger.Command) []pendingRead {
	id := receiptID{c.Budget.Tenant, c.ID}
	if c.Op == ledger.OpCreate || b.receipts[id] != nil {
		return reads
	}
	r := &receiptState{id: id, key: b.s.keys.Receipt(id.tenant, id.command)}
	b.receipts[id] = r
	reads = append(reads, pendingRead{key: r.key, receipt: r})
	if c.CallerKey != "" {
		reads = append(reads, pendingRead{key: b.s.keys.Receipt(id.tenant, c.CallerKey), receipt: r, legacyKey: true})
	}
	return reads
}

// decodeRows waits for the reads and decodes them into the batch's state.
func decodeRows(reads []pendingRead) error {
	for _, p := range reads {
		v, ok, err := p.stored.Wait()
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		if p.row != nil {
			if err := schema.ReadReservationValue(v, nil, &p.row.Reservation); err != nil {
				return schema.Corrupt("reservation "+p.row.Key.String(), err)
			}
			continue
		}
		receipt, err := schema.DecodeBudgetReceipt(p.receipt.id.tenant, v)
		if err != nil {
			return schema.Corrupt("budget receipt", err)
		}
		if !p.legacyKey || receipt.FromFormat1() { // a newer receipt at the legacy key belongs to an internal command
			p.receipt.receipt = receipt
		}
	}
	return nil
}
