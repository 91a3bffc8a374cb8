package client

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"connectrpc.com/connect/v2"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/bulk"
)

// ExecuteBulk runs up to MaxBatch reserves, commits or releases, given as a template and columns, and returns one
// status per row. It costs much less per command than [Client.Execute] and has the same effect. Rows that fail
// temporarily or get no response are retried with the same keys.
//
// Rejected rows are reported in the response, not as an error. Rows that the client stopped retrying have the reason
// OUTCOME_UNKNOWN or UNAVAILABLE. If the error is not nil, the response may be nil. It is always safe to send the
// request again.
func (c *Client) ExecuteBulk(ctx context.Context, req *cofferv1.ExecuteBulkRequest) (*cofferv1.ExecuteBulkResponse, error) {
	if r := bulk.Check(req); r != nil {
		return nil, &Error{Code: connect.CodeInvalidArgument, Detail: localDetail(r), Cause: r}
	}
	rows, attempts := len(req.GetOrderIds()), 0
	res, maybeApplied, err := callWithAttempts(ctx, c, kindCommand, withTimeout(c.opt.attemptTimeout, c.reservations.ExecuteBulk), req, &attempts)
	var e *Error
	switch {
	case errors.As(err, &e) && encodingError(req) != nil:
		return c.executeRows(ctx, req, e.Unknown)
	case err != nil:
		return nil, err
	case len(res.GetStatuses()) != rows || len(res.GetAmountsMinor()) != rows ||
		slices.ContainsFunc(res.GetErrors(), func(e *cofferv1.RowError) bool { return int(e.GetRow()) >= rows }):
		return nil, &Error{Code: connect.CodeInternal, Attempts: attempts, Unknown: true, Cause: fmt.Errorf("the response does not match the %d rows", rows)}
	case len(res.GetErrors()) == 0:
		return res, nil
	}
	return res, c.retryRows(ctx, req, res, maybeApplied, attempts)
}

// executeRows sends all rows through Execute, which rejects only the rows that cannot be encoded.
// maybeApplied reports whether an earlier attempt may have taken effect.
func (c *Client) executeRows(ctx context.Context, req *cofferv1.ExecuteBulkRequest, maybeApplied bool) (*cofferv1.ExecuteBulkResponse, error) {
	rows := len(req.GetOrderIds())
	commands, results, indexes := make([]*cofferv1.Command, rows), make([]*cofferv1.CommandResult, rows), make([]int, rows)
	for row := range rows {
		commands[row], indexes[row] = bulk.Command(req, row), row
		if maybeApplied {
			markFailed(results, row, ErrOutcomeUnknown)
		}
	}
	_, err := c.executeBatch(ctx, commands, results, indexes, 0)
	res := bulk.NewResponse(rows)
	for row, r := range results {
		bulk.Record(res, row, r)
	}
	return res, err
}

// retryRows resends the rows of res that failed temporarily, through Execute, and updates res.
func (c *Client) retryRows(ctx context.Context, req *cofferv1.ExecuteBulkRequest, res *cofferv1.ExecuteBulkResponse, maybeApplied bool, attempts int) (err error) {
	rows := len(req.GetOrderIds())
	commands, results := make([]*cofferv1.Command, rows), make([]*cofferv1.CommandResult, rows)
	var retry []int
	longestDelayErr := &Error{}
	for _, e := range res.GetErrors() {
		row, d := int(e.GetRow()), e.GetError().GetDetail()
		if maybeApplied {
			markFailed(results, row, ErrOutcomeUnknown)
		}
		results[row] = mergeResult(results[row], &cofferv1.CommandResult{Result: &cofferv1.CommandResult_Error{Error: e.GetError()}})
		if commandHandledAs(e.GetError()).Retryable() {
			commands[row], retry = bulk.Command(req, row), append(retry, row)
			if d.GetRetryAfterMs() >= longestDelayErr.Detail.GetRetryAfterMs() {
				longestDelayErr.Detail = d
			}
		}
	}
	if len(retry) > 0 && attempts < c.opt.maxAttempts && wait(ctx, c.delay(attempts, longestDelayErr)) {
		_, err = c.executeBatch(ctx, commands, results, retry, attempts)
	}
	res.Errors = nil
	for row, r := range results {
		if r != nil {
			bulk.Record(res, row, r)
		}
	}
	return err
}

const _ = uint(MaxBatch - bulk.MaxRows) // compile-time check: the rows of a request must fit in one Execute request
