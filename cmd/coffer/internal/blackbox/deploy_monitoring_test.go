package blackbox

import (
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v3"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/fdbkv"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
)

type alertRule struct {
	Alert, Expr string
	Annotations map[string]string
}

// query is a Prometheus expression and the templates that display its labels.
type query struct{ where, expr, shown string }

// alertRules returns the rules in deploy/monitoring.
func alertRules(t *testing.T) (all []alertRule) {
	t.Helper()
	var file struct{ Groups []struct{ Rules []alertRule } }
	if err := yaml.Unmarshal([]byte(readDeploy(t, "monitoring/alerts.yaml")), &file); err != nil {
		t.Fatal(err)
	}
	for _, g := range file.Groups {
		all = append(all, g.Rules...)
	}
	return all
}

// dashboardQueries returns the dashboard's queries as Grafana would send them.
func dashboardQueries(t *testing.T) (all []query) {
	t.Helper()
	var dashboard struct {
		Panels []struct {
			Title, Description string
			Targets            []struct{ Expr, LegendFormat string }
		}
	}
	if err := json.Unmarshal([]byte(readDeploy(t, "monitoring/dashboard.json")), &dashboard); err != nil {
		t.Fatal(err)
	}
	sent := strings.NewReplacer("$__rate_interval", "5m", "$job", ".+")
	for _, p := range dashboard.Panels {
		if len(p.Targets) > 0 && p.Description == "" {
			t.Errorf("the panel %q does not say what it shows", p.Title)
		}
		for _, q := range p.Targets {
			all = append(all, query{p.Title, sent.Replace(q.Expr), q.LegendFormat})
		}
	}
	return all
}

// exposed returns a node's metrics and their labels, as Prometheus stores them.
func exposed(t *testing.T, url string) map[string]map[string]bool {
	t.Helper()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(get(t, url+"/metrics")))
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]map[string]bool{}
	for name, f := range families {
		labels := map[string]bool{"job": true, "instance": true}
		for _, m := range f.GetMetric() {
			for _, l := range m.GetLabel() {
				labels[l.GetName()] = true
			}
		}
		all[name] = labels
		if f.GetMetric()[0].Histogram != nil {
			all[name+"_sum"], all[name+"_count"], all[name+"_bucket"] = labels, labels, map[string]bool{"le": true}
			for l := range labels {
				all[name+"_bucket"][l] = true
			}
		}
	}
	return all
}

var (
	selector   = regexp.MustCompile(`\b((?:coffer|process|go)_[a-z_]+)(?:\{([^}]*)\})?`)
	matcher    = regexp.MustCompile(`(\w+)\s*(?:=~|!~|!=|=)`)
	grouping   = regexp.MustCompile(`\b(?:by|without|on|ignoring) \(([^)]*)\)`)
	shownLabel = regexp.MustCompile(`\{\{\s*(?:\$labels\.)?([a-z]\w*)\s*\}\}`)
)

// healthyCluster stands in for a FoundationDB engine in its metrics collector.
type healthyCluster struct{ kv.Store }

func (healthyCluster) Stats() fdbkv.Stats    { return fdbkv.Stats{} }
func (healthyCluster) Health() *fdbkv.Health { return &fdbkv.Health{FaultTolerance: 1} }

// healthyPostgres does the same for PostgreSQL.
type healthyPostgres struct{ kv.Store }

func (healthyPostgres) Stats() pgkv.Stats { return pgkv.Stats{} }
func (healthyPostgres) Blocked() error    { return nil }

// exposedAboutAnExpiredKey returns the metrics of a node that has refused a service's expired token.
func exposedAboutAnExpiredKey(t *testing.T) map[string]map[string]bool {
	t.Helper()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	monitor := newToken(t, file, "prometheus", "*", "monitor")
	expired := strings.TrimSpace(must(t, "token", "new", "--id", "web", "--tenant", "shop", "--role", "service", "--file", file))
	if err := os.WriteFile(file, []byte(readFile(t, file)+"    not_after: 2020-01-01T00:00:00Z\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	s := serve(t, t.TempDir(), "--tokens", file)
	s.mayNot(t, expired, "expired at", "campaign", "list")

	scraper := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Scheme, r.Out.URL.Host = "http", strings.TrimPrefix(s.url, "http://")
		r.Out.Header.Set("Authorization", "Bearer "+monitor)
	}})
	defer scraper.Close()
	return exposed(t, scraper.URL)
}

