package locate

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/internal/capped"
)

// followUpTimeout limits a question for which no caller waits.
const followUpTimeout = 10 * time.Second

// FollowUp repeats the questions on which money depends. It keeps only positions and pauses in memory, so any leader
// can continue. It is not safe for concurrent use.
type FollowUp struct {
	*Locator

	// pages holds the token of the next page of each list of open facts.
	pages capped.Map[factList, string]
	// notBefore holds the time of the next question about each open fact.
	notBefore capped.Map[factVersion, time.Time]
	// nextSale and nextFunding are the keys from which the next pass reads unconfirmed ones, or nil for the first.
	nextSale, nextFunding []byte
}

// NewFollowUp returns the follow-up of l's questions. Run it on the leader.
func NewFollowUp(l *Locator) *FollowUp { return &FollowUp{Locator: l} }

// Pass asks about a page of each tenant's open facts, and a page each of unconfirmed sales and fundings.
func (f *FollowUp) Pass(ctx context.Context) error {
	peers, err := f.store.Regions.All(ctx)
	if err != nil || len(peers) == 0 {
		return err
	}
	return errors.Join(f.followFacts(ctx, peers), f.followSales(ctx, peers), f.followFundings(ctx, peers))
}
