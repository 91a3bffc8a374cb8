package members

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// inUse returns the error of a node that stopped because another process has its ID.
func inUse(t *testing.T, n *node) *InUseError {
	t.Helper()
	var e *InUseError
	if err := <-n.done; !errors.As(err, &e) {
		t.Fatalf("ended with %v", err)
	}
	return e
}

// Of two processes with the same ID, the first keeps it and the second does not start.
func TestIDInUse(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		engine := testengine.Embedded(t, vfs.NewMem(), nil)
		first, other := join(t, engine, "n1"), join(t, engine, "n2")
		time.Sleep(5 * time.Second)
		expect(t, "two", []string{"n1", "n2"}, first, other)
		for range 3 { // as a supervisor would
			started := time.Now()
			e := inUse(t, join(t, engine, "n1"))
			if *e != (InUseError{Node: "n1", Address: "http://n1"}) || time.Since(started) > 4*time.Second {
				t.Errorf("%+v after %s", e, time.Since(started))
			}
			want := `node_id "n1" is in use by another process using this store, at http://n1; ` +
				`give this node another node_id (node_id, COFFER_NODE_ID or --node-id), or stop the other one first`
			if e.Error() != want {
				t.Errorf("it says %q", e)
			}
		}
		expect(t, "after the attempts", []string{"n1", "n2"}, first, other)
		if n := other.Nodes(); len(n) != 2 || n[0].Run != first.RunID() || !n[0].Live {
			t.Errorf("nodes %+v", n)
		}
		first.end(t)
		other.end(t)
	})
}

// Exactly one concurrent claim succeeds, both with no heartbeat and with that of a killed process.
func TestIDClaimedAtOnce(t *testing.T) {
	t.Parallel()
	for name, old := range map[string]schema.Member{"new": {}, "killed": {Node: "n1", Run: 4, Beat: 7}} {
		t.Run(name, func(t *testing.T) {
			testengine.OnEitherClock(t, func(t *testing.T) {
				engine, prefix := testengine.Open(t)
				st := storetest.Open(t, engine, store.Options{Writer: "n9", Prefix: prefix})
				if old.Node != "" {
					if _, err := st.Cluster.Heartbeat(t.Context(), old, schema.Member{}); err != nil {
						t.Fatal(err)
					}
				}
				all := []*node{joinAt(t, engine, prefix, "n1"), joinAt(t, engine, prefix, "n1"), joinAt(t, engine, prefix, "n1")}
				time.Sleep(15 * time.Second)
				rows, _, err := st.Cluster.Members(t.Context())
				if err != nil || len(rows) != 1 || rows[0].Address != "http://n1" {
					t.Fatalf("rows %+v, %v", rows, err)
				}
				owners := 0
				for _, n := range all {
					if n.RunID() == rows[0].Run {
						owners++
						n.end(t)
						continue
					}
					if e := inUse(t, n); e.Lost {
						t.Errorf("it had the id: %v", e)
					}
				}
				if owners != 1 {
					t.Errorf("%d of them have the id", owners)
				}
			})
		})
	}
}

// A restart waits for DeadAfter after a crash, and not at all after a clean shutdown.
func TestRestart(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		engine := testengine.Embedded(t, vfs.NewMem(), nil)
		ctx := t.Context()
		first := join(t, engine, "n1")
		time.Sleep(90*time.Second + DefaultConfig().Interval/2) // between two heartbeats
		first.end(t)                                            // stop without leaving, as in a crash

		claim := func() (*Members, time.Duration) {
			t.Helper()
			m, err := New(DefaultConfig(), "n1", first.table, nil, func() (int, uint64) { return 0, 0 }, zerolog.Nop())
			if err != nil {
				t.Fatal(err)
			}
			started := time.Now()
			if err := m.Claim(ctx, "http://next"); err != nil {
				t.Fatal(err)
			}
			return m, time.Since(started)
		}
		second, took := claim()
		if c := DefaultConfig(); took < c.DeadAfter || took >= c.DeadAfter+c.Interval {
			t.Errorf("after a kill the node waited %s, want %s and less than a heartbeat more", took, c.DeadAfter)
		}
		// A late Leave by the first process does not delete the second's heartbeat.
		if err := first.Leave(ctx); err != nil {
			t.Fatal(err)
		}
		if rows, _, err := second.table.Members(ctx); err != nil || len(rows) != 1 || rows[0].Run != second.RunID() || rows[0].Address != "http://next" || len(rows[0].Sees) != 0 {
			t.Errorf("rows %+v, %v", rows, err)
		}
		if err := second.Leave(ctx); err != nil { // as if it had failed to listen
			t.Fatal(err)
		}
		if _, took := claim(); took != 0 {
			t.Errorf("after a node that left the next one waited %s", took)
		}
	})
}

// A killed process's last heartbeat may arrive late, so one change does not prove liveness.
func TestLastSignComesLate(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		engine := testengine.Embedded(t, vfs.NewMem(), nil)
		st := storetest.Open(t, engine, store.Options{Writer: "n9"})
		beat := func(n uint64) {
			t.Helper()
			if _, err := st.Cluster.Heartbeat(t.Context(), schema.Member{Node: "n1", Run: 4, Beat: n}, schema.Member{}); err != nil {
				t.Fatal(err)
			}
		}
		beat(7)
		late, started := join(t, engine, "n1"), time.Now()
		time.Sleep(2500 * time.Millisecond)
		beat(8)
		for !late.claimed.Load() {
			time.Sleep(100 * time.Millisecond)
			synctest.Wait()
		}
		// The change was observed half a second after it was written.
		if d, c := time.Since(started), DefaultConfig(); d < 3*time.Second+c.DeadAfter || d >= 3*time.Second+c.DeadAfter+c.Interval {
			t.Errorf("it waited %s", d)
		}
		late.end(t)
	})
}

