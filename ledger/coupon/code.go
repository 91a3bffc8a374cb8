package coupon

import (
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Kind distinguishes public codes from secret ones.
type Kind uint8

// Kinds of codes.
const (
	Shared   Kind = iota + 1 // public, such as SAVE20
	Unique                   // a bearer secret
	GiftCard                 // a bearer secret whose budget is a wallet
)

func (k Kind) String() string { return enumName(k, "SHARED", "UNIQUE", "GIFT_CARD") }

// State is the stored state of a code. Remaining uses are tracked separately, in counters.
type State uint8

// Code states; doc.go has the diagram.
const (
	Pending State = iota + 1 // uploaded but not yet activated; hidden from callers
	InStock                  // can be redeemed by anyone who knows it, and claimed while unused
	Active                   // can be redeemed
	Expired
	Revoked
)

func (s State) String() string {
	return enumName(s, "PENDING", "IN_STOCK", "ACTIVE", "EXPIRED", "REVOKED")
}

// Live reports whether a code in this state can be redeemed within its validity period.
func (s State) Live() bool { return s == InStock || s == Active }

// enumName returns the name of an enum value that counts from 1.
func enumName[T ~uint8](v T, names ...string) string {
	if v == 0 || int(v) > len(names) {
		return "UNKNOWN"
	}
	return names[v-1]
}

// Unlimited is the value of Terms.Uses for a code without a maximum.
const Unlimited = -1

// Terms are the conditions that a code is created with.
type Terms struct {
	// Uses is the maximum number of uses in total, or Unlimited.
	Uses int64
	// PerCustomer is the maximum number of uses by each customer. 0 means no maximum.
	PerCustomer int64
	// Starts and Ends bound the validity period; zero means unbounded.
	Starts, Ends time.Time
	// ValidFor, if positive, expires the code that long after it is assigned to a holder, unless Ends is earlier.
	ValidFor time.Duration
	// Notice, if positive, is how long before the expiry the event code.expiring is published.
	Notice time.Duration
	// ClaimLimit is the maximum number of codes that one customer may claim from the budget's stock. It is checked when
	// this code is claimed, and this code counts towards it.
	ClaimLimit int64
	// Events enables publishing an event when the code is claimed, is issued or expires.
	Events bool
	// Payload is a [Discount], or data for the shop's own pricing.
	Payload string
	// Fold makes PerCustomer compare customers as ledger.Limit.Fold does.
	Fold bool
	// NoClaims keeps a code out of the stock.
	NoClaims bool
}

// Claim records how a customer got a code from the stock.
type Claim struct {
	// Key is the idempotency key, scoped to budget and customer. It is empty if the code was not claimed.
	Key string
	// RuleVersion and Inputs are the caller's snapshot of its eligibility decision.
	RuleVersion, Inputs string
}

// Code is the stored state of a coupon code.
type Code struct {
	// Budget is the budget or wallet that pays. Its tenant is the code's tenant.
	Budget ledger.BudgetID
	ID     string
	// Text is the code as created. Pass it only to callers who may see it; see [Code.Masked].
	Text  string
	Kind  Kind
	State State
	Terms
	// Holder is the only customer who may redeem the code, or empty. Assigned is when the code was given to Holder, or
	// the later start from which ValidFor runs.
	Holder   string
	Assigned time.Time
	Claim    Claim
	// Batch is the ID of the batch that created the code, if any, and Line its line in the uploaded list.
	Batch   string
	Line    uint32
	Created time.Time
	// Noticed is set once the expiry notice has been processed.
	Noticed bool
	// Reason is why the code was revoked.
	Reason string
	// Version starts at 1 and increases with each change of Uses.
	Version uint64
	// Origin is set if the code came from a [Record].
	Origin Origin
	// Paused and BatchPaused each suspend the code. Resuming a batch does not resume a code that was paused by itself.
	Paused, BatchPaused bool
	// Exceptions override PerCustomer. It is nil if there are none, and a pointer so that Code stays comparable.
	Exceptions *[]ledger.Exception
	// Changes counts the updates. If there was one, FirstTerms is the digest of the terms before it.
	Changes, FirstTerms uint64
	// Successor is the ID of a later code with the same text. In the first of them, it names the latest.
	Successor string
	// AllRegions makes the other regions of the budget create a copy, which also has Copied set.
	AllRegions, Copied bool
}

// Masked returns the code's text in a form that is safe to display: in full for a shared code, and otherwise only the
// last characters.
func (c *Code) Masked() string {
	if c.Kind == Shared {
		return c.Text
	}
	return Mask(c.Text)
}

// assignAt records that the code gets its holder now. budget is the one that pays for it.
//
// A coupon for 7 days is claimed 10 days before its sale starts. It must not expire unused, so its days begin with the sale.
func (c *Code) assignAt(now time.Time, budget *ledger.Budget) {
	c.Assigned = now
	if c.ValidFor > 0 {
		c.Assigned = ledger.Later(now, ledger.Later(c.Starts, budget.Policy.Starts))
	}
}

// Following returns c, or a copy whose ValidFor runs from the start of its campaign, if that has moved since c got its holder.
// Either may be nil. A code whose expiry is recorded stays expired.
//
// A coupon for 7 days is claimed for a sale that starts on the 11th, which is then put off to the 25th. Its days move along.
func (c *Code) Following(campaign *ledger.Budget) *Code {
	if c == nil || campaign == nil || !c.beginsBefore(campaign.Policy.Starts) {
		return c
	}

	moved := *c
	moved.Assigned, moved.Noticed = campaign.Policy.Starts, false
	return &moved
}

// CountsDays reports whether c is a live coupon whose ValidFor has a beginning.
func (c *Code) CountsDays() bool {
	return c.Kind != GiftCard && c.State.Live() && c.ValidFor > 0 && !c.Assigned.IsZero()
}

func (c *Code) beginsBefore(start time.Time) bool { return c.CountsDays() && c.Assigned.Before(start) }

// Expires returns the code's expiry time, or zero if it has none yet.
func (c *Code) Expires() time.Time {
	if c.ValidFor <= 0 || c.Assigned.IsZero() {
		return c.Ends
	}
	if end := c.Assigned.Add(c.ValidFor); c.Ends.IsZero() || end.Before(c.Ends) {
		return end
	}
	return c.Ends
}

// StateAt returns the state at the given time, including an expiry that has not been recorded yet.
func (c *Code) StateAt(now time.Time) State {
	if end := c.Expires(); c.State.Live() && !end.IsZero() && !now.Before(end) {
		return Expired
	}
	return c.State
}

// Suspended reports whether the code or its batch is paused.
func (c *Code) Suspended() bool { return c.Paused || c.BatchPaused }

// ErasedHolderPrefix begins the random holder that an erasure gives to a customer's code.
const ErasedHolderPrefix = ledger.ErasedAttribute + "-"

// HolderIsErased reports whether the only customer who could redeem the code has been erased.
func (c *Code) HolderIsErased() bool {
	random, erased := strings.CutPrefix(c.Holder, ErasedHolderPrefix)
	return erased && len(random) >= erasedHolderRandom
}

// IsWithdrawn reports whether the code can never pay again, whatever its terms and its funds.
func (c *Code) IsWithdrawn() bool { return c.State == Revoked || c.HolderIsErased() }

// erasedHolderRandom is the least length of the random part, which tells it from a customer such as "erased-7".
const erasedHolderRandom = 26

// UsedUp reports whether the code is used up after the given number of uses.
func (c *Code) UsedUp(used int64) bool { return c.Uses != Unlimited && used >= c.Uses }

// Due returns when the code's notice or expiry must be processed, or zero if neither is pending. A code in stock gets
// no notice, because it has no holder to notify.
func (c *Code) Due() time.Time {
	end := c.Expires()
	switch {
	case !c.State.Live() || end.IsZero():
		return time.Time{}
	case c.State == Active && !c.Noticed:
		return end.Add(-c.Notice)
	}
	return end
}
