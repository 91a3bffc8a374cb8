package store

import (
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
)

// maxOpenCarts bounds the memory of openCarts, at about 500 bytes a cart. The table is cleared when it is full.
const maxOpenCarts = 1 << 15

// openCarts remembers the orders that this node's batches have left with holds. The next command on such an order needs
// no read to be routed, and its batch leaves out the rows that only a new cart needs. Results never depend on it: a wrong
// entry costs round trips.
type openCarts struct {
	mu    sync.Mutex
	carts capped.Map[ledger.OrderKey, openCart]
}

// openCart describes an order. The zero value promises nothing. Its slices are never modified.
type openCart struct {
	// buckets has the bucket of each hold, and codes the redemption of each that has a code.
	buckets []ledger.BucketID
	codes   []redemption
	// expires is the end of the first hold.
	expires time.Time
	// total is the price of the current revision, if HoldCart has made it.
	total     int64
	placement rows.Placement
}

// redemption is the hash of a benefit's key and code, and of the attributes that select the code's counters.
type redemption uint64

func redemptionOf(benefit, codeID string, attributes []ledger.Attribute) redemption {
	hash := ledger.Hash64(0, benefit, codeID)
	for _, a := range attributes {
		hash = ledger.Hash64(hash, a.Name, a.Value)
	}
	return redemption(hash)
}

// holds reports whether the cart already has the code that a reserve presents.
func (c openCart) holds(reserve *ledger.Command) bool {
	return len(c.codes) > 0 && slices.Contains(c.codes, redemptionOf(reserve.Key.Benefit, reserve.CodeID, reserve.Attributes))
}

// looksReloadedBy reports whether hold is a HoldCart that will probably change nothing.
func (c openCart) looksReloadedBy(hold *ledger.Command, now time.Time) bool {
	request := hold.Order
	if hold.Op != ledger.OpHoldOrder || !request.FromCart || len(c.buckets) == 0 {
		return false
	}

	sameCart := *request.Total == c.total && len(request.Benefits) == len(c.buckets)
	renews := order.RenewedEnd(hold, now, c.expires).After(c.expires)
	return sameCart && !renews
}

// describeCart returns the zero value unless the order is a plain cart: it has holds, and nothing else that a commit or
// release could change.
func describeCart(o *rows.Order) (cart openCart) {
	if o == nil || o.Unusable != nil {
		return cart
	}

	for _, res := range o.Benefits {
		for i := range res.Attempts {
			switch a := &res.Attempts[i]; {
			case a.State == ledger.StateReserved:
				cart.add(res.Key.Benefit, a)
			case a.State.HasLeg() && !a.Removed():
				return openCart{}
			}
		}
	}

	if current := o.History.Current(); current != nil && current.FromCart {
		cart.total = current.Price.Total
	}
	cart.placement = o.Placement()
	return cart
}

func (c *openCart) add(benefit string, a *ledger.Attempt) {
	if len(c.buckets) == 0 || a.Expires.Before(c.expires) {
		c.expires = a.Expires
	}
	c.buckets = append(c.buckets, a.Leg.Bucket)

	if id := a.RedeemedCode(); id != "" {
		c.codes = append(c.codes, redemptionOf(benefit, id, a.Attributes))
	}
}

func wholeOrder(k ledger.OrderKey) ledger.OrderKey {
	return ledger.OrderKey{Tenant: k.Tenant, Order: k.Order}
}

// of returns what is known about the order of a key.
func (s *openCarts) of(k ledger.OrderKey, now time.Time) openCart {
	s.mu.Lock()
	defer s.mu.Unlock()

	if cart := s.carts[wholeOrder(k)]; now.Before(cart.expires) {
		return cart
	}
	return openCart{}
}

// areReloads reports whether all commands will probably change nothing.
func (s *openCarts) areReloads(cmds []*ledger.Command, now time.Time) bool {
	for _, c := range cmds {
		if !c.Op.OnOrder() || !s.of(c.Key, now).looksReloadedBy(c, now) {
			return false
		}
	}
	return true
}

// remember records the orders of a batch that has committed.
func (s *openCarts) remember(orders []*rows.Order) {
	for _, o := range orders {
		key, cart := ledger.OrderKey{Tenant: o.Tenant, Order: o.ID}, describeCart(o)
		isOpen := len(cart.buckets) > 0 && o.Pending == nil

		s.mu.Lock()
		if isOpen {
			s.carts.Put(key, cart, maxOpenCarts)
		} else {
			delete(s.carts, key)
		}
		s.mu.Unlock()
	}
}
