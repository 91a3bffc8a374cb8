package members

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const fast, slow = 5 * time.Minute, -5 * time.Minute

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// leads says which peers send heartbeats, and how far their clocks are ahead of the true time.
type leads map[string]time.Duration

// observer is node n1 in manual time, with the heartbeats that it reads.
type observer struct {
	*Members
	t       *testing.T
	elapsed time.Duration
	rows    []schema.Member
	logged  strings.Builder
}

func newObserver(t *testing.T, lead time.Duration) *observer {
	o := &observer{t: t}
	var err error
	if o.Members, err = New(DefaultConfig(), "n1", nil, nil, nil, zerolog.New(&o.logged)); err != nil {
		t.Fatal(err)
	}

	read := func() (time.Time, time.Duration) { return noon.Add(o.elapsed + lead), o.elapsed }
	o.SetClock(db.NewClockWithSuspend(read, func() time.Duration { return 0 }), 0)
	return o
}

func (o *observer) store(node string, lead time.Duration) {
	i := slices.IndexFunc(o.rows, func(row schema.Member) bool { return row.Node == node })
	if i < 0 {
		i, o.rows = len(o.rows), append(o.rows, schema.Member{Node: node, Run: 1})
	}

	o.rows[i].Beat++
	o.rows[i].Health = fmt.Sprintf(`{"run":1,"clock_ms":%d}`, noon.Add(o.elapsed+lead).UnixMilli())
}

// run lets the observer and the given peers send a heartbeat each second.
func (o *observer) run(d time.Duration, peers leads) {
	for range d / time.Second {
		o.store("n1", 0)
		for node, lead := range peers {
			o.store(node, lead)
		}
		o.readAndWait()
	}
}

func (o *observer) readAndWait() {
	o.clocks.observe(o.rows, o.elapsed)
	o.elapsed += time.Second
}

func (o *observer) expectLead(when string, want time.Duration) {
	o.t.Helper()
	if got := o.clocks.ledger.Now().Sub(noon) - o.elapsed; got != want {
		o.t.Errorf("%s: the ledger time is wrong by %s, want %s", when, got, want)
	}
}

func TestSilentNodeVotesForTenMinutes(t *testing.T) {
	o := newObserver(t, fast)
	o.run(5*time.Second, leads{"n2": 0})
	o.run(keepVoteFor-time.Second, nil)
	o.expectLead("just before", 0)

	o.run(time.Second, nil)
	o.expectLead("afterwards", fast)
}

func TestOutageEndsNoVote(t *testing.T) {
	o := newObserver(t, fast)
	o.run(5*time.Second, leads{"n2": 0})

	for range 2 * keepVoteFor / time.Second {
		o.readAndWait()
	}
	o.expectLead("while nothing commits", 0)

	o.elapsed += time.Hour
	o.run(time.Second, leads{"n2": 0})
	o.expectLead("after an hour without reads", 0)
}

func TestMachineThatRestartsUnderNewIDsHasOneVote(t *testing.T) {
	o := newObserver(t, 0)
	for i := range 4 {
		for range 6 {
			o.run(time.Second, leads{fmt.Sprint("pod-", i): fast})
			o.expectLead(fmt.Sprint("run ", i), 0)
		}
		o.run(DefaultConfig().DeadAfter, nil)
	}
}

func TestOldAndLateHeartbeatsSetNoClockBack(t *testing.T) {
	o := newObserver(t, 0)
	o.store("dead-1", -time.Hour)
	o.store("dead-2", -time.Hour)
	o.run(5*time.Second, leads{"n2": 0})
	o.expectLead("beside dead nodes", 0)

	o.run(time.Second, leads{"n2": -time.Minute})
	o.expectLead("after a late heartbeat", 0)
	if got := o.logged.String(); got != "" {
		t.Errorf("the log has %s", got)
	}
}

func TestHeartbeatWithoutAClockHasNoVote(t *testing.T) {
	o := newObserver(t, 0)
	o.rows = []schema.Member{{Node: "old", Run: 1, Health: `{"run":1,"latency_ns":0}`}}
	for range 5 {
		o.rows[0].Beat++
		o.run(time.Second, nil)
	}
	o.expectLead("beside it", 0)
}

func TestStartingNodeWaitsOnlyInDoubt(t *testing.T) {
	for _, c := range []struct {
		name  string
		own   time.Duration
		peers leads
		reads int
	}{
		{"alone", fast, nil, 1},
		{"all agree", 0, leads{"n2": 0, "n3": 0}, 1},
		{"most agree", 0, leads{"n2": 0, "n3": slow}, 1},
		{"one of two differs", 0, leads{"n2": fast}, 3},
		{"its own differs", fast, leads{"n2": 0, "n3": 0}, 3},
	} {
		o := newObserver(t, c.own)
		for read := 1; read <= c.reads; read++ {
			o.run(time.Second, c.peers)
			if got, want := o.clocks.settled(), read == c.reads; got != want {
				t.Errorf("%s: after read %d, settled is %t", c.name, read, got)
			}
		}
	}
}

func TestDifferingClockIsNamed(t *testing.T) {
	o := newObserver(t, 0)
	o.run(time.Minute, leads{"n2": 0, "n3": slow})
	want := []string{"the clock of node n3 is about 5m0s behind the cluster's time; check the time service of each machine"}
	if got := o.ClockWarnings(); !slices.Equal(got, want) {
		t.Errorf("the warnings are %q, want %q", got, want)
	}

	o.run(time.Minute, leads{"n2": 0, "n3": 0})
	if got := o.ClockWarnings(); got != nil {
		t.Errorf("after the correction, the warnings are %q", got)
	}

	wantLog := `{"level":"warn","clock_of":"n3","skew_ms":-300000,"message":"a node's clock differs from the cluster's time"}
{"level":"info","clock_of":"n3","message":"a node's clock no longer differs, or the node has stopped"}
`
	if got := o.logged.String(); got != wantLog {
		t.Errorf("the log has\n%swant\n%s", got, wantLog)
	}
}
