package kv

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
)

// Options configures the retries of [Transact].
type Options struct {
	// Timeout is the total time for all attempts. The default is 4 s.
	Timeout time.Duration
	// Retries is the maximum number of retries. The default is 32.
	Retries int
	// MaxBackoff caps the exponential backoff, which starts at 1 ms and uses full jitter. The default is 100 ms.
	// An overloaded engine gets longer pauses.
	MaxBackoff time.Duration
	// Recent, if not 0, is the version of a recent commit. The first attempt may use it as its read version, which
	// saves a round trip on a remote engine. The transaction remains strictly serializable: that attempt succeeds only
	// if its commit confirms that nothing it read, even through Snapshot, has changed since. Retries use a new version.
	Recent Version
	// Unvalidated leaves out that confirmation, so the transaction may miss commits after Recent.
	Unvalidated bool
	// Observer, if not nil, is told about each attempt.
	Observer Observer
}

// DefaultOptions returns the values used for zero Options fields.
func DefaultOptions() Options {
	return Options{Timeout: 4 * time.Second, Retries: 32, MaxBackoff: 100 * time.Millisecond}
}

func (o Options) withDefaults() Options {
	d := DefaultOptions()
	if o.Timeout <= 0 {
		o.Timeout = d.Timeout
	}
	if o.Retries <= 0 {
		o.Retries = d.Retries
	}
	if o.MaxBackoff <= 0 {
		o.MaxBackoff = d.MaxBackoff
	}
	return o
}

// Attempt describes the current attempt to the callback of [Transact].
type Attempt struct {
	// Number is the attempt number, starting at 1.
	Number int
	// MayHaveCommitted reports whether an earlier attempt had an unknown outcome, in which case its writes may be
	// visible.
	MayHaveCommitted bool
	// Stale reports whether the attempt may read at Options.Recent. Its reads may be out of date unless it commits.
	Stale bool
}

// Transact runs fn in a transaction and commits it, retrying on retryable errors. Because fn may run several times,
// it must have no side effects and must not reuse values read by an earlier attempt.
//
// If fn returns an error of its own, Transact stops and discards that attempt. It returns the error unchanged, or
// wrapped in a *TxError with outcome Unknown if an earlier attempt may have committed. The exception is an attempt that
// read at Options.Recent: outdated reads may have caused its error, so Transact retries it.
//
// All other errors are a *TxError. With outcome Unknown, an attempt may have committed or may still commit after
// Transact returns.
//
// If the engine throttles a transaction with PriorityBatch, Transact waits and starts over with a new Options.Timeout,
// for up to about a minute.
func Transact(ctx context.Context, s Store, opt Options, fn func(Tx, Attempt) error) (Stamp, error) {
	for n := 0; ; n++ {
		stamp, err := transact(ctx, s, opt, fn)
		if n == maxYields || !mustYield(ctx, err) || !pause.For(ctx, pause.Backoff(firstYieldDelay, maxYieldDelay, n)) {
			return stamp, err
		}
	}
}

// transact runs attempts until one succeeds, retries are exhausted or Options.Timeout passes.
func transact(ctx context.Context, s Store, opt Options, fn func(Tx, Attempt) error) (Stamp, error) {
	opt = opt.withDefaults()
	ctx, cancel := context.WithTimeout(ctx, opt.Timeout)
	defer cancel()
	outcome := NotCommitted
	for n := 1; ; n++ {
		stamp, inCommit, err := attempt(ctx, s, opt, Attempt{Number: n, MayHaveCommitted: outcome == Unknown}, fn)
		if err == nil {
			return stamp, nil
		}
		opt.Recent = 0
		var ke *Error
		if !errors.As(err, &ke) {
			if inCommit || outcome == Unknown { // this attempt or an earlier one may have committed
				return Stamp{}, &TxError{Outcome: Unknown, Attempts: n, Cause: err}
			}
			return Stamp{}, err
		}
		if inCommit && ke.CommitOutcome() == Unknown {
			outcome = Unknown
		}
		if !ke.Retryable() || ctx.Err() != nil || mustYield(ctx, err) {
			return Stamp{}, &TxError{Outcome: outcome, Attempts: n, Cause: err}
		}
		if n > opt.Retries {
			return Stamp{}, &TxError{Outcome: outcome, Attempts: n, Cause: &Error{Code: CodeRetriesExhausted, Op: "transact", Cause: err}}
		}
		if err := backOff(ctx, opt, n, ke); err != nil {
			return Stamp{}, &TxError{Outcome: outcome, Attempts: n, Cause: err}
		}
	}
}

// attempt runs fn once. inCommit reports whether the error came from the commit.
func attempt(ctx context.Context, s Store, opt Options, a Attempt, fn func(Tx, Attempt) error) (stamp Stamp, inCommit bool, err error) {
	if ctx.Err() != nil {
		return Stamp{}, false, ContextError(ctx, "begin")
	}
	tx, answer, err := begin(ctx, s, opt.Recent)
	if err != nil {
		return Stamp{}, false, err
	}
	defer tx.Cancel()

	watch := startStopwatch(ctx, opt.Observer)
	defer func() { watch.stop(stamp, inCommit, err) }()

	a.Stale = answer.accepted
	stale := answer.accepted && !answer.upgraded
	if stale && !opt.Unvalidated {
		tx = validatedTx{tx}
	}
	if err := fn(tx, a); err != nil {
		return Stamp{}, false, vetFailure(ctx, tx, stale, err)
	}
	if ctx.Err() != nil { // nothing was sent, so the transaction definitely did not commit
		return Stamp{}, false, ContextError(ctx, "commit")
	}

	watch.startCommit()
	stamp, err = tx.Commit(ctx)
	return stamp, err != nil, err
}

// vetFailure returns the error of an attempt's function, unless it may rest on reads that are outdated or not durable.
// The engine error that then replaces it does not wrap it.
func vetFailure(ctx context.Context, tx Tx, stale bool, err error) error {
	if _, fromEngine := errors.AsType[*Error](err); fromEngine {
		return err
	}
	if stale {
		return &Error{Code: CodeTooOld, Op: "transact", Detail: "failed at a stale read version: " + err.Error()}
	}
	if unconfirmed := ConfirmReads(ctx, tx); unconfirmed != nil {
		return unconfirmed
	}
	return err
}

// Read runs fn in a read-only snapshot transaction, with the same retries as [Transact].
func Read(ctx context.Context, s Store, opt Options, fn func(Reader) error) error {
	_, err := Transact(ctx, s, opt, func(tx Tx, _ Attempt) error { return fn(tx.Snapshot()) })
	return err
}
