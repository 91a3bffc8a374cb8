package lots

import (
	"slices"
	"time"
)

const (
	// EndPrecision is that of an [Ending]. The days of every time zone begin on a quarter of an hour.
	EndPrecision = 15 * time.Minute
	// MaxEndings bounds those of one block. A wallet has more only if nothing has expired for 32 hours.
	MaxEndings = 128
)

// Ending is breakage with the time at which its credits ended, rounded up to EndPrecision.
type Ending struct {
	At    time.Time
	Money int64
}

// Endings has one element for each time.
type Endings []Ending

// Add adds an ending.
func (all *Endings) Add(e Ending) {
	i := slices.IndexFunc(*all, func(other Ending) bool { return other.At.Equal(e.At) })
	switch {
	case i >= 0:
		(*all)[i].Money += e.Money
	case e.Money != 0 && len(*all) < MaxEndings:
		*all = append(*all, e)
	}
}

// lapsed is credits that were unspent at the end of their lot, or of one of its periods.
type lapsed struct {
	at      time.Time
	credits int64
}

// lapse is rule 13: it writes credits off, and notes when they ended. A period that is cut short ends now.
func (t *Tx) lapse(l *Lot, credits int64) {
	t.writeOff(l, credits)
	if credits == 0 || !passed(l.Expires, t.now) {
		return
	}

	if t.lapses == nil {
		t.lapses = map[*Lot][]lapsed{}
	}
	at := l.Expires.Add(EndPrecision - 1).Truncate(EndPrecision)
	t.lapses[l] = append(t.lapses[l], lapsed{at, credits})
}

// dateBreakage divides the money for which a lot's credits were written off among the times at which they ended.
func (t *Tx) dateBreakage(l *Lot, before standing, money, credits int64) {
	// A plan of 20.00 catches up in March, so its February is both sold and written off then. February's close has not
	// deferred those 20.00, and must not release them.
	wasDeferred := before.own > 0 || slices.Contains(t.soldAhead, l)
	if !wasDeferred {
		return
	}

	for _, part := range t.lapses[l] {
		share := Prorate(money, part.credits, credits)
		t.ended.Add(Ending{part.at, share})

		money -= share
		credits -= part.credits
	}
}
