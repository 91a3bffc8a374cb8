package ledger

import (
	"slices"
	"time"
)

const (
	// keptPeriods is the number of plan periods that a wallet remembers for refunds.
	keptPeriods = 64
	// MaxPlanPeriods is the number that it remembers while it has a hold. It covers a daily plan for MaxLifetimeLimit.
	MaxPlanPeriods = 400 + maxPlansWithoutLots
	// maxPlansWithoutLots is the number of plans that a wallet could have before it had lots.
	maxPlansWithoutLots = 16
)

// PlanPeriod records what happened to the credits of one period of a plan, so that credits which a hold or refund
// returns later can meet the same fate as if they had never left. Store format 4 wrote it.
//
// A period's grant holds both its own credits and those that rolled over. The latter are older, and count as spent
// first.
type PlanPeriod struct {
	// Seq, Key and Ends identify the period's grant and its expiry.
	Seq  uint64
	Key  string
	Ends time.Time
	// Granted is the amount of the period's own credits.
	Granted int64
	// Next is the Seq of the period that this one rolled over into, or 0. Room is the unused part of the rollover cap.
	Next uint64
	Room int64
	// Voided is when the period's own credits were voided, or zero. Spent is how many of them were held or spent then,
	// and have not returned since. Collected is set if the void recovered those from the wallet's other credits.
	Voided    time.Time
	Spent     int64
	Collected bool
}

// voidExpiry returns the expiry of the credits that the void removed. It precedes the void, so that it differs from
// Ends even if the period is ended in the same millisecond.
func (p *PlanPeriod) voidExpiry() time.Time { return p.Voided.Add(-time.Millisecond) }

// isVoid reports whether g stands for the period's voided credits. p may be nil.
func (p *PlanPeriod) isVoid(g *Grant) bool {
	return p != nil && !p.Voided.IsZero() && g.Expires.Equal(p.voidExpiry())
}

// credits returns an amount of the period's credits, with the priority and kinds of g.
func (p *PlanPeriod) credits(g Grant, amount int64, expires time.Time) Grant {
	g.Seq, g.Key, g.Amount, g.Expires = p.Seq, p.Key, amount, expires
	return g
}

// period returns the period whose grant has the given Seq, or nil. w may be nil.
func (w *WalletState) period(seq uint64) *PlanPeriod {
	if w == nil {
		return nil
	}
	i := slices.IndexFunc(w.Periods, func(p PlanPeriod) bool { return p.Seq == seq })
	if i < 0 {
		return nil
	}
	return &w.Periods[i]
}

// after returns the period that p rolled over into, or nil. It only leads forwards, even in a damaged row.
func (w *WalletState) after(p *PlanPeriod) *PlanPeriod {
	if p.Next <= p.Seq {
		return nil
	}
	return w.period(p.Next)
}

// withOwnPeriods returns the state in a form whose periods may be modified. w may be nil.
func (w *WalletState) withOwnPeriods() *WalletState {
	if w == nil || len(w.Periods) == 0 {
		return w
	}
	own := *w
	own.Periods = slices.Clone(w.Periods)
	return &own
}

// recordPeriod adds the record of a plan's current period, unless the wallet has it or store format 3 has voided the
// period. b must own its state.
func (b *Bucket) recordPeriod(p *Plan) {
	g, amended := p.Current, b.Amendment(p.Current.Seq)
	running := p.Recurring() && g.Seq != 0
	voided := amended != nil && amended.Voided
	if !running || voided || b.Wallet.period(g.Seq) != nil {
		return
	}

	// The bounds matter only if the terms changed during the period, in store format 3.
	granted := min(g.Amount, max(p.Amount, g.Amount-p.Rollover))
	b.forgetPeriods()
	b.Wallet.Periods = append(b.Wallet.Periods, PlanPeriod{Seq: g.Seq, Key: g.Key, Ends: p.Next, Granted: granted})
}

// forgetPeriods makes room for another period by dropping the oldest that have ended. b must own its state.
func (b *Bucket) forgetPeriods() {
	limit := keptPeriods
	if b.Reserved > 0 {
		limit = MaxPlanPeriods
	}
	ended := func(old PlanPeriod) bool {
		return !slices.ContainsFunc(b.Wallet.Plans, func(p Plan) bool { return p.Current.Seq == old.Seq })
	}
	for len(b.Wallet.Periods) >= limit {
		i := slices.IndexFunc(b.Wallet.Periods, ended) // there is one, because the limit exceeds MaxPlans
		if old := b.Wallet.Periods[i]; old.Spent > 0 {
			b.amend(Amendment{Seq: old.Seq, At: old.Voided, Voided: true, Collected: old.Collected})
		}
		b.Wallet.Periods = slices.Delete(b.Wallet.Periods, i, i+1)
	}
}

// route divides credits that return to the grant g among the places where they would be now, had they never left.
// They pass each void and each boundary since. A void takes those that it missed, and a boundary stops those beyond
// its cap, which stay with g. The last recorded period gets the rest. w must be a result of withOwnPeriods.
func (w *WalletState) route(g Grant) (parts []Grant) {
	moving := g.Amount
	for p := w.period(g.Seq); p != nil && moving > 0; p = w.after(p) {
		voided := min(moving, p.Spent)
		p.Spent -= voided
		moving -= voided
		g.Amount -= voided
		if p.Collected {
			parts = append(parts, Grant{Amount: voided}) // the customer has paid for them
		} else if voided > 0 {
			parts = append(parts, p.credits(g, voided, p.voidExpiry()))
		}
		if p.Next == 0 {
			g.Amount -= moving
			return append(parts, g, p.credits(g, moving, p.Ends))
		}
		moving = min(moving, p.Room)
		p.Room -= moving
	}
	return append(parts, g)
}

// lapsesOf returns the grants in which credits that returned to g at the given time may have expired since: g itself,
// and the periods into which it has rolled over. w may be nil.
func (w *WalletState) lapsesOf(g Grant, returnedAt time.Time) (grants []Grant) {
	first := w.period(g.Seq)
	if first == nil || g.Expires.After(first.Ends) { // credits in a grace period do not roll over
		return []Grant{g}
	}
	for p := first; p != nil; p = w.after(p) {
		expires := p.Ends
		if !p.Collected && (p.isVoid(&g) || !returnedAt.After(p.Voided)) {
			expires = p.voidExpiry()
		}
		grants = append(grants, p.credits(g, 0, expires))
	}
	return grants
}
