package locate

import (
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/capped"
)

const (
	// askedPerSecond is how many wrong codes of one tenant a node asks about.
	askedPerSecond = 10
	// answeredPerSecond is how many unknown codes of one tenant a node looks up for all other regions. It also bounds
	// the guesses of someone who has stolen a region's token.
	answeredPerSecond = 100
	// savedSeconds is how much of an allowance can be saved up.
	savedSeconds = 2
	// maxTenants is the number of tenants whose allowances are remembered.
	maxTenants = 16384
)

// allowance is a token bucket for each tenant. Unlike rate.Limiter, it takes back the tokens of a right guess.
type allowance struct {
	perSecond float64

	mu       sync.Mutex
	byTenant capped.Map[string, *spending]
}

// spending is how many tokens a tenant lacked at a time.
type spending struct {
	tokens float64
	at     time.Time
}

// take takes one token, if there is one.
func (a *allowance) take(tenant string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()

	spent := a.spent(tenant)
	if spent.tokens+1 > a.perSecond*savedSeconds {
		return false
	}

	spent.tokens++
	return true
}

func (a *allowance) giveBack(tenant string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.spent(tenant).tokens--
}

// spent returns a tenant's spending as of now.
func (a *allowance) spent(tenant string) *spending {
	now := time.Now()
	spent := a.byTenant[tenant]
	if spent == nil {
		spent = &spending{at: now}
		a.byTenant.Put(tenant, spent, maxTenants)
	}

	spent.tokens = max(0, spent.tokens-now.Sub(spent.at).Seconds()*a.perSecond)
	spent.at = now
	return spent
}
