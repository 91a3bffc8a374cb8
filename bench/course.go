package bench

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// A series grows if its median in the last third of a run exceeds an earlier third's by more than noise.
const (
	minSamples = 3
	// A p99 is noisy, so it may rise by half, and by latencySlack milliseconds.
	latencyFactor, latencySlack = 1.5, 10
	// Memory may rise by a tenth, and by memorySlack MiB.
	memoryFactor, memorySlack = 1.1, 16
	// A lag may rise by its follower's period, and by lagSlack seconds for the pass itself.
	lagSlack = 2
)

// course is how a run developed over time.
type course struct {
	Samples []sample `json:"samples"`
	// The trends are empty if there are fewer than minSamples.
	Latency  []trend `json:"latency"`
	Backlogs []trend `json:"backlogs"`
	Memory   []trend `json:"memory"`
	// Work counts the background work of each follower on each node.
	Work map[string][]float64 `json:"work"`
}

// trend compares the end of a series with an earlier part.
type trend struct {
	Name  string  `json:"name"`
	Unit  string  `json:"unit"`
	From  float64 `json:"from"`
	To    float64 `json:"to"`
	Grows bool    `json:"grows"`
	// NoWork marks the lag of a follower that did nothing during the run, and so has not shown that it keeps up.
	NoWork bool `json:"no_work,omitempty"`
}

func (t trend) verdict() string {
	switch {
	case t.Grows:
		return "GROWS"
	case t.NoWork:
		return "no work"
	}
	return "steady"
}

// String formats the verdict and its figures.
func (t trend) String() string {
	return fmt.Sprintf("%s: %.1f, then %.1f %s", t.verdict(), t.From, t.To, t.Unit)
}

// newCourse judges a run's samples, of which the first is from the start of the measured window.
func newCourse(cfg Config, samples []sample) *course {
	c := &course{Work: map[string][]float64{}}
	if len(samples) == 0 {
		return c
	}

	base, last := &samples[0], &samples[len(samples)-1]
	for name, nodes := range last.work {
		for i, total := range nodes {
			c.Work[name] = append(c.Work[name], total-base.work[name][i])
		}
	}

	c.Samples = samples[1:]
	if len(c.Samples) >= minSamples {
		c.judge(cfg)
	}

	return c
}

func (c *course) judge(cfg Config) {
	first, _, last := c.thirds(func(s *sample) float64 { return 1000 * s.Latency.P99 })
	if first > 0 && last > 0 { // a third in which little was served has no latency to compare
		c.Latency = []trend{{Name: "p99", Unit: "ms", From: first, To: last, Grows: last > latencyFactor*first+latencySlack}}
	}

	nodes := len(c.Samples[0].Memory)
	if nodes == 0 {
		return
	}

	for _, f := range followers {
		first, _, last := c.thirds(func(s *sample) float64 { return s.Lag[f.name] })
		grows := last > first+f.slack(cfg)
		work, _ := sharesOf(c.Work[f.name])
		c.Backlogs = append(c.Backlogs, trend{Name: f.name + " lag", Unit: "s", From: first, To: last, Grows: grows, NoWork: work == 0})
	}

	// Caches fill at first, so memory is compared with the middle of the run.
	for i := range nodes {
		_, middle, last := c.thirds(func(s *sample) float64 { return s.Memory[i] })
		grows := last > memoryFactor*middle+memorySlack
		c.Memory = append(c.Memory, trend{Name: fmt.Sprint("memory of node ", i+1), Unit: "MiB", From: middle, To: last, Grows: grows})
	}
}

// slack returns the seconds by which the lag of a follower that keeps up may rise.
func (f follower) slack(cfg Config) float64 {
	period := f.period
	if f.name == "reconcile" {
		period = cmp.Or(cfg.Reconcile, period)
	}
	return period.Seconds() + lagSlack
}

// thirds returns the median of a value in each third of the run.
func (c *course) thirds(value func(*sample) float64) (first, middle, last float64) {
	var v []float64
	for i := range c.Samples {
		v = append(v, value(&c.Samples[i]))
	}

	n := len(v) / 3

	return median(v[:n]), median(v[n : len(v)-n]), median(v[len(v)-n:])
}

// growing lists the names of the trends that grow, or returns "".
func growing(trends []trend) string {
	var names []string
	for _, t := range trends {
		if t.Grows {
			names = append(names, t.Name)
		}
	}
	return strings.Join(names, ", ")
}

// rows formats the trends and the division of work for a table.
func (c *course) rows() (rows []tableRow) {
	if c == nil {
		return nil
	}

	trends := slices.Concat(c.Latency, c.Backlogs, c.Memory)
	for _, t := range trends {
		rows = append(rows, tableRow{t.Name, t.String()})
	}

	rows = append(rows, tableRow{"what grows", c.verdict(trends)})

	return append(rows, c.workRows()...)
}

func (c *course) verdict(trends []trend) string {
	switch {
	case len(c.Samples) < minSamples:
		return fmt.Sprintf("unknown: the run had fewer than %d intervals", minSamples)
	case len(c.Latency) == 0:
		return cmp.Or(growing(trends), "unknown: little was served in the first or last third")
	}
	return cmp.Or(growing(trends), "nothing")
}

func (c *course) workRows() (rows []tableRow) {
	if len(c.Work) == 0 {
		return nil
	}

	// Followers count different things, so each weighs the same in the total.
	all := make([]float64, len(c.Work[followers[0].name]))
	for _, f := range followers {
		rows = append(rows, tableRow{f.name + " work", formatWork(c.Work[f.name], f.unit)})

		_, shares := sharesOf(c.Work[f.name])
		for i, share := range shares {
			all[i] += share
		}
	}

	if _, shares := sharesOf(all); len(shares) > 1 {
		rows = append(rows, tableRow{"all background work", formatShares(shares)})
	}
	return rows
}

// sharesOf returns the sum of the nodes' counts and, unless that is 0, each node's share of it.
func sharesOf(nodes []float64) (sum float64, shares []float64) {
	for _, n := range nodes {
		sum += n
	}
	if sum == 0 {
		return 0, nil
	}

	for _, n := range nodes {
		shares = append(shares, n/sum)
	}
	return sum, shares
}

func formatWork(nodes []float64, unit string) string {
	sum, shares := sharesOf(nodes)
	text := fmt.Sprintf("%.0f %s", sum, unit)
	if len(shares) > 1 {
		text += "; " + formatShares(shares)
	}
	return text
}

func formatShares(shares []float64) string {
	var texts []string
	for _, share := range shares {
		texts = append(texts, fmt.Sprintf("%.0f %%", 100*share))
	}
	return "by node: " + strings.Join(texts, ", ")
}

// background summarizes in one line whether the nodes' scanners kept up. It returns "" if that is unknown.
func (c *course) background() string {
	if c == nil || len(c.Backlogs) == 0 {
		return ""
	}

	return fmt.Sprintf("growing backlogs: %s; reconciled %s", cmp.Or(growing(c.Backlogs), "none"), formatWork(c.Work["reconcile"], "orders"))
}
