package coupon

import (
	"cmp"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Record is a code with its state in another system.
type Record struct {
	Budget ledger.BudgetID
	Text   string
	// Kind defaults to Unique. State defaults to InStock if the code can be claimed, and otherwise to Active.
	Kind  Kind
	State State
	Terms Terms
	// Used counts the uses so far. UsedUp states that none is left, whatever their number.
	Used   int64
	UsedUp bool
	Paused bool

	Holder, ClaimKey, Batch string

	// implied is what UsedUp has added to Used.
	implied int64
	// claimable is set by AllowClaims, and withheld by WithholdIfNew.
	claimable, withheld bool
}

// AllowClaims lets the record put its code into the stock, even if an earlier record has kept it out.
func (r *Record) AllowClaims() { r.claimable = !r.Terms.NoClaims }

// WithholdIfNew keeps a new code out of the stock, unless the record has a state. An existing code stays where it is.
func (r *Record) WithholdIfNew() {
	mayGoIntoStock := cmp.Or(r.Kind, Unique) == Unique && r.State == 0 && !r.UsedUp
	if mayGoIntoStock && !r.Terms.NoClaims {
		r.Terms.NoClaims, r.withheld = true, true
	}
}

// Origin is what a code remembers of the last [Record] that was applied to it.
type Origin struct {
	// Digest identifies the record's values. It is 0 if there was no record.
	Digest uint64
	// Uses is the record's maximum. The code's own maximum differs once uses have moved between regions.
	Uses int64
	// Implied is the part of the imported uses that only the record's state stood for.
	Implied int64
	// Paused is set if the record paused the code, so that a later one may resume it.
	Paused bool
}

// Normalize fills in defaults and validates the fields other than the budget and the text.
func (r *Record) Normalize() *ledger.Rejection {
	if r.Used < 0 || r.Used > ledger.MaxSum {
		return ledger.Invalid("used", fmt.Sprint(r.Used), fmt.Sprintf("0 to %d", int64(ledger.MaxSum)), "is out of range")
	}
	r.Kind = cmp.Or(r.Kind, Unique)
	r.Terms = r.Terms.withDefaults(r.Kind)
	if r.UsedUp {
		if r.Terms.Uses == Unlimited {
			r.Terms.Uses = max(r.Used, 1)
		}
		r.implied = max(0, r.Terms.Uses-r.Used)
		r.Used += r.implied
	}
	r.State = cmp.Or(r.State, InStock)
	if r.State == InStock && (r.Kind != Unique || r.Holder != "" || r.Used > 0 || r.Terms.NoClaims) {
		r.State = Active
	}
	if r.Kind != Unique {
		r.Batch = ""
	}
	switch {
	case r.Holder != "" && r.Kind == Shared:
		return ledger.Invalid("customer", ledger.Excerpt(r.Holder), "a unique code or a gift card", "cannot hold a shared code")
	case r.Holder == "" && r.ClaimKey != "":
		return ledger.Invalid("claim_key", ledger.Excerpt(r.ClaimKey), "a claim with a customer", "has no customer")
	}
	return cmp.Or(r.Terms.check(), ledger.CheckOptionalID("customer", r.Holder),
		ledger.CheckOptionalID("claim_key", r.ClaimKey), ledger.CheckOptionalID("batch_id", r.Batch))
}

// origin returns the record's Origin. Digests are stored, so a new field must leave those of older records unchanged.
func (r *Record) origin() Origin {
	t := &r.Terms
	numbers := fmt.Sprint(uint8(r.State), r.Used, t.Uses, t.PerCustomer, t.Starts.UnixMilli(), t.Ends.UnixMilli(),
		int64(t.ValidFor), int64(t.Notice), t.ClaimLimit, t.Events)
	if r.Paused || t.Fold {
		numbers += fmt.Sprint(r.Paused, t.Fold)
	}
	digest := ledger.Hash64(0, numbers, t.Payload, r.Holder, r.ClaimKey) | 1
	return Origin{Digest: digest, Uses: t.Uses, Implied: r.implied, Paused: r.Paused}
}

// Apply returns the code to store under id for a normalized record. old is the stored code or nil, and b is the
// record's budget. If the record was the last one applied, the result is old. Only an imported code can be replaced.
func (r *Record) Apply(now time.Time, id string, b *ledger.Budget, old *Code) (*Code, *ledger.Rejection) {
	c := &Code{
		Budget: r.Budget, ID: id, Text: r.Text, Kind: r.Kind, State: r.State, Terms: r.Terms, Holder: r.Holder,
		Claim: Claim{Key: r.ClaimKey}, Batch: r.Batch, Created: now, Version: 1, Origin: r.origin(), Paused: r.Paused,
	}
	if c.Holder != "" {
		c.assignAt(now, b)
	}
	if c.State == Revoked {
		c.Reason = "imported as revoked"
	}
	var rej *ledger.Rejection
	switch {
	case old == nil:
		rej = checkBudget(now, b, c.Kind)
	case old.Budget != c.Budget, old.Kind != c.Kind, old.State == Pending, old.Origin.Digest == 0 && old.Line == 0:
		rej = Exists("code", old)
	case old.Origin.Digest == c.Origin.Digest:
		return old, nil
	default:
		rej = c.succeed(old, r.claimable)
	}
	c.State = c.StateAt(now)
	return c, rej
}

// succeed carries over to c what has happened here to the code that it replaces.
func (c *Code) succeed(old *Code, claimable bool) *ledger.Rejection {
	conflict := func(message string) *ledger.Rejection {
		return &ledger.Rejection{
			Code: ledger.CodeIllegalState, Field: "code", Value: old.Masked(), State: old.State.String(), Message: message,
			Instead: "remove or correct this record",
		}
	}
	claimed := old.Claim.Key != ""
	switch {
	case old.State == Revoked && c.State.Live():
		return conflict("is revoked, and cannot become valid again")
	case c.Fold != old.Fold:
		return conflict("was imported with another value of fold, which its counts depend on")
	case claimed && c.Holder != "" && c.Holder != old.Holder:
		return conflict("was claimed by another customer")
	case claimed || c.Holder == old.Holder:
		c.Holder, c.Assigned, c.Claim = old.Holder, old.Assigned, old.Claim
	}
	returnsToStock := claimable && old.NoClaims && old.Holder == ""
	if old.State == Revoked || old.State == Active && c.State == InStock && !returnsToStock {
		c.State, c.Reason = old.State, old.Reason
	}
	if c.State == InStock && c.Holder != "" {
		c.State = Active
	}
	if c.Uses != Unlimited && old.hasImportedMaximum() {
		c.Uses = max(0, c.Uses+old.Uses-old.Origin.Uses)
	}
	c.Text, c.Batch, c.Line, c.Created, c.Version = old.Text, old.Batch, old.Line, old.Created, old.Version+1
	c.BatchPaused, c.AllRegions, c.Copied = old.BatchPaused, old.AllRegions, old.Copied
	if old.pausedHere() {
		c.Paused, c.Origin.Paused = true, false
	}
	c.Exceptions, c.Changes, c.FirstTerms = old.Exceptions, old.Changes, old.FirstTerms
	c.Noticed = old.Noticed && c.Expires().Equal(old.Expires())
	return nil
}

// hasImportedMaximum reports whether the code's maximum is that of its record, plus what has changed here.
func (c *Code) hasImportedMaximum() bool {
	return c.Origin.Digest != 0 && c.Origin.Uses != Unlimited && c.Uses != Unlimited
}

func (c *Code) pausedHere() bool { return c.Paused && c.Changes > 0 && !c.Origin.Paused }
