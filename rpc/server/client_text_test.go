package server

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// A call with invalid UTF-8 fails immediately, names the field and has a known outcome.
func TestTextThatIsNotUTF8IsNamedAtOnce(t *testing.T) {
	w := newEnv(t)
	for name, opts := range map[string][]client.Option{
		"batches": nil, "no batches": {client.WithoutBatching()}, "gRPC": {client.WithProtocol(client.ProtocolGRPC)}, "gRPC-Web": {client.WithProtocol(client.ProtocolGRPCWeb)},
	} {
		c := w.client(t, opts...)
		bad := reserveRequest()
		bad.OrderId = "o-\xff"
		_, reserve := c.Reserve(t.Context(), bad)
		_, read := c.GetReservation(t.Context(), "o-\xff", "b")
		for _, err := range []error{reserve, read} {
			var e *client.Error
			if !errors.As(err, &e) || e.Code != connect.CodeInvalidArgument || e.Reason() != ledger.InvalidArgument ||
				e.Detail.GetField() != "order_id" || e.Detail.GetValue() != `"o-\xff"` || e.Attempts != 0 || errors.Is(err, client.ErrOutcomeUnknown) {
				t.Errorf("%s: %v, %+v", name, err, e)
			}
		}
	}
	if n := len(w.exec.commands()); n != 0 {
		t.Errorf("%d commands ran", n)
	}
}

// In a multi-command call, commands with invalid UTF-8 are rejected by field and the others run.
func TestCommandsBesideOneThatIsNotUTF8Run(t *testing.T) {
	for _, n := range []int{4, 40} { // a small call is batched; a large one is not
		w := newEnv(t)
		var cmds []*cofferv1.Command
		for i := range n {
			cmds = append(cmds, reserveOn(fmt.Sprint("o", i)))
		}
		cmds[1].GetReserve().BenefitKey = "\xfe"
		cmds[2].GetReserve().Quote = &cofferv1.Quote{QuoteId: "q", Lines: []*cofferv1.QuoteLine{{LineId: "a"}, {LineId: "\xfe"}}}
		results, err := w.client(t, client.WithMaxAttempts(1)).Execute(t.Context(), cmds)
		if err != nil {
			t.Fatalf("%d commands: %v", n, err)
		}
		for i, r := range results {
			want := map[int]string{1: "commands[1].benefit_key", 2: "commands[2].quote.lines[1].line_id"}[i]
			d := r.GetError().GetDetail()
			if d.GetField() != want || (want == "") != (r.GetOutcome() != nil) || want != "" && d.GetReason() != string(ledger.InvalidArgument) {
				t.Errorf("%d commands: result %d is %v, want a refusal of %q", n, i, r, want)
			}
		}
		if ran := len(w.exec.commands()); ran != n-2 {
			t.Errorf("%d commands ran, want %d", ran, n-2)
		}
	}
}

// Order is kept across batches: a command is not sent after an earlier one for its benefit was abandoned.
func TestNothingIsSentBehindACommandThatWasGivenUp(t *testing.T) {
	w := newEnv(t)
	w.exec.do = func(c ledger.Command) (ledger.Result, error) {
		if c.Key.Order == "busy" && c.Op == ledger.OpReserve {
			return ledger.Result{}, &ledger.Rejection{Code: ledger.Overloaded, Message: "busy"}
		}
		return accepted(c), nil
	}
	cmds := []*cofferv1.Command{reserveOn("busy")}
	for i := 1; i < client.MaxBatch; i++ {
		cmds = append(cmds, reserveOn(fmt.Sprint("o", i)))
	}
	cmds = append(cmds, commitCommand("busy", "p"), commitCommand("o1", "p"),
		&cofferv1.Command{Command: &cofferv1.Command_CommitOrder{CommitOrder: &cofferv1.CommitOrderRequest{OrderId: "busy"}}})
	results, err := w.client(t, client.WithMaxAttempts(2)).Execute(t.Context(), cmds)
	if err != nil {
		t.Fatal(err)
	}
	first, behind := results[0].GetError().GetDetail(), results[client.MaxBatch].GetError().GetDetail()
	if first.GetReason() != string(ledger.Overloaded) || behind.GetReason() != string(ledger.Unavailable) || !strings.Contains(behind.GetMessage(), "same benefit did not complete") {
		t.Errorf("the pair ended as %v and %v", first, behind)
	}
	if results[client.MaxBatch+1].GetOutcome() == nil {
		t.Errorf("another order's commit ended as %v", results[client.MaxBatch+1])
	}
	if whole := results[client.MaxBatch+2]; whole.GetError().GetDetail().GetReason() != string(ledger.Unavailable) {
		t.Errorf("the commit of the whole order ended as %v", whole)
	}
}
