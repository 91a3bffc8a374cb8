package blackbox

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// Release 0.4.0 sent other records for some states than the same file gives now.
func TestRepeatingAReleasedImportChangesNothing(t *testing.T) {
	type change func(*store.ImportRecord)
	revoked := func(r *store.ImportRecord) { r.Code.State = coupon.Revoked }
	paused := func(r *store.ImportRecord) { r.Code.Paused = true }
	frozen := func(r *store.ImportRecord) { r.Code, r.Balance.Frozen = nil, true }

	for name, c := range map[string]struct {
		then, now change
		balance   int64
		updates   []bool
	}{
		"active card":   {func(*store.ImportRecord) {}, func(*store.ImportRecord) {}, 500, []bool{false, true}},
		"inactive card": {revoked, paused, 0, []bool{false, true}},
		"disabled card": {revoked, func(r *store.ImportRecord) { paused(r); r.Balance.Disabled, r.Balance.Amount = true, 0 }, 0, []bool{false, true}},
		"inactive code": {
			func(r *store.ImportRecord) { *r = importedShared("TEN", 0, 5); revoked(r) },
			func(r *store.ImportRecord) { *r = importedShared("TEN", 0, 5); paused(r) }, 0,
			[]bool{false, true},
		},
		"revoked card":  {revoked, revoked, 0, []bool{false, true}},
		"frozen credit": {frozen, frozen, 500, []bool{false, true}},
		"cancelled credit": {
			frozen, func(r *store.ImportRecord) { r.Code, r.Balance.Disabled, r.Balance.Amount = nil, true, 0 }, 500, []bool{false},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := importWorld{storetest.NewAtFormat(t, schema.Format4), t}
			w.Must(storetest.Create("B", 4, ledger.Policy{}))
			then, now := importedCard("w", 500), importedCard("w", 500)
			c.then(&then)
			c.now(&now)
			w.bring("created", false, then)

			repeat := func() {
				for _, update := range c.updates {
					w.bring("unchanged", update, now)
					if now.Balance != nil {
						w.wantBalance("w", c.balance)
					}
				}
			}

			repeat()
			w.RaiseFormat()
			repeat()
			w.Audit()
		})
	}
}
