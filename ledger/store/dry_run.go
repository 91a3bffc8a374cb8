package store

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

type guesserKey struct{}

// GuessingAs makes the failed guesses of checks and previews count against the named caller, and not against the
// customers that it asks about.
func GuessingAs(ctx context.Context, caller string) context.Context {
	return context.WithValue(ctx, guesserKey{}, caller)
}

func guesserOf(ctx context.Context) string {
	caller, _ := ctx.Value(guesserKey{}).(string)
	return caller
}

// dryRun calls fn with a batch that writes nothing. fn must run c. If c has a coupon code, dryRun resolves the code's
// ID first and records the guess afterwards.
//
// That takes three round trips: a current read version, one round of reads, and the commit of the guess. An earlier
// version would have to be confirmed by the commit, which the next order in a hot bucket would always prevent.
func (s *Store) dryRun(ctx context.Context, c *ledger.Command, fn func(*batch) (ledger.Reply, error)) (reply ledger.Reply, err error) {
	if err := s.IdentifyCode(ctx, c); err != nil {
		return reply, err
	}
	s.probeDistance(ctx)

	var b *batch
	err = s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		b = s.newDryBatch(tx, s.db.Now(), guesserOf(ctx))
		s.lookUpCodes(ctx, b.tx, c)
		if reply, err = fn(b); err != nil {
			return err
		}
		b.saveHints()
		if !b.codes.Evaluated {
			return nil
		}
		guesses := redeem.New(tx, s.keys, b.now, &s.guesses, nil)
		guesses.Guesser = b.codes.Guesser
		err = countGuess(&guesses, c, b.codes.Tried, &reply)
		guesses.Flush()
		return err
	})
	if err != nil {
		return ledger.Reply{}, db.Rejection(err)
	}
	if b.codes.Evaluated {
		s.codeResults.add(&reply, true)
	}
	return reply, nil
}

// probeDistance measures the round trip once, because the node may not have run a batch yet.
func (s *Store) probeDistance(ctx context.Context) {
	if s.hints.remote() {
		return
	}

	probed := s.hints.probed.Swap(true)
	if !probed {
		s.MeasureRoundTrip(ctx)
	}
}

// newDryBatch returns a batch that writes nothing.
func (s *Store) newDryBatch(tx kv.Tx, now time.Time, guesser string) *batch {
	b := new(batch)
	b.beginDry(s, tx, now)
	b.codes.Guesser = guesser
	return b
}

// beginDry makes b a new batch that writes nothing.
func (b *batch) beginDry(s *Store, tx kv.Tx, now time.Time) {
	b.begin(s, dryTx{tx}, now)
	b.dryRun, b.review.DryRun, b.usage.DryRun = true, true, s.hints.remote()
}

// countGuess counts the codes that a dry run of c has refused. It replaces a reply that the caller must not learn.
func countGuess(guesses *redeem.Codes, c *ledger.Command, tried redeem.Tried, reply *ledger.Reply) error {
	err := guesses.RecordDryRun(c, tried)
	if errors.Is(err, &ledger.Rejection{Code: ledger.TooManyGuesses}) {
		*reply = ledger.Reply{Err: err}
		return nil
	}
	return err
}

// lookUpCodes fills in the budgets of the codes of cmds while a remote engine fetches the read version of r.
func (s *Store) lookUpCodes(ctx context.Context, r kv.Reader, cmds ...*ledger.Command) {
	if !s.hints.remote() {
		return
	}
	cmds = slices.DeleteFunc(slices.Clone(cmds), func(c *ledger.Command) bool { return !c.LacksCodeBudget() })
	if len(cmds) == 0 {
		return
	}

	r.Get(s.keys.Meta(schema.MetaIncarnation)) // any read requests the version
	ctx, cancel := s.nested(ctx)
	defer cancel()
	s.CodeBudgets(ctx, cmds)
}

// loadDryRun is like load. No routing has chosen buckets, so from a remote engine it reads all buckets of the
// commands' budgets.
func (b *batch) loadDryRun(cmds ...*ledger.Command) error {
	if !b.s.hints.remote() {
		return b.load(nil, cmds)
	}
	b.books.PrefetchAll(cmds[0].Budget)
	for _, request := range holdRequests(cmds) {
		b.books.PrefetchAll(request.budget)
	}
	for _, c := range redeem.Reserves(cmds, b.books.Issued) {
		if budget := b.s.hints.of(c.Budget).budget; budget != nil {
			b.codes.PredictCounters([]*ledger.Command{c}, []ledger.BucketID{budget.Route(c.Key)}, &b.s.sharedCodes)
		}
	}
	return b.load(nil, cmds)
}

// dryTx is a view of a transaction that reads without conflicts and drops all writes.
type dryTx struct{ kv.Tx }

func (t dryTx) Get(key []byte) kv.Value                       { return t.Snapshot().Get(key) }
func (t dryTx) Range(r kv.Range, opt kv.RangeOptions) kv.Rows { return t.Snapshot().Range(r, opt) }
func (dryTx) Set(_, _ []byte)                                 {}
func (dryTx) Clear([]byte)                                    {}
func (dryTx) ClearRange(kv.Range)                             {}
func (dryTx) Add(_, _ []byte)                                 {}
func (dryTx) SetStampedKey([]byte, int, []byte)               {}
func (dryTx) SetStampedValue([]byte, []byte, int)             {}
func (dryTx) AddReadConflict(kv.Range)                        {}
func (dryTx) AddWriteConflict(kv.Range)                       {}
