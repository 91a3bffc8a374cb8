package blackbox

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/blobstore"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/shard/executors"
)

// Every personal value of the customer Ana contains the marker. She shares her device and her store with Bob.
const (
	marker   = "zq9x"
	ana      = "ana-" + marker
	anasMail = "Ana." + marker + "@Example.com"
	anasCard = "CARD-7K2M-9QXD-4HTP"
)

func anasAttributes() map[string]string {
	return map[string]string{"customer": ana, "email": anasMail, "address": "ip-" + marker, "device": "d-1", "store": "rio"}
}

// shopOfAna is a shop in which Ana has used every feature.
type shopOfAna struct {
	release
	options    store.Options
	archiveDir string
	archive    *blobstore.Files
	flushCalls func(context.Context)
}

func newShopOfAna(t *testing.T) shopOfAna {
	t.Helper()
	w := shopOfAna{archiveDir: t.TempDir()}
	w.archive, _ = blobstore.New(w.archiveDir, nil)
	w.options = store.Options{Archive: w.archive, KeepAttributes: []string{"store"}}
	base := storetest.New(t)
	st := base.OpenPeer(base.Engine, w.options)
	chain, err := executors.New(executors.DefaultConfig(), st.Store, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = chain.Shard.Drain(context.Background()) })
	w.flushCalls = chain.Record.Flush
	w.world = newWorld(t, st, func(d *server.Deps) { d.Executor = chain.Clients })
	w.client = w.client.ForTenant("t1")
	exception := func(name, value string, most int64) []*cofferv1.LimitException {
		return []*cofferv1.LimitException{{Attributes: map[string]string{name: value}, Max: new(most)}}
	}
	w.limited("SPRING", 2,
		&cofferv1.Limit{Limit: "each", By: []string{"customer"}, Max: new(int64(10)), Exceptions: exception("customer", ana, 20)},
		&cofferv1.Limit{Limit: "device", By: []string{"device"}, Max: new(int64(10)), Exceptions: exception("device", "d-1", 30)},
		&cofferv1.Limit{Limit: "all", Max: new(int64(100))},
		&cofferv1.Limit{
			Limit: "mail", By: []string{"email", "store"}, Currency: "BRL", Max: new(int64(5000)), Fold: true, SkipMissing: true,
			Per: cofferv1.LimitPeriod_LIMIT_PERIOD_DAY,
		})
	w.followIndex()
	w.spend(anasReserve("old", 100))
	w.spend(reserveFor("SPRING", "bobs", 100, "customer", "bob", "device", "d-1", "store", "rio"))
	w.followIndex()
	w.store.Clock.Advance(72 * time.Hour)
	return w
}

func (w shopOfAna) followIndex() {
	for more := true; more; {
		var err error
		_, more, err = w.store.Lists.Follow(w.Context())
		w.must(nil, err)
	}
}

func anasReserve(order string, amount int64) *cofferv1.ReserveRequest {
	r := reserve("SPRING", order, amount)
	r.Attributes = anasAttributes()
	return r
}

func anasCart(order string, revision uint64, discount int64) *cofferv1.HoldOrderRequest {
	r := cartWithCodes(revision, codeBenefit("coupon", "SAVE20", discount), cardBenefit("card", anasCard, 500))
	r.OrderId, r.Attributes = order, anasAttributes()
	return r
}

func anasCharge() *cofferv1.ChargeRequest {
	r := charge("job", 30)
	r.Attributes = map[string]string{"customer": ana, "kind": "cpu"}
	return r
}

func (w shopOfAna) plantOrders() {
	ctx := w.Context()
	w.spend(anasReserve("paid", 200))
	w.refused(lastError(w.client.Reserve(ctx, anasReserve("refused", 9000))), ledger.LimitReachedCode)
	w.createWallet(nil)
	w.give("invoice", 30, 1000*time.Hour, 1)
	w.ok(w.client.Charge(ctx, anasCharge()))

	w.offerCode(&cofferv1.CreateCodeRequest{Budget: "SPRING", Code: "SAVE20", Terms: &cofferv1.CodeTerms{UsesPerCustomer: 5}})
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.issueCard("card", 500, nil), Code: anasCard, Customer: ana})
	refusedCart := anasCart("refused-cart", 1, 9000)
	refusedCart.Attributes["email"] = "typo." + marker + "@example.com" // which no accepted order has
	w.refused(lastError(w.client.HoldOrder(ctx, refusedCart)), ledger.LimitReachedCode)
	first := anasCart("cart", 1, 100)
	first.Attributes["session"] = "former-" + marker
	w.must(w.client.HoldOrder(ctx, first))
	w.followIndex() // and the index lags behind all that follows
	w.must(w.client.HoldOrder(ctx, anasCart("cart", 2, 300)))
	w.pay("p-1", "cart")
	w.must(w.client.ReportPayment(ctx, &cofferv1.ReportPaymentRequest{
		PaymentId: "p-1", Result: succeeded, Message: "receipt sent to " + anasMail,
	}))

	// A refund cannot be undone, because another order has used up the limit.
	w.must(w.client.RefundOrder(ctx, &cofferv1.RefundOrderRequest{
		OrderId: "cart", RefundId: "r-0", AmountsMinor: map[string]int64{"coupon": 100},
	}))
	w.spend(anasReserve("rest", 4600))
	w.submit(says(cofferv1.FactKind_FACT_KIND_REFUND_CANCELLED, "cart", "r-0"))

	unfit := says(paid, "paid", "p-0")
	w.submit(unfit)
	w.must(w.client.ResolveFact(ctx, unfit.GetSource(), unfit.GetEventId(), "confirmed by "+anasMail))
}

