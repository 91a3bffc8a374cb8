package db

import (
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Counts reads the counters of the states from first on.
func Counts[S interface {
	~uint8
	Valid() bool
}](ctx context.Context, s *DB, key func(S) schema.Key, first S) (counts map[S]int64, err error) {
	n := 0
	for (first + S(n)).Valid() {
		n++
	}
	err = s.Read(ctx, func(r kv.Reader) error {
		counts = map[S]int64{}
		return Interleave(r, n, func(r kv.Reader, i int) error {
			v, _, err := r.Get(key(first + S(i))).Wait()
			counts[first+S(i)] = schema.DecodeCount(v)
			return err
		})
	})
	return counts, err
}

// maxTenants limits the result of Tenants.
const maxTenants = 256

// Tenants returns the first tenants that have keys under a prefix that is followed by the tenant.
func (s *DB) Tenants(ctx context.Context, prefix schema.Key) (names []string, err error) {
	err = s.SkipScan(ctx, func(key []byte) ([]byte, error) {
		k := schema.KeyReader{B: key[len(prefix):]}
		name := k.Str()
		if k.Err != nil {
			return nil, schema.Corrupt("key", k.Err)
		}
		if names = append(names, name); len(names) == maxTenants {
			return nil, nil
		}
		return slices.Clone(prefix).Str(name).All().End, nil
	}, prefix.All())
	return names, err
}

// Oldest returns the earliest time that some tenants have in an index by tenant, state and time, or zero if they have
// no entry with the state. timeOf returns the time in an entry.
func Oldest[R any](ctx context.Context, s *DB, names []string, x *schema.Index[R], state uint64, timeOf func(*R) time.Time) (oldest time.Time, err error) {
	if len(names) == 0 {
		return oldest, nil
	}
	err = s.Read(ctx, func(r kv.Reader) error {
		oldest = time.Time{}
		return Interleave(r, len(names), func(r kv.Reader, i int) error {
			rows, _, err := r.Range(x.Prefix(&s.Keys, names[i], state).All(), kv.RangeOptions{Limit: 1}).Wait()
			if err != nil || len(rows) == 0 {
				return err
			}
			first, err := x.Parse(&s.Keys, rows[0].Key)
			if err != nil {
				return schema.Corrupt(x.Name+" key", err)
			}
			if at := timeOf(first); oldest.IsZero() || at.Before(oldest) {
				oldest = at
			}
			return nil
		})
	})
	return oldest, err
}
