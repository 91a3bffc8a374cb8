package bench

import (
	"bytes"
	"fmt"
	"html/template"
	"image/color"
	"math"
	"strconv"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"
)

// Plots are inline SVG, so that a report works offline. They are sized to stay legible on a phone.
const (
	plotWidth  = 14 * vg.Centimeter
	plotHeight = 7 * vg.Centimeter
	plotText   = 10 // points
	// plotMargin leaves room for a viewer's font that is wider than the layout font.
	plotMargin = 6 // points
)

var (
	plotBlue = color.RGBA{R: 0x1f, G: 0x5f, B: 0xa8, A: 0xff}
	plotRed  = color.RGBA{R: 0xb0, G: 0x30, B: 0x30, A: 0xff}
	plotInk  = color.RGBA{R: 0x44, G: 0x44, B: 0x44, A: 0xff}
	plotGrey = color.RGBA{R: 0xd8, G: 0xd8, B: 0xd8, A: 0xff}
)

// figure is a plot and its legend. The legend goes above the plot, where no curve can cross it.
type figure struct {
	Keys []curveKey
	SVG  template.HTML
	plot *plot.Plot
}

type curveKey struct{ Name, Color string }

// newFigure returns a figure with axis labels. It has no title because the page has a heading.
func newFigure(x, y string) *figure {
	p := plot.New()
	p.X.Label.Text, p.Y.Label.Text = x, y
	for _, a := range []*plot.Axis{&p.X, &p.Y} {
		a.Label.TextStyle.Font.Variant, a.Tick.Label.Font.Variant = "Sans", "Sans"
		a.Label.TextStyle.Font.Size, a.Tick.Label.Font.Size = plotText, plotText
		a.Label.TextStyle.Color, a.Tick.Label.Color = plotInk, plotInk
		a.Label.Padding = plotText / 2
		a.LineStyle.Color, a.Tick.LineStyle.Color = plotInk, plotInk
	}
	p.Y.LineStyle.Width, p.Y.Tick.Length = 0, 0 // the grid replaces the axis line
	grid := plotter.NewGrid()
	grid.Horizontal.Color, grid.Vertical.Color = plotGrey, plotGrey
	p.Add(grid)
	return &figure{plot: p}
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

// fromZero sets an axis from 0 to the first tick that is not below high.
func fromZero(a *plot.Axis, high float64) {
	step := 1.0
	if high > 0 {
		step = roundUp(high / 6)
	}
	ticks := plot.ConstantTicks{{Label: "0"}}
	for v := step; v < high+step; v += step {
		ticks = append(ticks, plot.Tick{Value: v, Label: axisNumber(v)})
	}
	a.Tick.Marker, a.Min, a.Max = ticks, 0, ticks[len(ticks)-1].Value
}

// logarithmic sets a logarithmic axis that covers low to high. low must be positive.
func logarithmic(a *plot.Axis, low, high float64) {
	var ticks plot.ConstantTicks
	for v := roundUp(low / 2.5); v <= 2.5*high; v = roundUp(1.5 * v) {
		ticks = append(ticks, plot.Tick{Value: v, Label: axisNumber(v)})
	}
	a.Scale, a.Tick.Marker, a.Min, a.Max = plot.LogScale{}, ticks, ticks[0].Value, ticks[len(ticks)-1].Value
}

// axisNumber formats an axis label.
func axisNumber(v float64) string {
	if v < 1000 {
		return strconv.FormatFloat(v, 'g', 3, 64)
	}
	return formatThousands(v)
}

// draw renders the plot as inline SVG, without the XML prolog.
func (f *figure) draw() (*figure, error) {
	c := vgsvg.New(plotWidth, plotHeight)
	f.plot.Draw(draw.Crop(draw.New(c), plotMargin, -plotMargin, plotMargin, -plotMargin))
	var b bytes.Buffer
	if _, err := c.WriteTo(&b); err != nil {
		return nil, fmt.Errorf("draw plot: %w", err)
	}
	at := bytes.Index(b.Bytes(), []byte("<svg"))
	if at < 0 {
		return nil, fmt.Errorf("draw plot: the output is not SVG")
	}
	f.SVG = template.HTML(b.Bytes()[at:]) //nolint:gosec // our own drawing
	return f, nil
}

// line adds a curve, unless it has no points.
func (f *figure) line(pts plotter.XYs, c color.RGBA, name string) error {
	if len(pts) == 0 {
		return nil
	}
	l, err := plotter.NewLine(pts)
	if err != nil {
		return fmt.Errorf("draw %s: %w", name, err)
	}
	l.Color, l.Width = c, vg.Points(1.5)
	f.plot.Add(l)
	f.Keys = append(f.Keys, curveKey{name, fmt.Sprintf("#%02x%02x%02x", c.R, c.G, c.B)})
	return nil
}

// throughputPlot plots commands per second over time and marks the end of the warm-up.
func throughputPlot(r *Result) (*figure, error) {
	f := newFigure("seconds", "commands/s")
	var ok, bad plotter.XYs
	anyBad, peak, end := false, 0.0, 0.0
	for _, pt := range r.Timeline {
		ok = append(ok, plotter.XY{X: pt.At, Y: float64(pt.Commands) / r.IntervalSeconds})
		bad = append(bad, plotter.XY{X: pt.At, Y: float64(pt.Refused+pt.Failed) / r.IntervalSeconds})
		anyBad = anyBad || pt.Refused+pt.Failed > 0
		peak, end = max(peak, ok[len(ok)-1].Y, bad[len(bad)-1].Y), pt.At
	}
	fromZero(&f.plot.Y, peak)
	if err := f.line(ok, plotBlue, "accepted"); err != nil {
		return nil, err
	}
	if anyBad {
		if err := f.line(bad, plotRed, "refused or failed"); err != nil {
			return nil, err
		}
	}
	if w := r.Config.Warmup.Seconds(); w > 0 {
		if err := f.line(plotter.XYs{{X: w}, {X: w, Y: f.plot.Y.Max}}, plotInk, "counted from here"); err != nil {
			return nil, err
		}
	}
	fromZero(&f.plot.X, end)
	f.plot.X.Max = end
	return f.draw()
}

// latencyPlot plots latency by percentile from the median up, with one more nine per unit.
func latencyPlot(r *Result) (*figure, error) {
	f := newFigure("percentile", "milliseconds")
	var ticks plot.ConstantTicks
	for _, name := range []string{"50", "90", "99", "99.9", "99.99"} {
		q, err := strconv.ParseFloat(name, 64)
		if err != nil {
			return nil, fmt.Errorf("draw latency: %w", err)
		}
		ticks = append(ticks, plot.Tick{Value: -math.Log10(1 - q/100), Label: name})
	}
	first, last := ticks[0].Value, ticks[len(ticks)-1].Value
	var pts plotter.XYs
	for i := range 101 {
		nines := first + (last-first)*float64(i)/100
		us := r.hist.ValueAtQuantile(100 * (1 - math.Pow(10, -nines)))
		pts = append(pts, plotter.XY{X: nines, Y: float64(max(us, 1)) / 1000})
	}
	if err := f.line(pts, plotBlue, "whole tasks"); err != nil {
		return nil, err
	}
	logarithmic(&f.plot.Y, pts[0].Y, pts[len(pts)-1].Y)
	f.plot.X.Tick.Marker = ticks
	return f.draw()
}

// batchPlot plots the distribution of batch sizes. It returns nil if the target reports none.
func batchPlot(r *Result) (*figure, error) {
	if r.Batches == nil {
		return nil, nil //nolint:nilnil // there is no such plot
	}
	f := newFigure("commands in a batch, up to", "batches")
	var values plotter.Values
	var names []string
	maxCount := 0.0
	for _, s := range r.Batches.Sizes {
		values = append(values, float64(s.Count))
		names = append(names, strconv.Itoa(s.UpTo))
		maxCount = max(maxCount, float64(s.Count))
	}
	bars, err := plotter.NewBarChart(values, vg.Points(20))
	if err != nil {
		return nil, fmt.Errorf("draw batches: %w", err)
	}
	bars.Color, bars.LineStyle.Width = plotBlue, 0
	f.plot.Add(bars)
	f.plot.NominalX(names...)
	fromZero(&f.plot.Y, maxCount)
	return f.draw()
}
