package schema

import (
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// TablePayment holds the table [Payments] and:
//
//	m, tenant, 4, channel                                channel
//	m, tenant, 6, channel, first day, statement          statement
//	m, tenant, 9, payment                                deferred notices (format 3)
//	m, tenant, 17, channel, payment, order               payments that are not registered (format 7)
const TablePayment = "m"

// Sub-tables of TablePayment. PaymentNames is the index by payment ID, and PaymentPasts holds each channel's outcome
// history.
const (
	PaymentRows      = 0
	PaymentNames     = 1
	PaymentByStatus  = 2
	PaymentPasts     = 3
	channelRows      = 4
	PaymentByChannel = 5
	StatementRows    = 6
	PaymentCounts    = 7
	PaymentBacklogs  = 9
)

// Payments is the table of payments.
var Payments = &Table[payment.Payment]{
	Name: "payment", Layout: layout[payment.Payment](TablePayment, paymentTenant, PaymentRows, paymentSlot, paymentOrder, paymentID),
	Identify: func(p *payment.Payment) (string, string) { return p.Tenant, p.ID },
	Encode:   EncodePayment,
	hasText: func(p *payment.Payment) bool {
		return slices.ContainsFunc(p.Reports, func(r payment.Report) bool {
			routine := r.Source == payment.ByStatement && strings.HasPrefix(r.Text, "booked ") // the ledger's own words
			return r.Text != "" && !routine
		})
	},
	decode: func(_ *Keys, p *payment.Payment, row kv.KeyValue) (*payment.Payment, error) {
		return pointerTo(DecodePayment(p.Tenant, p.Order, p.ID, row.Value))
	},
}

// Indexes and counters of payments.
var (
	paymentsByID = Payments.index(Index[payment.Payment]{
		Name: "id index", Effect: "a duplicate would be accepted as new",
		Layout:     layout[payment.Payment](TablePayment, paymentTenant, PaymentNames, paymentID),
		Value:      func(p *payment.Payment) []byte { return EncodeInbox(p.Order) },
		parseValue: func(v []byte, p *payment.Payment) (err error) { p.Order, err = DecodeInbox(v); return err },
	})
	PaymentsByStatus = Payments.index(Index[payment.Payment]{
		Name: "status index", Layout: layout[payment.Payment](TablePayment, paymentTenant, PaymentByStatus, paymentStatus, spreadPayment, paymentStarted, paymentOrder, paymentID),
	})
	PaymentsByChannel = Payments.index(Index[payment.Payment]{
		Name: "channel index", Layout: layout[payment.Payment](TablePayment, paymentTenant, PaymentByChannel, paymentChannel, spreadPayment, paymentStarted, paymentOrder, paymentID),
	})
	// PaymentHistory holds the final outcomes of payments that were once unknown.
	PaymentHistory = Payments.index(Index[payment.Payment]{
		Name: "channel history", Layout: layout[payment.Payment](TablePayment, paymentTenant, PaymentPasts, paymentChannel, spreadPayment, paymentSettled, paymentOrder, paymentID),
		When:  func(p *payment.Payment) bool { _, ended := p.Past(); return ended },
		Value: func(p *payment.Payment) []byte { past, _ := p.Past(); return EncodePast(past) },
	})
	PaymentsDue = Payments.index(Index[payment.Payment]{
		Name: dueIndex, Effect: "its outcome will not be queried",
		Layout: lane[payment.Payment](LanePayment, paymentTenant, "", spreadPayment, paymentDue, paymentOrder, paymentID),
		When:   func(p *payment.Payment) bool { return !p.Due.IsZero() },
	})
	PaymentCounter = Payments.counter(Index[payment.Payment]{
		Layout: layout[payment.Payment](TablePayment, "", PaymentCounts, paymentTenant, paymentChannel, paymentStatus),
	})
)

var spreadPayment = spreadBy(paymentID, func(p *payment.Payment) bool { return p.Spread })

func paymentTenant(p *payment.Payment) *string     { return &p.Tenant }
func paymentOrder(p *payment.Payment) *string      { return &p.Order }
func paymentID(p *payment.Payment) *string         { return &p.ID }
func paymentChannel(p *payment.Payment) *string    { return &p.Channel }
func paymentStarted(p *payment.Payment) *time.Time { return &p.Started }
func paymentSettled(p *payment.Payment) *time.Time { return &p.Settled }
func paymentDue(p *payment.Payment) *time.Time     { return &p.Due }
func paymentStatus(p *payment.Payment) uint64      { return uint64(p.Status()) }
func paymentSlot(p *payment.Payment) uint64        { return orderSlot(p.Tenant, p.Order) }

func (s *Keys) payments(tenant string, sub uint64) Key {
	return s.Table(TablePayment).Str(tenant).Uint(sub)
}

// InPaymentTable returns the sub-table of a key in the payment table.
func (s *Keys) InPaymentTable(k []byte) (sub uint64, err error) {
	r := s.Read(k, TablePayment)
	r.Str() // tenant
	sub = r.Uint()
	return sub, r.Err
}

// AllPayments returns the range of a tenant's payments.
func (s *Keys) AllPayments(tenant string) kv.Range { return Payments.Prefix(s, tenant).All() }

// PaymentsOf returns the key prefix of an order's payments.
func (s *Keys) PaymentsOf(tenant, order string) Key {
	return Payments.Prefix(s, tenant, orderSlot(tenant, order), order)
}

// Payment returns the key of a payment.
func (s *Keys) Payment(tenant, order, id string) Key { return s.PaymentsOf(tenant, order).Str(id) }

// PaymentName returns the key that maps a payment ID to its order.
func (s *Keys) PaymentName(tenant, id string) Key { return paymentsByID.Prefix(s, tenant, id) }

// PaymentsIn returns the key prefix of the payments with a status, for [ReadSpread].
func (s *Keys) PaymentsIn(tenant string, st payment.State) Key {
	return PaymentsByStatus.Prefix(s, tenant, uint64(st))
}

// PaymentGauges returns the key prefix of the payment counters.
func (s *Keys) PaymentGauges() Key { return PaymentCounter.Prefix(s) }

// ReadPaymentGauge parses a key of PaymentCounter.
func (s *Keys) ReadPaymentGauge(k []byte) (tenant, channel string, st payment.State, err error) {
	r := s.Read(k, TablePayment)
	r.Str() // empty in place of a tenant, because the counters are store-wide
	r.expect(PaymentCounts)
	tenant, channel, st = r.Str(), r.Str(), payment.State(r.Uint())
	return tenant, channel, st, r.End()
}

// PaymentPastsOf returns the key prefix of a channel's outcome history, for [ReadSpread].
func (s *Keys) PaymentPastsOf(tenant, channel string) Key {
	return PaymentHistory.Prefix(s, tenant, channel)
}

// Channels returns the key prefix of a tenant's channels.
func (s *Keys) Channels(tenant string) Key { return s.payments(tenant, channelRows) }

// Channel returns the key of a channel.
func (s *Keys) Channel(tenant, name string) Key { return s.Channels(tenant).Str(name) }

// PaymentsOfChannel returns the key prefix of a channel's payments in the channel index.
func (s *Keys) PaymentsOfChannel(tenant, channel string) Key {
	return PaymentsByChannel.Prefix(s, tenant, channel)
}

// PaymentsVia returns the range of a channel's payments that started in [from, to), for [ReadSpread].
func (s *Keys) PaymentsVia(tenant, channel string, from, to time.Time) kv.Range {
	return kv.Range{Begin: PaymentsByChannel.Prefix(s, tenant, channel, from), End: PaymentsByChannel.Prefix(s, tenant, channel, to)}
}

// TenantStatements returns the ranges of the statements of all of a tenant's channels.
func (s *Keys) TenantStatements(tenant string) []kv.Range {
	return []kv.Range{s.payments(tenant, StatementRows).All()}
}

// StatementsOf returns the key prefix of a channel's statements, sorted by first day.
func (s *Keys) StatementsOf(tenant, channel string) Key {
	return s.payments(tenant, StatementRows).Str(channel)
}

// Statement returns the key of a statement.
func (s *Keys) Statement(st *payment.Statement) Key {
	return s.StatementsOf(st.Tenant, st.Channel).Uint(keyMillis(st.From)).Str(st.ID)
}

// ReadPaymentDue parses a key of PaymentsDue.
func (s *Keys) ReadPaymentDue(k []byte) (tenant, order, id string, due time.Time, err error) {
	p, err := PaymentsDue.Parse(s, k)
	return p.Tenant, p.Order, p.ID, p.Due, err
}

// OrderPayments starts reading the payments of an order. Pass the result to Payments.DecodeAll.
func (s *Keys) OrderPayments(r kv.Reader, tenant, order string) kv.Rows {
	return r.Range(s.PaymentsOf(tenant, order).All(), kv.RangeOptions{Limit: payment.MaxPerOrder})
}
