package auth

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

const (
	// aliasInterval is how long a node assumes that the store has the aliases that it sent. A store may lack them after a
	// restore, or if its format was too old.
	aliasInterval = time.Minute
	// maxRecentAliases bounds the people for whom a node remembers that.
	maxRecentAliases = 10_000
)

// aliasRecorder stores a person's names before they act, without a transaction for each call with a JWT.
type aliasRecorder struct {
	store *approvals.Approvals

	mu     sync.Mutex
	recent capped.Map[string, sentAliases]
}

type sentAliases struct {
	names []string
	at    time.Time
}

func (r *aliasRecorder) record(ctx context.Context, id access.Identity) error {
	if len(id.Aliases) == 0 {
		return nil
	}

	r.mu.Lock()
	last := r.recent[id.Person]
	r.mu.Unlock()
	if slices.Equal(last.names, id.Aliases) && time.Since(last.at) < aliasInterval {
		return nil
	}

	if err := r.store.AddAliases(ctx, id.Person, id.Aliases); err != nil {
		return err
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.recent.Put(id.Person, sentAliases{id.Aliases, time.Now()}, maxRecentAliases)
	return nil
}