// A node exports every metric and label that the alerts and the dashboard use.
func TestDeployQueries(t *testing.T) {
	s := serveEnv(t, t.TempDir(), []string{"COFFER_RELAY_PRIVATE_WEBHOOKS=true", "COFFER_REGIONS_INTERVAL=100ms"})
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	s.cli(t, "region", "add", "us", "--address", "http://"+nowhere())
	s.cli(t, "payment", "start", "p-1", "--order", "o-1", "--amount", "1.00", "--currency", "BRL", "--channel", "acme")
	s.cli(t, "events", "sinks", "create", "shop", "--webhook", "http://"+nowhere()+"/")
	fails(t, exitFailed, "SINK_NOT_FOUND", "events", "sinks", "get", "other", "--server", s.url)
	var metrics map[string]map[string]bool
	until(t, "the node tells of its sink and the other region", func() bool {
		metrics = exposed(t, s.url)
		return metrics["coffer_sink_lag_seconds"] != nil && metrics["coffer_region_unreachable"] != nil
	})
	// A node on FoundationDB or PostgreSQL also exports the database's health.
	for _, engine := range []kv.Store{healthyCluster{}, healthyPostgres{}} {
		registry := prometheus.NewPedanticRegistry()
		registry.MustRegister(storage.Collector(engine))
		cluster := httptest.NewServer(promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
		t.Cleanup(cluster.Close)
		maps.Copy(metrics, exposed(t, cluster.URL))
	}
	maps.Copy(metrics, exposedAboutAnExpiredKey(t))
	// These metrics exist only with shared budgets.
	optional := regexp.MustCompile(`^coffer_share_(in_transit_minor|heard_timestamp_seconds)$`)
	for page, text := range markdownPages(t) {
		for _, m := range regexp.MustCompile("`(coffer_[a-z_]+)`").FindAllStringSubmatch(text, -1) {
			if strings.HasPrefix(page, "docs/operate/") && metrics[m[1]] == nil && !optional.MatchString(m[1]) {
				t.Errorf("%s names the metric %s, which a node does not have", page, m[1])
			}
		}
	}
	queries := dashboardQueries(t)
	for _, r := range alertRules(t) {
		queries = append(queries, query{r.Alert, r.Expr, r.Annotations["summary"]})
	}
	for _, q := range queries {
		known := map[string]bool{}
		for _, m := range selector.FindAllStringSubmatch(q.expr, -1) {
			labels := metrics[m[1]]
			if labels == nil {
				t.Errorf("%s asks for %s, which a node does not have", q.where, m[1])
			}
			for l := range labels {
				known[l] = true
			}
			for _, l := range matcher.FindAllStringSubmatch(m[2], -1) {
				if !labels[l[1]] {
					t.Errorf("%s asks for %s by %s, a label that it does not have", q.where, m[1], l[1])
				}
			}
		}
		named := shownLabel.FindAllStringSubmatch(q.shown, -1)
		for _, g := range grouping.FindAllStringSubmatch(q.expr, -1) {
			for l := range strings.SplitSeq(g[1], ",") {
				named = append(named, []string{"", strings.TrimSpace(l)})
			}
		}
		for _, l := range named {
			if !known[l[1]] {
				t.Errorf("%s names the label %s, which none of its metrics has", q.where, l[1])
			}
		}
	}
	if len(queries) < 40 {
		t.Errorf("only %d queries", len(queries))
	}
}

// The runbook documents exactly the alerts that exist, and each alert links to its entry.
func TestDeployAlertsAreExplained(t *testing.T) {
	explained := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^### (Coffer\w+)$`).FindAllStringSubmatch(readPage(t, "docs/operate/alerts.md"), -1) {
		explained[m[1]] = true
	}
	for _, r := range alertRules(t) {
		if !explained[r.Alert] {
			t.Errorf("the runbook does not say what to do about %s", r.Alert)
		}
		contains(t, r.Annotations["runbook_url"], "/docs/operate/alerts.md#"+strings.ToLower(r.Alert))
		delete(explained, r.Alert)
	}
	for name := range explained {
		t.Errorf("the runbook explains %s, which is no alert", name)
	}
}

