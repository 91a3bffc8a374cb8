package console_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// holdWithCode holds a cart of 10.00.
func (o *office) holdWithCode(order, code string) {
	o.Helper()
	o.do("operator", fmt.Sprintf(`ReservationService/HoldCart {"order_id":%q,"currency":"BRL","codes":[%q],"lines":[{"line_id":"l","price_minor":1000}]}`, order, code))
}

func TestCampaignIsUsedUpWithItsLastCode(t *testing.T) {
	t.Parallel()
	for _, n := range []int{2, 40} { // the server reads 32 codes, and counts the others
		o := newTimedOffice(t)
		o.launch("FLYER", 1000_00, "", "")
		o.do("operator", fmt.Sprintf(`CouponService/GenerateCodes {"budget":"FLYER","batch_id":"flyers","count":%d}`, n))
		(&planter{world: o.world}).runBatches()

		api := o.client(o.at, "operator")
		want := func(state cofferv1.Availability, label string) {
			t.Helper()
			o.pass(t, 2*time.Second, "marketing").open("budget?id=FLYER").part("<h1>", "</div>").has(t, ">"+label+"<")
			res, err := api.GetBudget(t.Context(), "FLYER")
			if got := res.GetBudget().GetAvailability(); err != nil || got != state {
				t.Errorf("with %d codes, the campaign is %s (%v), want %s", n, got, err, state)
			}
		}

		res, err := api.ListCodes(t.Context(), &cofferv1.ListCodesRequest{Budget: "FLYER"})
		o.must(nil, err)
		for i, c := range res.GetCoupons() {
			if i == n-1 {
				want(cofferv1.Availability_AVAILABILITY_OPEN, "open")
			}
			o.holdWithCode(fmt.Sprint("o-", i), c.GetCode())
		}
		want(cofferv1.Availability_AVAILABILITY_USED, "used up")

		b := o.browserOf(t, "marketing")
		b.open("budget?id=FLYER").has(t, "All its codes are used")
		b.open("fund?id=FLYER").has(t, "until you add codes")

		o.do("operator", `CouponService/CreateCode {"budget":"FLYER","code":"AGAIN"}`)
		want(cofferv1.Availability_AVAILABILITY_OPEN, "open")
	}
}

func TestEndedCampaignStaysEnded(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	o.launch("SALE", 100_00, "", fmt.Sprintf(`,"end_time":%q`, o.Clock.Now().Add(time.Hour).Format(time.RFC3339)))
	o.do("operator", `CouponService/CreateCode {"budget":"SALE","code":"SAVE"}`, `BudgetService/FreezeBudget {"budget":"SALE","idempotency_key":"f"}`)

	b := o.pass(t, 2*time.Hour, "operator")
	p := b.fill(b.open("unfreeze?id=SALE"), "reason", "checked")
	p.has(t, "The campaign is no longer frozen.", ">ended<", "Its end has passed")
	p.omits(t, "open again")

	const download = "download?budget=SALE&list=codes"
	b.open("codes?id=SALE").has(t, download)
	file := o.browserOf(t, "marketing").open(download)
	file.has(t, "SAVE,SALE,", ",ended,")
	file.omits(t, "ACTIVE", "active")
}

func TestAddingACodeThatExistsSaysSo(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	o.launch("SALE", 100_00, "", "")

	b := o.browserOf(t, "marketing")
	add := func(values ...string) *page { return b.fill(b.open("add-codes?id=SALE"), values...) }
	add("code", "SAVE").has(t, "The codes were added.")
	add("code", "SAVE").has(t, "already has this code, so nothing was added")
	add("code", "SAVE", "codes", "2").has(t, "The single-use codes were added. The campaign already has the shared code.")
}

func TestHeldGiftCardHasPaidNothing(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	o.do("operator", `CreditService/SellGiftCard {"wallet":"card","idempotency_key":"k","amount_minor":2000,"currency":"BRL","code":"PRINTED-CARD-K7P2"}`)
	o.holdWithCode("unpaid", "PRINTED-CARD-K7P2")

	for _, wait := range []time.Duration{time.Second, 2 * day} {
		p := o.pass(t, wait, "support").open("order?id=unpaid")
		p.has(t, "Gift card")
		p.omits(t, "by gift card")
	}
}

func TestRefundOfAChargeIsNoFailure(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	o.do("operator",
		`CreditService/CreateWallet {"wallet":"acme","currency":"CREDIT"}`,
		`CreditService/Grant {"wallet":"acme","currency":"CREDIT","amount_minor":500,"idempotency_key":"g"}`,
		`CreditService/Charge {"job_id":"j-1","wallet":"acme","currency":"CREDIT","amount_minor":409}`,
		`CreditService/Refund {"job_id":"j-1","wallet":"acme"}`)

	p := o.browserOf(t, "support").open("order?id=j-1")
	p.has(t, "Refunded 409")
	p.omits(t, "Failed")
}

