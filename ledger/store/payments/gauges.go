package payments

import (
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/db"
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
	var tenants []string // tenants that have a payment with an unknown outcome
	err = s.db.Read(ctx, func(r kv.Reader) error {
		g, tenants = Gauges{}, nil
		rows, _, err := r.Range(s.keys.PaymentGauges().All(), kv.RangeOptions{Limit: maxGauges}).Wait()
		if err != nil {
			return err
		}
		for _, row := range rows {
			c := Count{Count: schema.DecodeCount(row.Value)}
			if c.Tenant, c.Channel, c.Status, err = s.keys.ReadPaymentGauge(row.Key); err != nil {
				return schema.Corrupt("payment counter", err)
			}
			if g.Counts = append(g.Counts, c); c.Status == payment.Unknown && c.Count > 0 {
				tenants = append(tenants, c.Tenant)
			}
		}
		return nil
	})
	if err != nil {
		return g, err
	}
	g.OldestUnknown, err = db.Oldest(ctx, s.db, slices.Compact(tenants), schema.PaymentsByStatus, uint64(payment.Unknown), func(p *payment.Payment) time.Time { return p.Started })
	return g, err
}
