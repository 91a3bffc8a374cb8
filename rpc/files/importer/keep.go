package importer

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// unstated returns the fields for which the file has no column and the options no value. They keep their stored values.
func (f *File) unstated() (fields []string) {
	if f.opt.Kind == Usage {
		return f.unstatedOfUsage()
	}

	holder := "customer"
	if f.opt.Kind == Wallets {
		holder = "holder"
	}

	t := cmp.Or(f.opt.Terms, &cofferv1.CodeTerms{})
	hasStates := f.has("state")
	stated := map[string]bool{
		"state":    hasStates || f.has("active") || f.has("disabled"),
		"expired":  hasStates || f.has("expired"),
		"used":     f.has("used") || f.has("redeemed"),
		"customer": f.has(holder),
		"kind":     f.has("kind") || f.opt.Kind == Wallets,
	}

	// These have a column of their own name, or else an option.
	for field, hasOption := range map[string]bool{
		"max_uses":            t.Uses != nil,
		"per_customer":        t.GetUsesPerCustomer() != 0,
		"starts":              t.GetStartTime() != nil,
		"ends":                t.GetEndTime() != nil || f.has("ends_utc"),
		"valid_for_ms":        t.GetValidFor().AsDuration() != 0,
		"notice_ms":           t.GetNotice().AsDuration() != 0,
		"claims_per_customer": t.GetClaimsPerCustomer() > 1, // the default is 1
		"events":              t.GetEvents(),
		"fold":                t.GetFold(),
		"no_claims":           t.GetNoClaims(),
		"payload":             t.GetPayload() != "" || len(f.payload) > 0 || f.hasDiscountColumns(),
		"priority":            false,
		"kinds":               false,
		"free":                false,
	} {
		stated[field] = hasOption || f.has(field)
	}

	maps.DeleteFunc(stated, func(_ string, isStated bool) bool { return isStated })
	return slices.Sorted(maps.Keys(stated))
}

func (f *File) unstatedOfUsage() []string {
	switch {
	case f.has("uses"), !f.has("order"): // without orders, the number of rows states the uses
		return nil
	case f.has("state"), len(f.filters) > 0:
		return []string{"uses"}
	}
	return []string{"uses", "state"}
}

// payloadKeys returns the members of the payload that a row states, or nil if its payload replaces the stored one whole.
func (f *File) payloadKeys(translated bool) (keys []string) {
	if translated {
		return nil
	}

	if f.hasDiscountColumns() {
		return f.discountKeys()
	}

	// A row that has gained a restriction loses its earlier translation.
	if f.opt.Translate {
		keys = slices.Clone(coupon.DiscountKeys)
	}
	for _, i := range f.payload {
		keys = append(keys, payloadKey(f.Mapping[i].Name))
	}
	return keys
}

func payloadKey(heading string) string { return strings.ReplaceAll(strings.ToLower(heading), " ", "_") }
