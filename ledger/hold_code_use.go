package ledger

import (
	"slices"
	"strings"
)

// CustomerAttribute is the name of the attribute that identifies the customer. Coupon codes use it to check who holds a
// code and to enforce per-customer limits.
const CustomerAttribute = "customer"

// MaxUses is the maximum length of Attempt.Uses: one element for each of the budget's limits, plus two for a coupon
// code's total and per-customer counters.
const MaxUses = MaxLimits + 2

// A coupon code's redemptions are counted by limit counters, named by one of these prefixes followed by the code's ID.
// The prefixes start with a control character, so they cannot collide with a limit's name.
const (
	codeUsePrefix     = subjectSeparator
	uniqueUsePrefix   = codeUsePrefix + "u"
	sharedUsePrefix   = codeUsePrefix + "s"
	customerUsePrefix = codeUsePrefix + "c"
)

// CodeUse returns the [Use] that counts all redemptions of a coupon code.
func CodeUse(id string, shared bool) Use {
	if shared {
		return Use{Limit: sharedUsePrefix + id}
	}
	return Use{Limit: uniqueUsePrefix + id}
}

// CustomerCodeUse returns the [Use] that counts one customer's redemptions of a code. It returns false if the
// attributes name no customer.
func CustomerCodeUse(id string, attributes []Attribute) (Use, bool) {
	index := slices.IndexFunc(attributes, func(a Attribute) bool { return a.Name == CustomerAttribute })
	if index < 0 {
		return Use{}, false
	}
	return Use{Limit: customerUsePrefix + id, Of: 1 << index}, true
}

// CodeID returns the ID of the code whose redemptions u counts, or "" if u belongs to a limit.
func (u *Use) CodeID() string {
	if len(u.Limit) <= len(uniqueUsePrefix) || !strings.HasPrefix(u.Limit, codeUsePrefix) {
		return ""
	}
	return u.Limit[len(uniqueUsePrefix):]
}

// Pooled reports whether u's counter is divided into per-bucket shares, so that buckets do not contend for it. The
// counters of global limits and of shared coupon codes are pooled.
func (u *Use) Pooled() bool { return u.Of == 0 && !strings.HasPrefix(u.Limit, uniqueUsePrefix) }

// Label returns "limit NAME" or "code ID", for messages.
func (u *Use) Label() string {
	if id := u.CodeID(); id != "" {
		return "code " + id
	}
	return "limit " + u.Limit
}

// CodeID returns the ID under which commands present the attempt's code, or "". All codes that have had the same text
// share it.
func (a *Attempt) CodeID() string {
	id, _, _ := strings.Cut(a.RedeemedCode(), "-")
	return id
}

// RedeemedCode returns the ID of the code that the attempt redeems, or "". If that code reuses the text of an earlier
// one, its ID ends in a dash and a number.
func (a *Attempt) RedeemedCode() string {
	for i := range a.Uses {
		if id := a.Uses[i].CodeID(); id != "" {
			return id
		}
	}
	return ""
}

// AttributeValue returns the value of the named attribute, or "".
func AttributeValue(attributes []Attribute, name string) string {
	for _, a := range attributes {
		if a.Name == name {
			return a.Value
		}
	}
	return ""
}
