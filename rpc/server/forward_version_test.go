package server

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// firstCommands returns the commands in testdata/forwarded_commands_1.binpb, written by the first version that
// forwarded protobuf messages.
func firstCommands() []ledger.Command {
	order, job := ledger.OrderKey{Tenant: "shop", Order: "o1", Benefit: "coupon"}, ledger.ChargeKey("lab", "j1")
	spring, wallet := ledger.BudgetID{Tenant: "shop", Funder: "acme", Key: "spring"}, ledger.BudgetID{Tenant: "lab", Key: "w1"}
	return []ledger.Command{
		{Op: ledger.OpReserve, Key: order, Attempt: 2, Budget: spring, Amount: 500, Currency: "BRL", TTL: 90 * time.Second, Correlation: "trace-1", Quote: &ledger.Quote{
			ID: "q1", Rounding: ledger.RoundHalfEven,
			Lines:   []ledger.QuoteLine{{ID: "l1", Quantity: 3, Amount: 300}, {ID: "l2", Quantity: 1, Amount: 200}},
			Funders: []ledger.Funder{{ID: "acme", Weight: 2}, {ID: "shop", Weight: 1}},
		}},
		{Op: ledger.OpCommit, Key: order, Attempt: 2, Budget: spring, Amount: 400, Partial: true, ID: "p1"},
		{Op: ledger.OpExtend, Key: order, Attempt: 2, TTL: time.Hour, ID: "e1"},
		{Op: ledger.OpRelease, Key: order, Attempt: 2, ID: "r1"},
		{Op: ledger.OpExpire, Key: order, Attempt: 2, Budget: spring, Term: 7},
		{Op: ledger.OpReclaim, Key: order, Attempt: 2, Amount: 100, ID: "p2"},
		{Op: ledger.OpReverse, Key: order, Attempt: 2, ID: "f1", Lines: []ledger.RefundLine{{ID: "l1", Quantity: 2}}},
		{Op: ledger.OpReinstate, Key: order, Attempt: 2, ID: "f1"},
		{Op: ledger.OpResolve, Key: order, Attempt: 2, Target: ledger.OpReverse, ID: "f2", Correlation: "trace-2", Term: 8},
		{Op: ledger.OpCharge, Key: job, Attempt: 1, Budget: wallet, Amount: 9, Currency: "CREDIT"},
		{Op: ledger.OpRefund, Key: job, Attempt: 1},
		{Op: ledger.OpReclaimCharge, Key: job, Attempt: 1, Budget: wallet},
		{Op: ledger.OpHold, Key: job, Attempt: 3, Budget: wallet, Amount: 8, Currency: "CREDIT", TTL: time.Minute},
		{Op: ledger.OpSettle, Key: job, Attempt: 3, Amount: 7, Partial: true, ID: "s1", Correlation: "trace-3"},
	}
}

// firstReplies returns the replies in testdata/forwarded_replies_1.binpb: to a reserve, three resolves and a release.
func firstReplies() ([]ledger.Command, []ledger.Reply) {
	key, bucket := ledger.OrderKey{Tenant: "shop", Order: "o1", Benefit: "coupon"}, ledger.BucketID{Budget: ledger.BudgetID{Tenant: "shop", Key: "spring"}, Index: 3}
	result := ledger.Result{Key: key, Attempt: 2, Budget: bucket.Budget, Outcome: ledger.Outcome{
		State: ledger.StateReserved, Amount: 500, Held: 400, Committed: 90, Reversed: 10, Expires: epoch.Add(time.Minute), At: epoch, Bucket: bucket, Seq: 42, Late: true,
	}}
	spent, applied := result, result
	spent.Replayed, applied.Replayed = true, true
	refused := ledger.Result{Key: key, Attempt: 2, Replayed: true, Outcome: ledger.Outcome{State: ledger.StateRejected, At: epoch}, Refusal: &ledger.Rejection{
		Code: ledger.InsufficientBudget, Field: "amount_minor", Value: "500", Limit: "120", Message: "exceeded it", State: "REJECTED", Attempt: 2,
		Requested: 500, Available: 120, Replayed: true,
		// The sender's advice is kept as it worded it.
		Instead: "go on without it, ask for less, or fund it first; a reserve, charge or hold then needs the next attempt",
	}}
	resolve := ledger.Command{Op: ledger.OpResolve, Key: key}
	return []ledger.Command{{Op: ledger.OpReserve, Key: key}, resolve, resolve, resolve, {Op: ledger.OpRelease, Key: key}}, []ledger.Reply{
		{Result: result},
		{Result: applied},
		{Result: refused},
		{Result: ledger.Result{Key: key, Attempt: 2, Void: true, Outcome: ledger.Outcome{State: ledger.StateVoid, At: epoch}}},
		{Err: &ledger.Rejection{
			Code: ledger.IllegalState, Message: "it is spent", State: "COMMITTED", Attempt: 2, Fields: []string{"ttl_ms"}, RetryAfter: 250 * time.Millisecond,
			Instead: "refund what is spent", Spent: &spent,
		}},
	}
}

