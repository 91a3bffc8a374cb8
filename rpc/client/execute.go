package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// MaxBatch is the maximum number of commands in one Execute request.
const MaxBatch = 1000

// Execute runs any number of commands, in batches of up to MaxBatch, and returns one result per command, in order.
// Small calls share a batch with other callers (see [WithoutBatching]). Commands that fail temporarily or get no
// response are retried with the same keys.
//
// Execute returns a result for every command even if the error is not nil. Commands that it gave up on have the
// reason OUTCOME_UNKNOWN or UNAVAILABLE, and the error explains why. Commands that the server rejects or that cannot
// be encoded are reported only in their results.
//
// Commands for the same benefit of an order take effect in order. If Execute gives up on a command, it also gives up on
// the later commands for that benefit. A command on a whole order counts as a command for each of its benefits.
func (c *Client) Execute(ctx context.Context, commands []*cofferv1.Command) ([]*cofferv1.CommandResult, error) {
	results := make([]*cofferv1.CommandResult, len(commands))
	abandoned := benefitSet{}
	for first := 0; first < len(commands); first += MaxBatch {
		indexes := make([]int, 0, min(MaxBatch, len(commands)-first))
		for i := first; i < min(first+MaxBatch, len(commands)); i++ {
			if len(abandoned) > 0 && abandoned.overlaps(benefitOf(commands[i])) {
				results[i] = unsentResult("an earlier command for the same benefit did not complete")
				continue
			}
			indexes = append(indexes, i)
		}
		pending, err := c.executeBatch(ctx, commands, results, indexes, 0)
		if err != nil {
			markUnsent(results, err)
			return results, err
		}
		for _, i := range pending {
			abandoned.add(benefitOf(commands[i]))
		}
	}
	return results, nil
}

// benefitSet holds benefit keys by order ID. The empty key stands for the whole order.
type benefitSet map[string][]string

func (s benefitSet) add(k ledger.OrderKey) { s[k.Order] = append(s[k.Order], k.Benefit) }

// overlaps reports whether k has a benefit in common with the set.
func (s benefitSet) overlaps(k ledger.OrderKey) bool {
	return slices.ContainsFunc(s[k.Order], func(benefit string) bool { return benefit == k.Benefit || benefit == "" || k.Benefit == "" })
}

// executeBatch sends the commands at the given indexes and retries until each has a final result, or attempts or time
// run out. The argument attempts is the number of attempts already made. executeBatch returns the indexes of the
// commands without a final result.
func (c *Client) executeBatch(ctx context.Context, commands []*cofferv1.Command, results []*cofferv1.CommandResult, indexes []int, attempts int) (pending []int, err error) {
	for len(indexes) > 0 {
		req := &cofferv1.ExecuteRequest{Commands: make([]*cofferv1.Command, len(indexes))}
		for i, at := range indexes {
			req.Commands[i] = commands[at]
		}
		res, maybeApplied, err := callWithAttempts(ctx, c, kindCommand, c.senderFor(ctx, req.Commands), req, &attempts)
		if err == nil && len(res.GetResults()) != len(indexes) {
			err = &Error{
				Code: connect.CodeInternal, Attempts: attempts, Unknown: true,
				Cause: fmt.Errorf("%d commands returned %d results", len(indexes), len(res.GetResults())),
			}
		}
		if err != nil {
			if others := rejectUnencodable(commands, results, indexes); len(others) < len(indexes) {
				indexes = others
				continue
			}
			for _, at := range indexes {
				markFailed(results, at, err)
			}
			return nil, propagateUnknown(err, results, indexes)
		}
		for i, r := range res.GetResults() {
			renumber(r.GetError().GetDetail(), func(i int) int {
				if i < 0 || i >= len(indexes) {
					return i
				}
				return indexes[i]
			})
			if maybeApplied {
				markFailed(results, indexes[i], ErrOutcomeUnknown)
			}
			results[indexes[i]] = mergeResult(results[indexes[i]], r)
		}
		retry, longestDelayErr := retryIndexes(req.GetCommands(), res.GetResults(), indexes)
		if len(retry) == 0 || attempts >= c.opt.maxAttempts || !wait(ctx, c.delay(attempts, longestDelayErr)) {
			return retry, nil
		}
		indexes = retry
	}
	return nil, nil
}

// retryIndexes returns the indexes, in the caller's list, of the commands to retry: every command that failed
// temporarily, and every later command for the same benefit that was rejected (for example, a commit whose reserve was
// not applied). It also returns the error for which the server requested the longest delay.
func retryIndexes(msgs []*cofferv1.Command, results []*cofferv1.CommandResult, indexes []int) (retry []int, longestDelayErr *Error) {
	longestDelayErr = &Error{}
	retrying := map[ledger.OrderKey]bool{}
	for i, r := range results {
		d := r.GetError().GetDetail()
		if d == nil {
			continue
		}
		benefit := benefitOf(msgs[i])
		if !commandHandledAs(r.GetError()).Retryable() {
			if retrying[benefit] && ledger.Code(d.GetReason()) != ledger.DuplicateInBatch {
				retry = append(retry, indexes[i])
			}
			continue
		}
		retrying[benefit] = true
		retry = append(retry, indexes[i])
		if d.GetRetryAfterMs() >= longestDelayErr.Detail.GetRetryAfterMs() {
			longestDelayErr.Detail = d
		}
	}
	return retry, longestDelayErr
}

