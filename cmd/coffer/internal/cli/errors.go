package cli

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/commandline"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Exit codes.
const (
	exitOK     = 0
	exitFailed = 1 // rejected or failed
	exitUsage  = 2
)

// usageError is a command-line error that is detected only when the command runs.
type usageError struct{ error }

// Usage marks err as a usage error.
func Usage(err error) error { return usageError{err} }

// Usagef formats a usage error.
func Usagef(format string, args ...any) error { return Usage(fmt.Errorf(format, args...)) }

// UnusedFlagError returns the usage error for a flag that would have no effect.
func UnusedFlagError(name, allowed string) error {
	return Usagef("--%s has no effect here (allowed: %s)", name, allowed)
}

// ErrFailed sets exit code 1 for a command that has already printed the reason.
var ErrFailed = errors.New("failed")

// printUsageError prints a usage error to stderr and, with --json, to stdout.
func (c *Context) printUsageError(err error) {
	if c.JSON {
		_ = c.PrintJSON(map[string]any{"error": map[string]any{"code": "usage", "message": err.Error(), "outcome_unknown": false}})
	}
	c.PrintError(err)
}

// Finish prints a command's error and returns the exit code. With --json it also writes a structured error to stdout.
func (c *Context) Finish(err error) int {
	var ue usageError
	var mistakes *commandline.Mistakes
	switch {
	case err == nil:
		return exitOK
	case errors.Is(err, ErrFailed):
		return exitFailed
	case errors.As(err, &mistakes):
		c.printUsageError(err)
		c.Notef("try: %s\n", mistakes.Next)
		return exitUsage
	case errors.As(err, &ue):
		c.printUsageError(err)
		return exitUsage
	}
	if c.JSON {
		_ = c.PrintJSON(map[string]any{"error": JSONError(err)})
	}
	c.PrintError(err)
	return exitFailed
}

// JSONError returns the JSON form of err, including the server's error detail if there is one.
func JSONError(err error) map[string]any {
	out := map[string]any{"message": err.Error()}
	var e *client.Error
	var item ItemError
	var st storage.Error
	var detail *cofferv1.ErrorDetail
	switch {
	case errors.As(err, &e):
		out["code"], out["outcome_unknown"] = e.Code.String(), e.Unknown
		detail = e.Detail
	case errors.As(err, &item):
		out["outcome_unknown"] = false
		detail = item.Detail
	case errors.As(err, &st):
		out["problem"] = storage.Problem(err)
	}
	if detail != nil {
		if raw, merr := client.JSON().Marshal(detail); merr == nil {
			out["detail"] = json.RawMessage(raw)
		}
	}
	return out
}

// ItemError is a rejection that the server returned inside a successful response, such as the result of a batch item
// or of a preview.
type ItemError struct{ Detail *cofferv1.ErrorDetail }

// Error returns the reason, the message and the server's advice on what to do next.
func (e ItemError) Error() string {
	d := e.Detail
	return d.GetReason() + ": " + terminal.RejectionInMajor(d) + "; " + d.GetNext()
}

// rewordedError wraps an error and replaces its message.
type rewordedError struct {
	error
	text string
}

// Reworded returns an error that wraps err and has text as its message.
func Reworded(err error, text string) error { return rewordedError{err, text} }

// Error returns the replacement message.
func (e rewordedError) Error() string { return e.text }

// Unwrap returns the original error.
func (e rewordedError) Unwrap() error { return e.error }
