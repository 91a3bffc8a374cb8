package blackbox

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	scaleCampaigns     = 20
	walletsPerCheckout = 5

	// A checkout takes a discount, of which a brand pays half, and pays with a gift card.
	scaleDiscount = 200
	scalePayment  = 100

	// scalePatience limits each wait for background work.
	scalePatience = time.Hour
)

// largeTenant is a store with its nodes, each a process under a memory cap.
type largeTenant struct {
	*testing.T
	name, place, dir string
	nodes            []*process
	groups           []string // the nodes' cgroups, or empty strings

	wallets   int
	checkouts atomic.Int64
}

func newLargeTenant(t *testing.T, name string, nodes int) *largeTenant {
	w := &largeTenant{T: t, name: name, place: t.TempDir(), dir: t.TempDir()}
	if testengine.Name() != "embedded" {
		w.place = testengine.Shared(t)
	}

	var peers []string
	for i := range nodes {
		id := fmt.Sprint("n", i+1)
		w.nodes = append(w.nodes, &process{id: id, gone: true})
		w.groups = append(w.groups, memoryGroup(t))
		peers = append(peers, id+"="+freePort(t))
	}

	for i, n := range w.nodes {
		n.env = []string{"COFFER_NODE_ID=" + n.id}
		if nodes > 1 {
			n.env = append(n.env, "COFFER_CLUSTER_ADVERTISE=auto", "COFFER_CLUSTER_PEERS="+strings.Join(peers, ","), "COFFER_CLUSTER_DATA_DIR="+filepath.Join(w.dir, n.id))
		}
		if w.groups[i] == "" {
			n.env = append(n.env, "GOMEMLIMIT=512MiB") // what a node derives from the cap
		}
	}

	t.Cleanup(w.stop)
	w.start()
	for i := range scaleCampaigns {
		w.command("campaign create", scaleCampaign(i), "--currency EUR --buckets 4")
		w.command("campaign fund", scaleCampaign(i), "--amount 100000000")
	}
	return w
}

// Campaigns sort after all wallets, where a walk over budgets finds them last.
func scaleCampaign(i int) string { return fmt.Sprintf("summer-%02d", i%scaleCampaigns) }
func scaleWallet(i int) string   { return fmt.Sprintf("acct-%08d", i) }

func (w *largeTenant) start(env ...string) {
	for i, n := range w.nodes {
		n.cmd, n.url = childIn(w.T, w.groups[i], w.place, slices.Concat(n.env, env)...)
		n.gone = false
		n.client.Store(client.New(n.url, client.WithAttemptTimeout(scalePatience)))
	}
}

func (w *largeTenant) stop() {
	for _, n := range w.nodes {
		if n.gone {
			continue
		}
		n.gone = true
		n.client.Load().Close()

		_ = n.cmd.Process.Signal(syscall.SIGTERM)
		if err := n.cmd.Wait(); err != nil {
			log := fmt.Sprint(n.cmd.Stderr)
			w.Errorf("%s: %v; its log ends with:\n%s", n.id, err, log[max(0, len(log)-4000):])
		}
	}
}

func (w *largeTenant) client(i int) *client.Client { return w.nodes[i%len(w.nodes)].client.Load() }

func (w *largeTenant) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *largeTenant) expect(what string, got, want int64) {
	w.Helper()
	if got != want {
		w.Errorf("%s: got %d, want %d", what, got, want)
	}
}

func (w *largeTenant) figure(what, format string, args ...any) {
	fmt.Fprintf(w.Output(), "%s %-7s %7d wallets  %-18s %s\n", time.Now().Format(time.TimeOnly), w.name, w.wallets, what, fmt.Sprintf(format, args...))
}

// command runs a command line, which may take long.
func (w *largeTenant) command(words ...string) string {
	w.Helper()
	args := strings.Fields(fmt.Sprint("coffer ", strings.Join(words, " "), " --timeout 1h --server ", w.nodes[0].url))

	var out bytes.Buffer
	if code := run(w.Context(), args, &out, &out, nil); code != exitOK {
		w.Fatalf("%s: %s", words, &out)
	}
	return out.String()
}

// metric returns the sum of a metric over the nodes.
func (w *largeTenant) metric(name string) (sum float64) {
	for _, n := range w.nodes {
		sum += metricValue(w.T, n.url, name)
	}
	return sum
}

// await polls until done, and returns how long that took.
func (w *largeTenant) await(what string, interval time.Duration, done func() bool) time.Duration {
	w.Helper()
	start := time.Now()
	for !done() {
		if time.Since(start) > scalePatience {
			w.Fatalf("waited %s for %s", scalePatience, what)
		}
		time.Sleep(interval)
	}
	return time.Since(start)
}