func TestRetryOnAPausedSinkDeliversNothing(t *testing.T) {
	t.Parallel()
	broker := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(broker.Close)

	o := newTimedOffice(t)
	o.do("operator",
		fmt.Sprintf(`SinkService/CreateSink {"name":"bus","config":{"kafka":{"brokers":[%q],"topic":"t","plaintext":true}}}`, broker.Listener.Addr()),
		`SinkService/PauseSink {"name":"bus","reason":"maintenance"}`)
	o.Tamper(func(tx kv.Tx) {
		parked := &schema.ParkedKey{Key: "k", Since: o.Clock.Now(), Events: 1}
		tx.Set(o.Keys.ParkedKeyRow(schema.SinkID{Tenant: tenant, Name: "bus"}, 0, "k"), schema.EncodeParkedKey(parked))
	})

	b := o.browserOf(t, "operator")
	b.fill(b.open("retry?sink=bus&id=k")).has(t, "The sink is paused, so nothing is delivered yet.")

	o.do("operator", `SinkService/ResumeSink {"name":"bus"}`)
	b.fill(b.open("retry?sink=bus&id=k")).has(t, "The events are being redelivered.")
}

// askForRepair returns the escaped ID of a case, and the ID of the request to repair it.
func (s *till) askForRepair(t *testing.T) (id, request string) {
	s.key(s.at, &cofferv1.CreateKeyRequest{Name: "finance", Roles: []string{"finance"}})
	s.holdPriced(1, 8000)
	form := s.comparePriced(cofferv1.OrderState_ORDER_STATE_PAID, 3000)

	b := s.as(t, "finance")
	asked := b.fill(b.preview(b.open(form), "revision", "1"))
	return strings.TrimPrefix(form, "repair-case?id="), asked.url.Query().Get("id")
}

func TestCaseShowsItsRejectedRequest(t *testing.T) {
	t.Parallel()
	s, support := openTill(t)
	id, request := s.askForRepair(t)
	support.open("case?id="+id).omits(t, "was rejected")

	approver := s.as(t, "approver")
	approver.fill(approver.open("reject?seen=1&id="+request), "reason", "not at the <i>bank")

	p := support.open("case?id=" + id)
	p.has(t, "approval?id="+request, "was rejected by approver: not at the <i>bank")
	if strings.Contains(p.body, "<i>bank") {
		t.Errorf("the reason is HTML:\n%s", p.body)
	}
}

func TestCaseShowsItsRejectedWriteOff(t *testing.T) {
	t.Parallel()
	s := openApprovedTill(t)
	s.missDate()
	b, approver := s.as(t, "operator"), s.as(t, "approver")

	overdue := b.overdueCase()
	request := b.fill(b.open(strings.Replace(overdue, "case", "write-off", 1)), "reason", "bankrupt")
	approver.fill(approver.open("reject?seen=1&"+request.url.RawQuery), "reason", "call them first")
	b.open(overdue).has(t, "was rejected by approver: call them first")
}

func TestClosingACaseEndsItsRequest(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	id, request := s.askForRepair(t)

	b := s.as(t, "operator")
	form := b.open("close-case?id=" + id)
	form.has(t, "also ends the request to repair it")
	b.fill(form, "reason", "a test order").omits(t, "Waiting for approval")

	b.open("approval?id="+request).has(t, ">rejected<", "its case was closed without a repair")
	b.open("cases?order=priced").omits(t, "case?id=APPROVAL_ASKED")
}

func TestClosingACaseNoticesANewRequest(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	s.key(s.at, &cofferv1.CreateKeyRequest{Name: "finance", Roles: []string{"finance"}})
	s.holdPriced(1, 8000)
	repair := s.comparePriced(cofferv1.OrderState_ORDER_STATE_PAID, 3000)

	operator, finance := s.as(t, "operator"), s.as(t, "finance")
	form := operator.open(strings.Replace(repair, "repair-case", "close-case", 1))
	finance.fill(finance.preview(finance.open(repair), "revision", "1"))

	operator.fill(form, "reason", "a test order").has(t, "out of date", "also ends the request to repair it")
}

func TestRequestForFundsShowsItsCampaign(t *testing.T) {
	t.Parallel()
	o := newTimedOffice(t)
	o.requireApproval(ledger.OpFund)

	b := o.browserOf(t, "marketing")
	preview := b.open("create-campaign?id=NEW&offer=percent&via=none&percent=10&currency=BRL&amount=900&uses=500&from=2031-06-01T09:00&until=2031-07-01T09:00")
	request := b.fill(preview).url.RawQuery

	approver := o.browserOf(t, "operator")
	shown := approver.open("approval?" + request)
	shown.has(t, `href="budget?id=NEW"`)

	terms := preview.text().part("Starts", "Ends").body
	for _, p := range []*page{preview, shown, approver.open("approve?seen=1&" + request)} {
		p.text().has(t, "Limits 500 uses in total", "Starts"+terms+"Ends")
		p.text().omits(t, "Starts now", "Ends never")
	}
}
