package audit

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// grantSum holds a grant's totals from the entries and receipts in the audit's snapshot.
type grantSum struct {
	remaining int64
	// refundExpiry is the latest expiry among refunds to the grant.
	refundExpiry time.Time
	// issued is set if a plan, a schedule or a merge created the grant. Such a grant has no FUND receipt.
	issued bool
}

// overdrawn is a charge, hold or settlement that took a wallet past its overdraft.
type overdrawn struct {
	kind          ledger.EntryType
	amount, after int64 // the entry's amount, and the available balance after the entry
}

// maxOverdrawn limits the overdrawn entries per wallet that are compared with their receipts.
const maxOverdrawn = 1 << 18

func (a *audit) reportOverdrawn(k *bucketAudit, seq uint64, o overdrawn) {
	a.report(checkLegal, "after entry %d of bucket %s, a %s, available is %d; its overdraft is %d", seq, k.ID, o.kind, o.after, k.Overdraft(k.budget.Policy.Overdraft))
}

// grantTotals returns a grant's totals, creating them if needed.
func (k *bucketRef) grantTotals(seq uint64) *grantSum {
	if k.grants == nil {
		k.grants = map[uint64]*grantSum{}
	}
	if k.grants[seq] == nil {
		k.grants[seq] = &grantSum{}
	}
	return k.grants[seq]
}

// visitGrantEntry records an entry that adds money to a grant or removes it.
func (a *audit) visitGrantEntry(k *bucketAudit, e *schema.RawEntry) {
	if e.Kind != ledger.EntryFund && e.Kind != ledger.EntryDefund && !validGrantEntry(e) {
		a.report(checkGrants, "entry %d of bucket %s is a %s of grant %d with a change of %s", e.Seq, k.ID, e.Kind, e.RefersTo, formatBalances(e.Delta))
	}
	if e.RefersTo != 0 && !a.exact {
		sum := k.grantTotals(e.RefersTo)
		sum.remaining += e.Delta.Funded
		sum.issued = sum.issued || e.Kind == ledger.EntryIssue
	}
	if e.Kind == ledger.EntryRollover && !a.exact {
		k.rolledOver += e.Delta.Funded
	}
}

// isAutomatic reports whether entries of type t are triggered by time rather than by a command. Such entries have no
// receipt.
func isAutomatic(t ledger.EntryType) bool {
	return t == ledger.EntryBreakage || t == ledger.EntryIssue || t == ledger.EntryRollover
}

// isWalletAlert reports whether e tells of a low balance or of a coming expiry. Such entries have no receipt.
func isWalletAlert(e *schema.RawEntry) bool {
	lowBalance := e.Kind == ledger.EntryThreshold && bytes.HasPrefix(e.Cause, []byte(ledger.CauseLowBalance))
	ownNote := e.Kind == ledger.EntryNote && (string(e.Cause) == ledger.CauseGrantExpiring || string(e.Cause) == ledger.CauseRevenueMoved)
	return (lowBalance || ownNote) && e.Delta == ledger.Balances{}
}

// isMergeMove reports whether e moves credits between wallets. It matches its other end.
func isMergeMove(e *schema.RawEntry) bool {
	return e.Place != nil && (e.Kind == ledger.EntryFund || e.Kind == ledger.EntryDefund)
}

func (a *audit) visitMergeMove(k *bucketAudit, e *schema.RawEntry) {
	n := e.Delta.Funded
	if k.Wallet == nil || (n > 0) != (e.Kind == ledger.EntryFund) || e.Delta != (ledger.Balances{Funded: n, Available: n}) {
		a.report(checkMoves, "entry %d of bucket %s is not a valid move between merged wallets", e.Seq, k.ID)
	}
	if n > 0 && !a.exact { // a merged grant has the Seq of its first entry, even if that only repays debt
		k.grantTotals(e.Seq).issued = true
	}
	if kind, key, weight, ofTransfer := commandOfEntry(e); ofTransfer && !a.exact {
		k.budget.commandEntries.addTimes(a.commandFingerprint(kind, key), weight)
	}
	a.visitGrantEntry(k, e)
	a.visitMoveEnd(k, e, schema.PlaceHash(a.fp.seeds[0], k.ID.Budget.Tenant, e.Place), 0, 0)
}

