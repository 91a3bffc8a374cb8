package audit

import (
	"context"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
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
	a.visitMoveEnd(&a.moves, k, e, schema.PlaceHash(a.fp.seeds[0], k.ID.Budget.Tenant, e.Place), causeType, e.EventSeq)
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

// visitMoveEnd adds one end of a move to m: the debit on the left, the credit on the right. Both ends have the same
// fingerprint, which covers the source, destination, amount and cause. peer is the hash of the other end's bucket.
// causeType is the entry type of the refund or reinstatement that caused the move, or 0 for other moves.
func (a *audit) visitMoveEnd(m *matcher, k *bucketAudit, e *schema.RawEntry, peer, causeType uint64, event uint32) {
	if a.hasArchive {
		if other := a.budgets[e.Peer(k.ID.Budget.Tenant).Budget]; other != nil && other.isArchived(k.blockTime) {
			return
		}
	}
	fp, s := a.moveEnd(k, e, peer, causeType, event)
	if !a.exact && string(e.PeerFunder) == k.ID.Budget.Funder && string(e.PeerKey) == k.ID.Budget.Key {
		k.budget.moved += e.Delta.Funded
	}
	if m.add(s, fp) {
		other := e.Peer(k.ID.Budget.Tenant)
		m.keep(s, fp, matchItem{peer: other, text: fmt.Sprintf("entry %d of bucket %s (%s, funded %+d) has no matching entry in bucket %s",
			e.Seq, k.ID, e.Kind, e.Delta.Funded, other)})
	}
}

// moveEnd returns the fingerprint of a move and the side on which entry e belongs; see visitMoveEnd.
func (a *audit) moveEnd(k *bucketAudit, e *schema.RawEntry, peer, causeType uint64, event uint32) (fingerprint, side) {
	s, from, to, amount := right, peer, k.hash, e.Delta.Funded
	if amount < 0 {
		s, from, to, amount = left, k.hash, peer, -amount
	}
	fp := a.fp.start('M').num(from).num(to).num(uint64(amount)).num(causeType).bytes(e.Order).bytes(e.Benefit).num(uint64(e.Attempt)).
		bytes(e.Cause).num(uint64(event)).sum()
	return fp, s
}

// resolveMoves searches above the cuts for the other ends of unmatched moves, since two buckets' cuts may have been
// taken at different times. A move is atomic, so both ends exist by now.
func (a *audit) resolveMoves(ctx context.Context) error {
	seen := map[ledger.BucketID]bool{}
	for _, it := range a.moves.unmatched() {
		if seen[it.peer] {
			continue
		}
		seen[it.peer] = true
		k := a.buckets[it.peer]
		if k == nil {
			k = &bucketAudit{Bucket: ledger.Bucket{ID: it.peer}, hash: a.bucketHash(it.peer)}
		}
		w := a.s.newWalker(k.ID, func(checkID, string, ...any) {})
		w.seq, w.lost = k.Seq, true
		w.onEntry = func(e *schema.RawEntry) { a.resolveMoveEnd(k, e) }
		rng := kv.Range{Begin: append(a.s.keys.Block(k.ID, k.Seq), 0), End: a.s.keys.Table(schema.TableBlock).Bucket(k.ID).All().End}
		err := a.s.db.Scan(ctx, rng, func(rows []kv.KeyValue) error {
			for _, row := range rows {
				w.block(row.Key, row.Value)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// resolveMoveEnd drops an unmatched move if e, an entry above the cut, is its other end.
func (a *audit) resolveMoveEnd(k *bucketAudit, e *schema.RawEntry) {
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
	fp, s := a.moveEnd(k, e, schema.PlaceHash(a.fp.seeds[0], k.ID.Budget.Tenant, e.Place), causeType, event)
	a.moves.cancel(s, fp)
}
