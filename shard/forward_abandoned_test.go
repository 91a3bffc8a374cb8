package shard

import (
	"context"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
)

// A node gives up on a stalled peer, and runs the hold itself. The peer's copy has no revision that would make it stale.
func TestStalledPeerDoesNotRepeatAHold(t *testing.T) {
	order := ledger.OrderKey{Tenant: tenant, Order: "o"}
	hold := func(amount int64, fromCart bool) ledger.Command {
		return ledger.Command{Op: ledger.OpHoldOrder, Key: order, TTL: time.Hour, Order: &ledger.OrderCommand{
			Total: new(int64(8800)), Currency: "BRL", FromCart: fromCart,
			Benefits: []ledger.CartBenefit{{Key: "coupon", Budget: budget("sale"), Amount: amount, Currency: "BRL"}},
		}}
	}
	release := ledger.Command{Op: ledger.OpReleaseOrder, Key: order, Order: &ledger.OrderCommand{Revision: 1}}

	for name, tc := range map[string]struct {
		stalled, next ledger.Command
		wantReserved  int64
	}{
		"cancelled cart":  {hold(880, true), release, 0},
		"changed cart":    {hold(880, true), hold(500, true), 500},
		"cancelled order": {hold(880, false), release, 0},
	} {
		t.Run(name, func(t *testing.T) {
			h := open(t, DefaultConfig())
			sale := h.funded("sale", 1, 10_000, ledger.Policy{})
			stall := newGate(h.gate.Store)
			peer := execute(DefaultConfig(), stall, h.store.OpenPeer(stall, store.Options{Writer: "n2"}))

			resume := stall.shut()
			forwarding, giveUp := context.WithCancel(t.Context())
			go func() {
				<-stall.waiting
				giveUp()
			}()
			peer.code(peer.Local().DoAll(forwarding, []ledger.Command{tc.stalled})[0].Err, ledger.OutcomeUnknown)

			h.must(tc.stalled)
			h.must(tc.next)

			resume()
			if err := peer.Drain(t.Context()); err != nil {
				t.Fatal(err)
			}
			if got := h.totals(sale).Reserved; got != tc.wantReserved {
				t.Errorf("%d are reserved, want %d", got, tc.wantReserved)
			}
		})
	}
}
