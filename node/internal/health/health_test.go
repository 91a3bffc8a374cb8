package health

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const quick = 5 * time.Millisecond

// cluster is the nodes a, b and c, which exchange heartbeats in fake time.
type cluster struct {
	t       *testing.T
	a, b, c *node

	mu sync.Mutex // also guards the nodes
}

type node struct {
	*Monitor
	cluster  *cluster
	receiver *Receiver
	row      schema.Member

	commit   time.Duration
	outcome  error
	reach    Reach
	pings    int
	absences int
}

func inCluster(t *testing.T, test func(*cluster)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t}
		c.a, c.b, c.c = c.newNode("a"), c.newNode("b"), c.newNode("c")
		for _, n := range c.nodes() {
			go n.Run(t.Context())
			go n.receiver.Run(t.Context())
			go n.beat(t.Context())
			time.Sleep(300 * time.Millisecond)
		}

		c.mu.Lock()
		defer c.mu.Unlock()
		c.pass(30 * time.Second)
		test(c)
	})
}

func (c *cluster) newNode(id string) *node {
	n := &node{Monitor: New(Config{Heartbeat: time.Second}, zerolog.Nop()), cluster: c, row: schema.Member{Node: id, Run: 1}, commit: quick, reach: Accepted}
	n.receiver = n.Receiver(1, n, zerolog.Nop())
	return n
}

func (c *cluster) nodes() []*node { return []*node{c.a, c.b, c.c} }

func (c *cluster) pass(d time.Duration) {
	c.mu.Unlock()
	defer c.mu.Lock()
	time.Sleep(d)
}

func (n *node) beat(ctx context.Context) {
	c := n.cluster
	for pause.For(ctx, time.Second) {
		c.mu.Lock()
		row, took, outcome := n.row, n.commit, n.outcome
		row.Beat++
		row.Health, row.Draining = n.Report(row.Run), n.Withdrawn()
		c.mu.Unlock()

		pause.For(ctx, took)
		n.Observer().Observe(kv.Observation{Commit: true, Took: took, Err: outcome})

		c.mu.Lock()
		if row.Draining && !n.row.Draining {
			n.absences++
		}
		n.row = row
		rows := []schema.Member{c.a.row, c.b.row, c.c.row}
		n.Compare(slices.DeleteFunc(rows, func(m schema.Member) bool { return m.Node == row.Node }), took)
		c.mu.Unlock()
	}
}

func (n *node) Ping(context.Context) (Reach, time.Duration) {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	n.pings++
	return n.reach, 0
}

// expect compares the IDs of the nodes for which a verdict holds.
func (c *cluster) expect(verdict func(*node) bool, want string) {
	c.t.Helper()
	var got string
	for _, n := range c.nodes() {
		if verdict(n) {
			got += n.row.Node
		}
	}
	if got != want {
		c.t.Errorf("the verdict holds for %q, want %q", got, want)
	}
}

func everWithdrew(n *node) bool { return n.absences > 0 }

func TestWhoWithdraws(t *testing.T) {
	const slow = 800 * time.Millisecond
	for name, test := range map[string]struct {
		a, b, c time.Duration
		want    string
	}{
		"one is slow":               {a: slow, b: quick, c: quick, want: "a"},
		"one is slow, all are busy": {a: 300 * time.Millisecond, b: 120 * time.Millisecond, c: 120 * time.Millisecond, want: "a"},
		"two are slow":              {a: slow, b: slow, c: quick, want: "ab"},
		"all are slow":              {a: slow, b: slow / 2, c: slow / 3},
		"all stall":                 {a: 10 * time.Second, b: 10 * time.Second, c: 10 * time.Second},
		"one is far away":           {a: 150 * time.Millisecond, b: quick, c: quick},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.a.commit, c.b.commit, c.c.commit = test.a, test.b, test.c
				c.pass(time.Minute)
				c.expect(func(n *node) bool { return n.row.Draining }, test.want)

				c.a.commit, c.b.commit, c.c.commit = quick, quick, quick
				c.pass(30 * time.Second)
				c.expect((*node).Withdrawn, "")
				c.expect(everWithdrew, test.want)
			})
		})
	}
}

