package audit

import (
	"context"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// checkRewinds checks that each block that is older than its predecessor has a rewind marker. Finding a block by time
// depends on these markers.
func (a *audit) checkRewinds(ctx context.Context, w *walker) error {
	for _, first := range w.rewinds {
		ok, err := a.exists(ctx, a.s.keys.Rewind(w.bucket, first))
		if err != nil {
			return err
		}
		if !ok {
			a.report(checkTime, "block %d of bucket %s is older than the previous block and has no rewind marker", first, w.bucket)
		}
	}
	return nil
}

// checkBudget compares a budget's entries with its row.
func (a *audit) checkBudget(b *budgetAudit) {
	if b.damaged {
		return
	}

	id := b.ID
	if b.created != 1 && b.until.IsZero() {
		a.report(checkBudgetState, "budget %s has %d CREATE entries", id, b.created)
	}
	if b.state != b.State && (b.state != 0 || b.until.IsZero()) {
		a.report(checkBudgetState, "the entries of budget %s lead to state %s, but its row has %s", id, b.state, b.State)
	}
	if !b.until.IsZero() && (b.epoch.Number == 0 || b.epoch.Buckets == b.Epoch.Buckets) {
		b.epoch = b.Epoch // the effect of archived entries is unknown
	}
	b.epoch.ByOrder = b.Epoch.ByOrder // entries do not record the rule
	if b.epoch != b.Epoch {
		a.report(checkDefinition, "the entries of budget %s of tenant %s lead to routing epoch %d with %d buckets and %d retired, but its row has epoch %d with %d and %d",
			id, id.Tenant, b.epoch.Number, b.epoch.Buckets, b.epoch.Retired, b.Epoch.Number, b.Epoch.Buckets, b.Epoch.Retired)
	}
	if !b.changesMatch() {
		a.report(checkDefinition, "budget %s of tenant %s was changed by %d commands, which differ from those in its row and receipts", id, id.Tenant, len(b.changes))
	}
	if b.moved != 0 {
		a.report(checkMoves, "the moves within budget %s add up to %d", id, b.moved)
	}
}

func (a *audit) visitBlock(k *bucketAudit, first, count uint64) {
	if first <= k.trimmed || k.isDamaged(first) {
		return
	}
	fp := a.blockFingerprint(k.hash, first)
	if a.pointers.add(left, fp) {
		a.pointers.keep(left, fp, matchItem{weight: count, bucket: k.ID, first: first, text: fmt.Sprintf("block %d of bucket %s has no outbox pointer", first, k.ID)})
	}
}

// visitEntry processes one entry at or below the cut.
func (a *audit) visitEntry(k *bucketAudit, e *schema.RawEntry) {
	switch {
	case e.Kind == ledger.EntryMoveIn || e.Kind == ledger.EntryMoveOut:
		a.visitMove(k, e)
	case isMergeMove(e):
		a.visitMergeMove(k, e)
	case isWalletAlert(e):
	case isAutomatic(e.Kind):
		a.visitGrantEntry(k, e)
	case e.Kind.OfBudget():
		a.visitBudgetCommand(k, e)
	case len(e.Order) == 0:
		a.report(checkTransition, "entry %d of bucket %s is a %s without an order", e.Seq, k.ID, e.Kind)
	case e.Kind == ledger.EntryAdjust:
		a.visitAdjustEntry(k, e)
	default:
		a.visitTransition(k, e)
	}
}

// visitTransition processes the entry of an order command.
func (a *audit) visitTransition(k *bucketAudit, e *schema.RawEntry) {
	var peer uint64
	if e.Place != nil { // Place encodes the other bucket, if the entry moved funds between buckets
		peer = schema.PlaceHash(a.fp.seeds[0], k.ID.Budget.Tenant, e.Place)
	}
	fp := a.fp.start('T').num(k.hash).num(e.Seq).num(uint64(e.Kind)).bytes(e.Order).bytes(e.Benefit).num(uint64(e.Attempt)).
		balances(&e.Delta).num(e.RefersTo).bytes(e.Cause).num(peer).sum()
	if a.transitions.add(left, fp) {
		a.transitions.keep(left, fp, matchItem{text: fmt.Sprintf("entry %d of bucket %s (%s of %s/%s, attempt %d, change %s) has no matching receipt",
			e.Seq, k.ID, e.Kind, e.Order, e.Benefit, e.Attempt, formatBalances(e.Delta))})
	}
	a.visitOverdraft(k, e)
	a.visitEvent(k, e, e.EventSeq)
	if e.Place == nil {
		return
	}
	// A refund that is paid into a reversal sink (another budget) also writes an entry in that budget, and that entry
	// is the reservation's next event. The entry is verified by matching the two ends of the move.
	a.visitEvent(k, e, e.EventSeq+1)
	if e.Kind != ledger.EntryReverse && e.Kind != ledger.EntryReinstate {
		a.report(checkMoves, "entry %d of bucket %s is a %s but refers to another bucket", e.Seq, k.ID, e.Kind)
		return
	}
	a.visitMoveEnd(k, e, peer, uint64(e.Kind), e.EventSeq+1)
}

// visitOverdraft checks that no charge, hold, settlement or order exceeded the overdraft, unless grants paid for it in
// full. Reclaims for delivered work are exempt.
func (a *audit) visitOverdraft(k *bucketAudit, e *schema.RawEntry) {
	switch e.Kind {
	case ledger.EntryHold:
	case ledger.EntryCharge:
		if string(e.Cause) == ledger.DeliveredCause {
			return // the walker checks the debt cap
		}
	case ledger.EntrySettle:
		if k.budget.settledIntoDebt {
			return // the walker checks the debt cap
		}
	case ledger.EntryReserve, ledger.EntryCommit:
		if k.budget.Kind != ledger.KindWallet {
			return // only wallets have an overdraft; the walker checks the minimum balance of other budgets
		}
	default:
		return
	}
	if e.Delta.Available >= 0 || e.After.Available >= -k.Overdraft(k.budget.Policy.Overdraft) {
		return
	}
	o := overdrawn{kind: e.Kind, amount: -e.Delta.Available, after: e.After.Available}
	switch {
	case k.Grants == nil:
		a.reportOverdrawn(k, e.Seq, o)
	case k.overdrawn == nil && !a.exact:
		k.overdrawn = map[uint64]overdrawn{e.Seq: o}
	case len(k.overdrawn) < maxOverdrawn && !a.exact:
		k.overdrawn[e.Seq] = o
	}
}

// visitEvent records that e is event number n of its reservation, for matching with the reservation's row.
func (a *audit) visitEvent(k *bucketAudit, e *schema.RawEntry, n uint32) {
	fp := a.fp.start('E').str(k.ID.Budget.Tenant).bytes(e.Order).bytes(e.Benefit).num(uint64(n)).sum()
	if a.events.add(left, fp) {
		a.events.keep(left, fp, matchItem{text: fmt.Sprintf("entry %d of bucket %s is event %d of %s/%s, which its reservation does not count",
			e.Seq, k.ID, n, e.Order, e.Benefit)})
	}
}

// visitBudgetCommand processes the entry of a budget command.
func (a *audit) visitBudgetCommand(k *bucketAudit, e *schema.RawEntry) {
	if a.exact {
		return
	}
	if len(e.Order) != 0 {
		a.report(checkTransition, "entry %d of bucket %s is a %s but refers to order %s", e.Seq, k.ID, e.Kind, e.Order)
	}
	b := k.budget
	if e.Kind != ledger.EntryCreate {
		b.commandEntries.addTimes(a.commandFingerprint(e.Kind, string(e.Cause)), commandWeight(e))
	}
	if e.Kind == ledger.EntryVoid || e.Kind == ledger.EntryUndoVoid || e.Kind == ledger.EntrySchedule {
		a.visitGrantEntry(k, e)
		return
	}
	if e.Kind == ledger.EntryFund || e.Kind == ledger.EntryDefund {
		a.visitGrantEntry(k, e)
		if (e.Delta.Funded > 0) != (e.Kind == ledger.EntryFund) || e.Delta.Available != e.Delta.Funded {
			a.report(checkBudgetReceipts, "entry %d of bucket %s is a %s with a change of %s", e.Seq, k.ID, e.Kind, formatBalances(e.Delta))
		}
		return
	}
	if e.Delta != (ledger.Balances{}) {
		a.report(checkBudgetReceipts, "entry %d of bucket %s is a %s and changes %s", e.Seq, k.ID, e.Kind, formatBalances(e.Delta))
	}
	switch e.Kind {
	case ledger.EntryCreate, ledger.EntryThreshold, ledger.EntryNote, ledger.EntryCheckpoint:
	default:
		b.changes = append(b.changes, change{e.Kind, string(e.Cause)})
	}
	legal := k.ID.Index == 0 // the remaining entry types belong in the budget's first bucket
	switch e.Kind {
	case ledger.EntryCreate:
		legal = legal && e.Seq == 1
		b.created++
		b.state = ledger.BudgetOpen
		b.epoch = ledger.Epoch{Number: 1, Buckets: uint16(b.initialBuckets)}
	case ledger.EntryReshard:
		legal = legal && b.state != ledger.BudgetClosed && a.visitReshard(b, e)
	case ledger.EntryUpdate, ledger.EntryThreshold:
		legal = legal && b.state != ledger.BudgetClosed
	case ledger.EntryFreeze:
		legal = legal && b.mayBeIn(ledger.BudgetOpen)
		b.state = ledger.BudgetFrozen
	case ledger.EntryUnfreeze:
		legal = legal && b.mayBeIn(ledger.BudgetFrozen)
		b.state = ledger.BudgetOpen
	case ledger.EntryClose:
		legal = legal && b.state != ledger.BudgetClosed
		b.state = ledger.BudgetClosed
	}
	if !legal {
		a.report(checkBudgetState, "entry %d of bucket %s is a %s, which is not allowed at that point", e.Seq, k.ID, e.Kind)
	}
}

// visitReshard advances the routing epoch for a RESHARD entry and reports whether the entry is valid. The entry's peer
// field must name the last bucket that the budget has after the reshard.
func (a *audit) visitReshard(b *budgetAudit, e *schema.RawEntry) bool {
	n := e.PeerIndex + 1
	if e.Place == nil || e.PeerIndex >= ledger.MaxBuckets || string(e.PeerKey) != b.ID.Key || string(e.PeerFunder) != b.ID.Funder {
		return false
	}

	// The number stays the same only in the one reshard that changes the rule.
	changesRule := n == b.epoch.Buckets
	if changesRule && (b.epoch.ByOrder || !b.Epoch.ByOrder) {
		return false
	}

	allocated := max(b.epoch.Buckets+b.epoch.Retired, n)
	b.epoch = ledger.Epoch{Number: b.epoch.Number + 1, Buckets: n, Retired: allocated - n, ByOrder: b.epoch.ByOrder || changesRule}
	if b.resharded == nil {
		b.resharded = map[string]bool{}
	}
	b.resharded[string(e.Cause)] = true
	return true
}

// commandOfEntry returns the kind and key of the budget command that an entry belongs to, and the entry's
// commandWeight.
func commandOfEntry(e *schema.RawEntry) (kind ledger.EntryType, key string, weight int64, ok bool) {
	switch {
	case isMergeMove(e) && e.Kind == ledger.EntryDefund:
		key, ok = strings.CutPrefix(string(e.Cause), ledger.CauseTransferCredits)
	case isMergeMove(e), isWalletAlert(e):
	case e.Kind == ledger.EntryMoveOut && len(e.Order) == 0:
		key, ok = strings.CutPrefix(string(e.Cause), ledger.CauseMove)
	case e.Kind.OfBudget() && e.Kind != ledger.EntryCreate && !isAutomatic(e.Kind): // CREATE and automatic entries have no receipt
		key, ok = string(e.Cause), true
	}
	return e.Kind, key, commandWeight(e), ok
}

// commandFingerprint returns the fingerprint of a budget command, excluding its amount. Callers multiply the
// fingerprint by the amount, so that the entries of a command add up to the same value as its receipt.
func (a *audit) commandFingerprint(kind ledger.EntryType, id string) fingerprint {
	return a.fp.start('C').num(uint64(kind)).str(id).sum()
}

// commandWeight returns the factor by which an entry's commandFingerprint is multiplied: the amount if the command has
// one, the new bucket count for a RESHARD, and otherwise 1.
func commandWeight(e *schema.RawEntry) int64 {
	switch e.Kind {
	case ledger.EntryFund, ledger.EntryUndoVoid:
		return e.Delta.Funded
	case ledger.EntryDefund, ledger.EntryMoveOut, ledger.EntryVoid:
		return -e.Delta.Funded
	case ledger.EntryReshard:
		return int64(e.PeerIndex) + 1
	default:
		return 1
	}
}
