package usage

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Usage falls again when a hold ends, so crossing a threshold does not tell whether its alert is new. A row beside the
// counter therefore holds the highest percentage that was announced in the period. Alerts are decided when the batch
// ends, so that a cart which takes usage and returns it at once announces nothing.

// alert is the state of one counter's alerts. Its Value is the highest percentage announced.
type alert struct {
	cell.Cell[int64]
	counter *counter

	// These fields are set by watch.
	limit   *ledger.Limit
	maximum int64
	renews  time.Time

	// cause describes the last command that has raised the counter, or is nil.
	cause *event.Milestone
	// ownHold is what the cause's attempt still holds, if that does not count toward an alert.
	ownHold int64
}

func (s *Counters) alert(tenant string, u *ledger.Use, subject string) *alert {
	return s.alerts.Get(counterID{periodOf(tenant, u), subject}, func() *alert {
		c := s.counter(tenant, u, subject)
		return &alert{Cell: cell.Cell[int64]{Key: s.keys.LimitAlerted(c.Key)}, counter: c}
	})
}

// watch prepares the alerts of a subject whose usage may rise.
func (s *Counters) watch(v *ledger.LimitView, subject string, maximum int64) error {
	l := v.Limit
	if len(l.AlertPercents) == 0 || !l.Active(s.now) {
		return nil
	}

	// A late settlement may count in a period that is over, of which nobody needs a warning.
	_, end := l.Window(v.Use.Window)
	if !end.IsZero() && !end.After(s.now) {
		return nil
	}

	a := s.alert(l.Tenant, &v.Use, subject)
	if err := a.Load(s.tx, cell.Serializable, decodeCount); err != nil {
		return err
	}
	a.limit, a.maximum, a.renews = l, maximum, end
	return nil
}

// WatchSpending prepares the alerts that wait for an attempt to spend. A settlement within its hold raises no counter, so
// its decision has not read them.
func (s *Counters) WatchSpending(a *ledger.Attempt) error {
	for _, use := range a.Uses {
		if !use.AlertOnSpend {
			continue
		}

		l, err := s.LimitOf(a.Leg.Bucket.Budget.Tenant, &use)
		if err == nil && l != nil {
			_, err = s.remainingOfSubject(&ledger.LimitView{Limit: l, Use: use}, &Claim{Attributes: a.Attributes, Bucket: a.Leg.Bucket})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// NoteCause records that d, the decision of c, is the cause of any alerts of the counters that it raises or, for alerts
// that wait for spending, that it spends on.
func (s *Counters) NoteCause(c *ledger.Command, d *ledger.Decision, spends bool) {
	if len(s.alerts) == 0 || d.Entry == nil {
		return
	}

	leg := &d.Attempt.Leg
	for i := range d.Attempt.Uses {
		u := &d.Attempt.Uses[i]
		isCause := i < len(d.Counts) && d.Counts[i] > 0
		if u.AlertOnSpend {
			isCause = spends
		}

		a := s.alerts[counterID{periodOf(c.Key.Tenant, u), schema.SubjectOf(u, d.Attempt)}]
		if !isCause || a == nil || a.limit == nil {
			continue
		}

		if a.cause == nil {
			s.raised = append(s.raised, a)
		}
		benefit := ledger.BenefitAmount{
			Benefit: c.Key.Benefit, Budget: leg.Bucket.Budget, Currency: leg.Currency, Amount: leg.Held + leg.Committed - leg.Reversed,
		}
		a.cause = &event.Milestone{
			Kind: event.LimitThresholdReached, Order: c.Key.Order, Benefits: []ledger.BenefitAmount{benefit}, Correlation: d.Entry.Correlation,
			Resent: c.By.Resent,
		}

		// A call that holds 420 of a maximum of 500, and settles a first part of 10, has spent 2% and not 84%.
		a.ownHold = 0
		if u.AlertOnSpend && u.Money {
			a.ownHold = leg.Held
		}
	}
}

// FlushAlerts records the alerts that have become due, and adds their events to milestones.
func (s *Counters) FlushAlerts(milestones *schema.Milestones) {
	for _, a := range s.raised {
		used := a.counter.Value + a.counter.change - a.ownHold
		for _, percent := range a.limit.AlertsReached(used, a.maximum) {
			if int64(percent) <= a.Value {
				continue
			}

			milestones.Add(a.limit.Tenant, a.milestone(percent, used, s.now))
			a.Set(int64(percent))
		}
		a.Flush(s.tx, schema.Plus)
	}
}

func (a *alert) milestone(percent int, used int64, now time.Time) event.Milestone {
	m := *a.cause
	m.Sequence = uint64(now.UnixMilli()*100 + int64(percent)) // one order can cause alerts in several periods
	m.LimitAlert = &event.LimitAlert{
		Limit: a.limit.Name, Percent: percent, Used: used, Max: a.maximum, Currency: a.limit.Currency, Renews: a.renews,
	}
	return m
}
