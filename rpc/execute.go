package rpc

import (
	"cmp"
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/convert"
)

// commandKey is the business key of a command within its tenant.
type commandKey struct {
	op, target     ledger.Op // target is the operation that a Resolve asks about
	order, benefit string
	attempt        uint32
	id             string
}

func keyOf(c *ledger.Command) commandKey {
	return commandKey{op: c.Op, target: c.Target, order: c.Key.Order, benefit: c.Key.Benefit, attempt: max(c.Attempt, 1), id: c.ID}
}

func (k commandKey) String() string {
	op := k.op.String()
	if k.target != 0 {
		op += " " + k.target.String()
	}
	s := fmt.Sprintf("%s %.40q %.40q attempt %d", op, k.order, k.benefit, k.attempt)
	if k.id != "" {
		s += fmt.Sprintf(" id %.40q", k.id)
	}
	return s
}

// execute runs one command.
func execute(ctx context.Context, e Executor, c ledger.Command) (ledger.Result, error) {
	r := e.DoAll(ctx, []ledger.Command{c})[0]
	return r.Result, r.Err
}

// Execute returns a separate result for each command. A rejected command does not affect the others.
func (s *reservationService) Execute(ctx context.Context, m *cofferv1.ExecuteRequest) (*cofferv1.ExecuteResponse, error) {
	n := len(m.GetCommands())
	s.metrics.batch.Observe(float64(n))
	res := &cofferv1.ExecuteResponse{Results: make([]*cofferv1.CommandResult, n)}
	cmds, requestIndexes := make([]ledger.Command, 0, n), make([]int, 0, n)
	seen := make(map[commandKey]int, n)
	by := callerFrom(ctx)
	for i, msg := range m.GetCommands() {
		c := &cmds[:n][len(cmds)] // convert in place, because a command is large
		var r *ledger.Rejection
		if *c, r = convert.CommandOf(by.tenant, msg); r == nil {
			r = cmp.Or(by.checkBatched(msg, c), by.checkFromCart(c))
		}
		if r == nil {
			r = checkDuplicate(seen, c, i)
		}
		if r == nil {
			r = s.keepReason(ctx, c, cmp.Or(msg.GetRefundOrder().GetReason(), msg.GetReversePayment().GetReason()))
		}
		if r != nil {
			res.Results[i] = s.rejectedResult(i, r)
			continue
		}
		cmds, requestIndexes = cmds[:len(cmds)+1], append(requestIndexes, i)
	}
	if len(cmds) == 0 {
		return res, nil
	}
	replies := s.exec.DoAll(ctx, cmds)
	if len(replies) != len(cmds) {
		return nil, fmt.Errorf("%d commands returned %d replies", len(cmds), len(replies))
	}
	for j := range replies {
		res.Results[requestIndexes[j]] = s.commandResult(requestIndexes[j], &cmds[j], &replies[j])
	}
	return res, nil
}

// checkDuplicate rejects the second use of a key in a batch. Commands without an order or benefit are left to the
// domain's validation.
func checkDuplicate(seen map[commandKey]int, c *ledger.Command, i int) *ledger.Rejection {
	if c.Key.Order == "" || c.Key.Benefit == "" {
		return nil
	}
	k := keyOf(c)
	first, dup := seen[k]
	if !dup {
		seen[k] = i
		return nil
	}
	return duplicateKey(c, commandField(i), commandField(first))
}

// duplicateKey returns the rejection for command c, which repeats the key of an earlier command in its batch. The
// arguments field and firstField are the field paths of c and of the earlier command.
func duplicateKey(c *ledger.Command, field, firstField string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.DuplicateInBatch, Field: field, Value: keyOf(c).String(), Limit: "each key once per batch",
		Message: "has the same key as " + firstField,
	}
}

func commandField(i int) string { return fmt.Sprintf("commands[%d]", i) }

func (s *reservationService) rejectedResult(i int, r *ledger.Rejection) *cofferv1.CommandResult {
	s.metrics.rejected(r)
	inner := convert.Within(commandField(i), r)
	if r.Field == "command" { // the oneof is unset, so the error refers to the command itself
		inner.Field = commandField(i)
	}
	return &cofferv1.CommandResult{Result: &cofferv1.CommandResult_Error{Error: convert.CommandError(inner)}}
}

func (s *reservationService) commandResult(i int, c *ledger.Command, reply *ledger.Reply) *cofferv1.CommandResult {
	if reply.Err != nil {
		return s.rejectedResult(i, convert.RejectionOf(reply.Err))
	}
	if reply.Result.Skipped {
		s.metrics.skipped.Inc()
	}
	return convert.ReplyOf(c.Op, reply)
}
