package simulation

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/node"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// A clock that is wrong by clockError would end a hold of clockHold at once.
	clockError = 5 * time.Minute
	clockHold  = 4 * time.Minute
	// clockPrecision is how far the ledger's time may be from the true time.
	clockPrecision = 2 * time.Second
)

// wrongClocks lists the stories. The node that starts last leads.
var wrongClocks = map[string]func(*clockwork){
	"a fast leader of three": func(c *clockwork) {
		first := c.start("n1", 0)
		c.start("n2", 0)
		c.hold(first)

		leader := c.start("n3", clockError)
		c.hold(leader)
		c.expectHolds(first)
		c.expectWarning(first, "node n3 is about 5m0s ahead of")
		c.expectWarning(leader, "node n3 is about 5m0s ahead of")
		c.expectSkew(first, 0)
		c.expectSkew(leader, clockError)

		c.sleep(clockHold)
		c.held = 0
		c.expectHolds(first)
	},

	"a fast leader of two": func(c *clockwork) {
		first := c.start("n1", 0)
		c.hold(first)
		c.hold(c.start("n2", clockError))
		c.expectHolds(first)
		c.expectWarning(first, "node n2 is about 5m0s ahead of")
	},

	"a fast node that was alone": func(c *clockwork) {
		fast := c.start("n1", clockError)
		c.start("n2", 0)
		c.hold(fast)
		c.expectHolds(fast)
	},

	"a slow node": func(c *clockwork) {
		c.start("n1", 0)
		second := c.start("n2", 0)
		slow := c.start("n3", -clockError)
		c.hold(slow)
		c.expectWarning(slow, "node n3 is about 5m0s behind")

		// The two that are left disagree, and the earlier clock is the wrong one.
		c.stop(second)
		c.sleep(20 * time.Second)
		c.hold(slow)

		c.hold(c.start("n2", 0))
		c.expectHolds(slow)
	},

	"a fast node outlives its peers": func(c *clockwork) {
		first, second := c.start("n1", 0), c.start("n2", 0)
		fast := c.start("n3", clockError)
		c.hold(fast)

		c.stop(first)
		second.process.crash()
		c.sleep(20 * time.Second)
		c.expectHolds(fast)
	},

	"a fast node is the first to start again": func(c *clockwork) {
		for _, n := range c.threeWithAFastOne() {
			c.stop(n)
		}

		fast := c.start("n3", clockError)
		c.hold(fast)
		c.expectHolds(fast)
		c.expectWarning(fast, "node n3 is about 5m0s ahead of")
		c.expectHolds(c.start("n1", 0))
	},

	"a fast node is the first to start after a power cut": func(c *clockwork) {
		for _, n := range c.threeWithAFastOne() {
			n.process.crash()
		}

		fast := c.start("n3", clockError)
		c.sleep(time.Minute)
		c.expectHolds(fast)
	},

	"a fast node is repaired while all are stopped": func(c *clockwork) {
		for _, n := range c.threeWithAFastOne() {
			c.stop(n)
		}

		repaired := c.start("n3", 0)
		c.hold(repaired)
		c.expectWarning(repaired, "")
	},

	"the leader's clock jumps, and is corrected": func(c *clockwork) {
		first := c.start("n1", 0)
		c.start("n2", 0)
		leader := c.start("n3", 0)
		c.hold(first)

		leader.wrongBy.Store(int64(clockError))
		c.sleep(db.ClockSettleTime)
		c.expectHolds(first)
		c.expectWarning(first, "node n3 is about 5m0s ahead of")

		leader.wrongBy.Store(0)
		c.sleep(db.ClockSettleTime)
		c.expectHolds(first)
		c.expectWarning(first, "")
	},

	"the heartbeats of dead nodes": func(c *clockwork) {
		for _, dead := range []*clockNode{c.start("n1", 0), c.start("n2", 0)} {
			dead.process.crash()
		}
		c.sleep(clockError)

		alone := c.start("n3", 0)
		c.hold(alone)
		c.expectWarning(alone, "")
	},

	"a fast leader and a grant": func(c *clockwork) {
		c.start("n1", 0)
		c.start("n2", 0)
		leader := c.start("n3", clockError)
		a := c.at(leader.site)

		must(a, (*api).CreateWallet, &cofferv1.CreateWalletRequest{Wallet: "w", Currency: currency})
		must(a, (*api).Grant, &cofferv1.GrantRequest{
			Wallet: "w", IdempotencyKey: "g", Currency: currency, AmountMinor: 100, ExpireTime: timestamppb.New(c.now().Add(clockHold)),
		})
		c.sleep(2 * scanInterval)
		if got := read(a, (*api).GetWallet, &cofferv1.GetWalletRequest{Wallet: "w"}).GetWallet().GetBalanceMinor(); got != 100 {
			c.abort("the wallet has %d, want 100", got)
		}

		clock, err := leader.clients[roleOperator].GetClock(c.ctx)
		if err != nil {
			c.abort("%v", err)
		}
		c.expectTime("the ledger's time", clock.GetLedgerTime(), c.now())
	},
}

// TestSimulationOfWrongClocks runs nodes that have neither cluster.advertise nor cluster.peers, with the default heartbeat.
func TestSimulationOfWrongClocks(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	keys := newKeyring(t)

	for name, play := range wrongClocks {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, 1, keys)
				w.phase("clocks", func(a *agent) { play(newClockwork(a)) })
				w.shutDown()

				if report := w.report(); report != "" {
					t.Error(report, "-run OfWrongClocks")
				}
			})
		})
	}
}

