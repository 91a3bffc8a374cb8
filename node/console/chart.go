package console

import (
	"fmt"
	"html/template"
	"strings"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"

	"github.com/coffer-ledger/coffer/ledger/money"
)

// Charts are SVG images, styled by the stylesheet. Amounts are converted to floating point only for drawing.

// netSpent returns the committed amount less refunds.
func netSpent(b *cofferv1.Balances) int64 { return b.GetCommittedMinor() - b.GetReversedMinor() }

// consumed returns the amount spent or held at p.
func consumed(p *cofferv1.SpendingPoint) int64 {
	return p.GetBalances().GetFundedMinor() - p.GetBalances().GetAvailableMinor()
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
	return template.HTML(b.String()) // numbers, times and an escaped title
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

// dailyBars draws the amount of each day from first to last, which are dates such as 2026-04-15.
func dailyBars(title, currency, first, last string, byDay map[string]int64) template.HTML {
	const minSlots, labels, labelRadius, barShare = 14, 5, 32, 0.76

	var days []string
	peak := int64(1)
	for day := first; day <= last; day = addDays(day, 1) {
		days = append(days, day)
		peak = max(peak, byDay[day])
	}

	step := gridStep(peak)
	a := axis{top: (peak + step - 1) / step * step}

	var b strings.Builder
	fmt.Fprintf(&b, `<svg class="chart" viewBox="0 0 %g %g" role="img" aria-label="%s">`, chartWidth, chartHeight, template.HTMLEscapeString(title))
	a.drawGrid(&b, step, currency)

	// A few days keep the width of an ordinary bar.
	slots := max(len(days), minSlots)
	width, every := (chartWidth-chartLeft)/float64(slots), (slots+labels-1)/labels
	for i, day := range days {
		left, top := chartLeft+width*float64(i), a.y(byDay[day])
		if byDay[day] > 0 {
			top = min(top, chartBottom-1)
			fmt.Fprintf(&b, `<rect class="bar-spent" x="%.1f" y="%.1f" width="%.1f" height="%.1f"><title>%s: %s</title></rect>`,
				left+width*(1-barShare)/2, top, width*barShare, chartBottom-top,
				dayLabel(day), template.HTMLEscapeString(money.Text(byDay[day], currency)))
		}

		if middle := left + width/2; i%every == 0 && middle+labelRadius <= chartWidth {
			fmt.Fprintf(&b, `<text x="%.1f" y="%g" text-anchor="middle">%s</text>`, middle, chartHeight-4, dayLabel(day))
		}
	}
	b.WriteString("</svg>")
	return template.HTML(b.String()) // numbers, dates and escaped text
}

// dayLabel formats a date such as 2026-04-15 as "15 Apr".
func dayLabel(date string) string { return parseDay(date).Format("2 Jan") }

func addDays(date string, n int) string {
	return parseDay(date).AddDate(0, 0, n).Format(time.DateOnly)
}

func parseDay(date string) time.Time {
	day, _ := time.Parse(time.DateOnly, date) // the server has formatted it
	return day
}

// usageBar draws a budget's funds as a stacked bar: spent, held and available.
func usageBar(b *cofferv1.Balances) template.HTML {
	funded := max(1, float64(b.GetFundedMinor()))
	spentPct := min(100, 100*float64(netSpent(b))/funded)
	heldPct := min(100-spentPct, 100*float64(b.GetReservedMinor())/funded)
	return template.HTML(fmt.Sprintf(`<svg class="parts" viewBox="0 0 100 6" preserveAspectRatio="none" role="img" aria-label="%.0f %% spent, %.0f %% held">`+ // numbers
		`<rect class="bar-total" width="100" height="6"/><rect class="bar-spent" width="%.1f" height="6"/><rect class="bar-held" x="%.1f" width="%.1f" height="6"/></svg>`,
		spentPct, heldPct, spentPct, spentPct, heldPct))
}
