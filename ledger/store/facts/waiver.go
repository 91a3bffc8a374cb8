package facts

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/internal/review"
)

// A person who resolves the fact of an order's gap accepts that gap, and one who resolves the fact of its collection writes
// that off. To forgive 800 costs the shop as much as to collect the 800 and refund them, so the rules for refunds apply.

// waiver is what resolving a fact does to its order.
type waiver struct {
	// request is nil if the order loses no money.
	request *approval.Request
	apply   func(tx kv.Tx, now time.Time)
}

// readWaiver returns nil unless the fact f reports an order's gap, or what is to collect.
func (s *Store) readWaiver(r kv.Reader, f *fact.Fact, person string) (*waiver, error) {
	if f.Kind != fact.OrderUnbalanced && f.Kind != fact.OrderToCollect {
		return nil, nil
	}

	o := history.ReadToChange(s.db, r, f.Tenant, f.Order)
	if err := o.Wait(); err != nil {
		return nil, err
	}
	if o.Unsettled() { // the amount may be about to change
		return nil, ledger.OrderIsPending(f.Order)
	}
	if o.Overfull || !o.History.IsOrder() {
		return nil, nil
	}

	benefits, err := o.Benefits()
	if err != nil {
		return nil, err
	}

	standing := o.History.Standing(benefits)
	kind, action, amount, decide := order.Accepted, approval.AcceptShortfall, -standing.OpenGap.Amount, revision.AcceptGap
	if f.Kind == fact.OrderToCollect {
		kind, action, amount, decide = order.WrittenOff, approval.WriteOff, standing.Account.ToCollect, revision.WriteOff
	}

	w := &waiver{apply: func(tx kv.Tx, now time.Time) {
		decide(standing)
		o.Store(tx, now, false, order.Act{Kind: kind, By: person, Amount: amount, Currency: standing.Account.Price.Currency})
	}}

	if amount > 0 {
		request := approval.NewAdministrative(ledger.OpWaive, f.Tenant, f.Order, f.Event, ledger.Caller{Person: person}, 0, []byte(action))
		request.Amount, request.Currency = amount, standing.Account.Price.Currency
		request.Total = amount + standing.GivenUp() + review.MovedBefore(&request.Command, benefits, request.Currency)
		request.Subject = ledger.Hash64(uint64(request.Total), strconv.FormatInt(amount, 10))
		w.request = request
	}
	return w, nil
}

// waive tells an order that a person has resolved the fact f. If that needs approval, it stores only the request, and
// returns the rejection as waits.
func (s *Store) waive(tx kv.Tx, now time.Time, f *fact.Fact, person, reason string) (waits *ledger.Rejection, _ error) {
	w, err := s.readWaiver(tx, f, person)
	if w == nil {
		return nil, err
	}

	if w.request != nil {
		if waits, err := s.approvals.Admit(tx, w.request, reason); waits != nil || err != nil {
			return waits, err
		}
	}

	w.apply(tx, now)
	return nil, nil
}

// OfCase describes the fact of a case.
type OfCase struct {
	ID fact.ID
	// Waiver is the request that ResolveFact would make, or nil if it gives no money up.
	Waiver *approval.Request
}

// FactOfCase returns the fact that has opened a case, or nil if there is none or it is settled. The case's subject has the
// form SOURCE/EVENT. Both parts may contain slashes, so it tries each slash as the separator.
func (s *Store) FactOfCase(ctx context.Context, c *casefile.Case) (found *OfCase, err error) {
	var candidates []fact.ID
	for i, char := range c.Subject {
		if char == '/' {
			candidates = append(candidates, fact.ID{Tenant: c.Tenant, Source: c.Subject[:i], Event: c.Subject[i+1:]})
		}
	}

	hasOpened := func(row *fact.Row) bool {
		return row != nil && slices.ContainsFunc(row.Cases(), func(own casefile.Case) bool { return own.ID() == c.ID() })
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		found = nil
		rows, err := db.Gather(r, candidates, s.findFact)
		i := slices.IndexFunc(rows, hasOpened)
		if err != nil || i < 0 {
			return err
		}

		found = &OfCase{ID: candidates[i]}
		w, err := s.readWaiver(r, &rows[i].Fact, "")
		if w != nil {
			found.Waiver = w.request
		}
		if errors.Is(err, ledger.OrderIsPending(c.Order)) { // the case must stay readable meanwhile
			return nil
		}
		return err
	})
	return found, err
}

// RedoWaiver repeats the ResolveFact call whose request has been approved.
func (s *Store) RedoWaiver(ctx context.Context, r *approval.Request) error {
	id := fact.ID{Tenant: r.Tenant, Source: fact.SourcePayment, Event: r.Command.ID}
	_, _, err := s.ResolveFact(db.WithActor(ctx, r.Command.By.Person), id, r.Reason())
	return err
}
