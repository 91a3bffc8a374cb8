package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// TablePayment holds payments, channels and statements:
//
//	m, tenant, 0, h(order), order, payment               payment
//	m, tenant, 1, payment                                the order of a payment
//	m, tenant, 2, status, started, order, payment        payments by status
//	m, tenant, 3, channel, settled, order, payment       final outcomes of payments that were once unknown
//	m, tenant, 4, channel                                channel
//	m, tenant, 5, channel, started, order, payment       payments by channel
//	m, tenant, 6, channel, first day, statement          statement
//	m, "", 7, tenant, channel, status                    payment count per channel and status
//	m, tenant, 9, payment                                deferred notices (format 3)
const TablePayment = "m"

// Sub-tables of m.
const (
	PaymentRows     = 0
	PaymentNames    = 1
	PaymentByStatus = 2
	PaymentPasts    = 3
	channelRows     = 4
	PaymentByWay    = 5
	StatementRows   = 6
	PaymentCounts   = 7
	PaymentBacklogs = 9
)

func (s *Keys) payments(tenant string, sub uint64) Key {
	return s.Table(TablePayment).Str(tenant).Uint(sub)
}

// InPaymentTable returns the sub-table of a key in the payment table.
func (s *Keys) InPaymentTable(k []byte) (sub uint64, err error) {
	r := s.Read(k, TablePayment)
	r.Str()
	sub = r.Uint()
	return sub, r.Err
}

// AllPayments returns the range of a tenant's payments.
func (s *Keys) AllPayments(tenant string) kv.Range { return s.payments(tenant, PaymentRows).All() }

// PaymentsOf returns the key prefix of an order's payments.
func (s *Keys) PaymentsOf(tenant, order string) Key {
	return s.payments(tenant, PaymentRows).Uint(uint64(byte(ledger.Hash64(0, tenant, order)))).Str(order)
}

// Payment returns the key of a payment.
func (s *Keys) Payment(tenant, order, id string) Key { return s.PaymentsOf(tenant, order).Str(id) }

func (s *Keys) readPayment(k []byte) (tenant, order, id string, err error) {
	r := s.Read(k, TablePayment)
	tenant = r.Str()
	r.expect(PaymentRows)
	r.Uint() // h(order)
	order, id = r.Str(), r.Str()
	return tenant, order, id, r.End()
}

// PaymentName returns the key that maps a payment ID to its order.
func (s *Keys) PaymentName(tenant, id string) Key { return s.payments(tenant, PaymentNames).Str(id) }

// ReadPaymentName parses a key built by PaymentName.
func (s *Keys) ReadPaymentName(k []byte) (tenant, id string, err error) {
	r := s.Read(k, TablePayment)
	tenant = r.Str()
	r.expect(PaymentNames)
	id = r.Str()
	return tenant, id, r.End()
}

// PaymentsIn returns the key prefix of the payments with a status, oldest first.
func (s *Keys) PaymentsIn(tenant string, st payment.State) Key {
	return s.payments(tenant, PaymentByStatus).Uint(uint64(st))
}

// PaymentStatus returns the key of a payment in the status index.
func (s *Keys) PaymentStatus(p *payment.Payment) Key {
	return s.PaymentsIn(p.Tenant, p.Status()).Uint(ms(p.Started)).Str(p.Order).Str(p.ID)
}

// ReadPaymentStatus parses a key built by PaymentStatus.
func (s *Keys) ReadPaymentStatus(k []byte) (tenant, order, id string, err error) {
	r := s.Read(k, TablePayment)
	tenant = r.Str()
	r.expect(PaymentByStatus)
	r.Uint()
	r.Uint()
	order, id = r.Str(), r.Str()
	return tenant, order, id, r.End()
}

// PaymentGauges returns the key prefix of the payment counters.
func (s *Keys) PaymentGauges() Key { return s.payments("", PaymentCounts) }

// PaymentGauge returns the key of the counter for p's channel and status.
func (s *Keys) PaymentGauge(p *payment.Payment) Key {
	return s.PaymentGauges().Str(p.Tenant).Str(p.Channel).Uint(uint64(p.Status()))
}

