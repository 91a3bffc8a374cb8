//go:build long

package faults_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/node/faults"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

func TestMain(m *testing.M) { testengine.Main(m) }

// waitTimeout limits every wait in the tests.
const waitTimeout = 2 * time.Minute

// start runs a node with fault injection and returns its URL.
func start(t *testing.T, seed uint64) string {
	t.Helper()
	f := faults.New(seed, zerolog.Nop())
	f.Hurry(20 * time.Millisecond)
	cfg := node.DefaultConfig()
	cfg.Listen, cfg.NodeID, cfg.Relay.PrivateWebhooks, cfg.Shutdown.Timeout = "127.0.0.1:0", "test", true, waitTimeout
	ready, done := make(chan string, 1), make(chan error, 1)
	n, err := node.New(cfg, node.Deps{
		OpenStore: func(context.Context) (kv.Store, error) {
			return embedded.Open(embedded.Options{Dir: "store", FS: vfs.NewMem()})
		},
		StoreKind: "embedded", Log: zerolog.Nop(), OnReady: func(url string) { ready <- url }, Faults: f,
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	go func() { done <- n.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	select {
	case url := <-ready:
		return url
	case <-time.After(waitTimeout):
		t.Fatal("the node did not start")
		return ""
	}
}

func connect(t *testing.T, url string, opts ...client.Option) *client.Client {
	c := client.New(url, append(opts, client.WithAttemptTimeout(waitTimeout))...)
	t.Cleanup(c.Close)
	return c
}

// sell reserves 10.00 per order, releases every fourth, commits the rest, and reads one in ten.
func sell(t *testing.T, c *client.Client, orders int) {
	t.Helper()
	ctx := t.Context()
	_, err := c.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "B", Currency: "BRL", Buckets: 4})
	if err == nil {
		_, err = c.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: "B", AmountMinor: int64(orders) * 1000, Currency: "BRL", IdempotencyKey: "k"})
	}
	if err != nil {
		t.Fatal(err)
	}
	const callers = 16
	var wg sync.WaitGroup
	for caller := range callers {
		wg.Go(func() {
			for i := caller; i < orders; i += callers {
				order := fmt.Sprint("o-", i)
				_, err := c.Reserve(ctx, &cofferv1.ReserveRequest{OrderId: order, BenefitKey: "b", Budget: "B", AmountMinor: 1000, Currency: "BRL", Ttl: durationpb.New(time.Hour)})
				if i%4 == 0 {
					_, e := c.Release(ctx, &cofferv1.ReleaseRequest{OrderId: order, BenefitKey: "b"})
					err = errors.Join(err, e)
				} else {
					_, e := c.Commit(ctx, &cofferv1.CommitRequest{OrderId: order, BenefitKey: "b"})
					err = errors.Join(err, e)
				}
				if i%10 == 0 {
					_, e := c.GetReservation(ctx, order, "b")
					err = errors.Join(err, e)
				}
				if err != nil {
					t.Errorf("order %s: %v", order, err)
				}
			}
		})
	}
	wg.Wait()
}

// listed returns the faults at /faults, sorted and without timestamps.
func listed(t *testing.T, url string) (lines []string, kinds map[faults.Kind]int) {
	t.Helper()
	res, err := http.Get(url + "/faults")
	if err != nil {
		t.Fatal(err)
	}
	defer http.DefaultClient.CloseIdleConnections()
	defer res.Body.Close()
	kinds = map[faults.Kind]int{}
	for s := bufio.NewScanner(res.Body); s.Scan(); {
		var f faults.Fault
		if err := json.Unmarshal(s.Bytes(), &f); err != nil {
			t.Fatalf("%v in %s", err, s.Text())
		}
		kinds[f.Kind]++
		lines = append(lines, fmt.Sprint(f.Call, " ", f.Kind, " ", f.Nth, " ", f.DelayMS, " ", string(f.Request)))
	}
	slices.Sort(lines)
	return lines, kinds
}

