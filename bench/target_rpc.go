package bench

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// remote is a Target that calls a Coffer server through the Go client.
type remote struct {
	client *client.Client
	// once is like client, but does not retry.
	once *client.Client
	// metricsClient fetches the server's metrics.
	metricsClient *http.Client
	url           string
	engine        string
	token         string       // empty for none
	stop          func() error // stops anything started for this target
	// hasLedger is set if the server has a ledger to audit.
	hasLedger bool
	// epochs maps the ID of each budget that Make created to its ledger.Epoch.
	epochs sync.Map
}

// newRemote returns a target that calls the server at url through the Go client. The protocol and batching come from
// cfg; all other client options keep their defaults. The token may be empty.
func newRemote(url string, cfg Config, tlsConfig *tls.Config, token string) *remote {
	p := map[string]client.Protocol{"connect": client.ProtocolConnect, "grpc": client.ProtocolGRPC, "grpcweb": client.ProtocolGRPCWeb}[cfg.Protocol]
	opts := []client.Option{client.WithTenant(tenant), client.WithProtocol(p), client.WithTLS(tlsConfig)}
	if token != "" {
		opts = append(opts, client.WithToken(token))
	}
	if cfg.Unary {
		opts = append(opts, client.WithoutBatching())
	}
	return &remote{
		client: client.New(url, opts...), url: url, token: token, hasLedger: true, stop: func() error { return nil },
		once:          client.New(url, append(opts, client.WithMaxAttempts(1))...),
		metricsClient: &http.Client{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: tlsConfig.Clone(), ForceAttemptHTTP2: true}},
	}
}

func (r *remote) withoutRetries() Target { return &remote{client: r.once} }

func (r *remote) urls() []string { return []string{r.url} }

func (r *remote) api() *client.Client { return r.client }

func openServer(ctx context.Context, cfg Config, deps Deps) (Target, error) {
	token := ""
	if deps.Token != nil {
		var err error
		if token, err = deps.Token(); err != nil {
			return nil, err
		}
	}
	r := newRemote(cfg.URL, cfg, deps.TLS, token)
	s, err := r.client.GetStatus(ctx)
	if err != nil {
		_ = r.Close()
		return nil, fmt.Errorf("%s is not responding: %w", cfg.URL, err)
	}
	r.engine = s.GetStore() + ", version " + s.GetVersion()
	return r, nil
}

func openNode(ctx context.Context, cfg Config, deps Deps) (Target, error) {
	return startNodes(ctx, cfg, deps)
}

func startNodes(ctx context.Context, cfg Config, deps Deps) (startedNodes, error) {
	if cfg.Nodes > 0 {
		return openNodeGroup(ctx, cfg, deps)
	}
	start := deps.StartNode
	needsProcess := cfg.Binary != "" || cfg.RealClient
	if needsProcess && deps.Store != nil {
		start = func(ctx context.Context, dir string) (string, func() error, error) {
			p, err := startNodeProcess(ctx, cfg, deps, dir, 0, "bench")
			return p.url, p.stop, err
		}
	} else if needsProcess || start == nil {
		return nil, errors.New("cannot start a node: Deps.StartNode or Deps.Store is not set")
	}
	dir, remove, err := tempDir(cfg)
	if err != nil {
		return nil, err
	}
	url, stop, err := start(ctx, dir)
	if err != nil {
		return nil, errors.Join(err, remove())
	}
	r := newRemote(url, cfg, deps.nodeTrust(), "")
	r.engine = deps.engineName() + ", over loopback"
	r.stop = func() error { return errors.Join(stop(), remove()) }
	return r, nil
}

