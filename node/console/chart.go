package console

import (
	"fmt"
	"html/template"
	"math"
	"strings"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"

	"github.com/coffer-ledger/coffer/ledger/money"
)

// Charts are SVG images, styled by the stylesheet. Amounts are converted to floating point only for drawing and
// rate estimates.

// spent returns the amount spent at p, net of refunds.
func spent(p *cofferv1.SpendingPoint) int64 { return netSpent(p.GetBalances()) }

// netSpent returns the committed amount less refunds.
func netSpent(b *cofferv1.Balances) int64 { return b.GetCommittedMinor() - b.GetReversedMinor() }

// consumed returns the amount spent or held at p.
func consumed(p *cofferv1.SpendingPoint) int64 {
	return p.GetBalances().GetFundedMinor() - p.GetBalances().GetAvailableMinor()
}

// rateWindow is the period over which a growth rate is measured.
const rateWindow = 10 * time.Minute

// growthRate is the growth of an amount over a time span.
type growthRate struct {
	growth int64
	span   time.Duration
}

// recentGrowth returns how much an amount grew during the last rateWindow that points cover. amountAt returns the
// amount at a point. Time before the budget was created does not count.
func recentGrowth(amountAt func(*cofferv1.SpendingPoint) int64, points []*cofferv1.SpendingPoint, created time.Time) growthRate {
	if len(points) < 2 {
		return growthRate{}
	}
	last := points[len(points)-1]
	to := last.GetTime().AsTime()
	from := last
	for i := len(points) - 2; i >= 0 && from.GetTime().AsTime().After(to.Add(-rateWindow)); i-- {
		from = points[i]
	}
	since := from.GetTime().AsTime()
	if created.After(since) {
		since = created
	}
	return growthRate{max(0, amountAt(last)-amountAt(from)), to.Sub(since)}
}

// perMinute returns the growth per minute. For a span under a minute it returns the total growth.
func (r growthRate) perMinute() int64 {
	return int64(math.Round(float64(r.growth) * float64(time.Minute) / float64(max(r.span, time.Minute))))
}

// timeToExhaust estimates how long the available amount lasts at rate r. ok is false if there is too little data, or if
// the estimate is 400 days or more.
func (r growthRate) timeToExhaust(available int64) (d time.Duration, ok bool) {
	if r.span < time.Minute || r.growth <= 0 || available <= 0 {
		return 0, false
	}
	nanoseconds := float64(r.span) * float64(available) / float64(r.growth)
	return time.Duration(nanoseconds), nanoseconds < float64(400*24*time.Hour)
}

// The size of a chart, and the left, top and bottom edges of its plot area, in SVG units.
const (
	chartWidth  = 680.0
	chartHeight = 190.0
	chartLeft   = 62.0
	chartTop    = 14.0
	chartBottom = 164.0
)

// axis maps times and amounts to chart coordinates.
type axis struct {
	from, end time.Time // times at the left and right edges
	top       int64     // amount at the top of the chart
}

func (a axis) x(at time.Time) float64 {
	return chartLeft + (chartWidth-chartLeft)*float64(at.Sub(a.from))/float64(a.end.Sub(a.from))
}

func (a axis) y(v int64) float64 {
	return chartBottom - (chartBottom-chartTop)*float64(max(0, v))/float64(a.top)
}

// drawGrid draws a labelled line at each multiple of step.
func (a axis) drawGrid(b *strings.Builder, step int64, currency string) {
	for v := int64(0); v <= a.top; v += step {
		fmt.Fprintf(b, `<path class="grid" d="M%g %.1fH%g"/><text x="%g" y="%.1f" text-anchor="end">%s</text>`,
			chartLeft, a.y(v), chartWidth, chartLeft-8, a.y(v)+4, compactAmount(v, currency))
	}
}

