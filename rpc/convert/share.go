package convert

import (
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/redact"
	"github.com/coffer-ledger/coffer/ledger/region"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// SharesOf converts a budget's shares to a response. shares[0] must be the local share.
func SharesOf(shares []region.Share) *cofferv1.GetSharesResponse {
	sum := region.Add(shares)
	m := &cofferv1.GetSharesResponse{Region: shares[0].Region, Currency: shares[0].Currency, FundedMinor: sum.Funded}
	for i := range sum.Shares {
		m.Shares = append(m.Shares, shareOf(&sum.Shares[i]))
	}
	for _, transit := range sum.InTransit {
		m.InTransit = append(m.InTransit, &cofferv1.MoneyInTransit{FromRegion: transit.From, ToRegion: transit.To, AmountMinor: transit.Amount})
	}
	return m
}

func shareOf(s *region.Share) *cofferv1.Share {
	m := &cofferv1.Share{
		Region: s.Region, State: budgetStates.To(s.State), Balances: BalancesOf(s.Balances), Time: Timestamp(s.At),
		SentMinor: s.Sent, ReceivedMinor: s.Received, Drained: s.Drained, SpentPerHourMinor: s.Rate,
	}
	for _, name := range slices.Sorted(maps.Keys(s.Limits)) {
		l := s.Limits[name]
		m.Limits = append(m.Limits, &cofferv1.LimitShare{Limit: name, Max: l.Balances.Funded, Left: l.Balances.Available, Given: l.Sent, Got: l.Received})
	}
	if c := s.Codes; c != nil {
		m.Codes = &cofferv1.SharedCodes{Usable: c.Usable, Revoked: c.Revoked, Expired: c.Expired, Partial: c.Partial}
	}
	for _, v := range s.Settings {
		m.Settings = append(m.Settings, &cofferv1.SharedSetting{
			Limit: v.Limit, Name: string(v.Name), Attributes: attributesMessage(v.Subject), Value: v.Value, Time: Timestamp(v.At), Region: v.Region,
			Text: v.Text, EndTime: Timestamp(v.Ends),
		})
	}
	return m
}

// OwnShare returns the share of the region that sent m.
func OwnShare(m *cofferv1.GetSharesResponse) (s region.Share, ok bool) {
	for _, v := range m.GetShares() {
		if v.GetRegion() != m.GetRegion() {
			continue
		}
		s = region.Share{
			Region: v.GetRegion(), Currency: m.GetCurrency(), State: budgetStates.From(v.GetState()), Balances: balancesFrom(v.GetBalances()),
			Sent: v.GetSentMinor(), Received: v.GetReceivedMinor(), Drained: v.GetDrained(), Rate: v.GetSpentPerHourMinor(),
		}
		s.Limits = map[string]region.Share{}
		for _, l := range v.GetLimits() {
			s.Limits[l.GetLimit()] = region.Share{Balances: ledger.Balances{Funded: l.GetMax(), Available: l.GetLeft()}, Sent: l.GetGiven(), Received: l.GetGot()}
		}
		s.Settings = settingsOf(v.GetSettings())
		if c := v.GetCodes(); c != nil {
			s.Codes = &region.Codes{Usable: c.GetUsable(), Revoked: c.GetRevoked(), Expired: c.GetExpired(), Partial: c.GetPartial()}
		}
		return s, true
	}
	return s, false
}

// settingsOf converts shared settings, skipping those that are invalid or unknown to this version.
func settingsOf(all []*cofferv1.SharedSetting) (out region.Settings) {
	for _, m := range all {
		s := region.Setting{
			Limit: m.GetLimit(), Name: region.SettingName(m.GetName()), Subject: AttributesOf(m.GetAttributes()), Value: m.GetValue(),
			At: m.GetTime().AsTime().Truncate(time.Millisecond), Region: m.GetRegion(), Text: m.GetText(),
		}
		if m.GetEndTime() != nil {
			s.Ends = m.GetEndTime().AsTime().Truncate(time.Millisecond)
		}
		if s.Valid() {
			out = append(out, s)
		}
	}
	return out
}

// RegionOf converts a region to a message, redacting credentials.
func RegionOf(r *region.Region) *cofferv1.Region {
	return &cofferv1.Region{Region: r.Name, Address: redact.URL(r.Address), Drained: r.Drained, SeenTime: Timestamp(r.Seen), Error: Text(redact.Text(r.Error))}
}
