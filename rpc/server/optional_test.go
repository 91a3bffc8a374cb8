package server

import (
	"context"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// plainDeps returns dependencies that have no optional methods. Their other methods panic, apart from Statement.
func plainDeps() *Deps {
	return &Deps{
		Reader:    plainReader{},
		Lists:     struct{ Lists }{},
		Regions:   struct{ Regions }{},
		Sharing:   struct{ Sharing }{},
		Approvals: struct{ Approvals }{},
	}
}

type plainReader struct{ Reader }

func (plainReader) Statement(context.Context, ledger.BudgetID, time.Time, time.Time, db.Page) (*views.Statement, string, error) {
	return &views.Statement{}, "plain", nil
}

func onlyError[T any](_ T, err error) error { return err }

func TestCallsThatNeedOptionalMethods(t *testing.T) {
	t.Parallel()
	ctx, deps := withCaller(t.Context(), &caller{tenant: "t"}), plainDeps()

	orders := newReservationService(deps, nil, nil, nil)
	credits := newCreditService(deps, nil, nil)
	budgets := newBudgetService(deps, nil)
	reporter := &reportService{sharing: newSharing(deps.Sharing)}
	aliases := &newGate(Config{}, deps).aliases

	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"GetOrder": {
			onlyError(orders.GetOrder(ctx, &cofferv1.GetOrderRequest{OrderId: "o"})),
			"get order: the server's reader has no whole orders",
		},
		"ListOwingOrders": {
			onlyError(orders.ListOwingOrders(ctx, &cofferv1.ListOwingOrdersRequest{})),
			"list owing orders: the server's reader has no debts",
		},
		"ListOrders": {
			onlyError(orders.ListOrders(ctx, &cofferv1.ListOrdersRequest{})),
			"list orders: the server's reader has no paid orders",
		},
		"a search by attribute": {
			onlyError(orders.FindReservations(ctx, &cofferv1.FindReservationsRequest{Id: "c-17", Attribute: "customer"})),
			"find reservations: the server's lists cannot search attributes",
		},
		"a statement by charge": {
			onlyError(credits.Statement(ctx, &cofferv1.StatementRequest{Wallet: "w", ByJob: true})),
			"by_job true is not supported by this server",
		},
		"a statement's totals": {
			onlyError(credits.Statement(ctx, &cofferv1.StatementRequest{Wallet: "w", TotalBy: "model"})),
			"by_job true is not supported by this server",
		},
		"a statement by day": {
			onlyError(credits.Statement(ctx, &cofferv1.StatementRequest{Wallet: "w", ByDay: true})),
			"include_archive true is not supported by this server",
		},
		"earlier shares": {
			onlyError(budgets.history(ctx, ledger.BudgetID{}, []*timestamppb.Timestamp{timestamppb.New(epoch)})),
			"this server cannot read the earlier shares of regions",
		},
		"a report of all regions": {
			reporter.addAllRegions(ctx, reports.Query{}, nil),
			"this server cannot read the earlier shares of regions",
		},
		"a login with aliases": {
			aliases.record(ctx, access.Identity{Person: "ana", Aliases: []string{"ana@example.com"}}),
			"the store of approvals keeps no aliases",
		},
	} {
		if c.err == nil || !strings.Contains(c.err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, c.err, c.want)
		}
	}
}

func TestPlainLimitsListNoExceptions(t *testing.T) {
	t.Parallel()
	w := newEnvWithDeps(t, func(d *Deps) { d.Limits = struct{ Limits }{} })

	_, err := w.client(t).ListLimitExceptions(t.Context(), &cofferv1.ListLimitExceptionsRequest{Limit: "first"})
	got := refusal(t, err).Detail.GetMessage()
	if want := "cannot list the exceptions of limits"; !strings.Contains(got+w.logs.String(), want) {
		t.Errorf("got %q, want %q there or in the log", got, want)
	}
}

func TestPlainReaderServesAPlainStatement(t *testing.T) {
	t.Parallel()
	ctx := withCaller(t.Context(), &caller{tenant: "t"})

	res, err := newCreditService(plainDeps(), nil, nil).Statement(ctx, &cofferv1.StatementRequest{Wallet: "w"})
	if err != nil {
		t.Fatal(err)
	}
	if got := res.GetNextPageToken(); got != "plain" {
		t.Errorf("the page token is %q, want that of Reader.Statement", got)
	}
}

// Without a way to know whether the order has begun in this region, a cart does not follow its code to another.
func TestCartStaysWithAPlainReader(t *testing.T) {
	t.Parallel()
	redirect := &ledger.Rejection{Code: ledger.WrongRegion, Field: "code"}

	carts := newCartService(plainDeps(), nil, nil)
	if err := carts.checkStaysHere(t.Context(), "o", redirect, []store.CodeCheck{{Refusal: redirect}}); err != nil {
		t.Errorf("got %v, want no redirect", err)
	}
}

// echoChecker takes one query at a time, and returns its code as the currency.
type echoChecker struct{}

func (echoChecker) CheckCode(_ context.Context, q store.CodeQuery) (store.CodeCheck, error) {
	return store.CodeCheck{Currency: q.Code}, nil
}

func TestPlainCheckerGetsEachQuery(t *testing.T) {
	t.Parallel()
	queries := []store.CodeQuery{{Code: "A"}, {Code: "B"}}

	checks, _ := newCodeChecks(echoChecker{}).run(t.Context(), queries)
	for i, q := range queries {
		if got := checks[i].Currency; got != q.Code {
			t.Errorf("check %d is of the code %q, want %q", i, got, q.Code)
		}
	}
}

func TestAliasesNeedNoStoreWithoutApprovals(t *testing.T) {
	t.Parallel()
	id := access.Identity{Person: "ana", Aliases: []string{"ana@example.com"}}

	if err := newGate(Config{}, &Deps{}).aliases.record(t.Context(), id); err != nil {
		t.Error(err)
	}
}