// Make implements Target.
func (r *remote) Make(ctx context.Context, b budgetSpec) error {
	if b.wallet {
		return r.makeWallet(ctx, b)
	}
	policy := &cofferv1.BudgetPolicy{}
	if b.policy.Exhaustion == ledger.Strict {
		policy.Exhaustion = cofferv1.Exhaustion_EXHAUSTION_STRICT
	}
	name := b.id.String()
	create := &cofferv1.CreateBudgetRequest{Budget: name, Currency: currency, Buckets: uint32(b.buckets), Policy: policy}
	for _, l := range b.limits {
		if _, err := r.client.CreateLimit(ctx, convert.LimitMessage(l)); err != nil {
			return fmt.Errorf("create limit %s: %w", l.Name, err)
		}
		create.Limits = append(create.Limits, l.Name)
	}
	if _, err := r.client.CreateBudget(ctx, create); err != nil {
		return fmt.Errorf("create budget %s: %w", name, err)
	}
	r.epochs.Store(b.id, ledger.Epoch{Number: 1, Buckets: uint16(b.buckets)})
	req := &cofferv1.FundBudgetRequest{Budget: name, AmountMinor: b.funded, Currency: currency, IdempotencyKey: "fund " + b.id.Key}
	if _, err := r.client.FundBudget(ctx, req); err != nil {
		return fmt.Errorf("fund budget %s: %w", name, err)
	}
	return nil
}

// Do implements Target. It uses a unary call for one command and Execute for more.
func (r *remote) Do(ctx context.Context, cmds []ledger.Command) []Reply {
	if len(cmds) == 1 {
		return []Reply{r.doOne(ctx, &cmds[0])}
	}
	msgs := make([]*cofferv1.Command, len(cmds))
	for i := range cmds {
		msgs[i] = convert.MessageOf(&cmds[i])
	}
	results, err := r.client.Execute(ctx, msgs)
	out := make([]Reply, len(cmds))
	for i := range out {
		switch {
		case i < len(results) && results[i].GetError() != nil:
			out[i] = rejectionOf(results[i].GetError().GetDetail(), err)
		case i < len(results) && results[i].GetOutcome() != nil:
			out[i] = outcomeOf(results[i].GetOutcome())
		default:
			out[i] = Reply{Code: ledger.Internal, Err: errors.Join(errors.New("a command in a batch has no result"), err)}
		}
	}
	return out
}

func (r *remote) doOne(ctx context.Context, c *ledger.Command) Reply {
	var o *cofferv1.Outcome
	var err error
	switch m := convert.MessageOf(c).GetCommand().(type) {
	case *cofferv1.Command_Reserve:
		o, err = r.client.Reserve(ctx, m.Reserve)
	case *cofferv1.Command_HoldOrder:
		return orderReply(r.client.HoldOrder(ctx, m.HoldOrder))
	case *cofferv1.Command_CommitOrder:
		return orderReply(r.client.CommitOrder(ctx, m.CommitOrder))
	case *cofferv1.Command_ReleaseOrder:
		return orderReply(r.client.ReleaseOrder(ctx, m.ReleaseOrder))
	case *cofferv1.Command_ReversePayment:
		return orderReply(r.client.ReversePayment(ctx, m.ReversePayment))
	case *cofferv1.Command_Commit:
		o, err = r.client.Commit(ctx, m.Commit)
	case *cofferv1.Command_Release:
		o, err = r.client.Release(ctx, m.Release)
	case *cofferv1.Command_Reverse:
		o, err = r.client.Reverse(ctx, m.Reverse)
	case *cofferv1.Command_Hold:
		o, err = r.client.Hold(ctx, m.Hold)
	case *cofferv1.Command_Settle:
		o, err = r.client.Settle(ctx, m.Settle)
	default:
		err = fmt.Errorf("%s is not a benchmark command", c.Op)
	}
	if err == nil {
		return outcomeOf(o)
	}
	return failureOf(err)
}

// failureOf converts a client error to a Reply.
func failureOf(err error) Reply {
	var e *client.Error
	if errors.As(err, &e) {
		if e.Detail == nil && e.Unknown {
			return Reply{Code: ledger.OutcomeUnknown, Err: err}
		}
		if e.Detail == nil {
			return Reply{Code: ledger.Unavailable, Err: err}
		}
		return rejectionOf(e.Detail, err)
	}
	return Reply{Code: ledger.Internal, Err: err}
}

func outcomeOf(o *cofferv1.Outcome) Reply {
	return Reply{Replayed: o.GetReplayed(), Bucket: uint16(o.GetBucket()), Amount: o.GetAmountMinor()}
}

func rejectionOf(d *cofferv1.ErrorDetail, err error) Reply {
	r := Reply{Code: ledger.Code(d.GetReason()), Requested: d.GetRequestedMinor(), Available: d.GetAvailableMinor(), Replayed: d.GetReplayed(), Err: err}
	if r.Code == "" {
		r.Code = ledger.Internal
	}
	if r.Err == nil {
		r.Err = fmt.Errorf("%s: %s", r.Code, d.GetMessage())
	}
	return r
}

