package reports

import (
	"bytes"
	"context"
	"math"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Wallets calls visit with the current state of each wallet that was created in the period.
func (s *Reports) Wallets(ctx context.Context, q Query, visit func(*ledger.Budget, *ledger.Bucket) error) error {
	q.Kinds = []ledger.BudgetKind{ledger.KindWallet}
	return s.eachPage(ctx, &q, func(wallets []views.Budget) error {
		for i := range wallets {
			w := &wallets[i]
			if !q.Contains(w.Created) {
				continue
			}
			if w.Buckets[0].HasQueuedGrants() || w.Buckets[0].HasQueuedPrices() {
				var err error
				if w, err = s.views.Wallet(ctx, w.ID); err != nil {
					return err
				}
			}
			if err := visit(&w.Budget, new(w.Buckets[0].Current(s.Now()))); err != nil {
				return err
			}
		}
		return nil
	})
}

// Usage is the current value of a limit's counter, or of a code's counter for one customer.
type Usage struct {
	// Either Code or Limit is set.
	Code    *coupon.Code
	Limit   *ledger.Limit
	Subject []ledger.Attribute
	// Start is the start of the period, or zero.
	Start time.Time
	Count int64
}

// Usage calls visit for each of a tenant's counters that is not zero. A global limit may have several in one period.
func (s *Reports) Usage(ctx context.Context, tenant string, visit func(*Usage) error) error {
	slots := make([]kv.Range, math.MaxUint8+1)
	for i := range slots {
		slots[i] = s.db.Keys.Table(schema.TableCount).Uint(uint64(i)).Str(tenant).All()
	}
	var pending []kv.KeyValue
	flush := func() error {
		counters, err := db.ReadEach(ctx, s.db, pending, db.MaxPageSize, s.readUsage)
		for i := 0; err == nil && i < len(counters); i++ {
			if counters[i] != nil {
				err = visit(counters[i])
			}
		}
		pending = nil
		return err
	}
	err := s.db.ScanEach(ctx, slots, func(_ int, scan db.Scanner) error {
		return scan(func(rows []kv.KeyValue) error {
			for _, row := range rows {
				pending = append(pending, kv.KeyValue{Key: bytes.Clone(row.Key), Value: bytes.Clone(row.Value)})
			}
			if len(pending) < db.MaxPageSize {
				return nil
			}
			return flush()
		})
	})
	if err != nil {
		return err
	}
	return flush()
}

// readUsage describes a counter. It returns nil for the total of a code, and for the counter of a deleted limit or
// of a code whose text was reused.
func (s *Reports) readUsage(r kv.Reader, row kv.KeyValue) (*Usage, error) {
	keys := &s.db.Keys
	tenant, use, subject, err := keys.CountOf(row.Key)
	u := &Usage{Start: use.Window, Count: schema.DecodeCount(row.Value)}
	if err != nil || u.Count == 0 {
		return nil, schema.CorruptIf("counter key", err)
	}
	if id := use.CodeID(); id != "" {
		u.Subject = []ledger.Attribute{{Name: ledger.CustomerAttribute, Value: subject}}
		if own, _ := ledger.CustomerCodeUse(id, u.Subject); own.Limit != use.Limit || subject == "" {
			return nil, nil
		}
		if u.Code, err = schema.Codes.Get(keys, r, keys.Code(tenant, id)); u.Code == nil || u.Code.Successor != "" {
			return nil, err
		}
		return u, nil
	}
	raw, ok, err := r.Get(keys.Limit(tenant, use.Limit)).Wait()
	if err != nil || !ok {
		return nil, err
	}
	if u.Limit, err = schema.DecodeLimit(tenant, use.Limit, raw); err != nil || !u.Limit.Created.Equal(use.Created) {
		return nil, err
	}
	u.Subject = u.Limit.Attributes(subject)
	return u, nil
}
