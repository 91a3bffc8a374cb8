package schema

import (
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
)

// EncodeRegion encodes a peer region.
func EncodeRegion(r *region.Region) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.str(r.Address)
	e.flag(r.Drained)
	e.time(r.Seen)
	e.str(r.Error)
	return e
}

// DecodeRegion decodes a peer region's row.
func (s *Keys) DecodeRegion(row kv.KeyValue) (region.Region, error) {
	k := s.Read(row.Key, TableRegion)
	k.Uint() // sub-table
	out := region.Region{Name: k.Str()}
	if err := k.End(); err != nil {
		return out, err
	}
	d := newDec(row.Value)
	out.Address, out.Drained, out.Seen, out.Error = d.str(), d.flag(), d.time(), d.str()
	return out, d.end()
}

// EncodeTransfer encodes a pending transfer to another region.
func EncodeTransfer(t *region.Pending) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.str(t.Budget.Funder)
	e.str(t.Budget.Key)
	e.svarint(t.Amount)
	e.str(t.Currency)
	e.time(t.Sent)
	e.uvarint(uint64(t.Tries))
	e.str(t.Error)
	return e
}

// DecodeTransfer decodes a pending transfer's row.
func (s *Keys) DecodeTransfer(row kv.KeyValue) (region.Pending, error) {
	var t region.Pending
	tenant, key, due, err := s.readTransfer(row.Key)
	if err != nil {
		return t, err
	}
	d := newDec(row.Value)
	t.Budget = ledger.BudgetID{Tenant: tenant, Funder: d.str(), Key: d.str()}
	t.Amount, t.Currency, t.Sent, t.Due = d.svarint(), d.str(), d.time(), due
	t.Tries, t.Error = uint32(d.bounded(1<<32-1)), d.str()
	var ok bool
	if t.Transfer, ok = ledger.TransferOf(key); !ok {
		d.fail(ErrValue)
	}
	return t, d.end()
}

// EncodeRegionShare encodes a region's share of a budget.
func EncodeRegionShare(v *region.Share) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.str(v.Currency)
	e.uvarint(uint64(v.State))
	e.time(v.At)
	e.svarint(v.Rate)
	e.strs(v.Drained)
	e.share(v)
	e.uvarint(uint64(len(v.Limits)))
	for _, name := range slices.Sorted(maps.Keys(v.Limits)) {
		e.str(name)
		l := v.Limits[name]
		e.share(&l)
	}
	return e
}

// share writes the fields common to budget shares and limit shares.
func (e *enc) share(v *region.Share) {
	e.balances(&v.Balances)
	for _, moved := range []map[string]int64{v.Sent, v.Received} {
		e.uvarint(uint64(len(moved)))
		for _, name := range slices.Sorted(maps.Keys(moved)) {
			e.str(name)
			e.svarint(moved[name])
		}
	}
}

func (d *dec) share(v *region.Share) {
	v.Balances = d.balances()
	for _, moved := range []*map[string]int64{&v.Sent, &v.Received} {
		*moved = map[string]int64{}
		for range d.bounded(region.MaxMoved) {
			(*moved)[d.str()] = d.svarint()
			if d.err != nil {
				return
			}
		}
	}
}

// DecodeRegionShare decodes the row of a region's share of a budget.
func (s *Keys) DecodeRegionShare(row kv.KeyValue) (region.Share, error) {
	k := s.Read(row.Key, TableRegion)
	k.Uint() // sub-table
	k.Budget()
	v := region.Share{Region: k.Str()}
	if err := k.End(); err != nil {
		return v, err
	}
	d := newDec(row.Value)
	v.Currency, v.State, v.At, v.Rate, v.Drained = d.str(), ledger.BudgetState(d.bounded(uint64(ledger.BudgetClosed))), d.time(), d.svarint(), d.strs(region.MaxRegions)
	d.share(&v)
	v.Limits = map[string]region.Share{}
	for range d.bounded(ledger.MaxLimits + region.MaxCodes) {
		var l region.Share
		name := d.str()
		d.share(&l)
		v.Limits[name] = l
	}
	return v, d.end()
}

// LimitMoved tracks how much of a global limit was exchanged with another region.
type LimitMoved struct {
	// Held is the amount that has been deducted from this region's maximum but not yet transferred. Given and Taken are
	// the cumulative amounts sent to and received from the other region.
	Held, Given, Taken int64
}

// EncodeLimitMoved encodes a LimitMoved.
func EncodeLimitMoved(m *LimitMoved) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.svarint(m.Held)
	e.svarint(m.Given)
	e.svarint(m.Taken)
	return e
}

// AwaitLimitMoved waits for v and decodes it. It returns the zero value if the row is absent.
func AwaitLimitMoved(v kv.Value) (m LimitMoved, err error) {
	raw, ok, err := v.Wait()
	if err != nil || !ok {
		return m, err
	}
	if m, err = decodeLimitMoved(raw); err != nil {
		return m, Corrupt("limit transfer totals", err)
	}
	return m, nil
}

func decodeLimitMoved(v []byte) (m LimitMoved, err error) {
	d := newDec(v)
	m.Held, m.Given, m.Taken = d.svarint(), d.svarint(), d.svarint()
	return m, d.end()
}

// DecodeLimitMoved decodes a LimitMoved row and returns the other region's name from its key.
func (s *Keys) DecodeLimitMoved(row kv.KeyValue) (other string, m LimitMoved, err error) {
	k := s.Read(row.Key, TableLimit)
	k.Uint() // sub-table
	k.Str()  // tenant
	k.Str()  // limit name
	other = k.Str()
	if err = k.End(); err == nil {
		m, err = decodeLimitMoved(row.Value)
	}
	return other, m, err
}
