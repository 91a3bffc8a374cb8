package server

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/shard"
)

// withWork returns a server. Its wallet w has the grant "pack" of 100, and holds 50 for the job j.
func withWork(t *testing.T) (*testEnv, *storetest.Store) {
	t.Helper()
	st := storetest.New(t)
	exec, err := shard.New(shard.DefaultConfig(), st.Store)
	if err != nil {
		t.Fatal(err)
	}
	w := newEnvWithDeps(t, func(d *Deps) { *d = BareDeps(st.Store, exec) })

	ctx, c := t.Context(), w.client(t)
	err = errors.Join(
		onlyError(c.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "w", Currency: "BRL"})),
		onlyError(c.Grant(ctx, &cofferv1.GrantRequest{Wallet: "w", AmountMinor: 100, Currency: "BRL", IdempotencyKey: "pack"})),
		onlyError(c.Hold(ctx, &cofferv1.HoldRequest{JobId: "j", Wallet: "w", AmountMinor: 50, Currency: "BRL", Ttl: durationpb.New(time.Hour)})),
		onlyError(c.CreateLimit(ctx, &cofferv1.Limit{Limit: "each", By: []string{"customer"}, Max: new(int64(1))})),
	)
	if err != nil {
		t.Fatal(err)
	}
	return w, st
}

func onlyError[Result any](_ Result, err error) error { return err }

func detailError(d *cofferv1.ErrorDetail, err error) error {
	if d != nil {
		return &client.Error{Detail: d}
	}
	return err
}

// callWithAmount sends an amount that may be absent.
type callWithAmount struct {
	field string
	send  func(ctx context.Context, c *client.Client, amount *int64) error
}

var callsWithAmount = map[string]callWithAmount{
	"HoldCart": {"lines[1].price_minor", func(ctx context.Context, c *client.Client, amount *int64) error {
		lines := []*cofferv1.CartLine{{LineId: "cable", PriceMinor: new(int64(500))}, {LineId: "tv", PriceMinor: amount}}
		return onlyError(c.HoldCart(ctx, &cofferv1.HoldCartRequest{OrderId: "o", Currency: "BRL", Lines: lines}))
	}},
	"HoldOrder": {"lines[1].price_minor", func(ctx context.Context, c *client.Client, amount *int64) error {
		lines := []*cofferv1.PricedLine{{LineId: "cable", PriceMinor: new(int64(500))}, {LineId: "tv", PriceMinor: amount}}
		return onlyError(c.HoldOrder(ctx, &cofferv1.HoldOrderRequest{OrderId: "o", Revision: 1, Currency: "BRL", Lines: lines}))
	}},
	"Settle": {"amount_minor", func(ctx context.Context, c *client.Client, amount *int64) error {
		return onlyError(c.Settle(ctx, &cofferv1.SettleRequest{JobId: "j", AmountMinor: amount}))
	}},
	"Charge": {"amount_minor", func(ctx context.Context, c *client.Client, amount *int64) error {
		return onlyError(c.Charge(ctx, &cofferv1.ChargeRequest{JobId: "k", Wallet: "w", Currency: "BRL", AmountMinor: amount, Delivered: true}))
	}},
	"Execute": {"amount_minor", func(ctx context.Context, c *client.Client, amount *int64) error {
		results, err := c.Execute(ctx, []*cofferv1.Command{settlement(amount)})
		if err != nil {
			return err
		}
		return detailError(results[0].GetError().GetDetail(), nil)
	}},
	"Preview": {"amount_minor", func(ctx context.Context, c *client.Client, amount *int64) error {
		res, err := c.Preview(ctx, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Command{Command: settlement(amount)}})
		return detailError(res.GetResult().GetError().GetDetail(), err)
	}},
	"ImportRecords": {"balance_minor", func(ctx context.Context, c *client.Client, amount *int64) error {
		balance := &cofferv1.ImportRecord_Balance{Balance: &cofferv1.BalanceRecord{Wallet: "ann", Currency: "BRL", BalanceMinor: amount}}
		res, err := c.ImportRecords(ctx, &cofferv1.ImportRecordsRequest{Records: []*cofferv1.ImportRecord{{Record: balance}}})
		if err != nil {
			return err
		}
		return detailError(res.GetResults()[0].GetError(), nil)
	}},
	"CreateLimit": {"limit.max", func(ctx context.Context, c *client.Client, amount *int64) error {
		return onlyError(c.CreateLimit(ctx, &cofferv1.Limit{Limit: "all", Max: amount}))
	}},
	"UpdateLimit": {"exceptions[0].max", func(ctx context.Context, c *client.Client, amount *int64) error {
		exception := &cofferv1.LimitException{Attributes: map[string]string{"customer": "ann"}, Max: amount}
		return onlyError(c.UpdateLimit(ctx, &cofferv1.UpdateLimitRequest{Limit: "each", Exceptions: []*cofferv1.LimitException{exception}}))
	}},
}

func settlement(amount *int64) *cofferv1.Command {
	return &cofferv1.Command{Command: &cofferv1.Command_Settle{Settle: &cofferv1.SettleRequest{JobId: "j", AmountMinor: amount}}}
}

func wantFieldRefused(t *testing.T, err error, field string) {
	t.Helper()
	d := refusal(t, err).Detail
	if d.GetReason() != string(ledger.InvalidArgument) {
		t.Errorf("reason = %s, want %s", d.GetReason(), ledger.InvalidArgument)
	}
	if !strings.HasSuffix(d.GetField(), field) {
		t.Errorf("field = %q, want %q", d.GetField(), field)
	}
}

