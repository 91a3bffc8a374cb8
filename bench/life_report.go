package bench

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// life is what Config.Archive adds to a result.
type life struct {
	// SecondHalf compares the medians of the third and the last quarter of the load.
	SecondHalf []trend     `json:"second_half,omitempty"`
	Sizes      []*census   `json:"sizes,omitempty"`
	Tables     []tableCost `json:"bytes_per_task"`
	// Archived counts orders at the end, and each benefit of a cart as one.
	Archived float64 `json:"archived_orders"`
	// ArchivedPerSecond counts tasks. It is 0 unless the archive ran after the load.
	ArchivedPerSecond float64 `json:"archived_tasks_per_second,omitempty"`
	ArchivedToServed  float64 `json:"archived_to_served,omitempty"`

	// The store before the load, before anything is archived, and at the end. The last two are nil if unknown.
	empty, young, drained *census
	backlogs              []backlog
}

// tableCost is the bytes that a task adds to a table. A figure that the run has not measured is nil.
type tableCost struct {
	Table      string   `json:"table"`
	Unarchived *float64 `json:"unarchived,omitempty"`
	SecondHalf *float64 `json:"second_half,omitempty"`
	Archived   *float64 `json:"archived,omitempty"`
}

// backlog is a series that must not grow by more than its slack.
type backlog struct {
	name, unit string
	slack      float64
	noWork     bool
	points     []xy
}

func (l *life) summarize(r *Result) {
	if r.Demand.ServedPerSecond > 0 {
		l.ArchivedToServed = l.ArchivedPerSecond / r.Demand.ServedPerSecond
	}
	l.Tables = l.tableCosts(r.Seconds)

	if r.Config.Archive != archiveDuring {
		return
	}

	l.backlogs = backlogsOf(r)
	for _, b := range l.backlogs {
		third, last := b.between(r.Seconds/2, r.Seconds*3/4), b.between(r.Seconds*3/4, 2*r.Seconds)
		if len(third) == 0 || len(last) == 0 {
			continue
		}

		from, to := median(third), median(last)
		l.SecondHalf = append(l.SecondHalf, trend{Name: b.name, Unit: b.unit, From: from, To: to, Grows: to > from+b.slack, NoWork: b.noWork})
	}
}

func (b *backlog) between(from, to float64) (values []float64) {
	for _, p := range b.points {
		if p.x > from && p.x <= to {
			values = append(values, p.y)
		}
	}
	return values
}

func backlogsOf(r *Result) []backlog {
	samples := r.Course.Samples

	ordersPerSecond := r.Demand.ServedPerSecond
	if r.Config.Workload == "shopping" { // two benefits each
		ordersPerSecond *= 2
	}

	lag := backlog{name: "archive lag", unit: "s", slack: archivePeriod.Seconds() + lagSlack}
	orders := backlog{name: "unarchived orders", unit: "orders", slack: lag.slack * ordersPerSecond}
	for i := range samples {
		s := &samples[i]
		orders.points = append(orders.points, xy{s.At, s.Archive.Unarchived})
		if s.Archive.Lag != nil {
			lag.points = append(lag.points, xy{s.At, *s.Archive.Lag})
		}
	}

	all := []backlog{orders, lag}
	for _, f := range followers {
		work, _ := sharesOf(r.Course.Work[f.name])
		b := backlog{name: f.name + " lag", unit: "s", slack: f.slack(r.Config), noWork: work == 0}
		for i := range samples {
			b.points = append(b.points, xy{samples[i].At, samples[i].Lag[f.name]})
		}
		all = append(all, b)
	}
	return all
}

// tableCosts lists the tables to which a task adds half a byte or more, and then the sum of all tables.
func (l *life) tableCosts(seconds float64) (costs []tableCost) {
	var middle, last *census
	if i := slices.IndexFunc(l.Sizes, func(c *census) bool { return c.At >= seconds/2 }); i >= 0 {
		middle, last = l.Sizes[i], l.Sizes[len(l.Sizes)-1]
	}

	tables := map[string]float64{}
	for _, c := range []*census{l.young, last, l.drained} {
		if c != nil {
			maps.Copy(tables, c.Bytes)
		}
	}
	delete(tables, allTables)

	drained := l.drained.atLeast(l.empty)
	matters := func(bytes *float64) bool { return bytes != nil && *bytes >= 0.5 }
	for _, t := range append(slices.Sorted(maps.Keys(tables)), allTables) {
		c := tableCost{t, l.young.perTask(l.empty, t), last.perTask(middle, t), drained.perTask(l.empty, t)}
		if matters(c.Unarchived) || matters(c.SecondHalf) || matters(c.Archived) {
			costs = append(costs, c)
		}
	}
	return costs
}

func (c tableCost) row() tableRow {
	var parts []string
	add := func(bytes *float64, when string) {
		if bytes != nil {
			parts = append(parts, fmt.Sprintf("%.1f %s", *bytes, when))
		}
	}
	add(c.Unarchived, "unarchived")
	add(c.SecondHalf, "in the second half")
	add(c.Archived, "archived")

	return tableRow{"bytes per task: " + c.Table, strings.Join(parts, ", ")}
}

func (l *life) rows() (rows []tableRow) {
	if l == nil {
		return nil
	}

	for _, t := range l.SecondHalf {
		rows = append(rows, tableRow{"second half: " + t.Name, t.String()})
	}
	if len(l.SecondHalf) > 0 {
		rows = append(rows, tableRow{"what grows in the second half", cmp.Or(growing(l.SecondHalf), "nothing")})
	}

	if l.ArchivedPerSecond > 0 {
		rows = append(rows,
			tableRow{"archived tasks/s", fmt.Sprintf("%.0f", l.ArchivedPerSecond)},
			tableRow{"archived ÷ served", fmt.Sprintf("%.2f", l.ArchivedToServed)})
	}

	for _, c := range l.Tables {
		rows = append(rows, c.row())
	}
	return rows
}

// plots returns a plot of the store's size, and one of each backlog.
func (l *life) plots() (figures []*figure) {
	if l == nil || len(l.Sizes) == 0 {
		return nil
	}

	size := backlog{name: "keys and values", unit: "MB"}
	for _, c := range append([]*census{l.empty}, l.Sizes...) {
		size.points = append(size.points, xy{c.At, c.Bytes[allTables] / 1e6})
	}

	for _, b := range append([]backlog{size}, l.backlogs...) {
		if len(b.points) > 0 {
			figures = append(figures, b.plot())
		}
	}
	return figures
}

func (b *backlog) plot() *figure {
	end, high := 0.0, 0.0
	for _, p := range b.points {
		end, high = max(end, p.x), max(high, p.y)
	}

	title := b.name
	if !strings.HasSuffix(title, " "+b.unit) {
		title += ", " + b.unit
	}

	seconds := linearAxis("seconds", end)
	seconds.high = cmp.Or(end, seconds.high)

	f := newFigure(seconds, linearAxis(title, high))
	f.curve(b.name, plotBlue, b.points...)
	return f
}
