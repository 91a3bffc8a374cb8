package blackbox

import (
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
)

// Release 0.4.0 sent other records for some states than the same file gives now. Each saved store has format 4 and one
// import. That import has revoked the codes of the inactive, disabled and revoked cases, and frozen the two credits.
func TestRepeatingAReleasedImportChangesNothing(t *testing.T) {
	type change func(*store.ImportRecord)
	paused := func(r *store.ImportRecord) { r.Code.Paused = true }

	for name, c := range map[string]struct {
		now     change
		balance int64
		updates []bool
	}{
		"active-card":   {func(*store.ImportRecord) {}, 500, []bool{false, true}},
		"inactive-card": {paused, 0, []bool{false, true}},
		"disabled-card": {func(r *store.ImportRecord) { paused(r); r.Balance.Disabled, r.Balance.Amount = true, 0 }, 0, []bool{false, true}},
		"inactive-code": {func(r *store.ImportRecord) { *r = importedShared("TEN", 0, 5); paused(r) }, 0, []bool{false, true}},
		"revoked-card":  {func(r *store.ImportRecord) { r.Code.State = coupon.Revoked }, 0, []bool{false, true}},
		"frozen-credit": {func(r *store.ImportRecord) { r.Code, r.Balance.Frozen = nil, true }, 500, []bool{false, true}},
		"cancelled-credit": {
			func(r *store.ImportRecord) { r.Code, r.Balance.Disabled, r.Balance.Amount = nil, true, 0 }, 500, []bool{false},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := importWorld{openSaved(t, "imports/"+name), t}
			now := importedCard("w", 500)
			c.now(&now)

			for _, update := range slices.Repeat(c.updates, 2) {
				w.bring("unchanged", update, now)
				if now.Balance != nil {
					w.wantBalance("w", c.balance)
				}
			}
			w.Audit()
		})
	}
}
