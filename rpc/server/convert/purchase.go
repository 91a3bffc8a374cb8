package convert

import (
	"cmp"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/purchase"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// PaymentReportOf converts a SyncPayment request. It leaves out the replaced payments beyond [ledger.MaxReplaced].
func PaymentReportOf(tenant string, m *cofferv1.SyncPaymentRequest) (*purchase.Report, *ledger.Rejection) {
	starts, badStart := TimeOf("start_time", m.GetStartTime())
	validFor, badLength := DurationOf("valid_for", m.GetValidFor())

	report := &purchase.Report{Tenant: tenant, ID: m.GetPaymentId(), Due: m.GetPaid() || m.GetInvoiced(), Terms: purchase.Terms{
		Wallet: m.GetWallet(), Credits: m.GetAmountMinor(), Unit: m.GetCurrency(),
		Price: m.GetPriceMinor(), Tax: m.GetTaxMinor(), Currency: m.GetPriceCurrency(),
		Starts: starts.Truncate(time.Millisecond), ValidFor: validFor.Truncate(time.Millisecond), Months: max(1, int(m.GetMonths())),
	}}

	// A subscription's first invoice has the same cap as the others, and nothing to replace.
	if replaced := m.GetReplaces(); len(replaced) > 0 {
		report.CarryUpTo = m.GetCarryUpToMinor()
		for _, id := range replaced[:min(len(replaced), ledger.MaxReplaced)] {
			report.Replaces = append(report.Replaces, purchase.NameOf(id))
		}
	}
	slices.Sort(report.Replaces)
	report.Replaces = slices.Compact(report.Replaces)

	for _, r := range m.GetReversals() {
		report.Reversals = append(report.Reversals, purchase.Reversal{ID: r.GetId(), Amount: r.GetAmountMinor(), Refund: r.GetRefund()})
	}
	return report, cmp.Or(badStart, badLength, report.Validate())
}
