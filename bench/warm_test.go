//go:build long

package bench

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	dto "github.com/prometheus/client_model/go"
)

// newNode starts its index scanner at one poll, and has built the index at another.
type newNode struct {
	polls, startsAt, builtAt int
	upToDate                 time.Time
}

func (n *newNode) nodeMetrics(context.Context) ([]metrics, error) {
	n.polls++
	if n.polls == n.startsAt || n.polls == n.builtAt {
		n.upToDate = time.Now().Add(-time.Millisecond)
	}

	lag := 0.0
	if n.polls >= n.startsAt {
		lag = time.Since(n.upToDate).Seconds()
	}
	return []metrics{{indexLagMetric: {Metric: []*dto.Metric{{Gauge: &dto.Gauge{Value: &lag}}}}}}, nil
}

func TestLoadWaitsForTheIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &newNode{startsAt: 5, builtAt: 30}
		if err := awaitIndex(t.Context(), n); err != nil {
			t.Fatal(err)
		}
		if n.polls != n.builtAt {
			t.Errorf("the wait ended at poll %d, want %d", n.polls, n.builtAt)
		}

		if err := awaitIndex(t.Context(), &newNode{startsAt: 5}); !errors.Is(err, errIndexNotBuilt) {
			t.Errorf("with a stuck index: got %v, want %v", err, errIndexNotBuilt)
		}
	})
}