func TestAbsentAmountIsNotZero(t *testing.T) {
	t.Parallel()
	for name, call := range callsWithAmount {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, _ := withWork(t)

			wantFieldRefused(t, call.send(t.Context(), w.client(t), nil), call.field)
			if err := call.send(t.Context(), w.client(t), new(int64(0))); err != nil {
				t.Errorf("a stated 0: %v", err)
			}
		})
	}
}

func TestAbsentAmountIsZeroIfResent(t *testing.T) {
	t.Parallel()
	for name, call := range callsWithAmount {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			restored, _ := withWork(t)
			if err := call.send(t.Context(), restored.client(t, client.WithResent()), nil); err != nil {
				t.Errorf("resent: %v", err)
			}
		})
	}
}

func TestAnsweredCommandIsRepeatedWithoutItsAmount(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"HoldOrder", "Settle", "Charge"} {
		w, _ := withWork(t)
		send := func(amount *int64) error { return callsWithAmount[name].send(t.Context(), w.client(t), amount) }

		if err := errors.Join(send(new(int64(0))), send(nil)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestVoidOfZeroIsNotTheWholeGrant(t *testing.T) {
	t.Parallel()
	w, _ := withWork(t)
	ctx, c, zero := t.Context(), w.client(t), new(int64(0))

	_, err := c.VoidGrant(ctx, &cofferv1.VoidGrantRequest{Wallet: "w", Grant: "pack", IdempotencyKey: "void", AmountMinor: zero})
	wantFieldRefused(t, err, "amount_minor")

	_, err = c.UndoVoid(ctx, &cofferv1.UndoVoidRequest{Wallet: "w", Grant: "pack", IdempotencyKey: "undo", AmountMinor: zero})
	wantFieldRefused(t, err, "amount_minor")
}

func TestZeroIsNotTheWholeHoldOrPayment(t *testing.T) {
	t.Parallel()
	w, _ := withWork(t)
	ctx, c, zero := t.Context(), w.client(t), new(int64(0))

	reserve := func(order string, amount int64) error {
		return onlyError(c.Reserve(ctx, &cofferv1.ReserveRequest{
			OrderId: order, BenefitKey: "c", Budget: "SPRING", AmountMinor: amount, ZeroCost: amount == 0, Currency: "BRL",
			Ttl: durationpb.New(time.Hour),
		}))
	}
	err := errors.Join(
		onlyError(c.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "SPRING", Currency: "BRL"})),
		onlyError(c.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: "SPRING", AmountMinor: 100, Currency: "BRL", IdempotencyKey: "fund"})),
		reserve("held", 10), reserve("released", 10), reserve("free", 0),
		onlyError(c.Release(ctx, &cofferv1.ReleaseRequest{OrderId: "released", BenefitKey: "c"})),
	)
	if err != nil {
		t.Fatal(err)
	}

	commit := &cofferv1.CommitRequest{OrderId: "held", BenefitKey: "c", AmountMinor: zero}
	wantFieldRefused(t, onlyError(c.Commit(ctx, commit)), "amount_minor")

	reclaim := &cofferv1.ReclaimRequest{OrderId: "released", BenefitKey: "c", AmountMinor: zero}
	wantFieldRefused(t, onlyError(c.Reclaim(ctx, reclaim)), "amount_minor")

	refund := &cofferv1.RefundPaymentRequest{PaymentId: "p", RefundId: "r", AmountMinor: zero}
	wantFieldRefused(t, onlyError(c.RefundPayment(ctx, refund)), "amount_minor")

	bulk, err := c.ExecuteBulk(ctx, &cofferv1.ExecuteBulkRequest{
		Template: &cofferv1.Command{Command: &cofferv1.Command_Commit{Commit: &cofferv1.CommitRequest{BenefitKey: "c"}}},
		OrderIds: []string{"held"}, AmountsMinor: []int64{0},
	})
	if err != nil {
		t.Fatal(err)
	}
	if got := len(bulk.GetErrors()); got != 1 {
		t.Errorf("ExecuteBulk has refused %d rows, want 1", got)
	}

	if _, err := c.Commit(ctx, &cofferv1.CommitRequest{OrderId: "free", BenefitKey: "c", AmountMinor: zero}); err != nil {
		t.Errorf("a benefit without a cost: %v", err)
	}
}

// Nodes of all releases must encode a command alike, and a 0 that is forwarded is no omission.
func TestForwardedZeroIsAbsent(t *testing.T) {
	t.Parallel()
	key := ledger.OrderKey{Tenant: "shop", Order: "o"}
	free := &ledger.OrderCommand{Total: new(int64(0)), Currency: "BRL", Lines: []ledger.PricedLine{{ID: "sample", Quantity: 1}}}

	for _, c := range []ledger.Command{
		{Op: ledger.OpSettle, Key: ledger.ChargeKey("shop", "j")},
		{Op: ledger.OpCharge, Key: ledger.ChargeKey("shop", "j"), Delivered: true},
		{Op: ledger.OpCommit, Key: ledger.OrderKey{Tenant: "shop", Order: "o", Benefit: "c"}},
		{Op: ledger.OpReclaim, Key: ledger.OrderKey{Tenant: "shop", Order: "o", Benefit: "c"}},
		{Op: ledger.OpHoldOrder, Key: key, Order: free},
	} {
		m := convert.ForwardedOf(&c)
		if text := m.String(); strings.Contains(text, "amount_minor") || strings.Contains(text, "price_minor") {
			t.Errorf("%s is forwarded as %s", c.Op, text)
		}

		got, err := convert.ReadCommand(m)
		if err != nil {
			t.Errorf("%s: %v", c.Op, err)
		}
		if got.Omitted.Kind != ledger.OmitsNothing {
			t.Errorf("%s omits %+v", c.Op, got.Omitted)
		}
	}
}
