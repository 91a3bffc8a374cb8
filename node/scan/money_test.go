package scan

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
)

// Stuck holds are logged once a minute with budget, amount and error. Briefly delayed holds are not logged.
func TestStuckHoldsAreTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.hold(1, time.Now(), "a", "b", "settled")
		for o, held := range map[string]int64{"a": 700, "b": 50, "settled": 0} {
			w.states[o].Leg = ledger.Leg{Currency: "BRL", Held: held}
			w.refuse[o] = ledger.Unavailable
		}
		var logs bytes.Buffer
		e, err := New(DefaultConfig(), w, w, zerolog.New(&logs))
		if err != nil {
			t.Fatal(err)
		}
		run(t, e, 29*time.Second)
		if logs.Len() > 0 {
			t.Errorf("the log is too early: %s", logs.String())
		}
		run(t, e, 65*time.Second)
		told := `"holds":2,"held_minor":750,"currency":"BRL","message":"could not release expired holds; retrying"`
		if strings.Count(logs.String(), "\n") != 2 || !strings.Contains(logs.String(), told) || !strings.Contains(logs.String(), `"tenant":"t","budget":"B"`) {
			t.Errorf("the log says %s", logs.String())
		}
	})
}
