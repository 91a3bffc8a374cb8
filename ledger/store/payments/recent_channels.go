package payments

import (
	"slices"
	"sync"

	"github.com/coffer-ledger/coffer/internal/capped"
)

// Size limits of recentChannels. The cache is cleared when it is full.
const (
	maxRecentTenants  = 4096
	maxRecentChannels = 8 // per tenant
)

// recentChannels caches the channels of each tenant's latest reports and refunds, so that they can be prefetched.
// A report or refund names its payment but not the channel, so without the cache the channel could be read only after
// the payment, in an extra round trip.
type recentChannels struct {
	mu       sync.Mutex
	byTenant capped.Map[string, []string]
}

// get returns a tenant's channels. Callers must not modify the result.
func (c *recentChannels) get(tenant string) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byTenant[tenant]
}

func (c *recentChannels) add(tenant, name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	names := c.byTenant[tenant]
	if name == "" || slices.Contains(names, name) {
		return
	}
	names = slices.Concat([]string{name}, names[:min(len(names), maxRecentChannels-1)])
	c.byTenant.Put(tenant, names, maxRecentTenants)
}
