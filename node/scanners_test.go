package node

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/store/jobs"
	"github.com/coffer-ledger/coffer/ledger/work"
	"github.com/coffer-ledger/coffer/node/scan"
)

// brokenIndex fails every pass of a scanner.
type brokenIndex struct{ scan.WorkIndex }

func (brokenIndex) DueOwners(context.Context, jobs.Lane, work.Place, int) ([]jobs.Owner, error) {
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
			if n := strings.Count(metrics, "\ncoffer_scanner_last_pass_seconds{"); n != 11 {
				t.Errorf("%d scanners have metrics, want 11", n)
			}
		})
	}
}
