package migrate_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// savedOrders has the stores that the script format-10-orders.txt describes. The script upgrade-review.txt of package account
// has the orders without a total.
const savedOrders = "../../order/testdata/stores/"

func TestRaiseOpensTheCasesOfStoredOrders(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		store      string
		unreported []string // the orders that lose their facts and cases, as if those were still to come
		want       []string
	}{
		"commands on single benefits": {"format-10-amended", nil, []string{
			"FOREIGN_RESERVATION/added/ship 500", "UPGRADE_REVIEW/edit-released 0", "UPGRADE_REVIEW/released 0",
		}},
		"verdicts with their cases": {"format-10-unpriced", nil, nil},
		"verdicts without": {"format-10-unpriced", []string{"underpaid", "overpaid", "review", "ship"}, []string{
			"UPGRADE_REVIEW/overpaid 500", "UPGRADE_REVIEW/review 9000", "UPGRADE_REVIEW/underpaid 1000",
		}},
		"payments in flight": {"format-10-payments", nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := storetest.LoadSaved(t, storetest.ReadSaved(t, savedOrders+tc.store+".gz"))
			s.Tamper(func(tx kv.Tx) {
				for _, order := range tc.unreported {
					tx.ClearRange(s.Keys.FactsOf("default", order).All())
					tx.ClearRange(s.Keys.CasesOfOrder("default", order))
				}
			})

			if err := s.Migration.Run(t.Context(), schema.OldestFormat, nil); err != nil || len(newCases(s)) > 0 {
				t.Fatalf("before the raise, the cases are %q, %v", newCases(s), err)
			}
			s.RaiseFormat()
			if got := newCases(s); !slices.Equal(got, tc.want) {
				t.Errorf("the cases are %q, want %q", got, tc.want)
			}
		})
	}
}

// newCases returns the cases of the kinds that the raise opens.
func newCases(s *storetest.Store) (found []string) {
	s.Helper()
	all, _, err := s.Cases.List(context.Background(), cases.Query{Tenant: "default"}, db.Page{Size: db.MaxPageSize})
	if err != nil {
		s.Fatal(storetest.Causes(err))
	}

	for _, c := range all {
		if c.Kind == casefile.ForeignReservation || c.Kind == casefile.UpgradeReview {
			found = append(found, fmt.Sprint(c.ID(), " ", c.Amount))
		}
	}
	slices.Sort(found)
	return found
}

func TestNewStoreHasNoStep(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.RaiseFormat()

	if cursors := s.Rows(kv.KeyRange(s.Keys.MigrationCursor("cases of carts"))); len(cursors) > 0 {
		t.Error("a store that began in the newest format has reviewed its orders")
	}
}
