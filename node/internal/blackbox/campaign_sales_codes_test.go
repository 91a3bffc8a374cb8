package blackbox

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (d orderDesk) codeSales(req *cofferv1.GetCodeSalesRequest) []*cofferv1.CodeSalesRow {
	d.t.Helper()
	res, err := d.api.GetCodeSales(d.t.Context(), req)
	d.check(err)
	return res.GetRows()
}

// soldByCode returns the code or the kind, and the orders, sales and cost of each row.
func soldByCode(rows []*cofferv1.CodeSalesRow) (all []string) {
	for _, r := range rows {
		name := r.GetCode()
		if name == "" {
			name = strings.TrimPrefix(r.GetKind().String(), "CODE_SALES_KIND_")
		}
		all = append(all, fmt.Sprint(name, " ", r.GetOrders(), r.GetSalesMinor(), r.GetCostMinor()))
	}
	return all
}

// sellWithCode pays for an order of that total, with 10 off from a code.
func (d orderDesk) sellWithCode(id, code string, total int64, funders ...*cofferv1.QuoteFunder) {
	d.t.Helper()
	benefit := &cofferv1.CartBenefit{BenefitKey: "coupon", Code: code, CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: 10}
	if funders != nil {
		benefit.Quote = &cofferv1.Quote{Funders: funders}
	}

	cart := shoeCart(d.t.Context(), d.api, id, map[string]string{"customer": id})
	cart.Lines[0].PriceMinor, cart.Benefits = new(total-40), []*cofferv1.CartBenefit{benefit}
	o, err := d.api.HoldOrder(d.t.Context(), cart)
	d.check(err)
	d.pay(o)
}

func (d orderDesk) createCode(campaign, code string) {
	d.t.Helper()
	d.check(lastError(d.api.CreateCode(d.t.Context(), &cofferv1.CreateCodeRequest{Budget: campaign, Code: code})))
}

func TestSalesByCodeCoverBucketsFundersAndTheArchive(t *testing.T) {
	t.Parallel()
	d := newOrderDesk(t, storetest.New(t))
	d.Must(storetest.Create("stars", 4, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "stars", "stars", 1000))
	d.createCode("stars", "BEN")
	d.createCode("stars", "EVA")

	for i := range 8 {
		d.sellWithCode(fmt.Sprint("ben-", i), "BEN", 100)
	}
	d.sellWithCode("eva", "EVA", 100, &cofferv1.QuoteFunder{FunderId: "visa", Weight: 1}, &cofferv1.QuoteFunder{FunderId: "shop", Weight: 1})
	d.returnSocks("eva")

	today := d.Now().Format(time.DateOnly)
	check := func(when string) {
		rows := d.codeSales(&cofferv1.GetCodeSalesRequest{Budget: "stars", PeriodEnd: today})
		d.expect("the sales by code "+when, soldByCode(rows), "[BEN 8 800 80 EVA 1 100 6]")
	}
	check("at first")

	d.follow()
	d.archiveAfter(pastRetention)
	d.expect("that orders were archived", d.scanner.Status().Orders > 0, true)
	check("after archiving")
}

func TestSmallSalesJoinTheOtherCodes(t *testing.T) {
	long.Test(t)
	t.Parallel()
	d := newOrderDesk(t, storetest.New(t))
	for i := range reports.MaxCodeSales + 2 {
		code := fmt.Sprint("STAR", i)
		d.createCode("spring", code)
		d.sellWithCode(code, code, int64(100+i))
	}
	d.pay(d.hold("plain", "ann", "spring"))

	rows := soldByCode(d.codeSales(&cofferv1.GetCodeSalesRequest{Budget: "spring"}))
	d.expect("the first row", rows[0], "STAR1001 1 1101 10")
	d.expect("the last rows", rows[reports.MaxCodeSales-1:], "[STAR2 1 102 10 OTHER_CODES 2 201 20 NO_CODE 1 100 10]")
}