// senderFor returns the function that sends msgs: the batcher for a small call, or a dedicated request if the call is
// large or batching is disabled.
func (c *Client) senderFor(ctx context.Context, msgs []*cofferv1.Command) func(context.Context, *cofferv1.ExecuteRequest) (*cofferv1.ExecuteResponse, error) {
	if len(msgs) <= maxSharedCommands && c.canBatch(ctx) {
		if p := encodeCommands(msgs...); p != nil {
			return func(ctx context.Context, _ *cofferv1.ExecuteRequest) (*cofferv1.ExecuteResponse, error) {
				results, err := c.batcherFor(p).send(ctx, p)
				if err != nil {
					return nil, err
				}
				return &cofferv1.ExecuteResponse{Results: results}, nil
			}
		}
	}
	return withTimeout(c.opt.attemptTimeout, c.reservations.Execute)
}

// mergeResult combines a command's previous result with the latest one. An unknown outcome stays unknown if the
// server did not evaluate the command this time.
func mergeResult(prev, latest *cofferv1.CommandResult) *cofferv1.CommandResult {
	prevDetail, latestDetail := prev.GetError().GetDetail(), latest.GetError().GetDetail()
	if prevDetail != nil && commandHandledAs(prev.GetError()) == ledger.OutcomeUnknown && latestDetail != nil && commandHandledAs(latest.GetError()).Unevaluated() {
		return prev
	}
	return latest
}

// markFailed sets the result of a command whose whole batch failed with err.
func markFailed(results []*cofferv1.CommandResult, at int, err error) {
	var e *Error
	switch {
	case errors.Is(err, ErrOutcomeUnknown):
		results[at] = mergeResult(results[at], localRejection(connect.CodeDeadlineExceeded, &ledger.Rejection{Code: ledger.OutcomeUnknown, Message: "the server's response was lost"}))
	case errors.As(err, &e) && e.Detail != nil:
		fail := &cofferv1.CommandError{Code: e.Code.String(), Detail: e.Detail}
		results[at] = mergeResult(results[at], &cofferv1.CommandResult{Result: &cofferv1.CommandResult_Error{Error: fail}})
	default:
		results[at] = mergeResult(results[at], localRejection(connect.CodeUnavailable, &ledger.Rejection{Code: ledger.Unavailable, Message: "the server was not reached"}))
	}
}

// propagateUnknown makes err match ErrOutcomeUnknown if the outcome of any command is unknown, for example because
// the response to an earlier request was lost.
func propagateUnknown(err error, results []*cofferv1.CommandResult, indexes []int) error {
	var e *Error
	if !errors.As(err, &e) || e.Unknown {
		return err
	}
	for _, at := range indexes {
		if ledger.Code(results[at].GetError().GetDetail().GetReason()) == ledger.OutcomeUnknown {
			e.Unknown = true
		}
	}
	return err
}

// markUnsent sets the results of the commands that were never sent.
func markUnsent(results []*cofferv1.CommandResult, err error) {
	for i, r := range results {
		if r == nil {
			results[i] = unsentResult("an earlier batch failed: " + err.Error())
		}
	}
}

// unsentResult returns the result for a command that was not sent.
func unsentResult(reason string) *cofferv1.CommandResult {
	return localRejection(connect.CodeUnavailable, &ledger.Rejection{Code: ledger.Unavailable, Message: "not sent: " + reason})
}

// localRejection returns a client-side rejection in the form of a server result.
func localRejection(code connect.Code, r *ledger.Rejection) *cofferv1.CommandResult {
	fail := &cofferv1.CommandError{Code: code.String(), Detail: localDetail(r)}
	return &cofferv1.CommandResult{Result: &cofferv1.CommandResult_Error{Error: fail}}
}

// localDetail converts a client-side rejection to an ErrorDetail. The message may quote a non-Coffer server, so
// invalid UTF-8 is replaced.
func localDetail(r *ledger.Rejection) *cofferv1.ErrorDetail {
	return &cofferv1.ErrorDetail{
		Reason: string(r.Code), Message: strings.ToValidUTF8(r.Message, "\uFFFD"), Next: r.Advice(), Field: r.Field, Value: r.Value, Limit: r.Limit,
	}
}

// renumber translates the batch indexes in d to indexes in the caller's list. Indexes occur only at the start of the
// field path and in duplicate-command messages; similar text elsewhere is user data.
func renumber(d *cofferv1.ErrorDetail, translate func(int) int) {
	if d == nil {
		return
	}
	if strings.HasPrefix(d.GetField(), indexPrefix) {
		d.Field = renumberText(d.GetField(), translate)
	}
	if ledger.Code(d.GetReason()) == ledger.DuplicateInBatch {
		d.Message = renumberText(d.GetMessage(), translate)
	}
}

// indexPrefix precedes a command's batch index in a field path.
const indexPrefix = "commands["

// renumberText translates the index in the first "commands[i]" of s.
func renumberText(s string, translate func(int) int) string {
	at := strings.Index(s, indexPrefix)
	if at < 0 {
		return s
	}
	number, rest, ok := strings.Cut(s[at+len(indexPrefix):], "]")
	i, err := strconv.Atoi(number)
	if !ok || err != nil {
		return s
	}
	return fmt.Sprintf("%s%s%d]%s", s[:at], indexPrefix, translate(i), rest)
}
