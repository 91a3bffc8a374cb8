package convert

import (
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// SharesOf converts a budget's shares to a response. shares[0] must be the local share.
func SharesOf(shares []region.Share) *cofferv1.GetSharesResponse {
	sum := region.Add(shares)
	m := &cofferv1.GetSharesResponse{Region: shares[0].Region, Currency: shares[0].Currency, FundedMinor: sum.Funded, Total: BalancesOf(sum.Total())}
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
		Demand: demandMessage(s.Demand), Definitions: definitionsMessage(s.Definitions),
	}
	for _, name := range slices.Sorted(maps.Keys(s.Limits)) {
		l := s.Limits[name]
		m.Limits = append(m.Limits, &cofferv1.LimitShare{
			Limit: name, Max: l.Balances.Funded, Left: l.Balances.Available, Given: l.Sent, Got: l.Received,
			UsedPerHour: l.Rate, Demand: demandMessage(l.Demand),
		})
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

// OwnShare returns the share of the region that sent m, as that region stores it.
func OwnShare(m *cofferv1.GetSharesResponse) (s region.Share, ok bool) {
	var sum region.Sum
	for _, v := range m.GetShares() {
		sum.Shares = append(sum.Shares, shareFrom(v, m.GetCurrency()))
	}
	for _, v := range m.GetInTransit() {
		sum.InTransit = append(sum.InTransit, region.Move{From: v.GetFromRegion(), To: v.GetToRegion(), Amount: v.GetAmountMinor()})
	}
	return sum.Stored(m.GetRegion())
}

func shareFrom(v *cofferv1.Share, currency string) region.Share {
	s := region.Share{
		Region: v.GetRegion(), Currency: currency, State: budgetStates.From(v.GetState()), At: v.GetTime().AsTime(),
		Balances: balancesFrom(v.GetBalances()), Sent: v.GetSentMinor(), Received: v.GetReceivedMinor(),
		Drained: v.GetDrained(), Rate: v.GetSpentPerHourMinor(), Limits: map[string]region.Share{},
		Settings: settingsOf(v.GetSettings()), Demand: demandFrom(v.GetDemand()), Definitions: definitionsFrom(v.GetDefinitions()),
	}
	for _, l := range v.GetLimits() {
		s.Limits[l.GetLimit()] = region.Share{
			Balances: ledger.Balances{Funded: l.GetMax(), Available: l.GetLeft()}, Sent: l.GetGiven(), Received: l.GetGot(),
			Rate: l.GetUsedPerHour(), Demand: demandFrom(l.GetDemand()),
		}
	}
	if c := v.GetCodes(); c != nil {
		s.Codes = &region.Codes{Usable: c.GetUsable(), Revoked: c.GetRevoked(), Expired: c.GetExpired(), Partial: c.GetPartial()}
	}
	return s
}

// HistoryMessages converts a region's history to messages.
func HistoryMessages(h region.History) (all []*cofferv1.Share) {
	for i := range h {
		all = append(all, shareOf(&h[i]))
	}
	return all
}

// HistoryOf returns the history of the region that sent m.
func HistoryOf(m *cofferv1.GetSharesResponse) (h region.History) {
	for _, v := range m.GetHistory() {
		h = append(h, shareFrom(v, m.GetCurrency()))
	}
	return h
}

func demandMessage(d *region.Demand) *cofferv1.ShareDemand {
	if d == nil {
		return nil
	}

	m := &cofferv1.ShareDemand{}
	for _, r := range d.Refusals {
		m.Refusals = append(m.Refusals, &cofferv1.RefusedAmount{Amount: r.Amount, UpTo: r.UpTo, Time: Timestamp(r.At)})
	}
	return m
}

func demandFrom(m *cofferv1.ShareDemand) *region.Demand {
	if m == nil {
		return nil
	}

	d := &region.Demand{}
	for _, r := range m.GetRefusals() {
		d.Refusals = append(d.Refusals, region.Refusal{Amount: r.GetAmount(), UpTo: r.GetUpTo(), At: r.GetTime().AsTime()})
	}
	return d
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
