package simulation

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"

	"github.com/coffer-ledger/coffer/internal/long"
)

// Steps of a story about order "o", whose coupon is edited from 1000 to 1500. The cart and the edit each have cartDue.
var editSteps = map[string]func(*agent){
	"hold":       func(a *agent) { a.holdCoupon(longHold) },
	"edit":       func(a *agent) { a.editCoupon(1500, longHold) },
	"edit-short": func(a *agent) { a.editCoupon(1500, shortHold) },
	"edit-more":  func(a *agent) { a.editCoupon(1700, shortHold) },
	"wait":       func(a *agent) { a.quiesce(time.Minute) },
	"commit":     func(a *agent) { must(a, (*api).CommitOrder, commitOfScript("f", 1)) },
	"commit-p":   func(a *agent) { must(a, (*api).CommitOrder, commitOfScript("p", 1)) },
	"release":    func(a *agent) { must(a, (*api).ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: "o"}) },
	"start":      (*agent).startPaymentP,
	"paid":       (*agent).reportPaymentP,
	"fact":       func(a *agent) { a.hearPaid("shop", "f", 1) },
	"fact-again": func(a *agent) { a.hearPaid("other", "f", 1) },
	"fact-2":     func(a *agent) { a.hearPaid("shop", "g", 2) },
}

func (a *agent) lastRevision() uint64 {
	return read(a, (*api).GetOrder, &cofferv1.GetOrderRequest{OrderId: "o"}).GetLastRevision()
}

func (a *agent) editCoupon(amount int64, ttl time.Duration) {
	must(a, (*api).HoldOrder, &cofferv1.HoldOrderRequest{
		OrderId: "o", Revision: a.lastRevision() + 1, Currency: currency, Ttl: durationpb.New(ttl), Lines: goods(amount + 2*cartDue),
		Benefits: []*cofferv1.CartBenefit{benefit("coupon", couponBudget, amount)},
	})
}

// startPaymentP registers the payment "p" for the last revision.
func (a *agent) startPaymentP() {
	must(a, (*api).StartPayment, &cofferv1.StartPaymentRequest{
		PaymentId: "p", OrderId: "o", Revision: a.lastRevision(), AmountMinor: cartDue, Currency: currency, Channel: channelName,
	})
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
		"hold start commit-p edit paid":                    {1000, 0},
		"hold start commit-p edit release paid":            {1000, 0},
		"hold commit edit start paid":                      {1500, 0},
		"hold commit edit start release paid":              {1500, 0},
		"hold commit edit-short start edit-more wait paid": {1500, 0},
		"hold commit fact edit release":                    {1000, 0},
		"hold commit edit release fact":                    {1000, 0},
		"hold commit edit fact":                            {1000, 0},
		"hold commit edit-short wait fact":                 {1000, 0},
		"hold commit fact edit fact-again":                 {1000, 0},
		"hold commit edit fact fact-2":                     {1500, 0},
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