// validGrantEntry reports whether a wallet-only entry changes the balances as its type allows.
func validGrantEntry(e *schema.RawEntry) bool {
	n := e.Delta.Funded
	switch {
	case e.Delta != (ledger.Balances{Funded: n, Available: n}):
		return false
	case e.Kind == ledger.EntryIssue:
		return n >= 0
	case e.Kind == ledger.EntryUndoVoid: // expired credits that it restores may leave their grant, to repay debt
		return n >= 0 || e.RefersTo != 0
	case e.Kind == ledger.EntryVoid:
		return n <= 0
	case e.Kind == ledger.EntrySchedule:
		return n == 0
	case e.Kind == ledger.EntryRollover: // credits may also pass to the general balance, to repay debt
		return e.RefersTo != 0 || n > 0
	}
	return e.RefersTo != 0
}

// applyGrantUsage records the amounts that a receipt drew from or refunded to grants.
func (k *bucketRef) applyGrantUsage(rc *ledger.Receipt) {
	paid := int64(0)
	for i := range rc.Grants {
		g := &rc.Grants[i]
		if isPack := g.Seq == 0 && g.Key != ""; isPack { // part of the general balance
			continue
		}

		paid += g.Amount
		k.grantsUnknown = k.grantsUnknown || g.Seq == 0 // the receipt is abridged
		sum := k.grantTotals(g.Seq)
		sum.remaining -= g.Amount
		if g.Amount < 0 && g.Expires.After(sum.refundExpiry) {
			sum.refundExpiry = g.Expires
		}
	}
	if paid > 0 && k.overdrawn[rc.Outcome.Seq].amount == paid {
		delete(k.overdrawn, rc.Outcome.Seq)
	}
}

// screenGrants checks as much of a wallet's grants as is possible without its reservations, and collects their terms.
func (p *pageAudit) screenGrants(k *bucketAudit) {
	queueDiffers := k.Lots != nil && k.MergedInto().IsZero() && k.Lots.CheckQueue(k.queued) != nil
	k.doubted = queueDiffers || len(k.overdrawn) > 0
	if k.grantsUnknown {
		return
	}

	indexed := k.DueTimes() // without the queue
	if k.HasQueuedGrants() {
		k.SetLots(k.Lots.WithQueue(k.queued))
	}
	p.count(uint64(len(k.grants)), checkGrants)
	for _, g := range termsOfLots(k) {
		g.due = slices.ContainsFunc(indexed, ledger.Due{Seq: g.Seq, At: g.Expires}.Equal)
		p.collectTerms(g)
	}
}

// checkGrants compares the grants of wallets with the amounts granted, spent, refunded and expired.
func (a *audit) checkGrants(ctx context.Context, buckets []*bucketAudit) error {
	var live []walletGrant
	for _, k := range buckets {
		for _, seq := range slices.Sorted(maps.Keys(k.overdrawn)) {
			a.reportOverdrawn(k, seq, k.overdrawn[seq])
		}
		if !k.grantsUnknown {
			a.checkRemainders(k)
			live = append(live, termsOfLots(k)...)
		}
	}

	return a.checkTerms(ctx, live)
}

func (a *audit) checkRemainders(k *bucketAudit) {
	remaining := map[uint64]int64{}
	for i := range k.Grants {
		remaining[k.Grants[i].Seq] += k.Grants[i].Amount
		k.grantTotals(k.Grants[i].Seq)
	}

	for seq, sum := range k.grants {
		if remaining[seq] != sum.remaining {
			a.report(checkGrants, "grant %d of wallet %s of tenant %s has %d left, but its entries and receipts yield %d",
				seq, k.ID.Budget, k.ID.Budget.Tenant, remaining[seq], sum.remaining)
		}
	}
}
