package distant

import (
	"context"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// The wrapped engine cannot read at a past version. To simulate such reads, a Store opens spare transactions right
// after each commit and hands them to callers that ask to read at that commit's version. If a commit has no spares
// left, the caller gets a spare of a later commit, or a new transaction.
const (
	keptCommits     = 64
	sparesPerCommit = 4
)

// history holds the spare transactions of a Store's latest commits, oldest first.
type history struct {
	mu      sync.Mutex
	commits []pastCommit
}

type pastCommit struct {
	version kv.Version
	at      time.Time
	spares  []kv.Tx
}

// record opens the spare transactions for a commit that has just succeeded.
func (h *history) record(engine kv.Store, version kv.Version) {
	c := pastCommit{version: version, at: time.Now()}
	for range sparesPerCommit {
		spare, err := engine.Begin(context.Background())
		if err != nil {
			break
		}
		if _, err := spare.ReadVersion(); err != nil {
			spare.Cancel()
			break
		}
		c.spares = append(c.spares, spare)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.commits = append(h.commits, c); len(h.commits) > keptCommits {
		for _, spare := range h.commits[0].spares {
			spare.Cancel()
		}
		h.commits = h.commits[1:]
	}
}

// take removes and returns the oldest spare transaction that reads at the given version or later, or nil if there is
// none. It also returns the time at which the given version becomes too old to read at.
func (h *history) take(version kv.Version) (spare kv.Tx, expires time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for i := range h.commits {
		c := &h.commits[i]
		if c.version < version {
			continue
		}
		if expires.IsZero() {
			expires = c.at.Add(kv.MaxTxAge)
		}
		if len(c.spares) > 0 {
			spare, c.spares = c.spares[0], c.spares[1:]
			break
		}
	}
	return spare, expires
}
