package views

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// For each attempt with a quote, the allocation table has one row (with an empty refund ID) that holds the amounts paid
// and refunded per line and funder, and one row per refund that holds the refund's split. Both are written in the same
// transaction as the reservation.

// maxAllocations is the maximum number of allocation rows per reservation: one for each attempt plus one for each
// receipt.
const maxAllocations = ledger.MaxAttempts + ledger.MaxRowReceipts + ledger.MaxRefundReceipts

// Allocations returns the amounts paid and refunded per funder for a benefit's quoted attempts, in attempt order. The
// result is empty for a benefit reserved without a quote. Archived benefits are read from the archive.
func (s *Views) Allocations(ctx context.Context, k ledger.OrderKey) ([]Allocation, error) {
	var allocations []Allocation
	var reservations []*ledger.Reservation
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		if allocations, err = s.AllocationsOf(r, k); err == nil && len(allocations) == 0 {
			reservations, err = s.ReservationsIn(r, []ledger.OrderKey{k})
		}
		return err
	})
	if err == nil && len(reservations) > 0 && reservations[0] != nil && reservations[0].Archive != 0 {
		_, allocations, err = s.readArchived(ctx, reservations[0].Archive, k.Tenant, k.Order, k.Benefit)
	}
	return allocations, err
}

// AllocationsOf is like Allocations, but runs within a transaction and does not read the archive.
func (s *Views) AllocationsOf(r kv.Reader, k ledger.OrderKey) ([]Allocation, error) {
	rows, _, err := r.Range(s.keys.Allocations(k).All(), kv.RangeOptions{Limit: maxAllocations}).Wait()
	if err != nil {
		return nil, err
	}
	return allocationsIn(s.keys, k, rows)
}

func allocationsIn(keys *schema.Keys, k ledger.OrderKey, rows []kv.KeyValue) ([]Allocation, error) {
	var allocations []Allocation
	for _, row := range rows {
		_, attempt, refund, err := keys.AllocationOf(row.Key)
		if err != nil {
			return nil, schema.Corrupt("allocation key", err)
		}
		if refund == "" {
			a, err := schema.DecodeAllocation(row.Value)
			if err != nil {
				return nil, schema.Corrupt("allocation of "+k.String(), err)
			}
			allocations = append(allocations, Allocation{Key: k, Attempt: attempt, Allocation: *a})
			continue
		}
		last := len(allocations) - 1
		if last < 0 || allocations[last].Attempt != attempt {
			return nil, schema.Corrupt("split of "+k.String(), fmt.Errorf("attempt %d has refund %s but no allocation", attempt, refund))
		}
		sp, err := schema.DecodeSplit(row.Value, &allocations[last].Allocation)
		if err != nil {
			return nil, schema.Corrupt("split of "+k.String(), err)
		}
		allocations[last].Refunds = append(allocations[last].Refunds, Refund{ID: refund, Split: *sp})
	}
	return allocations, nil
}
