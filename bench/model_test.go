//go:build long

package bench

import (
	"math"
	"strings"
	"testing"
	"time"
)

const ms = time.Millisecond

// byHand returns inputs that are easy to compute by hand: a local batch takes 10 ms.
func byHand() Figures {
	return Figures{Local: 2 * ms, Satellite: 10 * ms, Between: 80 * ms, Store: 6 * ms, Buckets: 1, Transfer: 6 * time.Second}
}

func near(t *testing.T, what string, got, want float64) {
	t.Helper()
	if math.Abs(got-want) > 1e-9+want/1e4 {
		t.Errorf("%s is %g, want %g", what, got, want)
	}
}

func TestForecast(t *testing.T) {
	f := byHand()
	cluster, shares := f.Forecast(2)
	near(t, "home, one cluster", cluster.Home, 0.020) // one satellite round trip
	near(t, "away, one cluster", cluster.Away, 0.100)
	near(t, "a far node", cluster.FarNode, 0.100)
	near(t, "one bucket, one cluster", cluster.Bucket, 512/0.020)
	near(t, "callers elsewhere", cluster.Elsewhere, 0.5)
	near(t, "home, shares", shares.Home, 0.010)
	near(t, "away, shares", shares.Away, 0.090)
	near(t, "one bucket, shares", shares.Bucket, 512/0.010)
	near(t, "two buckets in two regions", shares.Budget, 2*512/0.010)
	near(t, "money arrives", shares.Arrival, 6+0.160+0.020)

	f.Rate, f.Buckets, f.Conflicts = 10_000, 2, 1
	cluster, shares = f.Forecast(5)
	near(t, "a busy bucket: half a batch and a batch, run twice", cluster.Home, 1.5*0.040)
	near(t, "the budget, one cluster", cluster.Budget, 2*512/0.040)
	near(t, "the budget, shares", shares.Budget, 5*2*512/0.020)
	if want := int(math.Ceil(2000 * (6.160 + 2*1.5*0.020))); shares.Keep != want {
		t.Errorf("keeps money for %d orders, want %d", shares.Keep, want)
	}
}

// More commands lengthen a batch, which enlarges the next one. Beyond a bucket's capacity there is no latency.
func TestForecastOfLoad(t *testing.T) {
	f := byHand()
	f.Satellite, f.Command = 0, ms
	for _, tc := range []struct{ rate, home float64 }{
		{0, 0.011}, {1, 0.011}, // mostly idle: one command per batch
		{500, 1.5 * 0.020}, // ten commands double the batch time
		{980, 1.5 * 0.500},
	} {
		f.Rate = tc.rate
		if cluster, _ := f.Forecast(2); math.Abs(cluster.Home-tc.home) > tc.home/1000 {
			t.Errorf("at %g commands/s home is %g, want %g", tc.rate, cluster.Home, tc.home)
		}
	}
	f.Rate = 1500 // a bucket's capacity is 512 commands per 522 ms
	cluster, shares := f.Forecast(2)
	if !cluster.Overloaded || cluster.Home != 0 || cluster.Away != 0 || cluster.FarNode != 0 || shares.Overloaded || shares.Keep == 0 {
		t.Errorf("%+v\n%+v", cluster, shares)
	}
}

// The fitted Store reproduces the run's median.
func TestFit(t *testing.T) {
	for _, cfg := range []Config{{Workload: "hot", Callers: 1}, {Workload: "hot", Callers: 64, Rate: 300}} {
		f := byHand()
		f.Satellite, f.Rate = 0, cfg.Rate
		want, _ := f.Forecast(2)
		f.Store = time.Hour
		if err := f.Fit(&Result{Config: cfg, Latency: Percentiles{P50: want.Home}}); err != nil || (f.Store-6*ms).Abs() > 2*time.Microsecond {
			t.Errorf("%+v: the store takes %s, want 6ms (%v)", cfg, f.Store, err)
		}
	}
	f := byHand()
	for words, r := range map[string]*Result{
		"allowed: hot with one bucket":        {Config: Config{Workload: "hot", Callers: 64}},
		"\"spread\"":                          {Config: Config{Workload: "spread", Callers: 1}},
		"3ms, which leaves nothing for the s": {Config: Config{Workload: "hot", Callers: 1}, Latency: Percentiles{P50: 0.003}},
	} {
		if err := f.Fit(r); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("got %v, want %q", err, words)
		}
	}
}
