package simulation

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/node/election"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	otherReceiverAddress = "127.0.0.1:98"
	checkoutAmount       = 10
)

// trio is three voters with two sinks, under a steady flow of checkouts, and the agent that disturbs them.
type trio struct {
	*agent
	store        *store.Store // the oracle's own access
	nodes, sound []*trioNode
	victim       *trioNode
	consumer     *consumer
	other        receiverFault // of the second sink

	closed    bool          // no further checkout begins
	slowest   time.Duration // of the checkouts that began after timedFrom
	timedFrom time.Time
}

type trioNode struct {
	*site   // its API
	id      string
	process *process
}

type receiverFault struct {
	status int           // answers everything
	delay  time.Duration // on average
	poison string        // fails the events that contain it
}

func newTrio(a *agent) *trio {
	for _, feature := range []string{"encryption", "archive", "overlapping batches"} {
		a.features[feature] = false
	}
	c := &trio{agent: a}

	a.home = a.addSite("eu")
	a.site, a.budgets[couponBudget] = a.home, &budget{}
	must(a, (*api).CreateBudget, &cofferv1.CreateBudgetRequest{Budget: couponBudget, Currency: currency, Buckets: 64})
	a.fund(couponBudget, plenty, "initial")
	a.home.current().crash()

	var err error
	if c.store, err = store.Open(a.ctx, a.home.engine, store.Options{Writer: "trio"}); err != nil {
		a.abort("%v", err)
	}

	c.startNodes()
	a.site = c.nodes[0].site
	c.consumer = newConsumer(a)
	c.startOtherReceiver()
	a.sleep(10 * time.Second)

	c.chooseVictim()
	a.site = c.sound[0].site
	a.spawn("checkouts", a.site, roleShop, c.sell)
	a.pause(time.Second, 3*time.Second)
	return c
}

func (c *trio) startNodes() {
	s := c.home
	s.clustered, s.defaultHeartbeat = true, true

	var peers []string
	var transports []*raft.InmemTransport
	for i := range 3 {
		n := &trioNode{site: s.entrance(fmt.Sprint("127.0.0.1:", 100+i)), id: fmt.Sprint("n", i+1)}
		c.nodes = append(c.nodes, n)
		peers = append(peers, n.id+"="+n.address)

		_, transport := raft.NewInmemTransport(raft.ServerAddress(n.address))
		for _, other := range transports {
			other.Connect(transport.LocalAddr(), transport)
			transport.Connect(other.LocalAddr(), other)
		}
		transports = append(transports, transport)
	}

	for i, n := range c.nodes {
		cfg := s.config()
		cfg.NodeID, cfg.Listen, cfg.Cluster.Peers = n.id, n.address, strings.Join(peers, ",")
		cfg.Relay.Lease = node.DefaultConfig().Relay.Lease

		disk := raft.NewInmemStore()
		parts := election.Parts{Transport: unpipelined{transports[i]}, Logs: disk, Stable: disk}
		n.process = s.launch(cfg, func(_ *process, deps *node.Deps) {
			deps.Raft = func() (election.Parts, error) { return parts, nil }
		})
		s.helpers = append(s.helpers, n.process)
		c.pause(0, time.Second)
	}
}

// chooseVictim chooses the leader in half of the seeds.
func (c *trio) chooseVictim() {
	leader, hitsLeader := c.division().leader, c.has("a bad leader", 50)
	i := slices.IndexFunc(c.nodes, func(n *trioNode) bool { return (n.id == leader) == hitsLeader })
	if i < 0 {
		c.abort("no node leads")
	}

	c.victim = c.nodes[i]
	c.sound = slices.Delete(slices.Clone(c.nodes), i, i+1)
	c.tell("", "%s leads, and %s is the victim", leader, c.victim.id)
}

