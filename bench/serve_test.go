//go:build long

package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

// fakeLedger accepts everything. If it cheats, it loses one minor unit per reserve.
type fakeLedger struct {
	fake
	cheats bool
}

func (e *fakeLedger) Make(ctx context.Context, id ledger.BudgetID, funded int64) error {
	return e.fake.Make(ctx, budgetSpec{id: id, funded: funded})
}

func (e *fakeLedger) Do(_ context.Context, cmds []ledger.Command) []Reply {
	e.mu.Lock()
	defer e.mu.Unlock()
	for i := range cmds {
		b := e.budgets[cmds[i].Budget]
		if cmds[i].Op == ledger.OpReserve {
			b.Available -= cmds[i].Amount
			b.Reserved += cmds[i].Amount
			if e.cheats {
				b.Reserved--
			}
		} else { // with one caller, this commits the preceding reserve
			b.Committed += b.Reserved
			b.Reserved = 0
		}
		e.budgets[cmds[i].Budget] = b
	}
	return make([]Reply, len(cmds))
}

func TestServeDrivesRounds(t *testing.T) {
	for _, cheats := range []bool{false, true} {
		var in, out bytes.Buffer
		configs := json.NewEncoder(&in)
		for _, workload := range []string{"hot", "spread"} {
			cfg := testConfig(t, workload, "tigerbeetle")
			cfg.Callers, cfg.Apart = 1, true
			if err := configs.Encode(cfg); err != nil {
				t.Fatal(err)
			}
		}
		if err := Serve(t.Context(), &in, &out, &fakeLedger{cheats: cheats}); err != nil {
			t.Fatal(err)
		}
		rounds := json.NewDecoder(&out)
		for _, want := range []uint64{200, 600} { // entries: 200 reserves, and then 200 with their commits
			var r roundResult
			if err := rounds.Decode(&r); err != nil {
				t.Fatal(err)
			}
			switch {
			case cheats:
				if r.Result != nil || r.Void == nil || !strings.Contains(r.Void.Error(), "the responses imply") {
					t.Errorf("a ledger that lost money has the round %+v", r)
				}
			case r.Void != nil || r.Error != "" || !r.Result.Audit.OK || r.Result.Audit.Entries != want || r.Result.Latency.P99 == 0:
				t.Errorf("the round is %+v, want %d entries", r, want)
			}
		}
		if err := rounds.Decode(new(roundResult)); !errors.Is(err, io.EOF) {
			t.Errorf("after the last round: %v", err)
		}
	}
}
