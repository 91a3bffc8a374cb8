package audit

import (
	"context"
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readReceipts matches the receipts of budget commands with their entries. These receipts have no sequence numbers, so
// a receipt that is newer than the snapshot cannot be recognized and makes the sums differ. If they differ,
// matchCommands compares the budget's receipts one by one.
func (a *audit) readReceipts(ctx context.Context) error {
	return a.scan(ctx, "receipts", a.s.keys.Table(schema.TableReceipt).All(), func(row kv.KeyValue) error { return a.visitReceipt(ctx, row) })
}

func (a *audit) visitReceipt(ctx context.Context, row kv.KeyValue) error {
	a.countRow(checkReadable, checkParentExists, checkBudgetReceipts)
	tenant, id, ok := a.s.parseReceiptKey(row.Key)
	if !ok {
		a.reportRow(checkReadable, "receipt key %x cannot be read", row.Key)
		return nil
	}
	rc, err := schema.DecodeBudgetReceipt(tenant, row.Value)
	if err != nil {
		a.reportRow(checkReadable, "receipt %s of tenant %s cannot be read: %v", id, tenant, err)
		return nil
	}

	first := a.firstCut(rc.Budget)
	if first == nil && !a.covers(rc.Budget) {
		return nil
	}
	if first == nil {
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

	command := a.commandFingerprint(kind, id)
	first.confirmGrant(a.rules.of(first), command, rc)
	if schema.UnixMilli(rc.At) >= first.until { // skip receipts from before the archive cutoff
		first.off.commands -= command.short() * uint64(weight)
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
	case ledger.OpUndoVoid:
		return ledger.EntryUndoVoid, rc.Removed, nil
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

// firstCut returns the cut of a budget's first bucket, or nil.
func (a *audit) firstCut(id ledger.BudgetID) *cut {
	return a.cuts.get(a.bucketHash(ledger.BucketID{Budget: id}))
}

// matchCommands compares the receipts and entries of budgets individually. It reads in an order that excludes races:
// first the receipts; then the entries up to each bucket's current head, which include the entries of all those
// receipts; and finally the receipt of each entry that is still unmatched. ids is in key order.
func (a *audit) matchCommands(ctx context.Context, ids []ledger.BudgetID) error {
	if len(ids) == 0 {
		return nil
	}

	receipts := map[ledger.BudgetID]map[string]commandSummary{}
	for _, id := range ids {
		receipts[id] = map[string]commandSummary{}
	}

	ofTenant := func(id ledger.BudgetID) kv.Range { return a.s.keys.Table(schema.TableReceipt).Str(id.Tenant).All() }
	tenants := kv.Range{Begin: ofTenant(ids[0]).Begin, End: ofTenant(ids[len(ids)-1]).End}
	err := a.scan(ctx, "differences", tenants, func(row kv.KeyValue) error {
		commandID, c, rc := a.summarizeReceipt(row)
		wanted := rc != nil && receipts[rc.Budget] != nil
		if wanted && schema.UnixMilli(rc.At) >= a.firstCut(rc.Budget).until {
			receipts[rc.Budget][commandID] = c
		}
		return nil
	})

	for i := 0; i < len(ids) && err == nil; i++ {
		err = a.matchBudget(ctx, ids[i], receipts[ids[i]])
	}
	return err
}

func (a *audit) matchBudget(ctx context.Context, id ledger.BudgetID, receipts map[string]commandSummary) error {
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

// summarizeReceipt decodes a receipt row. rc is nil if the row is unreadable.
func (a *audit) summarizeReceipt(row kv.KeyValue) (commandID string, c commandSummary, rc *ledger.BudgetReceipt) {
	tenant, commandID, ok := a.s.parseReceiptKey(row.Key)
	rc, err := schema.DecodeBudgetReceipt(tenant, row.Value)
	if !ok || err != nil {
		return "", c, nil
	}

	if c.kind, c.weight, err = commandOfReceipt(rc); err != nil {
		return "", c, nil
	}
	return commandID, c, rc
}

// readReceipt reads the receipt of a budget command.
func (a *audit) readReceipt(ctx context.Context, id ledger.BudgetID, commandID string) (c commandSummary, err error) {
	k := a.s.keys.Receipt(id.Tenant, commandID)
	err = a.s.db.Read(ctx, func(r kv.Reader) error {
		v, _, err := r.Get(k).Wait()
		_, found, rc := a.summarizeReceipt(kv.KeyValue{Key: k, Value: v})
		if rc != nil && rc.Budget == id {
			c = found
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
		return out, nil // reported with the budget's page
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
