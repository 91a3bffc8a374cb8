package payments

import (
	"slices"
	"sync"
)

// Bounds of recentChannels. The table is cleared when it is full.
const (
	maxRecentTenants  = 4096
	maxRecentChannels = 8 // per tenant
)

// recentChannels remembers the channels of each tenant's latest notices. A notice names only its payment, so its
// channel would otherwise take a round of reads of its own.
type recentChannels struct {
	mu       sync.Mutex
	byTenant map[string][]string
}

// of returns a tenant's channels. Callers must not modify the result.
func (c *recentChannels) of(tenant string) []string {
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
	if c.byTenant == nil || len(c.byTenant) >= maxRecentTenants {
		c.byTenant = map[string][]string{}
	}
	c.byTenant[tenant] = slices.Concat([]string{name}, names[:min(len(names), maxRecentChannels-1)])
}
