package console_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Everything personal about Ana contains the marker. No order has her street.
const (
	marker     = "zq9x"
	ana        = "ana-" + marker
	anasMail   = "ana." + marker + "@example.com"
	anasStreet = "lost in " + marker + " road"
)

func anasAttributes() map[string]string { return map[string]string{"customer": ana, "email": anasMail} }

func (w *world) eraseAna() *schema.Erasure {
	w.Helper()
	w.catchUp()
	w.must(w.Privacy.Erase(context.Background(), tenant, "T-1", ledger.Attribute{Value: ana}, true))
	w.Clock.Advance(time.Minute)
	w.must(w.Privacy.Advance(context.Background()))

	erasure, err := w.Privacy.Erasure(context.Background(), tenant, "T-1")
	w.must(nil, err)
	if erasure.Ended.IsZero() {
		w.Fatalf("the erasure waits for %q", erasure.Waiting)
	}
	return erasure
}

func (w *world) expectNoMarker() {
	w.Helper()
	for _, row := range w.Rows(schema.Key(w.Keys.Prefix).All()) {
		if bytes.Contains(bytes.ToLower(slices.Concat(row.Key, row.Value)), []byte(marker)) {
			w.Errorf("the marker is still in the row %q: %q", row.Key, row.Value)
		}
	}
}

// desk is a console with a client of its node.
type desk struct {
	*world
	b   *browser
	api *client.Client
}

func newDesk(t *testing.T) desk { return deskOf(t, storetest.New(t)) }

// oldDesk has a store in which format 4 has given Ana a goodwill credit of 10.00, with the reason "first".
func oldDesk(t *testing.T) desk {
	return deskOf(t, storetest.OpenSaved(t, "testdata/goodwill-format-4.gz"))
}

func deskOf(t *testing.T, st *storetest.Store) desk {
	w := &world{Store: st}
	b := newBrowser(t, serve(t, w.node(t)))
	return desk{w, b, w.client(b.at, "")}
}

func (d desk) giveGoodwill(customer, reason string, more ...string) *cofferv1.Wallet {
	d.Helper()
	values := append([]string{"amount", "10", "currency", "BRL", "reason", reason}, more...)
	d.b.fill(d.b.open("goodwill?id="+customer), values...).has(d.b.T, "The goodwill credit was given.")
	return d.wallet(customer)
}

func (d desk) wallet(name string) *cofferv1.Wallet {
	d.Helper()
	wallet, err := d.api.GetWallet(context.Background(), &cofferv1.GetWalletRequest{Wallet: name})
	d.must(nil, err)
	return wallet.GetWallet()
}

// events returns all events as a sink receives them.
func (d desk) events() (all string) {
	for partition := range uint64(schema.Partitions) {
		page, err := d.Outbox.ReadEvents(context.Background(), event.Position{Partition: partition}, &event.Filter{Tenant: tenant}, 64)
		d.must(nil, err)
		for _, e := range page.Events {
			sent, _ := json.Marshal(e)
			d.must(event.Parse(sent))
			all += string(sent)
		}
	}
	return all
}

// expectReason requires a text wherever the reasons of Ana's refund and goodwill are shown.
func (d desk) expectReason(wallet, want string) {
	d.Helper()
	explained, err := d.api.ExplainOrder(context.Background(), "o-1", "")
	d.must(nil, err)
	shown := map[string]string{"events": d.events(), "ExplainOrder": fmt.Sprint(explained), "GetWallet": fmt.Sprint(d.wallet(wallet))}
	for _, path := range []string{"order?id=o-1", "wallet?id=" + wallet, "entries?id=" + wallet} {
		shown[path] = d.b.open(path).body
	}

	d.Clock.Advance(time.Minute)
	for _, name := range []string{"ENTRIES", "STATEMENTS", "WALLETS", "SPENDING"} {
		var file strings.Builder
		dataset := cofferv1.ExportDataset(cofferv1.ExportDataset_value["EXPORT_DATASET_"+name])
		d.must(d.api.Export(context.Background(), &cofferv1.ExportRequest{Dataset: dataset}, &file))
		shown[name] = file.String()
	}

	for place, text := range shown {
		if !strings.Contains(text, want+" (console") {
			d.Errorf("%s does not show %q: %s", place, want, text)
		}
		if strings.Contains(text, schema.ReasonPrefix) {
			d.Errorf("%s shows a reference: %s", place, text)
		}
	}
	for _, step := range explained.GetTimeline() {
		if !strings.Contains(shown["events"], step.GetEntry().GetDigest()) {
			d.Errorf("no event has the digest of %v", step.GetEntry())
		}
	}
}

