package account

import "slices"

// Money lists the payments for which an order's customer was charged, each once.
type Money []Payment

// Payment is a successful payment, with all that has gone back of it.
type Payment struct {
	ID string
	// Amount is valid if Known is set. Currency is empty for that of the total.
	Amount   int64
	Known    bool
	Currency string
	// Arrived is set once the order has the payment's revision, and Settled once it has spent what the payment buys.
	Arrived, Settled bool
	// Emptied is set if a registered payment says that nothing is left of it, whatever the items add up to.
	Emptied bool
	// Items lists what calls have reported, and Rows what statements have.
	Items []Item
	Rows  Rows
}

// Item is one refund or reversal of a payment.
type Item struct {
	// ID is empty for the refund of a registered payment, which matches its rows by itself.
	ID     string
	Kind   Kind
	Extent Extent
	// Undone is set if a call has taken the item back.
	Undone bool
	// OnlyByID is set if no row can be taken for this item unless it has its ID.
	OnlyByID bool
	// Amount is that of a Part, or what a statement has for the Rest.
	Amount int64
	// Excess is how much of a Part's refund has paid back an overpayment.
	Excess int64
	// Disputed is how much had been reversed or paid out before the Rest went back.
	Disputed int64
}

// Kind says whether goods come back with the money.
type Kind uint8

// Kinds of items.
const (
	Refund   Kind = iota // they do, so the total falls
	Reversal             // they do not, as in a dispute or a cancelled authorization
	Payout               // the order has priced lines, whose return is a message of its own
)

// Extent says how much of a payment an item gives back.
type Extent uint8

// Extents of items.
const (
	Part     Extent = iota // a stated amount
	Whole                  // all of it, by a reversal without an amount
	Rest                   // what was left of it, by a refund of everything
	Unstated               // the call has not said, so it counts as 0 until a statement does
)

// Balance is what has become of a payment.
type Balance struct {
	// Left is what the customer is still charged.
	Left int64
	// Refunded is what has gone back for goods, and Reversed what has gone back without.
	Refunded, Reversed int64
	// PaidOut is what payouts have given back, other than an overpayment.
	PaidOut int64
	// Captured is set until a call gives back the payment as a whole. Refunds of parts do not end that, even if they
	// reach its amount.
	Captured bool
	// FullyReversed is set if a reversal has left nothing of the payment.
	FullyReversed bool
	// GoneBack is set if all of the payment has gone back, by any means.
	GoneBack bool
}

// Balance adds up the payment's items and rows. Rows change only amounts: no benefit moves on a statement's word alone.
func (p Payment) Balance() Balance {
	b := p.sumItems()
	if len(p.Rows) > 0 {
		m := p.Match()
		b.Refunded = m.completed.sumItems().Refunded

		booked := m.booked.sumItems()
		b.Left, b.PaidOut = booked.Left, booked.PaidOut
	}

	// Nothing stands of a payment of 0 either, although it has not gone back.
	b.GoneBack = b.Left == 0 && (p.Amount > 0 || !b.Captured)
	return b
}

func (p Payment) sumItems() (b Balance) {
	var rest *Item
	for i := range p.Items {
		switch item := &p.Items[i]; {
		case item.Undone:
		case item.Extent == Rest:
			rest = item
			b.Refunded += item.Amount
		case item.Extent == Whole:
			b.Reversed += p.Amount
			b.FullyReversed = true
		case item.Kind == Reversal:
			b.Reversed += item.Amount
		case item.Kind == Payout:
			b.PaidOut += item.Amount - item.Excess
			b.Reversed += item.Excess
		default:
			// The customer has paid 45 instead of 40, and gets 8 back. Only 3 lower the total, or the order would stay overpaid.
			b.Refunded += item.Amount - item.Excess
			b.Reversed += item.Excess
		}
	}

	// A bank may dispute all 40 after a refund of 16. Together, the items never count for more than the payment.
	b.Left = max(0, p.Amount-b.Refunded-b.Reversed-b.PaidOut)

	// Disputes of 15 and 25 act as one dispute of 40. So does one of 24 after a refund of 16.
	if p.Known && b.Reversed > 0 && b.Left == 0 {
		b.FullyReversed = true
	}

	if rest != nil {
		b.deductRest(rest, p.Amount)
	}
	if p.Emptied {
		b.Left = 0
	}

	b.Captured = rest == nil && !b.FullyReversed && !p.Emptied
	return b
}

// deductRest counts a refund of everything.
func (b *Balance) deductRest(rest *Item, amount int64) {
	// 15 of the 40 were disputed, so the refund has paid out 25. If the shop wins the dispute, the 15 stand again.
	disputed := min(rest.Disputed, amount)
	won := max(0, disputed-b.Reversed-b.PaidOut)
	b.Left = min(b.Left, won)

	if rest.Kind == Refund {
		b.Refunded = amount - disputed
	}
}

// LeftByCalls returns how much of the payment no call has given back.
func (p Payment) LeftByCalls() int64 {
	p.Emptied = false
	return p.sumItems().Left
}

// HasFunds reports whether the payment is captured and has brought money. A commit for which nothing was due rests on the
// other payments.
func (p Payment) HasFunds() bool { return !p.IsFree() && p.Balance().Captured }

// IsFree reports whether the payment is a commit of 0.
func (p Payment) IsFree() bool { return p.Known && p.Amount == 0 }

func (p Payment) isIn(currency string) bool { return p.Currency == "" || p.Currency == currency }

// HasFunds reports whether any payment has funds.
func (m Money) HasFunds() bool { return slices.ContainsFunc(m, Payment.HasFunds) }

// AllCaptured reports whether no payment has gone back as a whole.
func (m Money) AllCaptured() bool {
	return !slices.ContainsFunc(m, func(p Payment) bool { return !p.Balance().Captured })
}

// Sum is what stands of some payments. Unknown counts those of an unknown amount or another currency, which it omits.
type Sum struct {
	Amount  int64
	Unknown uint32
}

// Arrived adds up the payments that lower what is due. That includes the first part of a split payment, which has not
// bought anything yet.
func (m Money) Arrived(currency string) Sum {
	return m.sum(currency, func(p Payment) bool { return p.Arrived })
}

// sum adds up the selected payments.
func (m Money) sum(currency string, selected func(Payment) bool) (s Sum) {
	for _, p := range m {
		if !selected(p) {
			continue
		}

		switch b := p.Balance(); {
		case b.GoneBack:
		case p.Known && p.isIn(currency):
			s.Amount += b.Left
		default:
			s.Unknown++
		}
	}
	return s
}

// refunded returns what the payments have given back for goods.
func (m Money) refunded(currency string) int64 {
	return m.total(currency, func(b Balance) int64 { return b.Refunded })
}

func (m Money) paidOut(currency string) int64 {
	return m.total(currency, func(b Balance) int64 { return b.PaidOut })
}

func (m Money) total(currency string, figure func(Balance) int64) (sum int64) {
	for _, p := range m {
		if p.isIn(currency) {
			sum += figure(p.Balance())
		}
	}
	return sum
}
