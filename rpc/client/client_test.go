package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect/v2"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestNoConnectionIsNoUnknownOutcome(t *testing.T) {
	c := New("http://127.0.0.1:1", WithMaxAttempts(2)) // a closed port
	c.opt.firstDelay = time.Millisecond
	defer c.Close()
	_, err := c.Reserve(t.Context(), orderCommandNamed("o").GetReserve())
	var e *Error
	if !errors.As(err, &e) || e.Unknown || e.Code != connect.CodeUnavailable || e.Attempts != 2 {
		t.Errorf("error is %+v", err)
	}
}

func TestBadBaseURLSendsNothing(t *testing.T) {
	for _, base := range []string{"", "127.0.0.1:7420", "localhost:7420", "/coffer", "ftp://127.0.0.1:7420", "http://", "http://a b"} {
		for _, opts := range [][]Option{nil, {WithoutBatching()}, {WithProtocol(ProtocolGRPC)}, {WithToken("coffer_a_b"), WithPlainToken()}} {
			c := New(base, opts...)
			_, err := c.Reserve(t.Context(), orderCommandNamed("o").GetReserve())
			var e *Error
			if !errors.As(err, &e) || e.Unknown || e.Code != connect.CodeInvalidArgument || e.Attempts != 1 {
				t.Errorf("error of %q is %+v", base, err)
				continue
			}
			want := fmt.Sprintf("the server's base URL is %q (allowed: http:// or https:// with a host, such as http://127.0.0.1:7420)", base)
			if err.Error() != want {
				t.Errorf("error of %q is %q, not %q", base, err, want)
			}
			_, err = c.Execute(t.Context(), []*cofferv1.Command{orderCommandNamed("o")})
			if !errors.As(err, &e) || e.Unknown || e.Attempts != 1 {
				t.Errorf("error of a batch to %q is %+v", base, err)
			}
			c.Close()
		}
	}
}

func TestDelayGrowsAndIsCapped(t *testing.T) {
	c := New("http://localhost:1")
	for attempt, most := range map[int]time.Duration{1: firstDelay, 2: 2 * firstDelay, 8: maxDelay, 60: maxDelay} {
		for range 50 {
			if d := c.delay(attempt, &Error{}); d < most/2 || d > most {
				t.Errorf("attempt %d waits %s, want %s to %s", attempt, d, most/2, most)
			}
		}
	}
}

// If the deadline expires during the last attempt, the error includes the previous attempt's error.
func TestErrorKeepsWhatWentBeforeTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Client{opt: clientOptions{maxAttempts: 9, firstDelay: time.Second}}
		refused := &net.OpError{Op: "dial", Net: "tcp", Err: errors.New("connection refused")}
		sent := 0
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		_, err := call(ctx, c, kindRead, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
			if sent++; sent == 1 {
				return nil, refused
			}
			<-ctx.Done()
			return nil, ctx.Err()
		}, &struct{}{})
		var e *Error
		var op *net.OpError
		if !errors.As(err, &e) || e.Code != connect.CodeDeadlineExceeded || e.Attempts != 2 || !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("error is %#v", err)
		}
		if !errors.As(err, &op) || op != refused {
			t.Errorf("the refused connection is lost: %v", err)
		}
		if want := "context deadline exceeded; previous error: dial tcp: connection refused (sent 2 times)"; err.Error() != want {
			t.Errorf("error reads %q, want %q", err, want)
		}
	})
}
