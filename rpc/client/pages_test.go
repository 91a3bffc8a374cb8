package client

import (
	"context"
	"errors"
	"slices"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestPages(t *testing.T) {
	t.Parallel()
	next := map[string]string{"": "a", "a": "b", "b": ""}
	errLost := errors.New("the page is lost")

	for name, c := range map[string]struct {
		req       *cofferv1.StatementRequest
		stopAfter int
		wantRead  []string
		wantErr   error
	}{
		"all pages":    {req: &cofferv1.StatementRequest{Wallet: "acme"}, wantRead: []string{"acme/", "acme/a", "acme/b"}},
		"no request":   {wantRead: []string{"/", "/a", "/b"}},
		"from a token": {req: &cofferv1.StatementRequest{PageToken: "b"}, wantRead: []string{"/b"}},
		"a break":      {stopAfter: 2, wantRead: []string{"/", "/a"}},
		"an error":     {req: &cofferv1.StatementRequest{PageToken: "x"}, wantRead: []string{"/x"}, wantErr: errLost},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var read []string
			statement := func(_ context.Context, req *cofferv1.StatementRequest) (*cofferv1.StatementResponse, error) {
				read = append(read, req.GetWallet()+"/"+req.GetPageToken())
				token, exists := next[req.GetPageToken()]
				if !exists {
					return nil, errLost
				}
				return &cofferv1.StatementResponse{NextPageToken: token}, nil
			}

			firstToken, yielded := c.req.GetPageToken(), 0
			for _, err := range Pages(t.Context(), statement, c.req) {
				if !errors.Is(err, c.wantErr) {
					t.Errorf("error = %v, want %v", err, c.wantErr)
				}
				if yielded++; yielded == c.stopAfter {
					break
				}
			}

			if !slices.Equal(read, c.wantRead) {
				t.Errorf("read %q, want %q", read, c.wantRead)
			}
			if yielded != len(c.wantRead) {
				t.Errorf("yielded %d pages, want %d", yielded, len(c.wantRead))
			}
			if got := c.req.GetPageToken(); got != firstToken {
				t.Errorf("the request's token = %q, want %q", got, firstToken)
			}
		})
	}
}
