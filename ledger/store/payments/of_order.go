package payments

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

func isNotFound(err error) bool {
	return errors.Is(err, &ledger.Rejection{Code: ledger.PaymentNotFound})
}

// refuseOrdersPayment returns a rejection if an order knows a payment that is not registered. Nobody will register it, so
// its chargeback would wait in the backlog while the order ships.
func (s *Store) refuseOrdersPayment(ctx context.Context, k Key) error {
	// Until a statement lists a payment, its key begins with its channel.
	channels, err := s.db.Tenants(ctx, schema.Commits.Prefix(s.keys, k.Tenant))
	if err != nil || len(channels) == 0 {
		return err
	}

	return s.db.Read(ctx, func(r kv.Reader) error {
		reads := make([]kv.Rows, len(channels))
		for i, channel := range channels {
			reads[i] = r.Range(schema.Commits.Prefix(s.keys, k.Tenant, channel, k.ID).All(), kv.RangeOptions{Limit: 1})
		}

		for _, read := range reads {
			rows, _, err := read.Wait()
			if err != nil {
				return err
			}
			if len(rows) == 0 {
				continue
			}

			commit, err := schema.Commits.Parse(s.keys, rows[0].Key)
			if err != nil {
				return schema.Corrupt("key of a committed payment", err)
			}
			return payment.OnlyOfOrder(k.ID, commit.Order)
		}
		return nil
	})
}
