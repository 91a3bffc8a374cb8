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

// excludeExpiredGrants removes the grants that have expired by now from a wallet's balances, and adds the
// renewals that are due.
func (v *Budget) excludeExpiredGrants(now time.Time) {
	if v.Kind != ledger.KindWallet || len(v.Buckets) == 0 {
		return
	}
	v.Buckets[0] = v.Buckets[0].Current(now)
	v.Total, v.Grants = v.Buckets[0].Balances, v.Buckets[0].Grants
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
