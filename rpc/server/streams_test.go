package server

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// An unread stream ends after a timeout or when the node drains.
func TestUnreadStreamsEnd(t *testing.T) {
	for _, c := range []struct {
		name         string
		http2        bool
		leaves       bool
		writeTimeout time.Duration
	}{
		{"HTTP/1.1, the node leaves", false, true, time.Hour},
		{"HTTP/2, the node leaves", true, true, time.Hour},
		{"HTTP/1.1, nobody reads", false, false, 40 * time.Millisecond},
		{"HTTP/2, nobody reads", true, false, 40 * time.Millisecond},
	} {
		t.Run(c.name, func(t *testing.T) {
			draining := make(chan struct{})
			full, ended := make(chan struct{}), make(chan error, 1)
			mux := http.NewServeMux()
			rpc := connect.NewServer()
			cofferv1connect.RegisterEventServiceHandler(rpc, &eventService{})
			newStreamMux(mux, rpc, draining, 10*time.Millisecond, c.writeTimeout).Handle(cofferv1connect.EventServiceSubscribeProcedure, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				part := make([]byte, 1<<20)
				filled := sync.OnceFunc(func() { close(full) })
				defer filled() // on a slow machine, the first write may already time out
				for n := range 1 << 10 {
					if n == 1 {
						filled()
					}
					if _, err := w.Write(part); err != nil {
						ended <- err
						return
					}
				}
				ended <- errors.New("a gigabyte was written that nobody read")
			}))
			srv := httptest.NewUnstartedServer(mux)
			if srv.EnableHTTP2 = c.http2; c.http2 {
				srv.StartTLS()
			} else {
				srv.Start() // closing TLS can block for five seconds on a full buffer
			}
			defer srv.Close()
			res, err := srv.Client().Post(srv.URL+cofferv1connect.EventServiceSubscribeProcedure, "", nil)
			if err != nil {
				t.Fatal(err)
			}
			defer res.Body.Close()
			if res.ProtoMajor == 2 != c.http2 {
				t.Fatalf("served by %s", res.Proto)
			}
			<-full
			if c.leaves {
				close(draining)
			}
			if err := <-ended; !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("the stream ended with %v", err)
			}
			if err := srv.Config.Shutdown(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}

// slowDeadline is a ResponseWriter on which setting a deadline is slow.
type slowDeadline struct {
	http.ResponseWriter
	started, resume chan struct{}
}

func (s slowDeadline) SetWriteDeadline(time.Time) error {
	close(s.started)
	<-s.resume
	return nil
}

// The handler waits for its watchdog, because the writer is invalid after the handler returns.
func TestStreamEndsWhileItIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		draining, over := make(chan struct{}), make(chan struct{})
		w := slowDeadline{httptest.NewRecorder(), make(chan struct{}), make(chan struct{})}
		h := withWriteTimeout(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-w.started }), draining, time.Second, time.Hour)
		go func() {
			defer close(over)
			h.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/", http.NoBody))
		}()
		close(draining)
		synctest.Wait()
		select {
		case <-over:
			t.Error("the stream ended while its writer was in use")
		default:
		}
		close(w.resume)
		<-over
	})
}
