package server

import (
	"cmp"
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// execute sends one command to an entrance of the executorChain, and waits until it is applied or rejected.
func execute(ctx context.Context, entrance Executor, c ledger.Command) (ledger.Result, error) {
	reply := entrance.DoAll(ctx, []ledger.Command{c})[0]
	return reply.Result, reply.Err
}

// executeForOutcome is execute for a command on one benefit or charge.
func executeForOutcome(ctx context.Context, entrance Executor, m *metrics, c ledger.Command) (*cofferv1.Outcome, error) {
	result, err := execute(ctx, entrance, c)
	if err != nil {
		return nil, err
	}

	if result.Skipped {
		m.skipped.Inc()
	}
	return convert.ResultOf(&result), nil
}

// Execute runs a batch of commands, and returns a separate result for each. A rejected command does not affect the
// others. Clients that combine concurrent calls, such as those of CommitOrder, send them here. They do the same with carts.
func (s *reservationService) Execute(ctx context.Context, m *cofferv1.ExecuteRequest) (*cofferv1.ExecuteResponse, error) {
	if r := checkOneList(m); r != nil {
		return nil, r
	}

	if procedure, carts := cartsOf(m); len(carts) > 0 {
		return &cofferv1.ExecuteResponse{CartResults: executeCarts(ctx, s.api, procedure, carts)}, nil
	}
	return s.executeCommands(ctx, m.GetCommands())
}

func (s *reservationService) executeCommands(ctx context.Context, requests []*cofferv1.Command) (*cofferv1.ExecuteResponse, error) {
	s.metrics.batch.Observe(float64(len(requests)))

	results := make([]*cofferv1.CommandResult, len(requests))
	cmds := s.acceptCommands(ctx, requests, results)
	if len(cmds) == 0 {
		return &cofferv1.ExecuteResponse{Results: results}, nil
	}

	replies := s.exec.DoAll(ctx, cmds)
	if len(replies) != len(cmds) {
		return nil, fmt.Errorf("%d commands returned %d replies", len(cmds), len(replies))
	}

	// The requests that have no result yet are those of the commands, in the same order.
	next := 0
	for position := range results {
		if results[position] == nil {
			results[position] = s.commandResult(position, &cmds[next], &replies[next])
			next++
		}
	}
	return &cofferv1.ExecuteResponse{Results: results}, nil
}

// acceptCommands returns the commands that may run. It sets the results of the other requests.
func (s *reservationService) acceptCommands(
	ctx context.Context, requests []*cofferv1.Command, results []*cofferv1.CommandResult,
) []ledger.Command {
	by := callerFrom(ctx)
	cmds, accepted := make([]ledger.Command, len(requests)), 0
	seen := make(map[commandKey]int, len(requests))

	for position, request := range requests {
		// A command is large, so it is converted in place. The next one overwrites a rejected one.
		c := &cmds[accepted]

		r := by.readCommand(request, c)
		if r == nil {
			markOmittedInCommand(ctx, request, c)
			r = checkDuplicate(seen, c, position)
		}
		if r == nil {
			r = s.checkReturnedCards(ctx, c, statedReason(request))
		}
		if r == nil {
			r = s.keepReason(ctx, c, statedReason(request))
		}

		if r != nil {
			results[position] = s.rejectedResult(position, r)
			continue
		}
		accepted++
	}
	return cmds[:accepted]
}

// readCommand converts one request of a batch into c, and checks that the caller may send it.
func (by *caller) readCommand(request *cofferv1.Command, c *ledger.Command) (r *ledger.Rejection) {
	if r := checkKnownFields(request); r != nil {
		return r
	}
	if *c, r = convert.CommandOf(by.tenant, request); r != nil {
		return r
	}
	if r := by.checkBatched(request, c); r != nil {
		return r
	}
	return by.checkFromCart(c)
}

// statedReason returns the reason of a refund or reversal, or "" for any other request.
func statedReason(request *cofferv1.Command) string {
	return cmp.Or(request.GetRefundOrder().GetReason(), request.GetReversePayment().GetReason())
}

// commandResult returns the result of the command at a position of the request.
func (s *reservationService) commandResult(position int, c *ledger.Command, reply *ledger.Reply) *cofferv1.CommandResult {
	if reply.Err != nil {
		return s.rejectedResult(position, convert.RejectionOf(reply.Err))
	}

	if reply.Result.Skipped {
		s.metrics.skipped.Inc()
	}
	return convert.ReplyOf(c.Op, reply)
}

// rejectedResult returns the result of a rejected command, with its field as a path such as "commands[2].order_id".
func (s *reservationService) rejectedResult(position int, r *ledger.Rejection) *cofferv1.CommandResult {
	s.metrics.rejected(r)

	nested := convert.Within(commandField(position), r)
	if r.Field == "command" { // the oneof is unset, so the error refers to the command itself
		nested.Field = commandField(position)
	}
	return &cofferv1.CommandResult{Result: &cofferv1.CommandResult_Error{Error: convert.CommandError(nested)}}
}

func commandField(position int) string { return fmt.Sprintf("commands[%d]", position) }

// commandKey is the business key of a command within its tenant. A batch may have each key once.
type commandKey struct {
	op, target     ledger.Op // target is the operation that a Resolve asks about
	order, benefit string
	attempt        uint32
	id             string
}

func keyOf(c *ledger.Command) commandKey {
	return commandKey{
		op:      c.Op,
		target:  c.Target,
		order:   c.Key.Order,
		benefit: c.Key.Benefit,
		attempt: max(c.Attempt, 1), // an unset attempt is the first
		id:      c.ID,
	}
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

// checkDuplicate rejects the second use of a key in a batch. seen has the position of each key's first use.
func checkDuplicate(seen map[commandKey]int, c *ledger.Command, position int) *ledger.Rejection {
	// Any other command is on a whole order, or is left to the domain's validation.
	isOnBenefit := c.Key.Order != "" && c.Key.Benefit != ""
	if !isOnBenefit {
		return nil
	}

	key := keyOf(c)
	if first, repeated := seen[key]; repeated {
		return duplicateKey(c, commandField(position), commandField(first))
	}

	seen[key] = position
	return nil
}

// duplicateKey returns the rejection for command c, which repeats the key of an earlier command in its batch. The
// arguments field and firstField are the field paths of c and of the earlier command.
func duplicateKey(c *ledger.Command, field, firstField string) *ledger.Rejection {
	return &ledger.Rejection{
		Code:    ledger.DuplicateInBatch,
		Field:   field,
		Value:   keyOf(c).String(),
		Limit:   "each key once per batch",
		Message: "has the same key as " + firstField,
	}
}
