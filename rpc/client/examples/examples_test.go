package examples

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/dbos-inc/dbos-transact-golang/dbos"
	_ "github.com/dbos-inc/dbos-transact-golang/dbos/driver/sqlite" // instead of PostgreSQL
	"github.com/rs/zerolog"
	"go.temporal.io/sdk/testsuite"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/node/faults"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	orders   = 12
	discount = 1250
	total    = int64(10000)
)

// fakePayment implements Payment. It declines every third order.
type fakePayment struct {
	mu   sync.Mutex
	paid map[string]bool
}

func (p *fakePayment) Take(_ context.Context, o Order) error {
	if n := len(o.ID); o.ID[n-1]%3 == 0 {
		return fmt.Errorf("the card of order %s is %w", o.ID, ErrRefused)
	}
	if o.DueMinor != total-discount {
		return fmt.Errorf("a charge of %d is %w", o.DueMinor, ErrRefused)
	}
	p.set(o, true)
	return nil
}

func (p *fakePayment) GiveBack(_ context.Context, o Order) error { p.set(o, false); return nil }

func (p *fakePayment) set(o Order, paid bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.paid == nil {
		p.paid = map[string]bool{}
	}
	p.paid[o.ID] = paid
}

// coffer starts an in-process ledger that loses requests and responses, and returns a Discount and a client for
// assertions. The Discount's client does not retry, so retries come from the workflow.
func coffer(t *testing.T) (d *Discount, retrying *client.Client) {
	t.Helper()
	cfg := node.DefaultConfig()
	cfg.Listen, cfg.NodeID = "127.0.0.1:0", "test"
	at := make(chan string, 1)
	n, err := node.New(cfg, node.Deps{
		OpenStore: func(context.Context) (kv.Store, error) {
			return embedded.Open(embedded.Options{Dir: "store", FS: vfs.NewMem()})
		},
		StoreKind: "embedded", Log: zerolog.Nop(), OnReady: func(url string) { at <- url }, Faults: faults.New(7, zerolog.Nop()),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	t.Cleanup(func() { stop(); <-ended })
	url := ""
	select {
	case url = <-at:
	case err := <-ended:
		t.Fatal(err)
	}
	retrying = client.New(url)
	t.Cleanup(retrying.Close)
	if _, err := retrying.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: "SPRING", Currency: "BRL"}); err != nil {
		t.Fatal(err)
	}
	if _, err := retrying.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: "SPRING", Currency: "BRL", AmountMinor: orders * discount, IdempotencyKey: "f"}); err != nil {
		t.Fatal(err)
	}
	c := client.New(url, client.WithMaxAttempts(1), client.WithoutBatching())
	t.Cleanup(c.Close)
	return &Discount{Coffer: c, Budget: "SPRING", Currency: "BRL"}, retrying
}

// checkConsistent compares the ledger with the payments.
func checkConsistent(t *testing.T, c *client.Client, p *fakePayment, failed int) {
	t.Helper()
	paid := int64(0)
	for _, is := range p.paid {
		if is {
			paid++
		}
	}
	res, err := c.GetBudget(context.Background(), "SPRING")
	if err != nil {
		t.Fatal(err)
	}
	b := res.GetBudget().GetBalances()
	if spent := b.GetCommittedMinor() - b.GetReversedMinor(); b.GetReservedMinor() != 0 || spent != paid*discount || failed != orders/3 || paid != orders-orders/3 {
		t.Errorf("%d orders are paid and %d failed; the ledger has %s", paid, failed, b)
	}
}

func each(do func(Order) error) (failed int) {
	for i := range orders {
		if do(Order{ID: fmt.Sprintf("o-%c", 'A'+i), TotalMinor: total, DiscountMinor: discount}) != nil {
			failed++
		}
	}
	return failed
}

func TestTemporal(t *testing.T) {
	d, c := coffer(t)
	p := &fakePayment{}
	checkConsistent(t, c, p, each(func(o Order) error {
		var suite testsuite.WorkflowTestSuite
		env := suite.NewTestWorkflowEnvironment()
		env.SetTestTimeout(time.Minute)
		env.RegisterActivity(&Activities{Discount: d, Payment: p})
		env.ExecuteWorkflow(Checkout, o)
		return env.GetWorkflowError()
	}))
}

func TestDBOS(t *testing.T) {
	d, c := coffer(t)
	p := &fakePayment{}
	ctx, err := dbos.NewContext(context.Background(), dbos.Config{AppName: "shop", DatabaseURL: "sqlite:" + filepath.Join(t.TempDir(), "dbos.db"), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	shop := &Shop{Discount: d, Payment: p}
	dbos.RegisterWorkflow(ctx, shop.Checkout)
	if err := dbos.Launch(ctx); err != nil {
		t.Fatal(err)
	}
	defer dbos.Shutdown(ctx, time.Minute)
	checkConsistent(t, c, p, each(func(o Order) error {
		h, err := dbos.RunWorkflow(ctx, shop.Checkout, o, dbos.WithWorkflowID(o.ID))
		if err != nil {
			return err
		}
		_, err = h.GetResult()
		return err
	}))
}

// GiveBack undoes whichever steps have run, and blocks the others.
func TestGiveBack(t *testing.T) {
	d, c := coffer(t)
	d.Coffer = c
	steps := []func(context.Context, Order) error{d.Hold, d.Spend}
	for done := range len(steps) + 1 {
		o := Order{ID: fmt.Sprint("o-", done), TotalMinor: total, DiscountMinor: discount}
		for _, step := range append(steps[:done:done], d.GiveBack, d.GiveBack) {
			if err := step(t.Context(), o); err != nil {
				t.Fatalf("after %d steps: %v", done, err)
			}
		}
		for _, late := range steps[done:] {
			if err := late(t.Context(), o); !Refused(err) {
				t.Errorf("after %d steps, a late one returns %v", done, err)
			}
		}
	}
	res, err := c.GetBudget(t.Context(), "SPRING")
	if got := res.GetBudget().GetBalances().GetAvailableMinor(); err != nil || got != orders*discount {
		t.Errorf("%d is available, want %d: %v", got, orders*discount, err)
	}
}

// Rejections are not retried; lost responses are.
func TestRefused(t *testing.T) {
	d, _ := coffer(t)
	err := d.Hold(t.Context(), Order{ID: strings.Repeat("x", 200), TotalMinor: total, DiscountMinor: 1})
	if !Refused(err) {
		t.Errorf("%v is not final", err)
	}
	d.Coffer = client.New("http://127.0.0.1:1", client.WithMaxAttempts(1))
	if err := d.Hold(t.Context(), Order{ID: "o"}); err == nil || Refused(err) || errors.Is(err, client.ErrOutcomeUnknown) {
		t.Errorf("no server: %v", err)
	}
}
