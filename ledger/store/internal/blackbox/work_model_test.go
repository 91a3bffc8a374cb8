package blackbox

import (
	"context"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/queue"
)

// naiveTask is the reference model of a task.
type naiveTask struct {
	state  string
	failed int
	due    time.Time // lease expiry or earliest start
	token  string
}

// After random queue operations, worker crashes, stale tokens and clock advances, tasks match the model, leases are
// exclusive, and the indexes and counters match the rows.
func TestQueueFollowsModel(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	const attempts = 3
	b := newBench(t)
	run := 0
	steps := 0
	seeded.Check(t, func(rt *rapid.T) {
		run++
		p := queue.Place{Tenant: "t1", Queue: fmt.Sprint("q", run)}
		tasks := map[string]*naiveTask{}
		var tokens []string
		end := func(m *naiveTask, dead bool, next time.Time) {
			m.token = ""
			if m.failed++; dead || m.failed >= attempts {
				m.state = "DEAD"
				return
			}
			m.state, m.due = "READY", next
		}
		name := rapid.SampledFrom([]string{"a", "b", "c", "d", "e"})
		rt.Repeat(map[string]func(*rapid.T){
			"": func(rt *rapid.T) {
				steps++
				for id, m := range tasks {
					j, err := b.Due.GetTask(ctx, queue.Key{Tenant: p.Tenant, Queue: p.Queue, ID: id})
					if err != nil {
						rt.Fatalf("%v", err)
					}
					if j.State.String() != m.state || int(j.Attempt) != m.failed || j.Token != m.token {
						rt.Fatalf("job %s is %s after %d attempts under %q, the model says %+v", id, j.State, j.Attempt, j.Token, *m)
					}
				}
			},
			"enqueue": func(rt *rapid.T) {
				id := name.Draw(rt, "job")
				r := queue.Request{Key: queue.Key{Tenant: p.Tenant, Queue: p.Queue, ID: id}, Policy: queue.Policy{MaxAttempts: attempts}}.Normalize()
				got := b.enqueue(r)[0]
				if got.Err != nil || got.Replayed != (tasks[id] != nil) {
					rt.Fatalf("%+v", got)
				}
				if tasks[id] == nil {
					tasks[id] = &naiveTask{state: "READY", due: b.Now()}
				}
			},
			"lease": func(rt *rapid.T) {
				n := rapid.IntRange(1, 4).Draw(rt, "n")
				got, err := b.Due.Lease(ctx, p, n, 30*time.Second, "w")
				if err != nil {
					rt.Fatalf("%v", err)
				}
				given := map[string]queue.Task{}
				for _, j := range got {
					given[j.Key.ID] = j
				}
				lapsed := 0
				for _, m := range tasks { // a call examines at most n expired leases
					if m.state == "LEASED" && !m.due.After(b.Now()) {
						lapsed++
					}
				}
				due := 0
				for id, m := range tasks {
					j, leased := given[id]
					if m.state == "LEASED" && !m.due.After(b.Now()) && (leased || lapsed <= n) {
						end(m, false, b.Now())
					} else if m.state == "LEASED" && !m.due.After(b.Now()) { // beyond the n leases examined
						if row, _ := b.Due.GetTask(ctx, queue.Key{Tenant: p.Tenant, Queue: p.Queue, ID: id}); row.State == queue.Dead {
							end(m, false, b.Now())
						}
					}
					if m.state == "READY" && !m.due.After(b.Now()) {
						due++
					}
					if !leased {
						continue
					}
					if m.state != "READY" || m.due.After(b.Now()) {
						rt.Fatalf("job %s is leased in state %s, due %s", id, m.state, m.due)
					}
					m.state, m.due, m.token = "LEASED", b.Now().Add(30*time.Second), j.Token
					tokens = append(tokens, j.Token)
				}
				if len(got) < n && lapsed <= n && len(got) < due {
					rt.Fatalf("%d leased of %d due, %d asked for", len(got), due, n)
				}
			},
			"end": func(rt *rapid.T) {
				if len(tokens) == 0 {
					return
				}
				id, token := name.Draw(rt, "job"), rapid.SampledFrom(tokens).Draw(rt, "token")
				k := queue.Key{Tenant: p.Tenant, Queue: p.Queue, ID: id}
				m := tasks[id]
				var d queue.Decision
				var err error
				how := rapid.SampledFrom([]string{"complete", "fail", "permanent", "return", "extend"}).Draw(rt, "how")
				switch how {
				case "complete":
					d, err = b.Due.CompleteTask(ctx, k, token)
				case "fail", "permanent":
					d, err = b.Due.FailTask(ctx, k, token, "x", how == "permanent")
				case "return":
					d, err = b.Due.ReturnTask(ctx, k, token)
				case "extend":
					d, err = b.Due.ExtendTask(ctx, k, token, time.Minute)
				}
				switch {
				case m == nil:
					wantCode(t, ledger.JobNotFound, err)
				case m.state != "LEASED" || m.token != token:
					if err == nil && !d.Replayed {
						rt.Fatalf("%s with a token that does not hold job %s: %+v", how, id, d)
					}
				case err != nil || d.Replayed:
					rt.Fatalf("%s: %+v %v", how, d, err)
				case how == "complete":
					m.state, m.token = "DONE", ""
				case how == "fail", how == "permanent":
					end(m, how == "permanent", d.Task.Due)
				case how == "return":
					m.state, m.token, m.due = "READY", "", b.Now()
				default:
					m.due = d.Task.Due
				}
			},
			"replay": func(rt *rapid.T) {
				id := name.Draw(rt, "job")
				d, err := b.Due.ReplayTask(ctx, queue.Key{Tenant: p.Tenant, Queue: p.Queue, ID: id})
				if m := tasks[id]; m != nil && m.state == "DEAD" {
					if err != nil || d.Replayed {
						rt.Fatalf("%+v %v", d, err)
					}
					m.state, m.failed, m.due = "READY", 0, b.Now()
				} else if err == nil && !d.Replayed {
					rt.Fatalf("replayed a job that is no dead letter: %+v", d)
				}
			},
			"sweep": func(rt *rapid.T) {
				if _, err := b.Due.LapseTasks(ctx, p, 100); err != nil {
					rt.Fatalf("%v", err)
				}
				for _, m := range tasks {
					if m.state == "LEASED" && !m.due.After(b.Now()) {
						end(m, false, b.Now())
					}
				}
			},
			"clock": func(rt *rapid.T) {
				b.Clock.Advance(time.Duration(rapid.IntRange(1, 40).Draw(rt, "seconds")) * time.Second)
			},
		})
	})
	b.checkWork()
	t.Logf("%d steps", steps)
}
