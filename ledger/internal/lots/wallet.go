package lots

import (
	"slices"
	"time"
)

// Bounds on the work of one transaction. A wallet's history has none.
const (
	// MaxLive is the number of lots with unspent credits at which a wallet is full. A merge rewrites them all.
	MaxLive = 20_000
	// MaxGroups is the number of groups at which a wallet is full.
	MaxGroups = 128
	// MaxPerCharge is the most lots that one charge draws on, and the most that one of its returns remembers.
	MaxPerCharge = 1_500
	// MaxPlain is the number of unspent plain lots beyond which plain credits share one lot. So neither MaxLive nor
	// MaxPerCharge can refuse plain credits.
	MaxPlain = 1_000
	// MaxRollovers is the most periods through which returned credits roll over at once.
	MaxRollovers = 1_000
)

// Wallet is the part of a wallet's lots and debts that is stored with its balances. A [Tx] never modifies one.
type Wallet struct {
	// Clock numbers the wallet's lots and orders its allocations. Every change advances it.
	Clock uint64
	// Lots holds the lots that are spent next, those of current periods, and a few that were spent last.
	Lots []Lot
	// Queue sums up the other lots that have unspent credits.
	Queue []Group
	// HasRows is set once a lot, or a child of one, is outside Lots.
	HasRows bool
	// Debts holds the latest nodes of each level of the tree of debts, the debts themselves first.
	Debts [][]*Debt
	// Expired is the sum of the lots' expired credits, and LastEnd the latest expiry that has passed.
	Expired int64
	LastEnd time.Time

	Books Books
}

// Group sums up the queued lots that a balance need not tell apart.
type Group struct {
	Kinds       []string
	Plain, Free bool
	Count       int
	Unspent     int64
	// No lot of the group is spent before First, is due before Soonest, or expires after Latest. The times are zero if
	// none expires.
	First           Rank
	Soonest, Latest time.Time
}

func (g *Group) matches(l *Lot) bool {
	sameOrigin := g.Plain == l.Plain && g.Free == l.Free
	return sameOrigin && g.Latest.IsZero() == l.Expires.IsZero() && slices.Equal(g.Kinds, l.Kinds)
}

// Summarize adds a lot to its group, and returns the groups and the index of that one.
func Summarize(groups []Group, l *Lot) ([]Group, int) {
	i := slices.IndexFunc(groups, func(g Group) bool { return g.matches(l) })
	if i < 0 {
		i = len(groups)
		groups = append(groups, Group{Kinds: l.Kinds, Plain: l.Plain, Free: l.Free, First: l.rank(), Soonest: l.Expires, Latest: l.Expires})
	}

	g := &groups[i]
	g.Count++
	g.Unspent += l.Unspent
	if l.rank().compare(g.First) < 0 {
		g.First = l.rank()
	}
	if l.due().Before(g.Soonest) {
		g.Soonest = l.due()
	}
	if l.Expires.After(g.Latest) {
		g.Latest = l.Expires
	}
	return groups, i
}

// dequeue takes a lot out of its group. The group's bounds stay true, though they may be wider than necessary.
func (w *Wallet) dequeue(l *Lot) {
	for i := range w.Queue {
		if g := &w.Queue[i]; g.matches(l) {
			g.Count--
			g.Unspent -= l.Unspent
		}
	}
	w.Queue = slices.DeleteFunc(w.Queue, func(g Group) bool { return g.Count == 0 })
}

// Debt returns what the wallet owes.
func (w *Wallet) Debt() (open int64) {
	for _, level := range w.Debts {
		for _, d := range level {
			open += d.Open
		}
	}
	return open
}

// Unspent returns the wallet's credits.
func (w *Wallet) Unspent() (sum int64) {
	for i := range w.Lots {
		sum += w.Lots[i].Unspent
	}
	for i := range w.Queue {
		sum += w.Queue[i].Unspent
	}
	return sum
}

// Full reports whether the wallet exceeds MaxLive or MaxGroups.
func (w *Wallet) Full() bool {
	live := 0
	for i := range w.Lots {
		if w.Lots[i].Unspent > 0 {
			live++
		}
	}
	for i := range w.Queue {
		live += w.Queue[i].Count
	}
	return live > MaxLive || len(w.Queue) > MaxGroups
}

// Overdue reports whether [Tx.Expire] or [Tx.GiveNotices] has something to do.
func (w *Wallet) Overdue(now time.Time) bool {
	for i := range w.Lots {
		if l := &w.Lots[i]; !l.Ended && passed(l.due(), now) {
			return true
		}
	}
	return w.QueueOverdue(now)
}

// QueueOverdue reports whether a queued lot may be due by the given time.
func (w *Wallet) QueueOverdue(now time.Time) bool {
	return slices.ContainsFunc(w.Queue, func(g Group) bool { return passed(g.Soonest, now) })
}

// WithQueue returns a copy of the wallet that holds its queued lots itself, for readers.
func (w *Wallet) WithQueue(queued []Lot) *Wallet {
	whole := *w
	whole.Lots, whole.Queue = slices.Concat(w.Lots, queued), nil
	return &whole
}
