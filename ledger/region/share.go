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
	// Rate is the region's spending in minor units per hour. Each region reports its own rate, so all regions plan with
	// the same figure.
	Rate int64
	// Drained lists the regions to which this region sends no funds.
	Drained []string
	// Limits holds the region's parts of the budget's global limits and shared codes, by name. Such a limit is divided
	// among the regions as funds are: in its Balances, Funded is the region's maximum and Available is the region's
	// remaining allowance.
	Limits map[string]Share
	// Settings holds the cross-region settings of the budget and its limits. This field is omitted when a region stores
	// its copy of another region's share.
	Settings Settings
	// Codes lists the budget's shared coupon codes. It is nil if the region's release does not report them, and in a
	// stored copy.
	Codes *Codes
	// Demand lists the orders that the share could not pay for. It is nil in a stored copy.
	// In a part of a limit, Rate is set only if Demand is.
	Demand *Demand
	// Definitions is nil if the region's release does not report them, and in a stored copy.
	Definitions *Definitions
}

// MaxCodes is the maximum number of shared coupon codes per budget whose uses are rebalanced between regions.
const MaxCodes = 64

// MaxReportedCodes is the maximum number of a budget's shared codes, including ended ones, that a region reports.
const MaxReportedCodes = 1000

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

// Limit returns each region's part of the named limit, as a Share. It skips the regions that do not have the limit.
//
// The parts have the limit's own rates only if all regions report them, and otherwise the budget's. Regions that planned
// with different figures would move the same uses back and forth.
func Limit(shares []Share, name string) (parts []Share) {
	lacksRate := func(s Share) bool {
		l, ok := s.Limits[name]
		isCurrent := s.Codes != nil // a stored copy has no rates either
		return ok && isCurrent && l.Demand == nil
	}
	ownRates := len(shares) > 0 && shares[0].Demand != nil && !slices.ContainsFunc(shares, lacksRate)

	for i := range shares {
		s := shares[i]
		l, ok := s.Limits[name]
		if !ok {
			continue
		}

		s.Balances, s.Sent, s.Received, s.Demand, s.Limits = l.Balances, l.Sent, l.Received, l.Demand, nil
		if ownRates {
			s.Rate = l.Rate
		}
		parts = append(parts, s)
	}
	return parts
}

// Complete adds to the stored copy s what only a current report of the same region has. It moves the times of the
// report's refusals to the local clock.
func (s *Share) Complete(report *Share) {
	offset := s.At.Sub(report.At)
	s.Settings, s.Codes, s.Definitions = report.Settings, report.Codes, report.Definitions
	s.Demand = report.Demand.shifted(offset)

	for name, part := range s.Limits {
		part.Rate, part.Demand = report.Limits[name].Rate, report.Limits[name].Demand.shifted(offset)
		s.Limits[name] = part
	}
}

// Add totals the shares of a budget, which may have been read at different times. If a receiver's snapshot shows more
// funds from a sender than the sender's snapshot shows as sent, the sender's snapshot is out of date, and Add deducts
// the difference from it.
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

// settleInTransit corrects a share whose balance became negative when Add deducted sentSince, the amount that left the
// region after its snapshot. It covers the shortfall by treating funds in transit to that region as arrived. This is
// needed after a takeover, because the heir also takes over the funds in transit to the lost region.
func (s *Sum) settleInTransit(to *Share, sentSince int64) {
	shortfall := min(sentSince, -to.Balances.Available)
	for i := range s.InTransit {
		if move := &s.InTransit[i]; move.To == to.Region && shortfall > 0 {
			n := min(shortfall, move.Amount)
			move.Amount, shortfall = move.Amount-n, shortfall-n
			to.Balances.Funded += n
			to.Balances.Available += n
		}
	}
	s.InTransit = slices.DeleteFunc(s.InTransit, func(move Move) bool { return move.Amount == 0 })
}

// Total returns the balances of all regions together. Funds in transit count as available.
func (s Sum) Total() (total ledger.Balances) {
	for i := range s.Shares {
		b := &s.Shares[i].Balances
		total.Available += b.Available
		total.Reserved += b.Reserved
		total.Committed += b.Committed
		total.Reversed += b.Reversed
	}

	total.Funded = s.Funded
	total.Available += s.Moving()
	return total
}

// Moving returns the funds in transit between all regions.
func (s Sum) Moving() (amount int64) {
	for _, move := range s.InTransit {
		amount += move.Amount
	}
	return amount
}

// Stored returns the named region's share as it was before [Add] reconciled it with the others. A region that adds up
// the reports of its peers needs that, or it would deduct a takeover twice.
func (s Sum) Stored(name string) (own Share, ok bool) {
	i := slices.IndexFunc(s.Shares, func(share Share) bool { return share.Region == name })
	if i < 0 {
		return own, false
	}
	own = s.Shares[i]

	deducted := int64(0)
	for j := range s.Shares {
		other := &s.Shares[j]
		deducted += max(0, other.Received[name]-own.Sent[other.Region])
		deducted -= max(0, other.Sent[name]-own.Received[other.Region])
	}
	for _, move := range s.InTransit {
		if move.To == name {
			deducted += move.Amount // the rest of what was sent to the region has counted as arrived
		}
	}

	own.Balances.Funded += deducted
	own.Balances.Available += deducted
	return own, true
}

// Left returns a region's available balance, including inbound transfers.
func (s Sum) Left(name string) (left int64) {
	for i := range s.Shares {
		if s.Shares[i].Region == name {
			left += s.Shares[i].Balances.Available
		}
	}
	for _, move := range s.InTransit {
		if move.To == name {
			left += move.Amount
		}
	}
	return left
}

// Drained reports whether any region lists the named region as drained. It ignores the lists of the regions that the
// local region, shares[0], lists as drained, because such a region may be lost and its list out of date.
func Drained(shares []Share, name string) bool {
	own := shares[0].Drained
	return slices.Contains(own, name) || slices.ContainsFunc(shares[1:], func(s Share) bool {
		return !slices.Contains(own, s.Region) && slices.Contains(s.Drained, name)
	})
}

// Heir returns the region that takes over the funds of lost regions: the alphabetically first region that is not
// drained, or "" if there is none. Having a single heir ensures that funds are not taken over twice.
func Heir(shares []Share) (name string) {
	for i := range shares {
		if r := shares[i].Region; !Drained(shares, r) && (name == "" || r < name) {
			name = r
		}
	}
	return name
}

// received returns the total that the receiver region had received from the sender region, according to the receiver's
// snapshot.
func received(shares []Share, sender, receiver string) int64 {
	if i := slices.IndexFunc(shares, func(s Share) bool { return s.Region == receiver }); i >= 0 {
		return shares[i].Received[sender]
	}
	return 0
}
