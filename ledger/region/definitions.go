package region

import (
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
)

// Definitions holds the shared codes and the limits of a budget in one region, for the others to copy and compare.
type Definitions struct {
	// Codes holds the codes that have not ended, by [CodeName].
	Codes map[string]*CodeDefinition
	// Limits holds the limits that the budget lists. Only one that is to be copied has its exceptions.
	Limits []*ledger.Limit
	// Approvals is the number of approvals that the region requires to change a code or limit.
	Approvals int
	// Terms is nil if the region does not share them, because its store or its release is older than format 11.
	Terms *Terms
}

// CodeDefinition is a shared code without its usage. Terms.Uses is the region's part of the maximum. Only a code that is
// to be copied has its Payload.
type CodeDefinition struct {
	Text string
	coupon.Terms
	PayloadHash                uint64
	Paused, AllRegions, Copied bool
}

// DefinitionOf returns what a region reports of a shared code.
func DefinitionOf(c *coupon.Code) *CodeDefinition {
	d := &CodeDefinition{
		Text: c.Text, Terms: c.Terms, PayloadHash: ledger.Hash64(0, c.Payload),
		Paused: c.Paused, AllRegions: c.AllRegions, Copied: c.Copied,
	}
	if !d.isOriginal() {
		d.Payload = ""
	}
	return d
}

func (d *CodeDefinition) isOriginal() bool { return d.AllRegions && !d.Copied }

// IsOriginal reports whether other regions copy the limit.
func IsOriginal(l *ledger.Limit) bool { return l.AllRegions && !l.Copied }

// code returns the named code, or nil. d may be nil.
func (d *Definitions) code(name string) *CodeDefinition {
	if d == nil {
		return nil
	}
	return d.Codes[name]
}

// limit returns the named limit, or nil. d may be nil.
func (d *Definitions) limit(name string) *ledger.Limit {
	if d == nil {
		return nil
	}
	if i := slices.IndexFunc(d.Limits, func(l *ledger.Limit) bool { return l.Name == name }); i >= 0 {
		return d.Limits[i]
	}
	return nil
}

// Copies is what the local region lacks of the codes and limits that were created for all regions.
type Copies struct {
	// Codes is keyed by [CodeName].
	Codes  map[string]coupon.Request
	Limits map[string]*ledger.Limit
}

// CopiesFor returns the copies that the local region, shares[0], has yet to create. They have no part of a maximum, which
// they receive like any other transfer.
func CopiesFor(id ledger.BudgetID, shares []Share) Copies {
	own := &shares[0]
	copies := Copies{Codes: map[string]coupon.Request{}, Limits: map[string]*ledger.Limit{}}
	if own.State == ledger.BudgetClosed {
		return copies
	}

	for _, other := range shares[1:] {
		if other.Definitions == nil {
			continue
		}

		for name, d := range other.Definitions.Codes {
			if d.isOriginal() && own.Definitions.code(name) == nil && !hasEnded(shares, name) {
				copies.Codes[name] = d.request(id)
			}
		}
		for _, l := range other.Definitions.Limits {
			if IsOriginal(l) && own.Definitions.limit(l.Name) == nil {
				copies.Limits[l.Name] = copyOfLimit(id.Tenant, l)
			}
		}
	}
	return copies
}

// hasEnded reports whether the named code has expired in the local region, or is revoked in any.
func hasEnded(shares []Share, name string) bool {
	text := strings.TrimPrefix(name, CodePrefix)
	revoked := func(s Share) bool { return s.Codes != nil && slices.Contains(s.Codes.Revoked, text) }
	expired := shares[0].Codes != nil && slices.Contains(shares[0].Codes.Expired, text)
	return expired || slices.ContainsFunc(shares, revoked)
}

func (d *CodeDefinition) request(id ledger.BudgetID) coupon.Request {
	r := coupon.Request{Budget: id, Text: d.Text, Kind: coupon.Shared, Terms: d.Terms, AllRegions: true, Copied: true, Paused: d.Paused}
	if d.Uses != coupon.Unlimited {
		r.Terms.Uses = coupon.NoUses
	}
	return r
}

func copyOfLimit(tenant string, original *ledger.Limit) *ledger.Limit {
	l := *original
	l.Tenant, l.Copied = tenant, true
	if len(l.By) == 0 {
		l.Max = 0
	}
	return &l
}

// BecomeUnlimited returns the names of the codes that the local region, shares[0], has created with no uses in order to
// receive them from a region where they are unlimited. It omits a code if any region has had a maximum for it.
func BecomeUnlimited(shares []Share) (names []string) {
	for name := range shares[0].Limits {
		unlimited := func(s Share) bool { return s.isUnlimited(name) }
		limited := func(s Share) bool { return s.hasHadUses(name) }

		isCode := strings.HasPrefix(name, CodePrefix)
		if isCode && !slices.ContainsFunc(shares, limited) && slices.ContainsFunc(shares[1:], unlimited) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// hasHadUses reports whether the region has or had a part of the named code, or knows of a maximum that was set for it.
func (s *Share) hasHadUses(name string) bool {
	part := s.Limits[name]
	total := s.Settings.Of(name).Find(SettingMax)
	return part.Balances.Funded != 0 || len(part.Sent) > 0 || total != nil && total.Value != coupon.Unlimited
}

// isUnlimited reports whether the region is known to have the named code without a maximum.
func (s *Share) isUnlimited(name string) bool {
	d := s.Definitions.code(name)
	return d != nil && d.Uses == coupon.Unlimited
}

// HasCode reports whether the other region has the named code with the same terms as the local region, whose share is s.
func (s *Share) HasCode(name string, other *Share) bool {
	own, theirs := s.Definitions.code(name), other.Definitions.code(name)
	return own != nil && theirs != nil && len(own.differences(theirs)) == 0
}
