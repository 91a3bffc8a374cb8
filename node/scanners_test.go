package node

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/scan"
)

// brokenIndex fails every pass of a scanner.
type brokenIndex struct{ scan.WorkIndex }

func (brokenIndex) DueOwners(context.Context, due.Lane, queue.Place, int) ([]due.Owner, error) {
	return nil, errors.New("the index cannot be read")
}

func TestFailingScannerShowsInReadinessAndMetrics(t *testing.T) {
	t.Parallel()
	fast := scan.DefaultWorkConfig()
	fast.Interval, fast.StallAfter = 10*time.Millisecond, 20*time.Millisecond
	for name, breakIt := range map[string]func(*components) error{
		"payments": func(p *components) (err error) {
			p.paymentScanner, err = scan.NewPayments(fast, brokenIndex{}, nil, zerolog.Nop())
			return err
		},
		"transfers": func(p *components) (err error) {
			p.transferScanner, err = scan.NewTransfers(fast, brokenIndex{}, nil, nil, zerolog.Nop())
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, err := New(testConfig(), testDeps(t, nil))
			if err != nil {
				t.Fatal(err)
			}
			r := start(t, n, func(ctx context.Context) error {
				engine, err := n.deps.OpenStore(ctx)
				if err != nil {
					return err
				}
				defer engine.Close()
				p, err := n.assemble(ctx, engine)
				if err != nil {
					return err
				}
				ln, err := n.listen(ctx)
				if err = errors.Join(err, breakIt(p)); err != nil {
					return err
				}
				return n.serve(ctx, ln, p)
			})
			until(t, "readiness to fail", func() bool {
				code, body := get(t, r.url+"/readyz")
				return code == 503 && strings.Contains(body, "the "+name+" scanner has completed no pass")
			})
			_, metrics := get(t, r.url+"/metrics")
			label := `{scanner="` + name + `"} 0` + "\n"
			if !strings.Contains(metrics, "coffer_scanner_passes_total"+label) || strings.Contains(metrics, "coffer_scanner_failed_passes_total"+label) {
				t.Errorf("the metrics do not show that all passes failed:\n%s", metrics)
			}
			if n := strings.Count(metrics, "\ncoffer_scanner_last_pass_seconds{"); n != 13 {
				t.Errorf("%d scanners have metrics, want 13", n)
			}
		})
	}
}

// slowStore times out every transaction with a priority below a threshold.
type slowStore struct {
	kv.Store
	// from is the first priority that times out.
	from     atomic.Int64
	timeouts atomic.Int64
}

func (s *slowStore) Begin(ctx context.Context) (kv.Tx, error) {
	if int64(kv.PriorityOf(ctx)) >= s.from.Load() {
		s.timeouts.Add(1)
		return nil, kv.ErrTimedOut
	}
	return s.Store.Begin(ctx)
}

// A probe must get the reason before its own timeout, so the readiness check waits for a dead store only once.
func TestReadinessWaitsForTheStoreOnce(t *testing.T) {
	t.Parallel()
	engine := &slowStore{Store: testengine.Embedded(t, vfs.NewMem(), nil)}
	engine.from.Store(math.MaxInt64)
	n, err := New(DefaultConfig(), testDeps(t, nil))
	if err != nil {
		t.Fatal(err)
	}
	p, err := n.assemble(t.Context(), engine)
	if err != nil {
		t.Fatal(err)
	}
	defer p.exec.Drain(context.Background())
	mux, res := http.NewServeMux(), httptest.NewRecorder()
	n.mountDiagnostics(mux, p, prometheus.NewRegistry())
	engine.from.Store(int64(kv.PriorityDefault))
	mux.ServeHTTP(res, httptest.NewRequest(http.MethodGet, "/readyz", nil))
	if got := engine.timeouts.Load(); got != 1 || res.Code != http.StatusServiceUnavailable || !strings.Contains(res.Body.String(), "(1031)") {
		t.Errorf("%d transactions, status %d: %s", got, res.Code, res.Body)
	}
}

// Only work that can wait has batch priority. Every scanner that keeps failing shrinks its batch and fails readiness.
func TestEveryScannerReactsToTimeouts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const none = 2
		engine := &slowStore{Store: testengine.Embedded(t, vfs.NewMem(), nil)}
		engine.from.Store(none)
		cfg, deps := DefaultConfig(), testDeps(t, nil)
		cfg.Archive.Files, cfg.Scanners.FailAfter = "files", 90*time.Second
		deps.OpenArchive = func(context.Context, string) (archive.Files, error) { return &storetest.Files{}, nil }
		n, err := New(cfg, deps)
		if err != nil {
			t.Fatal(err)
		}
		p, err := n.assemble(t.Context(), engine)
		if err != nil {
			t.Fatal(err)
		}
		defer p.exec.Drain(context.Background())
		go p.lead(t.Context(), zerolog.Nop())
		synctest.Wait()
		for _, step := range []struct {
			from    int64
			failing string
		}{
			{int64(kv.PriorityBatch), "[integrity reconcile lists archive privacy]"},
			{int64(kv.PriorityDefault), "[expiry work payments transfers shares locate rebalance integrity reconcile lists spending archive privacy]"},
			{none, "[]"},
		} {
			engine.from.Store(step.from)
			time.Sleep(200 * time.Second)
			failing := []string{}
			for _, s := range p.scanners() {
				s := s.Progress()
				if err := s.Err(cfg.Scanners.FailAfter); err != nil {
					failing = append(failing, s.Name)
					if s.Halvings == 0 || !strings.HasSuffix(err.Error(), "transaction timed out (1031)") {
						t.Errorf("%v; %+v", err, s)
					}
				}
			}
			err := n.ready(t.Context(), p)
			if fmt.Sprint(failing) != step.failing || (err == nil) != (len(failing) == 0) || err != nil && !strings.Contains(err.Error(), failing[0]+" scanner") {
				t.Errorf("%v fail, want %s; readiness: %v", failing, step.failing, err)
			}
		}
	})
}
