package schema

import (
	"math"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// TableErasure holds the table [Erasures] (format 4), and what the ledger only refers to so that it can be erased:
// [Reasons] and [Keys.GoodwillWallet] (format 5).
const TableErasure = "z"

// Sub-tables of TableErasure.
const (
	erasureRows = iota
	erasuresDue
	erasuresOpen
	reasonRows
	reasonsByOrder
	goodwillWallets
)

// MaxErasureItems bounds each list of an Erasure.
const MaxErasureItems = 256

// Erasure is the task that erases one subject's personal data.
type Erasure struct {
	Tenant, ID string
	// Values holds the subject, followed by the other attributes of its orders. Wallets holds the subject's wallets.
	// Both are dropped when the erasure ends.
	Values  []PersonalValue
	Wallets []string
	// Check is a hash of the subject that is too short to identify it, but reveals the reuse of an ID.
	Check          uint16
	IgnoreBalances bool
	// Stage and Cursor, a relative key, are where the task continues.
	Stage  string
	Cursor []byte
	// Changed counts the records that were rewritten or deleted.
	Changed uint64
	// Waiting says what delays the erasure, and Remaining what it cannot reach.
	Waiting, Remaining []string
	// Due is zero once the erasure has ended.
	Created, Due, Ended time.Time
	// CleanFrom is the number of the first archive file that was planned after the stored orders were anonymized, or 0 if
	// that is not known.
	CleanFrom uint64
}

// PersonalValue is an attribute of a subject's orders. Shared is set if other orders have it too.
type PersonalValue struct {
	ledger.Attribute
	Shared bool
}

// Erasures is the table of erasures.
var Erasures = &Table[Erasure]{
	Name: "erasure", Layout: layout[Erasure](TableErasure, erasureRows, erasureTenant, erasureID),
	Identify: func(x *Erasure) (string, string) { return x.Tenant, x.ID },
	Encode:   EncodeErasure,
	decode: func(_ *Keys, x *Erasure, row kv.KeyValue) (*Erasure, error) {
		return decodeErasure(x.Tenant, x.ID, row.Value)
	},
}

// Indexes of the unfinished erasures, by their next step and by their subject.
var (
	ErasuresDue = Erasures.index(Index[Erasure]{
		Name: dueIndex, When: erasureIsOpen,
		Layout: layout[Erasure](TableErasure, erasuresDue, erasureDue, erasureTenant, erasureID),
	})
	OpenErasures = Erasures.index(Index[Erasure]{
		Name: "subject index", When: erasureIsOpen,
		Layout: layout[Erasure](TableErasure, erasuresOpen, erasureTenant, erasureCheck, erasureID),
	})
)

func erasureTenant(x *Erasure) *string { return &x.Tenant }
func erasureID(x *Erasure) *string     { return &x.ID }
func erasureDue(x *Erasure) *time.Time { return &x.Due }
func erasureCheck(x *Erasure) uint64   { return uint64(x.Check) }
func erasureIsOpen(x *Erasure) bool    { return x.Ended.IsZero() }

// erasureCleanFrom requires store format 7.
const erasureCleanFrom tag = 1

// EncodeErasure encodes an erasure.
func EncodeErasure(x *Erasure) []byte {
	var e enc
	e.uvarint(CodecVersion)
	e.uvarint(uint64(len(x.Values)))
	for _, v := range x.Values {
		e.str(v.Name)
		e.str(v.Value)
		e.flag(v.Shared)
	}
	e.strs(x.Wallets)
	e.uvarint(uint64(x.Check))
	e.flag(x.IgnoreBalances)
	e.str(x.Stage)
	e.raw(x.Cursor)
	e.uvarint(x.Changed)
	e.strs(x.Waiting)
	e.strs(x.Remaining)
	e.time(x.Created)
	e.time(x.Due)
	e.time(x.Ended)
	e.tagged(erasureCleanFrom, x.CleanFrom != 0, func() { e.uvarint(x.CleanFrom) })
	return e
}

func decodeErasure(tenant, id string, v []byte) (*Erasure, error) {
	d := newDec(v)
	x := &Erasure{Tenant: tenant, ID: id}
	for range d.bounded(MaxErasureItems) {
		x.Values = append(x.Values, PersonalValue{ledger.Attribute{Name: d.str(), Value: d.str()}, d.flag()})
	}
	x.Wallets, x.Check, x.IgnoreBalances = d.strs(MaxErasureItems), uint16(d.bounded(math.MaxUint16)), d.flag()
	x.Stage, x.Cursor, x.Changed = d.str(), d.raw(), d.uvarint()
	x.Waiting, x.Remaining = d.strs(MaxErasureItems), d.strs(MaxErasureItems)
	x.Created, x.Due, x.Ended = d.time(), d.time(), d.time()
	d.tagged(erasureCleanFrom, func() { x.CleanFrom = d.uvarint() })
	return x, d.end()
}

// Anonymized returns a copy of an archived order without its personal attributes, or nil if it has none.
func Anonymized(o *archive.Order, keep []string) (*archive.Order, error) {
	res, err := new(Keys).DecodeReservationRow(kv.KeyValue(o.Row))
	if err != nil {
		return nil, err
	}
	changed := false
	for i := range res.Attempts {
		changed = res.Attempts[i].Anonymize(ledger.ErasedByPolicy, keep) || changed
	}
	if !changed {
		return nil, nil
	}
	row := archive.Row{Key: o.Key, Value: AppendReservation(nil, res)}
	return &archive.Order{Row: row, More: o.More, Reservation: res}, nil
}

// GoodwillWallet returns the key of the row that holds the random name of a customer's first wallet.
func (s *Keys) GoodwillWallet(tenant, customer string) Key {
	return s.Table(TableErasure).Uint(goodwillWallets).Str(tenant).Str(customer)
}

// GoodwillWalletIn is like [Keys.GoodwillWallet] for a further wallet of the customer, in one currency (format 10).
func (s *Keys) GoodwillWalletIn(tenant, customer, currency string) Key {
	return s.GoodwillWallet(tenant, customer).Str(currency)
}

// GoodwillWallets returns the range of both kinds of rows of a customer.
func (s *Keys) GoodwillWallets(tenant, customer string) kv.Range {
	first := s.GoodwillWallet(tenant, customer)
	return kv.Range{Begin: first, End: first.All().End}
}

// ErasureTraces returns ranges of which one has a row if the store has erased a customer or swept old attributes.
func (s *Keys) ErasureTraces() []kv.Range {
	return []kv.Range{Erasures.Prefix(s).All(), s.sweeps().All()}
}
