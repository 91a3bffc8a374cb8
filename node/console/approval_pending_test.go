package console_test

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const waitingNotice = "Waiting for approval:"

func (w *world) requireApproval(op ledger.Op) {
	w.Helper()
	policy := approval.Policy{Tenant: tenant, Rules: []approval.Rule{{Op: op}}}
	w.must(w.Approvals.SetPolicy(context.Background(), policy, ledger.Caller{Person: "ana"}))
}

func TestPendingGoodwillIsVisible(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.requireApproval(ledger.OpFund)
	const customer = "<i>c-9"
	id := "?id=" + url.QueryEscape(customer)

	request := b.fill(b.open("goodwill"+id), "amount", "25", "currency", "BRL", "reason", "late")
	request.text().has(t, "Customer "+customer)
	wantNoMarkup(t, request)

	wallets, err := s.Privacy.AssignedWallets(t.Context(), tenant, customer)
	s.must(nil, err)
	preview := b.preview(b.open("goodwill"+id), "amount", "25", "currency", "BRL", "reason", "late")
	for _, p := range []*page{b.open("customer" + id), b.open("goodwill" + id), preview, b.open("wallet?id=" + wallets[0])} {
		p.text().has(t, waitingNotice+" Give credit", "25.00 BRL, requested by support")
		wantNoMarkup(t, p)
	}
	for _, path := range []string{"customer?id=c-10", "goodwill?id=c-10", "budget?id=AUTUMN"} {
		b.open(path).omits(t, waitingNotice)
	}

	approver := s.as(t, "approver")
	form := approver.open("approve?seen=1&id=" + request.url.Query().Get("id"))
	form.text().has(t, "Customer "+customer)
	wantNoMarkup(t, form)

	approver.fill(form).has(t, "You approved the request.")
	b.open("customer"+id).omits(t, waitingNotice)
}

func TestCampaignShowsPendingFunds(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	s.requireApproval(ledger.OpFund)
	b := s.as(t, "marketing")

	b.fill(b.open("fund?id=AUTUMN"), "amount", "70", "reason", "more").omits(t, "customer?id")
	for _, path := range []string{"budget?id=AUTUMN", "fund?id=AUTUMN"} {
		b.open(path).text().has(t, waitingNotice+" Add funds to AUTUMN", "70.00 BRL")
	}
}

func TestPendingReturnIsVisible(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()
	s.catchUp()
	s.requireApproval(ledger.OpReverse)

	b.fill(b.open("return?id=lined"), sockUnits, "1", "reason", "torn").text().has(t, "Customer c-55")
	for _, path := range []string{"return?id=lined", "customer?id=c-55"} {
		b.open(path).text().has(t, waitingNotice, "order lined")
	}
}

func TestRepairAllSaysThatItWaits(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	s.key(s.at, &cofferv1.CreateKeyRequest{Name: "finance", Roles: []string{"finance"}})
	b := s.as(t, "finance")
	s.holdPriced(1, 8000)
	repair := s.comparePriced(cofferv1.OrderState_ORDER_STATE_PAID, 3000)
	casePage := repair[len("repair-"):]
	b.open(casePage).omits(t, waitingNotice)

	p := b.fill(b.open("repair-cases?kind=PAID_NOT_COMMITTED"))
	p.has(t, "The repairs that need approval are waiting for it.", "order priced")
	p.omits(t, "succeeded")

	for _, path := range []string{casePage, repair} {
		b.open(path).text().has(t, waitingNotice, "order priced")
	}
}

