package simulation

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	stockBudget = "GIVEAWAY"
	// flyers is the size of the batch that is issued during the faults. It takes two steps.
	flyers = 260
)

// giveaway is what the app knows about the claims on a small stock.
type giveaway struct {
	size int64
	// codes maps each customer to the code that they were given, and holders each code to its customer.
	codes, holders map[string]string
}

// startClaims lets customers compete for a stock while it is imported, and runs a batch that may be cancelled.
func startClaims(a *agent) {
	if !a.has("claims", 40) {
		return
	}
	a.createBudget(stockBudget, plenty)
	g := &giveaway{size: a.between(2, 5), codes: map[string]string{}, holders: map[string]string{}}
	a.spawn("stock", a.home, roleOperator, g.fill)
	for i := range 8 {
		a.spawn(fmt.Sprint("claim-", i), a.home, roleShop, func(a *agent) { g.claim(a, fmt.Sprint("fan-", i%6)) })
	}
	if a.chance(30) {
		a.spawn("flyers", a.home, roleOperator, printFlyers)
	}
}

// fill uploads the stock one row at a time.
func (g *giveaway) fill(a *agent) {
	for i := range g.size {
		must(a, (*api).ImportCodes, &cofferv1.ImportCodesRequest{
			Budget: stockBudget, BatchId: "stock", Count: g.size, Offset: i, Rows: []*cofferv1.CodeRow{{Code: fmt.Sprint("GIVE-AWAY-", i)}},
			Claimable: true,
		})
	}
	if b := awaitBatch(a, "stock"); b.GetDone() != g.size {
		a.abort("the import of %d codes ended as %v", g.size, b)
	}
}

func (g *giveaway) claim(a *agent, customer string) {
	a.pause(0, arrivalPeriod)
	request := &cofferv1.ClaimCodeRequest{Budget: stockBudget, Customer: customer, IdempotencyKey: pick(a, "banner", "mail")}
	res, refused := send(a, (*api).ClaimCode, request, ledger.OutOfStock, ledger.ClaimLimit)
	if refused != "" {
		return
	}
	a.counts["claims"]++
	code := res.GetCoupon().GetCode()
	if earlier := g.codes[customer]; earlier != "" && earlier != code {
		a.abort("%s got both %s and %s", customer, earlier, code)
	}
	if holder := g.holders[code]; holder != "" && holder != customer {
		a.abort("%s went to both %s and %s", code, holder, customer)
	}
	g.codes[customer], g.holders[code] = code, customer
	if n := read(a, (*api).GetCodeStock, &cofferv1.GetCodeStockRequest{Budget: stockBudget}); n.GetInStock()+n.GetClaimed() != g.size {
		a.abort("a stock of %d has become %v", g.size, n)
	}
}

func printFlyers(a *agent) {
	a.pause(0, arrivalPeriod)
	request := &cofferv1.IssueCodesRequest{Budget: stockBudget, BatchId: "flyers", Pattern: "F-##"}
	for i := range flyers {
		request.Rows = append(request.Rows, &cofferv1.CodeRow{Customer: fmt.Sprint("reader-", i)})
	}
	must(a, (*api).IssueCodes, request)
	want := int64(flyers)
	if a.chance(50) {
		a.pause(0, 2*scanInterval)
		must(a, (*api).CancelCodeBatch, &cofferv1.CancelCodeBatchRequest{BatchId: "flyers"})
		want = 0
	}
	awaitBatch(a, "flyers")
	list := &cofferv1.ListCodesRequest{Budget: stockBudget, BatchId: "flyers", State: cofferv1.CodeState_CODE_STATE_ACTIVE, PageSize: 1000}
	if got := int64(len(read(a, (*api).ListCodes, list).GetCoupons())); got != want {
		a.abort("%d flyers are usable, want %d", got, want)
	}
}

func awaitBatch(a *agent, id string) (b *cofferv1.CodeBatch) {
	a.until("batch "+id+" to end", func() bool {
		b = read(a, (*api).GetCodeBatch, &cofferv1.GetCodeBatchRequest{BatchId: id}).GetBatch()
		return b.GetEndTime() != nil
	})
	return b
}
