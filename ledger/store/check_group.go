package store

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
)

// A group of checks shares a transaction and its reads. Each check has a batch of its own, so that none sees the trial
// of another. Their guesses are then counted in the order of arrival.

// maxGroupAttempts is the number of attempts after which a group is split, since one guesser may cause its conflicts.
const maxGroupAttempts = 3

var errGroupContended = errors.New("the checks keep conflicting")

// check is a query in progress.
type check struct {
	index    int // in its call
	trial    ledger.Command
	guesser  string
	codeType ledger.CodeType
	count    UseCount

	// The other fields are results of the last attempt.
	result CodeCheck
	reply  ledger.Reply
	err    error
	tried  redeem.Tried
	// locks is set if a guess of the group has used up its shopper's limit.
	locks bool
	// demand is as in a batch. A shopper whose code is refused sends no order.
	demand []kv.KeyValue
}

// runChecks gives each check its result. If one of them may have failed the transaction, it runs each half again.
func (s *Store) runChecks(ctx context.Context, checks []*check) {
	err := s.transactChecks(ctx, checks)
	if err != nil && len(checks) > 1 && mayBeOneCheck(err) {
		var halves sync.WaitGroup
		halves.Go(func() { s.runChecks(ctx, checks[:len(checks)/2]) })
		halves.Go(func() { s.runChecks(ctx, checks[len(checks)/2:]) })
		halves.Wait()
		return
	}

	for _, c := range checks {
		c.err = err
		if err == nil && c.tried.Evaluated {
			s.codeResults.add(&c.reply, true)
		}
		if c.locks { // so that this node's views see the lock at once
			s.tenantChanges.count(c.trial.Key.Tenant)
		}
	}
}

// mayBeOneCheck reports whether a group's error may come from a single check, and not from an unavailable store.
func mayBeOneCheck(err error) bool {
	code := db.Rejection(err).Code
	return errors.Is(err, errGroupContended) || code != ledger.Unavailable && code != ledger.OutcomeUnknown
}

// transactChecks runs checks in one transaction, with the round trips of [Store.dryRun].
func (s *Store) transactChecks(ctx context.Context, checks []*check) (err error) {
	defer rejectPanic(&err)
	s.probeDistance(ctx)

	trials := make([]*ledger.Command, len(checks))
	for i, c := range checks {
		trials[i] = &c.trial
	}

	return s.db.Run(ctx, func(tx kv.Tx, a kv.Attempt) error {
		if a.Number > maxGroupAttempts && len(checks) > 1 {
			return errGroupContended
		}

		g := checkGroup{s: s, tx: sharingTx{tx, newSharedReads(nil)}, now: s.db.Now(), distant: s.hints.distance() >= distantFrom}
		err := db.Interleave(tx.Snapshot(), len(checks), func(r kv.Reader, i int) (err error) {
			defer rejectPanic(&err) // here the stack is still known
			if i == 0 {
				g.tx.reads.source = r // all calls get the same reader
				s.lookUpCodes(ctx, g.tx.reads, trials...)
			}
			return g.decide(checks[i])
		})
		if err != nil {
			return err
		}

		for _, c := range checks {
			writeDemand(tx, c.demand)
		}
		return g.countGuesses(checks)
	})
}

// rejectPanic, when deferred, turns a panic into an error.
func rejectPanic(err *error) {
	if p := recover(); p != nil {
		*err = &ledger.Rejection{
			Code: ledger.Internal, Message: "the check failed inside the ledger", Cause: fmt.Errorf("panic: %v\n%s", p, debug.Stack()),
		}
	}
}

// checkGroup is one transaction attempt of a group.
type checkGroup struct {
	s       *Store
	tx      sharingTx
	now     time.Time
	distant bool
}

// decide runs the trial of a check. Most orders hold nothing yet, which one read shows, so it tries without the order first.
// That costs other orders a round of reads, which is too much if the store is distant.
func (g *checkGroup) decide(c *check) error {
	key := c.trial.Key
	g.tx.reads.assumeAbsent(g.s.keys.Reservation(key))
	g.tx.reads.assumeAbsent(g.s.keys.TenantCutoff(key.Tenant)) // it only dates blocks
	g.coverShares(&c.trial)

	if key.Order == "" || g.distant {
		return g.try(c, key.Order != "")
	}

	reservations := history.ReadReservations(g.s.keys, g.tx.reads, key.Tenant, key.Order)
	if err := g.try(c, false); err != nil {
		return err
	}
	rows, _, err := reservations.Wait()
	if err != nil || len(rows) == 0 {
		return err
	}
	return g.try(c, true)
}

// coverShares reads the shares of a shared code and their total as one range.
func (g *checkGroup) coverShares(c *ledger.Command) {
	hint, shared := g.s.sharedCodes.Get(redeem.Key{Tenant: c.Key.Tenant, ID: c.CodeID})
	if !shared {
		return
	}

	total := g.s.keys.Shares(c.Key.Tenant, new(ledger.CodeUse(hint.ID, true)))
	g.tx.reads.cover(kv.Range{Begin: total, End: total.All().End})
}

func (g *checkGroup) try(c *check, withOrder bool) (err error) {
	b := g.s.newDryBatch(g.tx, g.now, c.guesser)
	c.result, c.reply, err = b.checkCode(c.trial, c.codeType, c.count, withOrder)
	if err != nil {
		return err
	}

	c.tried = b.codes.Tried
	c.demand = b.demand
	b.saveHints()
	return nil
}

func (g *checkGroup) countGuesses(checks []*check) error {
	guesses := redeem.New(g.tx, g.s.keys, g.now, &g.s.guesses, nil)
	for _, c := range checks {
		if !c.tried.Evaluated {
			continue
		}

		guesses.Guesser = c.guesser
		if err := countGuess(&guesses, &c.trial, c.tried, &c.reply); err != nil {
			return err
		}
		c.locks = guesses.HasLocked()
	}

	guesses.Flush()
	return nil
}
