package bench

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	hdr "github.com/HdrHistogram/hdrhistogram-go"
)

// Result holds the measurements of one audited round.
type Result struct {
	Config     Config     `json:"config"`
	Conditions Conditions `json:"conditions"`
	// Seconds is the length of the measured window.
	Seconds float64 `json:"seconds"`
	// Tasks counts the finished tasks, and Calls counts the calls that they sent. Commands counts the commands
	// completed within the measured window.
	Tasks             uint64  `json:"tasks"`
	Calls             uint64  `json:"calls"`
	Commands          uint64  `json:"commands"`
	CommandsPerSecond float64 `json:"commands_per_second"`
	TasksPerSecond    float64 `json:"tasks_per_second"`
	// PeakTasksPerSecond is the throughput of the first round at "max", if Config.PeakShare is set.
	PeakTasksPerSecond float64 `json:"peak_tasks_per_second,omitempty"`
	// Demand says how many tasks were offered, served and refused.
	Demand demand `json:"demand"`
	// Sale is the outcome of the workload "flash-sale".
	Sale *saleResult `json:"sale,omitempty"`
	// Course holds the samples and trends that Config.Interval asks for.
	Course *course `json:"course,omitempty"`
	// Life holds the backlogs and sizes that Config.Archive asks for.
	Life *life `json:"life,omitempty"`
	// Ramp is the search that Config.Ramp asks for. The other fields then describe its best step.
	Ramp *ramp `json:"ramp,omitempty"`
	// Outcomes counts commands by outcome: "accepted", "replayed" or a rejection code.
	Outcomes map[string]uint64 `json:"outcomes"`
	// Late is the fraction of arrivals that started more than 2 ms late because no caller or CPU was free. The wait
	// counts as latency.
	Late float64 `json:"late_share"`
	// Latency covers whole tasks, from the intended start to the last response.
	Latency Percentiles `json:"latency"`
	// Operations holds the latency of calls by operation. A task's first call is timed from the task's intended start,
	// and each later call from the previous response.
	Operations map[string]Percentiles `json:"operations"`
	Phases     map[string]Percentiles `json:"phases,omitempty"`
	// Batches describes the target's batches, or is nil if it reports none.
	Batches *Batches `json:"batches,omitempty"`
	// TailRatio is the p99 task latency divided by the p50. StormRatio is the p99 during the expiry storm divided by
	// the p99 before it, or 0 for other workloads.
	TailRatio  float64 `json:"p99_to_p50"`
	StormRatio float64 `json:"storm_p99_to_quiet_p99,omitempty"`
	// ResidentBytes is the process's memory at the end, including the load generator. It is 0 if unknown or if the
	// target is another process.
	ResidentBytes uint64 `json:"resident_bytes,omitempty"`
	// ProcessorMicros is the CPU time per command in microseconds, including the load generator. It is 0 if unknown
	// or if the target is another process.
	ProcessorMicros float64 `json:"processor_micros_per_command,omitempty"`
	// TaskCPU is the CPU time per task.
	TaskCPU TaskCPU `json:"task_cpu"`
	// Store is the work done in FoundationDB. Run reports it on a private cluster.
	Store *StoreCost `json:"store,omitempty"`
	// ConflictRate is the number of transaction conflicts per batch, or negative if unknown.
	ConflictRate float64 `json:"conflict_rate"`
	// HotKeyShare is the busiest bucket's fraction of accepted commands, and HotKey is its name.
	HotKeyShare float64 `json:"hot_key_share"`
	HotKey      string  `json:"hot_key"`
	// Timeline counts responses per interval, from the start of the warm-up.
	Timeline        []Point `json:"timeline"`
	IntervalSeconds float64 `json:"interval_seconds"`
	Checks          []Check `json:"checks,omitempty"`
	Audit           *Audit  `json:"audit"`

	hist *hdr.Histogram
}

// TaskCPU is the CPU time that the load and its warm-up took, in microseconds per task. An unknown time is 0.
type TaskCPU struct {
	// Server is the time of the nodes or of a private PostgreSQL server, with their background work. It leaves out a
	// separate storage engine, and is unknown for a target in this process.
	Server float64 `json:"server_micros,omitempty"`
	// WithCallers also has the time of this process, which generates the load.
	WithCallers float64 `json:"with_callers_micros,omitempty"`
}

// Point is one interval of a timeline.
type Point struct {
	// At is the end of the interval, in seconds from the start.
	At float64 `json:"at_seconds"`
	// Commands counts the accepted commands, Refused the rejections that the workload expects, and Failed all others.
	Commands uint64 `json:"commands"`
	Refused  uint64 `json:"refused,omitempty"`
	Failed   uint64 `json:"failed,omitempty"`
}

// Check is the result of one of a workload's correctness checks. The field Says describes the observed values.
type Check struct {
	Name string `json:"name"`
	OK   bool   `json:"ok"`
	Says string `json:"says"`
}

func checkf(name string, ok bool, format string, args ...any) Check {
	return Check{Name: name, OK: ok, Says: fmt.Sprintf(format, args...)}
}

