package region

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// TakenOver returns the amount that other regions have taken over from the local region, shares[0], and that the
// local region has not yet deducted.
func TakenOver(shares []Share) (amount int64) {
	own := &shares[0]
	for i := range shares[1:] {
		other := &shares[i+1]
		amount += max(0, other.Received[own.Region]-own.Sent[other.Region])
	}
	return amount
}

// Overspent returns a case if a region has spent funds that another region had taken over from it, and nil otherwise.
// Both regions raise the case.
func Overspent(id ledger.BudgetID, shares []Share) []casefile.Case {
	own, sum := &shares[0], Add(shares)
	c := casefile.Case{Tenant: id.Tenant, Kind: casefile.RegionOverspent, Subject: id.String(), Budget: id, Currency: own.Currency}
	var evidence []string
	for i := range shares {
		s := &shares[i]
		takenOver := own.Received[s.Region] - s.Sent[own.Region]
		if i == 0 {
			takenOver = TakenOver(shares)
		}
		left := sum.Left(s.Region)
		if i > 0 && s.State == ledger.BudgetOpen {
			// A takeover may include the holds of a lost region. If it returns with them, it freezes its share.
			left += s.Balances.Reserved
		}
		if missing := min(takenOver, -left); missing > 0 {
			c.Amount += missing
			evidence = append(evidence, fmt.Sprintf("region %s has spent or holds %s that another region took over", s.Region, money.Text(missing, own.Currency)))
		}
	}
	if evidence == nil {
		return nil
	}
	c.Evidence = strings.Join(evidence, "; ") + "; send that amount back (coffer region send), or fund the budget there"
	return []casefile.Case{c}
}

// Remainder is what a lost region had left of a global limit or of a code's uses.
type Remainder struct {
	// Name is the key in [Share.Limits].
	Name   string
	Amount int64
}

// Remainders returns what the lost region had left of each limit and code, in name order.
func Remainders(shares []Share, lost *Share) (all []Remainder) {
	for _, name := range slices.Sorted(maps.Keys(lost.Limits)) {
		if left := Add(Limit(shares, name)).Left(lost.Region); left > 0 {
			all = append(all, Remainder{name, left})
		}
	}
	return all
}
