package ledger

import (
	"cmp"
	"slices"
	"strings"
)

// ErasedAttribute marks an attempt whose personal attributes were removed. Its value is the ID of the erasure, or
// ErasedByPolicy.
const ErasedAttribute = "erased"

// ErasedByPolicy is the value of ErasedAttribute in archive files, and after the retention of attributes has passed.
const ErasedByPolicy = "policy"

// Personal reports whether an attribute counts as personal data. All do, except those with the names to keep and those
// that select grants and regions.
func (a Attribute) Personal(keep []string) bool {
	return a.Name != KindAttribute && a.Name != HomeAttribute && a.Name != ErasedAttribute && !slices.Contains(keep, a.Name)
}

// Anonymize replaces the attempt's personal attributes, also in its receipts, with ErasedAttribute and the given value.
// The attempt then counts only in counters without a subject, and the caller must account for the rest of its usage.
// Anonymize reports whether there was anything to replace. It does not write to the attempt's slices.
func (a *Attempt) Anonymize(mark string, keep []string) bool {
	personal := func(at Attribute) bool { return at.Personal(keep) }
	if !slices.ContainsFunc(a.Attributes, personal) {
		hadFormer := slices.ContainsFunc(a.FormerAttributes(), personal)
		if hadFormer {
			a.ForgetFormerAttributes()
		}
		return hadFormer
	}
	kept := []Attribute{{ErasedAttribute, mark}}
	for _, at := range a.Attributes {
		if !personal(at) && at.Name != ErasedAttribute {
			kept = append(kept, at)
		}
	}
	slices.SortFunc(kept, func(x, y Attribute) int { return cmp.Compare(x.Name, y.Name) })
	a.Attributes = kept
	a.Uses = slices.DeleteFunc(slices.Clone(a.Uses), func(u Use) bool { return u.Of != 0 })
	a.ForgetFormerAttributes()
	for i := range a.Receipts {
		a.Receipts[i].Limits = anonymousLimits(a.Receipts[i].Limits)
	}
	return true
}

// ForgetFormerAttributes rewrites the request that opened the attempt, as if it had had the current attributes.
func (a *Attempt) ForgetFormerAttributes() {
	a.Receipts = slices.Clone(a.Receipts)
	for i := range a.Receipts {
		rc := &a.Receipts[i]
		fields, ok := splitFields(rc.Request)
		index := slices.Index(fieldNames(rc.Op), "attributes")
		if !ok || index < 0 || index >= len(fields) {
			continue
		}
		fields[index] = canonicalAttributes(a.Attributes)
		rc.Request = []byte{rc.Request[0]}
		for _, field := range fields {
			rc.Request = appendField(rc.Request, field)
		}
	}
}

// AnonymizeLimits removes the subjects of limits from a stored rejection.
func (r *Rejection) AnonymizeLimits() {
	if r.Code == LimitReachedCode {
		r.Limits = anonymousLimits(r.Limits)
		r.Message = cmp.Or(limitRejection(r.Limits).Message, "a limit was reached")
	}
}

func anonymousLimits(reached []LimitReached) []LimitReached {
	reached = slices.Clone(reached)
	for i := range reached {
		subject := slices.Clone(reached[i].Subject)
		for j := range subject {
			subject[j].Value = ErasedAttribute
		}
		reached[i].Subject = subject
	}
	return reached
}

// isAnonymized reports whether a stored request has lost its attributes, so that those of a retry cannot be compared.
func isAnonymized(op Op, request []byte) bool {
	attributes := subjectSeparator + requestField(op, request, "attributes")
	return strings.Contains(attributes, subjectSeparator+ErasedAttribute+"=")
}
