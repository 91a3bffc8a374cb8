package console

import cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"

// maxQuickReplay is the largest number of ledger entries that the console replays without asking for confirmation.
const maxQuickReplay = 10_000

// longReplay is the template data of the page that asks the user to confirm a long replay.
type longReplay struct {
	Budget  string
	Entries uint64
}

// verification replays a budget's ledger and compares it with the stored balances. If the ledger is long, the replay is
// expensive, so the user is asked to confirm it first.
func (v *visit) verification() (*page, error) {
	id := v.arg("id")
	p := &page{Title: "Verification of " + id, Area: "Campaigns", Name: "proof", CLI: "coffer ledger replay " + shellQuote(id)}
	buckets, err := v.budgets.GetBuckets(v.ctx, &cofferv1.GetBucketsRequest{Budget: id})
	var entries uint64
	for _, b := range buckets.GetBuckets() {
		entries += b.GetBalances().GetLastSeq()
	}
	// An error from GetBuckets is not returned: the replay runs anyway and reports why the buckets are unreadable.
	if err == nil && entries > maxQuickReplay && v.arg("start") == "" {
		p.Name, p.Data = "long-replay", longReplay{id, entries}
		return p, nil
	}
	if p.Data, err = v.ledger.Replay(v.ctx, &cofferv1.ReplayRequest{Budget: id}); err != nil {
		return nil, err
	}
	return p, nil
}
