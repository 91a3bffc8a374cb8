package bench

import (
	"fmt"
	"html/template"
	"math"
	"strconv"
	"strings"
)

// Plots are inline SVG, so that a report works offline. Sizes are in SVG units and keep the text legible on a phone.
const (
	plotWidth, plotHeight = 400, 200
	plotText              = 10
	// Edges of the data area. Labels lie outside it.
	plotLeft, plotRight, plotTop, plotBottom = 72, 380, 8, 164

	plotBlue, plotRed, plotInk, plotGrey = "#1f5fa8", "#b03030", "#444444", "#d8d8d8"
)

type (
	xy       struct{ x, y float64 }
	axisTick struct {
		at    float64
		label string
	}
	legendEntry struct{ Name, Color string }
)

// axis maps the value range [low, high] onto an edge of a plot.
type axis struct {
	title     string
	low, high float64
	log       bool
	ticks     []axisTick
}

// position returns the coordinate of v on an edge that spans the coordinates [from, to].
func (a *axis) position(v, from, to float64) float64 {
	fraction := (v - a.low) / (a.high - a.low)
	if a.log {
		fraction = math.Log(v/a.low) / math.Log(a.high/a.low)
	}
	return from + fraction*(to-from)
}

// linearAxis returns an axis that covers [0, high], extended to the next tick.
func linearAxis(title string, high float64) axis {
	if high <= 0 {
		high = 1
	}
	a, step := axis{title: title}, roundUp(high/6)
	for i := range int(math.Ceil(high/step)) + 1 {
		a.high = float64(i) * step
		a.ticks = append(a.ticks, numberTick(a.high))
	}
	return a
}

// logAxis returns a logarithmic axis that covers [low, high]. Both bounds must be positive.
func logAxis(title string, low, high float64) axis {
	a := axis{title: title, low: roundUp(low / 2.5), log: true}
	for v := a.low; v <= 2.5*high; v = roundUp(1.5 * v) {
		a.high, a.ticks = v, append(a.ticks, numberTick(v))
	}
	return a
}

// roundUp rounds v > 0 up to 1, 2 or 5 times a power of ten.
func roundUp(v float64) float64 {
	power := math.Pow(10, math.Floor(math.Log10(v)))
	for _, step := range []float64{1, 2, 5} {
		if step*power >= v {
			return step * power
		}
	}
	return 10 * power
}

func numberTick(v float64) axisTick {
	if v < 1000 {
		return axisTick{v, strconv.FormatFloat(v, 'g', 3, 64)}
	}
	return axisTick{v, formatThousands(v)}
}

// figure is a plot and its legend. The legend goes above the plot, where no curve can cross it.
type figure struct {
	Keys []legendEntry // the legend, with one entry per curve
	x, y axis
	body strings.Builder
}

// newFigure returns a figure with a grid and labeled axes. It has no title because the page has a heading.
func newFigure(x, y axis) *figure {
	f := &figure{x: x, y: y}
	for _, t := range x.ticks {
		if t.at <= x.high {
			at := f.place(xy{t.at, y.low}).x
			f.path(plotGrey, 0.5, xy{at, plotTop}, xy{at, plotBottom})
			f.text(xy{at, plotBottom + 1.4*plotText}, "middle", "", t.label)
		}
	}
	for _, t := range y.ticks {
		at := f.place(xy{x.low, t.at}).y
		f.path(plotGrey, 0.5, xy{plotLeft, at}, xy{plotRight, at})
		f.text(xy{plotLeft - 0.5*plotText, at + 0.35*plotText}, "end", "", t.label)
	}
	f.path(plotInk, 0.5, xy{plotLeft, plotBottom}, xy{plotRight, plotBottom})
	f.text(xy{(plotLeft + plotRight) / 2, plotBottom + 3*plotText}, "middle", "", x.title)
	f.text(xy{-(plotTop + plotBottom) / 2, plotText}, "middle", ` transform="rotate(-90)"`, y.title)
	return f
}

// place converts a data point to SVG coordinates.
func (f *figure) place(p xy) xy {
	return xy{f.x.position(p.x, plotLeft, plotRight), f.y.position(p.y, plotBottom, plotTop)}
}

func (f *figure) text(at xy, anchor, attributes, s string) {
	fmt.Fprintf(&f.body, "<text x=\"%.1f\" y=\"%.1f\" text-anchor=%q%s>%s</text>\n", at.x, at.y, anchor, attributes, template.HTMLEscapeString(s))
}

func (f *figure) path(color string, width float64, points ...xy) {
	steps := make([]string, len(points))
	for i, p := range points {
		steps[i] = fmt.Sprintf("%.1f,%.1f", p.x, p.y)
	}
	fmt.Fprintf(&f.body, "<path d=\"M%s\" fill=\"none\" stroke=%q stroke-width=\"%g\"/>\n", strings.Join(steps, "L"), color, width)
}

