package blackbox

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/participant/participanttest"
)

// secretPath is the path of a service that has its token there.
const secretPath = "/services/hunter2"

// hidesPath checks that a response or an error shows a placeholder in place of secretPath.
func (w *world) hidesPath(res any, err error) {
	w.Helper()
	if text := fmt.Sprint(res, err); strings.Contains(text, "hunter2") || !strings.Contains(text, "/***") {
		w.Errorf("the path is not hidden: %s", text)
	}
}

// repeatsPath starts a server that refuses every request, and names its path as web frameworks do.
func (w *world) repeatsPath() string {
	srv := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		http.Error(rw, "Cannot POST "+r.URL.Path, http.StatusConflict)
	}))
	w.Cleanup(srv.Close)
	return srv.URL + secretPath
}

func TestChannelPathIsRedacted(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := w.Context()
		const url = "http://127.0.0.1:1" + secretPath
		shown, err := w.client.SetChannel(ctx, &cofferv1.Channel{Channel: "acme", Url: url, Insecure: true, KeyId: "k", Secret: participanttest.Secret})
		w.hidesPath(shown, err)
		w.hidesPath(w.client.GetChannel(ctx, "acme"))
		w.hidesPath(w.client.ListChannels(ctx, &cofferv1.ListChannelsRequest{}))

		shown.Paused = true
		w.hidesPath(w.client.SetChannel(ctx, shown))
		if v, err := w.store.Due.Channel(ctx, "default", "acme"); err != nil || v.Channel.URL != url || v.Channel.Secret != participanttest.Secret || !v.Channel.Paused {
			w.Errorf("stored %+v, %v", v, err)
		}

		// The rejection is about the stored URL, which the caller has not sent.
		shown.Insecure = false
		_, err = w.client.SetChannel(ctx, shown)
		w.hidesPath(w.refused(err, ledger.InvalidArgument), err)

		shown.Insecure, shown.Channel = true, "copy"
		w.refusedAsRedacted(w.client.SetChannel(ctx, shown))
	})
}

func TestSagaPathIsRedacted(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.begin("o", w.repeatsPath(), `{"name":"pay",URL}`)
		s := w.becomes("o", func(s *cofferv1.Saga) bool { return strings.Contains(s.String(), "Cannot POST") })
		w.hidesPath(s, nil)

		again := &cofferv1.StartSagaRequest{SagaId: "o", Definition: s.GetDefinition(), SigningKey: &cofferv1.WebhookKey{Id: "k1", Secret: participanttest.Secret}}
		w.hidesPath(w.client.StartSaga(w.Context(), again))
		again.SagaId = "copy"
		w.refusedAsRedacted(w.client.StartSaga(w.Context(), again))
	})
}

func TestSinkErrorsHideThePath(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		shown := w.webhook("chat", &endpoint{Server: &httptest.Server{URL: w.repeatsPath()}})
		w.hidesPath(w.client.PingSink(w.Context(), "chat"))

		shown.GetConfig().GetWebhook().Insecure = false
		w.hidesPath(w.client.UpdateSink(w.Context(), &cofferv1.UpdateSinkRequest{Name: "chat", Config: shown.GetConfig()}))
	})
}
