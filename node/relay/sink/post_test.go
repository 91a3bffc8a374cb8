package sink

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// A call's outcome is success, a definite rejection, or unknown. A truncated body makes it unknown.
func TestAnswersToCalls(t *testing.T) {
	key, _ := receiver.ParseKey("k1", receiver.NewSecret())
	for name, tc := range map[string]struct {
		answer http.HandlerFunc
		want   string // the body, "no" or "open"
	}{
		"done":                           {func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, " {} ") }, "{}"},
		"refused":                        {status(http.StatusConflict), "no"},
		"malformed":                      {status(http.StatusUnprocessableEntity), "no"},
		"a gateway that knows no better": {status(http.StatusBadRequest), "open"},
		"not there":                      {status(http.StatusGone), "open"},
		"down":                           {status(http.StatusBadGateway), "open"},
		"moved": {func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, "/other", http.StatusTemporaryRedirect)
		}, "open"},
		"breaks off": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "100")
			_, _ = io.WriteString(w, `{"ref":`)
		}, "open"},
		"without end": {func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, strings.Repeat("x", outbound.MaxResponseBytes+1))
		}, strings.Repeat("x", outbound.MaxResponseBytes)},
	} {
		srv := httptest.NewServer(tc.answer)
		c := outbound.NewCaller(outbound.Deps{Private: true})
		got, err := c.Call(t.Context(), srv.URL, key, "id", []byte("{}"))
		var refused *outbound.RejectedError
		switch {
		case errors.As(err, &refused):
			got = "no"
		case err != nil:
			got = "open"
		}
		if got != tc.want {
			t.Errorf("%s: %.80q, %v, want %.80q", name, got, err, tc.want)
		}
		c.Close()
		srv.Close()
	}
	own := httptest.NewServer(status(http.StatusOK))
	defer own.Close()
	if _, err := outbound.NewCaller(outbound.Deps{}).Call(t.Context(), own.URL, key, "id", nil); !errors.Is(err, outbound.ErrNotSent) || !errors.Is(err, outbound.ErrPrivate) {
		t.Errorf("a private address: %v", err)
	}
}

func status(code int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "because", code) }
}
