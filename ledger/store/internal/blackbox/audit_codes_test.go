package blackbox

import (
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestAuditFindsPlantedCodes(t *testing.T) {
	t.Parallel()
	for want, plant := range map[string]func(importWorld, *coupon.Code){
		"missing from the budget index": func(w importWorld, c *coupon.Code) { w.Drop(schema.CodesByBudget.Key(w.Keys, c)) },
		"the budget index refers to":    func(w importWorld, c *coupon.Code) { w.Drop(schema.Codes.Key(w.Keys, c)) },
		"cannot be read":                func(w importWorld, c *coupon.Code) { w.Set(schema.Codes.Key(w.Keys, c), []byte{99}) },
		"code key":                      func(w importWorld, c *coupon.Code) { w.Set(schema.Codes.Key(w.Keys, c).Uint(1), nil) },
		"counts 2 codes":                func(w importWorld, c *coupon.Code) { w.Set(schema.CodesInState.Key(w.Keys, c), schema.Plus(2)) },
		"stale row in the stock index":  func(w importWorld, c *coupon.Code) { w.Set(schema.CodeStock.Key(w.Keys, c), nil) },
		"belongs to budget nowhere": func(w importWorld, c *coupon.Code) {
			w.Drop(schema.CodesByBudget.Key(w.Keys, c))
			c.Budget.Key = "nowhere"
			w.Set(schema.CodesByBudget.Key(w.Keys, c), nil)
			w.Set(schema.Codes.Key(w.Keys, c), schema.EncodeCode(c))
		},
		"all its codes are revoked": func(w importWorld, c *coupon.Code) {
			wallet := w.wallet(c.Budget.Key)
			wallet.Revoked = true
			w.Set(w.Keys.Budget(c.Budget), schema.EncodeBudget(&wallet))
		},
		"has the successor": func(w importWorld, c *coupon.Code) {
			c.Successor = strings.Repeat("0", len(c.ID))
			w.Set(schema.Codes.Key(w.Keys, c), schema.EncodeCode(c))
		},
	} {
		t.Run(want, func(t *testing.T) {
			w := newImportWorld(t)
			w.bring("created", false, importedCard("v", 500), importedCard("w", 500))
			w.Audit()

			code, err := schema.Codes.Decode(w.Keys, w.Rows(schema.Codes.Prefix(w.Keys, "t1").All())[0])
			if err != nil {
				t.Fatal(err)
			}
			plant(w, code)

			rep, err := w.Auditor().Audit(t.Context(), nil)
			if err != nil {
				t.Fatal(storetest.Causes(err))
			}
			if found := storetest.Failures(rep); !strings.Contains(found, want) {
				t.Errorf("the audit finds %q", found)
			}
		})
	}
}
