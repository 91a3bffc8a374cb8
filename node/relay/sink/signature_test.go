package sink

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// verifying starts a receiver that knows one key and responds with the id that it verified.
func verifying(t *testing.T, k Key) (url string, key receiver.Key) {
	t.Helper()
	key, err := receiver.ParseKey(k.ID, string(k.Secret))
	if err != nil {
		t.Fatal(err)
	}
	v, err := receiver.NewVerifier(0, key)
	if err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		id, err := v.Verify(r.Header, body, time.Now())
		if err != nil {
			w.WriteHeader(http.StatusUnauthorized)
		}
		io.WriteString(w, id)
	}))
	t.Cleanup(srv.Close)
	return srv.URL, key
}

func TestRotationSignsWithEveryKey(t *testing.T) {
	t.Parallel()
	fresh := func(id string) Key { return Key{ID: id, Secret: Secret(receiver.NewSecret())} }
	keys := []Key{fresh("new"), fresh("old")}
	for known, want := range map[Key]bool{keys[0]: true, keys[1]: true, fresh("old"): false} {
		url, _ := verifying(t, known)
		s, err := Open(Config{Kind: KindWebhook, Webhook: &Webhook{URL: url, Insecure: true, Keys: keys}}, outbound.Deps{Private: true})
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Deliver(t.Context(), story(1, 1)[0]); (err == nil) != want {
			t.Errorf("a receiver with key %s: %v, want success: %v", known.ID, err, want)
		}
		s.Close()
	}
}

func TestWebhookIDSurvivesAHeader(t *testing.T) {
	t.Parallel()
	url, key := verifying(t, Key{ID: "k", Secret: secretOne})
	c := outbound.NewCaller(outbound.Deps{Private: true})
	defer c.Close()
	for id, want := range map[string]string{
		"pedido-São.1/pay/try":      "pedido-S%C3%A3o.1%2Fpay%2Ftry",
		"pedido-S%C3%A3o.1/pay/try": "pedido-S%C3%A3o.1/pay/try",
		" o-1/pay/try":              "%20o-1%2Fpay%2Ftry",
		`o 1.2 "50%"/pay/try`:       `o 1.2 "50%"/pay/try`,
	} {
		if got, err := c.Call(t.Context(), url, key, id, []byte("{}")); err != nil || got != want {
			t.Errorf("%q was verified as %q, %v; want %q", id, got, err, want)
		}
	}
}
