package blackbox

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Each customer of budget L sends ordersPerCustomer orders at once, and the limit allows usesPerCustomer.
const ordersPerCustomer, usesPerCustomer = 4, 2

// killDrill is three nodes under load.
type killDrill struct {
	*drill
	// burst receives a value when a customer's orders are about to be sent.
	burst chan struct{}
	// customers and sagas count those whose calls were all acknowledged. They are numbered from 0.
	customers, sagas atomic.Int64
	// accepted records for each order of budget L whether its reserve was accepted. mu guards it.
	accepted map[string]bool
}

// TestClusterSurvivesKills kills followers, leaders and the database's processes in turn, under a load of checkouts,
// plain orders, payments, facts, limits and sagas. The load must continue while the victim is down. Afterwards the
// store must hold exactly what was acknowledged, and pass the audit.
//
//	COFFER_TEST_KILLS=30 go test -tags fdb ./cmd/coffer/internal/blackbox -run TestClusterSurvivesKills -v -timeout 20m
//
// With COFFER_TEST_ENGINE=postgres, every third kill is a failover to a synchronous standby.
func TestClusterSurvivesKills(t *testing.T) {
	kills, err := strconv.Atoi(os.Getenv(killsEnv))
	if err != nil {
		t.Skip(killsEnv + " sets the number of kills")
	}
	database := startRedundantStore(t)
	k := startKillDrill(t, database.location())
	seed := seeded.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	for i := 0; i < kills && !t.Failed(); i++ {
		name, kill, restart := k.victim(i, database)
		select {
		case <-k.burst:
		case <-time.After(patience):
			t.Fatal("the load has stopped")
		}
		time.Sleep(time.Duration(random.IntN(50)) * time.Millisecond) // a random point within those orders
		start := time.Now()
		kill()
		k.waitForProgress()
		t.Logf("kill %d, %s: every load had continued after %.1f s", i+1, name, time.Since(start).Seconds())
		restart()
	}
	k.verify()
}

// verify stops the load and the nodes, and checks that the store holds exactly what was acknowledged.
func (k *killDrill) verify() {
	k.stopLoad()
	k.settle()
	k.checkLimits()
	k.checkSagas()
	k.Logf("%d orders with payments or facts, %d with a limit, %d sagas", len(k.outcomes), len(k.accepted), k.sagas.Load())
	k.end()
}

func startKillDrill(t *testing.T, place string, machines ...machine) *killDrill {
	t.Helper()
	t.Setenv("COFFER_FACTS_RETRY_MAX", "2s")
	k := &killDrill{burst: make(chan struct{}), accepted: map[string]bool{}}
	k.drill = &drill{threeNodes: startThree(t, place, "auto", machines...), outcomes: map[string]string{}}
	k.pace = time.Second // keeps the store small enough for a quick audit
	t.Cleanup(func() {
		k.stop.Store(true)
		k.wg.Wait()
	})
	for _, limit := range []*cofferv1.Limit{{Limit: "uses", By: []string{"customer"}, Max: new(int64(usesPerCustomer))}, {Limit: "total", Max: new(int64(1e9))}} {
		k.call(0, drillRequest((*client.Client).CreateLimit, limit))
	}
	for budget, limits := range map[string][]string{"B": nil, "P": nil, "L": {"total", "uses"}, "S": nil, "EMPTY": nil} {
		k.call(0, drillRequest((*client.Client).CreateBudget, &cofferv1.CreateBudgetRequest{Budget: budget, Currency: "BRL", Buckets: 2, Limits: limits}))
		if budget != "EMPTY" {
			k.call(0, drillRequest((*client.Client).FundBudget, &cofferv1.FundBudgetRequest{Budget: budget, AmountMinor: 1e9, Currency: "BRL", IdempotencyKey: budget}))
		}
	}
	k.loadCheckouts(3)
	k.load(1)
	k.loadPayments(2)
	k.repeat(&k.customers, k.customer)
	k.repeat(&k.sagas, k.startSaga)
	k.waitForProgress()
	return k
}

// call retries a call that must succeed.
func (k *killDrill) call(first int, call drillCall) {
	k.Helper()
	if err := k.retry(first, call); err != nil {
		k.Error(err)
	}
}

// victim waits until the cluster can lose a process, and selects the one for the i-th kill.
func (k *killDrill) victim(i int, database redundantStore) (name string, kill, restart func()) {
	if i%3 == 2 {
		return database.victim(i / 3)
	}
	k.waitConnected()
	n, term := k.leader(k.nodes[0], 0)
	role := "leader "
	if i%3 == 0 {
		n, role = k.other(n), "follower "
	}
	kill = func() {
		k.kill(n)
		if role == "leader " {
			k.leader(k.other(n), term)
		}
	}
	return role + n.id, kill, func() { k.run(n) }
}

// stopLoad stops the load, and replaces its impatient clients with ones that outlast the cluster's recovery.
func (k *killDrill) stopLoad() {
	k.stop.Store(true)
	k.wg.Wait()
	for _, n := range k.nodes {
		n.client.Swap(client.New(n.url, client.WithAttemptTimeout(patience))).Close()
	}
	k.waitConnected()
}

// repeat calls step with 0, 1, 2 … until the load is stopped, and counts the completed calls in done.
func (k *killDrill) repeat(done *atomic.Int64, step func(i int)) {
	k.wg.Go(func() {
		for i := 0; !k.stop.Load() && !k.Failed(); i++ {
			step(i)
			done.Add(1)
			time.Sleep(k.pace)
		}
	})
}

