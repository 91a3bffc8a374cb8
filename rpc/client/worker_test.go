package client

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// noServer refuses all connections and counts them.
type noServer struct{ dials atomic.Int64 }

func (s *noServer) RoundTrip(*http.Request) (*http.Response, error) {
	if s.dials.Add(1) > 1000 {
		panic("the worker does not pause")
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp", Err: errors.New("connection refused")}
}

// A worker backs off while the server is unreachable, including when its context ends during the backoff.
func TestWorkerPausesUntilTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &noServer{}
		c := New("http://localhost:1", WithHTTPClient(&http.Client{Transport: s}))
		defer c.Close()
		w, err := NewWorker(c, DefaultWorkerConfig("mail", "w1"), func(context.Context, *cofferv1.QueueJob) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		start := time.Now()
		if err := w.Run(ctx); err != nil || time.Since(start) != time.Minute {
			t.Errorf("the worker ended after %s with %v, want 1m and no error", time.Since(start), err)
		}
		// The backoff doubles from 100 ms to 5 s; jitter shortens it by at most half.
		if n := s.dials.Load(); n < 15 || n > 35 {
			t.Errorf("the worker tried %d times in a minute, want 15 to 35", n)
		}
	})
}

// A lease that arrives twice runs the handler once.
func TestLeaseThatArrivesTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New("http://localhost:1", WithHTTPClient(&http.Client{Transport: &noServer{}}), WithMaxAttempts(1))
		defer c.Close()
		cfg := DefaultWorkerConfig("mail", "w1")
		cfg.Concurrency = 2
		var calls atomic.Int64
		w, err := NewWorker(c, cfg, func(context.Context, *cofferv1.QueueJob) error {
			calls.Add(1)
			time.Sleep(time.Second)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			w.start(t.Context(), &cofferv1.QueueJob{JobId: "j1", LeaseToken: "l1"})
		}
		w.wg.Wait()
		if n := calls.Load(); n != 1 {
			t.Errorf("%d handlers had the lease, want 1", n)
		}
	})
}
