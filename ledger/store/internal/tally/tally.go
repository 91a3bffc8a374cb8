// Package tally sums the uses of unique codes by budget and batch.
//
// A redemption changes only its code's counter. The order index calls [Update] for the codes in new entries, so the sums
// cost a command nothing. Each code remembers what it has added, which makes an update safe to repeat and lets a backfill
// run beside new orders.
package tally

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Code identifies a code.
type Code struct{ Tenant, ID string }

// Update brings the sums up to date with the counters of codes, which it reads from r. It ignores shared codes, and
// takes at most two rounds of reads.
func Update(tx kv.Tx, r kv.Reader, keys *schema.Keys, codes []Code) error {
	slices.SortFunc(codes, func(a, b Code) int { return cmp.Or(cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.ID, b.ID)) })
	codes = slices.Compact(codes)
	type reads struct {
		counter, tally, row kv.Value
		used, counted       int64
	}
	all := make([]reads, len(codes))
	for i, c := range codes {
		all[i].counter, all[i].tally = r.Get(keys.UniqueCodeUses(c.Tenant, c.ID)), tx.Get(keys.CodeTally(c.Tenant, c.ID))
	}
	for i, c := range codes {
		p := &all[i]
		used, _, counterErr := p.counter.Wait()
		counted, _, tallyErr := p.tally.Wait()
		if err := cmp.Or(counterErr, tallyErr); err != nil {
			return err
		}
		p.used, p.counted = schema.DecodeCount(used), schema.DecodeCount(counted)
		if p.used != p.counted {
			// If the counter returns to the tally meanwhile, the follower of another partition finds nothing to update.
			tx.AddReadConflict(kv.KeyRange(keys.UniqueCodeUses(c.Tenant, c.ID)))
			p.row = r.Get(keys.Code(c.Tenant, c.ID))
		}
	}
	sums := map[string]int64{}
	for i, p := range all {
		if p.row == nil {
			continue
		}
		raw, _, err := p.row.Wait()
		if err != nil {
			return err
		}
		c, err := schema.DecodeCode(codes[i].Tenant, codes[i].ID, raw)
		if err != nil {
			continue // the audit reports the row
		}
		tx.Set(keys.CodeTally(c.Budget.Tenant, c.ID), schema.Plus(p.used))
		sums[string(keys.Redemptions(c.Budget))] += p.used - p.counted
		if c.Batch != "" {
			sums[string(keys.RedeemedCodes(c.Budget, c.Batch))] += min(p.used, 1) - min(p.counted, 1)
		}
	}
	for key, n := range sums {
		tx.Add([]byte(key), schema.Plus(n))
	}
	return nil
}
