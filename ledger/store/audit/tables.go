package audit

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readReceipts matches the receipts of budget commands with their entries. These receipts have no sequence numbers, so
// a receipt that is newer than the snapshot cannot be recognized and makes the sums differ. If they differ,
// matchBudget compares the budget's receipts one by one.
func (a *audit) readReceipts(ctx context.Context) error {
	var n uint64
	err := a.s.db.Scan(ctx, a.s.keys.Table(schema.TableReceipt).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			n++
			a.count(1, checkReadable, checkParentExists, checkBudgetReceipts)
			if err := a.visitReceipt(ctx, row); err != nil {
				return err
			}
		}
		a.progress("receipts", n)
		return nil
	})
	if err != nil {
		return err
	}
	for id, b := range a.budgets {
		if b.commandEntries != b.commandReceipts && !b.damaged {
			if err := a.matchBudget(ctx, id); err != nil {
				return err
			}
		}
	}
	return nil
}

func (a *audit) visitReceipt(ctx context.Context, row kv.KeyValue) error {
	tenant, id, ok := a.s.parseReceiptKey(row.Key)
	if !ok {
		a.report(checkReadable, "receipt key %x cannot be read", row.Key)
		return nil
	}
	rc, err := schema.DecodeBudgetReceipt(tenant, row.Value)
	if err != nil {
		a.report(checkReadable, "receipt %s of tenant %s cannot be read: %v", id, tenant, err)
		return nil
	}
	b := a.budgets[rc.Budget]
	if b == nil {
		ok, err := a.exists(ctx, a.s.keys.Budget(rc.Budget))
		if err == nil && !ok {
			a.report(checkParentExists, "receipt %s of tenant %s belongs to budget %s, which does not exist", id, tenant, rc.Budget)
		}
		return err
	}
	kind, weight, err := commandOfReceipt(rc)
	if err != nil {
		a.report(checkReadable, "receipt %s of tenant %s: %v", id, tenant, err)
		return nil
	}
	if !rc.At.Before(b.until) { // skip receipts from before the archive cutoff
		b.commandReceipts.addTimes(a.commandFingerprint(kind, id), weight)
	}
	return nil
}

func (s *Auditor) parseReceiptKey(k []byte) (tenant, id string, ok bool) {
	r := s.keys.Read(k, schema.TableReceipt)
	tenant, id = r.Str(), r.Str()
	return tenant, id, r.End() == nil
}

// commandOfReceipt returns the type and total weight of the entries that a budget command wrote. The weight is the
// amount, the bucket count for a RESHARD, and otherwise 1.
func commandOfReceipt(rc *ledger.BudgetReceipt) (kind ledger.EntryType, weight int64, err error) {
	if rc.Scheduled() {
		return ledger.EntrySchedule, 1, nil
	}
	weight = 1
	switch rc.Op {
	case ledger.OpVoidGrant:
		return ledger.EntryVoid, rc.Removed, nil
	case ledger.OpFund, ledger.OpDefund, ledger.OpMove, ledger.OpTransferCredits:
		kind = map[ledger.Op]ledger.EntryType{
			ledger.OpFund: ledger.EntryFund, ledger.OpDefund: ledger.EntryDefund, ledger.OpMove: ledger.EntryMoveOut,
			ledger.OpTransferCredits: ledger.EntryDefund,
		}[rc.Op]
		var ok bool
		if weight, ok = rc.Amount(); !ok {
			return 0, 0, errors.New("its request has no amount")
		}
	case ledger.OpReshard:
		kind = ledger.EntryReshard
		n, ok := rc.Buckets()
		if !ok || n != int64(rc.Epoch.Buckets) {
			return 0, 0, fmt.Errorf("its request is for %d buckets, but its result has %d", n, rc.Epoch.Buckets)
		}
		weight = n
	case ledger.OpUpdate:
		kind = ledger.EntryUpdate
	case ledger.OpThreshold:
		kind = ledger.EntryThreshold
	case ledger.OpNote:
		kind = ledger.EntryNote
	case ledger.OpCheckpoint:
		kind = ledger.EntryCheckpoint
	case ledger.OpFreeze:
		kind = ledger.EntryFreeze
	case ledger.OpUnfreeze:
		kind = ledger.EntryUnfreeze
	case ledger.OpClose:
		kind = ledger.EntryClose
	default:
		return 0, 0, fmt.Errorf("%s is not a budget command that writes a receipt", rc.Op)
	}
	return kind, weight, nil
}

// commandSummary summarizes a budget command, from either its entries or its receipt.
type commandSummary struct {
	kind   ledger.EntryType
	weight int64
}