// waitForProgress waits until each load has completed two more steps, so that one of them began after this call.
func (k *killDrill) waitForProgress() {
	k.Helper()
	orders, payments, customers, sagas := k.done.Load(), k.paymentOrders(), k.customers.Load(), k.sagas.Load()
	k.more(0) // the checkouts
	until(k.T, "every load to continue", func() bool {
		return k.Failed() || k.done.Load() > orders+1 && k.paymentOrders() > payments+2 && k.customers.Load() > customers+1 && k.sagas.Load() > sagas+1
	})
}

// customer sends one customer's orders through all nodes at once, and commits those that the limit allows.
func (k *killDrill) customer(i int) {
	select {
	case k.burst <- struct{}{}:
	default:
	}
	var wg sync.WaitGroup
	var uses atomic.Int64
	for j := range ordersPerCustomer {
		wg.Go(func() {
			id := fmt.Sprintf("l%d-%d", i, j)
			err := k.retry(j, drillRequest((*client.Client).Reserve, &cofferv1.ReserveRequest{
				OrderId: id, BenefitKey: "b", Budget: "L", AmountMinor: 100, Currency: "BRL", Ttl: durationpb.New(time.Hour),
				Attributes: map[string]string{"customer": strconv.Itoa(i)},
			}))
			if err == nil {
				uses.Add(1)
				k.call(j+1, drillRequest((*client.Client).Commit, &cofferv1.CommitRequest{OrderId: id, BenefitKey: "b", Budget: "L"}))
			} else if client.ReasonOf(err) != ledger.LimitReachedCode {
				k.Errorf("order %s: %v", id, err)
			}
			k.mu.Lock()
			defer k.mu.Unlock()
			k.accepted[id] = err == nil
		})
	}
	wg.Wait()
	if uses.Load() != usesPerCustomer {
		k.Errorf("customer %d had %d orders accepted, want %d", i, uses.Load(), usesPerCustomer)
	}
}

// sagaFails reports whether the second step of the i-th saga is refused.
func sagaFails(i int) bool { return i%3 == 2 }

func (k *killDrill) startSaga(i int) {
	const definition = `{"name": "checkout", "steps": [
		{"name": "coupon", "command": "reserve", "confirm": true, "with": {"benefit_key": "b", "budget": "S", "amount_minor": "100", "currency": "BRL", "ttl": "3600s"}},
		{"name": "gift", "command": "reserve", "confirm": true, "with": {"benefit_key": "gift", "budget": "${input.budget}", "amount_minor": "7", "currency": "BRL", "ttl": "3600s"}}]}`
	input := map[string]string{"budget": "S"}
	if sagaFails(i) {
		input["budget"] = "EMPTY"
	}
	k.call(i, drillRequest((*client.Client).StartSaga, &cofferv1.StartSagaRequest{SagaId: fmt.Sprint("s", i), Definition: definition, Input: input}))
}

// wantState checks that an order's benefit "b" has one attempt, in the given state.
func (k *killDrill) wantState(order, want string) {
	k.Helper()
	got, err := k.reader().GetReservation(k.Context(), order, "b")
	if err != nil || len(got) != 1 || display.StateName(got[0].GetState()) != want {
		k.Errorf("order %s has the attempts %v, %v; want one that is %s", order, got, err, want)
	}
}

func (k *killDrill) reader() *client.Client { return k.nodes[0].client.Load() }

func (k *killDrill) wantSpent(budget string, spent int64) {
	k.Helper()
	b, err := k.reader().GetBudget(k.Context(), budget)
	if m := b.GetBudget().GetBalances(); err != nil || m.GetCommittedMinor() != spent || m.GetReservedMinor() != 0 || m.GetAvailableMinor() != 1e9-spent {
		k.Errorf("balances of %s: %v, %v; want %d committed and none reserved", budget, m, err, spent)
	}
}

func (k *killDrill) checkLimits() {
	k.Helper()
	for id, accepted := range k.accepted {
		if accepted {
			k.wantState(id, "COMMITTED")
		} else {
			k.wantState(id, "REJECTED")
		}
	}
	uses := usesPerCustomer * k.customers.Load()
	k.wantSpent("L", 100*uses)
	total, err := k.reader().GetLimitUsage(k.Context(), &cofferv1.GetLimitUsageRequest{Limit: "total"})
	if err != nil || total.GetUsage().GetLeft() != 1e9-uses {
		k.Errorf("the limit total has %v, %v; want %d uses", total, err, uses)
	}
}

func (k *killDrill) checkSagas() {
	k.Helper()
	var spent int64
	for i := range int(k.sagas.Load()) {
		id, end, state := fmt.Sprint("s", i), cofferv1.SagaState_SAGA_STATE_COMPLETED, "COMMITTED"
		if sagaFails(i) {
			end, state = cofferv1.SagaState_SAGA_STATE_COMPENSATED, "RELEASED"
		} else {
			spent += 107
		}
		until(k.T, fmt.Sprint("saga ", id, " to reach ", end), func() bool {
			s, err := k.reader().GetSaga(k.Context(), id)
			return err == nil && s.GetState() == end
		})
		k.wantState(id, state)
	}
	k.wantSpent("S", spent)
}
