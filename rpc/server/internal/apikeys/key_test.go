package apikeys

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

func TestRate(t *testing.T) {
	k, now := newKey(&schema.APIKey{Rate: 10}, nil), time.Now()
	for _, step := range []struct{ seconds, batch, accepted int }{{0, 1, 20}, {1, 1, 10}, {60, 100, 1}, {8, 1, 0}, {1, 1, 10}} {
		now = now.Add(time.Duration(step.seconds) * time.Second)
		k = newKey(k.APIKey, k) // a reload refills nothing
		n := 0
		for n < 1000 && k.Use(now, step.batch) == nil {
			n++
		}
		if n != step.accepted {
			t.Errorf("%+v: accepted %d", step, n)
		}
	}
}