// Balances implements Target.
func (r *remote) Balances(ctx context.Context, id ledger.BudgetID) (ledger.Balances, error) {
	res, err := r.client.GetBudget(ctx, id.String())
	if err != nil {
		return ledger.Balances{}, err
	}
	b := res.GetBudget().GetBalances()
	return ledger.Balances{
		Funded: b.GetFundedMinor(), Available: b.GetAvailableMinor(), Reserved: b.GetReservedMinor(),
		Committed: b.GetCommittedMinor(), Reversed: b.GetReversedMinor(),
	}, nil
}

// Audit implements Target.
func (r *remote) Audit(ctx context.Context, progress func(string, uint64)) (*Audit, error) {
	if !r.hasLedger {
		return &Audit{OK: true, None: true}, nil
	}
	start := time.Now()
	rep, err := r.client.Audit(ctx, func(p *cofferv1.AuditProgress) { progress(p.GetPhase(), p.GetDone()) })
	if err != nil {
		return nil, err
	}
	a := &Audit{OK: rep.GetOk(), Entries: rep.GetEntries(), Reservations: rep.GetReservations(), Seconds: time.Since(start).Seconds()}
	for _, c := range rep.GetChecks() {
		if c.GetProblems() > 0 {
			a.Problems = append(a.Problems, formatProblem(c.GetName(), c.GetProblems(), c.GetExamples()))
		}
	}
	return a, nil
}

// Counters implements Target by reading the server's metrics. It reports nothing if they are unavailable, for example
// behind a proxy.
func (r *remote) Counters(ctx context.Context) (Counters, error) {
	if !r.hasLedger {
		return Counters{NoConflicts: true}, nil
	}

	m, err := r.scrape(ctx)
	if errors.Is(err, errNoMetrics) {
		err = nil
	}

	return countersOf(m), err
}

func (r *remote) nodeMetrics(ctx context.Context) ([]metrics, error) {
	if !r.hasLedger {
		return nil, nil
	}

	m, err := r.scrape(ctx)

	return []metrics{m}, err
}

var errNoMetrics = errors.New("the server does not serve its metrics")

func (r *remote) scrape(ctx context.Context) (metrics, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(r.url, "/")+"/metrics", nil)
	if err != nil {
		return nil, err
	}
	httpClient := *r.metricsClient
	if r.token != "" {
		req.Header.Set("Authorization", "Bearer "+r.token)
		httpClient.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	res, err := httpClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close() //nolint:errcheck // read only
	if res.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%w: %s", errNoMetrics, res.Status)
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(res.Body)
	if err != nil {
		return nil, fmt.Errorf("read metrics: %w", err)
	}
	return families, nil
}

// countersOf extracts the counters from a node's metrics.
func countersOf(families map[string]*dto.MetricFamily) Counters {
	c := Counters{NoConflicts: true}
	if f := families["coffer_kv_conflicts_total"]; f != nil && len(f.GetMetric()) == 1 {
		c.Conflicts, c.NoConflicts = uint64(f.GetMetric()[0].GetCounter().GetValue()), false
	}
	if m := families["process_cpu_seconds_total"].GetMetric(); len(m) == 1 {
		c.cpuSeconds = m[0].GetCounter().GetValue()
	}
	f := families["coffer_batch_size"]
	if f == nil || len(f.GetMetric()) != 1 {
		return c
	}
	h := f.GetMetric()[0].GetHistogram()
	c.Commands, c.Batches = uint64(h.GetSampleSum()), map[int]uint64{}
	var previous uint64
	for _, b := range h.GetBucket() {
		if up := b.GetUpperBound(); up < 1<<20 {
			c.Batches[int(up)] = b.GetCumulativeCount() - previous
		}
		previous = b.GetCumulativeCount()
	}
	return c
}

// Engine implements Target.
func (r *remote) Engine() string { return r.engine }

// Close implements Target.
func (r *remote) Close() error {
	r.client.Close()
	r.once.Close()
	r.metricsClient.CloseIdleConnections()
	return r.stop()
}
