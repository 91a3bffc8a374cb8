//go:build long

package explorer

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// A model that shares a wrong rule with the product agrees with it. The checks in this file know no rules: the model only
// suggests their events.

// checkedEvents is the length of a walk that is checked after every event.
const checkedEvents = 200

// figures is what finance reads of a period.
type figures struct {
	rows     []report.Row
	journal  []string
	earnings reports.Earnings
}

func (p *product) figuresUntil(cutoff time.Time) (f figures, err error) {
	q := reports.Query{Tenant: wallets[0].Tenant, Period: report.Period{From: firstDay, Cutoff: cutoff, Zone: time.UTC}}
	if f.earnings, err = p.Reports().Earnings(p.t.Context(), q, false); err != nil {
		return f, err
	}
	if f.rows, err = p.Reports().Origins(p.t.Context(), q); err != nil {
		return f, err
	}

	err = p.Reports().RollForward(p.t.Context(), q, func(row *report.Row) error {
		f.rows = append(f.rows, *row)
		return nil
	})
	if err != nil {
		return f, err
	}

	err = p.Reports().Journal(p.t.Context(), q, func(day *reports.JournalDay) error {
		f.journal = append(f.journal, fmt.Sprint(day.Date, day.Budget.ID, day.Kind, *day.Day))
		return nil
	})
	return f, err
}

// Each day closes the time before it. A void, its undo or a late success must be booked on its own day.
func TestClosedPeriodsNeverChange(t *testing.T) {
	t.Parallel()
	choices := append(slices.Repeat(events{nextDay, void, undoVoid}, 2), everything...)
	eachWalk(t, walkPolicies, func(w *walk) {
		var cutoff time.Time
		var closed figures
		read := func() figures {
			f, err := w.figuresUntil(cutoff)
			if err != nil {
				w.t.Fatal(storetest.Causes(err))
			}
			return f
		}

		for range checkedEvents {
			e := w.draw(choices)
			w.take(e)

			if !cutoff.IsZero() && !reflect.DeepEqual(read(), closed) {
				w.t.Fatalf("the figures until %v have changed from %+v to %+v%s%s", cutoff, closed, read(), saveAdvice, w.script(w.origin, w.path))
			}
			if e.Kind == model.PassDay {
				cutoff = timeOf(w.state.Today).Add(-time.Hour)
				closed = read()
			}
		}

		if len(closed.journal) == 0 {
			w.t.Error("no closed period had a figure")
		}
	})
}

// tracingIDs look like the marks and keys that the ledger itself records.
var tracingIDs = []string{"$free", "", "$$free", "trace-1", "$overdraft", "void:k1", "g1", ledger.CauseGrantExpiring}

// A second store gets the same commands with tracing IDs. Its answers, entries and reports must be the same.
func TestTracingIDsHaveNoEffect(t *testing.T) {
	t.Parallel()
	eachWalk(t, walkPolicies, func(w *walk) {
		traced := newProduct(w.t, storetest.New(w.t), w.origin)
		traced.usesBoth = true
		traced.trace = func() string { return tracingIDs[w.random.IntN(len(tracingIDs))] }

		for range 2 * checkedEvents {
			before, e := w.state, w.draw(everything)
			w.take(e)
			if _, err := traced.step(before, e); err != nil {
				w.t.Fatalf("event %d, %+v, with a tracing ID: %v", len(w.path), e, err)
			}
		}

		got, want := traced.record(), w.record()
		for i := range max(len(got), len(want)) {
			if i >= min(len(got), len(want)) || got[i] != want[i] {
				w.t.Fatalf("with tracing IDs, line %d begins\n%q, want\n%q", i, got[i:min(i+1, len(got))], want[i:min(i+1, len(want))])
			}
		}
	})
}

// record returns all entries without their tracing IDs, followed by the figures. It leaves the clock a minute ahead.
func (p *product) record() (lines []string) {
	for _, id := range wallets {
		for _, e := range p.AllEntries(id) {
			lines = append(lines, fmt.Sprint(id, e.Seq, e.Type, e.Order, e.Delta, e.RefersTo, e.Cause, e.OfFreeCredits()))
		}
	}

	cutoff := p.Clock.Now()
	p.Clock.Advance(time.Minute)
	f, err := p.figuresUntil(cutoff)
	if err != nil {
		p.t.Fatal(storetest.Causes(err))
	}
	return append(lines, fmt.Sprintf("%+v", f))
}

// bill is what a caller has been told of one charge.
type bill struct {
	price, refunded int64
	delivered       bool
	// rejected is the price of a settlement that was rejected, until an accepted one replaces it.
	rejected int64
}

func (b *bill) hear(c ledger.Command, accepted bool) {
	switch {
	case !accepted && c.Op == ledger.OpSettle:
		b.rejected = c.Amount
	case !accepted:
	case c.Op.Opens():
		b.price = c.Amount
	case c.Op == ledger.OpSettle:
		b.price, b.rejected, b.delivered = c.Amount, 0, true
	case c.Op == ledger.OpReclaimCharge:
		b.delivered = true
	case c.Op == ledger.OpRefund:
		b.refunded += c.Amount
	}
}

// Delivered work costs its price, less partial refunds, whatever happens to the credits that paid for it.
func TestDeliveredWorkCostsItsPrice(t *testing.T) {
	t.Parallel()
	eachWalk(t, walkPolicies, func(w *walk) {
		bills, checked := map[ledger.OrderKey]*bill{}, 0
		w.told = func(c ledger.Command, err error) {
			if !c.Key.IsCharge() {
				return
			}
			bills[c.Key] = cmp.Or(bills[c.Key], &bill{})
			bills[c.Key].hear(c, err == nil)
		}

		for range 2 * checkedEvents {
			w.take(w.draw(everything))
			for key, b := range bills {
				if b.delivered && b.rejected == 0 {
					checked++
					w.checkBill(key, b)
				}
			}
		}

		if checked == 0 {
			w.t.Error("no work was delivered")
		}
	})
}

func (w *walk) checkBill(key ledger.OrderKey, b *bill) {
	res, err := w.Reservation(w.t.Context(), key)
	if err != nil {
		w.t.Fatal(storetest.Causes(err))
	}

	a := res.Attempt(1)
	got, want := a.Leg.Committed-a.Leg.Reversed, b.price-b.refunded
	if got != want {
		w.t.Fatalf("work %s with %+v costs %d, want %d%s%s", key.Order, *b, got, want, saveAdvice, w.script(w.origin, w.path))
	}
}
