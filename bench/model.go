package bench

import (
	"errors"
	"fmt"
	"math"
	"sort"
	"time"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/shard"
)

// Figures holds the inputs of the multi-region latency model: a budget's load and the network's round-trip times.
type Figures struct {
	// Local is the round-trip time within a datacenter. Satellite is the round-trip time to the satellite datacenter,
	// which replicates FoundationDB's log. Between is the round-trip time between two regions.
	Local     time.Duration `json:"local_ns"`
	Satellite time.Duration `json:"satellite_ns"`
	Between   time.Duration `json:"between_ns"`
	// Store is the time that a batch spends in the store, excluding round trips. It is mainly one synced write.
	Store time.Duration `json:"store_ns"`
	// Command is the time that each command adds to its batch.
	Command time.Duration `json:"command_ns"`
	// Conflicts is the mean number of transaction retries per batch.
	Conflicts float64 `json:"conflict_rate"`
	// Rate is the number of commands per second, spread evenly over the regions. Zero means one sequential caller.
	Rate float64 `json:"rate_per_second"`
	// Buckets is the budget's number of buckets. A node processes four buckets concurrently, so more buckets need
	// more nodes.
	Buckets int `json:"buckets"`
	// Transfer is the maximum delay before a transfer to another region starts.
	Transfer time.Duration `json:"transfer_ns"`
}

// Validate returns an error that lists every invalid field.
func (f *Figures) Validate() error {
	const maxTime = 10 * time.Second
	return errors.Join(
		bounds.Check("local", f.Local, 0, maxTime),
		bounds.Check("satellite", f.Satellite, 0, maxTime),
		bounds.Check("between", f.Between, 0, maxTime),
		bounds.Check("store", f.Store, time.Microsecond, maxTime),
		bounds.Check("command", f.Command, 0, maxTime),
		bounds.Check("conflicts", f.Conflicts, 0, 100),
		bounds.Check("rate", f.Rate, 0, maxRate),
		bounds.Check("buckets", f.Buckets, 1, ledger.MaxBuckets),
		bounds.Check("transfer", f.Transfer, 0, time.Hour),
	)
}

// Deployment modes for a multi-region budget: one cluster that spans the regions, or one cluster per region with a
// share of the budget.
const (
	OneCluster = "one cluster"
	Shares     = "shares"
)

// Forecast is the model's prediction for one deployment mode. Latencies are medians of a reserve; tails are not
// modelled.
type Forecast struct {
	Regions int `json:"regions"`
	// Way is the deployment mode: OneCluster or Shares.
	Way string `json:"way"`
	// Overloaded reports that the rate exceeds the buckets' capacity, so there are no latencies.
	Overloaded bool `json:"overloaded,omitempty"`
	// Home is the latency for a caller in the region that runs the command. Away is the latency for a caller in
	// another region who calls the home region directly. FarNode is the latency if that caller uses a node in their
	// own region.
	Home    float64 `json:"home_p50_seconds,omitempty"`
	Away    float64 `json:"away_p50_seconds,omitempty"`
	FarNode float64 `json:"far_node_p50_seconds,omitempty"`
	// Elsewhere is the fraction of callers outside the home region, assuming an even spread. It is 0 in the Shares
	// mode, where a command runs in its customer's region.
	Elsewhere float64 `json:"elsewhere_share"`
	// Bucket and Budget are the maximum commands per second for one bucket and for the whole budget, as limited by
	// round trips. CPU limits may lower them.
	Bucket float64 `json:"bucket_commands_per_second"`
	Budget float64 `json:"budget_commands_per_second"`
	// Arrival is the maximum time for funds to reach a region that is running low, while all regions are reachable.
	// Keep is the number of orders that a region receives in that time. The region should keep enough funds for them.
	Arrival float64 `json:"arrival_seconds,omitempty"`
	Keep    int     `json:"keep_orders,omitempty"`
}

