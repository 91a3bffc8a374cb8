package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
)

// These sub-tables of TableRegion require format 6. A name is that of a limit or code, or empty for the budget's funds:
//
//	e, 5, tenant, funder, key, name, slot    an order that this region's part could not pay for
//	e, 6, tenant, funder, key, name          this region's usage per hour
//	e, 7, tenant, funder, key, name          the text of an open difference from another region
//	e, 8, tenant, region                     the approvals that another region requires to change a code or limit
const (
	regionRefusals    = 5
	regionRates       = 6
	regionDifferences = 7
	regionApprovals   = 8
)

// RefusedAmounts returns the key prefix of a shared budget's refusals.
func (s *Keys) RefusedAmounts(b ledger.BudgetID) Key {
	return s.Table(TableRegion).Uint(regionRefusals).Budget(b)
}

// LimitRates returns the key prefix of the counts that hold the usage per hour of a shared budget's limits and codes.
func (s *Keys) LimitRates(b ledger.BudgetID) Key {
	return s.Table(TableRegion).Uint(regionRates).Budget(b)
}

// RegionDifferences returns the key prefix of a shared budget's codes and limits that differ between regions.
func (s *Keys) RegionDifferences(b ledger.BudgetID) Key {
	return s.Table(TableRegion).Uint(regionDifferences).Budget(b)
}

// RegionApprovals returns the key prefix of the counts that hold the approvals which other regions require of a tenant.
func (s *Keys) RegionApprovals(tenant string) Key {
	return s.Table(TableRegion).Uint(regionApprovals).Str(tenant)
}

// ReadPartName returns the name in a key under RefusedAmounts, LimitRates or RegionDifferences.
func (s *Keys) ReadPartName(key []byte) (string, error) {
	k := s.Read(key, TableRegion)
	k.Uint() // sub-table
	k.Budget()
	name := k.Str()
	return name, CorruptIf("key of a shared budget", k.Err)
}

// EncodeRefusedAmount encodes a refusal.
func EncodeRefusedAmount(r *region.Refusal) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.svarint(r.Amount)
	e.flag(r.UpTo)
	e.time(r.At)
	return e
}

func decodeRefusedAmount(v []byte) (region.Refusal, error) {
	d := newDec(v)
	r := region.Refusal{Amount: d.svarint(), UpTo: d.flag(), At: d.time()}
	return r, d.end()
}

// DecodeRefusedAmount decodes a row under RefusedAmounts.
func (s *Keys) DecodeRefusedAmount(row kv.KeyValue) (name string, r region.Refusal, err error) {
	if name, err = s.ReadPartName(row.Key); err != nil {
		return "", r, err
	}
	r, err = decodeRefusedAmount(row.Value)
	return name, r, CorruptIf("refusal of a shared budget", err)
}