func (w *largeTenant) awaitIndex() {
	start := time.Now()
	took := w.await("the index", time.Second, func() bool {
		waited := time.Since(start).Seconds()
		return w.metric("coffer_lists_behind_seconds") < waited-reportAge.Seconds()
	})
	w.figure("index", "caught up after %.0f s", took.Seconds())
}

// importCards adds gift cards until there are total. Every other one expires.
func (w *largeTenant) importCards(total int) {
	const cardsPerFile = 100_000
	path := filepath.Join(w.dir, "cards.csv")

	for w.wallets < total {
		start, count := time.Now(), min(cardsPerFile, total-w.wallets)
		file := bytes.NewBufferString("wallet,code,balance,currency,expires\n")
		for i := w.wallets; i < w.wallets+count; i++ {
			fmt.Fprintf(file, "%s,CARD-%012d,500.00,EUR,%s\n", scaleWallet(i), i, []string{"", "2099-06-30"}[i%2])
		}

		w.check(os.WriteFile(path, file.Bytes(), 0o600))
		w.command("wallet import", path)
		w.wallets += count
		w.figure("import", "%d cards in %.1f s", count, time.Since(start).Seconds())
	}
}

// checkOut holds and then commits count new orders, each of its own customer.
func (w *largeTenant) checkOut(node, count int) error {
	quote := &cofferv1.Quote{
		QuoteId: "q", Lines: []*cofferv1.QuoteLine{{LineId: "l", Quantity: 1, AmountMinor: scaleDiscount}},
		Funders: []*cofferv1.QuoteFunder{{FunderId: "brand", Weight: 1}, {FunderId: "shop", Weight: 1}},
	}

	var holds, commits []*cofferv1.Command
	for range count {
		const stride = 7919 // a prime, which spreads the orders over all wallets
		n := int(w.checkouts.Add(1))
		hold := &cofferv1.HoldOrderRequest{
			OrderId: fmt.Sprint("o-", n), Revision: 1, Currency: "EUR", Ttl: durationpb.New(time.Minute),
			Attributes: map[string]string{"customer": fmt.Sprint("c-", n)},
			Lines:      []*cofferv1.PricedLine{{LineId: "l", PriceMinor: new(int64(scaleDiscount + scalePayment))}},
			Benefits: []*cofferv1.CartBenefit{
				{BenefitKey: "coupon", Budget: scaleCampaign(n), AmountMinor: scaleDiscount, Quote: quote},
				{BenefitKey: "card", Wallet: scaleWallet(n * stride % w.wallets), AmountMinor: scalePayment},
			},
		}
		commit := &cofferv1.CommitOrderRequest{OrderId: hold.OrderId, Revision: 1, PaymentId: fmt.Sprint("p-", n), AmountMinor: new(int64), Paid: true}

		holds = append(holds, &cofferv1.Command{Command: &cofferv1.Command_HoldOrder{HoldOrder: hold}})
		commits = append(commits, &cofferv1.Command{Command: &cofferv1.Command_CommitOrder{CommitOrder: commit}})
	}

	for _, commands := range [][]*cofferv1.Command{holds, commits} {
		results, err := w.client(node).Execute(w.Context(), commands)
		if err != nil {
			return err
		}
		for _, result := range results {
			if result.GetError() != nil {
				return fmt.Errorf("checkout: %v", result.GetError())
			}
		}
	}
	return nil
}

func (w *largeTenant) loadCheckouts(total int) {
	const callers, perCall = 3, 250
	start, missing := time.Now(), total-int(w.checkouts.Load())

	g, failed := errgroup.WithContext(w.Context())
	g.SetLimit(callers)
	for sent := 0; sent < missing && failed.Err() == nil; sent += perCall {
		g.Go(func() error { return w.checkOut(sent/perCall, min(perCall, missing-sent)) })
	}
	w.check(g.Wait())
	w.figure("checkouts", "%d in all, after %.1f s", w.checkouts.Load(), time.Since(start).Seconds())
}

// besideCheckouts runs work while up to 100 checkouts a second arrive, and returns their number.
func (w *largeTenant) besideCheckouts(work func()) int64 {
	before := w.checkouts.Load()
	running, stop := context.WithCancel(w.Context())
	defer stop()

	var g errgroup.Group
	g.Go(func() (err error) {
		for node := 0; err == nil && running.Err() == nil; node++ {
			err = w.checkOut(node, 10)
			pause.For(running, 100*time.Millisecond)
		}
		return err
	})

	work()
	stop()
	w.check(g.Wait())
	return w.checkouts.Load() - before
}
