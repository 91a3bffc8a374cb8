package region

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Share is the last known state of a budget in one region.
type Share struct {
	Region   string
	Currency string
	State    ledger.BudgetState
	// At is when this region received the snapshot.
	At       time.Time
	Balances ledger.Balances
	// Sent and Received are the cumulative transfers to and from each other region.
	Sent, Received map[string]int64
	// Rate is the region's spending in minor units per hour. It is self-reported, so all regions plan with the same
	// figure.
	Rate int64
	// Drained lists the regions to which this region sends no funds.
	Drained []string
	// Limits holds the region's parts of the budget's global limits and shared codes, by name. They are divided like
	// funds: Funded is the local maximum, and Available the remaining allowance.
	Limits map[string]Share
	// Settings holds the cross-region settings of the budget and its limits. It is not stored with another region's
	// share.
	Settings Settings
}

// MaxCodes is the maximum number of shared coupon codes per budget whose uses are rebalanced between regions.
const MaxCodes = 64

// Move is a planned or in-transit transfer between regions.
type Move struct {
	From, To string
	Amount   int64
}

// Sum is the total of a shared budget over all regions.
type Sum struct {
	// Funded is the funds of all shares plus the funds in transit.
	Funded int64
	// Shares is sorted by region. Each is reduced by transfers known to have left it since its snapshot.
	Shares []Share
	// InTransit lists the funds sent but not yet received.
	InTransit []Move
}

// Limit returns the shares of the named limit in the regions that have it.
func Limit(shares []Share, name string) (all []Share) {
	for i := range shares {
		s := shares[i]
		if l, ok := s.Limits[name]; ok {
			s.Balances, s.Sent, s.Received, s.Limits = l.Balances, l.Sent, l.Received, nil
			all = append(all, s)
		}
	}
	return all
}

// Add totals the shares of a budget, which may have been read at different times. If one region has received more
// from another than the sender's snapshot shows, the difference is deducted from the sender.
func Add(shares []Share) Sum {
	sum := Sum{Shares: slices.Clone(shares)}
	slices.SortFunc(sum.Shares, func(a, b Share) int { return cmp.Compare(a.Region, b.Region) })
	sentSince := make([]int64, len(shares)) // sent by each region since its snapshot
	for i := range sum.Shares {
		from := &sum.Shares[i]
		for _, to := range slices.Sorted(maps.Keys(from.Sent)) {
			if amount := from.Sent[to] - received(shares, from.Region, to); amount > 0 {
				sum.InTransit = append(sum.InTransit, Move{from.Region, to, amount})
				sum.Funded += amount
			}
		}
		for j := range shares {
			if unseen := shares[j].Received[from.Region] - from.Sent[shares[j].Region]; unseen > 0 {
				from.Balances.Funded -= unseen
				from.Balances.Available -= unseen
				sentSince[i] += unseen
			}
		}
		sum.Funded += from.Balances.Funded
	}
	for i := range sum.Shares {
		sum.settleInTransit(&sum.Shares[i], sentSince[i])
	}
	return sum
}

// settleInTransit treats funds in transit to a region as arrived if they are needed to cover its negative balance, up
// to the amount sent since its snapshot. This happens after a takeover, which includes funds in transit.
func (s *Sum) settleInTransit(to *Share, sentSince int64) {
	shortfall := min(sentSince, -to.Balances.Available)
	for i := range s.InTransit {
		if w := &s.InTransit[i]; w.To == to.Region && shortfall > 0 {
			n := min(shortfall, w.Amount)
			w.Amount, shortfall = w.Amount-n, shortfall-n
			to.Balances.Funded += n
			to.Balances.Available += n
		}
	}
	s.InTransit = slices.DeleteFunc(s.InTransit, func(w Move) bool { return w.Amount == 0 })
}

// Left returns a region's available balance, including inbound transfers.
func (s Sum) Left(name string) (left int64) {
	for i := range s.Shares {
		if s.Shares[i].Region == name {
			left += s.Shares[i].Balances.Available
		}
	}
	for _, w := range s.InTransit {
		if w.To == name {
			left += w.Amount
		}
	}
	return left
}

// Drained reports whether the named region is drained according to the local region, shares[0], or to any region that
// the local one has not drained. The settings of a lost region are thus ignored.
func Drained(shares []Share, name string) bool {
	own := shares[0].Drained
	return slices.Contains(own, name) || slices.ContainsFunc(shares[1:], func(s Share) bool {
		return !slices.Contains(own, s.Region) && slices.Contains(s.Drained, name)
	})
}

// Heir returns the region that takes over the funds of lost regions: the first by name that is not drained, or "". A
// single heir ensures that funds are not taken over twice.
func Heir(shares []Share) (name string) {
	for i := range shares {
		if r := shares[i].Region; !Drained(shares, r) && (name == "" || r < name) {
			name = r
		}
	}
	return name
}

// received returns the total that region to had received from region from at its snapshot.
func received(shares []Share, from, to string) int64 {
	if i := slices.IndexFunc(shares, func(s Share) bool { return s.Region == to }); i >= 0 {
		return shares[i].Received[from]
	}
	return 0
}