func (w shopOfAna) plantTheRest() {
	ctx := w.Context()
	campaign(w.release).generate("stock", "", 2, &cofferv1.CodeTerms{})
	w.must(w.client.ClaimCode(ctx, &cofferv1.ClaimCodeRequest{
		Budget: "SPRING", Customer: ana, IdempotencyKey: "claim-" + marker,
		Eligibility: &cofferv1.Eligibility{Inputs: "born in " + marker},
	}))
	w.must(w.client.CheckCode(ctx, &cofferv1.CheckCodeRequest{Code: "TYPO", Attributes: anasAttributes()}))
	w.must(w.client.CreateLimit(ctx, &cofferv1.Limit{Limit: "gone", By: []string{"email"}, Max: new(int64(1))}))
	w.must(w.client.ImportRecords(ctx, &cofferv1.ImportRecordsRequest{Records: []*cofferv1.ImportRecord{{
		Record: &cofferv1.ImportRecord_Usage{Usage: &cofferv1.UsageRecord{
			UsageId: "before", Code: "SAVE20", Limits: []string{"each", "gone"}, Attributes: anasAttributes(),
		}},
	}}}))
	w.must(nil, w.client.DeleteLimit(ctx, "gone"))
	w.plantIndirectLinks()

	w.must(w.client.StartSaga(ctx, &cofferv1.StartSagaRequest{
		SagaId: "g", Input: map[string]string{"who": ana},
		Definition: `{"name":"ship","steps":[{"name":"ship","queue":"ship",
			"with":{"to":"${input.who}","street":"` + marker + ` road"}}]}`,
	}))
	w.becomes("g", func(s *cofferv1.Saga) bool {
		leased, _ := w.client.Lease(ctx, &cofferv1.LeaseRequest{Queue: "ship", Worker: "w"})
		for _, j := range leased {
			w.must(w.client.Complete(ctx, &cofferv1.CompleteRequest{Queue: "ship", JobId: j.GetJobId(), LeaseToken: j.GetLeaseToken()}))
		}
		return s.GetState() == completed
	})

	w.must(nil, w.store.Reports().Record(ctx, &report.Activity{
		Tenant: "t1", Time: w.store.Now(), ID: "a", Actor: "ops", Action: "CouponService/RevokeCode",
		Subject: `{"reason":"asked by ` + anasMail + `."}`, Outcome: report.Succeeded,
	}))
	oneMore := &cofferv1.LimitException{Attributes: map[string]string{"customer": ana}, Max: new(int64(6))}
	update := &cofferv1.UpdateCodeRequest{Code: "SAVE20", Exceptions: []*cofferv1.LimitException{oneMore}}
	w.must(w.client.UpdateCode(ctx, update))
	rules := approval.Policy{Tenant: "t1", Rules: []approval.Rule{{Op: ledger.OpLimit, Valid: time.Hour}}}
	w.must(w.store.Approvals.SetPolicy(ctx, rules, ledger.Caller{Person: "ops"}))
	*oneMore.Max++
	w.refused(lastError(w.client.UpdateCode(ctx, update)), ledger.ApprovalRequired)
	raise := &cofferv1.UpdateLimitRequest{Limit: "each", Max: new(int64(11))}
	w.refused(lastError(w.client.UpdateLimit(ctx, raise)), ledger.ApprovalRequired)
	w.store.Set(w.store.Keys.Skip(schema.SinkID{Tenant: "t1", Name: "crm"}, event.Position{}),
		schema.EncodeSkip(&schema.SkippedEvent{Reason: "the CRM has no " + anasMail}))
	w.pass(25 * time.Hour) // the request expires, and the undo of the refund becomes a case
	w.flushCalls(ctx)
}

