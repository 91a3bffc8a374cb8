package record

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// missedBuffer holds each order's latest cart that has missed a campaign, until the next flush. It has a bound of its own,
// because every cart may be such a one.
type missedBuffer struct {
	store Store

	mu      sync.Mutex
	pending map[ledger.OrderKey]missingCart
	limit   *admission.Limit
}

// missingCart is a cart whose reasons are yet to be put into words.
type missingCart struct {
	missed iter.Seq2[string, string]
	held   time.Time
	share  *admission.Share
}

func newMissedBuffer(st Store) *missedBuffer {
	limit := admission.New(admission.Config{Name: "recorded", Things: "carts that have missed a campaign", Slots: maxPending})
	return &missedBuffer{store: st, pending: map[ledger.OrderKey]missingCart{}, limit: limit}
}

// MissedInCart records the automatic campaigns that a held cart has missed by their terms or dates. missed yields each with
// its reason, and runs only in a flush. They count for neither the customer nor the campaigns. It does nothing without
// KeepRefusals.
func (r *Record) MissedInCart(order ledger.OrderKey, missed iter.Seq2[string, string]) {
	if r.missed != nil && !r.missed.add(order, missingCart{missed: missed, held: r.now()}) {
		r.addDropped(1)
	}
}

// add buffers a cart, unless its order has a later one. It returns false if the tenant's share of the buffer is full.
func (b *missedBuffer) add(order ledger.OrderKey, cart missingCart) (fits bool) {
	b.mu.Lock()
	defer b.mu.Unlock()

	other, isPending := b.pending[order]
	if isPending && cart.held.Before(other.held) {
		return true
	}

	cart.share = other.share
	if !isPending {
		share, rejection := b.limit.Acquire(order.Tenant, 1)
		if rejection != nil {
			return false
		}
		cart.share = share
	}

	b.pending[order] = cart
	return true
}

func (b *missedBuffer) hasOrder(tenant, order string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	_, isPending := b.pending[ledger.OrderKey{Tenant: tenant, Order: order}]
	return isPending
}

// take empties the buffer.
func (b *missedBuffer) take() map[ledger.OrderKey]missingCart {
	b.mu.Lock()
	defer b.mu.Unlock()

	carts := maps.Clone(b.pending)
	for _, cart := range carts {
		b.limit.Release(cart.share, 1)
	}
	clear(b.pending)
	return carts
}

// flush writes the buffer to the store. From the first failure on, carts are buffered again.
func (b *missedBuffer) flush(ctx context.Context) (err error) {
	// The reasons come from pricing, where a fault fails one call. Here it must not end the node.
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("explaining a cart: %v", v)
		}
	}()

	carts := b.take()
	for orders := range slices.Chunk(slices.Collect(maps.Keys(carts)), calls.MaxAdded) {
		if err == nil {
			err = b.write(ctx, orders, carts)
		}
		for i := 0; err != nil && i < len(orders); i++ {
			b.add(orders[i], carts[orders[i]])
		}
	}
	return err
}

func (b *missedBuffer) write(ctx context.Context, orders []ledger.OrderKey, carts map[ledger.OrderKey]missingCart) error {
	rows := make([]schema.Calls, len(orders))
	for i, order := range orders {
		cart := carts[order]
		rows[i] = calls.MissedRow(order, cart.missed)
		rows[i].Count, rows[i].First, rows[i].Last = 1, cart.held, cart.held
	}
	return b.store.Add(ctx, rows)
}
