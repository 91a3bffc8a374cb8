package payments

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxGauges limits the number of counters that PaymentGauges reads.
const maxGauges = 1000

// Count is the number of a channel's payments with one status.
type Count struct {
	Tenant, Channel string
	Status          payment.State
	Count           int64
}

// Gauges holds store-wide payment statistics.
type Gauges struct {
	Counts []Count
	// OldestUnknown is the start time of the oldest payment with an unknown outcome, or zero if there is none.
	OldestUnknown time.Time
}

// PaymentGauges returns store-wide payment statistics.
func (s *Store) PaymentGauges(ctx context.Context) (g Gauges, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		g = Gauges{}
		rows, _, err := r.Range(s.keys.PaymentGauges().All(), kv.RangeOptions{Limit: maxGauges}).Wait()
		if err != nil {
			return err
		}
		last := "" // last tenant passed to oldestUnknown
		for _, row := range rows {
			c := Count{Count: schema.DecodeCount(row.Value)}
			if c.Tenant, c.Channel, c.Status, err = s.keys.ReadPaymentGauge(row.Key); err != nil {
				return schema.Corrupt("payment counter", err)
			}
			if g.Counts = append(g.Counts, c); c.Status == payment.Unknown && c.Count > 0 && c.Tenant != last {
				last = c.Tenant
				if err := s.oldestUnknown(r, c.Tenant, &g.OldestUnknown); err != nil {
					return err
				}
			}
		}
		return nil
	})
	return g, err
}

// oldestUnknown updates *oldest from the tenant's oldest payment with an unknown outcome.
func (s *Store) oldestUnknown(r kv.Reader, tenant string, oldest *time.Time) error {
	rows, _, err := r.Range(s.keys.PaymentsIn(tenant, payment.Unknown).All(), kv.RangeOptions{Limit: 1}).Wait()
	if err != nil || len(rows) == 0 {
		return err
	}
	_, order, id, err := s.keys.ReadPaymentStatus(rows[0].Key)
	if err != nil {
		return schema.Corrupt("payment list key", err)
	}
	p, err := s.readPayment(r, Key{tenant, id}, order)
	if err == nil && (oldest.IsZero() || p.Started.Before(*oldest)) {
		*oldest = p.Started
	}
	return err
}
