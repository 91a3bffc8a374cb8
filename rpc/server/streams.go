package server

import (
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
)

const (
	// streamGrace is how long a caller may keep reading a stream after the node starts draining.
	streamGrace = time.Second
	// streamWriteTimeout is how long a write to a stream may block.
	streamWriteTimeout = 30 * time.Second
)

// streamMux closes streams when the node drains or the caller stops reading.
type streamMux struct {
	connecthttp.ServeMux
	streams      map[string]bool // whether each procedure streams
	draining     <-chan struct{}
	grace        time.Duration // see streamGrace
	writeTimeout time.Duration // see streamWriteTimeout
}

// newStreamMux returns a streamMux for the procedures of the given server.
func newStreamMux(mux connecthttp.ServeMux, rpc *connect.Server, draining <-chan struct{}, grace, writeTimeout time.Duration) streamMux {
	m := streamMux{mux, map[string]bool{}, draining, grace, writeTimeout}
	for spec := range rpc.Specs() {
		m.streams[spec.Procedure] = spec.StreamType != connect.StreamTypeUnary
	}
	return m
}

func (m streamMux) Handle(pattern string, h http.Handler) {
	if m.streams[pattern] {
		h = withWriteTimeout(h, m.draining, m.grace, m.writeTimeout)
	}
	m.ServeMux.Handle(pattern, h)
}

// withWriteTimeout keeps a response from blocking forever on a caller that does not read. It aborts a write that has
// blocked for writeTimeout. Once the node starts draining, it aborts all writes after the grace period, so that
// shutdown does not hang. No events are lost, because a subscriber reconnects and resumes from the last event that it
// received.
func withWriteTimeout(next http.Handler, draining <-chan struct{}, grace, writeTimeout time.Duration) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		out := &timedWriter{ResponseWriter: w}
		handlerDone := make(chan struct{})
		var watchdog sync.WaitGroup
		watchdog.Go(func() {
			ticker := time.NewTicker(writeTimeout / 4)
			defer ticker.Stop()
			for {
				select {
				case <-draining:
					_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(grace))
					return
				case now := <-ticker.C:
					if start := out.writeStart.Load(); start != 0 && now.UnixNano()-start > int64(writeTimeout) {
						_ = http.NewResponseController(w).SetWriteDeadline(now)
						return
					}
				case <-handlerDone:
					return
				}
			}
		})
		defer watchdog.Wait() // the goroutine must not use w after the handler returns
		defer close(handlerDone)
		next.ServeHTTP(out, r)
	})
}

// timedWriter records when the current write started.
type timedWriter struct {
	http.ResponseWriter
	writeStart atomic.Int64 // Unix nanoseconds; 0 if no write is in progress
}

// Write implements http.ResponseWriter.
func (w *timedWriter) Write(p []byte) (int, error) {
	w.writeStart.Store(time.Now().UnixNano())
	defer w.writeStart.Store(0)
	return w.ResponseWriter.Write(p)
}

// Flush implements http.Flusher.
func (w *timedWriter) Flush() {
	w.writeStart.Store(time.Now().UnixNano())
	defer w.writeStart.Store(0)
	_ = http.NewResponseController(w.ResponseWriter).Flush()
}

// Unwrap supports http.ResponseController.
func (w *timedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
