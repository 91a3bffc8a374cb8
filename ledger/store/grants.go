package store

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// applyGrants replaces a wallet's active and lapsed grants with the given lists. It does nothing if grants is nil.
func (b *batch) applyGrants(st *bucketState, grants, lapsed []ledger.Grant) {
	b.applyWallet(st, grants, lapsed, nil)
}

// applyWallet is like applyGrants, and also replaces the wallet's state if the parameter state is not nil. For each
// new due time (a grant's expiry or a plan's renewal), it writes an expiry index row whose key includes the bucket's
// last sequence number. A grant therefore has an index row until it expires, and a plan has one until it ends.
func (b *batch) applyWallet(st *bucketState, grants, lapsed []ledger.Grant, state *ledger.WalletState) {
	if grants == nil {
		return
	}
	alreadyIndexed := st.DueTimes()
	if st.Grants, st.Lapsed = grants, lapsed; state != nil {
		st.Wallet = state
	}
	for _, due := range st.DueTimes() {
		if !slices.ContainsFunc(alreadyIndexed, due.Equal) {
			b.tx.Set(b.s.keys.Expiry(schema.DueSecond(due.At), st.ID, st.Seq, 0), schema.EncodeExpiry([]schema.DueItem{schema.DueGrants}))
		}
	}
}

// renew brings a wallet's plans up to date before a command is decided. It does nothing for other buckets.
func (b *batch) renew(st *bucketState) {
	if !st.RenewalDue(b.now) {
		return
	}
	d := ledger.Renew(&st.Bucket, b.now)
	actor := b.actor
	b.applying, b.actor = true, "" // a renewal is automatic, whichever command triggers it
	for i := range d.Entries {
		b.appendEntry(st, &d.Entries[i].Entry)
	}
	b.applyWallet(st, d.Grants, d.Lapsed, d.Wallet)
	b.applying, b.actor = false, actor
}

// prepareWallet renews the plans of the wallet that a budget command targets. If the command refers to a grant, it adds
// the grant's receipt to v and returns the receipt's state; otherwise it returns nil. It does nothing for a BREAKAGE
// command, which renews the plans itself so that the renewal appears in the command's result.
func (b *batch) prepareWallet(c *ledger.Command, v *ledger.BudgetView) *receiptState {
	if len(v.Buckets) == 0 || v.Budget.Kind != ledger.KindWallet || c.Op == ledger.OpBreakage {
		return nil
	}
	b.renew(b.buckets[v.Buckets[0].ID])
	if c.NamedGrant() == "" {
		return nil
	}
	grantReceipt := b.receipts[receiptID{c.Budget.Tenant, c.NamedGrant()}]
	v.Grant = grantReceipt.receipt
	return grantReceipt
}
