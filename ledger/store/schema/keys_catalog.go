package schema

import (
	"bytes"
	"math"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// tableCatalog holds what spares tenant-wide work a walk over all wallets. It requires store format 5.
//
//	b, 0, tenant, funder, key          a budget that is not a wallet
//	b, 1, tenant, funder, key          a wallet with spending alerts, unless it is closed
//	b, 2, limit, tenant, funder, key   a budget that lists a limit, unless it is closed
//	b, 3                               the next budget to be cataloged; empty once all are
//	b, 4, tenant                       the cutoff that is final in all of the tenant's budgets
//	b, 5, tenant, end, budget          an automatic campaign, unless it is closed (format 9)
const tableCatalog = "b"

// Sub-tables of tableCatalog.
const (
	catalogCampaigns = iota
	catalogWatched
	catalogLimits
	catalogBackfill
	catalogCutoffs
	catalogAutomatic
)

// Campaigns returns the key prefix of the index of budgets that are not wallets. A budget's ID follows it.
func (s *Keys) Campaigns() Key { return s.Table(tableCatalog).Uint(catalogCampaigns) }

// WatchedWallets is like [Keys.Campaigns] for the wallets with spending alerts.
func (s *Keys) WatchedWallets() Key { return s.Table(tableCatalog).Uint(catalogWatched) }

// BudgetsWithLimit is like [Keys.Campaigns] for the budgets that list a limit of the given name.
func (s *Keys) BudgetsWithLimit(limit string) Key {
	return s.Table(tableCatalog).Uint(catalogLimits).Str(limit)
}

// automatic returns the key prefix of a tenant's automatic campaigns that end at the given time, which is zero for never.
func (s *Keys) automatic(tenant string, end time.Time) Key {
	ms := uint64(math.MaxInt64)
	if !end.IsZero() {
		ms = uint64(end.UnixMilli())
	}
	return s.Table(tableCatalog).Uint(catalogAutomatic).Str(tenant).Uint(ms)
}

// AutomaticCampaigns returns the index entries of a tenant's automatic campaigns that have not ended at the time now.
func (s *Keys) AutomaticCampaigns(tenant string, now time.Time) kv.Range {
	return kv.Range{Begin: s.automatic(tenant, now.Add(time.Millisecond)), End: s.automatic(tenant, time.Time{}).All().End}
}

// ReadAutomatic returns the campaign of an entry of [Keys.AutomaticCampaigns].
func (s *Keys) ReadAutomatic(entry []byte) (ledger.BudgetID, error) {
	k := s.Read(entry, tableCatalog)
	_, _, _ = k.Uint(), k.Str(), k.Uint()

	id := k.Budget()
	return id, CorruptIf("key of an automatic campaign", k.End())
}

// CatalogBackfill returns the key of the cursor that indexes the budgets of earlier store formats.
func (s *Keys) CatalogBackfill() Key { return s.Table(tableCatalog).Uint(catalogBackfill) }

// CatalogEntries returns the index entries of a budget, which may be nil.
func (s *Keys) CatalogEntries(b *ledger.Budget) (entries []Key) {
	if b == nil {
		return nil
	}
	if b.Kind != ledger.KindWallet {
		entries = append(entries, s.Campaigns().Budget(b.ID))
	}
	if b.State == ledger.BudgetClosed {
		return entries
	}

	if b.Kind == ledger.KindWallet && HasAlerts(b) {
		entries = append(entries, s.WatchedWallets().Budget(b.ID))
	}
	if b.Policy.Automatic {
		entries = append(entries, s.automatic(b.ID.Tenant, b.Policy.Ends).Budget(b.ID))
	}
	for _, limit := range b.Limits {
		entries = append(entries, s.BudgetsWithLimit(limit).Budget(b.ID))
	}
	return entries
}

// HasAlerts reports whether a budget has a spending alert, which makes a wallet one of [Keys.WatchedWallets].
func HasAlerts(b *ledger.Budget) bool { return b.Policy.AlertSpent != 0 || b.Policy.AlertDry != 0 }

// Catalog replaces the index entries of a budget. old is nil for a new one.
func (s *Keys) Catalog(tx kv.Tx, old, next *ledger.Budget) {
	entries := s.CatalogEntries(next)
	for _, former := range s.CatalogEntries(old) {
		if !slices.ContainsFunc(entries, func(k Key) bool { return bytes.Equal(k, former) }) {
			tx.Clear(former)
		}
	}
	for _, entry := range entries {
		tx.Set(entry, nil)
	}
	s.QueueForArchive(tx, old, next)
}

// TenantCutoff returns the key of a tenant's final cutoff, which is a count of Unix milliseconds.
func (s *Keys) TenantCutoff(tenant string) Key {
	return s.Table(tableCatalog).Uint(catalogCutoffs).Str(tenant)
}

// AwaitCutoff waits for the row of [Keys.TenantCutoff]. It returns the zero time if there is none.
func AwaitCutoff(row kv.Value) (time.Time, error) {
	raw, ok, err := row.Wait()
	if err != nil || !ok {
		return time.Time{}, err
	}
	return time.UnixMilli(DecodeCount(raw)).UTC(), nil
}

// indexSums is the sub-table of TableIndex that holds the sums of reports.
const indexSums = 16

// Sums returns the key prefix of the sums of reports. They are derived, and their package defines the rest of their keys.
func (s *Keys) Sums() Key { return s.Table(TableIndex).Uint(indexSums) }
