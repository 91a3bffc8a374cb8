package sink

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/node/relay/sink/sinktest"
)

// With an expired context, every driver sends nothing and returns an error.
func TestOutOfTime(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	srv := sinktest.Serve(http.NotFoundHandler())
	defer srv.Close()
	for _, c := range []Config{
		{Kind: KindWebhook, Webhook: &Webhook{URL: "https://shop.example/hook", Keys: []Key{{ID: "k", Secret: secretOne}}}},
		{Kind: KindNATS, NATS: &NATS{Servers: []string{"nats://nats.example:4222"}}},
		{Kind: KindKafka, Kafka: &Kafka{Brokers: []string{"kafka.example:9092"}, Topic: "t"}},
	} {
		s, err := Open(c, outbound.Deps{Dial: srv.Dial})
		if err != nil {
			t.Fatal(err)
		}
		errs := deliver(ctx, s, story(2, 2))
		if got := errorsOf(errs); got != "trouble trouble held held" || !errors.Is(errs[0], context.Canceled) {
			t.Errorf("%s: %v", c.Kind, errs)
		}
		if err := s.Close(); err != nil {
			t.Errorf("%s: close: %v", c.Kind, err)
		}
	}
	if _, err := Open(Config{Kind: "smtp"}, outbound.Deps{}); err == nil {
		t.Error("a sink of an unknown kind was opened")
	}
}

// If the server never responds, Deliver still meets its deadline, and Close ends the connection attempt.
func TestNATSConnectsInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dials := 0
		s, err := Open(Config{Kind: KindNATS, NATS: &NATS{Servers: []string{"nats://a.example:4222", "nats://b.example:4222"}}}, outbound.Deps{
			Dial: func(ctx context.Context, _, _ string) (net.Conn, error) { dials++; <-ctx.Done(); return nil, ctx.Err() },
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start := time.Now()
		errs := deliver(ctx, s, story(1, 2))
		if errorsOf(errs) != "trouble held" || time.Since(start) != time.Second || !errors.Is(errs[0], context.DeadlineExceeded) {
			t.Errorf("%v after %s", errs, time.Since(start))
		}
		// Two more calls wait for the same attempt until it ends.
		done := make(chan error, 2)
		for range cap(done) {
			go func() { done <- s.Ping(t.Context()) }()
		}
		for range cap(done) {
			if err := <-done; err == nil || !strings.Contains(err.Error(), "nats: connect") {
				t.Error(err)
			}
		}
		if dials != 2 || time.Since(start) != 2*outbound.DialTimeout {
			t.Errorf("%d dials in %s", dials, time.Since(start))
		}
		go func() { done <- s.Ping(t.Context()) }()
		synctest.Wait()
		_ = s.Close()
		if err := <-done; err == nil || time.Since(start) != 2*outbound.DialTimeout {
			t.Errorf("after Close: %v, %s", err, time.Since(start))
		}
	})
}
