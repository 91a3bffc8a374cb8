package audit

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Lots, debts and allocations are state, not history, so they cannot be read as of the cut. A difference among them is
// therefore reported only if no wallet involved has changed since the snapshot.

func (a *audit) reportLots(k *bucketRef, problem any) {
	a.report(checkGrants, "wallet %s of tenant %s: %v", k.id.Budget, k.id.Budget.Tenant, problem)
}

// tally adds to the wallet's sum of fingerprints; see [lots.Tally].
func (a *audit) tally(k *bucketRef) lots.Tally {
	return func(source lots.ID, isDebt bool, amount int64) {
		kind := byte('L')
		if isDebt {
			kind = 'D'
		}
		k.allocated.addTimes(a.fp.start(kind).str(source.Wallet).num(source.Number).num(uint64(source.Period)).sum(), amount)
	}
}

// visitCharge checks that an attempt's allocations cover what it has taken from a wallet, and tallies them.
func (a *audit) visitCharge(res *ledger.Reservation, at *ledger.Attempt, k *bucketRef) {
	if !a.rules.of(k.cut).hasLots {
		return
	}

	var allocations []lots.Allocation
	if at.Charge != nil {
		allocations = at.Charge.Allocations
	}
	a.tally(k).Allocations(allocations)

	taken, allocated := at.Leg.Held+at.Leg.Committed-at.Leg.Reversed, lots.Sum(allocations)
	if allocated > taken || allocated < taken && !k.precedesLots(at) {
		a.reportLots(k, fmt.Sprintf("reservation %s has taken %d, but its allocations add up to %d", res.Key, taken, allocated))
	}
}

// precedesLots reports whether an attempt began before its wallet had lots.
func (c *cut) precedesLots(at *ledger.Attempt) bool {
	i := slices.IndexFunc(at.Receipts, func(rc ledger.Receipt) bool { return rc.Outcome.Seq != 0 })
	return i >= 0 && at.Receipts[i].Outcome.Seq <= c.converted
}

// hasClockOf reports whether a wallet's current row has lots, and they have not changed since the cut.
func (c *cut) hasClockOf(id ledger.BucketID, row []byte) bool {
	current, err := schema.DecodeBucket(id, row)
	return err == nil && current.Lots != nil && uint32(current.Lots.Clock) == c.clock
}

// joinFamilies clears the residues of lots that cancel out among merged wallets.
func (a *audit) joinFamilies() {
	families := map[*cut][]*cut{} // by owner
	for merged := range a.successors {
		owner := a.lastSuccessor(merged)
		families[owner] = append(families[owner], merged)
	}

	for owner, merged := range families {
		sum, unknown := owner.off.lots, owner.lotsUnknown
		for _, c := range merged {
			if c != owner {
				sum += c.off.lots
				unknown = unknown || c.lotsUnknown
			}
		}

		if sum == 0 || unknown {
			for _, c := range append(merged, owner) {
				c.off.lots = 0
			}
		}
	}
}

// lastSuccessor follows a wallet's merges as far as the round reaches.
func (a *audit) lastSuccessor(c *cut) *cut {
	for range len(a.successors) { // damaged rows may form a cycle
		next := a.cuts.get(a.successors[c])
		if next == nil {
			break
		}
		c = next
	}
	return c
}

// checkLots checks that the lots, debts and allocations of whole families of wallets agree with each other.
func (a *audit) checkLots(ctx context.Context, wallets []*bucketAudit) error {
	predecessors := map[ledger.BudgetID][]*bucketAudit{}
	for _, k := range wallets {
		if into := k.MergedInto(); !into.IsZero() {
			predecessors[into] = append(predecessors[into], k)
		}
	}

	var suspects []lotSuspect
	for _, k := range wallets {
		if k.Lots == nil || !k.MergedInto().IsZero() {
			continue
		}

		family := []*bucketAudit{k}
		for i := 0; i < len(family); i++ {
			family = append(family, predecessors[family[i].ID.Budget]...)
		}
		if problem := compareLots(family); problem != "" {
			suspects = append(suspects, lotSuspect{family, problem})
		}
	}

	unchanged, err := db.ReadEach(ctx, a.s.db, suspects, rowsPerTx, a.unchangedSinceSnapshot)
	for i, confirmed := range unchanged {
		if confirmed {
			a.reportLots(&suspects[i].family[0].bucketRef, suspects[i].problem)
		}
	}
	return err
}

// lotSuspect is a difference in a wallet and those merged into it, which a command during the audit may have caused.
type lotSuspect struct {
	family  []*bucketAudit
	problem string
}

func (a *audit) visitWalletLots(k *bucketAudit) {
	name := k.ID.Budget.String()
	a.tally(&k.bucketRef).Wallet(name, k.Lots)
	a.tally(&k.bucketRef)(lots.ID{Wallet: name}, true, k.Wallet.Conversion.Debt)
	for i := range k.Lots.Lots {
		a.visitLot(k, &k.Lots.Lots[i])
	}

	if unspent, debt := k.Lots.Unspent(), k.Lots.Debt(); unspent-debt != k.Available {
		a.reportLots(&k.bucketRef, fmt.Sprintf("it has %d in lots and %d of debt, but %d available", unspent, debt, k.Available))
	}
	if err := k.CheckDeferred(k.budget.Currency); err != nil {
		a.reportLots(&k.bucketRef, err)
	}
}

func (a *audit) visitLot(k *bucketAudit, l *lots.Lot) {
	a.count(1, checkGrants)
	a.tally(&k.bucketRef).Lot(l)
	if err := l.Check(); err != nil {
		a.reportLots(&k.bucketRef, err)
	}
}

