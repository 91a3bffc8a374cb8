package purchase

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// LastGrant returns the key of the grant that a renewal ends. Earlier months end by themselves.
func (p *Purchase) LastGrant() string { return p.GrantKey(max(0, p.Months-1)) }

// Running returns the names of those payments whose last month has not started. The customer has paid for the months to come,
// so a renewal leaves them alone, and only a refund takes them.
func Running(replaced []*Purchase, now time.Time) (names []string) {
	for _, p := range replaced {
		if p.Months > 1 && p.startOf(p.Months-1).After(now) {
			names = append(names, p.Name)
		}
	}
	return names
}

func (p *Purchase) renewalOf(replaced []*Purchase) *ledger.Renewal {
	r := &ledger.Renewal{CarryUpTo: p.CarryUpTo}
	for _, earlier := range replaced {
		r.Replaces = append(r.Replaces, earlier.LastGrant())
	}

	slices.Sort(r.Replaces)
	return r
}

// Renew records that the payment's first grant has ended those of other payments, and has carried some credits over.
func (p *Purchase) Renew(replaced []*Purchase, carried int64) {
	p.Room = p.CarryUpTo - carried

	for _, earlier := range replaced {
		if len(earlier.ReplacedBy) == 0 {
			earlier.ReplacedBy = []string{p.Name}
		}
	}
}

// Lateness says how the payment ends if it arrives after some renewals, which are listed oldest first.
//
// February carries up to 700 credits, and has taken 400 from January. An upgrade of January arrives late, with 600. So 300
// of them carry over, and 300 expire, as if the upgrade had come in time.
func (p *Purchase) Lateness(since []*Purchase) (*ledger.Lateness, *ledger.Rejection) {
	if len(since) == 0 {
		return nil, nil
	}

	latest := since[len(since)-1]
	late := &ledger.Lateness{Renewal: latest.Name, Wallet: ledger.ParseBudget(p.Tenant, latest.Wallet), Room: latest.Room}

	for _, renewal := range since {
		if slices.Contains(p.Replaces, renewal.Name) {
			return nil, replacesItself(p.Name)
		}
		late.Room = min(late.Room, renewal.Room)

		// What carries into a year lasts only for its first month.
		if renewal.Months > 1 && renewal != latest {
			late.Room = 0
		}
	}
	return late, nil
}

// CarryThrough records that the payment's credits have carried over through the renewals since.
func (p *Purchase) CarryThrough(since []*Purchase, carried int64) {
	p.ReplacedBy = nil

	for _, renewal := range since {
		renewal.Room -= carried
		p.ReplacedBy = append(p.ReplacedBy, renewal.Name) // so that a still earlier payment reads them all at once
	}
}

func replacesItself(name string) *ledger.Rejection {
	return ledger.Invalid("replaces", name, "earlier payments", "replaces itself, directly or through the payments that it names")
}