// Counters holds a target's cumulative counters since it was opened.
type Counters struct {
	// Batches counts transactions by size, keyed by upper bound: key 8 counts those with 5 to 8 commands. It is nil
	// if the target reports none.
	Batches   map[int]uint64
	Commands  uint64
	Conflicts uint64
	// NoConflicts means that Conflicts is unknown, because the target does not count them.
	NoConflicts bool

	// cpuSeconds is the CPU time of the processes that serve the target, or 0 if unknown.
	cpuSeconds float64
}

// Batches is a distribution of batch sizes.
type Batches struct {
	Count uint64  `json:"count"`
	Mean  float64 `json:"mean_commands"`
	// Sizes is ordered by upper bound.
	Sizes []BatchSize `json:"sizes"`
}

// BatchSize is one histogram bin. It counts the batches with at most UpTo commands that fit in no smaller bin.
type BatchSize struct {
	UpTo  int    `json:"up_to"`
	Count uint64 `json:"count"`
}

// since returns the batch distribution and conflict rate between two readings.
func (c Counters) since(before Counters) (*Batches, float64) {
	rate := -1.0
	if c.Batches == nil {
		return nil, rate
	}
	b := &Batches{}
	for _, size := range slices.Sorted(maps.Keys(c.Batches)) {
		if n := c.Batches[size] - before.Batches[size]; n > 0 {
			b.Sizes = append(b.Sizes, BatchSize{UpTo: size, Count: n})
			b.Count += n
		}
	}
	if b.Count == 0 {
		return nil, rate
	}
	b.Mean = float64(c.Commands-before.Commands) / float64(b.Count)
	if !c.NoConflicts {
		rate = float64(c.Conflicts-before.Conflicts) / float64(b.Count)
	}
	return b, rate
}

// VoidError reports a run whose results are invalid because its stored data or responses were wrong. Faults
// describes the errors that were found.
type VoidError struct {
	Workload string   `json:"workload"`
	Target   string   `json:"target"`
	Faults   []string `json:"faults"`
	Checks   []Check  `json:"checks,omitempty"`
	Audit    *Audit   `json:"audit,omitempty"`
}

// Error lists the problems.
func (e *VoidError) Error() string {
	return fmt.Sprintf("workload %s on %s is void and its results are discarded: %s", e.Workload, e.Target, strings.Join(e.Faults, "; "))
}

// errNoResults indicates that no command completed in the measured window.
var errNoResults = errors.New("no command completed in the measured time; try a longer run")

// result summarizes a round, without its audit. It takes the target's counters from before and after the load.
func (r *runner) result(rec *recorder, before, after Counters) (*Result, error) {
	secs := r.end.Sub(r.begin).Seconds()
	demand := rec.demand(secs)

	empty := rec.commandsInWindow == 0 || rec.tasks == 0
	overloaded := r.cfg.Rate > 0 && demand.shed() > 0 // serving nothing is then a result
	if secs <= 0 || empty && !overloaded {
		return nil, errNoResults
	}
	out := &Result{
		Config: r.cfg, Seconds: secs, Tasks: rec.tasks, Calls: rec.calls, Commands: rec.commandsInWindow,
		CommandsPerSecond: float64(rec.commandsInWindow) / secs, TasksPerSecond: float64(rec.tasksInWindow) / secs, Outcomes: rec.counts,
		Late: float64(rec.late) / float64(max(rec.tasks, 1)), Demand: demand, Course: r.course, Latency: percentiles(rec.taskLatency),
		Operations: map[string]Percentiles{}, IntervalSeconds: r.tick.Seconds(), hist: rec.taskLatency,
	}
	if r.sale != nil {
		out.Sale = &r.sale.result
	}
	for name, h := range rec.hists {
		if phase, ok := strings.CutPrefix(name, "phase:"); ok {
			if out.Phases == nil {
				out.Phases = map[string]Percentiles{}
			}
			out.Phases[phase] = percentiles(h)
			continue
		}
		out.Operations[name] = percentiles(h)
	}
	for i, t := range rec.ticks {
		if at := time.Duration(i+1) * r.tick; at <= r.end.Sub(r.start) {
			out.Timeline = append(out.Timeline, Point{At: at.Seconds(), Commands: t.commands, Refused: t.refused, Failed: t.failed})
		}
	}
	if p50 := out.Latency.P50; p50 > 0 {
		out.TailRatio = out.Latency.P99 / p50
	}
	if quiet := out.Phases["quiet"]; quiet.P99 > 0 {
		out.StormRatio = out.Phases["storm"].P99 / quiet.P99
	}
	out.Batches, out.ConflictRate = after.since(before)
	out.HotKey, out.HotKeyShare = rec.hottest()
	return out, nil
}

// hottest returns the busiest bucket and the fraction of all accepted commands that it received.
func (r *recorder) hottest() (name string, share float64) {
	if len(r.byBucket) == 0 {
		return "", 0
	}
	var total uint64
	for _, n := range r.byBucket {
		total += n
	}
	hot := slices.MaxFunc(slices.Collect(maps.Keys(r.byBucket)), func(a, b bucketKey) int {
		return cmp.Or(cmp.Compare(r.byBucket[a], r.byBucket[b]), cmp.Compare(b.budget, a.budget), cmp.Compare(b.bucket, a.bucket))
	})
	return fmt.Sprintf("%s#%d", hot.budget, hot.bucket), float64(r.byBucket[hot]) / float64(total)
}
