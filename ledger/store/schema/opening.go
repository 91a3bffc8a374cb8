package schema

import (
	"math"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// tableOpening holds what the last import said about each opening balance (format 5). A balance that is empty or has
// ended gets no grant, so nothing else would tell a later import its terms.
//
//	j, tenant, opening key
//
// [Purchases] shares the table.
const tableOpening = "j"

// Opening is the last record of an opening balance, without its amount.
type Opening struct {
	Starts, Expires time.Time
	Priority        uint16
	Kinds           []string
	Free            bool

	Disabled, Expired, Frozen bool
	// EndChanged is set if Expires was chosen here, and not by a record.
	EndChanged bool
	// Thaws counts the freezes that records have lifted. Each freeze needs a new idempotency key.
	Thaws uint64
}

// Opening returns the key of an [Opening].
func (s *Keys) Opening(wallet ledger.BudgetID, grant string) Key {
	return s.Table(tableOpening).Str(wallet.Tenant).Str(ledger.OpeningKey(wallet, grant, ""))
}

// EncodeOpening encodes the record of an opening balance.
func EncodeOpening(o *Opening) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.time(o.Starts)
	e.time(o.Expires)
	e.uvarint(uint64(o.Priority))
	e.strs(o.Kinds)
	e.flag(o.Free)

	e.flag(o.Disabled)
	e.flag(o.Expired)
	e.flag(o.Frozen)
	e.flag(o.EndChanged)
	e.uvarint(o.Thaws)
	return e
}

// DecodeOpening decodes the record of an opening balance.
func DecodeOpening(v []byte) (*Opening, error) {
	d := newDec(v)
	o := &Opening{
		Starts: d.time(), Expires: d.time(), Priority: uint16(d.bounded(math.MaxUint16)), Kinds: d.strs(ledger.MaxKinds), Free: d.flag(),
		Disabled: d.flag(), Expired: d.flag(), Frozen: d.flag(), EndChanged: d.flag(), Thaws: d.uvarint(),
	}
	return o, CorruptIf("record of an opening balance", d.end())
}
