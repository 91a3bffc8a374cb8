// Package availability says whether a campaign, a code or a gift card pays for a new cart, and otherwise why not. It is
// the only place with these rules: the API, the exports, the console and the command line show its results.
//
// Of several reasons, the one that is hardest to remove comes first. The exception is a pause or freeze, which staff must
// see to undo it.
package availability

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

const (
	open             = cofferv1.Availability_AVAILABILITY_OPEN
	active           = cofferv1.Availability_AVAILABILITY_ACTIVE
	inStock          = cofferv1.Availability_AVAILABILITY_IN_STOCK
	scheduled        = cofferv1.Availability_AVAILABILITY_SCHEDULED
	notFunded        = cofferv1.Availability_AVAILABILITY_NOT_FUNDED
	soldOut          = cofferv1.Availability_AVAILABILITY_SOLD_OUT
	frozen           = cofferv1.Availability_AVAILABILITY_FROZEN
	ended            = cofferv1.Availability_AVAILABILITY_ENDED
	closed           = cofferv1.Availability_AVAILABILITY_CLOSED
	paused           = cofferv1.Availability_AVAILABILITY_PAUSED
	used             = cofferv1.Availability_AVAILABILITY_USED
	expired          = cofferv1.Availability_AVAILABILITY_EXPIRED
	revoked          = cofferv1.Availability_AVAILABILITY_REVOKED
	replaced         = cofferv1.Availability_AVAILABILITY_REPLACED
	held             = cofferv1.Availability_AVAILABILITY_HELD
	awaitingApproval = cofferv1.Availability_AVAILABILITY_AWAITING_APPROVAL
)

// ofOwnDiscount returns the availability of a campaign's own discount, whatever its codes.
func ofOwnDiscount(campaign *store.Standing, now time.Time) cofferv1.Availability {
	return ofDiscount(campaign, discount.OfCampaign(&campaign.Policy), now)
}

// Lack says why a running campaign cannot pay an amount, as in "is not funded", or returns "".
func Lack(campaign *store.Standing, amount int64, now time.Time) string {
	switch state := ofOwnDiscount(campaign, now); {
	case state == frozen:
		return "is frozen"
	case state == notFunded:
		return "is not funded"
	case amount > campaign.Total.Available:
		return "has only " + money.Text(campaign.Total.Available, campaign.Currency) + " left"
	case !canPay(campaign, amount):
		return "has reached a limit"
	}
	return ""
}

// OfWallet returns the availability of a gift card's current code, or the state of any other wallet.
func OfWallet(wallet *store.Standing, now time.Time) cofferv1.Availability {
	if wallet.Card != nil {
		return OfCode(wallet.Card, wallet, now)
	}
	return ofState(wallet, now)
}

// OfCode returns the availability of a code or gift card, given the campaign or wallet that pays for it.
func OfCode(c *coupons.View, payer *store.Standing, now time.Time) cofferv1.Availability {
	switch {
	case c.State == coupon.Revoked && payer.Card != nil && payer.Card.ID != c.ID:
		return replaced
	case c.State == coupon.Revoked:
		return revoked
	case c.State.Live() && c.HolderIsErased() && !c.UsedUp(c.Used):
		return revoked
	case c.State.Live() && c.Suspended():
		return paused
	case c.UsedUp(c.Used):
		return used
	case !c.State.Live():
		return expired
	}

	var funds cofferv1.Availability
	if c.Kind == coupon.GiftCard {
		funds = ofBalance(payer, now)
	} else {
		// A campaign of 15.00 off is sold out with 5.00 left, but its code with 2.00 off of its own still pays.
		funds = ofDiscount(payer, discount.OfCode(c.Payload, payer.Policy.Discount), now)
	}

	switch {
	case funds != open:
		return funds
	case now.Before(c.Starts):
		return scheduled
	case c.State == coupon.InStock:
		return inStock
	}
	return active
}

