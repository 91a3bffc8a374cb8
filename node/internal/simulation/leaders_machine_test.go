package simulation

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/node/election"
	"github.com/coffer-ledger/coffer/shard"
)

// machine is the place of one node in a fleet. Its Raft log outlives the node's processes.
type machine struct {
	fleet       *fleet
	id, address string
	disk        *raft.InmemStore

	// The world's lock guards the rest.
	released  bool     // it runs a releasedVoter
	process   *process // nil while it is down
	link      *journaled
	transport *raft.InmemTransport
	cutOff    bool // Raft's messages neither reach nor leave it
}

func (m *machine) start() {
	f, s := m.fleet, m.fleet.home
	f.tell("", "%s starts (as 0.5.0: %t)", m.id, m.released)

	m.link = &journaled{keys: &f.store.DB().Keys, node: m.id}
	if m.released {
		m.process = m.launchReleased(m.link)
	} else {
		m.process = m.launch(m.link)
	}
	s.helpers = append(s.helpers, m.process)
}

func (m *machine) launch(link *journaled) *process {
	var peers []string
	for _, voter := range m.fleet.voters {
		peers = append(peers, voter.id+"="+voter.address)
	}

	s := m.fleet.home
	cfg := s.config()
	cfg.NodeID, cfg.Listen, cfg.Cluster.Peers = m.id, m.address, strings.Join(peers, ",")
	return s.launch(cfg, func(p *process, deps *node.Deps) {
		link.Store = p
		deps.OpenStore = func(context.Context) (kv.Store, error) { return link, nil }
		deps.Log = zerolog.New(machineLog{m, errorLog{s, p}}).Level(zerolog.InfoLevel)
		deps.Raft = func() (election.Parts, error) {
			return election.Parts{Transport: m.newTransport(), Logs: m.disk, Stable: m.disk}, nil
		}
	})
}

func (m *machine) launchReleased(link *journaled) *process {
	s := m.fleet.home
	ctx, stop := context.WithCancel(context.Background())
	p := &process{Store: testengine.Distant(s.t, s.engine, s.distance), stop: stop, done: make(chan struct{})}
	link.Store = p

	voter := releasedVoter{m, m.fleet.open(link)}
	go func() {
		defer close(p.done)
		voter.run(ctx)
	}()
	return p
}

// crash ends the machines' processes at the same moment.
func (f *fleet) crash(machines ...*machine) {
	for _, m := range machines {
		f.tell("", "%s crashes", m.id)
		m.setCutOff(true)
		m.process.crash()
	}
	for _, m := range machines {
		m.awaitEnd()
		m.setCutOff(false)
	}
}

func (m *machine) stop() {
	m.fleet.tell("", "%s drains", m.id)
	m.process.stop()
	m.awaitEnd()
}

func (m *machine) awaitEnd() {
	done := m.process.done
	m.fleet.wait(func() { <-done })
	m.process = nil
}

// pause holds up the machine's transactions, whatever their deadlines.
func (m *machine) pause() (resume func()) {
	m.fleet.tell("", "%s is paused", m.id)
	resumed := make(chan struct{})
	m.link.resumed.Store(&resumed)
	return func() { close(resumed) }
}

// unpipelined avoids the in-memory pipeline, which waits under a mutex and so can stop fake time.
type unpipelined struct{ *raft.InmemTransport }

func (unpipelined) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (m *machine) newTransport() raft.Transport {
	m.fleet.mu.Lock()
	defer m.fleet.mu.Unlock()

	_, m.transport = raft.NewInmemTransportWithTimeout(raft.ServerAddress(m.address), 100*time.Millisecond)
	m.fleet.wire()
	return unpipelined{m.transport}
}

func (m *machine) setCutOff(cutOff bool) {
	m.cutOff = cutOff
	m.fleet.wire()
}

// wire connects the voters that are not cut off.
func (f *fleet) wire() {
	for _, from := range f.voters {
		for _, to := range f.voters {
			switch {
			case from.transport == nil || to.transport == nil:
			case from.cutOff || to.cutOff:
				from.transport.Disconnect(to.transport.LocalAddr())
			default:
				from.transport.Connect(to.transport.LocalAddr(), to.transport)
			}
		}
	}
}

// machineLog learns of leaderships from a node's log.
type machineLog struct {
	machine *machine
	errors  errorLog
}

func (l machineLog) Write(entry []byte) (int, error) {
	var e struct {
		Level, Message string
		Term           uint64
	}
	json.Unmarshal(entry, &e)

	switch {
	case e.Level == "error":
		return l.errors.Write(entry)
	case e.Message == "this node leads":
		l.machine.began(e.Term)
	case e.Message == "leader heartbeat timed out":
		l.machine.fleet.count("takeovers")
	}
	return len(entry), nil
}

// began records a leadership, which must have a term of its own.
func (m *machine) began(term uint64) {
	f := m.fleet
	if f.ctx.Err() != nil {
		return // the nodes are being shut down
	}

	f.mu.Lock()
	defer f.mu.Unlock()

	f.tell("", "%s leads in term %d", m.id, term)
	f.counts["leaderships"]++
	if f.terms[term] {
		f.fail(f.topic, "%s leads in term %d, which has had a leader", m.id, term)
	}
	f.terms[term] = true

	go m.straggle(term)
}

// straggle sends commands in a term until one is fenced, like a leader that never notices its end.
func (m *machine) straggle(term uint64) {
	f := m.fleet
	link := &journaled{Store: f.home.engine, keys: &f.store.DB().Keys, node: m.id}
	st, err := store.Open(f.ctx, link, store.Options{Writer: "straggler"})
	if err != nil {
		return // the seed has ended
	}
	exec, err := shard.New(shard.DefaultConfig(), st)
	if err != nil {
		panic(err)
	}

	link.term = term
	fund := ledger.Command{Op: ledger.OpFund, Budget: ledger.ParseBudget(defaultTenant, couponBudget), Amount: 1, Currency: currency}
	for i := 0; pause.For(f.ctx, 2*scanInterval); i++ {
		fund.ID = fmt.Sprint(term, "-", i)
		if _, err := exec.Do(db.WithTerm(f.ctx, term), fund); db.Fenced(err) {
			f.count("fenced commands")
			return
		}
	}
}
