package db

import (
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Counts reads one counter for each valid state. The parameter first is the lowest state, and key returns the key of a
// state's counter.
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

// Tenants returns the tenants that have keys under prefix. The tenant must be the key element that
// follows prefix.
func (s *DB) Tenants(ctx context.Context, prefix schema.Key) (tenants []string, err error) {
	err = s.SkipScan(ctx, func(key []byte) ([]byte, error) {
		k := schema.KeyReader{B: key[len(prefix):]}
		name := k.Str()
		if k.Err != nil {
			return nil, schema.Corrupt("key", k.Err)
		}
		tenants = append(tenants, name)
		return slices.Clone(prefix).Str(name).All().End, nil
	}, prefix.All())
	return tenants, err
}

// Oldest returns the earliest time among the given tenants' entries with the given state in index x, or zero if there
// is none. The index must be keyed by tenant, state and time. timeOf extracts the time from an entry.
func Oldest[R any](ctx context.Context, s *DB, tenants []string, x *schema.Index[R], state uint64, timeOf func(*R) time.Time) (oldest time.Time, err error) {
	const tenantsPerTx = 64
	times, err := ReadEach(ctx, s, tenants, tenantsPerTx, func(r kv.Reader, tenant string) (time.Time, error) {
		group := x.Prefix(&s.Keys, tenant, state)
		rows, err := schema.ReadSpread(r, group, group.All(), kv.RangeOptions{Limit: 1})
		if err != nil || len(rows) == 0 {
			return time.Time{}, err
		}
		first, err := x.Parse(&s.Keys, rows[0].Key)
		return timeOf(first), schema.CorruptIf(x.Name+" key", err)
	})

	times = slices.DeleteFunc(times, time.Time.IsZero)
	if err != nil || len(times) == 0 {
		return oldest, err
	}
	return slices.MinFunc(times, time.Time.Compare), nil
}
