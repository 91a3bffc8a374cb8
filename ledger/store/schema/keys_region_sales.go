package schema

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
)

// Sub-tables of TableRegion that list what other regions may have done too.
const (
	regionSales    = 9
	regionFundings = 10
)

// SaleByWallet is the one byte of an unconfirmed sale whose code was generated, so that only its wallet can be the same
// in another region.
const SaleByWallet = 1

// UnconfirmedSales returns the key prefix of the gift cards that other regions may have sold too.
func (s *Keys) UnconfirmedSales() Key { return s.Table(TableRegion).Uint(regionSales) }

// UnconfirmedSale returns the key of such a card. Its value is empty or [SaleByWallet].
func (s *Keys) UnconfirmedSale(tenant, codeID string) Key {
	return s.UnconfirmedSales().Str(tenant).Str(codeID)
}

// UnconfirmedFundings returns the key prefix of the fundings that other regions may have made too.
func (s *Keys) UnconfirmedFundings() Key { return s.Table(TableRegion).Uint(regionFundings) }

// UnconfirmedFunding returns the key of such a funding.
func (s *Keys) UnconfirmedFunding(b ledger.BudgetID, key string) Key {
	return s.UnconfirmedFundings().Budget(b).Str(key)
}

// EncodeFunding encodes an unconfirmed funding.
func EncodeFunding(f *region.Funding) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.svarint(f.Amount)
	e.str(f.Currency)
	e.time(f.Asked)
	return e
}

// DecodeFunding decodes the row of an unconfirmed funding.
func (s *Keys) DecodeFunding(row kv.KeyValue) (region.Funding, error) {
	k := s.Read(row.Key, TableRegion)
	k.Uint() // sub-table
	f := region.Funding{Budget: k.Budget(), Key: k.Str()}
	if err := k.End(); err != nil {
		return f, err
	}

	d := newDec(row.Value)
	f.Amount, f.Currency, f.Asked = d.svarint(), d.str(), d.time()
	return f, d.end()
}
