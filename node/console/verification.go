package console

import cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"

// maxQuickReplay is the number of entries up to which a link starts a replay without asking.
const maxQuickReplay = 10_000

// longReplay is the template data of the page that asks before a long replay.
type longReplay struct {
	Budget  string
	Entries uint64
}

// verification replays a budget's ledger and compares it with the stored balances. Its cost grows with the ledger, so
// it asks first if the ledger is long.
func (v *visit) verification() (*page, error) {
	id := v.arg("id")
	p := &page{Title: "Verification of " + id, Area: "Campaigns", Name: "proof", CLI: "coffer ledger replay " + shellQuote(id)}
	buckets, err := v.budgets.GetBuckets(v.ctx, &cofferv1.GetBucketsRequest{Budget: id})
	var entries uint64
	for _, b := range buckets.GetBuckets() {
		entries += b.GetBalances().GetLastSeq()
	}
	if err == nil && entries > maxQuickReplay && v.arg("start") == "" { // a replay also explains unreadable buckets
		p.Name, p.Data = "long-replay", longReplay{id, entries}
		return p, nil
	}
	if p.Data, err = v.ledger.Replay(v.ctx, &cofferv1.ReplayRequest{Budget: id}); err != nil {
		return nil, err
	}
	return p, nil
}
