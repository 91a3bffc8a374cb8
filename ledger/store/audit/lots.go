package audit

import (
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

func (a *audit) reportLots(k *bucketAudit, problem any) {
	a.report(checkGrants, "wallet %s of tenant %s: %v", k.ID.Budget, k.ID.Budget.Tenant, problem)
}

// tally adds to the wallet's sum of fingerprints; see [lots.Tally].
func (a *audit) tally(k *bucketAudit) lots.Tally {
	return func(source lots.ID, isDebt bool, amount int64) {
		kind := byte('L')
		if isDebt {
			kind = 'D'
		}
		k.allocated.addTimes(a.fp.start(kind).str(source.Wallet).num(source.Number).num(uint64(source.Period)).sum(), amount)
	}
}

// visitCharge checks that an attempt's allocations cover what it has taken from a wallet, and tallies them.
func (a *audit) visitCharge(res *ledger.Reservation, at *ledger.Attempt, k *bucketAudit) {
	if k.Lots == nil {
		return
	}

	var allocations []lots.Allocation
	if at.Charge != nil {
		allocations = at.Charge.Allocations
	}
	a.tally(k).Allocations(allocations)

	taken, allocated := at.Leg.Held+at.Leg.Committed-at.Leg.Reversed, lots.Sum(allocations)
	if allocated > taken || allocated < taken && !k.PrecedesLots(at) {
		a.reportLots(k, fmt.Sprintf("reservation %s has taken %d, but its allocations add up to %d", res.Key, taken, allocated))
	}
}

// checkLots checks that the lots, debts and allocations of each wallet agree with each other and with its balance.
func (a *audit) checkLots(ctx context.Context) error {
	if !slices.ContainsFunc(a.sortedBuckets, func(k *bucketAudit) bool { return k.Lots != nil }) {
		return nil
	}

	predecessors := map[ledger.BudgetID][]*bucketAudit{}
	for _, k := range a.sortedBuckets {
		if into := k.MergedInto(); !into.IsZero() {
			predecessors[into] = append(predecessors[into], k)
		}
		if k.Lots != nil {
			a.visitWalletLots(k)
		}
	}
	if err := a.readLotRows(ctx); err != nil {
		return err
	}

	var suspects []lotSuspect
	for _, k := range a.sortedBuckets {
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
			a.reportLots(suspects[i].family[0], suspects[i].problem)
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
	a.tally(k).Wallet(name, k.Lots)
	a.tally(k)(lots.ID{Wallet: name}, true, k.Wallet.Conversion.Debt)
	for i := range k.Lots.Lots {
		a.visitLot(k, &k.Lots.Lots[i])
	}

	if unspent, debt := k.Lots.Unspent(), k.Lots.Debt(); unspent-debt != k.Available {
		a.reportLots(k, fmt.Sprintf("it has %d in lots and %d of debt, but %d available", unspent, debt, k.Available))
	}
}

func (a *audit) visitLot(k *bucketAudit, l *lots.Lot) {
	a.count(1, checkGrants)
	a.tally(k).Lot(l)
	if err := l.Check(); err != nil {
		a.reportLots(k, err)
	}
}

func (a *audit) readLotRows(ctx context.Context) error {
	return a.s.db.Scan(ctx, a.s.keys.Table(schema.TableLot).All(), func(rows []kv.KeyValue) error {
		for _, raw := range rows {
			a.count(1, checkReadable)
			row, err := a.s.keys.DecodeLotRow(raw)
			k := a.buckets[ledger.BucketID{Budget: row.Wallet}]
			switch {
			case err != nil:
				a.report(checkReadable, "lot row %q cannot be read: %v", raw.Key, err)
			case k == nil: // created after the snapshot
			case row.Page != nil:
				a.tally(k).Page(row.PageID, row.Page)
			case row.Lot != nil:
				a.visitLot(k, row.Lot)
				if row.Lot.Unspent > 0 {
					k.queued = append(k.queued, *row.Lot)
				}
			}
		}
		return nil
	})
}

// compareLots describes a difference within a family of merged wallets, whose owner is first, or returns "".
func compareLots(family []*bucketAudit) string {
	if err := family[0].Lots.CheckQueue(family[0].queued); err != nil {
		return err.Error()
	}

	var sum fingerprint
	for _, k := range family {
		if !k.budget.until.IsZero() || k.begin.Seq > 0 { // some allocations are in the archive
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
			id, _ := schema.DecodeLotLink(link.Value) // readLotRows reports an unreadable link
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
func (a *audit) listQueuedGrants(ctx context.Context) error {
	var wallets []*bucketAudit
	for _, k := range a.sortedBuckets {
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
	for i := range k.Lots.Lots {
		l := &k.Lots.Lots[i]
		if !l.Listed() {
			continue
		}

		g := &ledger.Grant{Seq: l.Listing.Entry, Key: l.Listing.Name, Priority: l.Priority, Expires: l.Expires, Kinds: l.Kinds, Free: l.Free}
		fundedHere := l.ID == l.Root && l.ID.Wallet == l.Listing.Wallet && !l.OfPlan
		grants = append(grants, walletGrant{wallet: k, Grant: g, derived: !fundedHere, extended: l.Extended})
	}
	return grants
}
