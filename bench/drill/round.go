//go:build linux

package main

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"connectrpc.com/connect/v2"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

const (
	// maxWait bounds each wait for a cluster without a fault.
	maxWait = 2 * time.Minute
	// grace is how long a fault may disturb the checkouts on other nodes.
	grace = 15 * time.Second
)

// A round applies one fault to a cluster of its own.
type round struct {
	cluster  *cluster
	balancer *balancer
	books    *books
	pacers   sync.WaitGroup

	// When the fault begins, the victim leads, and has the connections of all balanced callers.
	victim, bystander, survivor machine

	began          time.Time
	stalled        []string     // what did not recover while the fault lasted
	moves, unready int          // while the fault lasted
	flood          *floodResult // nil unless the fault is an overload
}

func runRound(f fault) error {
	if f.fdbOnly && *store != "fdb" {
		printRow(f.name, "only on FoundationDB")
		return nil
	}

	*plain = *plain || f.withoutTLS
	buildNetwork()
	r := &round{cluster: startCluster(), balancer: &balancer{ready: map[machine]bool{}}, books: newBooks()}
	r.openSale()

	selling, stopSelling := context.WithCancel(context.Background())
	r.warmUp(selling)
	r.suffer(f)
	stopSelling()
	healNetwork()

	r.pacers.Wait()
	await("the last checkouts to end", func() bool { return r.books.read().allEnded() })
	return r.report(f.name)
}

// openSale creates the budgets, their codes and the sink.
func (r *round) openSale() {
	ctx, c := context.Background(), r.cluster.client(voters[0])
	for _, budget := range []string{saleBudget, floodBudget} {
		must(c.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: budget, Currency: currency, Buckets: 16}))
		must(c.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: budget, Currency: currency, AmountMinor: 1e12, IdempotencyKey: budget}))
		must(c.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: budget, Code: budget, Terms: &cofferv1.CodeTerms{Payload: `{"percent":1}`}}))
	}

	listener := must(net.Listen("tcp", fmt.Sprintf("%s:%d", hub.ip, receiverPort)))
	go func() { check(http.Serve(listener, r.books)) }()

	key := &cofferv1.WebhookKey{Id: "drill", Secret: "whsec_" + base64.StdEncoding.EncodeToString(make([]byte, 32))}
	webhook := &cofferv1.WebhookSink{Url: "http://" + listener.Addr().String(), Insecure: true, Keys: []*cofferv1.WebhookKey{key}}
	must(c.CreateSink(ctx, &cofferv1.CreateSinkRequest{
		Name:   "shop",
		Config: &cofferv1.SinkConfig{Receiver: &cofferv1.SinkConfig_Webhook{Webhook: webhook}},
		Filter: &cofferv1.EventFilter{Budgets: []string{saleBudget}, Types: []string{"coffer.reservation.committed.v1", "coffer.reservation.expired.v1"}},
	}))
}

// warmUp connects the callers to the leader, and waits until everything works.
func (r *round) warmUp(selling context.Context) {
	leader, others := r.cluster.settle()
	r.victim, r.bystander, r.survivor = leader, others[0], others[1]

	r.balancer.add(r.cluster, r.victim)
	r.startCallers(selling)
	warm := time.Now().Add(2 * holdTTL)
	await("the first sales and events", func() bool { return len(r.books.read().stalled(warm)) == 0 })

	for _, m := range others {
		r.balancer.add(r.cluster, m)
	}
}

// suffer applies a fault, and returns when it should end.
func (r *round) suffer(f fault) {
	ctx, end := context.WithCancel(context.Background())
	defer end()

	moves, unready := r.cluster.moves.Load(), r.balancer.turnsUnready()
	r.began = time.Now()
	f.apply(ctx, r)
	time.Sleep(*length - time.Since(r.began))

	if !f.control {
		now := time.Now()
		within(*patience, func() bool {
			r.stalled = r.books.read().stalled(now)
			return len(r.stalled) == 0
		})
	}

	r.moves = int(r.cluster.moves.Load() - moves)
	r.unready = r.balancer.turnsUnready() - unready
}

