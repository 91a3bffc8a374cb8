package ledger

import (
	"slices"
	"strings"
)

// relabel replaces the attempt's attributes, and reports whether that changed them. Every attribute that a use counts
// by must keep its value, so the attempt stays in the same counters.
func (a *Attempt) relabel(attributes []Attribute) bool {
	if slices.Equal(a.Attributes, attributes) {
		return false
	}
	a.Uses = slices.Clone(a.Uses)
	for i := range a.Uses {
		u := &a.Uses[i]
		var mask uint8
		for j, old := range a.Attributes {
			if u.Of&(1<<j) == 0 {
				continue
			}
			if k := slices.Index(attributes, old); k >= 0 {
				mask |= 1 << k
			}
		}
		u.Of = mask
	}
	a.Attributes = attributes
	return true
}

// FormerAttributes returns the attributes with which the attempt was opened, if a revision has replaced them since.
func (a *Attempt) FormerAttributes() (former []Attribute) {
	rc := a.receipt(OpReserve, "")
	if rc == nil || a.LastAdjustment() == nil {
		return nil
	}
	for pair := range strings.SplitSeq(requestField(OpReserve, rc.Request, "attributes"), subjectSeparator) {
		name, value, ok := strings.Cut(pair, "=") // a name has no "="
		if at := (Attribute{name, value}); ok && !slices.Contains(a.Attributes, at) {
			former = append(former, at)
		}
	}
	return former
}

// AttributesRead returns the names of the attributes that the attempt counts by, or that would decide a new hold in its
// budget, which has the given limits. It leaves out those that a coupon code reads.
func (a *Attempt) AttributesRead(b *Budget, limits ActiveLimits) (names []string) {
	for i, at := range a.Attributes {
		if slices.ContainsFunc(a.Uses, func(u Use) bool { return u.Of&(1<<i) != 0 }) {
			names = append(names, at.Name)
		}
	}
	for i := range limits {
		names = append(names, limits[i].Limit.By...)
	}
	if b.Kind == KindWallet {
		names = append(names, KindAttribute)
	}
	if b.Policy.Region != "" {
		names = append(names, HomeAttribute)
	}
	return names
}
