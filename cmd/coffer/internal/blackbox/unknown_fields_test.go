package blackbox

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// withField returns m as a client of another release would send it.
func withField[M proto.Message](m M, number protowire.Number) M {
	m.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, number, protowire.VarintType), 1))
	return m
}

func TestUnknownBinaryFields(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "C", "--currency", "USD", "--funds", "100", "--code", "HELLO", "--percent", "10")
	ctx, web := t.Context(), &http.Client{Transport: &http.Transport{}}
	defer web.CloseIdleConnections()
	api := connect.NewClient(connecthttp.NewTransport(web, s.url))
	budgets, orders, codes := cofferv1connect.NewBudgetServiceClient(api), cofferv1connect.NewReservationServiceClient(api), cofferv1connect.NewCouponServiceClient(api)

	refused := func(_ any, err error) string { return fmt.Sprint(err) }
	fund := &cofferv1.FundBudgetRequest{Budget: "C", IdempotencyKey: "k", AmountMinor: 500, Currency: "USD"}
	contains(t, refused(budgets.FundBudget(ctx, withField(fund, 900))), "#900 is not a field of coffer.v1.FundBudgetRequest")

	update := &cofferv1.UpdateBudgetRequest{Budget: "C", IdempotencyKey: "u", Discount: &cofferv1.Discount{
		Percent: 10, Tiers: []*cofferv1.DiscountTier{withField(&cofferv1.DiscountTier{MinimumMinor: 100, Percent: 20}, 900)},
	}}
	contains(t, refused(budgets.UpdateBudget(ctx, update)), "discount.tiers[0].#900 is not a field")
	contains(t, refused(budgets.GetBudget(ctx, withField(&cofferv1.GetBudgetRequest{}, 1))), "budget has the wrong type")

	sink := &cofferv1.CreateSinkRequest{Name: "s", Config: withField(&cofferv1.SinkConfig{}, 4)}
	contains(t, refused(cofferv1connect.NewSinkServiceClient(api).CreateSink(ctx, sink)), "config.kind is retired")

	// Regions are upgraded one after the other.
	if got := refused(budgets.GetShares(ctx, withField(&cofferv1.GetSharesRequest{Budget: "C"}, 900))); strings.Contains(got, "#900") {
		t.Errorf("a call between regions: %s", got)
	}

	// A list of calls loses only the item with the field.
	expectSecondRefused := func(list string, err error, first, second *cofferv1.CommandError) {
		t.Helper()
		if err != nil || strings.Contains(first.String(), "#900") || !strings.HasSuffix(second.GetDetail().GetField(), "#900") {
			t.Errorf("%s: %v; first %v; second %v", list, err, first, second)
		}
	}
	release := func(m *cofferv1.ReleaseOrderRequest) *cofferv1.Command {
		return &cofferv1.Command{Command: &cofferv1.Command_ReleaseOrder{ReleaseOrder: m}}
	}
	executed, err := orders.Execute(ctx, &cofferv1.ExecuteRequest{Commands: []*cofferv1.Command{
		release(&cofferv1.ReleaseOrderRequest{OrderId: "a"}), release(withField(&cofferv1.ReleaseOrderRequest{OrderId: "b"}, 900)),
	}})
	expectSecondRefused("commands", err, executed.GetResults()[0].GetError(), executed.GetResults()[1].GetError())

	cart := func() *cofferv1.HoldCartRequest {
		return &cofferv1.HoldCartRequest{Currency: "USD", Lines: []*cofferv1.CartLine{{LineId: "l", PriceMinor: new(int64(100))}}}
	}
	priced, err := orders.Execute(ctx, &cofferv1.ExecuteRequest{PriceCarts: []*cofferv1.HoldCartRequest{cart(), withField(cart(), 900)}})
	expectSecondRefused("carts", err, priced.GetCartResults()[0].GetError(), priced.GetCartResults()[1].GetError())

	checked, err := codes.CheckCodes(ctx, &cofferv1.CheckCodesRequest{Checks: []*cofferv1.CheckCodeRequest{
		{Code: "HELLO"}, withField(&cofferv1.CheckCodeRequest{Code: "HELLO"}, 900),
	}})
	expectSecondRefused("checks", err, checked.GetResults()[0].GetError(), checked.GetResults()[1].GetError())

	claimed, err := codes.ClaimCodes(ctx, &cofferv1.ClaimCodesRequest{Claims: []*cofferv1.ClaimCodeRequest{
		{Budget: "C", Customer: "ann"}, withField(&cofferv1.ClaimCodeRequest{Budget: "C", Customer: "bob"}, 900),
	}})
	expectSecondRefused("claims", err, claimed.GetResults()[0].GetError(), claimed.GetResults()[1].GetError())
}

func TestUnreadableJSONNamesItsItem(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	web := &http.Client{Transport: &http.Transport{}}
	defer web.CloseIdleConnections()

	for body, field := range map[string]string{
		`{"commands": [{"release_order": {}}, {"release_order": {"newer": 1}}]}`:                "commands[1].newer",
		`{"commands": [{}, {}, {"reserve": {"attributes": {"a": "b"}, "amount_minor": 1.5}}]}`:  "commands[2].amount_minor",
		`{"priceCarts": [{"codes": ["A", "B"]}, {"lines": [{}, {}, {"price_minor": "many"}]}]}`: "price_carts[1].price_minor",
		`{"commands": [{}, 7]}`: "commands[1]",
	} {
		res, err := web.Post(s.url+cofferv1connect.ReservationServiceExecuteProcedure, "application/json", strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		answer, _ := io.ReadAll(res.Body)
		_ = res.Body.Close()
		contains(t, string(answer), `"field":"`+field+`"`)
	}
}
