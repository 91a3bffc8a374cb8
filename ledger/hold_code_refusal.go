package ledger

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// CodeReason is the internal reason for a CODE_REFUSED rejection. Support staff may see it. Shoppers must not, because
// it reveals which codes exist.
type CodeReason string

// Reasons to refuse a code. Receipts store them.
const (
	CodeUnknown       CodeReason = "UNKNOWN"
	CodeRevoked       CodeReason = "REVOKED"
	CodeExpired       CodeReason = "EXPIRED"
	CodeNotStarted    CodeReason = "NOT_STARTED"
	CodeOtherHolder   CodeReason = "OTHER_HOLDER"
	CodeOtherBudget   CodeReason = "OTHER_BUDGET"
	CodeNeedsCustomer CodeReason = "CUSTOMER_REQUIRED"
	CodeUsedUp        CodeReason = "USED_UP"
	CodeCustomerLimit CodeReason = "CUSTOMER_LIMIT"
	CodeExcluded      CodeReason = "CUSTOMER_EXCLUDED"
	CodeRepeated      CodeReason = "REPEATED"
	CodePaused        CodeReason = "PAUSED"
)

var codeReasons = map[CodeReason]string{
	CodeUnknown:       "does not exist",
	CodeRevoked:       "was revoked",
	CodeExpired:       "has expired",
	CodeNotStarted:    "is not valid yet",
	CodeOtherHolder:   "belongs to another customer",
	CodeOtherBudget:   "belongs to another budget",
	CodeNeedsCustomer: "requires the attribute " + CustomerAttribute,
	CodeUsedUp:        "has no uses left",
	CodeCustomerLimit: "has no uses left for this customer",
	CodeExcluded:      "has an exception of 0 uses for this customer",
	CodeRepeated:      "is already another benefit of the order",
	CodePaused:        "is paused",
}

// CodeReasons returns all reasons.
func CodeReasons() []CodeReason { return slices.Sorted(maps.Keys(codeReasons)) }

// Describe returns a sentence for support staff, such as "code SAVE20 has expired".
func (r CodeReason) Describe(code string) string { return "code " + code + " " + codeReasons[r] }

// Recorded reports whether a rejection for this reason is stored with the attempt. It is stored if the reason can go
// away, because a delayed duplicate could otherwise redeem the code after the caller has seen a rejection.
func (r CodeReason) Recorded() bool {
	return r == CodeUsedUp || r == CodeCustomerLimit || r == CodeExcluded || r == CodeNotStarted || r == CodePaused
}

// RefuseCode returns the rejection for a coupon code. The message is the same for every reason, so that shoppers cannot
// tell the reasons apart. Only the CodeReason field differs.
func RefuseCode(reason CodeReason) *Rejection {
	return &Rejection{Code: CodeRefused, Field: "code", Message: "is not valid for this order", CodeReason: reason}
}

// RefuseGuess returns the rejection for a caller who has tried too many invalid codes. subject names the attribute that
// identifies the caller, such as "customer".
func RefuseGuess(subject string, wait time.Duration) *Rejection {
	return &Rejection{
		Code: TooManyGuesses, Field: "code", RetryAfter: wait,
		Message: fmt.Sprintf("was not checked, because this %s has tried too many invalid codes", subject),
	}
}

// RefuseAnonymousGuess is like RefuseGuess for a caller who has none of the attributes that identify a shopper.
func RefuseAnonymousGuess(attributes []string, wait time.Duration) *Rejection {
	return &Rejection{
		Code: TooManyGuesses, Field: "attributes", RetryAfter: wait,
		Message: "lack " + strings.Join(attributes, " and ") + ", and the calls without them have tried too many invalid codes",
		Instead: "send " + strings.Join(attributes, " or ") + ", so that each shopper's guesses count separately",
	}
}

// IsAnonymousGuess reports whether r comes from RefuseAnonymousGuess.
func IsAnonymousGuess(r *Rejection) bool { return r.Code == TooManyGuesses && r.Field == "attributes" }

// HasCode reports whether the command presents a coupon code.
func (c *Command) HasCode() bool { return c.Code != "" || c.CodeID != "" }

// LacksCodeBudget reports whether the command, or a benefit of its cart, has a CodeID but no budget yet.
func (c *Command) LacksCodeBudget() bool {
	if c.Order != nil {
		return slices.ContainsFunc(c.Order.Benefits, func(b CartBenefit) bool { return b.CodeID != "" && b.Budget.IsZero() })
	}
	return c.CodeID != "" && c.Budget.IsZero() && c.Step == nil
}

// WithoutGuesses returns c, or a copy of it without the budgets that routing has guessed.
func (c *Command) WithoutGuesses() *Command {
	inCart := c.Order != nil && slices.ContainsFunc(c.Order.Benefits, func(b CartBenefit) bool { return b.BudgetGuessed })
	if !inCart && !c.BudgetGuessed {
		return c
	}
	plain := *c
	if !inCart {
		plain.Budget, plain.BudgetGuessed = BudgetID{}, false
		return &plain
	}
	plain.Order = new(*c.Order)
	plain.Order.Benefits = slices.Clone(c.Order.Benefits)
	for i := range plain.Order.Benefits {
		if b := &plain.Order.Benefits[i]; b.BudgetGuessed {
			b.Budget, b.BudgetGuessed = BudgetID{}, false
		}
	}
	return &plain
}

// differences returns the fields in which c differs from a stored request. The budget of a command with a code is
// compared only if the code is the same: routing may have taken it from the code, and a conflict must reveal nothing
// about another code.
func (c *Command) differences(request []byte) []string {
	fields := diffFields(c.Op, request, c.Canonical())
	if i := slices.Index(fields, "attributes"); i >= 0 && isAnonymized(c.Op, request) {
		fields = slices.Delete(fields, i, i+1)
	}
	if c.CodeID != "" && (c.Budget.IsZero() || slices.Contains(fields, "code")) {
		return slices.DeleteFunc(fields, func(field string) bool { return field == "budget" })
	}
	return fields
}

// CodeView is the state of the code that a command presents.
type CodeView struct {
	// Refusal is nil if the code can be redeemed.
	Refusal *Rejection
	// Uses lists the code's counters. It is empty if the code does not exist.
	Uses []Use
}

// checkCode reports done as false if the command has no coupon code or its code can be redeemed. Otherwise d is a
// rejection, or a request to load the code. It must run before any check of the budget, because a rejection by the
// budget would reveal that the code exists.
func checkCode(v *View, c *Command, a *Attempt) (d Decision, done bool) {
	switch {
	case c.CodeID == "":
		return Decision{}, false
	case v.Code == nil:
		return Decision{Need: NeedCode}, true
	case v.Code.Refusal == nil:
		return Decision{}, false
	}
	r := *v.Code.Refusal
	r.Attempt = c.Attempt
	d = reject(&r)
	if r.CodeReason.Recorded() && v.Bucket != nil && c.Currency == v.Budget.Currency {
		d = recordRejection(v, c, a, &r)
	}
	return d, true
}
