package ledger

import (
	"cmp"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// setPlan creates a plan or changes its terms.
func setPlan(v *BudgetView, c *Command) BudgetDecision {
	w := v.beginWallet(c)
	w.home.state()
	p, r := w.home.planNamed(v, c.Terms.Name)
	if r != nil {
		return BudgetDecision{Rejection: r}
	}

	whole := c.withKeptTerms(p, v.Now)
	if r := cmp.Or(whole.checkGrantCommand(), c.checkKeptPrice(p)); r != nil {
		return BudgetDecision{Rejection: r}
	}

	before := p.Cycle
	if r := p.setTerms(whole, v.Now); r != nil {
		return BudgetDecision{Rejection: r}
	}
	p.startLongerPeriods(before)

	w.appendFunds(w.home, Entry{Type: EntrySchedule, Cause: c.ID}, 0, false)
	w.correlation = ""
	w.renew()
	return w.decision(v, c)
}

// sellAhead records a priced grant that starts later. A year is paid in advance, as twelve grants of 10.00. The seller has
// the 120.00 and owes all twelve months, so all of it is deferred at once.
func sellAhead(v *BudgetView, c *Command, p Plan) BudgetDecision {
	w := v.beginWallet(c)
	p.Sold = true
	state := w.home.state()
	state.Plans = append(state.Plans, p)

	w.openBooks(w.home, p.Price.Currency)
	w.lots.SellAhead(w.home.name, p.Price.Amount, flowOf(p.Name, ""))

	w.appendFunds(w.home, Entry{Type: EntrySchedule, RefersTo: p.Current.Seq, Cause: c.ID}, 0, false)
	return w.decision(v, c)
}

// startLongerPeriods moves the anchor of a running plan whose periods have become longer to the first of them. Every period
// grants the full amount, so the old anchor would grant a year's credits for the rest of its year, and then again. A new
// anchor is the caller's choice.
func (p *Plan) startLongerPeriods(before Cycle) {
	running, longer := p.Current.Seq != 0, p.Cycle.Per > before.Per
	if !running || !longer || !p.Cycle.Anchor.Equal(before.Anchor) {
		return
	}

	if start, _ := p.Cycle.Window(p.Next); !start.Equal(p.Next) {
		p.Cycle.Anchor = p.Next
	}
}

// renew applies the renewals and starts the scheduled grants that are due, in time order.
func (w *walletTx) renew() {
	for renewals := 1; w.home.RenewalDue(w.now); renewals++ {
		state, i := w.home.state(), w.home.duePlan(w.now)
		p := &state.Plans[i]

		switch {
		case p.Overage:
			w.billOverage(p)
		case !p.Recurring():
			arrival := w.arrivalOf(p, p.Name, p.Ends)
			arrival.Notice, arrival.Listing = p.Notice, lots.Listing{Wallet: w.home.name, Entry: p.Current.Seq}
			w.bookIssue(p, w.lots.Add(w.home.name, arrival))
		case p.Renews():
			w.nextPeriod(p, renewals)
			continue
		default:
			w.lastPeriod(p)
		}
		state.Plans = slices.Delete(state.Plans, i, i+1)
	}
}

func (w *walletTx) arrivalOf(p *Plan, name string, expires time.Time) lots.Lot {
	amount := min(p.Amount, MaxSum-w.home.Funded) // a renewal cannot be rejected
	return arrivalOf(Grant{Key: name, Priority: p.Priority, Expires: expires, Kinds: p.Kinds, Free: p.Free, Amount: amount})
}

// nextPeriod ends a plan's period, and begins the next.
func (w *walletTx) nextPeriod(p *Plan, renewals int) {
	var staying []*lots.Lot
	previous := w.lots.Current(w.home.name, p.Current.Seq)
	if previous != nil {
		staying = w.lots.EndPeriod(previous, p.Rollover)
		w.book(EntryBreakage, "")
	}
	if p.Rollover == 0 { // nothing can pass this boundary, so refunds need not look at it
		previous = nil
	}

	name := p.ownName(p.advance(w.now, renewals), append(w.lots.Names(w.home.name), p.Current.Key))
	current := w.lots.BeginPeriod(w.home.name, w.arrivalOf(p, name, p.Next), previous)
	w.bookIssue(p, current)

	p.Current = Grant{Seq: current.Listing.Entry, Key: name, Amount: current.Amount}
	for _, l := range staying {
		p.Current.Amount += l.Unspent
	}
	w.lots.Carry(staying, current)
	w.book(EntryRollover, name)
}

// lastPeriod ends the period of a plan that does not renew.
func (w *walletTx) lastPeriod(p *Plan) {
	before := w.home.Seq
	if current := w.lots.Current(w.home.name, p.Current.Seq); current != nil {
		w.lots.EndPeriod(current, 0)
		w.book(EntryBreakage, "")
	}

	if w.home.Seq == before { // a plan's end needs an entry even if nothing is left
		w.appendFunds(w.home, Entry{Type: EntryBreakage, RefersTo: p.Current.Seq, Cause: p.Current.Key}, 0, p.Free)
	}
}

// bookIssue writes the entries of a lot that a plan has granted. It is listed even if all of it has repaid debt.
func (w *walletTx) bookIssue(p *Plan, l *lots.Lot) {
	flow := flowOf(p.Name, "")
	w.sell(l, l.Amount, p.Price, flow)
	if p.Sold {
		w.lots.StartSold(l, p.Price.Amount, flow)
	}

	w.book(EntryIssue, l.Grant)
	if l.Unspent > 0 {
		return
	}

	if l.Listing.Entry == 0 {
		l.Listing.Entry = w.home.Seq + 1
	}
	w.appendFunds(w.home, Entry{Type: EntryIssue, RefersTo: l.Listing.Entry, Cause: l.Grant}, 0, l.Free)
}
