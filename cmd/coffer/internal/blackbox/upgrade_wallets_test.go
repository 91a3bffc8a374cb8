package blackbox

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// drillWallet is a wallet whose history is split, so that another version or format continues it.
type drillWallet struct {
	id          string
	begin, rest []drillCall
	want        drillCredits // in the end
}

type drillCredits struct{ permanent, expiring, debt, held int64 }

// drillWallets holds the wallets that wait for the rest of their calls: until the next stage, or until the format is
// raised.
type drillWallets struct{ soon, late []*drillWallet }

const walletScripts = 4

// newWallet returns a wallet that follows one of the scripts.
func (d *drill) newWallet(script int) *drillWallet {
	w := &drillWallet{id: fmt.Sprint("w", d.next.Add(1))}
	const never, day = 0, 24 * time.Hour

	switch script % walletScripts {
	case 0: // an open hold and a refunded charge, over two grants
		w.begin = []drillCall{w.create(), w.grant("pack", 100, never), w.grant("trial", 50, day), w.charge(20), w.hold(60), w.refund()}
		w.rest = []drillCall{w.reclaim(), w.settle(40)}
		w.want = drillCredits{permanent: 90}
	case 1: // an overdraft, whose refund returns the credits that repaid it
		w.begin = []drillCall{w.create(), w.grant("pack", 10, never), w.charge(40)}
		w.rest = []drillCall{w.grant("trial", 50, day), w.refund()}
		w.want = drillCredits{permanent: 10, expiring: 50}
	case 2: // the debt of a void
		w.begin = []drillCall{w.create(), w.grant("unpaid", 100, day), w.charge(30), w.hold(20), w.settle(15), w.void("unpaid")}
		w.rest = []drillCall{w.refund(), w.grant("pack", 5, never)}
		w.want = drillCredits{debt: 10}
	default: // a refund and the rest of a hold follow a merge
		guest := &drillWallet{id: w.id + "-guest"}
		w.begin = []drillCall{w.create(), guest.create(), guest.grant("trial", 50, day), guest.charge(20), guest.hold(10), guest.merge(w)}
		w.rest = []drillCall{guest.refund(), guest.settle(4)}
		w.want = drillCredits{expiring: 46}
	}
	return w
}

// key returns an idempotency key, which must be unique in the tenant.
func (w *drillWallet) key(name string) string { return w.id + "-" + name }

func (w *drillWallet) create() drillCall {
	policy := &cofferv1.WalletPolicy{OverdraftMinor: 100, DebtCapMinor: new(int64(100))}
	return drillRequest((*client.Client).CreateWallet, &cofferv1.CreateWalletRequest{Wallet: w.id, Currency: "BRL", Policy: policy})
}

func (w *drillWallet) grant(key string, amount int64, lifetime time.Duration) drillCall {
	return drillRequest((*client.Client).Grant, &cofferv1.GrantRequest{
		Wallet: w.id, IdempotencyKey: w.key(key), AmountMinor: amount, Currency: "BRL", ExpiresIn: durationpb.New(lifetime),
	})
}

func (w *drillWallet) void(grant string) drillCall {
	return drillRequest((*client.Client).VoidGrant, &cofferv1.VoidGrantRequest{Wallet: w.id, IdempotencyKey: w.key("void"), Grant: w.key(grant)})
}

func (w *drillWallet) merge(into *drillWallet) drillCall {
	return drillRequest((*client.Client).MergeWallets, &cofferv1.MergeWalletsRequest{Wallet: w.id, IdempotencyKey: w.key("merge"), Into: into.id})
}

func (w *drillWallet) charge(amount int64) drillCall {
	return drillRequest((*client.Client).Charge, &cofferv1.ChargeRequest{JobId: w.id, Wallet: w.id, AmountMinor: new(amount), Currency: "BRL"})
}

func (w *drillWallet) refund() drillCall {
	return drillRequest((*client.Client).Refund, &cofferv1.RefundRequest{JobId: w.id})
}

func (w *drillWallet) reclaim() drillCall {
	return drillRequest((*client.Client).ReclaimCharge, &cofferv1.CreditServiceReclaimRequest{JobId: w.id})
}

func (w *drillWallet) hold(amount int64) drillCall {
	return drillRequest((*client.Client).Hold, &cofferv1.HoldRequest{
		JobId: w.id + "-hold", Wallet: w.id, AmountMinor: amount, Currency: "BRL", Ttl: durationpb.New(time.Hour),
	})
}

func (w *drillWallet) settle(amount int64) drillCall {
	return drillRequest((*client.Client).Settle, &cofferv1.SettleRequest{JobId: w.id + "-hold", AmountMinor: new(amount)})
}

// callWallet makes each of the calls on another node.
func (d *drill) callWallet(w *drillWallet, calls ...drillCall) {
	first := int(d.next.Add(1))
	for i, call := range calls {
		if err := d.retry(first+i, call); err != nil {
			d.Errorf("wallet %s, call %d of %d: %v", w.id, i+1, len(calls), err)
			return
		}
	}
}

func (d *drill) beginWallet(script int) *drillWallet {
	w := d.newWallet(script)
	d.callWallet(w, w.begin...)
	return w
}

// finishWallets makes the remaining calls of wallets, and checks their credits.
func (d *drill) finishWallets(wallets ...*drillWallet) {
	for _, w := range wallets {
		d.callWallet(w, w.rest...)

		var got drillCredits
		d.callWallet(w, func(ctx context.Context, c *client.Client) error {
			v, err := c.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: w.id})
			got = drillCredits{v.GetWallet().GetPermanentMinor(), v.GetWallet().GetExpiringMinor(), v.GetWallet().GetDebtMinor(), v.GetWallet().GetHeldMinor()}
			return err
		})
		if got != w.want {
			d.Errorf("wallet %s has %+v, want %+v", w.id, got, w.want)
		}
	}
}

// loadWallets sends whole histories until the load is stopped, so that nodes are replaced between any two calls.
func (d *drill) loadWallets() {
	d.wg.Go(func() {
		for n := 0; !d.stop.Load() && !d.Failed(); n++ {
			d.finishWallets(d.beginWallet(n))
			time.Sleep(4 * d.pace)
		}
	})
}

// rotateWallets finishes the wallets of the previous stage, and leaves two of each script in flight.
func (d *drill) rotateWallets() {
	d.finishWallets(d.wallets.soon...)

	d.wallets.soon = nil
	for script := range walletScripts {
		d.wallets.soon = append(d.wallets.soon, d.beginWallet(script))
		d.wallets.late = append(d.wallets.late, d.beginWallet(script))
	}
}

// settleWallets finishes all wallets in flight.
func (d *drill) settleWallets() {
	d.finishWallets(d.wallets.late...)
	d.finishWallets(d.wallets.soon...)
	d.Logf("%d wallets were in flight across the raise", len(d.wallets.late)-walletScripts)
}
