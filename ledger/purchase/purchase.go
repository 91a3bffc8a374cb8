package purchase

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// Bounds of a payment.
const (
	MaxMonths    = ledger.MaxPlans
	MaxReversals = 100
	// MaxRenewalsSince is the most renewals through which a late payment carries credits over.
	MaxRenewalsSince = 64
)

// Terms say what a payment buys.
type Terms struct {
	// Wallet is the one that the caller has named. Its successor gets the credits if it was merged.
	Wallet  string
	Credits int64
	Unit    string
	// Price includes Tax.
	Price, Tax int64
	Currency   string

	// ValidFor counts from Starts, or from the grant if Starts is zero. It is 0 for credits that never expire.
	Starts   time.Time
	ValidFor time.Duration
	// Months is the number of grants, from 1.
	Months int

	// Replaces holds the names of the payments that a renewal ends.
	Replaces  []string
	CarryUpTo int64
}

// Purchase is the row of a payment. It has no terms if only a renewal has named the payment.
type Purchase struct {
	Tenant, Name string
	Terms

	// Reversals are in the order of their arrival.
	Reversals []Reversal
	// Taken is what the payment's own voids have taken of each grant, and Corrections counts those voids and their undos.
	Taken       []int64
	Corrections uint64

	// ReplacedBy names the payment's renewal, and possibly that one's renewals in turn.
	ReplacedBy []string
	// Room is how many more credits may carry over into this payment.
	Room int64
}

// TakeTerms settles the payment's terms. first is the receipt under its name, or nil. Until that grant has run, a report
// may still correct the terms.
func (p *Purchase) TakeTerms(reported Terms, first *ledger.BudgetReceipt) *ledger.Rejection {
	switch {
	case first == nil:
		p.Terms = reported
	case first.Op != ledger.OpFund:
		return NameTaken(p.Name)
	case !first.IsOfPayment():
		p.adopt(reported, first)
	}

	p.Taken = append(p.Taken, make([]int64, p.Months)...)[:p.Months]
	return nil
}

// NameTaken returns the rejection of a payment whose name is the key of another command than a wallet's grant.
func NameTaken(name string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.IdempotencyConflict, Field: "payment_id", Value: name,
		Message: "is the idempotency key of a command that is no grant", Instead: "report the payment under another id",
	}
}

// adopt takes a stored grant that does not name its payment as it is: a pack's, or one of release 0.10.0, also for a whole year.
func (p *Purchase) adopt(reported Terms, grant *ledger.BudgetReceipt) {
	if p.Credits == 0 {
		p.Terms = reported
	}

	p.Credits, _ = grant.Amount()
	p.Months = 1
}

// differences names the fields of a report in which other terms differ.
func (t *Terms) differences(other *Terms) (fields []string) {
	for _, term := range []struct {
		field string
		same  bool
	}{
		{"wallet", t.Wallet == other.Wallet},
		{"amount_minor", t.Credits == other.Credits},
		{"currency", t.Unit == other.Unit},
		{"price_minor", t.Price == other.Price},
		{"price_currency", t.Currency == other.Currency},
		{"tax_minor", t.Tax == other.Tax},
		{"start_time", t.Starts.Equal(other.Starts)},
		{"valid_for", t.ValidFor == other.ValidFor},
		{"months", t.Months == other.Months},
		{"replaces", slices.Equal(t.Replaces, other.Replaces)},
		{"carry_up_to_minor", t.CarryUpTo == other.CarryUpTo},
	} {
		if !term.same {
			fields = append(fields, term.field)
		}
	}
	return fields
}

// startOf returns when a month begins, counted from 0.
func (t *Terms) startOf(month int) time.Time {
	if month == 0 {
		return t.Starts
	}
	return ledger.Cycle{Per: ledger.PerMonth, Anchor: t.Starts}.Start(month)
}

// creditsBefore returns the credits of all months before the given one. The last month gets the remainder.
func (t *Terms) creditsBefore(month int) int64 {
	if month == t.Months {
		return t.Credits
	}
	return t.Credits / int64(t.Months) * int64(month)
}

func (t *Terms) creditsOf(month int) int64 { return t.creditsBefore(month+1) - t.creditsBefore(month) }

// priceOf lets the price follow the credits, so that rounding does not add up: three equal months for 10.00 cost 3.34, 3.33
// and 3.33.
func (t *Terms) priceOf(month int) int64 {
	until := func(month int) int64 { return lots.Prorate(t.Price-t.Tax, t.creditsBefore(month), t.Credits) }
	return until(month+1) - until(month)
}

// Grant returns the FUND of a month, counted from 0. replaced holds the payments that the terms name in Replaces.
func (p *Purchase) Grant(month int, wallet ledger.BudgetID, replaced []*Purchase) ledger.Command {
	c := ledger.Command{
		Op: ledger.OpFund, Budget: wallet, ID: p.GrantKey(month), Amount: p.creditsOf(month), Currency: p.Unit,
		Price: ledger.Price{Amount: p.priceOf(month), Currency: p.Currency},
	}

	isPack := p.Starts.IsZero() && p.ValidFor == 0 && len(p.Replaces) == 0
	if isPack { // it joins the general balance
		return c
	}

	c.Terms = &ledger.Terms{Payment: p.Name, Starts: p.startOf(month)}
	switch {
	case month < p.Months-1:
		c.Terms.Ends = p.startOf(month + 1)
	case p.Starts.IsZero():
		c.TTL = p.ValidFor
	case p.ValidFor != 0:
		c.Terms.Ends = p.Starts.Add(p.ValidFor)
	}

	// A renewal ends the last period now. If its own credits waited for their period, the customer would have none.
	if month == 0 && len(replaced) > 0 {
		c.Terms.Starts = time.Time{}
		c.Terms.Renewal = p.renewalOf(replaced)
	}
	return c
}

// CheckRoom rejects a payment whose later months would not fit beside a wallet's plans and scheduled grants.
func (p *Purchase) CheckRoom(plans int, now time.Time) *ledger.Rejection {
	needed := 0
	for month := range p.Months {
		if p.startOf(month).After(now) {
			needed++
		}
	}
	if p.Months == 1 || plans+needed <= ledger.MaxPlans {
		return nil
	}

	return &ledger.Rejection{
		Code: ledger.GrantLimit, Field: "months", Value: fmt.Sprint(p.Months), Limit: fmt.Sprintf("%d at once", ledger.MaxPlans),
		Message: fmt.Sprintf("needs %d scheduled grants, and wallet %s has %d plans and scheduled grants already", needed, p.Wallet, plans),
		Instead: "end a plan or void a scheduled grant first (coffer wallet get)",
	}
}

// Check returns an error if a stored row is impossible.
func (p *Purchase) Check() error {
	switch {
	case !strings.HasPrefix(p.Name, namePrefix):
		return fmt.Errorf("its name does not begin with %s", namePrefix)
	case len(p.Taken) != p.Months:
		return fmt.Errorf("it has %d grants, but records the voids of %d", p.Months, len(p.Taken))
	case p.Room < 0 || p.Room > p.CarryUpTo:
		return fmt.Errorf("it has room for %d more credits, but carries over up to %d", p.Room, p.CarryUpTo)
	}
	return nil
}
