package schema

import (
	"math"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// TenantReservations returns the ranges of a tenant's reservations in key order, one for each value of the order hash.
func (s *Keys) TenantReservations(tenant string) []kv.Range {
	ranges := make([]kv.Range, math.MaxUint8+1)
	for h := range ranges {
		ranges[h] = s.Table(TableReservation).Uint(uint64(h)).Str(tenant).All()
	}
	return ranges
}
