package audit

import (
	"context"
	"fmt"
	"math"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// visitMove processes one end (debit or credit) of a move between buckets.
func (a *audit) visitMove(k *bucketAudit, e *schema.RawEntry) {
	if e.Place == nil {
		a.report(checkMoves, "entry %d of bucket %s is a %s without a peer bucket", e.Seq, k.ID, e.Kind)
		return
	}
	if (e.Delta.Funded < 0) != (e.Kind == ledger.EntryMoveOut) || e.Delta.Available != e.Delta.Funded {
		a.report(checkMoves, "entry %d of bucket %s is a %s with a change of %s", e.Seq, k.ID, e.Kind, formatBalances(e.Delta))
	}
	causeType := uint64(0)
	switch {
	case len(e.Order) == 0:
		a.visitMoveCause(k, e)
	case e.Kind == ledger.EntryMoveIn:
		causeType = uint64(ledger.EntryReverse)
	default:
		causeType = uint64(ledger.EntryReinstate)
	}
	a.visitMoveEnd(k, e, schema.PlaceHash(a.fp.seeds[0], k.ID.Budget.Tenant, e.Place), causeType, e.EventSeq)
}

// visitMoveCause checks that a move within a budget was caused by a MOVE, a RESHARD, or an order command that ran
// short of funds.
func (a *audit) visitMoveCause(k *bucketAudit, e *schema.RawEntry) {
	if a.exact {
		return
	}
	cause := string(e.Cause)
	if key, ok := strings.CutPrefix(cause, ledger.CauseReshard); ok {
		// RESHARD entries are in bucket 0, which is replayed first, so resharded already has this move's RESHARD.
		if !k.budget.resharded[key] && !k.budget.isArchived(k.blockTime) {
			a.report(checkBudgetReceipts, "entry %d of bucket %s is a %s of a RESHARD with key %s, which does not exist", e.Seq, k.ID, e.Kind, key)
		}
		return
	}
	if key, ok := strings.CutPrefix(cause, ledger.CauseMove); ok {
		if e.Kind == ledger.EntryMoveOut {
			k.budget.commandEntries.addTimes(a.commandFingerprint(e.Kind, key), commandWeight(e))
		}
		return
	}
	if cause != ledger.CausePull {
		a.report(checkMoves, "entry %d of bucket %s is a %s with an unknown cause (%s)", e.Seq, k.ID, e.Kind, cause)
	}
}

// visitMoveEnd adds one end of a move to a.moves: the debit on the left, the credit on the right. Both ends have the same
// fingerprint, which covers the source, destination, amount and cause. peer is the hash of the other end's bucket.
// causeType is the entry type of the refund or reinstatement that caused the move, or 0 for other moves.
func (a *audit) visitMoveEnd(k *bucketAudit, e *schema.RawEntry, peer, causeType uint64, event uint32) {
	exactPassOfRound := a.exact && a.moves.picked == nil
	if exactPassOfRound {
		return
	}

	end := moveEnd{bucket: k.ID, peer: e.Peer(k.ID.Budget.Tenant), seq: e.Seq, kind: e.Kind, funded: e.Delta.Funded, time: k.blockTime}
	end.fp, end.side = a.moveFingerprint(k.hash, e, peer, causeType, event)

	switch {
	case end.peer.Budget != k.ID.Budget:
		a.crossings = append(a.crossings, end)
	case !k.budget.isArchived(end.time):
		k.budget.moved += end.funded
		a.matchMove(&end)
	}
}

// moveEnd is the debit or the credit of a move.
type moveEnd struct {
	fp           fingerprint
	side         side
	bucket, peer ledger.BucketID
	seq          uint64
	kind         ledger.EntryType
	funded, time int64
}

func (a *audit) matchMove(e *moveEnd) {
	if a.moves.add(e.side, e.fp) {
		text := fmt.Sprintf("entry %d of bucket %s (%s, funded %+d) has no matching entry in bucket %s", e.seq, e.bucket, e.kind, e.funded, e.peer)
		a.moves.keep(e.side, e.fp, matchItem{bucket: e.bucket, peer: e.peer, text: text})
	}
}

// matchCrossings matches the collected ends of moves between budgets, except those whose other end is archived.
func (a *audit) matchCrossings(ctx context.Context) error {
	var peers []ledger.BudgetID
	index := map[ledger.BudgetID]int{}
	for i := range a.crossings {
		id := a.crossings[i].peer.Budget
		if _, listed := index[id]; !listed {
			index[id] = len(peers)
			peers = append(peers, id)
		}
	}

	archivedUntil, err := db.ReadEach(ctx, a.s.db, peers, rowsPerTx, a.s.readArchivedUntil)
	if err != nil {
		return err
	}

	for i := range a.crossings {
		if end := &a.crossings[i]; end.time >= archivedUntil[index[end.peer.Budget]] {
			a.matchMove(end)
		}
	}
	a.crossings = a.crossings[:0]
	return nil
}

// readArchivedUntil returns the Unix millisecond before which a budget's entries are archived.
func (s *Auditor) readArchivedUntil(r kv.Reader, id ledger.BudgetID) (until int64, _ error) {
	rows, _, err := r.Range(s.keys.BeginsOf(id), kv.RangeOptions{}).Wait()
	starts, _ := s.decodeLedgerStarts(rows) // the budget's own page reports an unreadable row
	for _, start := range starts {
		until = max(until, schema.UnixMilli(start.Until))
	}
	return until, err
}

// moveFingerprint returns the fingerprint of a move and the side on which entry e belongs; see visitMoveEnd.
func (a *audit) moveFingerprint(own uint64, e *schema.RawEntry, peer, causeType uint64, event uint32) (fingerprint, side) {
	s, from, to, amount := right, peer, own, e.Delta.Funded
	if amount < 0 {
		s, from, to, amount = left, own, peer, -amount
	}
	fp := a.fp.start('M').num(from).num(to).num(uint64(amount)).num(causeType).bytes(e.Order).bytes(e.Benefit).num(uint64(e.Attempt)).
		bytes(e.Cause).num(uint64(event)).sum()
	return fp, s
}

// resolveMoves recounts the ends of the unmatched moves between budgets, whose cuts may have been taken at different
// times. A move is atomic, so both ends exist by now.
func (a *audit) resolveMoves(ctx context.Context) error {
	ends := map[fingerprint][2]int{}
	buckets := map[ledger.BucketID]bool{}
	for fp, it := range a.moves.items {
		if it.bucket.Budget != it.peer.Budget {
			ends[fp] = [2]int{}
			buckets[it.bucket], buckets[it.peer] = true, true
		}
	}

	for id := range buckets {
		w := a.s.newWalker(id, func(checkID, string, ...any) {})
		w.onEntry = func(e *schema.RawEntry) { a.countMoveEnd(id, e, ends) }
		if err := w.walk(ctx, math.MaxUint64); err != nil {
			return err
		}
	}

	for fp, n := range ends {
		if n[left] > 0 && n[left] == n[right] {
			delete(a.moves.items, fp)
		}
	}
	return nil
}

// countMoveEnd counts e if it is an end of one of the moves in ends.
func (a *audit) countMoveEnd(id ledger.BucketID, e *schema.RawEntry, ends map[fingerprint][2]int) {
	if e.Place == nil || e.Kind == ledger.EntryReshard {
		return
	}
	causeType, event := uint64(0), e.EventSeq
	switch {
	case e.Kind == ledger.EntryReverse || e.Kind == ledger.EntryReinstate:
		causeType, event = uint64(e.Kind), e.EventSeq+1
	case len(e.Order) > 0 && e.Kind == ledger.EntryMoveIn:
		causeType = uint64(ledger.EntryReverse)
	case len(e.Order) > 0:
		causeType = uint64(ledger.EntryReinstate)
	}

	fp, s := a.moveFingerprint(a.bucketHash(id), e, schema.PlaceHash(a.fp.seeds[0], id.Budget.Tenant, e.Place), causeType, event)
	if n, wanted := ends[fp]; wanted {
		n[s]++
		ends[fp] = n
	}
}