func (c *trio) startOtherReceiver() {
	listener := c.net.listen(otherReceiverAddress)
	c.daemons.Go(func() { c.server.Serve(listener) })

	c.services.HandleFunc("/other", func(rw http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		c.mu.Lock()
		fault := c.other
		c.mu.Unlock()

		switch {
		case fault.delay > 0:
			pause.For(r.Context(), pause.Backoff(fault.delay*4/3, forever, 0))
		case fault.status != 0:
			rw.WriteHeader(fault.status)
		case fault.poison != "" && bytes.Contains(body, []byte(fault.poison)):
			rw.WriteHeader(http.StatusInternalServerError)
		}
	})
	c.createWebhook("other", "http://"+otherReceiverAddress+"/other")
}

// sell starts checkouts on the sound nodes.
func (c *trio) sell(a *agent) {
	for ; !c.closed; a.pause(200*time.Millisecond, time.Second) {
		a.counts["checkouts"]++
		order := fmt.Sprint("o", a.counts["checkouts"])

		a.at(pick(a, c.sound...).site).fork(func(a *agent) {
			began := time.Now()
			must(a, (*api).Reserve, &cofferv1.ReserveRequest{
				OrderId: order, BenefitKey: "b", Budget: couponBudget, AmountMinor: checkoutAmount, Currency: currency, Ttl: durationpb.New(longHold),
			})
			must(a, (*api).Commit, &cofferv1.CommitRequest{OrderId: order, BenefitKey: "b"})

			a.counts["sales"]++
			if began.After(c.timedFrom) {
				c.slowest = max(c.slowest, time.Since(began))
			}
		})
	}
}

func (c *trio) impairVictim(i impairment) {
	c.tell("", "the victim's network fails: %+v", i)
	c.home.impair(c.victim.process, i)
}

func (c *trio) impairAll(i impairment) {
	c.tell("", "all networks are now %+v", i)
	for _, n := range c.nodes {
		c.home.impair(n.process, i)
	}
}

func (c *trio) heal() {
	c.impairAll(impairment{})
	c.other = receiverFault{}
}

func (c *trio) ready(n *trioNode) (ready bool) {
	c.wait(func() {
		response, err := n.http.Get(n.url() + "/readyz")
		if err == nil {
			io.Copy(io.Discard, response.Body)
			response.Body.Close()
			ready = response.StatusCode == http.StatusOK
		}
	})
	return ready
}

// division says who has which work, according to the store. Its maps are by node.
type division struct {
	leader     string
	term       uint64
	forwarders map[string]int // the number of other nodes that send it commands
	partitions map[string]int // of the relay
	epochs     uint64         // grows whenever one of those moves
	follows    map[string]bool
}

func (c *trio) division() division {
	var plan struct{ Nodes []string }
	planErr := c.store.DB().Read(c.ctx, func(r kv.Reader) error {
		row, _, err := r.Get(c.store.DB().Keys.Meta("followers")).Wait()
		return errors.Join(err, json.Unmarshal(row, &plan))
	})
	leader, leaderErr := c.store.Cluster.Leader(c.ctx)
	members, _, membersErr := c.store.Cluster.Members(c.ctx)
	relays, relaysErr := c.store.Outbox.RelayView(c.ctx)
	if err := errors.Join(planErr, leaderErr, membersErr, relaysErr); err != nil {
		c.abort("%v", err)
	}

	d := division{leader: leader.Node, term: leader.Term, forwarders: map[string]int{}, partitions: map[string]int{}, follows: map[string]bool{}}
	for _, m := range members {
		for _, to := range m.Sees {
			if to != m.Node {
				d.forwarders[to]++
			}
		}
	}
	for _, lease := range relays.Leases {
		d.partitions[lease.Node]++
		d.epochs += lease.Epoch
	}
	for _, id := range plan.Nodes {
		d.follows[id] = true
	}
	return d
}

// judge requires that each checkout was spent once, and that the events say so.
func (c *trio) judge() {
	c.closed = true
	c.until("the last checkouts", func() bool { return c.counts["sales"] == c.counts["checkouts"] })

	got, want := c.balances(couponBudget).GetCommittedMinor(), int64(checkoutAmount*c.counts["sales"])
	if got != want {
		c.abort("%d are committed, want %d", got, want)
	}
	c.consumer.check(c.agent)
}
