package store

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// applyGrants replaces a wallet's grants with those of a decision, unless grants is nil. Each grant that is new or
// has a new expiry time gets an expiry index row, keyed by the decision's entry. A grant therefore has an index row
// until its BREAKAGE entry.
func (b *batch) applyGrants(st *bucketState, grants, lapsed []ledger.Grant) {
	if grants == nil {
		return
	}
	for i := range grants {
		g := &grants[i]
		known := slices.ContainsFunc(st.Grants, func(o ledger.Grant) bool { return o.Seq == g.Seq && o.Expires.Equal(g.Expires) })
		if !known && !g.Expires.IsZero() {
			b.tx.Set(b.s.keys.Expiry(schema.DueSecond(g.Expires), st.ID, st.Seq, 0), schema.EncodeExpiry([]schema.DueItem{schema.DueGrants}))
		}
	}
	st.Grants, st.Lapsed = grants, lapsed
}
