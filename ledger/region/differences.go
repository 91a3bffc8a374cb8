package region

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/coupon"
)

// Differences says how the codes, limits and terms of a budget differ between regions, by their names in [Share.Limits]
// or [TermsName]. An empty text stands for a comparison that must wait, because a change is still on its way.
type Differences map[string]string

// Compare returns how the codes and limits of the local region, shares[0], differ from those of the others. It compares
// the campaign's terms, every shared code that two regions have, and the limits that were created for all regions.
func Compare(shares []Share) Differences {
	own, found := &shares[0], Differences{}
	if own.Definitions == nil {
		return found
	}

	for i := range shares[1:] {
		other := &shares[i+1]
		found.addTerms(own, other)

		for name, d := range own.Definitions.Codes {
			if theirs := other.Definitions.code(name); theirs != nil {
				found.add(name, own, other, d.differences(theirs), d.AllRegions || theirs.AllRegions)
			}
		}

		for _, l := range own.Definitions.Limits {
			if theirs := other.Definitions.limit(l.Name); theirs != nil && (l.AllRegions || theirs.AllRegions) {
				found.add(l.Name, own, other, limitDifferences(l, theirs), true)
			}
		}
	}

	found.addUndivided(shares)
	return found
}

// add records the fields in which a code or limit differs from that of another region. If it is for all regions, its maximum
// was meant as the total, so only one of them may have started with a part.
func (d Differences) add(name string, own, other *Share, fields []string, allRegions bool) {
	twice := allRegions && own.firstPart(name) > 0 && other.firstPart(name) > 0
	if len(fields) == 0 && !twice {
		return
	}

	ours, theirs := own.Settings.Of(name), other.Settings.Of(name)
	changing := len(ours.Missing(theirs)) > 0 || len(theirs.Missing(ours)) > 0
	switch _, known := d[name]; {
	case d[name] != "":
	case changing && !known:
		d[name] = ""
	case changing:
	case len(fields) > 0:
		d[name] = fmt.Sprintf("differs between regions %s and %s in %s; set the right values in any region, or replace it",
			own.Region, other.Region, strings.Join(fields, ", "))
	case ours.Find(SettingMax) == nil:
		d[name] = fmt.Sprintf("was created in both regions %s and %s, so their maxima add up; set the total in any region",
			own.Region, other.Region)
	}
}

// firstPart returns the region's part of a maximum, without what it has exchanged with others.
func (s *Share) firstPart(name string) int64 {
	part := s.Limits[name]
	first := part.Balances.Funded
	for _, sent := range part.Sent {
		first += sent
	}
	for _, received := range part.Received {
		first -= received
	}
	return first
}

// addUndivided records the codes that have no uses in the local region, and cannot receive any.
func (d Differences) addUndivided(shares []Share) {
	own := &shares[0]
	for name, code := range own.Definitions.Codes {
		_, divided := own.Limits[name]
		if code.Uses == 0 && !divided && d[name] == "" {
			d[name] = fmt.Sprintf("has no uses in region %s, and regions exchange those of only %d codes of a budget; revoke another code",
				own.Region, MaxCodes)
		}
	}
}

// differences returns the names of the terms that decide who gets what, and that differ.
func (d *CodeDefinition) differences(other *CodeDefinition) (fields ledger.Diff) {
	fields.Add("uses (unlimited in only one)", (d.Uses == coupon.Unlimited) == (other.Uses == coupon.Unlimited))
	fields.Add(fmt.Sprintf("uses per customer (%s and %s)", maximum(d.PerCustomer), maximum(other.PerCustomer)), d.PerCustomer == other.PerCustomer)
	fields.Add("fold", d.Fold == other.Fold)
	fields.Add("start", d.Starts.Equal(other.Starts))
	fields.Add("end", d.Ends.Equal(other.Ends))
	fields.Add("payload", d.PayloadHash == other.PayloadHash)
	return fields
}

func maximum(perCustomer int64) string {
	if perCustomer == 0 {
		return "unlimited"
	}
	return fmt.Sprint(perCustomer)
}

func limitDifferences(a, b *ledger.Limit) (fields ledger.Diff) {
	fields.Add("currency", a.Currency == b.Currency)
	fields.Add("attributes", slices.Equal(a.By, b.By) && a.Fold == b.Fold && a.SkipMissing == b.SkipMissing)
	fields.Add("maximum", len(a.By) == 0 || a.Max == b.Max)
	fields.Add("period", a.Per == b.Per && a.PerCount == b.PerCount && a.Zone == b.Zone && a.Anchor.Equal(b.Anchor))
	fields.Add("start", a.Starts.Equal(b.Starts))
	fields.Add("end", a.Ends.Equal(b.Ends))
	fields.Add("pause", a.Paused == b.Paused)
	return fields
}

// Label returns a name of [Share.Limits] for people, such as "code SAVE20" or "limit first-100".
func Label(name string) string {
	if name == TermsName {
		return "the campaign's discount or schedule"
	}
	if text, isCode := strings.CutPrefix(name, CodePrefix); isCode {
		return "code " + text
	}
	return "limit " + name
}

// DifferenceCase returns the case for one element of [Differences].
func DifferenceCase(id ledger.BudgetID, name, difference string) casefile.Case {
	return casefile.Case{
		Tenant: id.Tenant, Kind: casefile.TermsDiffer, Subject: id.String() + "/" + strings.TrimPrefix(name, CodePrefix), Budget: id,
		Evidence: Label(name) + " " + difference,
	}
}
