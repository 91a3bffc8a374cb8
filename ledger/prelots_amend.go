package ledger

import (
	"slices"
	"time"
)

// MaxAmendments is the maximum length of [WalletState.Amendments].
const MaxAmendments = 2 * MaxGrants

// Amendment records that a grant's terms changed before its wallet had lots. The receipts of earlier charges still have
// the old terms, so refunds apply the amendment first.
type Amendment struct {
	// Seq identifies the grant.
	Seq uint64
	At  time.Time
	// Expires is the new expiry, or zero for none. It is ignored for a voided grant, which ends at the time At.
	Expires time.Time
	// Voided is set if the grant was voided, and Collected if its spent credits were also recovered.
	Voided, Collected bool
}

// expiry returns the amended expiry of g.
func (a *Amendment) expiry(g *Grant) time.Time {
	switch {
	case !a.Voided:
		return a.Expires
	case g.Expired(a.At):
		return g.Expires
	}
	return a.At
}

// Amendment returns the amendment of the grant with the given Seq, or nil.
func (b *Bucket) Amendment(seq uint64) *Amendment {
	if b.Wallet != nil {
		for i := range b.Wallet.Amendments {
			if a := &b.Wallet.Amendments[i]; a.Seq == seq {
				return a
			}
		}
	}
	return nil
}

// amend records an amendment. If the list is full, it evicts the oldest amendment of a grant that the wallet no longer
// holds. b must own its state.
func (b *Bucket) amend(a Amendment) {
	list := slices.DeleteFunc(b.Wallet.Amendments, func(o Amendment) bool { return o.Seq == a.Seq })
	if len(list) == MaxAmendments {
		i := max(0, slices.IndexFunc(list, func(o Amendment) bool { return !b.hasGrant(o.Seq) }))
		list = slices.Delete(list, i, i+1)
	}
	b.Wallet.Amendments = append(list, a)
}

// hasGrant reports whether the wallet lists the grant with the given Seq.
func (b *Bucket) hasGrant(seq uint64) bool {
	return slices.ContainsFunc(b.Grants, func(g Grant) bool { return g.Seq == seq })
}
