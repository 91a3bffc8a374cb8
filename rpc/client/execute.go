package client

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// MaxBatch is the most commands that one request of Execute may carry.
const MaxBatch = 1000

// Execute runs any number of commands, in batches of up to MaxBatch, and gives
// one result each, in order. A few commands travel with those of other callers
// (see WithoutBatching). Commands that were certainly not done, or got no
// answer, are sent again with the same keys.
//
// There is a result for every command even when the error is not nil: those
// that were given up carry an error with reason OUTCOME_UNKNOWN or UNAVAILABLE,
// and the error says why. Commands refused by the server, or that no message can
// carry, are results, not errors.
//
// Commands on one benefit of one order take effect in their order: what comes after
// one that was given up is given up, too.
func (c *Client) Execute(ctx context.Context, commands []*cofferv1.Command) ([]*cofferv1.CommandResult, error) {
	results := make([]*cofferv1.CommandResult, len(commands))
	givenUp := map[ledger.OrderKey]bool{}
	for at := 0; at < len(commands); at += MaxBatch {
		index := make([]int, 0, min(MaxBatch, len(commands)-at))
		for i := at; i < min(at+MaxBatch, len(commands)); i++ {
			if len(givenUp) > 0 && givenUp[benefitOf(commands[i])] {
				results[i] = keptBack("a command before it on the same benefit was given up")
				continue
			}
			index = append(index, i)
		}
		left, err := c.executeBatch(ctx, commands, results, index)
		if err != nil {
			giveUp(results, err)
			return results, err
		}
		for _, i := range left {
			givenUp[benefitOf(commands[i])] = true
		}
	}
	return results, nil
}

// executeBatch sends the commands at index until each has a result that another
// attempt cannot change, or attempts or time run out. left are the places of the
// commands that have no such result then.
func (c *Client) executeBatch(ctx context.Context, commands []*cofferv1.Command, results []*cofferv1.CommandResult, index []int) (left []int, err error) {
	attempts := 0
	for len(index) > 0 {
		req := &cofferv1.ExecuteRequest{Commands: make([]*cofferv1.Command, len(index))}
		for i, at := range index {
			req.Commands[i] = commands[at]
		}
		res, unknown, err := callTold(ctx, c, kindCommand, c.execute(ctx, req.Commands), req, &attempts)
		if err == nil && len(res.GetResults()) != len(index) {
			err = &Error{
				Code: connect.CodeInternal, Attempts: attempts, Unknown: true,
				Cause: fmt.Errorf("%d commands got %d results", len(index), len(res.GetResults())),
			}
		}
		if err != nil {
			if others := refuseUnsendable(commands, results, index); len(others) < len(index) {
				index = others
				continue
			}
			for _, at := range index {
				open(results, at, err)
			}
			return nil, doubt(err, results, index)
		}
		for i, r := range res.GetResults() {
			renumber(r.GetError().GetDetail(), func(i int) int {
				if i < 0 || i >= len(index) {
					return i
				}
				return index[i]
			})
			if unknown {
				open(results, index[i], ErrOutcomeUnknown)
			}
			results[index[i]] = settle(results[index[i]], r)
		}
		again, worst := unfinished(req.GetCommands(), res.GetResults(), index)
		if len(again) == 0 || attempts >= c.opt.maxAttempts || !wait(ctx, c.delay(attempts, worst)) {
			return again, nil
		}
		index = again
	}
	return nil, nil
}

// unfinished picks the commands to send again, by their places in the caller's list,
// which index has. These are the commands that may pass another time, and those that
// were refused behind such a command on the same benefit: a commit, say, that found no
// reservation because its reserve was not done. worst has the longest delay that the
// server asked for.
func unfinished(msgs []*cofferv1.Command, got []*cofferv1.CommandResult, index []int) (again []int, worst *Error) {
	worst = &Error{}
	open := map[ledger.OrderKey]bool{}
	for i, r := range got {
		d := r.GetError().GetDetail()
		if d == nil {
			continue
		}
		benefit := benefitOf(msgs[i])
		if !ledger.Code(d.GetReason()).SendAgain() {
			if open[benefit] && ledger.Code(d.GetReason()) != ledger.DuplicateInBatch {
				again = append(again, index[i])
			}
			continue
		}
		open[benefit] = true
		again = append(again, index[i])
		if d.GetRetryAfterMs() >= worst.Detail.GetRetryAfterMs() {
			worst.Detail = d
		}
	}
	return again, worst
}

