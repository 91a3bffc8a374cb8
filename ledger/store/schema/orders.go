package schema

import (
	"cmp"
	"math"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
)

// TableOrder holds the table [Orders] (format 3).
const TableOrder = "o"

// Orders is the table of orders that have received a whole-order command: HoldOrder, CommitOrder or ReleaseOrder.
var Orders = &Table[order.Row]{
	Name: "order", Layout: layout[order.Row](TableOrder, func(o *order.Row) uint64 { return orderSlot(o.Tenant, o.ID) }, orderTenant, orderID),
	Identify: func(o *order.Row) (string, string) { return o.Tenant, o.ID },
	Encode:   EncodeOrderRow,
	hasText: func(o *order.Row) bool {
		return len(o.Refusals) > 0 || o.Pending != nil && len(o.Pending.Command.Attributes) > 0
	},
	terms: func(o *order.Row) []Term { return ReservationTerms(AsReservation(o)) },
	decode: func(_ *Keys, o *order.Row, row kv.KeyValue) (*order.Row, error) {
		return DecodeOrderRow(o.Tenant, o.ID, row.Value)
	},
}

// OrdersDue indexes the orders that have a pending change, or work that a payment has left.
var OrdersDue = Orders.index(Index[order.Row]{
	Name: dueIndex, Effect: "its pending change will not be completed",
	Layout: lane[order.Row](LaneOrder, orderTenant, "", spreadOrder, func(o *order.Row) *time.Time { return &o.Due }, orderID),
	When:   func(o *order.Row) bool { return !o.Due.IsZero() },
})

// spreadOrder spreads the work that only store format 4 has: a recorded change, or what a payment has left.
var spreadOrder = spreadBy(orderID, func(o *order.Row) bool { return o.Pending == nil || o.Pending.Recorded })

func orderTenant(o *order.Row) *string { return &o.Tenant }
func orderID(o *order.Row) *string     { return &o.ID }

// Order returns the key of an order's row.
func (s *Keys) Order(tenant, id string) Key {
	return s.Table(TableOrder).Uint(orderSlot(tenant, id)).Str(tenant).Str(id)
}

// Encoding versions of an order's row, after version 1.
const (
	orderWithActor   = 2 // adds the user who sent the pending change
	orderWithCommits = 3 // also adds the order's commits
)

// EncodeOrderRow encodes an order's row.
func EncodeOrderRow(o *order.Row) []byte {
	e := enc(make([]byte, 0, 64+len(o.InlineHistory)))
	version := uint64(CodecVersion)
	if len(o.Commits) > 0 {
		version = orderWithCommits
	} else if o.Pending != nil && o.Pending.Command.By.Person != "" {
		version = orderWithActor
	}
	e.uvarint(version)
	e.uvarint(o.Revision)
	e.uvarint(o.Accepted)
	e.uvarint(o.Fence)
	e.str(o.Digest)
	e.flag(o.Released)
	e.refusals(o.Refusals)
	if e.flag(o.Pending != nil); o.Pending != nil {
		e.time(o.Due)
		if e.orderChange(o.Pending); version >= orderWithActor {
			e.str(o.Pending.Command.By.Person)
		}
	}
	if version == orderWithCommits {
		e.uvarint(uint64(len(o.Commits)))
		for _, c := range o.Commits {
			e.uvarint(c.Payment)
			e.uvarint(c.Revision)
		}
	}
	e.orderTags(o)
	return e
}

// DecodeOrderRow decodes an order's row.
func DecodeOrderRow(tenant, id string, v []byte) (*order.Row, error) {
	d, version := newVersionedDec(v, orderWithCommits)
	o := &order.Row{
		Tenant: tenant, ID: id, Revision: d.uvarint(), Accepted: d.uvarint(), Fence: d.uvarint(), Digest: d.str(), Released: d.flag(), Refusals: d.refusals(),
	}
	if d.flag() {
		o.Due, o.Pending = d.time(), d.orderChange(ledger.OrderKey{Tenant: tenant, Order: id})
		if version >= orderWithActor {
			o.Pending.Command.By.Person = d.str()
		}
	}
	if version == orderWithCommits {
		for range d.bounded(order.MaxCommits) {
			o.Commits = append(o.Commits, order.Committed{Payment: d.uvarint(), Revision: d.uvarint()})
		}
	}
	d.orderTags(o)
	return o, d.end()
}

