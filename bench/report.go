package bench

import (
	_ "embed" // the pages
	"errors"
	"fmt"
	"html/template"
	"io"
	"maps"
	"slices"
	"strconv"
	"time"

	"golang.org/x/text/language"
	"golang.org/x/text/message"
	"golang.org/x/text/number"
)

//go:embed report.html
var reportPage string

//go:embed sweep.html
var sweepDefinition string

// tableRow is a name-value row of a report table.
type tableRow struct{ Name, Value string }

// latencyRow is one row of the latency table.
type latencyRow struct {
	Name string
	P    Percentiles
}

// page is the report template's data.
type page struct {
	R                             *Result
	Workload, Target, Help, Rate  string
	Conditions, Contention, Store []tableRow
	RampPlot                      *figure
	LifePlots                     []*figure
	Demand, Course, Ramp, Life    []tableRow
	Latencies                     []latencyRow
	Throughput, Latency, Batches  *figure
}

var reportTemplate = template.Must(template.New("report").Funcs(template.FuncMap{
	"ms":     func(seconds float64) string { return strconv.FormatFloat(seconds*1000, 'f', 3, 64) },
	"number": formatThousands,
}).Parse(reportPage + sweepDefinition))

// formatThousands formats an integer with thousands separators: 12,345.
func formatThousands(v any) string {
	return message.NewPrinter(language.English).Sprint(number.Decimal(v, number.MaxFractionDigits(0)))
}

// WriteReport writes a self-contained HTML report of a result that Run returned.
func WriteReport(w io.Writer, r *Result) error {
	if r.hist == nil || r.Audit == nil {
		return errors.New("report: the result is not from a finished run")
	}
	p := page{
		R: r, Workload: r.Config.Workload, Target: r.Config.Target, Help: WorkloadHelp(r.Config.Workload) + "; " + TargetHelp(r.Config.Target),
		Rate: r.Config.rateName(), Conditions: r.conditionRows(), Contention: r.contentionRows(), Store: r.Store.rows(),
		Demand: append(r.demandRows(), r.Sale.rows()...), Course: r.Course.rows(), Ramp: r.Ramp.rows(r.Config.Ramp), RampPlot: rampPlot(r),
		Life: r.Life.rows(), LifePlots: r.Life.plots(),
		Latencies:  []latencyRow{{"whole tasks", r.Latency}},
		Throughput: throughputPlot(r), Latency: latencyPlot(r), Batches: batchPlot(r),
	}
	for _, name := range slices.Sorted(maps.Keys(r.Operations)) {
		p.Latencies = append(p.Latencies, latencyRow{name, r.Operations[name]})
	}
	for _, name := range slices.Sorted(maps.Keys(r.Phases)) {
		p.Latencies = append(p.Latencies, latencyRow{"phase " + name, r.Phases[name]})
	}
	if err := reportTemplate.Execute(w, p); err != nil {
		return fmt.Errorf("write report: %w", err)
	}
	return nil
}

func (r *Result) conditionRows() []tableRow {
	c := &r.Conditions
	fsync := "not measured: the store is remote or absent"
	if c.FsyncMicros > 0 {
		fsync = (time.Duration(c.FsyncMicros) * time.Microsecond).String() + " at the median for 4 KiB"
	}
	where := "load and target share the cores"
	if !c.SameMachine {
		where = "the target is remote; the cores run only the load"
	}
	return []tableRow{
		{"CPU", c.CPU},
		{"cores", strconv.Itoa(c.Cores)},
		{"GOMAXPROCS", strconv.Itoa(c.GoProcs)},
		{"core sharing", where},
		{"system", c.OS},
		{"Go", c.Go},
		{"Coffer", c.Coffer},
		{"engine", c.Engine},
		{"fsync", fsync},
		{"callers", strconv.Itoa(r.Config.Callers)},
		{"client", r.Config.clientName()},
		{"arrivals", string(r.Config.Arrivals) + ", rate " + r.Config.rateName()},
		{"pause between calls", r.Config.Pause.String()},
		{"warm-up", r.Config.Warmup.String()},
		{"seed", strconv.FormatUint(r.Config.Seed, 10)},
		{"measured at", c.Time.Format(time.RFC3339)},
	}
}

func (r *Result) contentionRows() []tableRow {
	rows := []tableRow{
		{"hot-key share", fmt.Sprintf("%.1f %% on %s", 100*r.HotKeyShare, r.HotKey)},
		{"arrivals that started late", fmt.Sprintf("%.2f %%", 100*r.Late)},
	}
	if r.Batches == nil {
		return append(rows, tableRow{"batches", "not reported by this target"})
	}
	rows = append(rows, tableRow{"batches", fmt.Sprintf("%d of %.1f commands on average", r.Batches.Count, r.Batches.Mean)})
	conflicts := "not reported by this target"
	if r.ConflictRate >= 0 {
		conflicts = fmt.Sprintf("%.2f %% of the batches were retried", 100*r.ConflictRate)
	}
	return append(rows, tableRow{"conflicts", conflicts})
}

// Summary returns the result as name-value rows for a table.
func (r *Result) Summary() [][2]string {
	var rows [][2]string
	for _, n := range r.Ramp.rows(r.Config.Ramp) {
		rows = append(rows, [2]string{n.Name, n.Value})
	}

	rows = append(rows, [][2]string{
		{"commands/s", strconv.FormatFloat(r.CommandsPerSecond, 'f', 0, 64)},
		{"tasks/s", strconv.FormatFloat(r.TasksPerSecond, 'f', 0, 64)},
		{"commands", fmt.Sprintf("%d in %.1f s", r.Commands, r.Seconds)},
	}...)
	if r.PeakTasksPerSecond > 0 {
		rows = append(rows, [2]string{"peak tasks/s", strconv.FormatFloat(r.PeakTasksPerSecond, 'f', 0, 64)})
	}
	rows = append(rows, [2]string{"p99 ÷ p50", strconv.FormatFloat(r.TailRatio, 'f', 2, 64)})
	if r.StormRatio > 0 {
		rows = append(rows, [2]string{"storm p99 ÷ quiet p99", strconv.FormatFloat(r.StormRatio, 'f', 2, 64)})
	}
	for _, n := range slices.Concat(r.demandRows(), r.Sale.rows(), r.Course.rows(), r.Life.rows(), r.contentionRows(), r.Store.rows()) {
		rows = append(rows, [2]string{n.Name, n.Value})
	}
	for _, name := range slices.Sorted(maps.Keys(r.Outcomes)) {
		rows = append(rows, [2]string{"outcome " + name, strconv.FormatUint(r.Outcomes[name], 10)})
	}
	c := &r.Conditions
	rows = append(rows, [2]string{"engine", c.Engine},
		[2]string{"machine", fmt.Sprintf("%s, %d cores, %s, %s", c.CPU, c.Cores, c.OS, c.Go)})
	if c.FsyncMicros > 0 {
		rows = append(rows, [2]string{"fsync of 4 KiB, p50", (time.Duration(c.FsyncMicros) * time.Microsecond).String()})
	}
	if r.ProcessorMicros > 0 {
		rows = append(rows, [2]string{"CPU time per command, including the load generator", fmt.Sprintf("%.1f µs", r.ProcessorMicros)})
	}
	if r.ResidentBytes > 0 {
		rows = append(rows, [2]string{"resident memory, including the load generator", fmt.Sprintf("%d MiB", r.ResidentBytes>>20)})
	}
	return rows
}
