package audit

import (
	"bytes"
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// stableRounds is the number of consecutive rounds in which a counter must show the same mismatch before it is
// reported. Concurrent commands cause transient mismatches.
const stableRounds = 3

// limitSums compares the limit usage of reservations with the counters. Like a matcher, it keeps a sum of fingerprints
// per shard. Each fingerprint identifies a counter and is multiplied by the amount used.
type limitSums struct {
	shards [matchShards][2]fingerprint
	// picked holds the shards that an exact pass examines. counters holds the results of that pass by counter key.
	picked   map[int]bool
	counters map[string]*counterState
}

// counterState is a counter examined in an exact pass.
type counterState struct {
	stored, used int64 // the counter's value, and the usage that the reservations add up to
	stable       int   // consecutive rounds without a change
}

// addLimitUsage adds a reservation's limit usage.
func (a *audit) addLimitUsage(res *ledger.Reservation) {
	for i := range res.Attempts {
		at := &res.Attempts[i]
		for j := range at.Uses {
			u := &at.Uses[j]
			a.limits.add(a, left, a.s.keys.Count(res.Key.Tenant, u, schema.SubjectOf(u, at)), at.Usage(u))
		}
	}
}

// add records the amount n for the counter with key k. On the left side, n is a reservation's usage. On the right
// side, it is the counter's stored value.
func (l *limitSums) add(a *audit, s side, k []byte, n int64) {
	fp := a.fp.start('l').bytes(k).sum()
	shard := fp.shard()
	if l.picked == nil {
		l.shards[shard][s].addTimes(fp, n)
		return
	}
	if !l.picked[shard] {
		return
	}
	c := l.counters[string(k)]
	if c == nil {
		if len(l.counters) >= maxCollected {
			return
		}
		c = &counterState{}
		l.counters[string(k)] = c
	}
	if s == left {
		c.used += n
	} else {
		c.stored = n
	}
}

// readLimits compares limit counters with the reservations read earlier. It also checks that the shares of each global
// limit add up to the limit's total.
func (a *audit) readLimits(ctx context.Context) error {
	if err := a.readCounts(ctx); err != nil {
		return err
	}
	if a.archived > 0 {
		return a.readExceptionsAndShares(ctx) // skip the counters, because the usage of archived orders is not in the store
	}
	l := &a.limits
	l.picked = map[int]bool{}
	for i := range l.shards {
		if l.shards[i][left] != l.shards[i][right] {
			l.picked[i] = true
		}
	}
	lastRound := map[string]*counterState{}
	for round := 0; round < stableRounds && len(l.picked) > 0; round++ {
		l.counters = map[string]*counterState{}
		if err := a.recountLimits(ctx); err != nil {
			return err
		}
		for k, c := range l.counters {
			if c.stored == c.used {
				delete(l.counters, k)
			} else if old := lastRound[k]; old != nil && old.stored == c.stored && old.used == c.used {
				c.stable = old.stable + 1
			}
		}
		lastRound = l.counters
	}
	for k, c := range lastRound {
		if c.stable == stableRounds-1 {
			tenant, u, subject, err := a.s.keys.CountOf([]byte(k))
			if err != nil {
				return schema.Corrupt("counter key", err)
			}
			a.report(checkLimitCounts, "%s of tenant %s has counted %d for %q since %s, but the reservations use %d", u.Label(), tenant, c.stored, subject, u.Window, c.used)
		}
	}
	return a.readExceptionsAndShares(ctx)
}

// readCounts adds all limit counters to the sums, and the imported usage that they include.
func (a *audit) readCounts(ctx context.Context) error {
	err := a.s.db.Scan(ctx, a.s.keys.Table(schema.TablePastUse).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			counter, past, err := a.s.keys.ReadPastUse(row)
			if err == nil {
				a.limits.add(a, left, counter, past.Count())
			} else if a.limits.picked == nil { // only in the first pass
				a.report(checkLimitCounts, "%v", err)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return a.s.db.Scan(ctx, a.s.keys.Table(schema.TableCount).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			a.limits.add(a, right, row.Key, schema.DecodeCount(row.Value))
		}
		a.count(uint64(len(rows)), checkLimitCounts)
		return nil
	})
}

// recountLimits rereads reservations and counters for an exact pass.
func (a *audit) recountLimits(ctx context.Context) error {
	var res ledger.Reservation
	err := a.s.db.Scan(ctx, a.s.keys.Table(schema.TableReservation).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			if a.s.keys.ReadReservation(row, nil, &res) == nil { // unreadable rows were already reported
				a.addLimitUsage(&res)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	checked := a.checks[checkLimitCounts].Checked // restored below, so that reread counters are not counted twice
	err = a.readCounts(ctx)
	a.checks[checkLimitCounts].Checked = checked
	return err
}

// period is one period of a global limit. key is the key of the period's total and the prefix of its shares' keys.
type period struct {
	tenant string
	use    ledger.Use
	key    schema.Key
}

// readExceptionsAndShares scans both tables together, because they are usually small.
func (a *audit) readExceptionsAndShares(ctx context.Context) error {
	tables := []kv.Range{a.s.keys.AllExceptions().All(), a.s.keys.Table(schema.TableShare).All()}
	readers := []func(context.Context, db.Scanner) error{a.readExceptions, a.readShares}

	return a.s.db.ScanEach(ctx, tables, func(i int, scan db.Scanner) error { return readers[i](ctx, scan) })
}

// readShares checks that the shares of each period of each global limit add up to its total.
func (a *audit) readShares(ctx context.Context, scan db.Scanner) error {
	var end []byte // end key of the last period seen
	return scan(func(rows []kv.KeyValue) error {
		var periods []period
		for _, row := range rows {
			if bytes.Compare(row.Key, end) < 0 {
				continue
			}
			tenant, u, _, err := a.s.keys.ReadShare(row.Key)
			if err != nil {
				return schema.Corrupt("share key", err)
			}
			key := a.s.keys.Shares(tenant, &u)
			periods, end = append(periods, period{tenant, u, key}), key.All().End
		}
		problems, err := db.ReadEach(ctx, a.s.db, periods, rowsPerTx, validateShareTotal)
		for _, problem := range problems {
			if problem != "" {
				a.report(checkLimitCounts, "%s", problem)
			}
		}
		return err
	})
}

// validateShareTotal describes a difference between a period's total and its shares, or returns "".
func validateShareTotal(r kv.Reader, p period) (string, error) {
	sharesRead := r.Range(p.key.All(), kv.RangeOptions{})
	total, err := schema.AwaitShare(r.Get(p.key))
	if err != nil {
		return "", err
	}
	rows, _, err := sharesRead.Wait()
	if err != nil {
		return "", err
	}
	sum := int64(0)
	for _, row := range rows {
		s, err := schema.DecodeShare(row.Value)
		if err != nil {
			return "", err
		}
		sum += s.Given
	}
	if sum == total.Given {
		return "", nil
	}
	return fmt.Sprintf("%s of tenant %s has allocated %d since %s, but its shares add up to %d", p.use.Label(), p.tenant, total.Given, p.use.Window, sum), nil
}
