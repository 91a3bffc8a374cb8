package sums

import (
	"bytes"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Scope selects what a report covers.
type Scope struct {
	Tenant string
	// Only, unless it is empty, is the set of the campaigns, and excludes Wallets. A read is cheapest if their names are adjacent.
	Only map[ledger.BudgetID]bool
	// Funder, if set, selects that funder's budgets, and its shares in all budgets.
	Funder             string
	Campaigns, Wallets bool
	// Sales selects what [Totals.Sales] needs, in place of Campaigns and Wallets.
	Sales bool
	// OmitEarlier leaves out the time before the first period.
	OmitEarlier bool
}

func (s *Scope) hasClass(c class) bool {
	switch c {
	case campaigns:
		return s.Campaigns
	case campaignShares:
		return s.Campaigns || s.Sales
	case campaignSales, sharedSales:
		return s.Sales
	default:
		return s.Wallets
	}
}

func (s *Scope) contains(g *group) bool {
	funder := g.funder
	if g.class == campaignShares || g.class == walletShares {
		funder = g.payer
	}

	ofFunder := s.Funder == "" || funder == s.Funder
	ofCampaign := len(s.Only) == 0 || s.Only[ledger.BudgetID{Tenant: s.Tenant, Funder: g.funder, Key: g.key}]
	return s.hasClass(g.class) && ofFunder && ofCampaign
}

// groupRanges returns ranges that include all groups of the scope. Their keys begin where a row's key has its group.
func (s *Scope) groupRanges() (ranges []kv.Range) {
	names := s.nameRange()
	for c := range sharedSales + 1 {
		if s.hasClass(c) {
			ranges = append(ranges, below(schema.Key{}.Uint(uint64(c)), names))
		}
	}
	return ranges
}

// nameRange returns the range from the first to the last of the scope's campaigns, within a class.
func (s *Scope) nameRange() kv.Range {
	if len(s.Only) == 0 {
		return schema.Key{}.All()
	}

	var names []schema.Key
	for id := range s.Only {
		names = append(names, schema.Key{}.Str(id.Funder).Str(id.Key))
	}
	slices.SortFunc(names, func(a, b schema.Key) int { return bytes.Compare(a, b) })
	return kv.Range{Begin: names[0], End: names[len(names)-1].All().End}
}

// below returns a range with a prefix before both of its keys.
func below(prefix []byte, r kv.Range) kv.Range {
	return kv.Range{Begin: slices.Concat(prefix, r.Begin), End: slices.Concat(prefix, r.End)}
}