func TestReasonsAreShownUntilErased(t *testing.T) {
	t.Parallel()
	d, ctx := newDesk(t), t.Context()
	d.Must(storetest.Create("SPRING", 1, ledger.Policy{}))
	d.b.fill(d.b.open("fund?id=SPRING"), "amount", "50", "reason", "for spring")
	d.b.fill(d.b.open("fund?id=SPRING"), "amount", "50", "reason", "for "+anasMail)
	d.must(d.api.Reserve(ctx, &cofferv1.ReserveRequest{
		OrderId: "o-1", BenefitKey: "b", Budget: "SPRING", AmountMinor: 900, Currency: "BRL", Ttl: durationpb.New(time.Hour), Attributes: anasAttributes(),
	}))
	d.must(d.api.Commit(ctx, &cofferv1.CommitRequest{OrderId: "o-1", BenefitKey: "b"}))
	d.b.fill(d.b.open("refund?id=o-1&benefit=b&attempt=1"), "amount", "1", "reason", anasStreet)

	wallet := d.giveGoodwill(ana, anasStreet).GetWallet()
	d.giveGoodwill("bob", "late again")
	d.must(d.api.Charge(ctx, &cofferv1.ChargeRequest{JobId: "j", Wallet: wallet, AmountMinor: new(int64(1)), Currency: "BRL"}))
	voidByShownName := func(key string) {
		grant := d.wallet(wallet).GetGrants()[0].GetGrant()
		d.must(d.api.VoidGrant(ctx, &cofferv1.VoidGrantRequest{Wallet: wallet, Grant: grant, AmountMinor: new(int64(1)), IdempotencyKey: key}))
	}
	voidByShownName("before")
	d.b.fill(d.b.open("move-credits?id="+wallet), "into", "bob", "amount", "1", "reason", anasStreet).has(t, "The credits were transferred.")
	d.expectReason(wallet, anasStreet)
	d.b.open("customer?id="+ana).has(t, wallet+`">Goodwill credit<`)

	d.eraseAna()
	d.expectNoMarker()
	voidByShownName("after")
	d.expectReason(wallet, "erased")
	d.b.open("wallet?id=bob").has(t, "late again (console)")
	d.b.open("entries?id=SPRING").has(t, "for spring (console)")
}

func TestGoodwillFindsItsWallet(t *testing.T) {
	t.Parallel()
	d := oldDesk(t)
	d.giveGoodwill("bob", "first")
	random := d.giveGoodwill("eve", "first", "naming", "Random").GetWallet()
	if random == "eve" {
		t.Error("the random name is the customer's ID")
	}

	for customer, name := range map[string]string{ana: ana, "bob": "bob", "eve": random} {
		d.giveGoodwill(customer, "second")
		wallet := d.wallet(name)
		if wallet.GetWallet() != name {
			t.Errorf("%s has the wallet %s, want %s", customer, wallet.GetWallet(), name)
		}
		if wallet.GetBalanceMinor() != 2000 {
			t.Errorf("%s has %d, want 2000", customer, wallet.GetBalanceMinor())
		}
	}

	if got, want := d.eraseAna().Remaining[0], "the name of a wallet, which is the customer's ID"; got != want {
		t.Errorf("the erasure lists %q, want %q", got, want)
	}
}

// Neither a new store format nor an erasure makes a form take effect again.
func TestFormWithReasonTakesEffectOnce(t *testing.T) {
	t.Parallel()
	d := deskOf(t, storetest.NewAtFormat(t, schema.OldestFormat))
	d.must(d.api.CreateWallet(t.Context(), &cofferv1.CreateWalletRequest{Wallet: "w", Currency: "BRL"}))

	before := d.b.open("grant?id=w&amount=1&reason=sorry")
	d.b.fill(before)
	d.RaiseFormat()
	d.b.fill(before)

	after := d.b.open("grant?id=w&amount=2&reason=" + ana)
	d.b.fill(after)
	d.eraseAna()
	d.b.fill(after)

	d.expectNoMarker()
	if got := d.wallet("w").GetBalanceMinor(); got != 300 {
		t.Errorf("the wallet has %d, want 300", got)
	}
}

func TestErasureWaitsForGoodwillThatAwaitsApproval(t *testing.T) {
	t.Parallel()
	d, ctx := newDesk(t), t.Context()
	wallet, err := d.Privacy.AssignWallet(ctx, tenant, ana)
	d.must(nil, err)
	d.must(d.api.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: wallet, Currency: "BRL"}))

	staff := ledger.Caller{Person: "bo"}
	d.must(d.Approvals.SetPolicy(ctx, approval.Policy{Tenant: tenant, Rules: []approval.Rule{{Op: ledger.OpFund}}}, staff))
	grant := storetest.OnBudget(ledger.OpFund, wallet, "goodwill", 500)
	grant.By = staff
	d.Do(grant)

	d.catchUp()
	d.must(d.Privacy.Erase(ctx, tenant, "T-1", ledger.Attribute{Value: ana}, false))
	d.Clock.Advance(time.Minute)
	d.must(d.Privacy.Advance(ctx))

	erasure, err := d.Privacy.Erasure(ctx, tenant, "T-1")
	d.must(nil, err)
	if got, want := fmt.Sprint(erasure.Waiting), approval.IDOf(&grant); !strings.Contains(got, want) {
		t.Errorf("the erasure waits for %s, want the request %s", got, want)
	}
}

func TestErasureListsOldDataOnlyInOldStores(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		open func(*testing.T) desk
		want bool
	}{
		"new":      {open: newDesk},
		"migrated": {open: oldDesk, want: true},
	} {
		remaining := strings.Join(c.open(t).eraseAna().Remaining, "\n")
		for _, old := range []string{"before release 0.4.0", "before release 0.5.0"} {
			if got := strings.Contains(remaining, old); got != c.want {
				t.Errorf("the %s store lists %q: %t, want %t", name, old, got, c.want)
			}
		}
	}
}