func TestPageReadsBoundedRequests(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	counter := kvtest.Counting(w.Engine)
	w.Store = w.OpenPeer(counter, store.Options{})
	b := newBrowser(t, serve(t, w.node(t)))
	w.Must(storetest.Create("BUSY", 1, ledger.Policy{}), storetest.Create("QUIET", 1, ledger.Policy{}))
	w.requireApproval(ledger.OpFund)

	var rows [2]int64
	for round := range rows {
		for i := range 250 {
			fund := storetest.OnBudget(ledger.OpFund, "BUSY", fmt.Sprint(round, "-", i), 100)
			fund.By = ledger.Caller{Person: "bo"}
			w.Refused(ledger.ApprovalRequired, fund)
		}
		b.open("budget?id=QUIET").has(t, "Not all open requests are shown here.")

		before := counter.Counts()
		b.open("budget?id=QUIET")
		rows[round] = counter.Counts().Sub(before).RowsRead
	}
	if rows[0] != rows[1] {
		t.Errorf("the page reads %d rows with 250 requests, and %d with 500", rows[0], rows[1])
	}
}

// The order has two socks, and owes 8.00 for each that comes back.
func TestReturnWaitsUntilAnotherIsDecided(t *testing.T) {
	t.Parallel()
	s, ana := openTill(t)
	s.sellLined()
	s.requireApproval(ledger.OpReverse)
	ben, approver := s.as(t, "operator"), s.as(t, "approver")
	const refused = "with another refund of this order, is waiting for approval"

	preview := func(b *browser) *page { return b.preview(b.open("return?id=lined"), sockUnits, "1", "reason", "torn") }
	approve := func(request *page) {
		approver.fill(approver.open("approve?id="+request.url.Query().Get("id"))).has(t, "You approved the request.")
	}

	ofAna, ofBen := preview(ana), preview(ben)
	request := ana.fill(ofAna)
	ben.press(ofBen).has(t, refused)
	preview(ben).has(t, refused)
	ana.fill(ofAna).omits(t, refused)

	approve(request)
	ana.open(linedPage).has(t, "Owed</dt><dd>8.00")

	approve(ben.fill(preview(ben)))
	ana.open(linedPage).has(t, "Owed</dt><dd>16.00")
}

// The shop's own returns do not wait for each other, and do not hold up a person's that came first.
func TestReportedReturnsMayWaitTogether(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()
	s.requireApproval(ledger.OpReverse)

	request := b.fill(b.open("return?id=lined"), sockUnits, "1", "reason", "torn")
	for _, line := range []string{"socks", "shoes"} {
		_, err := s.api.RefundOrder(t.Context(), &cofferv1.RefundOrderRequest{
			OrderId: "lined", RefundId: line, Lines: []*cofferv1.RefundLine{{LineId: line, Quantity: 1}},
		})
		wantReason(t, ledger.ApprovalRequired, err)
	}

	approver := s.as(t, "approver")
	approver.fill(approver.open("approve?id="+request.url.Query().Get("id"))).has(t, "You approved the request.")
}

// Before format 11 no return is provisional, so each of the two marks must be enough.
func TestEnteredReturnsOfOneBatchWaitInTurn(t *testing.T) {
	t.Parallel()
	for name, mark := range map[string]func(*ledger.OrderCommand){
		"provisional":   func(c *ledger.OrderCommand) { c.Refund.Provisional = true },
		"expected owed": func(c *ledger.OrderCommand) { c.ExpectedOwed = new(int64) },
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := openTill(t)
			s.sellLined()
			s.requireApproval(ledger.OpReverse)

			var cmds []ledger.Command
			for _, person := range []string{"ana", "ben"} {
				c := ledger.Command{
					Op: ledger.OpRefundOrder, Key: ledger.OrderKey{Tenant: tenant, Order: "lined"}, ID: person, By: ledger.Caller{Person: person},
					Order: &ledger.OrderCommand{Refund: &ledger.RefundRequest{Goodwill: 500}},
				}
				mark(c.Order)
				cmds = append(cmds, c)
			}

			results := s.Batch(ledger.BucketID{Budget: ledger.BudgetID{Tenant: tenant, Key: "AUTUMN"}}, cmds...)
			for i, want := range []ledger.Code{ledger.ApprovalRequired, ledger.ApprovalIllegalState} {
				if !errors.Is(results[i].Err, &ledger.Rejection{Code: want}) {
					t.Errorf("the goodwill of %s gets %v, want %s", cmds[i].ID, results[i].Err, want)
				}
			}
		})
	}
}
