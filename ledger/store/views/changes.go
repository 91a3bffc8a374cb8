package views

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// ChangesPerTx is the number of change receipts read per transaction. They form a linked list, so each takes a
	// round trip.
	ChangesPerTx = 8
	// changesTimeout is the time after which Changes ends a page early.
	changesTimeout = 2 * time.Second
)

// Changed holds the idempotency key and the receipt of a command that changed a budget.
type Changed struct {
	Key string
	*ledger.BudgetReceipt
}

// ChangeReceipts returns the receipts of up to limit commands that changed a budget, newest first. It starts at the
// command with the given idempotency key and follows the links to earlier commands. Take the key from Budget.Changed,
// or from the Previous field of a receipt.
func (s *Views) ChangeReceipts(r kv.Reader, tenant, key string, limit int) ([]Changed, error) {
	var out []Changed
	for key != "" && len(out) < limit {
		raw, err := db.RequireRow(r.Get(s.keys.Receipt(tenant, key)), "receipt "+key+" of a command on a budget")
		if err != nil {
			return out, err
		}
		rc, err := schema.DecodeBudgetReceipt(tenant, raw)
		if err != nil {
			return out, schema.Corrupt("receipt "+key+" of a command on a budget", err)
		}
		out = append(out, Changed{key, rc})
		key = rc.Previous
	}
	return out, nil
}

// Changes lists the changes to a budget's definition or state, newest first. Changes made by releases that did not
// record them are missing. A page may be short if reads are slow.
func (s *Views) Changes(ctx context.Context, id ledger.BudgetID, p db.Page) (changes []ledger.Change, next string, err error) {
	listName := "history/" + id.Tenant + "/" + id.String()
	from, size, err := s.db.ParsePage(p, listName, s.keys.Table(schema.TableReceipt).Str(id.Tenant).All())
	if err != nil {
		return nil, "", err
	}
	b, err := s.Definition(ctx, id)
	if err != nil {
		return nil, "", err
	}
	key := b.Changed
	if from != nil { // the token identifies the page's first change
		k := s.keys.Read(from, schema.TableReceipt)
		_, key = k.Str(), k.Str() // tenant, idempotency key
	}
	var receipts []Changed // receipts are immutable, so the reads can span several transactions
	for start := time.Now(); key != "" && len(receipts) <= size; key = receipts[len(receipts)-1].Previous {
		if len(receipts) > 1 && time.Since(start) > changesTimeout {
			size = len(receipts) - 1
			break
		}
		var page []Changed
		err := s.db.Read(ctx, func(r kv.Reader) (err error) {
			page, err = s.ChangeReceipts(r, id.Tenant, key, min(ChangesPerTx, size+1-len(receipts)))
			return err
		})
		if err != nil {
			return nil, "", err
		}
		receipts = append(receipts, page...)
	}
	if len(receipts) > size {
		next = s.db.PageToken(listName, s.keys.Receipt(id.Tenant, receipts[size].Key))
	}
	// Each change is derived from its receipt and the next older one. The oldest change is paired with this empty
	// receipt.
	receipts = append(receipts, Changed{})
	for i := range min(size, len(receipts)-1) {
		changes = append(changes, b.ChangeOf(receipts[i].Key, receipts[i].BudgetReceipt, receipts[i+1].BudgetReceipt))
	}
	return changes, next, nil
}
