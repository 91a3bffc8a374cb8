package sums

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

func TestScopeOfOneCampaign(t *testing.T) {
	scope := Scope{Campaign: ledger.BudgetID{Funder: "acme", Key: "TEN"}, Campaigns: true}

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
