package server

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// A token's trailing newline is trimmed. A token or tenant that is invalid in a header is never sent, and the error
// says so.
func TestTokenFromAFile(t *testing.T) {
	w, r := newAuthEnv(t)
	token := r.add("checkout", "shop", access.Service, time.Time{})
	if _, err := w.client(t, client.WithToken(" "+token+"\r\n")).Reserve(t.Context(), reserveRequest()); err != nil {
		t.Error(err)
	}
	for _, p := range []client.Protocol{client.ProtocolConnect, client.ProtocolGRPC, client.ProtocolGRPCWeb} {
		_, err := w.client(t, client.WithToken("# mine\n"+token), client.WithProtocol(p)).Reserve(t.Context(), reserveRequest())
		var e *client.Error
		if !errors.As(err, &e) || e.Code != connect.CodeUnauthenticated || e.Attempts != 1 || e.Unknown || !strings.Contains(err.Error(), "the token contains a line break") || strings.Contains(err.Error(), token) {
			t.Errorf("%v", err)
		}
	}
	_, err := w.client(t, client.WithToken(token), client.WithTenant("shop\n")).Reserve(t.Context(), reserveRequest())
	var e *client.Error
	if !errors.As(err, &e) || e.Code != connect.CodeInvalidArgument || e.Attempts != 1 || e.Unknown || !strings.Contains(err.Error(), `tenant "shop\n" contains a control character`) {
		t.Errorf("%v", err)
	}
}

// An access error does not resolve an unknown outcome.
func TestRefusedCallerLeavesTheOutcomeOpen(t *testing.T) {
	m := &cofferv1.CommitRequest{OrderId: "o", BenefitKey: "b"}
	commit := func(c *client.Client) error {
		_, err := c.Commit(t.Context(), m)
		return err
	}
	for name, call := range map[string]func(token string, w *testEnv) error{
		"alone": func(token string, w *testEnv) error {
			return commit(w.client(t, client.WithToken(token), client.WithoutBatching()))
		},
		"gathered": func(token string, w *testEnv) error { return commit(w.client(t, client.WithToken(token))) },
		"batch": func(token string, w *testEnv) error {
			results, err := w.client(t, client.WithToken(token)).Execute(t.Context(), []*cofferv1.Command{{Command: &cofferv1.Command_Commit{Commit: m}}})
			if got := results[0].GetError().GetDetail().GetReason(); got != string(ledger.OutcomeUnknown) {
				t.Errorf("the command's result is %s", got)
			}
			return err
		},
	} {
		r := &tokenStore{t: t}
		w := newEnvWithDeps(t, func(d *Deps) { d.Tokens = r.tokens }, func(h http.Handler) http.Handler {
			return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
				h.ServeHTTP(w, req)
				r.revoke("short") // after the first call, whose response is lost
			})
		}, dropResponses(1))
		err := call(r.add("short", "shop", access.Service, time.Time{}), w)
		if e := refusal(t, err); e.Reason() != ledger.Unauthenticated || !errors.Is(err, client.ErrOutcomeUnknown) || e.Attempts != 2 {
			t.Errorf("%s: %+v", name, e)
		}
		if n := len(w.exec.commands()); n != 1 {
			t.Errorf("%s: %d commands ran", name, n)
		}
	}
}