// A client that retries ends up with correct balances. The faults do not depend on protocol, batching or concurrency.
func TestProgramsComeThrough(t *testing.T) {
	const orders = 240
	var first []string
	for name, opts := range map[string][]client.Option{
		"batches": nil,
		"Connect": {client.WithoutBatching()},
		"gRPC":    {client.WithoutBatching(), client.WithProtocol(client.ProtocolGRPC)},
	} {
		url := start(t, 7)
		c := connect(t, url, opts...)
		sell(t, c, orders)
		lines, kinds := listed(t, url)
		for _, k := range []faults.Kind{faults.RequestLost, faults.AnswerLost, faults.AnswerLate, faults.Refused} {
			if kinds[k] < orders/16 {
				t.Errorf("%s: %q happened %d times, want %d and more", name, k, kinds[k], orders/16)
			}
		}
		if first == nil {
			first = lines
		}
		if !slices.Equal(lines, first) {
			t.Errorf("%s: %d faults, and others than the %d of another way to call:\n%q\n%q", name, len(lines), len(first), lines, first)
		}
		b, err := c.GetBudget(t.Context(), "B")
		if err != nil {
			t.Fatal(err)
		}
		if got := b.GetBudget().GetBalances(); got.GetCommittedMinor() != orders*3/4*1000 || got.GetAvailableMinor() != orders/4*1000 || got.GetReservedMinor() != 0 {
			t.Errorf("%s: the budget has %v", name, got)
		}
		if r, err := c.Audit(t.Context(), nil); err != nil || !r.GetOk() {
			t.Errorf("%s: audit: %v, %v", name, r, err)
		}
	}
}

// inbox counts the deliveries of each event.
type inbox struct {
	mu       sync.Mutex
	attempts map[string]int
	all      chan struct{} // closed once the expected number has arrived
	want     int
}

func newInbox(want int) *inbox {
	return &inbox{attempts: map[string]int{}, all: make(chan struct{}), want: want}
}

func (b *inbox) take(id string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.attempts[id]++; b.attempts[id] == 1 && len(b.attempts) == b.want {
		close(b.all)
	}
}

// twice waits for all events and counts those delivered more than once.
func (b *inbox) twice(t *testing.T) (n int) {
	t.Helper()
	select {
	case <-b.all:
	case <-time.After(waitTimeout):
		t.Fatal("events are missing")
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, times := range b.attempts {
		if times > 1 {
			n++
		}
	}
	return n
}

// Webhooks and streams deliver every event, some twice. A broken stream resumes after its last event.
func TestEventsComeTwice(t *testing.T) {
	const orders = 100
	url := start(t, 7)
	c := connect(t, url)
	hooked := newInbox(2 * orders)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if e, bad := event.Parse(body); err == nil && bad == nil {
			hooked.take(e.ID())
		}
	}))
	defer hook.Close()
	only := &cofferv1.EventFilter{Types: []string{"coffer.reservation.*"}}
	if _, err := c.CreateSink(t.Context(), &cofferv1.CreateSinkRequest{Name: "hook", Filter: only, Config: &cofferv1.SinkConfig{
		Receiver: &cofferv1.SinkConfig_Webhook{Webhook: &cofferv1.WebhookSink{
			Url: hook.URL, Insecure: true, Keys: []*cofferv1.WebhookKey{{Id: "k1", Secret: receiver.NewSecret()}},
		}},
	}}); err != nil {
		t.Fatal(err)
	}
	sell(t, c, orders)

	read, breaks := newInbox(2*orders), 0
	cursors := map[uint64]string{} // by partition
	done := errors.New("enough")
	for err := error(nil); !errors.Is(err, done); breaks++ {
		from := &cofferv1.EventStart{At: &cofferv1.EventStart_Beginning{Beginning: true}}
		for _, id := range cursors {
			from.Cursors = append(from.Cursors, id)
		}
		err = c.Subscribe(t.Context(), &cofferv1.SubscribeRequest{Filter: only, Start: from}, func(e *cofferv1.Event) error {
			at, err := event.ParsePosition(e.GetId())
			if err != nil {
				return err
			}
			cursors[at.Partition] = e.GetId()
			read.take(e.GetId())
			select {
			case <-read.all:
				return done
			default:
				return nil
			}
		}, nil)
	}
	if n := read.twice(t); n == 0 || breaks < 2 {
		t.Errorf("%d events came twice on a stream that broke %d times", n, breaks-1)
	}
	if n := hooked.twice(t); n == 0 {
		t.Error("no event came twice to the webhook")
	}
}