func TestConflictsDoNotCount(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.a.outcome, c.b.outcome = kv.ErrConflict, kv.ErrCommitUnknown
		c.pass(time.Minute)
		c.expect(everWithdrew, "b")
	})
}

func TestFailingIsWorseThanAnySlowness(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.a.outcome, c.b.commit, c.c.commit = kv.ErrTimedOut, time.Second, time.Second
		c.pass(12 * time.Second)
		c.expect((*node).Withdrawn, "a")

		c.pass(2 * time.Minute)
		c.expect((*node).Withdrawn, "a")
		if c.a.absences != 1 {
			t.Errorf("%d absences, want 1", c.a.absences)
		}
	})
}

func TestLastNodeWorks(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.a.commit = time.Second
		c.pass(15 * time.Second)
		c.expect((*node).Withdrawn, "a")

		c.a.Compare([]schema.Member{{Node: "b", Run: 1, Draining: true}}, quick)
		c.expect((*node).Withdrawn, "")
	})
}

func TestAbsenceGrowsWithRelapses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var a absence
		var got []int
		for _, sound := range []time.Duration{0, time.Minute, time.Minute, time.Minute, time.Minute, time.Hour} {
			time.Sleep(sound)
			seconds := 0
			for a.begin(); !a.mayEnd(); seconds++ {
				time.Sleep(time.Second)
			}
			a.end()
			got = append(got, seconds)
		}

		if want := []int{20, 40, 80, 160, 160, 20}; !slices.Equal(got, want) {
			t.Errorf("absences of %v seconds, want %v", got, want)
		}
	})
}

func TestReportOfAnotherRunIsIgnored(t *testing.T) {
	for run, want := range map[uint64]bool{1: true, 2: false} {
		if got := HasWithdrawn(schema.Member{Run: run, Health: `{"run":1,"withdrawn":true}`}); got != want {
			t.Errorf("run %d has withdrawn: %t, want %t", run, got, want)
		}
	}
}

// Only a has events.
func TestWhoLeavesEvents(t *testing.T) {
	for name, test := range map[string]struct {
		a, peers Reach
		want     string
	}{
		"no route":                   {Unanswered, Accepted, "a"},
		"a gateway refuses":          {Failed, Accepted, "a"},
		"no route, and pings fail":   {Unanswered, Failed, "a"},
		"the receiver is down":       {Unanswered, Unanswered, ""},
		"the receiver fails":         {Failed, Failed, ""},
		"only the event is at fault": {Accepted, Accepted, ""},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				c.expect(func(n *node) bool { return n.pings > 0 }, "")

				c.a.reach, c.b.reach, c.c.reach = test.a, test.peers, test.peers
				c.a.receiver.Await()
				c.pass(15 * time.Second)
				c.expect((*node).LeavesEvents, test.want)
				c.pass(5 * time.Minute)
				c.expect((*node).LeavesEvents, test.want)
				c.expect(everWithdrew, "")

				c.a.reach = test.peers
				c.pass(maxPingInterval + time.Second)
				c.expect((*node).LeavesEvents, "")
			})
		})
	}
}

func TestLastRelayDelivers(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.a.reach = Unanswered
		c.a.receiver.Await()
		c.pass(15 * time.Second)
		c.expect((*node).LeavesEvents, "a")

		c.a.Compare([]schema.Member{{Node: "b", Run: 1, Health: `{"run":1,"cut_off":true}`}}, quick)
		c.expect((*node).LeavesEvents, "")
	})
}

func TestQuickCommitsDoNotHideALostPacket(t *testing.T) {
	m := meter{cfg: Config{Heartbeat: time.Hour}, committed: time.Now()}
	m.Observe(kv.Observation{Commit: true, Took: slowCommit})
	for range 20 {
		m.Observe(kv.Observation{Commit: true, Took: 15 * time.Millisecond})
	}

	if got := m.take(); got != slowCommit {
		t.Errorf("the sample is %s, want %s", got, slowCommit)
	}
}