// curve adds a line through the data points, unless there are none.
func (f *figure) curve(name, color string, points ...xy) {
	if len(points) == 0 {
		return
	}
	placed := make([]xy, len(points))
	for i, p := range points {
		placed[i] = f.place(p)
	}
	f.path(color, 1.5, placed...)
	f.Keys = append(f.Keys, legendEntry{name, color})
}

// dots marks data points.
func (f *figure) dots(color string, points ...xy) {
	for _, p := range points {
		at := f.place(p)
		fmt.Fprintf(&f.body, "<circle cx=\"%.1f\" cy=\"%.1f\" r=\"2.5\" fill=%q/>\n", at.x, at.y, color)
	}
}

// SVG returns the plot as an SVG element.
func (f *figure) SVG() template.HTML {
	const element = `<svg role="img" aria-label="%s by %s" viewBox="0 0 %d %d" font-size="%d" fill="%s">` + "\n%s</svg>"
	return template.HTML(fmt.Sprintf(element, f.y.title, f.x.title, plotWidth, plotHeight, plotText, plotInk, &f.body))
}

// throughputPlot plots commands per second over time and marks the end of the warm-up.
func throughputPlot(r *Result) *figure {
	var accepted, failed []xy
	peak, peakFailed, end := 0.0, 0.0, r.Config.Warmup.Seconds()
	for i, pt := range r.Timeline {
		accepted = append(accepted, xy{pt.At, float64(pt.Commands) / r.IntervalSeconds})
		failed = append(failed, xy{pt.At, float64(pt.Refused+pt.Failed) / r.IntervalSeconds})
		peak, peakFailed, end = max(peak, accepted[i].y), max(peakFailed, failed[i].y), max(end, pt.At)
	}
	timeAxis := linearAxis("seconds", end)
	if end > 0 {
		timeAxis.high = end
	}
	f := newFigure(timeAxis, linearAxis("commands/s", max(peak, peakFailed)))
	f.curve("accepted", plotBlue, accepted...)
	if peakFailed > 0 {
		f.curve("refused or failed", plotRed, failed...)
	}
	if w := r.Config.Warmup.Seconds(); w > 0 {
		f.curve("end of warm-up", plotInk, xy{w, 0}, xy{w, f.y.high})
	}
	return f
}

// latencyPlot plots latency by percentile from the median up. The x axis is logarithmic: 90, 99, 99.9, 99.99.
func latencyPlot(r *Result) *figure {
	x := axis{title: "percentile", low: math.Log10(2), high: 4}
	x.ticks = []axisTick{{x.low, "50"}, {1, "90"}, {2, "99"}, {3, "99.9"}, {4, "99.99"}}
	points := make([]xy, 101)
	for i := range points {
		nines := x.low + (x.high-x.low)*float64(i)/100
		us := r.hist.ValueAtQuantile(100 * (1 - math.Pow(10, -nines)))
		points[i] = xy{nines, float64(max(us, 1)) / 1000}
	}
	f := newFigure(x, logAxis("milliseconds", points[0].y, points[100].y))
	f.curve("whole tasks", plotBlue, points...)
	return f
}

// batchPlot plots the distribution of batch sizes. It returns nil if the target reports none.
func batchPlot(r *Result) *figure {
	if r.Batches == nil {
		return nil
	}
	x := axis{title: "batch size (upper bound)", low: -0.5, high: float64(len(r.Batches.Sizes)) - 0.5}
	maxCount := 0.0
	for i, s := range r.Batches.Sizes {
		x.ticks = append(x.ticks, axisTick{float64(i), strconv.Itoa(s.UpTo)})
		maxCount = max(maxCount, float64(s.Count))
	}
	f := newFigure(x, linearAxis("batches", maxCount))
	for i, s := range r.Batches.Sizes { // draw each bar as a wide line
		f.path(plotBlue, 20, f.place(xy{float64(i), 0}), f.place(xy{float64(i), float64(s.Count)}))
	}
	return f
}

// rampPlot plots the p99 of each step of a ramp by its rate. It returns nil if the run was no ramp.
func rampPlot(r *Result) *figure {
	if r.Ramp == nil {
		return nil
	}

	limit := 1000 * r.Config.Ramp.Seconds()
	low, high := limit, limit
	var points []xy
	for _, s := range r.Ramp.Steps {
		if s.P99 > 0 { // a step that served nothing has no latency
			points = append(points, xy{s.Rate, 1000 * s.P99})
			low, high = min(low, 1000*s.P99), max(high, 1000*s.P99)
		}
	}

	capacity := r.Ramp.Capacity
	highestRate := r.Ramp.Steps[len(r.Ramp.Steps)-1].Rate
	f := newFigure(linearAxis("offered tasks/s", highestRate), logAxis("milliseconds", low, high))
	f.curve("p99 of served tasks", plotBlue, points...)
	f.curve("limit", plotRed, xy{0, limit}, xy{f.x.high, limit})
	if capacity > 0 {
		f.curve("capacity", plotInk, xy{capacity, f.y.low}, xy{capacity, f.y.high})
	}

	f.dots(plotBlue, points...)

	return f
}
