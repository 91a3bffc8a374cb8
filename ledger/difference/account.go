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

// HasAccount reports whether the order is compared and repaired as a whole. That takes a total.
func (o *Order) HasAccount() bool { return o.History.Funding().HasAccount() }

// Version returns the fingerprint of an order that has an account. A repair is refused once it has changed.
func (o *Order) Version() uint64 {
	return wholeOf(o).standing.Version()
}

// whole is an order with its account.
type whole struct {
	*Order
	history  *revision.History
	standing revision.Standing
	benefits revision.Benefits
	account  account.Account
}

func wholeOf(o *Order) *whole {
	benefits := revision.BenefitsOf(o.Reservations)
	h := o.History.Folded(benefits)
	standing := h.Standing(benefits)
	return &whole{Order: o, history: h, standing: standing, benefits: benefits, account: standing.Account}
}

// finding is one difference of a whole order. Its zero value is none.
type finding struct {
	cases []casefile.Case
	// repair is nil if Coffer cannot tell which call was missed.
	repair *proposal
}

// ofAccount implements Of for an order with an account.
func ofAccount(o *Order) (cases []casefile.Case) {
	add := func(found []casefile.Case) {
		for _, c := range found {
			if !hasCase(cases, &c) {
				cases = append(cases, c)
			}
		}
	}

	add(o.StatementCases())
	if o.File != nil {
		add(wholeOf(o).compareFile().cases)
	}

	// A file that names two equal benefits shows that they are no duplicates, so it has the last word on those.
	overruled := func(c casefile.Case) bool { return o.File != nil && c.Kind == casefile.HeldTwice }
	add(slices.DeleteFunc(ofMessages(o), overruled))
	add(duplicatesInFile(o))
	return cases
}

// ofMessages compares the benefits with the order's facts and registered payments.
func ofMessages(o *Order) []casefile.Case {
	withoutFile := *o
	withoutFile.File = nil
	return ofBenefits(&withoutFile)
}

// duplicatesInFile returns the HELD_TWICE cases of an order that is compared with a file.
func duplicatesInFile(o *Order) []casefile.Case {
	if o.File == nil {
		return nil
	}
	return slices.DeleteFunc(ofBenefits(o), func(c casefile.Case) bool { return c.Kind != casefile.HeldTwice })
}

// StatementCases is like [OfStatements], but knows the order's holds. A bank debit is in the statements for days before it
// succeeds, so the missing commit is only a warning while the holds wait for it.
func (o *Order) StatementCases() []casefile.Case {
	cases := OfStatements(o.Tenant, o.ID, o.History)
	for i := range cases {
		if c := &cases[i]; c.Kind == casefile.PaidNotCommitted && wholeOf(o).standing.AwaitsPayment() {
			c.Kind = casefile.PaidWhileHeld
			c.Evidence += "; the order's holds stand, so it may be a bank debit that is still processing"
		}
	}
	return cases
}

// OfStatements returns the cases of the payments that only an order has, or only its statements. Any other difference
// between the two shows in the order's verdict.
func OfStatements(tenant, order string, h *revision.History) (cases []casefile.Case) {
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

// casesOf returns the cases of one difference. Each campaign that has a stake gets one, because a case freezes only its
// own budget. Without campaigns the wallets do, and without any benefit the order does, with the given amount.
func (w *whole) casesOf(kind casefile.Kind, stakes []stake, amount int64, evidence string) (cases []casefile.Case) {
	c := casefile.Case{
		Tenant: w.Tenant, Kind: kind, Subject: w.ID, Order: w.ID, Amount: amount, Currency: w.account.Price.Currency, Evidence: evidence,
	}
	if len(stakes) == 0 {
		return []casefile.Case{c}
	}

	hasCampaign := slices.ContainsFunc(stakes, func(s stake) bool { return !w.isWallet(s.attempt) })
	for _, s := range stakes {
		c.Subject, c.Budget = casefile.SubjectOf(s.key, s.attempt.Number), s.attempt.Leg.Bucket.Budget
		c.Amount, c.Currency = s.amount, s.attempt.Leg.Currency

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

// offers returns the revisions with a total that a payment can still buy, latest first.
func (w *whole) offers() (found []*revision.Revision) {
	for _, r := range slices.Backward(w.standing.Offers()) {
		if r.Price != nil {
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
