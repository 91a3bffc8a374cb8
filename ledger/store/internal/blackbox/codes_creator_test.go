package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// The service "shop" repeats a CreateCode of release 0.3.0, and then asks for another code for the same wallet.
func TestServiceGetsCodesOnlyWithProof(t *testing.T) {
	const refused = string(ledger.CodeExists)
	w := newImportWorld(t)

	for _, c := range []struct {
		wallet, walletBy string
		askedBy          []string // as the activity log has it
		then             string
		retry, another   string
	}{
		{"own-wallet", "shop", nil, "", "the same code", "a new code"},
		{"own-code", "ops", []string{"shop"}, "", "the same code", refused},
		{"foreign", "ops", []string{"ops"}, "", refused, refused},
		{"two-askers", "ops", []string{"shop", "ops"}, "", refused, refused},
		{"no-record", "", nil, "", refused, refused},
		{"revoked", "shop", []string{"shop"}, "revoke", refused, refused},
		{"replaced", "shop", []string{"shop"}, "replace", refused, refused},
	} {
		ctx, id := t.Context(), budgetID(c.wallet)
		logCall := func(actor string) {
			w.check(w.Reports().Record(ctx, &report.Activity{
				Tenant: id.Tenant, Time: w.Now(), ID: actor, Actor: actor, Action: "CouponService/CreateCode",
				Subject: fmt.Sprintf(`{"budget":%q}`, id), Outcome: report.Succeeded,
			}))
		}

		w.Must(ledger.Command{Op: ledger.OpCreate, Kind: ledger.KindWallet, Budget: id, Currency: "BRL", By: ledger.Caller{Person: c.walletBy}})
		for _, actor := range c.askedBy {
			logCall(actor)
		}
		old, _, err := w.Coupons.Create(ctx, coupon.Request{Budget: id, Key: "sale"})
		w.check(err)

		w.Clock.Advance(time.Second)
		logCall("shop") // a later call proves nothing
		w.Clock.Advance(time.Second)
		switch c.then {
		case "revoke":
			_, _, err = w.Coupons.Revoke(ctx, id.Tenant, old.ID, "stolen")
		case "replace":
			_, err = w.ReplaceCard(ctx, store.CardRequest{Wallet: id, Key: "lost"}, "")
		}
		w.check(err)

		ask := func(key string) string {
			v, replayed, err := w.Coupons.Create(ctx, coupon.Request{Budget: id, Kind: coupon.GiftCard, Key: key, Creator: "shop"})
			switch {
			case err != nil:
				return string(storetest.WantCode(t, ledger.CodeExists, err).Code)
			case replayed && v.Text == old.Text:
				return "the same code"
			default:
				return "a new code"
			}
		}
		if got := ask("sale"); got != c.retry {
			t.Errorf("%s: the retry gets %s, want %s", c.wallet, got, c.retry)
		}
		if got := ask("another"); got != c.another {
			t.Errorf("%s: another key gets %s, want %s", c.wallet, got, c.another)
		}
	}
	w.Audit()
}