// promtool accepts the rules and the dashboard's queries, and the rules pass their tests.
func TestDeployRulesWithPromtool(t *testing.T) {
	long.Test(t)
	t.Parallel()
	promtool, err := exec.LookPath("promtool")
	if err != nil {
		t.Skip("promtool is not on this machine (Debian: prometheus)")
	}
	type rule struct{ Record, Expr string }
	var rules []rule
	for _, q := range dashboardQueries(t) {
		rules = append(rules, rule{"x", q.expr})
	}
	raw, err := yaml.Marshal(map[string]any{"groups": []any{map[string]any{"name": "dashboard", "rules": rules}}})
	if err != nil {
		t.Fatal(err)
	}
	dashboard := filepath.Join(t.TempDir(), "dashboard.yaml")
	if err := os.WriteFile(dashboard, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), promtool, "check", "rules", "--lint=none", dashboard, filepath.Join(deployDir, "monitoring", "alerts.yaml")).CombinedOutput()
	if err != nil {
		t.Errorf("promtool: %v\n%s", err, out)
	}

	out, err = exec.CommandContext(t.Context(), promtool, "test", "rules", filepath.Join(deployDir, "monitoring", "alerts_test.yaml")).CombinedOutput()
	if err != nil {
		t.Errorf("promtool: %v\n%s", err, out)
	}
}

func TestMissingBackupIsReported(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		start func(*testing.T) *served
		want  int
	}{
		"by default": {func(t *testing.T) *served { return serve(t, t.TempDir()) }, 1},
		"in dev":     {func(t *testing.T) *served { return dev(t, io.Discard, "--temp") }, 0},
		"with files": {func(t *testing.T) *served {
			return serveEnv(t, t.TempDir(), []string{"COFFER_BACKUP_FILES=" + t.TempDir()})
		}, 0},
		"external": {func(t *testing.T) *served { return serveEnv(t, t.TempDir(), []string{"COFFER_BACKUP_EXTERNAL=true"}) }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := c.start(t)
			for where, got := range map[string]int{
				"log":    strings.Count(s.log.String(), "has no backup"),
				"status": strings.Count(s.cli(t, "cluster", "status"), "warning  the embedded store has no backup"),
				"metric": int(metricValue(t, s.url, "coffer_backup_missing")),
			} {
				if got != c.want {
					t.Errorf("the %s has %d warnings, want %d", where, got, c.want)
				}
			}
		})
	}
}

// The metrics of a sink tell events that wait for a person from those that are still retried.
func TestSinkWaitsForAPerson(t *testing.T) {
	long.Test(t)
	t.Parallel()
	var gone atomic.Bool
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch {
		case gone.Load():
			w.WriteHeader(http.StatusGone)
		case strings.Contains(string(body), "o-rejected"):
			w.WriteHeader(http.StatusBadRequest)
		case strings.Contains(string(body), "o-failing"):
			w.WriteHeader(http.StatusInternalServerError)
		}
	}))
	defer hook.Close()

	dir, env := newLedger(t), []string{"COFFER_RELAY_PRIVATE_WEBHOOKS=true", "COFFER_RELAY_TRIES=1", "COFFER_RELAY_FAILING_TRIES=10000"}
	s := serveEnv(t, dir, env)
	s.cli(t, "events", "sinks", "create", "shop", "--webhook", hook.URL, "--type", "coffer.reservation.*")

	reserve := func(order string) { s.cli(t, "order", "reserve", order, "coupon", "--budget", "B", "--amount", "1.00") }
	metric := func(name string) float64 { return metricValue(t, s.url, name+`\{sink="shop",tenant="default"\}`) }
	wantGivenUp := func(when string, want float64) {
		t.Helper()
		if got := metric("coffer_sink_given_up"); got != want {
			t.Errorf("%s, coffer_sink_given_up is %v, want %v", when, got, want)
		}
	}

	reserve("o-failing")
	reserve("o-accepted")
	until(t, "a parked key", func() bool { return strings.Contains(s.cli(t, "events", "parked", "list", "shop"), "o-failing") })
	wantGivenUp("while an event is retried", 0)

	reserve("o-rejected")
	until(t, "the relay gives up", func() bool { return metric("coffer_sink_given_up") == 1 })

	s.end(t)
	s = serveEnv(t, dir, env)
	wantGivenUp("after a restart", 1)

	s.cli(t, "events", "parked", "skip", "shop", "default/reservations/o-rejected/coupon", "--all", "--reason", "a test")
	wantGivenUp("when only the retried event is left", 0)

	gone.Store(true)
	reserve("o-late")
	until(t, "the sink is paused", func() bool { return metric("coffer_sink_paused") == 1 })

	gone.Store(false)
	s.cli(t, "events", "sinks", "resume", "shop")
	until(t, "the sink runs", func() bool { return metric("coffer_sink_paused") == 0 })
}
