package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// A command with invalid UTF-8 in any field is never batched, because it would make the whole batch undecodable.
func TestNoUnreadableStringIsShared(t *testing.T) {
	tried := 0
	var spoil func(root *cofferv1.Command, m protoreflect.Message, path string)
	spoil = func(root *cofferv1.Command, m protoreflect.Message, path string) {
		for i := range m.Descriptor().Fields().Len() {
			f := m.Descriptor().Fields().Get(i)
			here := path + "." + string(f.Name())
			switch {
			case f.IsMap() && f.MapValue().Kind() == protoreflect.MessageKind:
				spoil(root, m.Mutable(f).Map().Mutable(protoreflect.ValueOfString("k").MapKey()).Message(), here+"[k]")
				m.Clear(f)
			case f.IsMap():
				entries := map[string]any{"\xff": "v", "k": "\xff"}
				if f.MapValue().Kind() == protoreflect.Int64Kind {
					entries = map[string]any{"\xff": int64(1)}
				}
				for k, v := range entries {
					m.Mutable(f).Map().Set(protoreflect.ValueOfString(k).MapKey(), protoreflect.ValueOf(v))
					if encodeCommands(root) != nil {
						t.Errorf("%s is shared although %q: %q is not UTF-8", here, k, v)
					}
					if r := findInvalidUTF8(root); r == nil || r.Value != `"\xff"` {
						t.Errorf("%s: %v", here, r)
					}
					m.Clear(f)
					tried++
				}
			case f.Kind() == protoreflect.StringKind && !f.IsList():
				before := m.Get(f)
				m.Set(f, protoreflect.ValueOfString("\xff"))
				if encodeCommands(root) != nil {
					t.Errorf("%s is shared although it is not UTF-8", here)
				}
				if before.String() == "" {
					m.Clear(f)
				} else {
					m.Set(f, before)
				}
				tried++
			case f.Kind() == protoreflect.StringKind:
				m.Mutable(f).List().Append(protoreflect.ValueOfString("\xff"))
				if encodeCommands(root) != nil {
					t.Errorf("%s is shared although an element is not UTF-8", here)
				}
				m.Clear(f)
				tried++
			case f.Kind() == protoreflect.MessageKind && f.IsList():
				l := m.Mutable(f).List()
				spoil(root, l.AppendMutable().Message(), here+"[]")
				m.Clear(f)
			case f.Kind() == protoreflect.MessageKind:
				had := m.Has(f)
				spoil(root, m.Mutable(f).Message(), here)
				if !had {
					m.Clear(f)
				}
			}
		}
	}
	kinds := commandOneof.Fields()
	for i := range kinds.Len() {
		c := &cofferv1.Command{}
		f := kinds.Get(i)
		sub := c.ProtoReflect().Mutable(f).Message()
		if encodeCommands(c) == nil {
			t.Errorf("an empty %s is not shared", f.Name())
		}
		spoil(c, sub, string(f.Name()))
	}
	if tried < 60 {
		t.Errorf("only %d strings were tried", tried)
	}
}

// A response with the wrong number of results leaves all outcomes unknown.
func TestAnswerOfWrongLengthLeavesAllUnknown(t *testing.T) {
	short := func(_ context.Context, msgs []*cofferv1.Command) (*cofferv1.ExecuteResponse, error) {
		return &cofferv1.ExecuteResponse{Results: echoResponse(msgs).GetResults()[1:]}, nil
	}
	for name, n := range map[string]int{"shared": 3, "alone": maxSharedCommands + 1} {
		c := &Client{batcher: &batcher{limit: testBatchLimit, execute: unpacked(short)}, opt: clientOptions{maxAttempts: 1}}
		c.reservations = fakeReservations{execute: func(ctx context.Context, r *cofferv1.ExecuteRequest) (*cofferv1.ExecuteResponse, error) {
			return short(ctx, r.GetCommands())
		}}
		var msgs []*cofferv1.Command
		for i := range n {
			msgs = append(msgs, orderCommandNamed(fmt.Sprint("o", i)))
		}
		results, err := c.Execute(t.Context(), msgs)
		if !errors.Is(err, ErrOutcomeUnknown) {
			t.Errorf("%s: the error is %v", name, err)
		}
		for i, r := range results {
			if got := r.GetError().GetDetail().GetReason(); got != string(ledger.OutcomeUnknown) {
				t.Errorf("%s: command %d is %v", name, i, r)
			}
		}
	}
}

