package reference

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/fdbkv"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
	"github.com/coffer-ledger/coffer/node"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// descText extracts the name, help, constant labels and variable labels from the string form of a prometheus.Desc,
// because that type has no accessors.
var descText = regexp.MustCompile(`^Desc\{fqName: "(\w+)", help: ("(?:[^"\\]|\\.)*"),.* constLabels: \{(.*)\}, variableLabels: \{(.*)\}\}$`)

// constLabel matches a constant label with its value, and captures the name.
var constLabel = regexp.MustCompile(`(\w+)="[^"]*"`)

// metric describes one metric family.
type metric struct {
	help   string
	labels []string
}

// stubFDB stands in for a FoundationDB engine. The metrics collector calls only its Stats method.
type stubFDB struct{ kv.Store }

func (stubFDB) Stats() fdbkv.Stats { return fdbkv.Stats{} }

// stubPostgres does the same for PostgreSQL.
type stubPostgres struct{ kv.Store }

func (stubPostgres) Stats() pgkv.Stats { return pgkv.Stats{} }
func (stubPostgres) Blocked() error    { return nil }

func writeMetrics(ctx context.Context, p *page, scratch string) {
	registry, types, err := runNode(ctx, scratch)
	if err != nil {
		p.fail(err)
		return
	}
	embedded, fdb := declaredMetrics(p, registry), declaredMetrics(p, storage.Collector(stubFDB{}))
	metrics := maps.Clone(embedded)
	maps.Copy(metrics, fdb)
	maps.Copy(metrics, declaredMetrics(p, storage.Collector(stubPostgres{})))
	p.paragraph("# Metrics")
	p.paragraph("Each node serves these metrics at `/metrics` in the Prometheus format, along with the standard `go_` and `process_` metrics.\n" +
		"If the server has a tokens file, scraping requires a token for all tenants with the [role](roles.md) `monitor`, `auditor` or `operator`.\n" +
		"Some metrics appear only on the leader, or only after their feature has been used.")
	p.table("Metric", "Type", "Labels", "Description")
	for _, name := range slices.Sorted(maps.Keys(metrics)) {
		// The registry reports no type for a metric without samples, so guess the type from the name.
		guessedType := "gauge"
		if strings.HasSuffix(name, "_total") {
			guessedType = "counter"
		}
		text := p.describe(name, metrics[name].help)
		_, onEmbedded := embedded[name]
		_, onFDB := fdb[name]
		switch {
		case !onEmbedded && !onFDB:
			text += " PostgreSQL only."
		case !onEmbedded:
			text += " FoundationDB only."
		case !onFDB && strings.HasPrefix(name, "coffer_kv_"):
			text += " Embedded engine only."
		}
		p.row(code(name), cmp.Or(types[name], guessedType), code(metrics[name].labels...), text)
	}
}

// declaredMetrics returns the coffer_ metrics that c declares, keyed by name. It includes metrics that have no samples.
func declaredMetrics(p *page, c prometheus.Collector) map[string]metric {
	descs := make(chan *prometheus.Desc)
	go func() {
		defer close(descs)
		c.Describe(descs)
	}()
	metrics := map[string]metric{}
	for d := range descs {
		m := descText.FindStringSubmatch(d.String())
		if m == nil {
			p.fail(fmt.Errorf("cannot parse %s", d))
		} else if strings.HasPrefix(m[1], "coffer_") {
			help, err := strconv.Unquote(m[2])
			p.fail(err)
			metrics[m[1]] = metric{help, strings.Split(constLabel.ReplaceAllString(m[3], "$1")+","+m[4], ",")}
		}
	}
	return metrics
}

// runNode starts a node, makes one call and stops it. It returns the node's registry and the types of the metrics
// that have samples.
func runNode(ctx context.Context, dir string) (registry *prometheus.Registry, types map[string]string, err error) {
	location, err := storage.Parse(dir)
	if err != nil {
		return nil, nil, err
	}
	ready, stopped := make(chan string, 1), make(chan error, 1)
	cfg := node.DefaultConfig()
	cfg.Listen, cfg.Store, cfg.Shutdown.Delay = "127.0.0.1:0", dir, 0
	n, err := node.New(cfg, node.Deps{
		OpenStore: func(ctx context.Context) (kv.Store, error) { return location.Open(ctx, false) },
		Log:       zerolog.Nop(), Collector: storage.Collector,
		OnMetrics: func(r *prometheus.Registry) { registry = r },
		OnReady:   func(url string) { ready <- url },
	})
	if err != nil {
		return nil, nil, err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go func() { stopped <- n.Run(ctx) }()
	select {
	case err := <-stopped:
		return nil, nil, errors.Join(errors.New("the node stopped before it was ready"), err)
	case url := <-ready:
		types, err = sampleTypes(ctx, url, registry)
	}
	stop()
	return registry, types, errors.Join(err, <-stopped)
}

// sampleTypes returns the type of each metric that has samples. It first makes one API call, so that the RPC histograms
// have samples too.
func sampleTypes(ctx context.Context, url string, registry *prometheus.Registry) (map[string]string, error) {
	c := client.New(url)
	defer c.Close()
	if _, err := c.ListBudgets(ctx, &cofferv1.ListBudgetsRequest{}); err != nil {
		return nil, err
	}
	families, err := registry.Gather()
	types := map[string]string{}
	for _, f := range families {
		types[f.GetName()] = strings.ToLower(f.GetType().String())
	}
	return types, err
}
