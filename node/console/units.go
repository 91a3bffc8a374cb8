package console

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// Any word of 4 to 12 letters is a valid unit, so the ledger accepts USDD and EURO. A form offers the units in use, and asks
// before it adds another.

// sampledUnits is the number of orders, and of wallets, whose units a form offers.
const sampledUnits = 10

// unitField returns the field for a currency or a custom unit. Its value is the unit of most campaigns, or else of the latest
// order or the first wallet.
func (v *visit) unitField(label string) field {
	f := field{Name: "currency", Label: label, Hint: "Such as USD", Max: 12, isUnit: true}

	var ofOrders, ofWallets []string
	var reads sync.WaitGroup
	reads.Go(func() { ofOrders = v.orderUnits() })
	reads.Go(func() { ofWallets = v.walletUnits() })
	campaigns := v.campaignsByUnit()
	reads.Wait()

	for _, unit := range slices.Sorted(maps.Keys(campaigns)) {
		if campaigns[unit] > campaigns[f.Value] {
			f.Value = unit
		}
	}

	others := slices.DeleteFunc(slices.Concat(ofOrders, ofWallets), func(unit string) bool { return unit == "" })
	if f.Value == "" && len(others) > 0 {
		f.Value = others[0]
	}

	f.Suggestions = slices.AppendSeq(others, maps.Keys(campaigns))
	slices.Sort(f.Suggestions)
	f.Suggestions = slices.Compact(f.Suggestions)

	if len(f.Suggestions) > 0 {
		f.Hint = "In use: " + strings.Join(f.Suggestions, ", ")
	}
	return f
}

// blankUnitField is like unitField, but proposes no unit.
func (v *visit) blankUnitField(label string) field {
	f := v.unitField(label)
	f.Value = v.arg(f.Name)
	return f
}

// The next three ignore failures, which cost only a suggestion and a needless question.

// campaignsByUnit counts the first page of campaigns.
func (v *visit) campaignsByUnit() map[string]int {
	res, _ := v.budgets.ListBudgets(v.ctx, &cofferv1.ListBudgetsRequest{PageSize: pageSize})

	campaigns := map[string]int{}
	for _, b := range res.GetBudgets() {
		campaigns[b.GetCurrency()]++
	}
	return campaigns
}

func (v *visit) orderUnits() (units []string) {
	if !v.May(cofferv1connect.ReservationServiceListOrdersProcedure) {
		return nil
	}

	res, _ := v.reservations.ListOrders(v.ctx, &cofferv1.ListOrdersRequest{PageSize: sampledUnits})
	for _, o := range res.GetOrders() {
		units = append(units, o.GetCurrency())
	}
	return units
}

// walletUnits returns the units of the first wallets, and those of today's sums, which cover every wallet with a balance.
func (v *visit) walletUnits() (units []string) {
	if !v.May(cofferv1connect.CreditServiceListWalletsProcedure) {
		return nil
	}

	first, _ := v.credits.ListWallets(v.ctx, &cofferv1.ListWalletsRequest{PageSize: sampledUnits})
	for _, w := range first.GetWallets() {
		units = append(units, w.GetCurrency())
	}

	if first.GetNextPageToken() == "" || !v.May(cofferv1connect.ReportServiceGetSalesProcedure) {
		return units
	}

	today := v.now.Format(time.DateOnly)
	sums, _ := v.reports.GetSales(v.ctx, &cofferv1.GetSalesRequest{Credits: true, PeriodStart: today, PeriodEnd: today})
	for _, row := range sums.GetCredits() {
		units = append(units, row.GetCurrency())
	}
	return units
}

// askAboutNewUnit adds a checkbox if one of the fields has a new unit, and returns an error until the user has checked it. The
// checkbox is named after the unit, so it does not confirm the next slip too.
func (v *visit) askAboutNewUnit(fields []field) ([]field, error) {
	i := slices.IndexFunc(fields, func(f field) bool { return f.isUnit })
	if i < 0 {
		return fields, nil
	}

	unit, inUse := strings.ToUpper(v.arg(fields[i].Name)), fields[i].Suggestions
	isValid := v.checkNewBudget(unit, "") == nil // the others get an error of their own
	isFirstCurrency := len(inUse) == 0 && ledger.IsCurrency(unit)
	if !isValid || isFirstCurrency || slices.Contains(inUse, unit) {
		return fields, nil
	}

	name := "new." + unit
	fields = slices.Insert(fields, i+1, checkbox(name, "Add "+unit+" as a new unit", "It is for orders and charges in "+unit+" only", v.checked(name)))

	switch {
	case v.checked(name):
		return fields, nil
	case len(inUse) == 0:
		return fields, formError(unit + " is not a currency. Correct it, or confirm below that it is a new unit.")
	default:
		return fields, formError(unit + " is not among your units (" + strings.Join(inUse, ", ") + "). Correct it, or confirm below that it is new.")
	}
}
