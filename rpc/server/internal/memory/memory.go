// Package memory keeps what the carts of all shoppers share, so that a cart reads only its shopper's own rows.
//
// A tenant's automatic campaigns, and a campaign's funds and limits, are read at most once a second. A hold decides with the
// stored rows, so only a view can be that old. The terms of a shared code stay until a hold finds them changed.
package memory

import (
	"context"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
)

const (
	// maxAge is how long a node uses what it has read, or that a campaign is sold out.
	maxAge = time.Second
	// maxEntries bounds each map of a Memory, which is cleared when it is full.
	maxEntries = 4096
)

// Memory is safe for concurrent use.
type Memory struct {
	store *store.Store

	mu    sync.Mutex
	reads capped.Map[key, *read]
	terms capped.Map[codeText, pricing.Checked]
}

// New returns an empty memory of a store.
func New(s *store.Store) *Memory { return &Memory{store: s} }

// subject is what a read is about.
type subject int

const (
	ofCampaign subject = iota
	ofFunds
	ofOffers
	ofLocks
)

// key names a read. Only that of a campaign or its funds has the last two fields.
type key struct {
	subject subject
	tenant  string

	campaign string
	// code is the canonical text of a shared code, or empty.
	code string
}

// read is one read of a key's rows, which all carts of that second share.
type read struct {
	began time.Time
	// changes is what [store.Store.TenantChanges] has returned before a read of funds, offers or locks.
	changes uint64

	// done is closed once the other fields are set.
	done chan struct{}
	err  error

	campaign  *store.CampaignRows
	funds     *views.Budget
	locks     store.GuessLocks
	schedules []pricing.Schedule
	// The memory's lock guards offers.
	offers []Offer
}

// Forget drops all that was read.
func (m *Memory) Forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.reads)
}

// isRecent reports whether something that was learned at the time then still counts. A clock may step back.
func isRecent(then, now time.Time) bool { return now.Sub(then).Abs() < maxAge }

// recall returns a read that has begun within the last second, and may still be running. That of funds, offers or locks has
// also begun after this node's last change.
func (m *Memory) recall(ctx context.Context, k key, now time.Time) *read {
	var changes uint64
	if k.subject != ofCampaign {
		changes = m.store.TenantChanges(k.tenant)
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	last := m.reads[k]
	if last != nil && isRecent(last.began, now) && last.changes >= changes {
		return last
	}

	r := &read{began: now, changes: changes, done: make(chan struct{})}
	m.reads.Put(k, r, maxEntries)

	// Other carts wait for this read, so it goes on if its own caller leaves. The store bounds its time.
	go m.fill(context.WithoutCancel(ctx), k, r, last)
	return r
}

// fill runs the read r, which replaces last. That may be nil.
func (m *Memory) fill(ctx context.Context, k key, r, last *read) {
	defer close(r.done)

	var automatic []*ledger.Budget
	switch k.subject {
	case ofCampaign:
		r.campaign, r.err = m.store.ReadCampaignRows(ctx, ledger.ParseBudget(k.tenant, k.campaign), k.code)
	case ofFunds:
		r.funds, r.err = m.readFunds(ctx, ledger.ParseBudget(k.tenant, k.campaign))
	case ofOffers:
		automatic, r.err = m.store.AutomaticCampaignsSince(ctx, k.tenant, r.began.Add(-pricing.RecentEnd))
	case ofLocks:
		r.locks, r.err = m.store.ReadGuessLocks(ctx, k.tenant)
	}
	offers, schedules := offersOf(automatic, r.began)

	m.mu.Lock()
	defer m.mu.Unlock()

	if r.err != nil && m.reads[k] == r {
		delete(m.reads, k)
	}

	// New funds on this node end a suspension, but the passing of a read does not.
	r.offers, r.schedules = offers, schedules
	if last != nil && last.changes == r.changes {
		keepShortages(r.offers, last.offers)
	}
}

func (r *read) await(ctx context.Context) error {
	select {
	case <-r.done: // the usual case, which a lone channel decides faster
		return r.err
	default:
	}

	select {
	case <-r.done:
		return r.err
	case <-ctx.Done():
		return &ledger.Rejection{Code: ledger.Unavailable, Message: "the campaigns were not read in time", Cause: ctx.Err()}
	}
}
