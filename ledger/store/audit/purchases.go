package audit

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/purchase"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readPurchases checks the rows of payments for credits against the receipts of their commands.
func (a *audit) readPurchases(ctx context.Context) error {
	return tableAudit[purchase.Purchase]{
		Table: schema.Purchases, phase: "payments", check: checkGrants, valid: (*purchase.Purchase).Check, related: a.checkPurchase,
	}.run(ctx, a)
}

// checkPurchase requires a receipt for the payment's last correction, and for the renewals that have replaced it.
func (a *audit) checkPurchase(r kv.Reader, p *purchase.Purchase, f *findings) error {
	keys := slices.Clone(p.ReplacedBy)
	if p.Corrections > 0 {
		earlier := purchase.Purchase{Name: p.Name, Corrections: p.Corrections - 1}
		keys = append(keys, earlier.CorrectionKey())
	}

	receipts := make([]kv.Value, len(keys))
	for i, key := range keys {
		receipts[i] = r.Get(a.s.keys.Receipt(p.Tenant, key))
	}

	for i, key := range keys {
		_, exists, err := receipts[i].Wait()
		if err != nil {
			return err
		}
		if !exists {
			f.add(checkGrants, "%s of tenant %s refers to the command %s, which has no receipt", p.Name, p.Tenant, key)
		}
	}
	return nil
}