// An empty result is not an outcome.
func TestEmptyAnswerIsNoOutcome(t *testing.T) {
	g := &batcher{limit: testBatchLimit, execute: unpacked(func(context.Context, []*cofferv1.Command) (*cofferv1.ExecuteResponse, error) {
		return &cofferv1.ExecuteResponse{Results: []*cofferv1.CommandResult{{}}}, nil
	})}
	c := &Client{batcher: g, opt: clientOptions{maxAttempts: 2, firstDelay: time.Microsecond}}
	c.reservations = fakeReservations{}
	o, err := c.Reserve(t.Context(), orderCommandNamed("o").GetReserve())
	if o != nil || !errors.Is(err, ErrOutcomeUnknown) {
		t.Errorf("got %v, %v", o, err)
	}
}

// fakeReservations implements Execute with a function.
type fakeReservations struct {
	cofferv1connect.ReservationServiceClient
	execute func(context.Context, *cofferv1.ExecuteRequest) (*cofferv1.ExecuteResponse, error)
}

func (f fakeReservations) Execute(ctx context.Context, r *cofferv1.ExecuteRequest) (*cofferv1.ExecuteResponse, error) {
	return f.execute(ctx, r)
}

// User data that looks like a batch index is not renumbered.
func TestNamesThatLookLikePlacesStay(t *testing.T) {
	g := &batcher{limit: testBatchLimit, batches: testBatchLimit, execute: unpacked(func(_ context.Context, msgs []*cofferv1.Command) (*cofferv1.ExecuteResponse, error) {
		res := echoResponse(msgs)
		for i := range msgs {
			res.Results[i] = localRejection(connect.CodeNotFound, &ledger.Rejection{
				Code: ledger.BudgetNotFound, Field: commandAt(i) + ".budget", Value: "commands[0]", Message: "commands[0] does not exist",
			})
		}
		return res, nil
	})}
	c := &Client{batcher: g, opt: clientOptions{maxAttempts: 1}}
	var wg sync.WaitGroup
	for i := range 3 {
		wg.Go(func() {
			res, err := c.Execute(t.Context(), []*cofferv1.Command{orderCommandNamed(fmt.Sprint("o", i))})
			d := res[0].GetError().GetDetail()
			if err != nil || d.GetField() != "commands[0].budget" || d.GetValue() != "commands[0]" || d.GetMessage() != "commands[0] does not exist" {
				t.Errorf("%v, %v", d, err)
			}
		})
		waitQueued(g, i+1)
	}
	g.batches = 1
	g.run(0)
	wg.Wait()
}

// Each call gets exactly its timeout.
func TestEachCallHasItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &batcher{limit: testBatchLimit, batches: testBatchLimit, timeout: time.Second}
		var callers sync.WaitGroup
		for range 500 {
			callers.Go(func() {
				start := time.Now()
				_, err := one(t.Context(), g, orderCommandNamed("a"))
				if took := time.Since(start); !errors.Is(err, context.DeadlineExceeded) || took != time.Second {
					t.Errorf("a call ends after %s with %v", took, err)
				}
			})
			<-time.After(3 * time.Millisecond)
		}
		callers.Wait()
	})
}

// The attempt timeout includes queue time. A call that was never sent has a known outcome and a one-line error.
func TestAttemptTimeRunsInTheQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &batcher{limit: testBatchLimit, batches: testBatchLimit, timeout: time.Second} // both batches stay in flight forever
		c := &Client{batcher: g, opt: clientOptions{maxAttempts: 3, firstDelay: time.Millisecond}}
		start := time.Now()
		results, err := c.Execute(t.Context(), []*cofferv1.Command{orderCommandNamed("a"), orderCommandNamed("b")})
		var e *Error
		if !errors.As(err, &e) || e.Unknown || e.Attempts != 3 || strings.Contains(err.Error(), "\n") {
			t.Errorf("the error is %q, %+v", err, e)
		}
		if took := time.Since(start); took < 3*time.Second || took > 4*time.Second {
			t.Errorf("three attempts of a second took %s", took)
		}
		for _, r := range results {
			if r.GetError().GetDetail().GetReason() != string(ledger.Unavailable) {
				t.Errorf("%v", r)
			}
		}
		if g.waiting != 0 || len(g.queue) != 0 {
			t.Errorf("%d wait after their caller left", g.waiting)
		}
	})
}

