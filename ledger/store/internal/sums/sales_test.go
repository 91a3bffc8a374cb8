package sums

import (
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
)

func TestScopeOfOneCampaign(t *testing.T) {
	scope := Scope{Only: map[ledger.BudgetID]bool{{Funder: "acme", Key: "TEN"}: true}, Sales: true}

	for _, c := range []struct {
		funder, key string
		want        bool
	}{
		{"acme", "TEN", true},
		{"acme", "VIP", false},
		{"globex", "TEN", false},
		{"", "TEN", false},
	} {
		if got := scope.contains(&group{class: campaignSales, funder: c.funder, key: c.key}); got != c.want {
			t.Errorf("the scope contains %s/%s: got %t, want %t", c.funder, c.key, got, c.want)
		}
	}
}

func TestSalesKeepNothingOfAnIdleCampaign(t *testing.T) {
	day := time.Date(2026, 4, 15, 0, 0, 0, 0, time.UTC)
	days := []report.Period{{From: day, Cutoff: day.Add(24*time.Hour - time.Millisecond), Zone: time.UTC}}
	totals := NewTotals(Scope{Sales: true}, days)

	for key, f := range map[string]figures{"IDLE": {funded: 100, reserved: 5}, "SPENT": {spent: 7}, "REFUNDED": {refunded: 3}} {
		totals.add(&change{group: group{class: campaigns, key: key, currency: "USD"}, figures: f, at: day.UnixMilli()})
	}
	for _, share := range []change{
		{group: group{key: "SPENT"}, figures: figures{spent: 5}},
		{group: group{key: "SPENT", payer: "acme"}, figures: figures{spent: 2}},
		{group: group{key: "REFUNDED"}, figures: figures{refunded: 3}},
	} {
		share.class, share.currency, share.at = campaignShares, "USD", day.UnixMilli()
		totals.add(&share)
	}

	if len(totals.groups) != 2 {
		t.Errorf("%d groups are in memory, want 2", len(totals.groups))
	}
	want := []Sold{{Campaign: "REFUNDED", Currency: "USD", Cost: -3}, {Campaign: "SPENT", Currency: "USD", Cost: 7}}
	if got := totals.Sales().Totals; !slices.Equal(got, want) {
		t.Errorf("the totals are %+v, want %+v", got, want)
	}
}
