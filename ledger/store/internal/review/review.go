// Package review handles the commands that involve a person, within one transaction attempt: it asks for approvals, and
// opens and closes cases.
package review

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Reservations provides the reservations that the transaction has read.
type Reservations interface {
	// Reservation returns nil if the transaction has not read the reservation.
	Reservation(ledger.OrderKey) *ledger.Reservation
}

// Desk caches approval rows. Unlike the other parts of a batch, it writes its changes at once.
type Desk struct {
	// DryRun is set for previews, which do not wait for approvals. Missing is then how many they lack.
	DryRun  bool
	Missing int
	// Applying is set while a request is being written. A panic during that time must abort the attempt.
	Applying bool
	// Exempt is a command that needs no approval, because it follows from another, such as the void of a replacement.
	Exempt *ledger.Command
	// probing is set during CheckBudget.
	probing bool

	tx           kv.Tx
	now          time.Time
	db           *db.DB
	approvals    *approvals.Approvals
	cases        *cases.Cases
	reservations Reservations

	policies  cell.Map[string, cell.Cell[*approval.Policy]]
	requests  cell.Map[requestID, cell.Cell[*approval.Request]]
	movements cell.Map[string, cell.Cell[approval.Recent]] // by key
	indexes   cell.Map[ledger.OrderKey, kv.Rows]
	// unfetched holds the commands whose cases prefetchCases has yet to read.
	unfetched []*ledger.Command
}

// New returns the Desk of tx.
func New(tx kv.Tx, now time.Time, d *db.DB, a *approvals.Approvals, c *cases.Cases, reservations Reservations) Desk {
	return Desk{tx: tx, now: now, db: d, approvals: a, cases: c, reservations: reservations}
}

// Prefetch issues the reads of the approval policies and requests of a batch's commands.
func (s *Desk) Prefetch(cmds []*ledger.Command) {
	s.unfetched = cmds
	for _, c := range cmds {
		if target := resolveTarget(c); target != nil {
			c = target
		} else if !c.Approvable() {
			continue
		}
		s.policy(tenantOf(c)).Prefetch(s.tx, cell.Serializable)
		s.request(requestOf(c)).Prefetch(s.tx, cell.Serializable)
		s.prefetchSums(c)
		if c.IsEnteredReturn() {
			s.requestIndex(c.Key)
		}
		if c.Op == ledger.OpUndoRefund {
			s.request(requestOf(refundOf(c))).Prefetch(s.tx, cell.Serializable)
		}
	}
}

// ChangeCases opens a review case when funds that are owed, such as a late commit, cannot be collected. It closes the
// case when the funds are collected. It also opens one if the decision d on the view v is beyond its wallet's history.
func (s *Desk) ChangeCases(v *ledger.View, d *ledger.Decision) error {
	if d.Attempt == nil {
		return nil
	}
	after := casefile.OfAttempt(v.Row.Key, d.Attempt)
	after = append(after, casefile.OfWalletHistory(v, d.Attempt)...)

	stored := v.Row.Attempt(d.Attempt.Number)
	if after == nil && !d.Attempt.CaseOpened && stored.UnpaidCharge() == nil {
		return nil
	}
	if err := s.prefetchCases(); err != nil {
		return err
	}
	before := casefile.OfAttempt(v.Row.Key, stored)
	return s.cases.Change(s.tx, s.now, before, after, "the amount was later committed")
}

// prefetchCases reads, in one round trip, all cases that the batch's commands may change. It runs when the first
// command changes a case. Cases are rare but come in bursts, such as late payments after an outage.
func (s *Desk) prefetchCases() error {
	var possible []casefile.Case
	for _, c := range s.unfetched {
		if target := resolveTarget(c); target != nil {
			c = target
		}
		if c.Key.IsCharge() { // a total may leave a rest, also on an attempt that it opens
			possible = append(possible, casefile.Case{Tenant: c.Key.Tenant, Kind: casefile.UnpaidWork, Subject: casefile.SubjectOf(c.Key, c.Attempt)})
		}
		if c.Approvable() || c.Stage != 0 {
			possible = append(possible, casefile.Case{Tenant: tenantOf(c), Kind: casefile.ApprovalAsked, Subject: approval.IDOf(c)})
		}
		res := s.reservations.Reservation(c.Key)
		for i := 0; res != nil && i < len(res.Attempts); i++ {
			attempt := res.Attempts[i]
			attempt.CaseOpened, attempt.Unpaid, attempt.RejectedCommits = true, nil, nil
			attempt.Leg.Lapsed++ // OfAttempt omits a case with a zero amount; the amount does not affect the ID
			possible = append(possible, casefile.OfAttempt(res.Key, &attempt)...)
			subject := casefile.SubjectOf(res.Key, attempt.Number)
			possible = append(possible, casefile.Case{Tenant: c.Key.Tenant, Kind: casefile.WalletHistory, Subject: subject})
		}
	}
	s.unfetched = nil
	if err := s.cases.Prefetch(s.tx, nil, possible); !schema.IsCorrupt(err) {
		return err
	}
	return nil // only a command that needs the corrupt case fails
}

// resolveTarget returns the target command of a Resolve, or nil if the target cannot have an approval request.
func resolveTarget(c *ledger.Command) *ledger.Command {
	if c.Op != ledger.OpResolve || !c.Target.Proposable() {
		return nil
	}
	return &ledger.Command{Op: c.Target, Key: c.Key, Attempt: c.Attempt, ID: c.ID}
}

func tenantOf(c *ledger.Command) string {
	if c.Op.OnBudget() {
		return c.Budget.Tenant
	}
	return c.Key.Tenant
}
