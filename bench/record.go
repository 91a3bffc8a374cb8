package bench

import (
	"sync"
	"time"

	hdr "github.com/HdrHistogram/hdrhistogram-go"

	"github.com/coffer-ledger/coffer/ledger"
)

// Histograms hold microseconds up to ten minutes, with three significant digits.
const (
	histLowest  = 1
	histHighest = int64(10 * time.Minute / time.Microsecond)
	histDigits  = 3
)

// recorderCount is the number of recorders. Callers are spread across them to reduce lock contention.
const recorderCount = 16

func newHist() *hdr.Histogram { return hdr.New(histLowest, histHighest, histDigits) }

// record adds a duration, clamped to the histogram's range.
func record(h *hdr.Histogram, d time.Duration) {
	_ = h.RecordValue(min(max(int64(d/time.Microsecond), histLowest), histHighest)) // cannot fail after clamping
}

// recorder collects the measurements of a subset of the callers. It is safe for concurrent use.
type recorder struct {
	mu          sync.Mutex
	hists       map[string]*hdr.Histogram // latency of calls, keyed by operation or by "phase:NAME"
	taskLatency *hdr.Histogram            // latency of whole tasks
	counts      map[string]uint64         // commands by outcome
	calls       uint64
	tasks       uint64
	// tasksInWindow and commandsInWindow count completions within the measured window.
	tasksInWindow, commandsInWindow uint64
	late                            uint64 // arrivals that found no free caller
	ticks                           []tick
	tally                           tally
	byBucket                        map[bucketKey]uint64 // number of accepted commands per bucket
	problems                        []string

	fates          [fateCount]uint64 // measured tasks
	servedLatency  *hdr.Histogram
	servedInWindow uint64
	refusedCalls   map[string]uint64 // by operation
	failedCommits  uint64            // including those of the warm-up

	// The monitor resets these at each sample.
	recentLatency *hdr.Histogram
	recentShed    uint64
}

// bucketKey identifies a bucket, the unit of contention.
type bucketKey struct {
	budget string
	bucket uint16
}

// tick is one interval of the timeline.
type tick struct{ commands, refused, failed uint64 }

// tally sums the reserve responses that callers received, by budget.
type tally struct {
	budgets map[ledger.BudgetID]*budgetTally
	short   uint64 // paid commits that did not spend their whole revision
}

// budgetTally sums the reserve responses for one budget. Amounts are in minor units.
type budgetTally struct {
	granted, refused uint64 // numbers of orders
	accepted         int64  // total amount of the granted orders
	minRejected      int64  // smallest amount of a refused order
	// spurious counts INSUFFICIENT_BUDGET rejections that nevertheless reported enough available funds.
	spurious uint64
	// held and spent sum the effects of accepted calls. maybeHeld and maybeSpent bound those of calls that failed, since
	// they may have taken effect. They are separate so that refused holds cannot hide a lost payment.
	held, spent, maybeHeld, maybeSpent int64
}

// explains reports whether the effects of the calls add up to the given balances.
func (b *budgetTally) explains(got ledger.Balances) bool {
	return abs(got.Reserved-b.held) <= b.maybeHeld && b.explainsSpent(got)
}

// explainsSpent is like explains, but ignores holds.
func (b *budgetTally) explainsSpent(got ledger.Balances) bool {
	return abs(got.Committed-got.Reversed-b.spent) <= b.maybeSpent
}

func abs(n int64) int64 { return max(n, -n) }

// addEffects counts the effects of one call.
func (t *tally) addEffects(effects []effect, accepted bool) {
	for _, e := range effects {
		b := t.budget(e.budget)
		if !accepted {
			b.maybeHeld += abs(e.held)
			b.maybeSpent += abs(e.spent)
			continue
		}
		b.held += e.held
		b.spent += e.spent
	}
}

func (t *tally) budget(id ledger.BudgetID) *budgetTally {
	if t.budgets == nil {
		t.budgets = map[ledger.BudgetID]*budgetTally{}
	}
	b := t.budgets[id]
	if b == nil {
		b = &budgetTally{}
		t.budgets[id] = b
	}
	return b
}

// add counts a command once, by its last reply. A replay counts too, because the client may have retried the command
// after losing the first response.
func (t *tally) add(c *ledger.Command, r *Reply) {
	if r.short {
		t.short++
	}
	if c.Op == ledger.OpHoldOrder && c.Order.Revision == 1 && r.Code == "" {
		t.budget(c.Order.Benefits[0].Budget).granted++
	}
	if c.Op != ledger.OpReserve && c.Op != ledger.OpHold {
		return
	}
	b := t.budget(c.Budget)
	switch r.Code {
	case "":
		b.granted++
		b.accepted += c.Amount
	case ledger.InsufficientBudget:
		b.refused++
		if b.minRejected == 0 || c.Amount < b.minRejected {
			b.minRejected = c.Amount
		}
		if r.Requested <= r.Available {
			b.spurious++
		}
	}
}

