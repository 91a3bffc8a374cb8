//go:build long

package ingest

import "testing"

func TestOwnPurchaseIsNotBooked(t *testing.T) {
	t.Parallel()
	const (
		activity   = "Date,Currency,Transaction ID,Invoice Number,Type,Status,Gross\n2026-03-13,USD,T1,1001,"
		settlement = "Transaction Completion Date,Gross Transaction Currency,Transaction ID,Invoice ID,Gross Transaction Amount," +
			"Transaction Event Code,Transaction Debit or Credit\n2026-03-13,USD,T1,1001,1200,"
	)

	paypal, report, byFlag := Layouts["paypal"], Layouts["paypal-settlement"], Layouts["paypal"]
	byFlag.Paid, byFlag.Returned = nil, []string{"General Payment"}

	for _, c := range []struct {
		layout          Layout
		head, row, want string
	}{
		{paypal, activity, "PreApproved Payment Bill User Payment,Completed,-12.00", "counted"},
		{paypal, activity, "General Payment,Pending,-12.00", "counted"},
		{paypal, activity, "Payment Refund,Completed,12.00", "counted"},
		{paypal, activity, "General Payment,Completed,12.00", "booked"},
		{paypal, activity, "Payment Refund,Completed,-12.00", "booked"},
		{byFlag, activity, "General Payment,Completed,-12.00", "booked"},
		{report, settlement, "T0003,DR", "counted"},
		{report, settlement, "T1107,CR", "counted"},
		{report, settlement, "T0003,CR", "booked"},
		{report, settlement, "T1107,DR", "booked"},
		{report, settlement, "T1201,CR", "booked"},
	} {
		if got := fate(t, c.head+c.row, c.layout); got != c.want {
			t.Errorf("%s: %s, want %s", c.row, got, c.want)
		}
	}
}
