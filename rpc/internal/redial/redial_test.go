package redial

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// network connects a client to a server in memory. The server answers after the duration in the query.
type network struct {
	net.Listener
	client   *http.Client
	accepted chan net.Conn
	dials    atomic.Int64
	delays   chan time.Duration // of the next dials
	deadUpTo atomic.Int64       // the number of the last connection whose responses are lost
}

type serverConn struct {
	net.Conn
	network *network
	number  int64
}

func (c serverConn) Write(p []byte) (int, error) {
	if c.number <= c.network.deadUpTo.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func (n *network) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	if len(n.delays) > 0 {
		select {
		case <-time.After(<-n.delays):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}

	near, far := net.Pipe()
	n.accepted <- serverConn{far, n, n.dials.Add(1)}
	return near, nil
}

func (n *network) Accept() (net.Conn, error) {
	if c, ok := <-n.accepted; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (n *network) Close() error {
	close(n.accepted)
	return nil
}

func (n *network) silenceOpenConnections() { n.deadUpTo.Store(n.dials.Load()) }

func (n *network) call(takes, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	r, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://node/?"+takes.String(), nil)
	res, err := n.client.Do(r)
	if err != nil {
		return err
	}
	return res.Body.Close()
}

func answerLater(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/stream" {
		http.NewResponseController(w).Flush()
	}

	takes, _ := time.ParseDuration(r.URL.RawQuery)
	select {
	case <-time.After(takes):
	case <-r.Context().Done():
	}
}

func over(t *testing.T, protocol string, test func(*testing.T, *network)) {
	t.Run(protocol, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			protocols := new(http.Protocols)
			protocols.SetHTTP1(protocol == "HTTP1")
			protocols.SetUnencryptedHTTP2(protocol == "HTTP2")

			n := &network{accepted: make(chan net.Conn), delays: make(chan time.Duration, 4)}
			n.client = &http.Client{Transport: New(&http.Transport{DialContext: n.dial, Protocols: protocols, MaxIdleConnsPerHost: 64})}
			server := &http.Server{Protocols: protocols, Handler: http.HandlerFunc(answerLater)}
			go server.Serve(n)
			defer server.Close()

			if err := n.call(0, time.Second); err != nil {
				t.Fatal(err)
			}
			test(t, n)
		})
	})
}

func TestCallsLeaveDeadConnections(t *testing.T) {
	for timeout, want := range map[time.Duration]int{5 * time.Second: 1, 300 * time.Millisecond: 7} {
		test := func(t *testing.T, n *network) {
			var burst sync.WaitGroup
			for range 32 {
				burst.Go(func() { n.call(time.Second, time.Minute) })
			}
			burst.Wait()
			n.silenceOpenConnections()

			failed := 0
			for failed < 100 && n.call(0, timeout) != nil {
				failed++
			}
			if failed != want {
				t.Errorf("%d calls with a timeout of %s failed, want %d", failed, timeout, want)
			}
		}
		over(t, "HTTP1", test)
		over(t, "HTTP2", test)
	}
}

func TestASilentDialIsRepeated(t *testing.T) {
	over(t, "HTTP1", func(t *testing.T, n *network) {
		n.client.CloseIdleConnections()
		n.delays <- time.Hour

		if err := n.call(0, 5*time.Second); err != nil {
			t.Error(err)
		}
	})
}

func TestASlowDialServesTheRetry(t *testing.T) {
	over(t, "HTTP1", func(t *testing.T, n *network) {
		n.client.CloseIdleConnections()
		defer n.client.CloseIdleConnections()
		for range cap(n.delays) {
			n.delays <- 6 * time.Second
		}

		n.call(0, 5*time.Second)
		if err := n.call(0, 5*time.Second); err != nil {
			t.Error(err)
		}
	})
}

func TestImpatientCallersKeepALiveConnection(t *testing.T) {
	over(t, "HTTP2", func(t *testing.T, n *network) {
		for range 20 {
			n.call(time.Hour, time.Second)
			n.call(0, time.Second)
		}
		if got := n.dials.Load(); got != 1 {
			t.Errorf("%d connections, want 1", got)
		}
	})
}

func TestALongCallOutlivesItsPool(t *testing.T) {
	test := func(t *testing.T, n *network) {
		go n.call(time.Hour, 5*time.Second)
		if err := n.call(time.Minute, time.Hour); err != nil {
			t.Error(err)
		}
	}
	over(t, "HTTP1", test)
	over(t, "HTTP2", test)
}

func TestAStreamEndsWithItsServer(t *testing.T) {
	over(t, "HTTP2", func(t *testing.T, n *network) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()

		r, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://node/stream?1h", nil)
		res, err := n.client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		n.silenceOpenConnections()

		if _, err := io.ReadAll(res.Body); err == nil || ctx.Err() != nil {
			t.Errorf("the stream ended with %v, want a lost connection", err)
		}
	})
}