// Forecast predicts both deployment modes for a number of regions. It is a pure function of f.
//
// Each bucket has one batch in flight, which contains the commands that arrived during the previous one
// (shard/doc.go). A batch is one transaction: parallel reads at the version of the last commit, and a commit
// (ledger/store/doc.go). With regions, the commit needs the satellite's logs. A node in another region adds a round trip
// to the home region for the commit; its reads stay local.
//
//	trips  = 2 Local + Satellite with one cluster, 2 Local with shares
//	batch  = (1 + Conflicts) · (trips + Store + n · Command)
//	n      = commands that reach a bucket during a batch, 1 to 512
//	busy   = n / (n + e⁻ⁿ), the fraction of time in which a batch runs
//	median = batch · (2 − 1 / (2 busy)), at least one batch
//
// The last two lines assume Poisson arrivals. A bucket becomes idle if nothing arrives during a batch. A command that
// arrives during a batch waits for that batch to end (half a batch on average), and then for its own batch.
//
// TestModelAgainstCluster checks Home against a cluster 10 and 30 ms away and a satellite 100 ms away.
func (f *Figures) Forecast(regions int) (cluster, shares Forecast) {
	localLatency := 2 * f.Local
	clusterLatency := localLatency + f.Satellite
	cluster = Forecast{Regions: regions, Way: OneCluster, Elsewhere: 1 - 1/float64(regions)}
	cluster.Home, cluster.Bucket = f.predict(clusterLatency, f.Rate)
	cluster.FarNode, _ = f.predict(clusterLatency+f.Between, f.Rate)
	cluster.Budget = cluster.Bucket * float64(f.Buckets)

	shares = Forecast{Regions: regions, Way: Shares}
	rate := f.Rate / float64(regions)
	shares.Home, shares.Bucket = f.predict(localLatency, rate)
	shares.Budget = shares.Bucket * float64(f.Buckets*regions)
	// The sending region needs one round trip to poll the receiving region and one to deliver the funds. The transfer
	// also runs two commands, which take one batch each.
	if !math.IsInf(shares.Home, 1) {
		shares.Arrival = (f.Transfer + 2*f.Between).Seconds() + 2*shares.Home
		shares.Keep = int(math.Ceil(rate * shares.Arrival))
	}
	for _, w := range []*Forecast{&cluster, &shares} {
		if w.Away = w.Home + f.Between.Seconds(); math.IsInf(w.Home, 1) {
			w.Overloaded, w.Home, w.Away = true, 0, 0
		}
	}
	if math.IsInf(cluster.FarNode, 1) {
		cluster.FarNode = 0
	}
	return cluster, shares
}

// predict returns a command's median latency in seconds, which is infinite on overload, and one bucket's capacity in
// commands per second. networkTime is the total time of a batch's round trips, and rate is the load on all buckets.
func (f *Figures) predict(networkTime time.Duration, rate float64) (median, capacity float64) {
	limit := float64(shard.DefaultConfig().BatchLimit)
	attempts := 1 + f.Conflicts
	fixed, perCommand := attempts*(networkTime+f.Store).Seconds(), attempts*f.Command.Seconds()
	capacity = limit / (fixed + limit*perCommand)
	if rate /= float64(f.Buckets); rate >= capacity {
		return math.Inf(1), capacity
	}
	batch := max(fixed+perCommand, fixed/(1-perCommand*rate)) // n = rate · batch, solved for batch
	n := rate * batch
	busy := n / (n + math.Exp(-n))
	return batch * max(1, 2-1/(2*busy)), capacity
}

// Fit estimates Store from a single-datacenter run of the hot workload, with one caller or at a fixed rate.
func (f *Figures) Fit(r *Result) error {
	if r.Config.Workload != "hot" || r.Config.Buckets > 1 || r.Config.Rate == 0 && r.Config.Callers != 1 {
		return fmt.Errorf("cannot fit a run of workload %.40q with %d callers at rate %s (allowed: hot with one bucket, and with 1 caller or a --rate)",
			r.Config.Workload, r.Config.Callers, r.Config.rateName())
	}
	trial := *f
	trial.Buckets = 1
	median := time.Duration(r.Latency.P50 * float64(time.Second))
	micros := sort.Search(int(median.Microseconds()), func(us int) bool {
		trial.Store = time.Duration(us) * time.Microsecond
		p50, _ := trial.predict(2*trial.Local, r.Config.Rate)
		return p50 >= median.Seconds()
	})
	if micros == 0 {
		return fmt.Errorf("the run's median is %s, which leaves nothing for the store (allowed: more than two round trips within a datacenter, of %s each)", median, f.Local)
	}
	f.Store = time.Duration(micros) * time.Microsecond
	return nil
}
