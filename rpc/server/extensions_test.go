package server

import (
	"context"
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/scan"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/internal/apikeys"
)

// After a changed signature, the constructors would otherwise choose the fallback without notice.
var (
	_ subsetReader     = (*audit.Auditor)(nil)
	_ orderReader      = (*audit.Auditor)(nil)
	_ chargeStatements = (*audit.Auditor)(nil)
	_ storedTotals     = (*audit.Auditor)(nil)
	_ statementQueries = (*audit.Auditor)(nil)
	_ codeSharing      = (*scan.Shares)(nil)
)

// A wrapper hides the methods that its interface lacks.
func TestRestrictedKeyListsNothingThroughAWrappedReader(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	secret := storetest.Budget("SECRET")
	s.Must(ledger.Command{Op: ledger.OpCreate, Budget: secret, Currency: "BRL"})

	key := &apikeys.Key{APIKey: &schema.APIKey{}}
	key.Funders = []string{"brand"}
	ctx := withCaller(t.Context(), &caller{tenant: secret.Tenant, key: key})

	budgets := newBudgetService(&Deps{Reader: struct{ Reader }{s.Auditor()}}, nil)
	res, err := budgets.ListBudgets(ctx, &cofferv1.ListBudgetsRequest{})
	if listed := res.GetBudgets(); len(listed) != 0 {
		t.Errorf("the key sees %d budgets, want 0", len(listed))
	}
	storetest.WantCode(t, ledger.PermissionDenied, err)
}

func TestRevocationIsNotConfirmedThroughAWrapper(t *testing.T) {
	t.Parallel()
	wrapped := newSharing(stateOnly{})

	regions, err := wrapped.confirmRevocation(t.Context(), &coupon.Code{Kind: coupon.Shared, Text: "SAVE20"})
	if got := fmt.Sprint(regions.GetConfirmed(), regions.GetUnconfirmed(), err); got != "[] [eu us] <nil>" {
		t.Errorf("got %s, want both regions unconfirmed", got)
	}
}

type stateOnly struct{ Sharing }

func (stateOnly) ConfirmState(context.Context, ledger.BudgetID) (confirmed, unconfirmed []string, err error) {
	return []string{"eu"}, []string{"us"}, nil
}
