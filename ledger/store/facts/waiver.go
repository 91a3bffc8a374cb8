package facts

import (
	"context"
	"strconv"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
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

// waive tells an order that a person has resolved the fact f, if that reports its gap or what is to collect. If that needs
// approval, it stores only the request, and returns the rejection as waits.
func (s *Store) waive(tx kv.Tx, now time.Time, f *fact.Fact, person, reason string) (waits *ledger.Rejection, _ error) {
	if f.Kind != fact.OrderUnbalanced && f.Kind != fact.OrderToCollect {
		return nil, nil
	}

	o := history.ReadToChange(s.db, tx, f.Tenant, f.Order)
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

	if amount > 0 {
		request := approval.NewAdministrative(ledger.OpWaive, f.Tenant, f.Order, f.Event, ledger.Caller{Person: person}, 0, []byte(action))
		request.Amount, request.Currency = amount, standing.Account.Price.Currency
		request.Total = amount + standing.GivenUp() + review.MovedBefore(&request.Command, benefits, request.Currency)
		request.Subject = ledger.Hash64(uint64(request.Total), strconv.FormatInt(amount, 10))

		if waits, err := s.approvals.Admit(tx, request, reason); waits != nil || err != nil {
			return waits, err
		}
	}

	decide(standing)
	o.Store(tx, now, false, order.Act{Kind: kind, By: person, Amount: amount, Currency: standing.Account.Price.Currency})
	return nil, nil
}

// RedoWaiver repeats the ResolveFact call whose request has been approved.
func (s *Store) RedoWaiver(ctx context.Context, r *approval.Request) error {
	id := fact.ID{Tenant: r.Tenant, Source: fact.SourcePayment, Event: r.Command.ID}
	_, _, err := s.ResolveFact(db.WithActor(ctx, r.Command.By.Person), id, r.Reason())
	return err
}
