package convert

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/region"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func definitionsMessage(d *region.Definitions) *cofferv1.ShareDefinitions {
	if d == nil {
		return nil
	}

	m := &cofferv1.ShareDefinitions{Approvals: uint32(d.Approvals)}
	if t := d.Terms; t != nil {
		m.Terms = &cofferv1.CampaignTerms{Discount: t.Discount, Automatic: t.Automatic, StartTime: Timestamp(t.Starts), EndTime: Timestamp(t.Ends)}
	}
	for _, name := range slices.Sorted(maps.Keys(d.Codes)) {
		c := d.Codes[name]
		m.Codes = append(m.Codes, &cofferv1.CodeDefinition{
			Code: c.Text, Uses: c.Uses, UsesPerCustomer: c.PerCustomer, StartTime: Timestamp(c.Starts), EndTime: Timestamp(c.Ends),
			Notice: durationpb.New(c.Notice), Events: c.Events, Fold: c.Fold, Paused: c.Paused,
			Payload: c.Payload, PayloadHash: c.PayloadHash, AllRegions: c.AllRegions, Copied: c.Copied,
		})
	}
	for _, l := range d.Limits {
		m.Limits = append(m.Limits, LimitMessage(l))
	}
	return m
}

// definitionsFrom converts another region's definitions, and skips those that are invalid. Its limits have no tenant.
func definitionsFrom(m *cofferv1.ShareDefinitions) *region.Definitions {
	if m == nil {
		return nil
	}

	d := &region.Definitions{Codes: map[string]*region.CodeDefinition{}, Approvals: int(m.GetApprovals())}
	if t := m.GetTerms(); t != nil {
		d.Terms = &region.Terms{Discount: t.GetDiscount(), Automatic: t.GetAutomatic()}
		if t.GetStartTime() != nil {
			d.Terms.Starts = t.GetStartTime().AsTime()
		}
		if t.GetEndTime() != nil {
			d.Terms.Ends = t.GetEndTime().AsTime()
		}
	}

	for _, c := range m.GetCodes() {
		canonical, badText := coupon.Canonical("code", c.GetCode())
		terms, badTerms := CodeTermsOf(&cofferv1.CodeTerms{
			UsesPerCustomer: c.GetUsesPerCustomer(), StartTime: c.GetStartTime(), EndTime: c.GetEndTime(), Notice: c.GetNotice(),
			Events: c.GetEvents(), Fold: c.GetFold(), Payload: c.GetPayload(),
		})
		if badText != nil || badTerms != nil {
			continue
		}

		terms.Uses = c.GetUses()
		d.Codes[region.CodePrefix+canonical] = &region.CodeDefinition{
			Text: c.GetCode(), Terms: terms, PayloadHash: c.GetPayloadHash(), Paused: c.GetPaused(), AllRegions: c.GetAllRegions(), Copied: c.GetCopied(),
		}
	}

	for _, v := range m.GetLimits() {
		if l, rejection := LimitOf("", v); rejection == nil {
			l.Copied, l.FoldAddresses = v.GetCopied(), v.GetFoldAddresses()
			d.Limits = append(d.Limits, l)
		}
	}
	return d
}
