package jobs

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxGauges limits the number of counters that PaymentGauges reads.
const maxGauges = 1000

// PaymentCount is the number of a channel's payments with one status.
type PaymentCount struct {
	Tenant, Channel string
	Status          payment.State
	Count           int64
}

// PaymentGauges holds store-wide payment statistics.
type PaymentGauges struct {
	Counts []PaymentCount
	// OldestUnknown is the start time of the oldest payment with an unknown outcome, or zero if there is none.
	OldestUnknown time.Time
}

// PaymentGauges returns store-wide payment statistics.
func (s *Jobs) PaymentGauges(ctx context.Context) (g PaymentGauges, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		g = PaymentGauges{}
		rows, _, err := r.Range(s.keys.PaymentGauges().All(), kv.RangeOptions{Limit: maxGauges}).Wait()
		if err != nil {
			return err
		}
		last := "" // last tenant passed to oldestUnknown
		for _, row := range rows {
			c := PaymentCount{Count: schema.DecodeCount(row.Value)}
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
func (s *Jobs) oldestUnknown(r kv.Reader, tenant string, oldest *time.Time) error {
	rows, _, err := r.Range(s.keys.PaymentsIn(tenant, payment.Unknown).All(), kv.RangeOptions{Limit: 1}).Wait()
	if err != nil || len(rows) == 0 {
		return err
	}
	_, order, id, err := s.keys.ReadPaymentStatus(rows[0].Key)
	if err != nil {
		return schema.Corrupt("payment list key", err)
	}
	p, err := s.readPayment(r, PaymentKey{tenant, id}, order)
	if err == nil && (oldest.IsZero() || p.Started.Before(*oldest)) {
		*oldest = p.Started
	}
	return err
}
