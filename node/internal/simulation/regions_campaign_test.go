package simulation

import (
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// awaitCopiedLimit waits until every region lists the limit that only the first has created.
func awaitCopiedLimit(a *agent) {
	for _, s := range a.sites {
		a.until("region "+s.name+" to copy the limit", func() bool {
			return slices.Contains(read(a.at(s), (*api).GetBudget, sharedBudget).GetBudget().GetLimits(), sharedLimit)
		})
	}
	a.note("copied limits")
}

// startCampaign creates a code once, in the first region, for shoppers who are all in the last one.
func startCampaign(a *agent) {
	if len(a.sites) == 1 || !a.features["redeemed codes"] || !a.has("codes for all regions", 70) {
		return
	}

	v := &voucher{text: "EVERYWHERE", budget: sharedBudget, uses: 2, perCustomer: 1, ids: map[*site]string{}}
	request := &cofferv1.CreateCodeRequest{
		Budget: v.budget, Code: v.text, AllRegions: true, Terms: &cofferv1.CodeTerms{Uses: &v.uses, UsesPerCustomer: v.perCustomer},
	}
	a.until("every region to confirm the code", func() bool {
		return len(must(a, (*api).CreateCode, request).GetRegions().GetConfirmed()) == len(a.sites)-1
	})
	for _, s := range a.sites {
		v.ids[s] = read(a.at(s), (*api).GetCode, &cofferv1.GetCodeRequest{Code: v.text}).GetCoupon().GetCodeId()
	}

	a.note("copied codes")
	a.checks = append(a.checks, v.check)
	a.spawnNamedRedeemers("c-", a.sites[len(a.sites)-1], redeemersAtSite/2, v)
}

// checkTotals requires that every region finds the whole funds, in its status and in a report on all regions.
func checkTotals(a *agent) {
	for _, s := range a.sites {
		a := a.at(s)
		if total := read(a, (*api).GetShares, &cofferv1.GetSharesRequest{Budget: sharedBudget}).GetTotal(); total.GetFundedMinor() != sharedFunds {
			a.fail(sharedBudget, "the status of region %s has the total %v, want %d funded", s.name, total, sharedFunds)
		}

		var report *cofferv1.GetReportResponse
		a.until("all regions to report", func() bool {
			report = read(a, (*api).GetReport, &cofferv1.GetReportRequest{Scope: &cofferv1.ReportScope{Budget: sharedBudget}, AllRegions: true})
			return len(report.GetMissingRegions()) == 0
		})

		rows := report.GetAllRegions()
		if len(rows) != 1 || rows[0].GetOpeningMinor()+rows[0].GetFundedMinor() != sharedFunds {
			a.fail(sharedBudget, "region %s reports %v, want %d funded", s.name, rows, sharedFunds)
		}
	}
}
