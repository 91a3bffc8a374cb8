package simulation

import (
	"bytes"
	"context"
	"math/rand/v2"
	"net"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// forever outlasts every deadline.
const forever = time.Hour

// impairment is what is wrong with a machine's network. The zero value is a sound one.
type impairment struct {
	// These delay each transaction: before it begins, before its commit arrives, and before the answer does.
	begin, commit, answer time.Duration
	// distance is added to each round trip.
	distance time.Duration
	// loss is the percentage of lost packets.
	loss int
	// packets counts the packets so far. With seed, it decides which are lost.
	packets *atomic.Uint64
	seed    uint64
	// lostRows puts half of the rows out of reach, but not the heartbeats.
	lostRows bool
	// unreachable is an address to which nothing gets through.
	unreachable string
}

func (p *process) impairment() impairment {
	if i := p.impaired.Load(); i != nil {
		return *i
	}
	return impairment{}
}

func (s *site) impair(p *process, i impairment) {
	if i.loss > 0 {
		i.packets, i.seed = new(atomic.Uint64), s.seed
	}

	p.impaired.Store(&i)
	p.SetRoundTrip(s.distance + i.distance)
}

func (i impairment) losesPacket() bool {
	if i.loss == 0 {
		return false
	}
	return rand.New(rand.NewPCG(i.seed, i.packets.Add(1))).IntN(100) < i.loss
}

// travel waits for a delay, and for the retransmissions of a packet.
func (i impairment) travel(ctx context.Context, op string, delay time.Duration) error {
	for timeout := 200 * time.Millisecond; i.losesPacket(); timeout *= 2 {
		delay += timeout
	}
	if delay > 0 && !pause.For(ctx, delay) {
		return kv.ContextError(ctx, op)
	}
	return nil
}

func (i impairment) beginOn(ctx context.Context, s kv.Store) (kv.Tx, error) {
	if i == (impairment{}) {
		return s.Begin(ctx)
	}
	if err := i.travel(ctx, "begin", i.begin); err != nil {
		return nil, err
	}

	tx, err := s.Begin(ctx)
	if err != nil {
		return nil, err
	}
	return &impairedTx{Tx: tx, impairment: i, ctx: ctx}, nil
}

type impairedTx struct {
	kv.Tx
	impairment
	ctx   context.Context
	wrote bool
}

var heartbeatRows = new(schema.Keys).MembersOf(schema.MemberRows)

func (t *impairedTx) Get(key []byte) kv.Value {
	if t.lostRows && !bytes.Contains(key, heartbeatRows) && ledger.Hash64(0, string(key))%2 == 0 {
		return lostRow{t.ctx}
	}
	return t.Tx.Get(key)
}

func (t *impairedTx) Set(key, value []byte)       { t.wrote = true; t.Tx.Set(key, value) }
func (t *impairedTx) Add(key, operand []byte)     { t.wrote = true; t.Tx.Add(key, operand) }
func (t *impairedTx) Clear(key []byte)            { t.wrote = true; t.Tx.Clear(key) }
func (t *impairedTx) AddWriteConflict(r kv.Range) { t.wrote = true; t.Tx.AddWriteConflict(r) }

func (t *impairedTx) Commit(ctx context.Context) (kv.Stamp, error) {
	if !t.wrote {
		return t.Tx.Commit(ctx)
	}
	if err := t.travel(ctx, "commit", t.commit); err != nil {
		return kv.Stamp{}, err
	}

	stamp, err := t.Tx.Commit(ctx)
	if err := t.travel(ctx, "commit", t.answer); err != nil {
		return kv.Stamp{}, err
	}
	return stamp, err
}

type lostRow struct{ ctx context.Context }

func (r lostRow) Wait() ([]byte, bool, error) {
	<-r.ctx.Done()
	return nil, false, kv.ContextError(r.ctx, "get")
}

// dialer returns a dial function whose connections drop what the process sends to an unreachable address.
func (p *process) dialer(n *network) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := n.dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &impairedConn{Conn: c, from: p, to: address}, nil
	}
}

type impairedConn struct {
	net.Conn
	from *process
	to   string
	dead bool // a stream does not resume after a gap
}

func (c *impairedConn) Write(b []byte) (int, error) {
	c.dead = c.dead || c.from.impairment().unreachable == c.to
	if c.dead {
		c.from.dropped.Store(true)
		return len(b), nil
	}
	return c.Conn.Write(b)
}

// impairHelper gives a helper a bad network for a while, under the load of all actors.
func impairHelper(a *agent) {
	a.pause(time.Second, arrivalPeriod/2)
	victim := pick(a, a.home.helpers...)
	fault := pick(a,
		impairment{begin: forever}, impairment{commit: forever}, impairment{answer: forever},
		impairment{loss: 25}, impairment{lostRows: true}, impairment{distance: 300 * time.Millisecond},
	)

	// A node that cannot commit while it starts is right to exit, and the simulation has no supervisor to start it again.
	if !victim.ready.Load() {
		return
	}

	a.counts["bad machines"]++
	a.tell("", "a helper's network fails: %+v", fault)
	a.home.impair(victim, fault)
	a.pause(10*time.Second, 40*time.Second)
	a.home.impair(victim, impairment{})
}
