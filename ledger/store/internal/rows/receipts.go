package rows

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

type receiptID struct{ tenant, command string }

// Receipt is the cached receipt of a budget command. Its value is nil if the command has not run yet.
type Receipt struct {
	cell.Cell[*ledger.BudgetReceipt]
	// legacy, if not nil, is where release 0.1.0 stored the receipt. That release did not escape idempotency keys.
	legacy *cell.Cell[*ledger.BudgetReceipt]
}

// Receipt returns the receipt with the ID of a budget command or of the grant that it names. It returns nil for a
// command that creates a budget, which has none.
func (s *Rows) Receipt(tenant, id string) *Receipt { return s.receipts[receiptID{tenant, id}] }

// prefetchReceipts issues the reads of the receipts of a budget command and of the grant that it names.
func (s *Rows) prefetchReceipts(c *ledger.Command) {
	if c.Op != ledger.OpCreate {
		s.prefetchReceipt(c.Budget.Tenant, c.ID, c.CallerKey)
	}
	if grant := c.NamedGrant(); grant != "" {
		s.prefetchReceipt(c.Budget.Tenant, grant, "")
	}
	if void := c.Replacement(); void != nil {
		s.prefetchReceipts(void)
	}
	if payment := c.Payment(); payment != "" {
		s.PrefetchPurchases(c.Budget.Tenant, payment)
	}
}

// PrefetchReceipts issues the reads of the receipts with some keys. Load and LoadReceipts wait for them.
func (s *Rows) PrefetchReceipts(tenant string, keys ...string) {
	for _, key := range keys {
		s.prefetchReceipt(tenant, key, "")
	}
}

// LoadReceipts reads the receipts of budget commands that follow from those of the batch.
func (s *Rows) LoadReceipts(cmds []*ledger.Command) error {
	for _, c := range cmds {
		s.prefetchReceipts(c)
	}
	return s.loadReceipts()
}

func (s *Rows) prefetchReceipt(tenant, id, callerKey string) {
	s.receipts.Get(receiptID{tenant, id}, func() *Receipt {
		r := &Receipt{}
		r.Key = s.keys.Receipt(tenant, id)
		r.Prefetch(s.tx, cell.Serializable)
		if callerKey != "" {
			r.legacy = &cell.Cell[*ledger.BudgetReceipt]{Key: s.keys.Receipt(tenant, callerKey)}
			r.legacy.Prefetch(s.tx, cell.Serializable)
		}
		return r
	})
}

func (s *Rows) loadReceipts() error {
	for id, r := range s.receipts {
		decode := func(raw []byte) (*ledger.BudgetReceipt, error) {
			receipt, err := schema.DecodeBudgetReceipt(id.tenant, raw)
			return receipt, schema.CorruptIf("budget receipt", err)
		}
		if err := r.Load(s.tx, cell.Serializable, decode); err != nil {
			return err
		}
		if r.legacy == nil || r.Exists {
			continue
		}
		if err := r.legacy.Load(s.tx, cell.Serializable, decode); err != nil {
			return err
		}
		if r.legacy.Exists && r.legacy.Value.LacksPolicy() { // a newer receipt there belongs to an internal command
			r.Value = r.legacy.Value
		}
	}
	return nil
}
