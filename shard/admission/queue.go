package admission

import "slices"

// FairQueue is a queue that is FIFO within each tenant and round-robin across tenants, so a tenant with a backlog
// delays others by only one item per round. The zero value is an empty queue. It is not safe for concurrent use.
type FairQueue[T any] struct {
	byTenant map[string]*tenantQueue[T]
	order    []*tenantQueue[T] // non-empty queues in round-robin order
	next     int               // order[next] is the next queue to serve
}

type tenantQueue[T any] struct {
	tenant string
	items  []T
}

// Add appends an item to its tenant's queue unless the queue would then have more than limit items. It reports whether
// the item was added. The result n is the length of the tenant's queue, counting the item even if it was not added.
func (l *FairQueue[T]) Add(tenant string, item T, limit int) (n int, ok bool) {
	w := l.byTenant[tenant]
	if w == nil {
		if l.byTenant == nil {
			l.byTenant = map[string]*tenantQueue[T]{}
		}
		w = &tenantQueue[T]{tenant: tenant}
	}
	if n = len(w.items) + 1; n > limit {
		return n, false
	}
	if w.items = append(w.items, item); n == 1 {
		l.byTenant[tenant] = w
		l.order = slices.Insert(l.order, min(l.next, len(l.order)), w) // the new tenant is served last in this round
		l.next++
	}
	return n, true
}

// Take removes and returns the next item. ok is false if the queue is empty.
func (l *FairQueue[T]) Take() (item T, ok bool) {
	if len(l.order) == 0 {
		return item, false
	}
	if l.next >= len(l.order) {
		l.next = 0
	}
	w := l.order[l.next]
	item, w.items[0] = w.items[0], item // item is still zero, so the swap clears the slot for the garbage collector
	if w.items = w.items[1:]; len(w.items) > 0 {
		l.next++
	} else {
		delete(l.byTenant, w.tenant)
		l.order = slices.Delete(l.order, l.next, l.next+1)
	}
	return item, true
}

// Len returns the number of queued items.
func (l *FairQueue[T]) Len() (n int) {
	for _, w := range l.order {
		n += len(w.items)
	}
	return n
}

// Of returns the number of items queued for tenant.
func (l *FairQueue[T]) Of(tenant string) int {
	if w := l.byTenant[tenant]; w != nil {
		return len(w.items)
	}
	return 0
}
