package coupon

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Bounds of terms and claims.
const (
	// MaxPayloadBytes, MaxInputsBytes and MaxReasonBytes bound a payload, a claim's inputs and a revocation's reason.
	MaxPayloadBytes = 1024
	MaxInputsBytes  = 2048
	MaxReasonBytes  = 256
	// MaxClaimLimit is the maximum number of codes that a customer may claim from one budget.
	MaxClaimLimit = 100
	// MaxValidity bounds Terms.ValidFor and Terms.Notice.
	MaxValidity = 3660 * 24 * time.Hour
	// minDerivedPlaceholders is large enough that two codes from Request.derive are very unlikely to collide.
	minDerivedPlaceholders = 12
)

// NoUses is the value of Terms.Uses that requests a shared code with zero uses. It exists because a value of 0 in a
// request selects the default.
const NoUses = -2

// withDefaults returns the terms as they are stored for a code of the given kind.
func (t Terms) withDefaults(kind Kind) Terms {
	switch {
	case t.Uses == NoUses && kind == Shared:
		t.Uses = 0
	case t.Uses != 0:
	case kind == Unique:
		t.Uses = 1
	default:
		t.Uses = Unlimited
	}
	t.ClaimLimit = cmp.Or(t.ClaimLimit, 1)
	t.Starts, t.Ends = t.Starts.UTC().Truncate(time.Millisecond), t.Ends.UTC().Truncate(time.Millisecond)
	t.ValidFor, t.Notice = t.ValidFor.Truncate(time.Millisecond), t.Notice.Truncate(time.Millisecond)
	return t
}

// check validates terms to which withDefaults has been applied.
func (t *Terms) check() *ledger.Rejection {
	outOfRange := func(field string, value any, allowed string, args ...any) *ledger.Rejection {
		return ledger.Invalid("terms."+field, fmt.Sprint(value), fmt.Sprintf(allowed, args...), "is out of range")
	}
	switch {
	case t.Uses == NoUses:
		return outOfRange("uses", 0, "1 or more, or -1 for unlimited; 0 only for a shared code")
	case t.Uses < Unlimited || t.Uses > ledger.MaxSum:
		return outOfRange("uses", t.Uses, "1 to %d, or -1 for unlimited", int64(ledger.MaxSum))
	case t.PerCustomer < 0 || t.PerCustomer > ledger.MaxSum:
		return outOfRange("uses_per_customer", t.PerCustomer, "0 to %d", int64(ledger.MaxSum))
	case t.ClaimLimit < 1 || t.ClaimLimit > MaxClaimLimit:
		return outOfRange("claims_per_customer", t.ClaimLimit, "1 to %d", MaxClaimLimit)
	case t.ValidFor < 0 || t.ValidFor > MaxValidity:
		return outOfRange("valid_for", t.ValidFor, "0s to %s", MaxValidity)
	case t.Notice < 0 || t.Notice > MaxValidity:
		return outOfRange("notice", t.Notice, "0s to %s", MaxValidity)
	case t.Notice > 0 && t.Ends.IsZero() && t.ValidFor == 0:
		return ledger.Invalid("terms.notice", t.Notice.String(), "a notice with end_time or valid_for", "is set for a code that never expires")
	case !t.Ends.IsZero() && !t.Ends.After(t.Starts):
		return ledger.Invalid("terms.end_time", t.Ends.Format(time.RFC3339), "after "+t.Starts.Format(time.RFC3339), "is not after the start")
	}
	return checkSize("terms.payload", t.Payload, MaxPayloadBytes)
}

// checkNew rejects terms under which a new code would already have expired.
func (t *Terms) checkNew(now time.Time) *ledger.Rejection {
	if !t.Ends.IsZero() && !t.Ends.After(now) {
		return ledger.Invalid("terms.end_time", t.Ends.Format(time.RFC3339), "after "+now.Format(time.RFC3339), "is in the past")
	}
	return nil
}

func checkSize(field, s string, limit int) *ledger.Rejection {
	if len(s) > limit {
		return ledger.Invalid(field, fmt.Sprintf("of %d bytes", len(s)), fmt.Sprintf("%d bytes", limit), "is too long")
	}
	return nil
}

// CheckReason validates the reason for a revocation.
func CheckReason(reason string) *ledger.Rejection { return checkSize("reason", reason, MaxReasonBytes) }

// checkBudget rejects a budget that can never pay for a new code of the given kind.
func checkBudget(now time.Time, b *ledger.Budget, kind Kind) *ledger.Rejection {
	r := &ledger.Rejection{Field: "budget", Value: b.ID.String(), State: b.State.String()}
	switch wallet := b.Kind == ledger.KindWallet; {
	case wallet && kind != GiftCard:
		r.Code, r.Message, r.Instead = ledger.BudgetKindMismatch, "is a wallet", "name a promotion budget, or create a gift card"
	case !wallet && kind == GiftCard:
		r.Code, r.Message, r.Instead = ledger.BudgetKindMismatch, "is not a wallet", "name a wallet for a gift card"
	case b.State == ledger.BudgetClosed:
		r.Code, r.Message = ledger.BudgetClosedCode, "is closed"
	case !b.Policy.Ends.IsZero() && !now.Before(b.Policy.Ends):
		r.Code, r.Message, r.Instead = ledger.BudgetEnded, "has ended", "use another budget, or give it a later end"
	default:
		return nil
	}
	return r
}