// readLots checks and tallies the lots and debts of a wallet, in its row and outside it.
func (p *pageAudit) readLots(k *bucketAudit) error {
	if k.Lots == nil {
		return nil
	}
	p.visitWalletLots(k)

	id := k.ID.Budget
	own := p.s.keys.Table(schema.TableLot).Budget(id).All()
	if err := p.lots.until(own.Begin, p.visitStrayLot); err != nil {
		return err
	}

	return p.lots.until(own.End, func(raw kv.KeyValue) error {
		switch row, ok := p.decodeLotRow(raw); {
		case !ok:
		case row.Page != nil:
			p.tally(&k.bucketRef).Page(row.PageID, row.Page)
		case row.Lot != nil:
			p.visitLot(k, row.Lot)
			if row.Lot.Unspent > 0 {
				k.queued = append(k.queued, *row.Lot)
			}
		case bytes.HasPrefix(raw.Key, p.s.keys.LotLinks(id, lots.MergedName)):
			link, _ := schema.DecodeLotLink(raw.Value) // decodeLotRow could read it
			k.predecessors = append(k.predecessors, ledger.ParseBudget(id.Tenant, link.Wallet))
		}
		return nil
	})
}

// visitStrayLot checks a row of a wallet that had no lots in the snapshot.
func (a *audit) visitStrayLot(raw kv.KeyValue) error {
	row, ok := a.decodeLotRow(raw)
	if !ok || row.Lot == nil {
		return nil
	}

	if problem := row.Lot.Check(); problem != nil {
		a.reportLots(&bucketRef{id: ledger.BucketID{Budget: row.Wallet}}, problem)
	}
	return nil
}

func (a *audit) decodeLotRow(raw kv.KeyValue) (schema.LotRow, bool) {
	a.count(1, checkReadable)
	row, err := a.s.keys.DecodeLotRow(raw)
	if err != nil {
		a.report(checkReadable, "lot row %q cannot be read: %v", raw.Key, err)
	}
	return row, err == nil
}

// compareLots describes a difference within a family of merged wallets, whose owner is first, or returns "".
func compareLots(family []*bucketAudit) string {
	if err := family[0].Lots.CheckQueue(family[0].queued); err != nil {
		return err.Error()
	}

	var sum fingerprint
	for _, k := range family {
		if k.lotsUnknown {
			return ""
		}
		sum.addTimes(k.allocated, 1)
	}
	if sum != (fingerprint{}) {
		return "its lots and debts differ from the allocations that refer to them"
	}
	return ""
}

// unchangedSinceSnapshot reports whether the wallets of a suspect are as in the snapshot, and no other has joined them.
func (a *audit) unchangedSinceSnapshot(r kv.Reader, s lotSuspect) (bool, error) {
	unchanged, err := db.Gather(r, s.family, func(r kv.Reader, k *bucketAudit) (bool, error) {
		merges := r.Range(a.s.keys.LotLinks(k.ID.Budget, lots.MergedName).All(), kv.RangeOptions{})
		if same, err := a.sameLots(r, k); !same {
			return false, err
		}

		links, _, err := merges.Wait()
		joinedLater := func(link kv.KeyValue) bool {
			id, _ := schema.DecodeLotLink(link.Value) // readLots reports an unreadable link
			return !slices.ContainsFunc(s.family, func(m *bucketAudit) bool { return m.ID.Budget.String() == id.Wallet })
		}
		return !slices.ContainsFunc(links, joinedLater), err
	})
	return !slices.Contains(unchanged, false), err
}

func (a *audit) sameLots(r kv.Reader, k *bucketAudit) (bool, error) {
	raw, _, err := r.Get(a.s.keys.Bucket(k.ID)).Wait()
	if err != nil {
		return false, err
	}

	current, _ := schema.DecodeBucket(k.ID, raw) // it was readable in the snapshot, so an error is a change
	if current.Lots == nil || k.Lots == nil {
		return current.Lots == k.Lots, nil
	}
	return current.Lots.Clock == k.Lots.Clock, nil
}

// listQueuedGrants completes the Grants of the wallets that have a queue, so that they can be compared with entries.
func (a *audit) listQueuedGrants(ctx context.Context, buckets []*bucketAudit) error {
	var wallets []*bucketAudit
	for _, k := range buckets {
		if k.HasQueuedGrants() {
			wallets = append(wallets, k)
		}
	}

	unchanged, err := db.ReadEach(ctx, a.s.db, wallets, rowsPerTx, a.sameLots)
	for i, same := range unchanged {
		k := wallets[i]
		k.SetLots(k.Lots.WithQueue(k.queued))
		k.grantsUnknown = k.grantsUnknown || !same
	}
	return err
}

// termsOfLots returns the grants of a wallet with lots, each with how its terms follow from a receipt.
func termsOfLots(k *bucketAudit) (grants []walletGrant) {
	if k.Lots == nil {
		return nil
	}

	for i := range k.Lots.Lots {
		l := &k.Lots.Lots[i]
		if !l.Listed() {
			continue
		}

		g := &ledger.Grant{Seq: l.Listing.Entry, Key: l.Listing.Name, Priority: l.Priority, Expires: l.Expires, Kinds: l.Kinds, Free: l.Free}
		fundedHere := l.ID == l.Root && l.ID.Wallet == l.Listing.Wallet && !l.OfPlan
		grants = append(grants, walletGrant{wallet: k, Grant: g, sum: k.grantTotals(g.Seq), derived: !fundedHere, extended: l.Extended})
	}
	return grants
}