// clockwork is the nodes of one store, each with its own clock, and the agent that calls them.
type clockwork struct {
	*agent
	held int64 // the sum of the holds that must not have ended
}

type clockNode struct {
	*site   // its API
	process *process
	wrongBy atomic.Int64
}

func newClockwork(a *agent) *clockwork {
	for _, feature := range []string{"encryption", "archive", "overlapping batches", "distant store", "restores"} {
		a.features[feature] = false
	}

	a.home = a.addSite("eu")
	a.site, a.budgets[couponBudget] = a.home, &budget{}
	must(a, (*api).CreateBudget, &cofferv1.CreateBudgetRequest{Budget: couponBudget, Currency: currency})
	a.fund(couponBudget, plenty, "initial")
	a.home.current().crash()
	return &clockwork{agent: a}
}

// start returns as soon as the node serves.
func (c *clockwork) start(id string, wrongBy time.Duration, changes ...func(*process, *node.Deps)) *clockNode {
	s := c.home
	n := &clockNode{site: s.entrance(fmt.Sprint("127.0.0.1:", 100+len(s.helpers)))}
	n.wrongBy.Store(int64(wrongBy))

	cfg := s.config()
	cfg.NodeID, cfg.Listen = id, n.address

	serving := make(chan struct{})
	n.process = s.launch(cfg, append(changes, func(_ *process, deps *node.Deps) {
		deps.StoreKind, deps.Clock = "fdb", s.clock(&n.wrongBy)
		deps.OnReady = func(string) { close(serving) }
	})...)
	s.helpers = append(s.helpers, n.process)

	c.tell("", "%s starts, and its clock is wrong by %s", id, wrongBy)
	c.wait(func() {
		select {
		case <-serving:
		case <-n.process.done:
		}
	})
	return n
}

// threeWithAFastOne returns nodes that have made a hold, and know that the clock of n3 is fast.
func (c *clockwork) threeWithAFastOne() []*clockNode {
	nodes := []*clockNode{c.start("n1", 0), c.start("n2", 0), c.start("n3", clockError)}
	c.hold(nodes[0])
	c.expectHolds(nodes[2])
	return nodes
}

func (c *clockwork) stop(n *clockNode) {
	n.process.stop()
	c.wait(func() { <-n.process.done })
}

// hold requires that a new hold gets its end from the true time.
func (c *clockwork) hold(n *clockNode) {
	c.held += checkoutAmount
	order := fmt.Sprint("o", c.held)

	a := c.at(n.site)
	must(a, (*api).Reserve, &cofferv1.ReserveRequest{
		OrderId: order, BenefitKey: "b", Budget: couponBudget, AmountMinor: checkoutAmount, Currency: currency, Ttl: durationpb.New(clockHold),
	})

	attempts, err := n.clients[roleOperator].GetReservation(c.ctx, order, "b")
	if err != nil {
		c.abort("%v", err)
	}
	c.expectTime("the end of "+order, attempts[0].GetExpireTime(), c.now().Add(clockHold))
}

func (c *clockwork) expectTime(what string, got *timestamppb.Timestamp, want time.Time) {
	if off := got.AsTime().Sub(want); off.Abs() > clockPrecision {
		c.fail(c.topic, "%s is wrong by %s", what, off)
	}
}

// expectHolds lets the leader scan, and then checks what is held.
func (c *clockwork) expectHolds(n *clockNode) {
	c.sleep(3 * scanInterval)
	if got := c.at(n.site).balances(couponBudget).GetReservedMinor(); got != c.held {
		c.fail(c.topic, "%d are held, want %d", got, c.held)
	}
}

// expectWarning requires one warning about a clock in a node's status, or none if want is empty.
func (c *clockwork) expectWarning(n *clockNode, want string) {
	status, err := n.clients[roleOperator].GetCluster(c.ctx)
	if err != nil {
		c.abort("%v", err)
	}

	got := slices.DeleteFunc(status.GetWarnings(), func(w string) bool { return !strings.Contains(w, "clock") })
	if len(got) != min(len(want), 1) || !strings.Contains(strings.Join(got, ""), want) {
		c.fail(c.topic, "the warnings are %q, want %q", got, want)
	}
}

// expectSkew checks the metric on which the alert rests.
func (c *clockwork) expectSkew(n *clockNode, want time.Duration) {
	request, _ := http.NewRequestWithContext(c.ctx, http.MethodGet, n.url()+"/metrics", http.NoBody)
	request.Header.Set("Authorization", "Bearer "+c.keys.tokens[roleOperator])
	response, err := n.http.Do(request)
	if err != nil {
		c.abort("%v", err)
	}
	defer response.Body.Close()

	metrics, _ := io.ReadAll(response.Body)
	_, line, _ := strings.Cut(string(metrics), "\ncoffer_clock_skew_seconds ")
	var seconds float64
	if _, err := fmt.Sscan(line, &seconds); err != nil {
		c.abort("the skew is not exported: %v", err)
	}

	if got := time.Duration(seconds) * time.Second; (got - want).Abs() > clockPrecision {
		c.fail(c.topic, "the skew is %s, want %s", got, want)
	}
}