// Request describes one code to create.
type Request struct {
	Budget ledger.BudgetID
	// Text is the code. If Key is set, it must be empty, and the code is generated from Pattern.
	Text         string
	Key, Pattern string
	// Kind defaults to GiftCard for a wallet, to Unique for a generated code or one with a holder, and otherwise to
	// Shared.
	Kind   Kind
	Holder string
	// Terms.Uses defaults to 1 for a unique code, and otherwise to Unlimited.
	Terms Terms
}

// derive returns the text of the requested code. A generated text is a deterministic function of the secret and the
// request, so a repeated request yields the same code without a stored receipt.
func (r *Request) derive(secret *Secret) (string, *ledger.Rejection) {
	if r.Key == "" && r.Pattern == "" {
		return r.Text, nil
	}
	if r.Text != "" {
		return "", &ledger.Rejection{Code: ledger.InvalidArgument, Field: "code", Message: "cannot be combined with idempotency_key or pattern, which generate a code"}
	}
	p, rej := ParsePattern(cmp.Or(r.Pattern, DefaultPattern))
	if rej = cmp.Or(ledger.CheckID("idempotency_key", r.Key), rej); rej != nil {
		return "", rej
	}
	if p.Placeholders() < minDerivedPlaceholders {
		return "", ledger.Invalid("pattern", ledger.Excerpt(r.Pattern), fmt.Sprintf("at least %d; use a batch for shorter codes", minDerivedPlaceholders), "has too few placeholders")
	}
	mac := hmac.New(sha256.New, secret[:])
	mac.Write([]byte(strings.Join([]string{"", r.Budget.Tenant, r.Budget.String(), r.Key}, "\x00"))) // the leading empty string keeps this input distinct from those of Secret.ID
	return p.Generator([32]byte(mac.Sum(nil)))(), nil
}

// Identify returns the ID and text of the requested code.
func (r *Request) Identify(secret *Secret) (id, text string, rej *ledger.Rejection) {
	if text, rej = r.derive(secret); rej != nil {
		return "", "", rej
	}
	canonical, rej := Canonical("code", text)
	return secret.ID(r.Budget.Tenant, canonical), text, rej
}

// Create validates r and returns the code to store. The arguments id and text come from [Request.Identify], and
// existing is the stored code with that ID, or nil. If an identical request created the stored code, Create returns
// that code and sets replayed.
func Create(now time.Time, r *Request, id, text string, b *ledger.Budget, existing *Code) (c *Code, replayed bool, rej *ledger.Rejection) {
	kind := r.Kind
	switch {
	case kind != 0:
	case b.Kind == ledger.KindWallet:
		kind = GiftCard
	case r.Key != "" || r.Holder != "":
		kind = Unique
	default:
		kind = Shared
	}
	c = &Code{Budget: r.Budget, ID: id, Text: text, Kind: kind, State: Active, Terms: r.Terms.withDefaults(kind), Holder: r.Holder, Created: now, Version: 1}
	if rej = cmp.Or(ledger.CheckOptionalID("customer", r.Holder), c.check()); rej != nil {
		return nil, false, rej
	}
	switch e := existing; {
	case r.Holder != "" && kind == Shared:
		return nil, false, ledger.Invalid("customer", ledger.Excerpt(r.Holder), "a unique code or a gift card", "cannot hold a shared code")
	case r.Holder == "" && c.ValidFor > 0:
		return nil, false, ledger.Invalid("terms.valid_for", c.ValidFor.String(), "end_time, or valid_for with a customer", "is set for a code that never gets a holder")
	case e == nil:
	case e.Batch == "" && e.Budget == c.Budget && e.Text == text && e.Kind == kind && e.Holder == c.Holder && e.createdWith(c.Terms):
		return e, true, nil
	default:
		return nil, false, Exists("code", e)
	}
	if r.Holder != "" {
		c.Assigned = now
	}
	return c, false, cmp.Or(c.checkNew(now), checkBudget(now, b, kind))
}

// createdWith reports whether c was created with the terms t. It does not compare Uses if that field has changed since,
// as it does when uses move between regions.
func (c *Code) createdWith(t Terms) bool {
	if c.Version > 1 {
		t.Uses = c.Uses
	}
	return c.Terms == t
}

// Exists returns the rejection for a new code that has the same canonical form as the existing code owner.
func Exists(field string, owner *Code) *ledger.Rejection {
	r := &ledger.Rejection{Code: ledger.CodeExists, Field: field, Value: owner.Masked(), State: owner.State.String(), Message: "already belongs to budget " + owner.Budget.String()}
	if owner.Batch != "" {
		r.Message += ", in batch " + owner.Batch
	}
	return r
}