// matchBudget compares a budget's receipts and entries individually. It reads in an order that excludes races: first
// the receipts; then the entries up to each bucket's current head, which include the entries of all those receipts;
// and finally the receipt of each entry that is still unmatched.
func (a *audit) matchBudget(ctx context.Context, id ledger.BudgetID) error {
	receipts := map[string]commandSummary{}
	err := a.s.db.Scan(ctx, a.s.keys.Table(schema.TableReceipt).Str(id.Tenant).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			if commandID, c, at, ok := a.receiptFor(id, row); ok && !at.Before(a.budgets[id].until) {
				receipts[commandID] = c
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	entries, err := a.sumCommandEntries(ctx, id)
	if err != nil {
		return err
	}
	for commandID, c := range receipts {
		if got := entries[commandID]; got != c {
			a.report(checkBudgetReceipts, "receipt %s of budget %s records a %s of %d, but its entries are a %s totaling %d", commandID, id, c.kind, c.weight, got.kind, got.weight)
		}
	}
	for commandID, c := range entries {
		if _, seen := receipts[commandID]; seen {
			continue
		}
		got, err := a.readReceipt(ctx, id, commandID)
		if err != nil {
			return err
		}
		if got != c {
			a.report(checkBudgetReceipts, "the %s entries of budget %s with key %s add up to %d, but have no matching receipt", c.kind, id, commandID, c.weight)
		}
	}
	return nil
}

// receiptFor decodes a receipt row. ok is false if the row is unreadable or belongs to a budget other than id.
func (a *audit) receiptFor(id ledger.BudgetID, row kv.KeyValue) (commandID string, c commandSummary, at time.Time, ok bool) {
	tenant, commandID, ok := a.s.parseReceiptKey(row.Key)
	if !ok {
		return "", c, at, false
	}
	rc, err := schema.DecodeBudgetReceipt(tenant, row.Value)
	if err != nil || rc.Budget != id {
		return "", c, at, false
	}
	c.kind, c.weight, err = commandOfReceipt(rc)
	return commandID, c, rc.At, err == nil
}

// readReceipt reads the receipt of a budget command.
func (a *audit) readReceipt(ctx context.Context, id ledger.BudgetID, commandID string) (c commandSummary, err error) {
	k := a.s.keys.Receipt(id.Tenant, commandID)
	err = a.s.db.Read(ctx, func(r kv.Reader) error {
		v, ok, err := r.Get(k).Wait()
		if ok {
			_, c, _, _ = a.receiptFor(id, kv.KeyValue{Key: k, Value: v})
		}
		return err
	})
	return c, err
}

// sumCommandEntries sums the entries of a budget's commands by key, up to each bucket's current head.
func (a *audit) sumCommandEntries(ctx context.Context, id ledger.BudgetID) (map[string]commandSummary, error) {
	out := map[string]commandSummary{}
	view, _, err := a.s.snapshot(ctx, id)
	if schema.IsCorrupt(err) {
		return out, nil // reported by readSnapshot
	}
	if err != nil {
		return nil, err
	}
	for i := range view.Buckets {
		k := &view.Buckets[i]
		w := a.s.newWalker(k.ID, func(checkID, string, ...any) {})
		w.onEntry = func(e *schema.RawEntry) {
			if kind, key, weight, ok := commandOfEntry(e); ok {
				c := out[key]
				if c.kind != 0 && c.kind != kind {
					c.weight = 0
				}
				out[key] = commandSummary{kind, c.weight + weight}
			}
		}
		if err := w.walk(ctx, k.Seq); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// readOutbox matches outbox pointers with the blocks in the snapshot.
func (a *audit) readOutbox(ctx context.Context) error {
	var n uint64
	return a.s.db.Scan(ctx, a.s.keys.Table(schema.TableOutbox).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			n++
			a.count(1, checkReadable, checkParentExists, checkOutboxOrder)
			if err := a.visitPointer(ctx, row); err != nil {
				return err
			}
		}
		a.progress("outbox", n)
		return nil
	})
}

func (a *audit) visitPointer(ctx context.Context, row kv.KeyValue) error {
	partition, ok := a.s.parsePointerPartition(row.Key)
	if !ok {
		a.report(checkReadable, "outbox key %x cannot be read", row.Key)
		return nil
	}
	id, first, err := schema.DecodePointer(row.Value)
	if err == nil && first == 0 {
		if _, _, err = schema.DecodeMilestones(row.Value); err == nil {
			return nil
		}
	}
	if err != nil {
		a.report(checkReadable, "outbox pointer %x cannot be read: %v", row.Key, err)
		return nil
	}
	k, ok, err := a.bucketOf(ctx, id)
	if err != nil {
		return err
	}
	if !ok {
		a.report(checkParentExists, "outbox pointer %x refers to bucket %s of tenant %s, which does not exist", row.Key, id, id.Budget.Tenant)
	}
	if k == nil || first > k.Seq { // newer than the snapshot
		if ok {
			a.pointerAbove(id, k, first)
		}
		return nil
	}
	if first <= k.trimmed {
		if !a.exact {
			a.report(checkOutbox, "the pointer to block %d of bucket %s still exists, although pointers up to block %d were trimmed", first, id, k.trimmed)
		}
		return nil
	}
	if k.isDamaged(first) {
		return nil
	}
	fp := a.fp.start('B').num(k.hash).num(first).sum()
	if a.pointers.add(right, fp) {
		a.pointers.keep(right, fp, matchItem{text: fmt.Sprintf("an outbox pointer refers to block %d of bucket %s, which is missing or already has a pointer", first, id)})
	}
	if a.exact {
		return nil
	}
	if want := schema.PartitionOf(id); partition != want {
		a.report(checkOutboxOrder, "a pointer to block %d of bucket %s is in partition %d, not %d", first, id, partition, want)
	}
	if first <= k.lastPointer {
		a.report(checkOutboxOrder, "the pointer to block %d of bucket %s comes after the pointer to block %d", first, id, k.lastPointer)
	}
	k.lastPointer = max(k.lastPointer, first)
	return nil
}

// parsePointerPartition returns the partition in an outbox pointer's key.
func (s *Auditor) parsePointerPartition(k []byte) (partition uint64, ok bool) {
	r := s.keys.Read(k, schema.TableOutbox)
	r.Uint() // incarnation
	partition = r.Uint()
	// The rest of the key must be a versionstamp, whose type code is 0x33.
	return partition, r.Err == nil && len(r.B) == 1+kv.StampBytes && r.B[0] == 0x33
}