// execute chooses how commands are sent: a few in a batch with those of other callers,
// many by a request of their own, and so all of them where batching is off.
func (c *Client) execute(ctx context.Context, msgs []*cofferv1.Command) func(context.Context, *cofferv1.ExecuteRequest) (*cofferv1.ExecuteResponse, error) {
	if len(msgs) <= maxShared && c.shares(ctx) {
		if p := pack(msgs...); p != nil {
			return func(ctx context.Context, _ *cofferv1.ExecuteRequest) (*cofferv1.ExecuteResponse, error) {
				results, err := c.batcher.send(ctx, p)
				if err != nil {
					return nil, err
				}
				return &cofferv1.ExecuteResponse{Results: results}, nil
			}
		}
	}
	return within(c.opt.attemptTimeout, c.reservations.Execute)
}

// settle gives what is known of a command after one more answer. An outcome that was
// unknown stays so where the server did not judge the command this time.
func settle(before, now *cofferv1.CommandResult) *cofferv1.CommandResult {
	was, is := before.GetError().GetDetail(), now.GetError().GetDetail()
	if ledger.Code(was.GetReason()) == ledger.OutcomeUnknown && is != nil && ledger.Code(is.GetReason()).Unjudged() {
		return before
	}
	return now
}

// open marks a command whose batch got no answer.
func open(results []*cofferv1.CommandResult, at int, err error) {
	var e *Error
	switch {
	case errors.Is(err, ErrOutcomeUnknown):
		results[at] = settle(results[at], ownRefusal(connect.CodeDeadlineExceeded, &ledger.Rejection{Code: ledger.OutcomeUnknown, Message: "the server's answer was lost"}))
	case errors.As(err, &e) && e.Detail != nil:
		fail := &cofferv1.CommandError{Code: e.Code.String(), Detail: e.Detail}
		results[at] = settle(results[at], &cofferv1.CommandResult{Result: &cofferv1.CommandResult_Error{Error: fail}})
	default:
		results[at] = settle(results[at], ownRefusal(connect.CodeUnavailable, &ledger.Rejection{Code: ledger.Unavailable, Message: "the server was not reached"}))
	}
}

// doubt makes the error of a call match ErrOutcomeUnknown where the outcome of one of
// its commands is unknown. An earlier request than the failed one may have left it so.
func doubt(err error, results []*cofferv1.CommandResult, index []int) error {
	var e *Error
	if !errors.As(err, &e) || e.Unknown {
		return err
	}
	for _, at := range index {
		if ledger.Code(results[at].GetError().GetDetail().GetReason()) == ledger.OutcomeUnknown {
			e.Unknown = true
		}
	}
	return err
}

// giveUp marks the commands that were never sent.
func giveUp(results []*cofferv1.CommandResult, err error) {
	for i, r := range results {
		if r == nil {
			results[i] = keptBack("an earlier batch failed: " + err.Error())
		}
	}
}

// keptBack is the result of a command that was not sent.
func keptBack(why string) *cofferv1.CommandResult {
	return ownRefusal(connect.CodeUnavailable, &ledger.Rejection{Code: ledger.Unavailable, Message: "not sent: " + why})
}

// ownRefusal is the result of a command that this client judges by itself, in the
// form of the server's results.
func ownRefusal(code connect.Code, r *ledger.Rejection) *cofferv1.CommandResult {
	fail := &cofferv1.CommandError{Code: code.String(), Detail: ownDetail(r)}
	return &cofferv1.CommandResult{Result: &cofferv1.CommandResult_Error{Error: fail}}
}

// ownDetail is a refusal of this client as a message. Its words may repeat those of
// another server, which need not be UTF-8.
func ownDetail(r *ledger.Rejection) *cofferv1.ErrorDetail {
	return &cofferv1.ErrorDetail{
		Reason: string(r.Code), Message: strings.ToValidUTF8(r.Message, "\uFFFD"), Next: r.Next(), Field: r.Field, Value: r.Value, Limit: r.Limit,
	}
}

// renumber replaces a command's place in its batch, which the server names, by its place
// in the caller's list. Places stand at the head of a field and in messages about
// duplicates; elsewhere the same text is a name that somebody chose.
func renumber(d *cofferv1.ErrorDetail, place func(int) int) {
	if d == nil {
		return
	}
	if strings.HasPrefix(d.GetField(), placePrefix) {
		d.Field = renumberText(d.GetField(), place)
	}
	if ledger.Code(d.GetReason()) == ledger.DuplicateInBatch {
		d.Message = renumberText(d.GetMessage(), place)
	}
}

// placePrefix begins the name of a command's place in a batch.
const placePrefix = "commands["

func renumberText(s string, place func(int) int) string {
	at := strings.Index(s, placePrefix)
	if at < 0 {
		return s
	}
	number, rest, ok := strings.Cut(s[at+len(placePrefix):], "]")
	i, err := strconv.Atoi(number)
	if !ok || err != nil {
		return s
	}
	return fmt.Sprintf("%s%s%d]%s", s[:at], placePrefix, place(i), rest)
}
