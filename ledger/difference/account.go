package difference

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// Version returns the fingerprint of an order, or 0 if it has no history. A repair is refused once it has changed.
func (o *Order) Version() uint64 {
	if !o.History.IsOrder() {
		return 0
	}
	return wholeOf(o).standing.Version()
}

// whole is an order with its account.
type whole struct {
	*Order
	standing revision.Standing
	// benefits omits foreign reservations.
	benefits revision.Benefits
	account  account.Account
}

func wholeOf(o *Order) *whole {
	rows := revision.BenefitsOf(o.Reservations)
	standing := o.History.Standing(rows)
	return &whole{Order: o, standing: standing, benefits: rows.WithoutForeign(), account: standing.Account}
}

// finding is one difference of a whole order. Its zero value is none.
type finding struct {
	cases []casefile.Case
	// repair is nil if Coffer cannot tell which call was missed.
	repair *proposal
}

// StatementCases is like ofStatements, but knows the order's holds. A bank debit is in the statements for days before it
// succeeds, so the missing commit is only a warning while the holds wait for it.
func (o *Order) StatementCases() []casefile.Case {
	cases := ofStatements(o.Tenant, o.ID, o.History)
	for i := range cases {
		if c := &cases[i]; c.Kind == casefile.PaidNotCommitted && wholeOf(o).standing.AwaitsPayment() {
			c.Kind = casefile.PaidWhileHeld
			c.Evidence += "; the order's holds stand, so it may be a bank debit that is still processing"
		}
	}
	return cases
}

// ofStatements returns the cases of the payments that only an order has, or only its statements. Any other difference
// between the two shows in the order's verdict.
func ofStatements(tenant, order string, h *revision.History) (cases []casefile.Case) {
	funding := h.Funding()
	currency := funding.Accounted().Price.Currency
	add := func(kind casefile.Kind, payment string, amount int64, format string) {
		cases = append(cases, casefile.Case{
			Tenant: tenant, Kind: kind, Subject: subjectOfPayment(order, payment), Order: order, Amount: max(amount, -amount), Currency: currency,
			Evidence: fmt.Sprintf(format, money.Text(amount, currency), quote(payment)),
		})
	}

	for _, p := range funding.Uncommitted {
		if p.Net() != 0 {
			add(casefile.PaidNotCommitted, p.ID, p.Net(), "the statements add up to %s for payment %s, which no commit has reported")
		}
	}

	for i := range h.Payments {
		if p := &h.Payments[i]; funding.IsMissing(p) {
			add(casefile.NotInStatement, p.ID, funding.MoneyOf(p).Amount, "%s was committed as payment %s, which the statements of its channel lack")
		}
	}
	return cases
}

func subjectOfPayment(order, payment string) string { return order + "/" + payment }

func hasCase(cases []casefile.Case, c *casefile.Case) bool {
	return slices.ContainsFunc(cases, func(other casefile.Case) bool { return other.Kind == c.Kind && other.Subject == c.Subject })
}

// stake is what a difference means for one benefit.
type stake struct {
	key     ledger.OrderKey
	attempt *ledger.Attempt
	amount  int64
}

// heldAndSpent returns the money that a reservation ties up, which may be none.
func heldAndSpent(res *ledger.Reservation) stake {
	a := revision.Active(res)
	if a == nil {
		return stake{}
	}
	return stake{res.Key, a, a.Leg.Held + revision.NetSpent(a)}
}

// caseOf returns a case about one stake.
func (o *Order) caseOf(kind casefile.Kind, s stake, evidence string) casefile.Case {
	return casefile.Case{
		Tenant: o.Tenant, Kind: kind, Subject: casefile.SubjectOf(s.key, s.attempt.Number), Order: o.ID,
		Budget: s.attempt.Leg.Bucket.Budget, Amount: s.amount, Currency: s.attempt.Leg.Currency, Evidence: evidence,
	}
}

// casesOf returns the cases of one difference. Each campaign that has a stake gets one, because a case freezes only its
// own budget. Without campaigns the wallets do, and without any benefit the order does, with the given amount.
func (w *whole) casesOf(kind casefile.Kind, stakes []stake, amount int64, evidence string) (cases []casefile.Case) {
	if len(stakes) == 0 {
		return []casefile.Case{{
			Tenant: w.Tenant, Kind: kind, Subject: w.ID, Order: w.ID, Amount: amount, Currency: w.account.Price.Currency, Evidence: evidence,
		}}
	}

	hasCampaign := slices.ContainsFunc(stakes, func(s stake) bool { return !w.isWallet(s.attempt) })
	for _, s := range stakes {
		c := w.caseOf(kind, s, evidence)

		// Before store format 7, a wallet could get a case beside a campaign.
		if !hasCampaign || !w.isWallet(s.attempt) || hasCase(w.Open, &c) {
			cases = append(cases, c)
		}
	}
	return cases
}

// spent returns the benefits that are spent.
func (w *whole) spent() (stakes []stake) {
	for _, res := range w.benefits {
		if a := revision.Active(res); a != nil && revision.IsPaid(a) {
			stakes = append(stakes, stake{res.Key, a, revision.NetSpent(a)})
		}
	}
	return stakes
}

// held returns the benefits that are held.
func (w *whole) held() (stakes []stake) {
	for _, res := range w.benefits {
		if a := revision.Active(res); a != nil && a.State == ledger.StateReserved {
			stakes = append(stakes, stake{res.Key, a, a.Leg.Held})
		}
	}
	return stakes
}

// unspent returns what a payment for r would spend.
func (w *whole) unspent(r *revision.Revision) (stakes []stake) {
	for i := range r.Costs {
		cost := &r.Costs[i]
		lacks, due := w.benefits.Lacks(cost)
		if a := w.benefits.Attempt(cost); a != nil && due {
			stakes = append(stakes, stake{w.benefits.Get(cost.Benefit).Key, a, lacks})
		}
	}
	return stakes
}

// offers returns the revisions with lines that a payment can still buy, latest first.
func (w *whole) offers() (found []*revision.Revision) {
	for _, r := range slices.Backward(w.standing.Offers()) {
		if r.Basket != nil {
			found = append(found, r)
		}
	}
	return found
}

// isUnpaid reports whether no payment has bought the order, or its purchase has gone back with the payment.
func (w *whole) isUnpaid() bool {
	return !w.standing.HasTotal() || w.account.Gap.Verdict == ledger.VerdictUnpaid
}

func (w *whole) isWallet(a *ledger.Attempt) bool {
	return slices.Contains(w.Wallets, a.Leg.Bucket.Budget)
}

func (w *whole) money(amount int64) string { return money.Text(amount, w.account.Price.Currency) }

func quote(s string) string { return fmt.Sprintf("%.60q", s) }