// verify compares the ledger with the books, once the last events have arrived, and audits it.
func (r *round) verify() (lost, doubled int64, auditOK bool) {
	ctx, c := context.Background(), r.cluster.client(r.survivor)
	spent := map[string]int64{}
	for order := range r.books.read().checkouts {
		spent[order] = must(spentBy(ctx, c, order))
	}
	total := must(c.GetBudget(ctx, saleBudget)).GetBudget().GetBalances().GetCommittedMinor()

	within(maxWait, func() bool {
		lost, doubled = r.books.read().compare(spent, total)
		return lost == 0
	})

	if r.flood != nil {
		floodTotal := must(c.GetBudget(ctx, floodBudget)).GetBudget().GetBalances().GetCommittedMinor()
		floodLost, floodDoubled := r.flood.compare(floodTotal)
		lost += floodLost
		doubled += floodDoubled
	}

	return lost, doubled, must(c.Audit(ctx, func(*cofferv1.AuditProgress) {})).GetOk()
}

func spentBy(ctx context.Context, c *client.Client, order string) (cents int64, err error) {
	attempts, err := c.GetReservation(ctx, order, "coupon:"+saleBudget)
	if connect.CodeOf(err) == connect.CodeNotFound {
		return 0, nil
	}

	for _, a := range attempts {
		cents += a.GetCommittedMinor()
	}
	return cents, err
}

var columns = slices.Concat([]string{"fault         ", "orders", "lost", "doubled", "audit"}, balanced, []string{direct, "events", "expiry", "moves", "unready", ""})

func printRow(cells ...string) {
	const minWidth = len("99/99 s")

	var row strings.Builder
	for i, cell := range cells {
		fmt.Fprintf(&row, "%-*s  ", max(minWidth, len(columns[i])), cell)
	}
	fmt.Println(strings.TrimSpace(row.String()))
}

// report prints the round's row, and returns an error if one of its values is wrong.
func (r *round) report(name string) error {
	lost, doubled, auditOK := r.verify()
	audit := "ok"
	if !auditOK {
		audit = "failed"
	}

	seen := r.books.read()
	row := []string{name, fmt.Sprint(len(seen.checkouts)), fmt.Sprint(lost), fmt.Sprint(doubled), audit}
	for _, caller := range balanced {
		gap, lastBad := seen.stall(caller, r.began)
		row = append(row, fmt.Sprintf("%.0f/%.0f s", gap.Seconds(), lastBad.Seconds()))
	}

	bad, all := seen.countBad(direct, r.began.Add(grace))
	delivery, expiry := seen.delays(r.began)
	row = append(row, fmt.Sprint(bad, "/", all), fmt.Sprintf("%.0f s", delivery.Seconds()), fmt.Sprintf("%.0f s", expiry.Seconds()))
	note, missed := r.judgeFlood(seen)
	printRow(append(row, fmt.Sprint(r.moves), fmt.Sprint(r.unready), note)...)

	if lost > 0 || doubled > 0 || !auditOK {
		return errors.New("the ledger or its events are wrong")
	}
	if len(r.stalled) > 0 {
		return fmt.Errorf("stalled for the whole fault: %s", strings.Join(r.stalled, ", "))
	}
	return missed
}

// judgeFlood describes and judges an overload, with the commits of all callers. Other faults have nothing to add.
func (r *round) judgeFlood(seen records) (note string, missed error) {
	if r.flood == nil {
		return "", nil
	}

	flood := *r.flood
	flood.failedCommits += seen.failedCommits()
	flood.unready = r.unready
	return flood.String(), flood.judge()
}

// within reports whether a condition comes true in time.
func within(limit time.Duration, condition func() bool) bool {
	for began := time.Now(); !condition(); time.Sleep(checkoutInterval) {
		if time.Since(began) > limit {
			return false
		}
	}
	return true
}

func await(what string, condition func() bool) {
	if !within(maxWait, condition) {
		check(fmt.Errorf("waited %s for %s", maxWait, what))
	}
}
