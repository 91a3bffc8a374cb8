package explorer

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// refusals are the rejections that stand for a rule of the model. Any other error is a fault.
var refusals = []ledger.Code{
	ledger.InsufficientBudget, ledger.DebtCapReached, ledger.OverCommitRefused,
	ledger.GrantIllegalState, ledger.GrantNotFound, ledger.BudgetIllegalState,
}

func isRefusal(err error) bool {
	var r *ledger.Rejection
	return errors.As(err, &r) && slices.Contains(refusals, r.Code)
}

// step applies an event to both sides, and returns the model's next state and any difference.
func (p *product) step(s *model.State, e model.Event) (*model.State, error) {
	next, accepted := s.Apply(e)
	switch err := p.send(s, e); {
	case err == nil && !accepted:
		return nil, errors.New("only the model refuses")
	case err != nil && (accepted || !isRefusal(err)):
		return nil, errors.New(storetest.Causes(err))
	}
	return next, cmp.Or(p.compareWallets(next), p.compareRest(next, e))
}

// compareRest compares what a total has left unpaid on the charge of the event e.
func (p *product) compareRest(s *model.State, e model.Event) error {
	if e.Kind.Opens() {
		e.Charge = len(s.Charges) - 1
	}
	if e.Charge < 0 || e.Charge >= len(s.Charges) || !s.Charges[e.Charge].HasTotal {
		return nil
	}

	res, err := p.Reservation(p.t.Context(), p.charges[e.Charge])
	if err != nil {
		return err
	}
	if got, want := int(res.Attempt(1).Owed()), s.Charges[e.Charge].Rest; got != want {
		return fmt.Errorf("charge %d has %d unpaid, want %d", e.Charge, got, want)
	}
	return nil
}

// holdings is what a customer sees of a wallet.
type holdings struct {
	credits map[model.Terms]int
	debt    int
}

func (h holdings) equal(o holdings) bool { return h.debt == o.debt && maps.Equal(h.credits, o.credits) }

func (p *product) holdings(wallet int) holdings {
	v, err := p.Wallet(p.t.Context(), wallets[wallet])
	if err != nil {
		p.t.Fatal(storetest.Causes(err))
	}

	h := holdings{credits: map[model.Terms]int{}, debt: int(v.Buckets[0].Debt())}
	plain := int(v.Total.Available) + h.debt
	for _, g := range v.Grants {
		terms := model.Terms{Priority: int(g.Priority), Ends: model.Never, Restricted: len(g.Kinds) > 0, Free: g.Free}
		if !g.Expires.IsZero() {
			terms.Ends = int(g.Expires.Sub(firstDay) / day)
		}
		h.credits[terms] += int(g.Amount)
		plain -= int(g.Amount)
	}

	h.credits[model.Terms{Ends: model.Never}] += plain
	maps.DeleteFunc(h.credits, func(_ model.Terms, amount int) bool { return amount == 0 })
	return h
}

func (p *product) compareWallets(s *model.State) error {
	for w := range wallets {
		got, want := p.holdings(w), holdings{s.Credits(w), s.Owed(w)}
		if !got.equal(want) {
			return fmt.Errorf("wallet %d has %+v, want %+v", w, got, want)
		}
	}
	return nil
}

// scan does what the expiry scanner would.
func (p *product) scan() error {
	for _, id := range wallets {
		var r *ledger.Rejection
		err := p.do(ledger.Command{Op: ledger.OpBreakage, Budget: id})
		if notDue := errors.As(err, &r) && r.Code == ledger.NotDue; err != nil && !notDue {
			return errors.New(storetest.Causes(err))
		}
	}
	return nil
}

