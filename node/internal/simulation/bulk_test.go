package simulation

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// voucherBudget runs out during the load of voucherRows orders.
	voucherBudget = "BULK"
	voucherRows   = 6
)

func startBulkLoad(a *agent) {
	if !a.has("bulk load", 40) {
		return
	}
	a.createBudget(voucherBudget, a.between(1000, 3000))
	a.spawn("bulk", a.home, roleShop, loadVouchers)
}

// loadVouchers reserves vouchers in one call, commits some of them in another and releases the rest in a third.
func loadVouchers(a *agent) {
	a.pause(0, arrivalPeriod)
	reserve := &cofferv1.ExecuteBulkRequest{Template: &cofferv1.Command{Command: &cofferv1.Command_Reserve{
		Reserve: &cofferv1.ReserveRequest{BenefitKey: "voucher", Budget: voucherBudget, Currency: currency, Ttl: durationpb.New(longHold)},
	}}}
	commit := &cofferv1.ExecuteBulkRequest{Template: &cofferv1.Command{Command: &cofferv1.Command_Commit{Commit: &cofferv1.CommitRequest{BenefitKey: "voucher"}}}}
	release := &cofferv1.ExecuteBulkRequest{Template: &cofferv1.Command{Command: &cofferv1.Command_Release{Release: &cofferv1.ReleaseRequest{BenefitKey: "voucher"}}}}
	accounts := map[string]*account{}
	for i := range voucherRows {
		id := fmt.Sprint("o-bulk-", i)
		accounts[id] = a.openAccount(id)
		reserve.OrderIds, reserve.AmountsMinor = append(reserve.OrderIds, id), append(reserve.AmountsMinor, a.between(100, 700))
	}
	for row, held := range sendRows(a, reserve, accounts, ledger.InsufficientBudget) {
		if held > 0 {
			next := pick(a, commit, commit, release)
			next.OrderIds = append(next.OrderIds, reserve.GetOrderIds()[row])
		}
	}
	a.pause(0, 3*time.Second)
	for row, spent := range sendRows(a, commit, accounts, "") {
		if acc := accounts[commit.GetOrderIds()[row]]; spent > 0 {
			acc.received[voucherBudget], acc.ended = spent, true
			a.counts["bulk commits"]++
		}
	}
	sendRows(a, release, accounts, "")
}

// sendRows sends a request until every row has a final result, and returns the amounts that the rows moved.
func sendRows(a *agent, req *cofferv1.ExecuteBulkRequest, accounts map[string]*account, expected ledger.Code) []int64 {
	if len(req.GetOrderIds()) == 0 {
		return nil
	}
	res := must(a, executeBulk, req)
	for _, e := range res.GetErrors() {
		switch acc, reason := accounts[req.GetOrderIds()[e.GetRow()]], ledger.Code(e.GetError().GetDetail().GetReason()); reason {
		case expected:
		case ledger.Gone:
			acc.suffer(tooOld)
			acc.unjudged, acc.byHand = true, true
		default:
			a.abort("%s was refused: %v", acc.id, e)
		}
	}
	return res.GetAmountsMinor()
}

// executeBulk adapts ExecuteBulk to fail if a row has no final result.
func executeBulk(c *api, ctx context.Context, req *cofferv1.ExecuteBulkRequest) (*cofferv1.ExecuteBulkResponse, error) { //nolint:revive // the shape of a method expression
	res, err := c.ExecuteBulk(ctx, req)
	for _, e := range res.GetErrors() {
		if d := e.GetError().GetDetail(); transient(ledger.Code(d.GetReason())) {
			return nil, refusal(d)
		}
	}
	return res, err
}
