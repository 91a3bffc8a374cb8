package views

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// grantDetail selects the grants that the view of a wallet names.
type grantDetail bool

const (
	allGrants  grantDetail = true
	nextGrants grantDetail = false // at least those in the wallet's row, which are spent next
)

// makeCurrent removes the grants that have expired from a wallet's balances, and adds the renewals that are due.
func (s *Views) makeCurrent(r kv.Reader, v *Budget, detail grantDetail) error {
	if v.Kind != ledger.KindWallet || len(v.Buckets) == 0 {
		return nil
	}

	wallet, now := &v.Buckets[0], s.db.Now()
	isPartial := wallet.HasQueuedGrants() || wallet.HasQueuedPrices()
	if isPartial && (detail == allGrants || wallet.Lots.QueueOverdue(now)) {
		rows, _, err := r.Range(s.keys.QueuedLots(v.ID).All(), kv.RangeOptions{}).Wait()
		if err != nil {
			return err
		}
		queued, err := schema.DecodeLots(rows)
		if err != nil {
			return err
		}
		wallet.SetLots(wallet.Lots.WithQueue(queued))
	}

	*wallet = wallet.Current(now)
	v.Total, v.Grants = wallet.Balances, wallet.Grants
	return nil
}

// GrantsDue reports whether a wallet has an unprocessed grant expiry or plan renewal that was due by the given time.
func (s *Views) GrantsDue(ctx context.Context, wallet ledger.BudgetID, by time.Time) (due bool, err error) {
	bucket := ledger.BucketID{Budget: wallet}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		v, err := db.RequireRow(r.Get(s.keys.Bucket(bucket)), "bucket "+bucket.String())
		if err != nil {
			return err
		}
		b, err := schema.DecodeBucket(bucket, v)
		if err != nil {
			return schema.Corrupt("bucket "+bucket.String(), err)
		}
		due = slices.ContainsFunc(b.DueTimes(), func(d ledger.Due) bool { return !d.At.After(by) })
		return nil
	})
	return due, err
}

// describeGrants returns text such as ": 30 CREDIT of grant g-1, 40 CREDIT of grant g-2", or "" if no grant was
// involved.
func describeGrants(rc *ledger.Receipt, currency string) string {
	parts := make([]string, len(rc.Grants))
	for i := range rc.Grants {
		g := &rc.Grants[i]
		parts[i] = fmt.Sprintf("%s of grant %s", formatMoney(g.Amount, currency), g.Key)
		if g.Amount < 0 {
			parts[i] = fmt.Sprintf("%s to grant %s", formatMoney(-g.Amount, currency), g.Key)
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return ": " + strings.Join(parts, ", ")
}

// OldestDue returns the earliest due time in the expiry index, or false if the index is empty. A future time means
// that nothing is overdue.
func (s *Views) OldestDue(ctx context.Context) (time.Time, bool, error) {
	var oldest time.Time
	found := false
	err := s.db.Read(ctx, func(r kv.Reader) error {
		oldest, found = time.Time{}, false
		var slots [schema.ExpirySlots]kv.Rows
		for slot := range slots {
			slots[slot] = r.Range(s.keys.Table(schema.TableExpiry).Uint(uint64(slot)).All(), kv.RangeOptions{Limit: 1})
		}
		for _, p := range slots {
			rows, _, err := p.Wait()
			if err != nil {
				return err
			}
			if len(rows) == 0 {
				continue
			}
			k := s.keys.Read(rows[0].Key, schema.TableExpiry)
			k.Uint() // slot
			due := time.Unix(int64(k.Uint()), 0).UTC()
			if k.Err != nil {
				return schema.Corrupt("expiry key", k.Err)
			}
			if !found || due.Before(oldest) {
				oldest, found = due, true
			}
		}
		return nil
	})
	return oldest, found, err
}
