package redial

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestNewTLSConnectionsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dials atomic.Int64
		dialSlowly := func(context.Context, string, string) (net.Conn, error) {
			dials.Add(1)
			time.Sleep(time.Second)
			return nil, errors.New("refused")
		}
		client := &http.Client{Transport: New(&http.Transport{DialContext: dialSlowly})}

		var callers sync.WaitGroup
		call := func(url string, calls int, timeout time.Duration) {
			for range calls {
				callers.Go(func() {
					ctx, cancel := context.WithTimeout(t.Context(), timeout)
					defer cancel()

					r, _ := http.NewRequestWithContext(ctx, http.MethodPost, url, nil)
					if _, err := client.Do(r); err == nil {
						t.Error("a call without a connection has succeeded")
					}
				})
			}
			synctest.Wait()
		}
		wantDials := func(when string, want int64) {
			t.Helper()
			if got := dials.Swap(0); got != want {
				t.Errorf("%s: %d dials, want %d", when, got, want)
			}
		}

		call("https://node", 100, time.Minute)
		wantDials("at first", maxConnecting)

		call("https://node", 100, time.Millisecond)
		call("https://other", 5, time.Minute)
		wantDials("with calls to another server", 5)

		callers.Wait()
		wantDials("at the end, without the calls that gave up", 100-maxConnecting)

		for range 100 {
			call("https://node", 1, time.Millisecond)
			time.Sleep(2 * time.Millisecond)
		}
		wantDials("for calls that give up during their dials", maxConnecting)
		time.Sleep(abandonedDialTime)
	})
}
