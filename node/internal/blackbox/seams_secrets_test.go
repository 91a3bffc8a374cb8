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

// wantsToken starts a server that accepts only requests with the query token=hunter2, and returns that URL.
func (w *world) wantsToken() string {
	srv := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery != "token=hunter2" {
			rw.WriteHeader(http.StatusConflict)
		}
	}))
	w.Cleanup(srv.Close)
	return srv.URL + "/in?token=hunter2"
}

// hidesSecret checks that a response has a redacted URL and not the secret.
func (w *world) hidesSecret(res any, err error) {
	w.Helper()
	if text := fmt.Sprint(res); err != nil || strings.Contains(text, "hunter2") || !strings.Contains(text, "token=***") && !strings.Contains(text, ":***@") {
		w.Fatalf("%s, %v", text, err)
	}
}

func (w *world) refusedAsRedacted(_ any, err error) {
	w.Helper()
	if d := w.refused(err, ledger.InvalidArgument); !strings.Contains(d.GetMessage(), "is redacted") {
		w.Errorf("%v", d)
	}
}

func TestSinkURLIsRedacted(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := w.Context()
		shown := w.webhook("shop", &endpoint{Server: &httptest.Server{URL: w.wantsToken()}})
		w.hidesSecret(shown, nil)
		w.hidesSecret(w.client.GetSink(ctx, "shop"))
		w.hidesSecret(w.client.ListSinks(ctx))

		update := &cofferv1.UpdateSinkRequest{Name: "shop", Config: shown.GetConfig()}
		hook := update.GetConfig().GetWebhook()
		hook.Concurrency = 2
		w.hidesSecret(w.client.UpdateSink(ctx, update))
		hook.Url = strings.Replace(hook.GetUrl(), "/***", "/other", 1)
		w.refusedAsRedacted(w.client.UpdateSink(ctx, update))
		w.refusedAsRedacted(w.client.CreateSink(ctx, &cofferv1.CreateSinkRequest{Name: "copy", Config: update.GetConfig()}))
		if res, err := w.client.PingSink(ctx, "shop"); err != nil || !res.GetOk() {
			w.Errorf("the token is lost: %v, %v", res, err)
		}
	})
}

func TestChannelURLIsRedacted(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := w.Context()
		const url = "https://shop:hunter2@psp.example/ask?token=hunter2"
		shown, err := w.client.SetChannel(ctx, &cofferv1.Channel{Channel: "acme", Url: url, KeyId: "k", Secret: participanttest.Secret})
		w.hidesSecret(shown, err)
		w.hidesSecret(w.client.GetChannel(ctx, "acme"))
		w.hidesSecret(w.client.ListChannels(ctx, &cofferv1.ListChannelsRequest{}))

		shown.Paused = true
		w.hidesSecret(w.client.SetChannel(ctx, shown))
		shown.Url = strings.Replace(shown.GetUrl(), "psp", "other", 1)
		w.refusedAsRedacted(w.client.SetChannel(ctx, shown))
		if v, err := w.store.Due.Channel(ctx, "default", "acme"); err != nil || v.Channel.URL != url || v.Channel.Secret != participanttest.Secret || !v.Channel.Paused {
			w.Errorf("stored %+v, %v", v, err)
		}
	})
}

func TestRegionAddressIsRedacted(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		ctx := w.Context()
		const address = "https://us:hunter2@eu.example:7420"
		w.hidesSecret(w.client.SetRegion(ctx, "eu", address))
		w.hidesSecret(w.client.ListRegions(ctx))
		w.hidesSecret(w.client.SetRegion(ctx, "eu", "https://us:***@eu.example:7420"))
		w.refusedAsRedacted(w.client.SetRegion(ctx, "eu", "https://us:***@other.example:7420"))
		if all, err := w.store.Regions.All(ctx); err != nil || all["eu"].Address != address {
			w.Errorf("stored %+v, %v", all, err)
		}
	})
}

func TestSagaURLIsRedacted(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.begin("o", w.wantsToken(), `{"name":"pay",URL}`)
		s := w.becomes("o", is(completed))
		w.hidesSecret(s, nil)
		again := &cofferv1.StartSagaRequest{SagaId: "o", Definition: s.GetDefinition(), SigningKey: &cofferv1.WebhookKey{Id: "k1", Secret: participanttest.Secret}}
		w.hidesSecret(w.client.StartSaga(w.Context(), again))
		again.SagaId = "copy"
		w.refusedAsRedacted(w.client.StartSaga(w.Context(), again))
	})
}

func TestLimitNeedsAPortableTimeZone(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		for zone, ok := range map[string]bool{"Local": false, "localtime": false, "right/UTC": false, "America/Sao_Paulo": true} {
			_, err := w.client.CreateLimit(w.Context(), &cofferv1.Limit{Limit: strings.ToLower(zone[:5]), Max: new(int64(1)), Per: cofferv1.LimitPeriod_LIMIT_PERIOD_DAY, TimeZone: zone})
			if (err == nil) != ok || !ok && w.refused(err, ledger.InvalidArgument).GetField() != "time_zone" {
				w.Errorf("%s: %v", zone, err)
			}
		}
	})
}

// Chat and automation services put their token into a webhook's path.
func TestSinkPathIsRedacted(t *testing.T) {
	t.Parallel()
	onEngine(t, func(w *world) {
		srv := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/services/hunter2" {
				rw.WriteHeader(http.StatusNotFound)
			}
		}))
		w.Cleanup(srv.Close)

		ctx := w.Context()
		shown := w.webhook("chat", &endpoint{Server: &httptest.Server{URL: srv.URL + "/services/hunter2"}})
		if got, want := shown.GetConfig().GetWebhook().GetUrl(), srv.URL+"/***"; got != want {
			w.Errorf("the URL is shown as %s, want %s", got, want)
		}

		update := &cofferv1.UpdateSinkRequest{Name: "chat", Config: shown.GetConfig()}
		update.GetConfig().GetWebhook().Concurrency = 2
		w.succeeds(w.client.UpdateSink(ctx, update))
		if res, err := w.client.PingSink(ctx, "chat"); err != nil || !res.GetOk() {
			w.Errorf("the path is lost: %v, %v", res, err)
		}

		update.GetConfig().GetWebhook().Url = "http://127.0.0.1:1/***"
		w.refusedAsRedacted(w.client.UpdateSink(ctx, update))
	})
}
