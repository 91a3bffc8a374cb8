package locate

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// questionTimeout leaves time for a new TLS connection between continents.
	questionTimeout = time.Second
	// silencePause is how long callers are spared the wait for a region that has just failed to answer.
	silencePause = 5 * time.Second
	// alonePause is how long a node relies on having seen no other region.
	alonePause = time.Second

	// maxCodes and maxOrders bound one question.
	maxCodes, maxOrders = 64, 1000
	// maxReads is the number of orders or wallets that are read at a time.
	maxReads = 16
)

// Caller calls other regions.
type Caller interface {
	Locate(ctx context.Context, target region.Region, tenant string, question *cofferv1.LocateRequest) (*cofferv1.LocateResponse, error)
}

// Locator asks and answers the questions of regions. It implements server.Locator, and is safe for concurrent use.
type Locator struct {
	store  *store.Store
	remote Caller
	// asked and answered limit the questions about codes that nobody has.
	asked, answered allowance

	mu          sync.Mutex
	aloneUntil  time.Time
	silentUntil map[string]time.Time
}

// New returns the Locator of a node.
func New(s *store.Store, remote Caller) *Locator {
	return &Locator{
		store: s, remote: remote, silentUntil: map[string]time.Time{},
		asked:    allowance{perSecond: askedPerSecond},
		answered: allowance{perSecond: answeredPerSecond},
	}
}

// peers returns the other regions by name.
func (l *Locator) peers(ctx context.Context) (map[string]region.Region, error) {
	l.mu.Lock()
	alone := time.Now().Before(l.aloneUntil)
	l.mu.Unlock()
	if alone {
		return nil, nil
	}

	peers, err := l.store.Regions.All(ctx)
	if err == nil && len(peers) == 0 {
		l.mu.Lock()
		l.aloneUntil = time.Now().Add(alonePause)
		l.mu.Unlock()
	}
	return peers, err
}

// withoutSilent returns the peers that have not just failed to answer.
func (l *Locator) withoutSilent(peers map[string]region.Region) map[string]region.Region {
	l.mu.Lock()
	defer l.mu.Unlock()

	responsive := maps.Clone(peers)
	maps.DeleteFunc(responsive, func(name string, _ region.Region) bool { return time.Now().Before(l.silentUntil[name]) })
	return responsive
}

// answer is the response of one region.
type answer struct {
	region region.Region
	*cofferv1.LocateResponse
}

// ask puts a question to all peers at once, and returns the answers that arrive in time, by the regions' names.
func (l *Locator) ask(
	ctx context.Context, peers map[string]region.Region, tenant string, question *cofferv1.LocateRequest, timeout time.Duration,
) []answer {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	answers := make([]answer, len(peers))
	var wg sync.WaitGroup
	for i, name := range slices.Sorted(maps.Keys(peers)) {
		wg.Go(func() {
			response, err := l.remote.Locate(limited, peers[name], tenant, question)

			switch {
			case err == nil && fits(question, response):
				answers[i] = answer{peers[name], response}
				l.setSilentUntil(name, time.Time{})
			case ctx.Err() == nil:
				l.setSilentUntil(name, time.Now().Add(silencePause))
			}
		})
	}
	wg.Wait()

	return slices.DeleteFunc(answers, func(a answer) bool { return a.LocateResponse == nil })
}

func (l *Locator) setSilentUntil(name string, until time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.silentUntil[name] = until
}

// fits reports whether a response has an entry for each of the question. Fundings may lack theirs; see hasFunding.
func fits(question *cofferv1.LocateRequest, response *cofferv1.LocateResponse) bool {
	hasFacts := func(q *cofferv1.OrderQuestion, a *cofferv1.OrderAnswer) bool {
		return len(q.GetFacts()) == len(a.GetHasFacts())
	}

	return slices.EqualFunc(question.GetOrders(), response.GetOrders(), hasFacts) &&
		len(question.GetWallets()) == len(response.GetWallets()) &&
		len(question.GetCodes()) == len(response.GetCodes())
}
