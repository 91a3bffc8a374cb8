package db

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// MaxClears is the maximum number of rows that one transaction deletes or repairs.
const MaxClears = 1000

// Rejection converts an engine error to a rejection that distinguishes "not committed" from "outcome unknown". Errors
// from a damaged store are not retryable. An existing rejection is returned unchanged.
func Rejection(err error) *ledger.Rejection {
	var r *ledger.Rejection
	if kv.OutcomeOf(err) == kv.Unknown {
		return transient(ledger.OutcomeUnknown, "the store did not confirm whether the command took effect", err)
	}
	if errors.As(err, &r) {
		return r
	}
	if errors.Is(err, kv.ErrTxTooLarge) || errors.Is(err, kv.ErrValueTooLarge) || errors.Is(err, kv.ErrKeyTooLarge) {
		return &ledger.Rejection{Code: ledger.OperationLimit, Message: "the command is too large for one transaction", Cause: err}
	}
	if errors.Is(err, kv.ErrDamaged) {
		return &ledger.Rejection{Code: ledger.Corrupt, Message: "the store is damaged, and nothing was done", Cause: err}
	}
	return transient(ledger.Unavailable, "the store did not accept the command", err)
}

// transient returns a retryable rejection that includes the engine's error. RetryAfter is longer if the engine is
// overloaded.
func transient(code ledger.Code, message string, err error) *ledger.Rejection {
	r := &ledger.Rejection{Code: code, Message: message, Cause: err, RetryAfter: 50 * time.Millisecond}
	if summary := kv.Summary(err); summary != "" {
		r.Message += ": " + summary
	}
	if errors.Is(err, kv.ErrThrottled) || errors.Is(err, &kv.Error{Code: kv.CodeProcessBehind}) {
		r.RetryAfter = time.Second
	}
	return r
}

// Read runs a read-only transaction.
func (s *DB) Read(ctx context.Context, fn func(kv.Reader) error) error {
	if err := kv.Read(ctx, s.KV, s.Tx, fn); err != nil {
		return Rejection(err)
	}
	return nil
}

// RequireRow waits for a row that must exist and reports corruption if it is absent. The error refers to the row by
// the given description.
func RequireRow(v kv.Value, description string) ([]byte, error) {
	raw, ok, err := v.Wait()
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, schema.Corrupt(description, errors.New("row is missing"))
	}
	return raw, nil
}

// Run runs an unfenced read-write transaction and returns the engine's error unconverted.
func (s *DB) Run(ctx context.Context, fn func(kv.Tx, kv.Attempt) error) error {
	_, err := s.run(ctx, 0, fn)
	return err
}

// run runs a transaction and records its commit in s.last. If recentVersion is not 0, the transaction may use it as
// its read version. run returns the commit version, or 0 if the last attempt committed nothing.
func (s *DB) run(ctx context.Context, recentVersion kv.Version, fn func(kv.Tx, kv.Attempt) error) (kv.Version, error) {
	opt := s.Tx
	opt.Recent = recentVersion
	stamp, err := kv.Transact(ctx, s.KV, opt, fn)
	s.last.observe(stamp.Version())
	return stamp.Version(), err
}

// Transact runs a read-write transaction, fenced by the term of ctx if it has one. The error is a *ledger.Rejection.
func (s *DB) Transact(ctx context.Context, fn func(kv.Tx, kv.Attempt) error) error {
	if err := s.Run(ctx, s.fence(ctx, fn)); err != nil {
		return Rejection(err)
	}
	return nil
}

// Count reads a counter without adding a read conflict.
func (s *DB) Count(tx kv.Tx, k schema.Key) (int64, error) {
	v, _, err := tx.Snapshot().Get(k).Wait()
	return schema.DecodeCount(v), err
}

// Now returns the current time in UTC, truncated to the ledger's resolution of one millisecond.
func (s *DB) Now() time.Time { return s.Clock().UTC().Truncate(time.Millisecond) }