func (e *enc) orderChange(p *order.Change) {
	c := &p.Command
	e.uvarint(uint64(p.Phase))
	e.uvarint(p.Revision)
	e.str(p.Digest)
	e.time(p.Started)
	e.refusals(p.Refusals)
	e.uvarint(uint64(c.Op))
	e.str(c.ID)
	e.str(c.Correlation)
	e.svarint(c.TTL.Milliseconds())
	e.uses(&ledger.Attempt{Attributes: c.Attributes})
	e.uvarint(c.Order.Revision)
	e.uvarint(uint64(len(c.Order.Benefits)))
	for i := range c.Order.Benefits {
		e.cartBenefit(&c.Order.Benefits[i])
	}
	e.uvarint(uint64(len(p.Before)))
	for _, h := range p.Before {
		e.uvarint(uint64(h.Attempt))
		e.flag(h.Live)
		e.svarint(h.Amount)
		e.time(h.Expires)
	}
}

func (d *dec) orderChange(key ledger.OrderKey) *order.Change {
	p := &order.Change{Phase: order.Phase(d.bounded(uint64(order.Requote))), Revision: d.uvarint(), Digest: d.str(), Started: d.time(), Refusals: d.refusals()}
	c := ledger.Command{Key: key, Op: d.op(), ID: d.str(), Correlation: d.str(), TTL: time.Duration(d.svarint()) * time.Millisecond}
	var carrier ledger.Attempt // the attributes are encoded like those of an attempt
	d.uses(&carrier)
	c.Attributes, c.Order = carrier.Attributes, &ledger.OrderCommand{Revision: d.uvarint()}
	for range d.bounded(ledger.MaxCartBenefits) {
		c.Order.Benefits = append(c.Order.Benefits, d.cartBenefit(key.Tenant))
	}
	for range d.bounded(uint64(len(c.Order.Benefits))) {
		p.Before = append(p.Before, order.Hold{Attempt: uint32(d.bounded(ledger.MaxAttempts)), Live: d.flag(), Amount: d.svarint(), Expires: d.time()})
	}
	p.Command = c
	return p
}

// Bits that describe how a cart's benefit is paid.
const (
	benefitFromWallet = 1 << iota
	benefitHasCode
)

func (e *enc) cartBenefit(b *ledger.CartBenefit) {
	e.str(b.Key)
	e.str(b.Budget.Funder)
	e.str(b.Budget.Key)
	e.svarint(b.Amount)
	e.str(b.Currency)
	e.flag(b.UpTo)
	e.flag(b.ZeroCost)
	var source uint64
	if b.Wallet {
		source |= benefitFromWallet
	}
	if b.CodeID != "" {
		source |= benefitHasCode
	}
	if e.uvarint(source); b.CodeID != "" {
		e.str(b.CodeID)
	}
	if e.flag(b.Quote != nil); b.Quote != nil {
		e.quote(b.Quote)
	}
}

func (e *enc) quote(q *ledger.Quote) {
	e.str(q.ID)
	e.uvarint(uint64(q.Rounding))
	e.funders(q.Funders)
	e.quoteLines(q.Lines)
}

func (e *enc) quoteLines(lines []ledger.QuoteLine) {
	e.uvarint(uint64(len(lines)))
	for _, l := range lines {
		e.str(l.ID)
		e.svarint(l.Quantity)
		e.svarint(l.Amount)
	}
}

func (d *dec) cartBenefit(tenant string) ledger.CartBenefit {
	b := ledger.CartBenefit{
		Key: d.str(), Budget: ledger.BudgetID{Tenant: tenant, Funder: d.str(), Key: d.str()}, Amount: d.svarint(), Currency: d.str(),
		UpTo: d.flag(), ZeroCost: d.flag(),
	}
	source := d.bounded(benefitFromWallet | benefitHasCode)
	if b.Wallet = source&benefitFromWallet != 0; source&benefitHasCode != 0 {
		b.CodeID = d.str()
	}
	if d.flag() {
		b.Quote = d.quote()
	}
	return b
}

func (d *dec) quote() *ledger.Quote {
	q := &ledger.Quote{ID: d.str(), Rounding: ledger.Rounding(d.bounded(uint64(ledger.RoundUp)))}
	q.Funders = d.funders()
	q.Lines = d.quoteLines()
	return q
}

func (d *dec) quoteLines() (lines []ledger.QuoteLine) {
	for range d.bounded(ledger.MaxQuoteLines) {
		lines = append(lines, ledger.QuoteLine{ID: d.str(), Quantity: d.svarint(), Amount: d.svarint()})
	}
	return lines
}