// burnDown draws a budget's available funds over time. If forecast is true, it adds a line that reaches zero after the
// duration runsOutIn.
func burnDown(title, currency string, points []*cofferv1.SpendingPoint, runsOutIn time.Duration, forecast bool, zone *time.Location) template.HTML {
	if len(points) < 2 {
		return ""
	}
	from, to := points[0].GetTime().AsTime(), points[len(points)-1].GetTime().AsTime()
	a := axis{from: from, end: to}
	if forecast { // the forecast gets up to a third of the chart
		a.end = to.Add(min(runsOutIn, to.Sub(from)/2))
	}
	peak := int64(1)
	for _, p := range points {
		peak = max(peak, p.GetBalances().GetAvailableMinor())
	}
	step := gridStep(peak)
	a.top = (peak + step - 1) / step * step
	var b, line strings.Builder
	fmt.Fprintf(&b, `<svg class="chart" viewBox="0 0 %g %g" role="img" aria-label="%s">`, chartWidth, chartHeight, template.HTMLEscapeString(title))
	a.drawGrid(&b, step, currency)
	interval, layout := ticks(a.end.Sub(from))
	_, offsetSeconds := from.In(zone).Zone()
	// Round in local time rather than in UTC, so that ticks fall on round local times.
	offset := time.Duration(offsetSeconds) * time.Second
	for at := from.Add(offset).Truncate(interval).Add(interval - offset); at.Before(a.end); at = at.Add(interval) {
		fmt.Fprintf(&b, `<text x="%.1f" y="%g" text-anchor="middle">%s</text>`, min(a.x(at), chartWidth-16), chartHeight-6, at.In(time.FixedZone("", offsetSeconds)).Format(layout))
	}
	for _, p := range points {
		fmt.Fprintf(&line, "%.1f,%.1f ", a.x(p.GetTime().AsTime()), a.y(p.GetBalances().GetAvailableMinor()))
	}
	fmt.Fprintf(&b, `<polygon class="area" points="%g,%g %s%.1f,%g"/><polyline class="line" points="%s"/>`,
		chartLeft, chartBottom, line.String(), a.x(to), chartBottom, strings.TrimSpace(line.String()))
	if forecast {
		availableNow := points[len(points)-1].GetBalances().GetAvailableMinor()
		availableAtEnd := int64(float64(availableNow) * (1 - float64(a.end.Sub(to))/float64(runsOutIn)))
		fmt.Fprintf(&b, `<path class="forecast" d="M%.1f %.1fL%.1f %.1f"/>`, a.x(to), a.y(availableNow), a.x(a.end), a.y(availableAtEnd))
	}
	b.WriteString("</svg>")
	return template.HTML(b.String()) //nolint:gosec // numbers, times and an escaped title
}

// gridStep returns a round step that fits two to five times into peak.
func gridStep(peak int64) int64 {
	unit := int64(1)
	for peak/unit >= 50 {
		unit *= 10
	}
	switch n := peak / unit; {
	case n >= 25:
		return 10 * unit
	case n >= 10:
		return 5 * unit
	case n >= 5:
		return 2 * unit
	}
	return unit
}

// ticks returns the interval and time layout of the labels on a time axis.
func ticks(length time.Duration) (interval time.Duration, layout string) {
	const day = 24 * time.Hour
	for _, interval := range []time.Duration{time.Minute, 5 * time.Minute, 15 * time.Minute, 30 * time.Minute, time.Hour, 3 * time.Hour, 6 * time.Hour} {
		if length <= 6*interval {
			return interval, "15:04"
		}
	}
	return max(day, (length / 6).Truncate(day)), "2 Jan"
}

// compactAmount formats an axis label in major units, such as 50k.
func compactAmount(v int64, currency string) string {
	whole, fraction, _ := strings.Cut(money.Major(v, currency), ".")
	if groups := strings.Split(whole, ","); len(groups) > 1 && len(groups) <= 5 {
		head, next := groups[0], groups[1]
		if len(head) < 3 && next[0] != '0' {
			head += "." + next[:1]
		}
		return head + []string{"k", "M", "bn", "tn"}[len(groups)-2]
	}
	if fraction = strings.TrimRight(fraction, "0"); fraction != "" { // a step of less than one unit
		return whole + "." + fraction
	}
	return whole
}

// bars draws a bar chart with one bar per interval.
func bars(title string, values []int64) template.HTML {
	const height, width, gap = 48.0, 20.0, 3.0
	peak := int64(1)
	for _, v := range values {
		peak = max(peak, v)
	}
	var b strings.Builder
	fmt.Fprintf(&b, `<svg class="bars" viewBox="0 0 %g %g" preserveAspectRatio="none" role="img" aria-label="%s">`,
		width*float64(len(values))-gap, height, template.HTMLEscapeString(title))
	for i, v := range values {
		h := max(1, height*float64(max(0, v))/float64(peak))
		fmt.Fprintf(&b, `<rect x="%g" y="%.1f" width="%g" height="%.1f"/>`, width*float64(i), height-h, width-gap, h)
	}
	b.WriteString("</svg>")
	return template.HTML(b.String()) //nolint:gosec // numbers and an escaped title
}

// usageBar draws a budget's funds as a stacked bar: spent, held and available.
func usageBar(b *cofferv1.Balances) template.HTML {
	funded := max(1, float64(b.GetFundedMinor()))
	spentPct := min(100, 100*float64(netSpent(b))/funded)
	heldPct := min(100-spentPct, 100*float64(b.GetReservedMinor())/funded)
	return template.HTML(fmt.Sprintf(`<svg class="parts" viewBox="0 0 100 6" preserveAspectRatio="none" role="img" aria-label="%.0f %% spent, %.0f %% held">`+ //nolint:gosec // numbers
		`<rect class="bar-total" width="100" height="6"/><rect class="bar-spent" width="%.1f" height="6"/><rect class="bar-held" x="%.1f" width="%.1f" height="6"/></svg>`,
		spentPct, heldPct, spentPct, spentPct, heldPct))
}