// commandAt returns the server's field path for command i of a batch.
func commandAt(i int) string { return fmt.Sprintf("commands[%d]", i) }

// refused returns the error of a call that a Coffer server rejects.
func refused(code connect.Code, reason ledger.Code) error {
	return rejectionError(localRejection(code, &ledger.Rejection{Code: reason}).GetError())
}

// flakyServer is an in-memory server that loses responses, rejects batches and commands, and records what it applied.
type flakyServer struct {
	mu    sync.Mutex
	rnd   *rand.Rand
	first map[string]string // the applied command, by order
	done  map[string]bool   // keyed by the name of the sending call
	t     *testing.T
}

// execute fails at random, before or after running the commands.
func (m *flakyServer) execute(_ context.Context, msgs []*cofferv1.Command) (*cofferv1.ExecuteResponse, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	mood := m.rnd.IntN(10)
	switch {
	case mood == 0 && len(msgs) > 1:
		return nil, connect.NewError(connect.CodeInvalidArgument, "message too large")
	case mood == 1:
		return nil, refused(connect.CodeUnavailable, ledger.Draining)
	}
	seen := map[string]int{}
	res := &cofferv1.ExecuteResponse{}
	for i, msg := range msgs {
		order, sender := msg.GetReserve().GetOrderId(), msg.GetReserve().GetCorrelationId()
		if first, again := seen[order]; again {
			res.Results = append(res.Results, localRejection(connect.CodeInvalidArgument, &ledger.Rejection{
				Code: ledger.DuplicateInBatch, Field: commandAt(i), Message: "has the same key as " + commandAt(first),
			}))
			continue
		}
		seen[order] = i
		if m.rnd.IntN(8) == 0 {
			res.Results = append(res.Results, localRejection(connect.CodeUnavailable, &ledger.Rejection{Code: ledger.Overloaded, Field: commandAt(i), Message: "busy"}))
			continue
		}
		if !strings.HasPrefix(sender, "call") {
			m.t.Errorf("a message was changed while it was under way: %v", msg)
		}
		if m.first[order] == "" {
			m.first[order] = sender
		}
		m.done[sender] = true
		res.Results = append(res.Results, &cofferv1.CommandResult{Result: &cofferv1.CommandResult_Outcome{
			Outcome: &cofferv1.Outcome{OrderId: order, Replayed: m.first[order] != sender},
		}})
	}
	switch mood {
	case 2:
		return nil, http.ErrServerClosed
	case 3:
		return &cofferv1.ExecuteResponse{Results: res.GetResults()[1:]}, nil
	}
	return res, nil
}

