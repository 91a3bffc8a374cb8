package difference

import (
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// benefit is one attempt of a benefit, or a placeholder for a benefit that only external records mention.
type benefit struct {
	key string
	*ledger.Attempt
	// current is set for the attempt that holds money or, if no attempt does, for the last attempt. replaced is set if
	// another attempt of the benefit holds money.
	current, replaced bool
	// archived is set if the benefit is in the archive, where no command can repair it.
	archived bool
	// duplicate explains why the benefit is a duplicate, or is empty.
	duplicate string
	// missing is this benefit's share of the amount by which the order file's total exceeds the ledger's.
	missing int64
	// extent is how much of the payments for the benefit has been refunded.
	extent extent
	// excess is nil unless an order file says what the paid order has of the benefit.
	excess *excess
}

// spent returns the committed amount less refunds.
func (b *benefit) spent() int64        { return b.Leg.Committed - b.Leg.Reversed }
func (b *benefit) heldAndSpent() int64 { return b.Leg.Held + b.spent() }

// holdEnded returns when the hold was released or expired, or the zero time if neither happened. The result released
// distinguishes a release from an expiry.
func (b *benefit) holdEnded() (at time.Time, released bool) {
	for i := range slices.Backward(b.Receipts) {
		r := &b.Receipts[i]
		endsHold := r.Op == ledger.OpExpire || r.Op == ledger.OpRelease
		if endsHold && tookEffect(r) {
			return r.Outcome.At, r.Op == ledger.OpRelease
		}
	}
	return time.Time{}, false
}

// wholeOrder returns the placeholder for a case that concerns no single benefit.
func wholeOrder(currency string) *benefit {
	return &benefit{Attempt: &ledger.Attempt{Leg: ledger.Leg{Currency: currency}}}
}

// collectBenefits fills f.benefits with the benefits in the ledger and those that only external records mention.
func (f *finder) collectBenefits() {
	known := map[string]bool{}
	for i := range f.Reservations {
		res := &f.Reservations[i]
		known[res.Key.Benefit] = true
		if !res.Key.IsCharge() {
			f.collectAttempts(res)
		}
	}

	for i := range f.claims {
		for _, l := range f.claims[i].Lines {
			if known[l.Benefit] || l.Amount <= 0 {
				continue
			}
			known[l.Benefit] = true

			placeholder := &ledger.Attempt{Number: max(1, l.Attempt), Leg: ledger.Leg{Currency: f.claims[i].Currency}}
			f.benefits = append(f.benefits, &benefit{key: l.Benefit, Attempt: placeholder, current: true})
		}
	}
}

func (f *finder) collectAttempts(res *ledger.Reservation) {
	current := slices.IndexFunc(res.Attempts, func(a ledger.Attempt) bool { return a.State.HoldsMoney() })
	holdsMoney := current >= 0
	if !holdsMoney {
		current = len(res.Attempts) - 1
	}

	for i := range res.Attempts {
		f.benefits = append(f.benefits, &benefit{
			key:      res.Key.Benefit,
			Attempt:  &res.Attempts[i],
			current:  i == current,
			replaced: i != current && holdsMoney,
			archived: res.Archive != 0,
		})
	}
}

// money formats an amount in the benefit's currency.
func (b *benefit) money(minor int64) string { return money.Text(minor, b.Leg.Currency) }

// describe describes the benefit's state in the ledger.
func (b *benefit) describe() string {
	budget := b.Leg.Bucket.Budget
	ended, _ := b.holdEnded()

	switch {
	case budget.IsZero():
		return "the ledger has no record of it"
	case b.Leg.Held > 0:
		return fmt.Sprintf("%s of budget %s is held since %s", b.money(b.Leg.Held), budget, formatTime(b.Created))
	case b.spent() > 0:
		return fmt.Sprintf("%s of budget %s is spent", b.money(b.spent()), budget)
	case b.Leg.Reversed > 0:
		return fmt.Sprintf("%s was returned to budget %s", b.money(b.Leg.Reversed), budget)
	case !ended.IsZero():
		return fmt.Sprintf("its hold on budget %s ended unspent on %s", budget, formatTime(ended))
	}
	return "it is " + b.State.String()
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") }
