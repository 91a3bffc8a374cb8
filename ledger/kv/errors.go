package kv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
)

// Code identifies an engine error. All engines use FoundationDB's error numbers, so its documentation applies.
type Code int

// Error codes that an engine may return. The codes table defines whether each is retryable and which commit outcome
// it implies.
const (
	CodeTooOld           Code = 1007
	CodeFutureVersion    Code = 1009
	CodeConflict         Code = 1020
	CodeCommitUnknown    Code = 1021
	CodeCancelled        Code = 1025
	CodeTimedOut         Code = 1031
	CodeProcessBehind    Code = 1037
	CodeDatabaseLocked   Code = 1038
	CodeThrottled        Code = 1051
	CodeClosed           Code = 1100
	CodeTooManyWatches   Code = 1032
	CodeIO               Code = 1510
	CodeInternal         Code = 4100
	CodeKeyOutside       Code = 2004
	CodeInvertedRange    Code = 2005
	CodeUsedTx           Code = 2017
	CodeUnreadable       Code = 1036
	CodeBadStampOffset   Code = 2000
	CodeTxTooLarge       Code = 2101
	CodeKeyTooLarge      Code = 2102
	CodeValueTooLarge    Code = 2103
	CodeRetriesExhausted Code = 9001
)

// Outcome describes the effect of a failed transaction.
type Outcome int

const (
	// NotCommitted means that the transaction had no effect and never will.
	NotCommitted Outcome = iota
	// Unknown means that the transaction may have taken effect or may still do so. The only way to settle the outcome
	// is a later transaction that both reads and writes the same keys.
	Unknown
)

// Error is an error returned by an engine.
type Error struct {
	Code Code
	// Op is the operation that failed, such as "commit" or "get".
	Op string
	// Detail describes the offending value and the limit, if any.
	Detail string
	// Note explains the failure in the engine's own terms, if any. It contains no key, path or address.
	Note string
	// Cause is the underlying error, if any.
	Cause error
}

// codeInfo describes an error code.
type codeInfo struct {
	name  string
	retry bool // a retry may succeed
	// unknown is set if a commit that returns this code has an unknown outcome.
	unknown bool
}

var codes = map[Code]codeInfo{
	CodeTooOld:           {name: "transaction too old", retry: true},
	CodeFutureVersion:    {name: "read version not yet available", retry: true},
	CodeConflict:         {name: "conflict with another transaction", retry: true},
	CodeCommitUnknown:    {name: "commit outcome unknown", retry: true, unknown: true},
	CodeCancelled:        {name: "transaction cancelled", unknown: true},
	CodeTimedOut:         {name: "transaction timed out", unknown: true},
	CodeProcessBehind:    {name: "storage is behind", retry: true},
	CodeDatabaseLocked:   {name: "database locked"},
	CodeThrottled:        {name: "throttled", retry: true},
	CodeClosed:           {name: "store closed"},
	CodeTooManyWatches:   {name: "too many watches"},
	CodeIO:               {name: "i/o error", unknown: true},
	CodeInternal:         {name: "internal engine error", unknown: true},
	CodeKeyOutside:       {name: "key outside the legal range"},
	CodeInvertedRange:    {name: "range ends before it begins"},
	CodeUsedTx:           {name: "transaction used after it ended"},
	CodeUnreadable:       {name: "read of a versionstamped key written by this transaction"},
	CodeBadStampOffset:   {name: "stamp offset outside the key or value"},
	CodeTxTooLarge:       {name: "transaction too large"},
	CodeKeyTooLarge:      {name: "key too large"},
	CodeValueTooLarge:    {name: "value too large"},
	CodeRetriesExhausted: {name: "retries exhausted"},
}

