package blackbox

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/coffer-ledger/coffer/internal/pause"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// sinkBecomes waits until a sink meets a condition, and returns it.
func (w *world) sinkBecomes(name string, is func(s *cofferv1.Sink, delivered uint64) bool) *cofferv1.Sink {
	w.Helper()
	ctx, cancel := context.WithTimeout(w.Context(), 2*time.Minute)
	defer cancel()
	for {
		res, err := w.client.GetSink(ctx, name)
		if err != nil {
			w.Fatal(err)
		}
		delivered := uint64(0)
		for _, c := range res.GetCursors() {
			delivered += c.GetDelivered()
		}
		if is(res.GetSink(), delivered) {
			return res.GetSink()
		}
		pause.For(ctx, 10*time.Millisecond)
	}
}

func hasDelivered(n uint64) func(*cofferv1.Sink, uint64) bool {
	return func(_ *cofferv1.Sink, delivered uint64) bool { return delivered >= n }
}

// jetStream starts a NATS server with a stream that deduplicates for an hour.
func (w *world) jetStream() (url string, stream jetstream.Stream) {
	w.Helper()
	srv, err := server.NewServer(&server.Options{
		Host: "127.0.0.1", Port: server.RANDOM_PORT, JetStream: true, StoreDir: w.TempDir(), NoLog: true, NoSigs: true, JetStreamMaxMemory: 32 << 20, JetStreamMaxStore: 1 << 30,
	})
	if err != nil {
		w.Fatal(err)
	}
	srv.Start()
	w.Cleanup(func() { srv.Shutdown(); srv.WaitForShutdown() })
	if !srv.ReadyForConnections(time.Minute) {
		w.Fatal("the NATS server did not start")
	}
	conn, err := nats.Connect(srv.ClientURL(), nats.Timeout(time.Minute))
	if err != nil {
		w.Fatal(err)
	}
	w.Cleanup(conn.Close)
	js, err := jetstream.New(conn, jetstream.WithDefaultTimeout(time.Minute))
	if err == nil {
		stream, err = js.CreateStream(w.Context(), jetstream.StreamConfig{Name: "EVENTS", Subjects: []string{"events.>"}, Duplicates: time.Hour})
	}
	if err != nil {
		w.Fatal(err)
	}
	return srv.ClientURL(), stream
}

func TestNATSSinksShareAStreamAndRewind(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		url, stream := w.jetStream()
		expect := func(a, b uint64) {
			w.Helper()
			w.sinkBecomes("a", hasDelivered(a))
			w.sinkBecomes("b", hasDelivered(b))
			info, err := stream.Info(w.Context(), jetstream.WithSubjectFilter("events.>"))
			if err != nil || info.State.Subjects["events.a"] != a || info.State.Subjects["events.b"] != b {
				w.Fatalf("the stream has %+v, %v; want %d and %d", info, err, a, b)
			}
		}
		w.ok(w.client.Reserve(w.Context(), reserve(w.budget("SPRING", 1, 1000, nil), "o-1", 100)))
		for _, name := range []string{"a", "b"} {
			config := &cofferv1.SinkConfig{Receiver: &cofferv1.SinkConfig_Nats{Nats: &cofferv1.NatsSink{Servers: []string{url}, Subject: "events." + name}}}
			if _, err := w.client.CreateSink(w.Context(), &cofferv1.CreateSinkRequest{Name: name, Config: config, Start: fromBeginning()}); err != nil {
				w.Fatal(err)
			}
		}
		defer w.relay()()
		expect(3, 3)
		if err := w.client.RewindSink(w.Context(), "a", fromBeginning()); err != nil {
			w.Fatal(err)
		}
		expect(6, 3)
	})
}

func TestGoneWebhookPausesItsSink(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		var back atomic.Bool
		e := newEndpoint(t)
		front := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			if !back.Load() {
				rw.WriteHeader(http.StatusGone)
				return
			}
			e.load(rw, r)
		}))
		defer front.Close()
		w.ok(w.client.Reserve(w.Context(), reserve(w.budget("SPRING", 1, 1000, nil), "o-1", 100)))
		w.webhook("shop", &endpoint{Server: front})
		defer w.relay()()
		s := w.sinkBecomes("shop", func(s *cofferv1.Sink, _ uint64) bool { return s.GetState() == cofferv1.SinkState_SINK_STATE_PAUSED })
		if s.GetReason() != "the receiver is gone: status 410" {
			w.Errorf("%v", s)
		}
		back.Store(true)
		if _, err := w.client.ResumeSink(w.Context(), "shop"); err != nil {
			w.Fatal(err)
		}
		e.until(t, "the reserve arrives", func() bool { return len(e.types(orderOne)) == 1 })
	})
}