// Size limits of a stored rejection. An order's row holds up to two lists of rejections as well as the cart's quotes,
// and all of that must fit in one stored value.
const (
	maxRefusalText        = 384
	maxRefusalLimitsBytes = 384
)

// refusals writes the fields of rejections that are needed to answer a duplicate request.
func (e *enc) refusals(all []ledger.Refusal) {
	e.uvarint(uint64(len(all)))
	for _, f := range all {
		r := f.Rejection
		for _, s := range []string{f.Benefit, string(r.Code), r.Field, r.Value, r.Limit, r.Message, r.State, r.Currency, r.Address, r.Instead} {
			e.str(ledger.Truncate(s, maxRefusalText))
		}
		e.svarint(r.Requested)
		e.svarint(r.Available)
		if r.Code == ledger.CodeRefused {
			e.str(string(r.CodeReason))
		}
		start := len(*e)
		if e.limitsReached(r.Limits); len(*e)-start > maxRefusalLimitsBytes { // omit the details; the message still names the limits
			*e = (*e)[:start]
			e.limitsReached(nil)
		}
	}
}

func (d *dec) refusals() (all []ledger.Refusal) {
	for range d.bounded(order.MaxBenefits) {
		f := ledger.Refusal{Benefit: d.str(), Rejection: &ledger.Rejection{
			Code: ledger.Code(d.str()), Field: d.str(), Value: d.str(), Limit: d.str(), Message: d.str(), State: d.str(), Currency: d.str(),
			Address: d.str(), Instead: d.str(), Requested: d.svarint(), Available: d.svarint(),
		}}
		if f.Rejection.Code == ledger.CodeRefused {
			f.Rejection.CodeReason = ledger.CodeReason(d.str())
		}
		if limits := d.limitsReached(); len(limits) > 0 {
			f.Rejection.Limits = limits
		}
		all = append(all, f)
	}
	return all
}

// reservationInCart is the encoding version of a reservation that a whole-order command has changed (format 3). Such a
// value consists of this version number, the reservation's Fence, and then the reservation encoded in one of the other
// versions.
const reservationInCart = 16

// reservationAmended is like reservationInCart for a reservation with Amended set (format 4).
const reservationAmended = 17

// cartPrefix writes the version reservationInCart and r.Fence if r.InCart is set, and nothing otherwise.
func (e *enc) cartPrefix(r *ledger.Reservation) {
	switch {
	case r.Amended:
		e.uvarint(reservationAmended)
	case r.InCart:
		e.uvarint(reservationInCart)
	default:
		return
	}
	e.uvarint(r.Fence)
}

// readCartPrefix decodes into r the prefix that cartPrefix writes, if v has one, and returns the rest of v.
func readCartPrefix(v []byte, r *ledger.Reservation) []byte {
	r.Amended = len(v) > 0 && v[0] == reservationAmended
	if r.InCart, r.Fence = r.Amended || len(v) > 0 && v[0] == reservationInCart, 0; !r.InCart {
		return v
	}
	d := dec{b: v[1:]}
	r.Fence = d.uvarint()
	return d.b
}

// Flags of an adjustment.
const (
	adjustmentDiscarded = 1 << iota
	adjustmentHasQuote
)

func (e *enc) adjustment(a *ledger.Adjustment) {
	a = cmp.Or(a, &ledger.Adjustment{})
	e.uvarint(a.Revision)
	e.uvarint(uint64(a.Entries))
	e.uvarint(uint64(a.Event))
	flags := uint64(0)
	if a.Discarded {
		flags |= adjustmentDiscarded
	}
	if a.Quote != nil {
		flags |= adjustmentHasQuote
	}
	e.uvarint(flags)
	e.grants(a.Payers)
	if a.Quote != nil {
		e.quote(a.Quote)
	}
}

func (d *dec) adjustment() *ledger.Adjustment {
	a := &ledger.Adjustment{Revision: d.uvarint(), Entries: uint32(d.bounded(math.MaxUint32)), Event: uint32(d.bounded(math.MaxUint32))}
	flags := d.bounded(adjustmentDiscarded | adjustmentHasQuote)
	a.Discarded = flags&adjustmentDiscarded != 0
	if payers := d.grants(); len(payers) > 0 {
		a.Payers = payers
	}
	if flags&adjustmentHasQuote != 0 {
		a.Quote = d.quote()
	}
	return a
}
