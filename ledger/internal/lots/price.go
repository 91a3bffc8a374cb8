package lots

import "math/bits"

// The places in which a lot's credits, and the parts of its price, can be. Their order is stored.
const (
	deferred = iota // unspent or held
	earned          // spent on charges
	redeemed        // spent on orders
	writtenOff
	takenBack
	numPlaces
)

// Parts divides a lot's credits, or its price, among their places.
type Parts [numPlaces]int64

func (p Parts) sum() (total int64) {
	for _, n := range p {
		total += n
	}
	return total
}

// Price is what a lot has sold for. A value is never modified, so copies of a lot share it.
type Price struct {
	// Credits of the lot cost Amount. This is the rate at which they are spent.
	Amount, Credits int64
	Booked          Parts
}

// Prorate returns amount × part ÷ whole, rounded up. The result is between 0 and amount, which must not be negative.
func Prorate(amount, part, whole int64) int64 {
	if part >= whole {
		return amount
	}
	if part <= 0 {
		return 0
	}

	high, low := bits.Mul64(uint64(amount), uint64(part))
	share, rest := bits.Div64(high, low, uint64(whole))
	return int64(share + min(rest, 1))
}

// move returns the price after the lot's credits have changed their places, and the part of it that has left with credits
// for another lot.
func (p Price) move(from, to Parts, pooled bool) (_ Price, left int64) {
	// Credits take their share of what is booked along. 60 credits have earned 48.00, so a void of 15 reverses 12.00.
	var money, credits int64
	for i := range from {
		if to[i] >= from[i] {
			continue
		}

		kept := Prorate(p.Booked[i], to[i], from[i])
		if i == deferred {
			kept = min(p.Booked[i], p.of(to[i]))
		}
		money += p.Booked[i] - kept
		credits += from[i] - to[i]
		p.Booked[i] = kept
	}

	for i := range from {
		if gain := to[i] - from[i]; gain > 0 {
			share := Prorate(money, gain, credits)
			p.Booked[i] += share
			money -= share
			credits -= gain
		}
	}

	switch returned := to[deferred] > from[deferred]; {
	case returned && pooled: // they may have been spent at another average
		p.Amount, p.Credits = p.Booked[deferred], to[deferred]
	case returned:
		p.round(from, to)
	}

	hasOneRate := !pooled && to.sum() <= p.Credits
	if hasOneRate && to[takenBack] != from[takenBack] {
		p.roundVoid(from, to)
	}
	return p, money
}

// of returns the deferred revenue of some unspent credits. It is computed anew each time, so rounding never accumulates:
// 3 credits for 1.00 leave 0.67, 0.34 and 0, and so earn 0.33, 0.33 and 0.34.
func (p *Price) of(unspent int64) int64 { return Prorate(p.Amount, unspent, p.Credits) }

// round restores that figure after credits have returned, at the expense of the place that they came from. A place that
// has no credits left keeps nothing, so a full refund reverses exactly what was earned.
func (p *Price) round(from, to Parts) {
	for i := range from {
		if to[i] < from[i] && to[i] > 0 {
			missing := min(p.of(to[deferred])-p.Booked[deferred], p.Booked[i])
			p.Booked[deferred] += missing
			p.Booked[i] -= missing
		}
	}
}

// roundVoid gives each place that a void or its undo has changed the price of its credits at the lot's rate. The books then
// do not depend on the order or the number of voids: 3 spent credits for 1.00 keep 0.66 after a void of one, and 0.33 after
// a void of two, however those came about.
func (p *Price) roundVoid(from, to Parts) {
	rest := takenBack // the place that has what the others leave
	if to[takenBack] == 0 {
		rest = earned
	}
	if to[rest] == 0 {
		return
	}

	atRate := Parts{
		deferred:   p.of(to[deferred]),
		earned:     p.Amount - p.of(p.Credits-to[earned]),
		writtenOff: p.of(to[writtenOff]),
	}

	for _, place := range [...]int{deferred, earned, writtenOff} {
		if place != rest && to[place] != from[place] {
			missing := min(atRate[place]-p.Booked[place], p.Booked[rest])
			p.Booked[place] += missing
			p.Booked[rest] -= missing
		}
	}
}
