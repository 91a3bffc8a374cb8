package audit

import (
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// caseID identifies the subject of a case.
type caseID struct{ tenant, subject string }

// maxCases limits the number of attempts that are compared with their cases.
const maxCases = 1 << 18

func (a *audit) expectCase(k ledger.OrderKey, attempt uint32) {
	if len(a.cases) < maxCases {
		a.cases[caseID{k.Tenant, casefile.SubjectOf(k, attempt)}] = false
	}
}

func (a *audit) foundCase(id caseID) {
	if _, expected := a.cases[id]; expected {
		a.cases[id] = true
	}
}

// readCases checks cases against their subjects, and checks that each attempt flagged as having a case has one. The
// flags were read in an earlier phase, so a missing case cannot be the result of a race.
func (a *audit) readCases(ctx context.Context) error {
	err := tableAudit[casefile.Case]{
		Table: schema.Cases, phase: "cases", check: checkCases, valid: (*casefile.Case).Check, related: a.visitCase,
		state: func(c *casefile.Case) fmt.Stringer { return c.State },
	}.run(ctx, a)
	if err != nil {
		return err
	}
	a.rep.Cases = a.checks[checkCases].Checked
	for id, seen := range a.cases {
		if !seen {
			a.report(checkCases, "reservation %s of tenant %s is marked as having a case, but the case is missing", id.subject, id.tenant)
		}
	}
	return nil
}

// visitCase checks that the subject of an open case exists.
func (a *audit) visitCase(r kv.Reader, c *casefile.Case, f *findings) error {
	if c.Kind == casefile.LateCommit || c.Kind == casefile.UnpaidWork {
		a.foundCase(caseID{c.Tenant, c.Subject})
	}
	if c.State != casefile.Open {
		return nil
	}
	exists, err := a.subjectExists(r, c)
	if !exists {
		f.add(checkCases, "%s is open, but its subject no longer exists", describe(schema.Cases, c))
	}
	return err
}

// subjectExists reports whether the subject of a case still exists. It returns true for the kinds of case whose
// subject only reconciliation can verify.
func (a *audit) subjectExists(r kv.Reader, c *casefile.Case) (bool, error) {
	var expected []casefile.Case // the cases that the subject's current state calls for
	hasRows := func(rng kv.Range) (bool, error) {
		rows, _, err := r.Range(rng, kv.RangeOptions{Limit: 1}).Wait()
		return len(rows) > 0, err
	}
	switch {
	case c.Kind == casefile.DeadLetters:
		return hasRows(a.s.keys.DeadOf(queue.Place{Tenant: c.Tenant, Queue: c.Subject}).All())
	case c.Kind == casefile.EventsParked:
		return hasRows(a.s.keys.ParkedOf(schema.SinkID{Tenant: c.Tenant, Name: c.Subject}).All())
	case c.Kind == casefile.LateCommit, c.Kind == casefile.UnpaidWork:
		rows, _, err := r.Range(a.s.keys.OrderPrefix(c.Tenant, c.Order).All(), kv.RangeOptions{}).Wait()
		if err != nil {
			return false, err
		}
		for _, row := range rows {
			res, err := a.s.keys.DecodeReservationRow(row)
			if err != nil {
				return true, nil //nolint:nilerr // reported as an audit problem
			}
			for i := range res.Attempts {
				expected = append(expected, casefile.OfAttempt(res.Key, &res.Attempts[i])...)
			}
		}
	case c.Kind.OfFact():
		rows, _, err := r.Range(a.s.keys.FactsOf(c.Tenant, c.Order).All(), kv.RangeOptions{}).Wait()
		if err != nil {
			return false, err
		}
		for _, row := range rows {
			if got, err := a.s.keys.DecodeFactRow(row); err == nil {
				expected = append(expected, got.Cases()...)
			}
		}
	case c.Kind == casefile.SagaStuck:
		k := saga.Key{Tenant: c.Tenant, ID: c.Order}
		raw, _, err := r.Get(a.s.keys.Saga(k)).Wait()
		if err != nil {
			return false, err
		}
		if s, err := schema.DecodeSaga(k, raw); err == nil {
			expected = s.Cases()
		}
	case c.Kind == casefile.ApprovalAsked:
		q, err := approvals.AwaitRequest(r.Get(a.s.keys.Approval(c.Tenant, c.Subject)), c.Tenant, c.Subject)
		if err != nil && !schema.IsCorrupt(err) {
			return false, err
		}
		expected = q.Cases()
	case c.Kind == casefile.MissingHere:
		var err error
		if expected, err = a.statementCases(r, c); err != nil {
			return false, err
		}
	case c.Kind == casefile.UnappliedReport:
		return hasRows(a.s.keys.PaymentBacklogOf(c.Tenant, c.Subject))
	case c.Kind < casefile.ChainBreak: // the remaining kinds before ChainBreak are about payments
		payments, err := a.paymentsOf(r, c.Tenant, c.Order)
		if err != nil {
			return false, err
		}
		expected = payment.Cases(payments)
	default:
		return true, nil
	}
	return slices.ContainsFunc(expected, func(o casefile.Case) bool { return o.ID() == c.ID() }), nil
}

// statementCases returns the cases of every statement that c may refer to. The subject of c has the form
// CHANNEL/STATEMENT. Both parts may contain slashes, so every slash is tried as the separator.
func (a *audit) statementCases(r kv.Reader, c *casefile.Case) (all []casefile.Case, err error) {
	for i := range c.Subject {
		if c.Subject[i] != '/' {
			continue
		}
		st, err := a.s.due.FindStatement(r, c.Tenant, c.Subject[:i], c.Subject[i+1:])
		if err != nil && !schema.IsCorrupt(err) {
			return nil, err
		}
		if st != nil {
			all = append(all, st.Cases()...)
		}
	}
	return all, nil
}

// expectOpenCases checks that the given cases exist and are open or dismissed.
func (a *audit) expectOpenCases(r kv.Reader, expected []casefile.Case, f *findings) error {
	return db.Interleave(r, len(expected), func(r kv.Reader, i int) error {
		want := &expected[i]
		f.checked(checkCases)
		c, err := a.s.cases.Find(r, want.Tenant, want.ID())
		if err != nil && !schema.IsCorrupt(err) {
			return err
		}
		if c == nil || c.State != casefile.Open && !c.Dismissed {
			f.add(checkCases, "%s of tenant %s has no open case %s, though %s", want.Subject, want.Tenant, want.Kind, want.Evidence)
		}
		return nil
	})
}