func (t *tally) merge(o *tally) {
	t.short += o.short
	for id, from := range o.budgets {
		b := t.budget(id)
		b.granted += from.granted
		b.refused += from.refused
		b.accepted += from.accepted
		b.spurious += from.spurious
		b.held += from.held
		b.spent += from.spent
		b.maybeHeld += from.maybeHeld
		b.maybeSpent += from.maybeSpent
		if b.minRejected == 0 || (from.minRejected != 0 && from.minRejected < b.minRejected) {
			b.minRejected = from.minRejected
		}
	}
}

func newRecorder() *recorder {
	return &recorder{
		hists: map[string]*hdr.Histogram{}, taskLatency: newHist(), counts: map[string]uint64{}, byBucket: map[bucketKey]uint64{},
		servedLatency: newHist(), recentLatency: newHist(), refusedCalls: map[string]uint64{},
	}
}

// addTask counts a finished task that was due within the measured window.
func (r *recorder) addTask(ended fate, took time.Duration, late bool) {
	r.tasks++
	r.fates[ended]++
	record(r.taskLatency, took)

	if ended == taskServed {
		record(r.servedLatency, took)
	}
	if late {
		r.late++
	}
}

// addRecent counts a finished task for the monitor.
func (r *recorder) addRecent(ended fate, took time.Duration) {
	if ended == taskServed {
		record(r.recentLatency, took)
	}
	if ended == taskRefused {
		r.recentShed++
	}
}

// addCompletion counts a task that ended within the measured window.
func (r *recorder) addCompletion(ended fate) {
	r.tasksInWindow++
	if ended == taskServed {
		r.servedInWindow++
	}
}

func (r *recorder) hist(name string) *hdr.Histogram {
	h := r.hists[name]
	if h == nil {
		h = newHist()
		r.hists[name] = h
	}
	return h
}

// maxProblems is the number of problem descriptions that a recorder keeps.
const maxProblems = 10

func (r *recorder) addProblem(text string) {
	if len(r.problems) < maxProblems {
		r.problems = append(r.problems, text)
	}
}

// merge adds the measurements of o to r.
func (r *recorder) merge(o *recorder) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for name, h := range o.hists {
		r.hist(name).Merge(h)
	}
	r.taskLatency.Merge(o.taskLatency)
	for name, n := range o.counts {
		r.counts[name] += n
	}
	for k, n := range o.byBucket {
		r.byBucket[k] += n
	}
	for op, n := range o.refusedCalls {
		r.refusedCalls[op] += n
	}
	for ended, n := range o.fates {
		r.fates[ended] += n
	}
	r.servedLatency.Merge(o.servedLatency)
	r.servedInWindow += o.servedInWindow
	r.failedCommits += o.failedCommits
	r.calls += o.calls
	r.tasks += o.tasks
	r.late += o.late
	r.commandsInWindow += o.commandsInWindow
	r.tasksInWindow += o.tasksInWindow
	for len(r.ticks) < len(o.ticks) {
		r.ticks = append(r.ticks, tick{})
	}
	for i, t := range o.ticks {
		r.ticks[i].commands += t.commands
		r.ticks[i].refused += t.refused
		r.ticks[i].failed += t.failed
	}
	r.tally.merge(&o.tally)
	for _, f := range o.problems {
		r.addProblem(f)
	}
}

// Percentiles summarizes a latency histogram, in seconds.
type Percentiles struct {
	Count uint64  `json:"count"`
	Mean  float64 `json:"mean_seconds"`
	P50   float64 `json:"p50_seconds"`
	P90   float64 `json:"p90_seconds"`
	P99   float64 `json:"p99_seconds"`
	P999  float64 `json:"p999_seconds"`
	Max   float64 `json:"max_seconds"`
}

func percentiles(h *hdr.Histogram) Percentiles {
	at := func(q float64) float64 { return float64(h.ValueAtQuantile(q)) / 1e6 }
	return Percentiles{
		Count: uint64(h.TotalCount()), Mean: h.Mean() / 1e6, P50: at(50), P90: at(90), P99: at(99), P999: at(99.9), Max: float64(h.Max()) / 1e6,
	}
}