// stopped is a Table that blocks while its process is suspended.
type stopped struct {
	Table
	gate atomic.Pointer[chan struct{}]
}

func (s *stopped) HeartbeatAndRead(ctx context.Context, m schema.Member) (schema.Member, *cluster.Roster, error) {
	if g := s.gate.Load(); g != nil {
		<-*g
	}
	return s.Table.HeartbeatAndRead(context.WithoutCancel(ctx), m)
}

// A suspended process whose node was restarted in the meantime exits when it resumes, and the new process continues.
func TestIDTaken(t *testing.T) {
	t.Parallel()
	testengine.OnEitherClock(t, func(t *testing.T) {
		engine, prefix := testengine.Open(t)
		st := storetest.Open(t, engine, store.Options{Writer: "n1", Prefix: prefix})
		table := &stopped{Table: st.Cluster}
		old, err := New(DefaultConfig(), "n1", table, nil, func() (int, uint64) { return 0, 0 }, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		done := make(chan error, 1)
		go func() { done <- old.Run(t.Context(), "http://old") }()
		time.Sleep(5 * time.Second)
		gate := make(chan struct{})
		table.gate.Store(&gate)
		next := joinAt(t, engine, prefix, "n1")
		time.Sleep(10 * time.Second)
		close(gate)
		var e *InUseError
		if err := <-done; !errors.As(err, &e) || *e != (InUseError{Node: "n1", Address: "http://n1", Lost: true}) {
			t.Errorf("ended with %v", err)
		} else if !strings.Contains(e.Error(), `node_id "n1" was taken by another process using this store, at http://n1, while this one sent no heartbeat for cluster.dead_after`) {
			t.Errorf("it says %q", e)
		}
		if err := old.Leave(t.Context()); err != nil {
			t.Error(err)
		}
		time.Sleep(2 * time.Second)
		if rows, _, err := st.Cluster.Members(t.Context()); err != nil || len(rows) != 1 || rows[0].Run != next.RunID() {
			t.Errorf("rows %+v, %v", rows, err)
		}
		next.end(t)
	})
}

// An eviction never beats. The node must not take that for a dead process, and claim its ID again.
func TestEvictedNodeExits(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		engine := testengine.Embedded(t, vfs.NewMem(), nil)
		n := join(t, engine, "n1")
		time.Sleep(5 * time.Second)

		st := storetest.Open(t, engine, store.Options{Writer: "n2"})
		err := st.DB().Transact(t.Context(), func(tx kv.Tx, _ kv.Attempt) error {
			st.Cluster.Evict(tx, "n1", n.RunID())
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}

		time.Sleep(time.Minute)
		select {
		case err := <-n.done:
			if !strings.Contains(err.Error(), "the store's format was raised") {
				t.Errorf("ended with %v", err)
			}
		default:
			t.Error("the node still runs")
			n.end(t)
		}

		// The upgraded node starts while the eviction is being renewed.
		upgraded := join(t, engine, "n1")
		for range 4 {
			time.Sleep(time.Second)
			if err := st.Cluster.RenewEvictions(t.Context(), []string{"n1"}); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10 * time.Second)

		if rows, _, err := st.Cluster.Members(t.Context()); err != nil || len(rows) != 1 || rows[0].Run != upgraded.RunID() {
			t.Errorf("rows %+v, %v", rows, err)
		}
		upgraded.end(t)
	})
}

// flakyTable is a Table that temporarily returns an error.
type flakyTable struct {
	Table
	err   error
	fails int
}

func (w *flakyTable) Heartbeat(ctx context.Context, m, dead schema.Member) (schema.Member, error) {
	if w.fails--; w.fails >= 0 {
		return schema.Member{}, w.err
	}
	return w.Table.Heartbeat(ctx, m, dead)
}

// Transient store errors are retried. A full table keeps the node from sharing buckets but not from serving.
func TestClaimOfAWeakStore(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	for name, c := range map[string]struct {
		err  error
		rows int
	}{
		"away":    {&ledger.Rejection{Code: ledger.Unavailable}, 1},
		"unknown": {&ledger.Rejection{Code: ledger.OutcomeUnknown, Cause: kv.ErrConflict}, 1},
		"full":    {&ledger.Rejection{Code: ledger.OperationLimit}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				st := storetest.Open(t, testengine.Embedded(t, vfs.NewMem(), nil), store.Options{Writer: "n1"})
				m, err := New(DefaultConfig(), "n1", &flakyTable{st.Cluster, c.err, 20}, nil, nil, zerolog.Nop())
				if err != nil {
					t.Fatal(err)
				}
				if err := m.Claim(t.Context(), "http://n1"); err != nil {
					t.Fatal(err)
				}
				if rows, _, err := st.Cluster.Members(t.Context()); err != nil || len(rows) != c.rows {
					t.Errorf("rows %+v, %v", rows, err)
				}
			})
		})
	}
}