// Sentinels for errors.Is; an *Error matches the sentinel of its code.
var (
	ErrTooOld           = &Error{Code: CodeTooOld}
	ErrConflict         = &Error{Code: CodeConflict}
	ErrCommitUnknown    = &Error{Code: CodeCommitUnknown}
	ErrCancelled        = &Error{Code: CodeCancelled}
	ErrTimedOut         = &Error{Code: CodeTimedOut}
	ErrThrottled        = &Error{Code: CodeThrottled}
	ErrClosed           = &Error{Code: CodeClosed}
	ErrTooManyWatches   = &Error{Code: CodeTooManyWatches}
	ErrKeyOutside       = &Error{Code: CodeKeyOutside}
	ErrInvertedRange    = &Error{Code: CodeInvertedRange}
	ErrUsedTx           = &Error{Code: CodeUsedTx}
	ErrUnreadable       = &Error{Code: CodeUnreadable}
	ErrBadStampOffset   = &Error{Code: CodeBadStampOffset}
	ErrTxTooLarge       = &Error{Code: CodeTxTooLarge}
	ErrKeyTooLarge      = &Error{Code: CodeKeyTooLarge}
	ErrValueTooLarge    = &Error{Code: CodeValueTooLarge}
	ErrRetriesExhausted = &Error{Code: CodeRetriesExhausted}
)

// ErrDamaged is wrapped by the errors of an engine that has detected corruption, including its rejection of later
// commits. The error identifies the damaged data. Retrying does not help; restore the store from a backup.
var ErrDamaged = errors.New("store is damaged")

// Error returns a message with the operation, description and numeric code.
func (e *Error) Error() string {
	s := e.summary()
	if e.Op != "" {
		s = e.Op + ": " + s
	}
	if e.Detail != "" {
		s += ": " + e.Detail
	}
	if e.Cause != nil && e.Cause.Error() != e.Note {
		s += ": " + e.Cause.Error()
	}
	return s
}

func (e *Error) summary() string {
	s := fmt.Sprintf("%s (%d)", cmp.Or(codes[e.Code].name, "engine error"), int(e.Code))
	if e.Note != "" {
		s += ": " + e.Note
	}
	return s
}

// Summary describes the engine errors in err's chain, or returns "" if there are none. The result contains no key, path
// or address, so it is safe to return to clients.
func Summary(err error) string {
	var parts []string
	for e := (*Error)(nil); errors.As(err, &e); err = e.Cause {
		parts = append(parts, e.summary())
	}
	return strings.Join(parts, ", after: ")
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }

// Is matches any *Error of the same code.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Code == e.Code
}

// Retryable reports whether a retry of the transaction may succeed.
func (e *Error) Retryable() bool { return codes[e.Code].retry }

// CommitOutcome returns the outcome of a commit that failed with e.
func (e *Error) CommitOutcome() Outcome {
	if codes[e.Code].unknown {
		return Unknown
	}
	return NotCommitted
}

// TxError is returned when [Transact] gives up. It holds the last error and the combined outcome of all attempts.
type TxError struct {
	Outcome  Outcome
	Attempts int
	Cause    error
}

// Error returns a message with the outcome, the number of attempts and the cause.
func (e *TxError) Error() string {
	outcome := "not committed"
	if e.Outcome == Unknown {
		outcome = "outcome unknown"
	}
	return fmt.Sprintf("transaction %s after %d attempts: %v", outcome, e.Attempts, e.Cause)
}

// Unwrap returns the last attempt's error.
func (e *TxError) Unwrap() error { return e.Cause }

// OutcomeOf returns the outcome of a failed [Transact]. Errors other than *TxError come from the callback and count
// as NotCommitted.
func OutcomeOf(err error) Outcome {
	var te *TxError
	if errors.As(err, &te) {
		return te.Outcome
	}
	return NotCommitted
}

// ContextError converts the error of a finished context to an engine error: CodeTimedOut for a deadline, and
// CodeCancelled otherwise.
func ContextError(ctx context.Context, op string) *Error {
	e := &Error{Code: CodeCancelled, Op: op, Cause: context.Cause(ctx)}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		e.Code = CodeTimedOut
	}
	return e
}
