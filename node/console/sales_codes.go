package console

import (
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// maxUnaskedOrders is the most orders whose sales by code a campaign's page reads without being asked, so that the page of a
// large campaign stays quick.
const maxUnaskedOrders = 500

// codeSales is a campaign's sales by code, in the period of its page.
type codeSales struct {
	Rows []*cofferv1.CodeSalesRow
	// Ask is the URL that shows the rows, if they were not read.
	Ask    string
	Failed bool
}

// readCodeSales returns nil if the campaign has sold nothing in the period, or nothing with a code. Like readSales, it does
// not fail the page.
func readCodeSales(v *visit, campaign string, sales campaignSales) *codeSales {
	var orders int64
	for _, row := range sales.GetTotals() {
		orders += row.GetOrders()
	}

	isRefresh := v.r.Header.Get("Sec-Fetch-Dest") == "empty" // the script updates only other sections
	switch {
	case len(sales.GetTotals()) == 0 || isRefresh:
		return nil
	case v.arg("by") != "code" && (orders == 0 || orders > maxUnaskedOrders):
		return &codeSales{Ask: v.WithParam("by", "code") + "#code-sales"}
	}

	res, err := v.reports.GetCodeSales(v.ctx, &cofferv1.GetCodeSalesRequest{
		Budget: campaign, PeriodStart: sales.GetFirstDay(), PeriodEnd: sales.GetLastDay(), TimeZone: v.Zone(),
	})
	if err != nil {
		v.log.Warn().Err(err).Msg("sales by code unavailable")
		return &codeSales{Failed: true}
	}

	hasCode := func(r *cofferv1.CodeSalesRow) bool {
		return r.GetKind() != cofferv1.CodeSalesKind_CODE_SALES_KIND_NO_CODE
	}
	if v.arg("by") != "code" && !slices.ContainsFunc(res.GetRows(), hasCode) {
		return nil
	}
	return &codeSales{Rows: res.GetRows()}
}

// Name returns the words for a row that is not a shared code's.
func (*codeSales) Name(r *cofferv1.CodeSalesRow) string {
	switch r.GetKind() {
	case cofferv1.CodeSalesKind_CODE_SALES_KIND_BATCH:
		return "Batch " + r.GetBatchId()
	case cofferv1.CodeSalesKind_CODE_SALES_KIND_NO_CODE:
		return "Without a code"
	}
	return "Other codes"
}