// plantIndirectLinks leaves data that has none of the attributes of Ana's orders.
func (w shopOfAna) plantIndirectLinks() {
	ctx := w.Context()
	w.must(w.client.CreateLimit(ctx, &cofferv1.Limit{Limit: "contact", By: []string{"contact"}, Max: new(int64(5))}))
	w.must(w.client.CreateLimit(ctx, &cofferv1.Limit{Limit: "till", By: []string{"till"}, Max: new(int64(5))}))
	for customer, contact := range map[string]string{ana: "former." + marker + "@example.com", "bob": "bob@example.com"} {
		w.must(w.client.ImportRecords(ctx, &cofferv1.ImportRecordsRequest{Records: []*cofferv1.ImportRecord{{
			Record: &cofferv1.ImportRecord_Usage{Usage: &cofferv1.UsageRecord{
				UsageId: "use-" + customer[:1], Code: "SAVE20", Limits: []string{"contact", "till"},
				Attributes: map[string]string{"customer": customer, "contact": contact, "till": "t-1"},
			}},
		}}}))
	}

	w.must(w.client.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "w-9", Currency: "BRL"}))
	w.must(w.client.RedeemCode(ctx, &cofferv1.RedeemCodeRequest{
		Wallet: "w-9", Code: "SAVE20", AmountMinor: 7, Currency: "BRL", IdempotencyKey: "redeemed",
		Attributes: map[string]string{"customer": ana, "device": "d-1"},
	}))
	w.must(w.client.Charge(ctx, &cofferv1.ChargeRequest{JobId: "all-of-w-9", Wallet: "w-9", AmountMinor: new(int64(7)), Currency: "BRL"}))
	w.must(nil, w.store.Privacy.KeepReason(ctx, &schema.Reason{Tenant: "t1", ID: "redeemed", Text: "lives in " + marker + " road", Budgets: []string{"w-9"}}))

	w.must(w.client.SellGiftCard(ctx, &cofferv1.SellGiftCardRequest{Wallet: "sold", IdempotencyKey: "sold", AmountMinor: 3, Currency: "BRL", Customer: ana}))
	w.must(w.client.Charge(ctx, &cofferv1.ChargeRequest{JobId: "all-of-sold", Wallet: "sold", AmountMinor: new(int64(3)), Currency: "BRL"}))
}

// placesWith returns the tables, exports and archive files that contain a text, whatever its case.
func (w shopOfAna) placesWith(text string) []string {
	w.Helper()
	places := map[string]bool{}
	search := func(place string, content ...[]byte) {
		if bytes.Contains(bytes.ToLower(slices.Concat(content...)), []byte(text)) {
			places[place] = true
		}
	}
	for _, row := range w.store.Rows(schema.Key(w.store.Keys.Prefix).All()) {
		search(string(w.store.Keys.Relative(row.Key)[1]), row.Key, row.Value)
	}
	w.store.Clock.Advance(time.Minute)
	untilNow := &cofferv1.ReportScope{PeriodEnd: "2999-12"} // postings need an end
	for dataset := range cofferv1.ExportDataset_name {
		var file bytes.Buffer
		if dataset != 0 {
			w.must(w.client.Export(w.Context(), &cofferv1.ExportRequest{Dataset: cofferv1.ExportDataset(dataset), Scope: untilNow}, &file))
		}
		search("exports", file.Bytes())
	}
	paths, _ := filepath.Glob(filepath.Join(w.archiveDir, "*", "*", "*"))
	for _, path := range paths {
		lines, err := parquet.ReadFile[any](path) // decompresses every column
		w.must(nil, err)
		search(filepath.Ext(path), fmt.Appendf(nil, "%s", lines))
	}
	return slices.Sorted(maps.Keys(places))
}

// books returns what an erasure must leave alone, after checking the store and the archive.
func (w shopOfAna) books() string {
	w.Helper()
	ctx := w.Context()
	w.audit()
	month, err := w.client.GetReport(ctx, &cofferv1.GetReportRequest{Scope: &cofferv1.ReportScope{}})
	w.must(nil, err)
	all := []any{month.GetBudgets(), month.GetLiabilities(), w.left("all", nil), w.left("device", anasAttributes())}
	for _, budget := range []string{"SPRING", "card", "acme"} {
		chain, err := w.client.VerifyChain(ctx, budget)
		if err != nil || !chain.GetOk() {
			w.Errorf("the ledger of %s: %v, %v", budget, chain, err)
		}
		all = append(all, w.balances(budget), chain.GetBuckets())
	}
	checked, err := w.archive.CheckAll(ctx, func(string) {})
	w.must(nil, err)
	for _, file := range checked {
		w.must(nil, file.Fault)
		all = append(all, file.Digest)
	}
	return regexp.MustCompile(`cutoff_time:\s*{.*?}`).ReplaceAllString(fmt.Sprint(all...), "")
}

func (w shopOfAna) expectAttributes(order, want string) {
	w.Helper()
	attempts, err := w.client.GetReservation(w.Context(), order, "coupon:A")
	w.must(nil, err)
	if got := fmt.Sprint(attempts[0].GetAttributes()); got != "map["+want+"]" {
		w.Errorf("order %s has the attributes %s, want %s", order, got, want)
	}
}
