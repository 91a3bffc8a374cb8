package limits

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/exceptions"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Change lists the fields for Update to modify. Nil fields are left unchanged.
type Change struct {
	Max          *int64
	Paused       *bool
	Starts, Ends *time.Time
	// Exceptions change those with the same subjects. A negative maximum removes the exception. One without an end keeps
	// the end that it has, and [NoEnd] removes that.
	Exceptions []ledger.Exception
	// AlertPercents replaces all alerts.
	AlertPercents *[]int
	AlertOnSpend  *bool
	// ExpectedVersion is the version that the limit must have, unless it has the new values already.
	ExpectedVersion *uint64
}

// NoEnd is the end with which a [Change] makes an exception permanent.
var NoEnd = time.Unix(0, 0)

// completeEnds gives each of the folded changes the end that its exception is to have.
//
// Ann has 900 until March, and support raises that to 1,000. She must not keep 1,000 for ever. An end that has passed does
// not stay, because the change would then have no effect.
func completeEnds(l *ledger.Limit, changes []ledger.Exception, now time.Time) {
	ends := map[string]time.Time{}
	for _, e := range l.Exceptions {
		if e.Active(now) {
			ends[e.EncodedSubject()] = e.Ends
		}
	}

	for i := range changes {
		switch e := &changes[i]; {
		case e.Ends.Equal(NoEnd):
			e.Ends = time.Time{}
		case e.Ends.IsZero() && e.Max >= 0:
			e.Ends = ends[e.EncodedSubject()]
		}
	}
}

// apply changes l. exceptions holds c.Exceptions, as they are to be stored.
func (c *Change) apply(l *ledger.Limit, exceptions []ledger.Exception) *ledger.Rejection {
	if c.Max != nil {
		l.Max = *c.Max
	}
	if c.Paused != nil {
		l.Paused = *c.Paused
	}
	if c.Starts != nil {
		l.Starts = *c.Starts
	}
	if c.Ends != nil {
		l.Ends = *c.Ends
	}
	if c.AlertPercents != nil {
		l.AlertPercents = *c.AlertPercents
	}
	if c.AlertOnSpend != nil {
		l.AlertOnSpend, l.AlertOnHold = *c.AlertOnSpend, !*c.AlertOnSpend
	}
	return l.ChangeExceptions(exceptions)
}

// Update modifies a limit. Existing holds are kept even if they exceed a lowered maximum. If a shared budget lists
// the limit, the change and the result cover all regions combined; see [Sharing].
func (s *Limits) Update(ctx context.Context, tenant, name string, c Change, by ledger.Caller) (l *ledger.Limit, err error) {
	if len(c.Exceptions) > ledger.MaxExceptionChanges { // before they are read
		return nil, ledger.CheckExceptionChanges(c.Exceptions)
	}
	return s.update(ctx, tenant, name, by, c.ExpectedVersion, c.Exceptions, func(l *ledger.Limit, folded []ledger.Exception) *ledger.Rejection {
		completeEnds(l, folded, s.db.Now())
		return c.apply(l, folded)
	})
}

// update applies the function change to a limit. changes holds the exceptions that it sets. It gets a folded copy
// of those, which it may complete.
func (s *Limits) update(
	ctx context.Context, tenant, name string, by ledger.Caller, expectedVersion *uint64, changes []ledger.Exception,
	change func(l *ledger.Limit, folded []ledger.Exception) *ledger.Rejection,
) (l *ledger.Limit, err error) {
	sharedBudget, err := s.sharedBudget(ctx, tenant, name)
	if err != nil {
		return nil, err
	}

	err = s.approvals.Change(ctx, func(tx kv.Tx, _ kv.Attempt) (*approval.Request, func() error, error) {
		var err error
		if l, err = Find(tx.Get(s.keys.Limit(tenant, name)), tenant, name); err != nil {
			return nil, nil, err
		}
		folded := l.Folded(changes)
		if err := exceptions.Load(tx, s.keys, l, folded); err != nil {
			return nil, nil, err
		}
		split, err := s.combineRegions(tx, sharedBudget, l)
		if err != nil {
			return nil, nil, err
		}

		old := *l
		if r := change(l, folded); r != nil {
			return nil, nil, r
		}
		if err := check(l, folded); err != nil {
			return nil, nil, err
		}
		if bytes.Equal(schema.EncodeLimit(l), schema.EncodeLimit(&old)) {
			return nil, nil, nil // no change
		}
		if r := cmp.Or(checkVersion(&old, expectedVersion), ledger.CheckAnyValues(folded)); r != nil {
			return nil, nil, r
		}
		if err := s.checkBacklog(tx, sharedBudget, &old, l); err != nil {
			return nil, nil, err
		}
		if l.AllRegions {
			if err := s.CheckOtherRegions(tx.Snapshot(), tenant); err != nil {
				return nil, nil, err
			}
		}
		l.Version++

		// A request cannot hold all exceptions of such a limit, so it holds those that change, removals included.
		proposed := *l
		if l.ExceptionRows {
			proposed.Exceptions = folded
		}
		write := func() error { return exceptions.Put(tx, tx, s.keys, &old, split(*l)) }
		return changeRequest(tenant, name, by, &old, &proposed), write, nil
	})
	if err != nil {
		return l, err
	}
	return s.withFirstExceptions(ctx, l)
}

// checkVersion rejects a change whose sender has seen another version of l. expected is nil for any.
func checkVersion(l *ledger.Limit, expected *uint64) *ledger.Rejection {
	if expected == nil || *expected == l.Version {
		return nil
	}
	return &ledger.Rejection{
		Code: ledger.IllegalState, Field: "expected_version", Value: fmt.Sprint(*expected), Limit: fmt.Sprint(l.Version),
		Message: "is not the current version of limit " + l.Name, Instead: "read the limit again (coffer limit get)",
	}
}

// check validates a new or changed limit. changes holds the exceptions that the call sets.
func check(l *ledger.Limit, changes []ledger.Exception) error {
	if rejection := l.Check(); rejection != nil {
		return rejection
	}
	if l.ExceptionRows {
		if rejection := ledger.CheckExceptionChanges(changes); rejection != nil {
			return rejection
		}
	}
	return nil
}

// Redo applies the limit change stored in an approved request.
func (s *Limits) Redo(ctx context.Context, r *approval.Request) error {
	name, by := r.Command.ID, r.Command.By
	if r.Change == nil {
		return s.Delete(ctx, r.Tenant, name, by)
	}

	next, err := schema.DecodeLimit(r.Tenant, name, r.Change)
	if err != nil {
		return err
	}

	if r.Subject == 0 { // Subject is the version of the limit to change, and 0 for a new limit
		_, _, err = s.Create(ctx, next, by)
		return err
	}
	_, err = s.update(ctx, r.Tenant, name, by, nil, next.Exceptions, func(l *ledger.Limit, _ []ledger.Exception) *ledger.Rejection {
		return applyProposal(l, next)
	})
	return err
}

// applyProposal changes l to the limit that a request proposes.
func applyProposal(l, proposed *ledger.Limit) *ledger.Rejection {
	current := *l
	*l = *proposed
	l.Created, l.Version = current.Created, current.Version

	proposesAllExceptions := !proposed.ExceptionRows && !current.ExceptionRows
	if proposesAllExceptions {
		return nil
	}

	l.Exceptions, l.ExceptionRows = current.Exceptions, current.ExceptionRows
	return l.ChangeExceptions(proposed.Exceptions)
}
