package ledger

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A change of a plan's cycle leaves a stub between the end of the current period and the next boundary of the new cycle.
// Every period grants the full amount, so a stub that counted as one would grant a period twice.

// stubsPerPeriod says that a stub of less than a tenth of a period joins the next period.
const stubsPerPeriod = 10

// nextWindow returns the period of the cycle for which the plan grants at Next. After a stub, it starts later than Next.
func (p *Plan) nextWindow() (start, end time.Time) {
	if !p.NextEnd.IsZero() {
		return p.Cycle.Window(p.NextEnd.Add(-time.Nanosecond))
	}

	start, end = p.Cycle.Window(p.Next)
	running := p.Current.Seq != 0
	if running && end.Sub(p.Next) < end.Sub(start)/stubsPerPeriod {
		return p.Cycle.Window(end)
	}
	return start, end
}

// Renews reports whether the plan grants credits at Next.
func (p *Plan) Renews() bool {
	if !p.Recurring() || p.Ends.IsZero() {
		return true
	}

	start, _ := p.nextWindow()
	return Later(start, p.Next).Before(p.Ends)
}

// ShortPeriodEnd returns the end of the plan's next period if that lacks a tenth of a whole period or more, or else zero.
func (p *Plan) ShortPeriodEnd() time.Time {
	if !p.Recurring() || !p.Renews() {
		return time.Time{}
	}

	start, end := p.nextWindow()
	if p.Next.Sub(start) < end.Sub(start)/stubsPerPeriod {
		return time.Time{}
	}
	return end
}

// advance starts the plan's next period, and returns the name of its grant. renewals counts those of the transaction.
func (p *Plan) advance(now time.Time, renewals int) string {
	if renewals > maxCatchUp {
		p.Next, p.NextEnd = now, time.Time{}
	}

	begins := p.Next
	start, end := p.nextWindow()
	p.Next, p.NextEnd = end, time.Time{}
	return p.Name + "/" + Later(begins, start).In(location(p.Cycle.Zone)).Format(time.DateOnly)
}

// keepPeriods lets a running plan go on with its periods where new terms have not really changed them. before is the plan
// with its old terms.
func (p *Plan) keepPeriods(before *Plan) {
	p.NextEnd = time.Time{}
	if p.Current.Seq == 0 || p.Cycle.Per != before.Cycle.Per {
		return
	}

	// An immediate change replaces the rest of the current period, however short that is.
	if !p.Next.Equal(before.Next) {
		if _, end := p.Cycle.Window(p.Next); end.Equal(before.Next) {
			p.NextEnd = end
		}
		return
	}

	// In another time zone, each period keeps its number and only its boundaries move.
	sameAnchor := p.Cycle.Anchor.Equal(before.Cycle.Anchor) || p.Cycle.localAnchor() == before.Cycle.localAnchor()
	if !sameAnchor {
		return
	}

	_, formerEnd := before.nextWindow()
	end := p.Cycle.Start(before.Cycle.Index(formerEnd))
	if _, usual := p.nextWindow(); end.After(usual) {
		p.NextEnd = end
	}
}

// localAnchor returns the date and time of day that the cycle's clocks show at its anchor.
func (c Cycle) localAnchor() string {
	return c.Anchor.In(location(c.Zone)).Format(time.DateTime + ".000")
}

// ownName returns the name for a period's grant that sorts after those of the plan's earlier grants, so that no two share
// one: the name with its date, or else the latest name with a number, such as "pro/2026-03-03.2".
func (p *Plan) ownName(dated string, taken []string) string {
	type numbered struct {
		date   string
		number int
	}

	prefix := p.Name + "/"
	names := []numbered{{strings.TrimPrefix(dated, prefix), 0}}
	for _, name := range taken {
		rest, ofPlan := strings.CutPrefix(name, prefix)
		date, suffix, _ := strings.Cut(rest, ".")
		number, err := strconv.Atoi(cmp.Or(suffix, "1"))

		// Another grant's key may look like a later period. Only the plan's own last name makes it skip a date.
		if ofPlan && err == nil && (date == names[0].date || name == p.Current.Key) {
			names = append(names, numbered{date, number})
		}
	}

	last := slices.MaxFunc(names, func(a, b numbered) int {
		return cmp.Or(cmp.Compare(a.date, b.date), cmp.Compare(a.number, b.number))
	})
	if last.number == 0 {
		return dated
	}
	return prefix + last.date + "." + strconv.Itoa(last.number+1)
}