// Many callers share a few keys on a flaky server and cancel at random. Each gets the results of its own commands,
// and no applied command is reported as not applied.
func TestNobodyIsToldLies(t *testing.T) {
	const callers, calls, orders = 16, 40, 40
	m := &flakyServer{rnd: rand.New(rand.NewPCG(7, 7)), first: map[string]string{}, done: map[string]bool{}, t: t}
	c := &Client{batcher: &batcher{limit: maxBatches, execute: unpacked(m.execute)}, opt: clientOptions{maxAttempts: 3, firstDelay: time.Microsecond}}
	var wg sync.WaitGroup
	var mu sync.Mutex
	var undone []string
	answered := 0
	for caller := range callers {
		rnd := rand.New(rand.NewPCG(7, uint64(caller)))
		wg.Go(func() {
			for call := range calls {
				name := fmt.Sprintf("call %d/%d", caller, call)
				ctx, leave := context.WithCancel(t.Context())
				if rnd.IntN(3) == 0 {
					go leave()
				}
				msgs := make([]*cofferv1.Command, 1+rnd.IntN(maxSharedCommands))
				for i := range msgs {
					msgs[i] = orderCommandNamed(fmt.Sprint("o", rnd.IntN(orders)))
					msgs[i].GetReserve().CorrelationId = fmt.Sprint(name, " #", i)
				}
				sent := make([]*cofferv1.Command, len(msgs))
				for i := range msgs {
					sent[i] = proto.CloneOf(msgs[i])
				}
				results, err := c.Execute(ctx, msgs)
				leave()
				for i := range msgs { // the caller may modify its messages now
					msgs[i].GetReserve().CorrelationId = "changed"
				}
				mu.Lock()
				for i, r := range results {
					want := sent[i].GetReserve()
					d := r.GetError().GetDetail()
					switch {
					case d == nil && r.GetOutcome().GetOrderId() != want.GetOrderId():
						t.Errorf("%s: %s got %v", want.GetCorrelationId(), want.GetOrderId(), r)
					case d == nil:
						answered++
					case d.GetReason() == string(ledger.DuplicateInBatch):
						at := slices.IndexFunc(sent, func(m *cofferv1.Command) bool { return m.GetReserve().GetOrderId() == want.GetOrderId() })
						if at == i || d.GetField() != commandAt(i) || d.GetMessage() != "has the same key as "+commandAt(at) {
							t.Errorf("%s: %v, want one that names %d and %d", name, d, i, at)
						}
					case d.GetReason() == string(ledger.Overloaded):
						if d.GetField() != commandAt(i) {
							t.Errorf("%s: %v, want %s", name, d, commandAt(i))
						}
						undone = append(undone, want.GetCorrelationId())
					case d.GetReason() != string(ledger.OutcomeUnknown):
						undone = append(undone, want.GetCorrelationId())
					case err != nil && !errors.Is(err, ErrOutcomeUnknown):
						t.Errorf("%s: unknown is %v, the call's error %v", name, r, err)
					}
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	waitIdle(c.batcher)
	for _, name := range undone {
		if m.done[name] {
			t.Errorf("%s was told that it was not done, and it was", name)
		}
	}
	if answered < 500 || len(undone) < 100 || c.batcher.waiting != 0 || c.batcher.inFlight != 0 {
		t.Errorf("%d answered, %d not done, %d wait, %d travel", answered, len(undone), c.batcher.waiting, c.batcher.inFlight)
	}
}

// hanging returns an execute function that blocks batches with an order starting with "stuck" until they are released
// or cancelled.
func hanging(release <-chan struct{}) func(context.Context, []*cofferv1.Command) (*cofferv1.ExecuteResponse, error) {
	return func(ctx context.Context, msgs []*cofferv1.Command) (*cofferv1.ExecuteResponse, error) {
		if strings.HasPrefix(msgs[0].GetReserve().GetOrderId(), "stuck") {
			select {
			case <-release:
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
		return echoResponse(msgs), nil
	}
}

// A large stuck batch delays a later command only until slowAfter, even if no further command arrives.
func TestOneCommandPassesABatchThatIsStuck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		b := &batcher{limit: testBatchLimit, batches: testBatchLimit, execute: unpacked(hanging(release))}
		c := newCallers()
		for i := range 20 {
			c.send(t.Context(), b, fmt.Sprint("stuck", i), fmt.Sprint("stuck", i))
		}
		waitQueued(b, 20)
		b.batches = 1
		go b.run(0)
		synctest.Wait()
		c.send(t.Context(), b, "lone", "lone")
		time.Sleep(slowAfter - time.Nanosecond)
		synctest.Wait()
		if c.count() != 0 {
			t.Error("a lone command left beside a large batch")
		}
		time.Sleep(time.Nanosecond)
		synctest.Wait()
		if c.got["lone"] != 1 || c.count() != 1 {
			t.Errorf("answered %s after a batch got stuck: %v, want the lone command", slowAfter, c.got)
		}
		close(release)
		c.wg.Wait()
		waitIdle(b)
		if len(c.got) != 21 || b.inFlight != 0 {
			t.Errorf("%d answers, %d commands in flight", len(c.got), b.inFlight)
		}
	})
}

// Without an attempt timeout, hung batches do not block other commands and end when their callers stop waiting.
func TestHungBatchesBlockNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &batcher{limit: maxBatches, execute: unpacked(hanging(nil))}
		c := newCallers()
		ctx, leave := context.WithCancel(t.Context())
		for i := range 3 * maxBatches {
			c.send(ctx, b, fmt.Sprint("stuck", i), fmt.Sprint("stuck", i))
			synctest.Wait()
			time.Sleep(slowAfter)
		}
		start := time.Now()
		c.send(t.Context(), b, "lone", "lone")
		synctest.Wait()
		if took := time.Since(start); c.got["lone"] != 1 || took != 0 {
			t.Errorf("behind %d hung batches: %v after %s", 3*maxBatches, c.got, took)
		}
		leave()
		c.wg.Wait() // the test ends only after all goroutines exit
		waitIdle(b)
		if c.count() != 3*maxBatches+1 || b.inFlight != 0 {
			t.Errorf("%d calls ended, %d commands are in flight", c.count(), b.inFlight)
		}
	})
}
