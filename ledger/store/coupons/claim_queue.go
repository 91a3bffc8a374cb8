package coupons

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
)

// maxClaims is the maximum number of claims, and of spare codes, that one transaction handles.
const maxClaims = 256

// claimQueue combines this process's concurrent claims on one budget into transactions. A waiting caller runs each
// transaction, so the queue has no goroutine of its own.
type claimQueue struct {
	// waiting and callers are guarded by Store.mu.
	waiting []*claim
	callers int
	// turn is held by the caller that runs a transaction. It guards cursor and spare.
	turn chan struct{}
	// cursor is the key in the stock index after which the next transaction looks for codes.
	cursor []byte
	// spare is the number of extra codes to read, because recent ones turned out to be used.
	spare int
}

// claim is one call of Claim.
type claim struct {
	coupon.ClaimRequest
	abandoned func() error
	done      chan struct{}
	// The result is view and replayed, or err. With neither, the claim needs another transaction.
	view     *View
	replayed bool
	err      error
	// assigned is the code that an attempt of the current transaction gave to this claim.
	assigned string
}

// Claim assigns a code from a budget's stock to a customer. If the customer has used the key on this budget before,
// Claim returns the same code with replayed set.
func (s *Store) Claim(ctx context.Context, req coupon.ClaimRequest) (v *View, replayed bool, err error) {
	if rej := req.Check(); rej != nil {
		return nil, false, rej
	}
	c := &claim{ClaimRequest: req, abandoned: ctx.Err, done: make(chan struct{})}
	q := s.join(c)
	defer s.leave(req.Budget, q)
	for {
		select {
		case <-c.done:
			return c.view, c.replayed, c.err
		case <-ctx.Done():
			return nil, false, &ledger.Rejection{Code: ledger.OutcomeUnknown, Message: "the call ended before its claim was confirmed", Instead: "send the same request again", Cause: ctx.Err()}
		case q.turn <- struct{}{}:
			s.serve(context.WithoutCancel(ctx), q, c)
		}
	}
}

func (s *Store) join(c *claim) *claimQueue {
	s.mu.Lock()
	defer s.mu.Unlock()
	q := s.queues[c.Budget]
	if q == nil {
		q = &claimQueue{turn: make(chan struct{}, 1)}
		s.queues[c.Budget] = q
	}
	q.waiting = append(q.waiting, c)
	q.callers++
	return q
}

// leave drops an idle queue unless it has a cursor, so only budgets that have had a stock take memory.
func (s *Store) leave(b ledger.BudgetID, q *claimQueue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if q.callers--; q.callers == 0 {
		if q.waiting = nil; q.cursor == nil {
			delete(s.queues, b)
		}
	}
}

// serve runs one transaction for the waiting claims, unless the caller's own is done, and releases the turn.
func (s *Store) serve(ctx context.Context, q *claimQueue, own *claim) {
	defer func() { <-q.turn }()
	select {
	case <-own.done:
		return
	default:
	}
	s.mu.Lock()
	n := min(len(q.waiting), maxClaims)
	claims := slices.DeleteFunc(slices.Clone(q.waiting[:n]), func(c *claim) bool { return c.abandoned() != nil })
	q.waiting = slices.Delete(q.waiting, 0, n)
	s.mu.Unlock()
	if len(claims) == 0 {
		return
	}
	var err error = &ledger.Rejection{Code: ledger.Internal, Message: "the claim could not be decided"}
	defer func() { s.finish(q, claims, err) }() // also after a panic, which would leave the other callers waiting
	t := claimTx{s: s, budget: own.Budget, claims: claims, cursor: q.cursor, spare: q.spare}
	if err = s.db.TransactRecent(ctx, t.run); err != nil {
		return
	}
	if q.spare = min(2*t.skipped, maxClaims); t.last != nil {
		q.cursor = t.last
	}
}

// finish wakes the callers whose claims are decided, and returns the others to the front of the queue.
func (s *Store) finish(q *claimQueue, claims []*claim, err error) {
	var undecided []*claim
	for _, c := range claims {
		switch {
		case err != nil:
			c.view, c.replayed, c.err = nil, false, err
		case c.view == nil && c.err == nil:
			undecided = append(undecided, c)
			continue
		case c.view != nil && !c.replayed:
			s.Totals.Claimed.Add(1)
		}
		close(c.done)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	q.waiting = slices.Insert(q.waiting, 0, undecided...)
}