// ReadPaymentGauge parses a key built by PaymentGauge.
func (s *Keys) ReadPaymentGauge(k []byte) (tenant, channel string, st payment.State, err error) {
	r := s.Read(k, TablePayment)
	r.Str()
	r.expect(PaymentCounts)
	tenant, channel, st = r.Str(), r.Str(), payment.State(r.Uint()) //nolint:gosec // written by this package
	return tenant, channel, st, r.End()
}

// PaymentPastsOf returns the key prefix of a channel's outcome history, oldest first.
func (s *Keys) PaymentPastsOf(tenant, channel string) Key {
	return s.payments(tenant, PaymentPasts).Str(channel)
}

// PaymentPast returns the key of a payment in its channel's outcome history.
func (s *Keys) PaymentPast(p *payment.Payment) Key {
	return s.PaymentPastsOf(p.Tenant, p.Channel).Uint(ms(p.Settled)).Str(p.Order).Str(p.ID)
}

// ReadPaymentPast parses a key built by PaymentPast.
func (s *Keys) ReadPaymentPast(k []byte) (tenant, order, id string, err error) {
	r := s.Read(k, TablePayment)
	tenant = r.Str()
	r.expect(PaymentPasts)
	r.Str()
	r.Uint()
	order, id = r.Str(), r.Str()
	return tenant, order, id, r.End()
}

// Channels returns the key prefix of a tenant's channels.
func (s *Keys) Channels(tenant string) Key { return s.payments(tenant, channelRows) }

// Channel returns the key of a channel.
func (s *Keys) Channel(tenant, name string) Key { return s.Channels(tenant).Str(name) }

// PaymentVia returns the key of a payment in the channel index.
func (s *Keys) PaymentVia(p *payment.Payment) Key {
	return s.payments(p.Tenant, PaymentByWay).Str(p.Channel).Uint(ms(p.Started)).Str(p.Order).Str(p.ID)
}

// PaymentsVia returns the range of a channel's payments that started in [from, to).
func (s *Keys) PaymentsVia(tenant, channel string, from, to time.Time) kv.Range {
	k := s.payments(tenant, PaymentByWay).Str(channel)
	return kv.Range{Begin: append(append(Key(nil), k...), Key(nil).Uint(ms(from))...), End: append(append(Key(nil), k...), Key(nil).Uint(ms(to))...)}
}

// ReadPaymentVia parses a key built by PaymentVia.
func (s *Keys) ReadPaymentVia(k []byte) (tenant, order, id string, err error) {
	r := s.Read(k, TablePayment)
	tenant = r.Str()
	r.expect(PaymentByWay)
	r.Str()
	r.Uint()
	order, id = r.Str(), r.Str()
	return tenant, order, id, r.End()
}

// StatementsOf returns the key prefix of a channel's statements, sorted by first day.
func (s *Keys) StatementsOf(tenant, channel string) Key {
	return s.payments(tenant, StatementRows).Str(channel)
}

// Statement returns the key of a statement.
func (s *Keys) Statement(st *payment.Statement) Key {
	return s.StatementsOf(st.Tenant, st.Channel).Uint(ms(st.From)).Str(st.ID)
}

// PaymentPlace returns the due index owner of a tenant's open payments.
func PaymentPlace(tenant string) work.Place { return work.Place{Tenant: tenant} }

// PaymentDue returns the key of an open payment in the due index.
func (s *Keys) PaymentDue(p *payment.Payment) Key {
	return s.LanePlace(LanePayment, PaymentPlace(p.Tenant)).Uint(ms(p.Due)).Str(p.Order).Str(p.ID)
}

// ReadPaymentDue parses a key built by PaymentDue.
func (s *Keys) ReadPaymentDue(k []byte) (tenant, order, id string, due time.Time, err error) {
	p, due, r := s.ReadDue(LanePayment, k)
	order, id = r.Str(), r.Str()
	return p.Tenant, order, id, due, r.End()
}

// ReadPayments starts reading the payments of an order and returns a function that waits for the result.
func (s *Keys) ReadPayments(r kv.Reader, tenant, order string) func() ([]payment.Payment, error) {
	pending := r.Range(s.PaymentsOf(tenant, order).All(), kv.RangeOptions{Limit: payment.MaxPerOrder})
	return func() ([]payment.Payment, error) {
		rows, _, err := pending.Wait()
		all := make([]payment.Payment, len(rows))
		for i := 0; i < len(rows) && err == nil; i++ {
			all[i], err = s.DecodePaymentRow(rows[i])
		}
		return all, err
	}
}
