//go:build long

package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/bench/internal/redisserver"
	"github.com/coffer-ledger/coffer/ledger"
)

// openPlain opens a target and runs one round of each workload, which must pass its audit.
func openPlain(t *testing.T, target string, workloads ...string) *Bench {
	t.Helper()
	cfg := testConfig(t, "hot", target)
	cfg.Tasks, cfg.Budgets = 40, 3
	b, err := Open(t.Context(), cfg, memDeps())
	if errors.Is(err, redisserver.ErrMissing) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
	for i, workload := range workloads {
		b.cfg.Workload = workload
		r, err := b.Drive(t.Context())
		if err != nil {
			t.Fatalf("%s: %v", workload, err)
		}
		a, err := b.Audit(t.Context())
		if want := uint64(40 * (i + 1)); err != nil || a.Reservations != want || r.Outcomes["accepted"] != r.Commands {
			t.Fatalf("%s: outcomes %v, audit %+v, %v; want %d reservations", workload, r.Outcomes, a, err, want)
		}
	}
	return b
}

// checkPlainReplies checks the replies to a reserve, an excessive reserve and a duplicate, which voids the run.
func checkPlainReplies(t *testing.T, b *Bench) {
	t.Helper()
	w := newBaseWorkload(b.cfg, 99, 1, ledger.Policy{})
	w.specs[0].funded = 1000
	if err := b.target.Make(t.Context(), w.specs[0]); err != nil {
		t.Fatal(err)
	}
	hold := w.reserve(w.specs[0].id, "a", 600, holdTTL)
	got := b.target.Do(t.Context(), []ledger.Command{hold, w.reserve(hold.Budget, "b", 600, holdTTL), hold})
	if got[0] != (Reply{Amount: 600}) || got[1].Code != ledger.InsufficientBudget || got[2] != (Reply{Amount: 600, Replayed: true}) {
		t.Errorf("the replies are %+v", got)
	}
	var void *VoidError
	if _, err := b.Audit(t.Context()); !errors.As(err, &void) || len(void.Faults) != 1 || !strings.Contains(void.Faults[0], "1 commands were reported as duplicates") {
		t.Errorf("the audit after a duplicate returned %v", err)
	}
}

func TestHTTP(t *testing.T) {
	t.Parallel()
	checkPlainReplies(t, openPlain(t, "http", "hot", "spread", "zipf"))
}

func TestRedis(t *testing.T) {
	t.Parallel()
	b := openPlain(t, "redis", "hot", "zipf")
	if engine := b.target.Engine(); !strings.Contains(engine, "appendonly yes, appendfsync always") {
		t.Errorf("the engine is %q", engine)
	}
	checkPlainReplies(t, b)
	for want, damage := range map[string][]any{
		"ledger has 0 entries": {"DEL", redisLedger},
		"expiry has 0 entries": {"DEL", redisExpiry},
		"budget t-0-main has":  {"HINCRBY", "t-0-main", "reserved", 1},
	} {
		if _, err := b.target.(*redisTarget).call(t.Context(), damage[0].(string), damage[1:]...); err != nil {
			t.Fatal(err)
		}
		if _, err := b.Audit(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the audit after %v returned %v, want %q", damage, err, want)
		}
	}
}

// replayingLedger reports every command as a duplicate and stores nothing.
type replayingLedger struct{ fakeLedger }

func (*replayingLedger) Do(context.Context, []ledger.Command) []Reply {
	return []Reply{{Replayed: true}}
}

func TestServeRejectsReplays(t *testing.T) {
	t.Parallel()
	var in, out bytes.Buffer
	if err := json.NewEncoder(&in).Encode(testConfig(t, "hot", "tigerbeetle")); err != nil {
		t.Fatal(err)
	}
	var r roundResult
	if err := errors.Join(Serve(t.Context(), &in, &out, &replayingLedger{}), json.Unmarshal(out.Bytes(), &r)); err != nil {
		t.Fatal(err)
	}
	if r.Void == nil || !strings.Contains(r.Void.Error(), "200 commands were reported as duplicates") {
		t.Errorf("a ledger that stored nothing has the round %+v", r)
	}
}