// compareJournal compares, for each origin, what the entries of both wallets have written off and left funded.
func (p *product) compareJournal(s *model.State) error {
	if err := p.scan(); err != nil {
		return err
	}

	expired, funded := map[bool]int{}, map[bool]int{}
	for _, id := range wallets {
		for _, e := range p.AllEntries(id) {
			expired[e.OfFreeCredits()] += int(report.Expired(&e.Entry))
			funded[e.OfFreeCredits()] += int(e.Delta.Funded)
		}
	}

	for free, origin := range map[bool]string{false: "bought", true: "free"} {
		if want := s.Expired(free); expired[free] != want {
			return fmt.Errorf("the journal writes off %d %s credits, want %d", expired[free], origin, want)
		}
		if want := s.Funded(free); funded[free] != want {
			return fmt.Errorf("the journal funds %d %s credits, want %d", funded[free], origin, want)
		}
	}
	return cmp.Or(p.compareTokens(s), p.compareBooks(s))
}

// compareTokens compares the tokens and costs of each model in the totals of both wallets.
func (p *product) compareTokens(s *model.State) error {
	statesUsage := func(c model.Charge) bool {
		return c.HasTotal || c.Usage != model.Usage{} || c.Unbilled != model.Usage{}
	}
	if !slices.ContainsFunc(s.Charges, statesUsage) {
		return nil
	}

	got, byModel := map[string]model.Usage{}, views.Grouping{By: ledger.ModelAttribute}
	for _, id := range wallets {
		for page, more := (db.Page{}), true; more; more = page.Token != "" {
			statement, next, err := p.StatementTotals(p.t.Context(), views.StatementQuery{Wallet: id}, byModel, nil, page)
			if err != nil {
				return errors.New(storetest.Causes(err))
			}

			for _, total := range statement.Totals {
				got[total.Value] = got[total.Value].Plus(model.Usage{Tokens: int(total.Tokens.Input), Cost: int(total.Tokens.CostMicros)})
			}
			page.Token = next
		}
	}

	maps.DeleteFunc(got, func(_ string, u model.Usage) bool { return u == model.Usage{} })
	if want := s.Usages(); !maps.Equal(got, want) {
		return fmt.Errorf("the statements have the usage %v, want %v", got, want)
	}
	return nil
}

// compareReports compares the debt, and what each origin has spent or still has. It leaves the clock a minute ahead.
func (p *product) compareReports(s *model.State) error {
	q := reports.Query{Tenant: wallets[0].Tenant, Period: report.Period{From: firstDay, Cutoff: p.Clock.Now(), Zone: time.UTC}}
	p.Clock.Advance(time.Minute)
	origins, err := p.Reports().Origins(p.t.Context(), q)
	if err != nil {
		return err
	}

	debt := s.Owed(0) + s.Owed(1)
	want := map[string]int{report.Bought: s.Funded(false), report.Free: s.Funded(true), report.Overdraft: debt, "debt": debt}
	got := map[string]int{report.Bought: 0, report.Free: 0, report.Overdraft: 0, "debt": 0}
	for _, row := range origins {
		got[row.Origin] += int(row.Spent - row.Refunded)
		if row.Period.Contains(q.Cutoff) {
			got[row.Origin] += int(row.Outstanding)
		}
	}

	err = p.Reports().RollForward(p.t.Context(), q, func(row *report.Row) error {
		if row.Period.Contains(q.Cutoff) {
			got["debt"] += int(row.Debt)
		}
		return nil
	})
	if err == nil && !maps.Equal(got, want) {
		return fmt.Errorf("the reports have %v, want %v", got, want)
	}
	return err
}

func (p *product) audit() error {
	rep, err := p.Auditor().Audit(p.t.Context(), nil)
	if err == nil && !rep.OK() {
		return errors.New(storetest.Failures(rep))
	}
	return err
}

// auditWithReports brings the sums of reports up to date, so that the audit compares them with the books.
func (p *product) auditWithReports() error {
	for more := true; more; {
		var err error
		if _, more, err = p.Lists.Follow(p.t.Context()); err != nil {
			return err
		}
	}
	return p.audit()
}