// This version decodes the messages of the first version that forwarded protobuf. Never regenerate the files: a
// failure means that old and new nodes cannot forward to each other.
func TestFirstForwardedMessages(t *testing.T) {
	read := func(name string, m proto.Message) {
		t.Helper()
		raw, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		if err := proto.Unmarshal(raw, m); err != nil {
			t.Fatal(err)
		}
	}
	var req cofferv1.ForwardCommandsRequest
	read("forwarded_commands_1.binpb", &req)
	want := firstCommands()
	if req.GetFrom() != "n1" || req.GetToRun() != 5 || len(req.GetCommands()) != len(want) {
		t.Fatalf("%d commands from %q to run %d", len(req.GetCommands()), req.GetFrom(), req.GetToRun())
	}
	for i, m := range req.GetCommands() {
		if got, err := convert.ReadCommand(m); err != nil || !same(got, want[i]) {
			t.Errorf("%v, got\n%+v, want\n%+v", err, got, want[i])
		}
	}
	var res cofferv1.ForwardCommandsResponse
	read("forwarded_replies_1.binpb", &res)
	cmds, replies := firstReplies()
	if len(res.GetResults()) != len(replies) {
		t.Fatalf("%d replies", len(res.GetResults()))
	}
	for i, m := range res.GetResults() {
		if got, err := convert.ReadReply(&cmds[i], m); err != nil || !same(got, replies[i]) {
			t.Errorf("%v, got\n%+v, want\n%+v", err, got, replies[i])
		}
	}
}

// Unknown fields, names and kinds from a newer version are rejected rather than ignored.
func TestNewerForwardedMessages(t *testing.T) {
	field := protowire.AppendVarint(protowire.AppendTag(nil, 1000, protowire.VarintType), 1)
	newer := func(m proto.Message) { m.ProtoReflect().SetUnknown(field) }
	for name, change := range map[string]func(m *cofferv1.ForwardedCommand){
		"field of the envelope": func(m *cofferv1.ForwardedCommand) { newer(m) },
		"field of the command":  func(m *cofferv1.ForwardedCommand) { newer(m.GetClient().GetReserve()) },
		"field of a line":       func(m *cofferv1.ForwardedCommand) { newer(m.GetClient().GetReserve().GetQuote().GetLines()[0]) },
		"name":                  func(m *cofferv1.ForwardedCommand) { m.GetClient().GetReserve().GetQuote().Rounding = 99 },
		"command":               func(m *cofferv1.ForwardedCommand) { m.GetClient().Command = nil; newer(m.GetClient()) },
		"kind":                  func(m *cofferv1.ForwardedCommand) { m.Command = nil; newer(m) },
	} {
		m := convert.ForwardedOf(&firstCommands()[0])
		change(m)
		if got, err := convert.ReadCommand(m); err == nil {
			t.Errorf("a new %s is read as %+v", name, got)
		}
	}
	cmds, replies := firstReplies()
	for name, change := range map[string]func(m *cofferv1.CommandResult){
		"field": func(m *cofferv1.CommandResult) { newer(m.GetOutcome()) },
		"state": func(m *cofferv1.CommandResult) { m.GetOutcome().State = 99 },
		"kind":  func(m *cofferv1.CommandResult) { m.Result = nil; newer(m) },
		"reason": func(m *cofferv1.CommandResult) {
			m.Result = &cofferv1.CommandResult_Error{Error: &cofferv1.CommandError{Code: "not_found", Detail: &cofferv1.ErrorDetail{Reason: "LATER", Next: "x"}}}
		},
	} {
		m := convert.ReplyOf(cmds[0].Op, &replies[0])
		change(m)
		if got, err := convert.ReadReply(&cmds[0], m); err == nil {
			t.Errorf("a new %s is read as %+v", name, got)
		}
	}
}

// Older versions forwarded JSON through another procedure. Each side rejects the other's, and the caller runs the
// commands itself.
func TestForwardsOfOlderNodes(t *testing.T) {
	exec := &fakeExec{}
	url := peerServer(t, exec, nil)
	var m []byte
	m = protowire.AppendString(protowire.AppendTag(m, 1, protowire.BytesType), "n0")
	m = protowire.AppendString(protowire.AppendTag(m, 2, protowire.BytesType), `[{"Op":4,"Key":{"Tenant":"shop","Order":"o","Benefit":"b"},"Attempt":1}]`)
	m = protowire.AppendVarint(protowire.AppendTag(m, 3, protowire.VarintType), 5)
	res, err := http.Post(url+"/"+cofferv1connect.ClusterServiceName+"/Forward", "application/proto", bytes.NewReader(m))
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusNotImplemented || len(exec.commands()) != 0 {
		t.Errorf("an older node's call: %s, %d ran", res.Status, len(exec.commands()))
	}
	older := serveAsNode(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNotImplemented) }))
	p := NewPeerClient("n1", nil)
	defer p.Close()
	if got, err := p.Forward(t.Context(), older.URL, 5, firstCommands()); err == nil {
		t.Errorf("a call to an older node: %+v", got)
	}
}
