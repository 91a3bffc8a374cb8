package client

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"connectrpc.com/connect/v2"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// A call that fails before it leaves the process is not retried, and its outcome is known.
func TestUnsendableCallFailsAtOnce(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the server received %s", r.URL.Path)
	}))
	defer server.Close()

	calls := map[string]func(context.Context, *Client, string) error{
		"HoldOrder": func(ctx context.Context, c *Client, text string) error {
			_, err := c.HoldOrder(ctx, &cofferv1.HoldOrderRequest{Attributes: map[string]string{"customer": text}})
			return err
		},
		"CheckCode": func(ctx context.Context, c *Client, text string) error {
			_, err := c.CheckCode(ctx, &cofferv1.CheckCodeRequest{Code: text})
			return err
		},
		"ClaimCode": func(ctx context.Context, c *Client, text string) error {
			_, err := c.ClaimCode(ctx, &cofferv1.ClaimCodeRequest{Customer: text})
			return err
		},
	}

	for mistake, given := range map[string]struct{ url, text, tenant, token, header, value string }{
		"text":         {url: server.URL, text: "\xff"},
		"tenant":       {url: server.URL, tenant: "shop\n"},
		"token":        {url: server.URL, token: "a\nb"},
		"header name":  {url: server.URL, header: "Request Id", value: "1"},
		"header value": {url: server.URL, header: "Request-Id", value: "1\n2"},
		"scheme":       {url: "127.0.0.1:7420"},
		"port":         {url: "http://127.0.0.1:74200"},
	} {
		for name, send := range calls {
			t.Run(mistake+"/"+name, func(t *testing.T) {
				ctx := t.Context()
				if given.header != "" {
					withHeaders, info := connect.NewClientContext(ctx)
					info.RequestHeader().Set(given.header, given.value)
					ctx = withHeaders
				}

				c := New(given.url, WithTenant(given.tenant), WithToken(given.token), WithMaxAttempts(2))
				err := send(ctx, c, given.text)

				var failure *Error
				if !errors.As(err, &failure) {
					t.Fatalf("got %v, want an *Error", err)
				}
				if failure.Attempts > 1 {
					t.Errorf("the call was retried: %v", err)
				}
				if failure.Unknown {
					t.Errorf("the outcome is not known: %v", err)
				}
			})
		}
	}
}
