package views

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Changed is the receipt of a command that changed a budget, and its idempotency key.
type Changed struct {
	Key string
	*ledger.BudgetReceipt
}

// ChangedBy returns the receipts of up to limit commands that changed a budget, newest first, starting at key. The
// budget's row or a later receipt supplies key.
func (s *Views) ChangedBy(r kv.Reader, tenant, key string, limit int) ([]Changed, error) {
	var out []Changed
	for key != "" && len(out) < limit {
		raw, err := db.Wanted(r.Get(s.keys.Receipt(tenant, key)), "receipt "+key+" of a command on a budget")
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

// Changes lists the changes to a budget's definition or state, newest first. Changes made by versions that predate
// this history are missing.
func (s *Views) Changes(ctx context.Context, id ledger.BudgetID, p db.Page) (changes []ledger.Change, next string, err error) {
	list := "history/" + id.Tenant + "/" + id.String()
	from, size, err := s.db.PageBefore(p, list, s.keys.Table(schema.TableReceipt).Str(id.Tenant).All())
	if err != nil {
		return nil, "", err
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		changes, next = nil, ""
		b, err := BudgetIn(r.Get(s.keys.Budget(id)), id)
		if err != nil {
			return err
		}
		key := b.Changed
		if from != nil { // the token identifies the page's first change
			k := s.keys.Read(from, schema.TableReceipt)
			_, key = k.Str(), k.Str()
		}
		receipts, err := s.ChangedBy(r, id.Tenant, key, size+1)
		if err != nil {
			return err
		}
		if len(receipts) > size {
			next = s.db.PageToken(list, s.keys.Receipt(id.Tenant, receipts[size].Key))
		}
		receipts = append(slices.Clip(receipts), Changed{})
		for i := range min(size, len(receipts)-1) {
			changes = append(changes, b.ChangeOf(receipts[i].Key, receipts[i].BudgetReceipt, receipts[i+1].BudgetReceipt))
		}
		return nil
	})
	return changes, next, err
}
