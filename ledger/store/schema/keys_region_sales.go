package schema

// regionSales is the sub-table of TableRegion that lists unconfirmed sales.
const regionSales = 9

// UnconfirmedSales returns the key prefix of the gift cards whose codes other regions may have sold too.
func (s *Keys) UnconfirmedSales() Key { return s.Table(TableRegion).Uint(regionSales) }

// UnconfirmedSale returns the key of such a card. Its value is empty.
func (s *Keys) UnconfirmedSale(tenant, codeID string) Key {
	return s.UnconfirmedSales().Str(tenant).Str(codeID)
}
