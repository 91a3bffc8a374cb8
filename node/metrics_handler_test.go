package node

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/ledger/kv"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/participant/participanttest"
)

// A collector panics on every scrape, and a saga step gets an ambiguous response.
func TestMetricsSurviveAFailingCollector(t *testing.T) {
	t.Parallel()
	broken := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) }))
	defer broken.Close()
	cfg, deps := testConfig(), testDeps(t, nil)
	cfg.Relay.PrivateWebhooks = true
	var started atomic.Bool // registration calls the collector, too
	deps.Collector = func(kv.Store) prometheus.Collector {
		return prometheus.CollectorFunc(func(chan<- prometheus.Metric) {
			if started.Load() {
				panic("broken")
			}
		})
	}
	n, err := New(cfg, deps)
	if err != nil {
		t.Fatal(err)
	}
	r := start(t, n, nil)
	started.Store(true)
	c := client.New(r.url)
	defer c.Close()
	_, err = c.StartSaga(t.Context(), &cofferv1.StartSagaRequest{
		SagaId: "o", SigningKey: &cofferv1.WebhookKey{Id: "k1", Secret: participanttest.Secret},
		Definition: fmt.Sprintf(`{"name":"x","steps":[{"name":"a","url":%q,"insecure":true,"final":true,"retry":{"attempts":1}}]}`, broken.URL),
	})
	if err != nil {
		t.Fatal(err)
	}
	until(t, "the saga is stuck", func() bool {
		s, _ := c.GetSaga(t.Context(), "o")
		return s.GetState() == cofferv1.SagaState_SAGA_STATE_STUCK
	})
	get(t, r.url+"/metrics")
	status, body := get(t, r.url+"/metrics")
	for _, want := range []string{
		`coffer_saga_messages_total{answer="silence",message="try"} 1`, `coffer_build_info{`, `promhttp_metric_handler_errors_total{cause="gathering"} 1`,
	} {
		if status != http.StatusOK || !strings.Contains(body, want) {
			t.Errorf("status %d, and no %s in\n%.2000s", status, want, body)
		}
	}
}
