package simulation

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
)

// Steps of a story about order "o", whose coupon is edited from 1000 to 1500.
var editSteps = map[string]func(*agent){
	"hold":       func(a *agent) { a.reviseCoupon(1000, longHold) },
	"edit":       func(a *agent) { a.reviseCoupon(1500, longHold) },
	"edit-short": func(a *agent) { a.reviseCoupon(1500, shortHold) },
	"edit-more":  func(a *agent) { a.reviseCoupon(1700, shortHold) },
	"wait":       func(a *agent) { a.quiesce(time.Minute) },
	"commit":     func(a *agent) { must(a, (*api).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: "o"}) },
	"release":    func(a *agent) { must(a, (*api).ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: "o"}) },
	"start":      (*agent).startPaymentP,
	"paid":       (*agent).reportPaymentP,
	"fact":       func(a *agent) { a.hear(cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, "f") },
	"fact-2":     func(a *agent) { a.hear(cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, "g") },
	"fact-again": func(a *agent) {
		must(a, submitFact, &cofferv1.NewFact{Source: "other", EventId: "e", Kind: cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, OrderId: "o", ReferenceId: "f"})
	},
	"commit-p": func(a *agent) {
		must(a, (*api).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: "o", PaymentId: "p"})
	},
	"fact-1000": func(a *agent) {
		a.hear(cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, "f", &cofferv1.FactLine{BenefitKey: "coupon", AmountMinor: new(int64(1000))})
	},
}

func (a *agent) reviseCoupon(amount int64, ttl time.Duration) {
	known, _ := send(a, (*api).GetOrder, &cofferv1.GetOrderRequest{OrderId: "o"}, ledger.ReservationNotFound)
	must(a, (*api).HoldOrder, &cofferv1.HoldOrderRequest{
		OrderId: "o", Revision: known.GetLastRevision() + 1, Currency: currency, Ttl: durationpb.New(ttl),
		Benefits: []*cofferv1.CartBenefit{{BenefitKey: "coupon", Budget: couponBudget, AmountMinor: amount}},
	})
}

func (a *agent) startPaymentP() {
	must(a, (*api).StartPayment, &cofferv1.StartPaymentRequest{PaymentId: "p", OrderId: "o", AmountMinor: 9000, Currency: currency, Channel: channelName})
}

func (a *agent) reportPaymentP() {
	must(a, (*api).ReportPayment, &cofferv1.ReportPaymentRequest{PaymentId: "p", Result: succeeded})
}

func (a *agent) runEditSteps(story string) {
	for step := range strings.FieldsSeq(story) {
		editSteps[step](a)
		a.sleep(time.Second)
	}
}

func TestEditIsSpentOnlyByItsOwnPayment(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for story, want := range map[string]struct {
		spent int64
		cases int
	}{
		"hold start paid edit":                             {1000, 0},
		"hold start paid edit release":                     {1000, 0},
		"hold start paid edit-short wait":                  {1000, 0},
		"hold start commit edit paid":                      {1000, 0},
		"hold start commit edit release paid":              {1000, 0},
		"hold commit edit release start paid":              {1000, 0},
		"hold commit edit start paid":                      {1500, 0},
		"hold commit edit start release paid":              {1500, 0},
		"hold commit edit start hold paid":                 {1500, 0},
		"hold commit edit-short start edit-more wait paid": {1500, 0},
		"hold commit fact edit release":                    {1000, 0},
		"hold commit edit release fact":                    {1000, 0},
		"hold commit edit fact-1000":                       {1000, 0},
		"hold commit edit fact":                            {1000, 0},
		"hold commit edit-short wait fact":                 {1000, 0},
		"hold commit fact edit fact-again":                 {1000, 0},
		"hold commit edit fact fact-2":                     {1500, 0},
		"hold commit-p edit fact":                          {1500, 0},
		"hold fact edit fact-2":                            {1500, 0},
	} {
		t.Run(story, func(t *testing.T) {
			script(t, cofferv1.LateCommit_LATE_COMMIT_RECLAIM, func(a *agent) {
				a.runEditSteps(story)
				a.expect(want.spent, want.cases)
			})
		})
	}
}

func TestRepairReleasesAnEditThatBlocksARefund(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_RECLAIM, func(a *agent) {
		a.runEditSteps("hold fact edit")
		a.hear(cofferv1.FactKind_FACT_KIND_REFUND_SUCCEEDED, "r", &cofferv1.FactLine{BenefitKey: "coupon", AmountMinor: new(int64(300))})
		a.expect(1000, 1)
		a.remedyAll()
		a.expect(700, 0)
	})
}