// ofBatch returns the availability of the unused codes of a completed batch, or USED if it has none.
func ofBatch(b *cofferv1.CodeBatch, campaign *store.Standing, now time.Time) cofferv1.Availability {
	terms := b.GetTerms()
	switch {
	case b.GetPaused():
		return paused
	case terms.GetUses() == 1 && b.GetRedeemed() >= b.GetDone():
		return used
	case terms.GetEndTime() != nil && !now.Before(terms.GetEndTime().AsTime()):
		return expired
	}

	payload := terms.GetPayload()
	if terms.GetPayloadInherited() {
		payload = ""
	}

	switch funds := ofDiscount(campaign, discount.OfCode(payload, campaign.Policy.Discount), now); {
	case funds != open:
		return funds
	case now.Before(terms.GetStartTime().AsTime()):
		return scheduled
	}
	return active
}

// OfLimit says whether a limit applies.
func OfLimit(l *ledger.Limit, now time.Time) cofferv1.Availability {
	switch {
	case l.Active(now):
		return active
	case l.Paused:
		return paused
	case now.Before(l.Starts):
		return scheduled
	}
	return ended
}

// ofState says whether a campaign or wallet has been stopped, or has ended.
func ofState(b *store.Standing, now time.Time) cofferv1.Availability {
	switch {
	case b.State == ledger.BudgetClosed:
		return closed
	case b.State == ledger.BudgetFrozen:
		return frozen
	case !b.Policy.Ends.IsZero() && !now.Before(b.Policy.Ends):
		return ended
	}
	return open
}

// ofDiscount says whether a campaign can pay for d, which is nil if the shop prices the discount.
func ofDiscount(campaign *store.Standing, d *cofferv1.Discount, now time.Time) cofferv1.Availability {
	switch state := ofState(campaign, now); {
	case state != open:
		return state
	case campaign.Total.Funded <= 0:
		return notFunded
	case now.Before(campaign.Policy.Starts):
		return scheduled
	}

	// A cart gets its whole discount or none. So 5.00 pay for no more of 15.00 off, but for 10 % off a cart of 50.00.
	fixed := fixedAmount(d)
	if !canPay(campaign, max(fixed, 1)) || dependsOnCart(d) && campaign.RefusesForFunds {
		return soldOut
	}
	return open
}

// dependsOnCart reports whether d can take more than its fixed amount, so that only refused carts show that the funds
// are too low.
func dependsOnCart(d *cofferv1.Discount) bool {
	return d.GetAmountMinor() == 0 || len(d.GetTiers()) > 0 || d.GetPerUnit() || d.GetFreeShipping()
}

// fixedAmount returns the least that d takes off goods that cost more, or 0 if that depends on the cart.
func fixedAmount(d *cofferv1.Discount) int64 {
	if d.GetCapMinor() > 0 {
		return min(d.GetAmountMinor(), d.GetCapMinor())
	}
	return d.GetAmountMinor()
}

// canPay reports whether the funds and the limits on all customers have room for one more use of an amount.
func canPay(b *store.Standing, amount int64) bool {
	return limitsAllow(b, amount) && b.Total.Available >= amount
}

func limitsAllow(b *store.Standing, amount int64) bool {
	for _, limit := range b.Caps {
		needed := amount
		if countsUses := limit.Limit.Currency == ""; countsUses {
			needed = 1
		}
		if limit.Max-limit.Taken < needed {
			return false
		}
	}
	return true
}

// ofBalance says whether the wallet of a gift card has anything to pay with.
func ofBalance(card *store.Standing, now time.Time) cofferv1.Availability {
	switch state, total := ofState(card, now), card.Total; {
	case state != open:
		return state
	case now.Before(card.Policy.Starts):
		return scheduled
	case canPay(card, 1):
		return open
	case total.Available > 0: // a limit of the wallet is reached
		return used
	case total.Available+total.Reserved > 0:
		return held
	case card.AwaitsFunds:
		return awaitingApproval
	case len(card.Buckets) > 0 && len(card.Buckets[0].Plans()) > 0:
		return scheduled
	case total.Committed == 0:
		return notFunded
	}
	return used
}

// TotalUses returns the campaign's limit on all uses that has the fewest left, or nil. It skips the limits that reset.
func TotalUses(campaign *store.Standing) (tightest *cofferv1.TotalUses) {
	for _, limit := range campaign.Caps {
		countsAllUses := limit.Limit.Currency == "" && limit.End.IsZero()
		left := max(0, limit.Max-limit.Taken)

		if countsAllUses && (tightest == nil || left < tightest.GetLeft()) {
			tightest = &cofferv1.TotalUses{Used: limit.Taken, Left: left}
		}
	}
	return tightest
}
