package schema

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/region"
)

// TableRegion holds the state of budgets that several regions share:
//
//	e, 0, region                              another region
//	e, 1, tenant, funder, key, region         a region's last reported share; for the local region, its spend rate
//	e, 2, tenant, funder, key, region, dir    total sent to (0) or received from (1) a region
//	e, 3, tenant, funder, key                 a budget's shared settings: its state, and from format 11 its terms
//	e, 4, tenant, limit                       a limit's shared settings (format 3)
//	e, 5 to 8                                 demand and definitions; see demand.go (format 6)
//	e, 9, tenant, code ID                     a card that other regions may have sold too (format 6)
//	e, 10, tenant, funder, key, idem. key     a funding that other regions may have made too
//	W, 9, tenant, "", due, idempotency key    pending transfer to another region
const TableRegion = "e"

// Sub-tables of TableRegion.
const (
	RegionRows  = 0
	RegionShare = 1
	RegionMoved = 2

	regionBudgetSettings = 3
	regionLimitSettings  = 4
)

// Transfer directions.
const (
	DirectionSent     = 0
	DirectionReceived = 1
)

// ReceiptsFrom returns the range of a tenant's receipts whose idempotency keys start with prefix, which must not
// contain zero bytes.
func (s *Keys) ReceiptsFrom(tenant, prefix string) kv.Range {
	k := s.Receipt(tenant, prefix)
	k = k[:len(k)-1] // drop the string terminator
	return kv.Range{Begin: k, End: append(slices.Clone(k), 0xFF)}
}

// Regions returns the key prefix of the peer regions.
func (s *Keys) Regions() Key { return s.Table(TableRegion).Uint(RegionRows) }

// Region returns the key of a peer region.
func (s *Keys) Region(name string) Key { return s.Regions().Str(name) }

// SharesOf returns the key prefix of the regions' shares of a budget.
func (s *Keys) SharesOf(b ledger.BudgetID) Key {
	return s.Table(TableRegion).Uint(RegionShare).Budget(b)
}

// MovedOf returns the key prefix of a budget's transfer totals per region.
func (s *Keys) MovedOf(b ledger.BudgetID) Key {
	return s.Table(TableRegion).Uint(RegionMoved).Budget(b)
}

// BudgetSettings returns the key of a budget's shared settings.
func (s *Keys) BudgetSettings(b ledger.BudgetID) Key {
	return s.Table(TableRegion).Uint(regionBudgetSettings).Budget(b)
}

// LimitSettings returns the key of a limit's shared settings.
func (s *Keys) LimitSettings(tenant, name string) Key {
	return s.Table(TableRegion).Uint(regionLimitSettings).Str(tenant).Str(name)
}

// ReadMoved parses a key under MovedOf.
func (s *Keys) ReadMoved(k []byte) (b ledger.BudgetID, region string, direction uint64, err error) {
	r := s.Read(k, TableRegion)
	r.Uint() // sub-table
	b, region, direction = r.Budget(), r.Str(), r.Uint()
	return b, region, direction, r.End()
}

// Transfers returns the key prefix of a tenant's pending transfers.
func (s *Keys) Transfers(tenant string) Key {
	return s.LanePlace(LaneTransfer, queue.Place{Tenant: tenant})
}

// Transfer returns the key of a pending transfer.
func (s *Keys) Transfer(t *region.Pending) Key {
	return s.Transfers(t.Budget.Tenant).Uint(keyMillis(t.Due)).Str(t.Key())
}

// readTransfer parses a key built by Transfer.
func (s *Keys) readTransfer(k []byte) (tenant, key string, due time.Time, err error) {
	p, due, r := s.ReadDue(LaneTransfer, k)
	return p.Tenant, r.Str(), due, r.End()
}
