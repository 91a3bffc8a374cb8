//go:build long

package bench

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

// aging has two nodes. The first has a cache that fills and a lag that saws. The second has a leak, and a reconciler
// that never catches up.
type aging struct {
	*fake
	start time.Time
}

func (a aging) nodeMetrics(context.Context) (nodes []metrics, err error) {
	s := int(time.Since(a.start).Seconds())
	gauge := func(name, labels string, v int) string {
		return fmt.Sprintf("# TYPE %s gauge\n%[1]s%s %d\n", name, labels, v)
	}

	healthy := gauge("process_resident_memory_bytes", "", min(s, 30)*10<<20) +
		gauge("coffer_follower_lag_seconds", `{follower="integrity"}`, s/7%10) +
		gauge("coffer_follower_work_total", `{follower="reconcile"}`, 3*s)
	leaking := gauge("process_resident_memory_bytes", "", (100+3*s)<<20) +
		gauge("coffer_follower_lag_seconds", `{follower="reconcile"}`, s) +
		gauge("coffer_follower_work_total", `{follower="reconcile"}`, s)

	for _, text := range []string{healthy, leaking} {
		parser := expfmt.NewTextParser(model.UTF8Validation)
		m, err := parser.TextToMetricFamilies(strings.NewReader(text))
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, m)
	}

	return nodes, nil
}

func TestCourseNamesWhatGrows(t *testing.T) {
	for callTime, want := range map[time.Duration]string{
		time.Millisecond:       "reconcile lag, memory of node 2",
		101 * time.Millisecond: "p99, reconcile lag, memory of node 2",
	} {
		synctest.Test(t, func(t *testing.T) {
			cfg := testConfig(t, "hot", "node")
			cfg.Rate, cfg.Arrivals, cfg.Callers, cfg.Tasks = 10, Constant, 1, 0
			cfg.Warmup, cfg.Interval = 5*time.Second, 10*time.Second
			b := &Bench{cfg: cfg, target: aging{slowTarget(callTime), time.Now()}}

			r, err := b.Drive(t.Context())
			if err != nil {
				t.Fatal(err)
			}

			c := r.Course
			wantEqual(t, "samples", len(c.Samples), 6)
			wantEqual(t, "growing", growing(slices.Concat(c.Latency, c.Backlogs, c.Memory)), want)
			wantEqual(t, "summary", c.background(), "growing backlogs: reconcile lag; reconciled 240 orders; by node: 75 %, 25 %")
		})
	}
}

func TestShortCourseHasNoVerdict(t *testing.T) {
	rows := newCourse(Config{}, make([]sample, minSamples)).rows()

	wantEqual(t, "verdict", rows[0].Value, "unknown: the run had fewer than 3 intervals")
}

func TestStalledCourseHasNoVerdict(t *testing.T) {
	serving := sample{Latency: Percentiles{P99: 0.01}, Memory: []float64{100}}
	stalled := sample{Memory: []float64{100}}

	rows := newCourse(Config{}, []sample{serving, serving, serving, stalled}).rows()

	wantEqual(t, "verdict", rows[len(rows)-1].Value, "unknown: little was served in the first or last third")
}

// unreachable fails its third scrape.
type unreachable struct {
	*fake
	scrapes int
}

func (u *unreachable) nodeMetrics(context.Context) ([]metrics, error) {
	u.scrapes++
	if u.scrapes == 3 {
		return nil, context.DeadlineExceeded
	}
	return []metrics{nil}, nil
}

func TestCourseSurvivesAFailedSample(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "hot", "node")
		cfg.Rate, cfg.Tasks, cfg.Interval = 1, 0, 10*time.Second
		b := &Bench{cfg: cfg, target: &unreachable{fake: &fake{}}}

		r, err := b.Drive(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		wantEqual(t, "samples", len(r.Course.Samples), 5)
	})
}

// A scanner that did nothing has not shown that it keeps up.
func TestScannerWithoutWorkIsNotSteady(t *testing.T) {
	var samples []sample
	for i := range minSamples + 1 {
		samples = append(samples, sample{
			Memory: []float64{100},
			Lag:    map[string]float64{"expiry": float64(10 * i)},
			work:   map[string][]float64{"index": {float64(i)}, "reconcile": {7}, "expiry": {0}},
		})
	}

	rows := map[string]string{}
	for _, row := range newCourse(Config{}, samples).rows() {
		rows[row.Name] = row.Value
	}

	wantEqual(t, "working scanner", rows["index lag"], "steady: 0.0, then 0.0 s")
	wantEqual(t, "idle scanner", rows["reconcile lag"], "no work: 0.0, then 0.0 s")
	wantEqual(t, "stuck scanner", rows["expiry lag"], "GROWS: 10.0, then 30.0 s")
}
