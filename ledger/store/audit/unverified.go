package audit

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Unverified reports, for each bucket row, whether VerifyNext has entries to replay or a problem to report. It checks
// all buckets in a few round trips, so unchanged buckets are cheap. buckets must be in key order. The parameters round and
// interval are as for VerifyNext.
func (s *Auditor) Unverified(ctx context.Context, buckets []ledger.Bucket, round schema.Round, interval time.Duration) ([]bool, error) {
	if len(buckets) == 0 {
		return nil, nil
	}
	out := make([]bool, len(buckets))
	err := s.db.Read(ctx, func(r kv.Reader) error {
		verifiedKey := func(id ledger.BucketID) schema.Key { return s.keys.VerifiedKey(round, id) }
		pending := []awaitRows{readRuns(r, buckets, verifiedKey)}
		var extraBlockReads []kv.Rows // for each bucket, any block after the last entry that its row records
		if round == schema.RoundNew {
			pending = append(pending, readRuns(r, buckets, s.keys.Begin))
			for i := range buckets {
				extraBlockReads = append(extraBlockReads, r.Range(s.keys.BlocksAfter(buckets[i].ID, buckets[i].Seq), kv.RangeOptions{Limit: 1}))
			}
		}
		values, err := valuesByKey(pending)
		if err != nil {
			return err
		}
		for i := range buckets {
			b := &buckets[i]
			v, err := schema.DecodeVerified(values[string(s.keys.VerifiedKey(round, b.ID))])
			if err != nil { // absent or unreadable, so verification starts at the first entry
				v = schema.Verified{}
			}
			if round == schema.RoundAll {
				out[i] = !v.Through || beginStep(v, round, s.db.Now(), interval) != v
				continue
			}
			blocks, _, err := extraBlockReads[i].Wait()
			if err != nil {
				return err
			}
			begin, err := schema.DecodeBegin(values[string(s.keys.Begin(b.ID))])
			out[i] = err != nil || begin.Seq > v.Seq || len(blocks) > 0 || !atHead(&v, b)
		}
		return nil
	})
	return out, err
}

// atHead reports whether a checkpoint matches every field of a bucket's row that verification compares.
func atHead(v *schema.Verified, b *ledger.Bucket) bool {
	return v.Seq == b.Seq && v.Hash == b.Hash && v.Sum == b.Balances && (b.Seq == 0 || v.Time == schema.UnixMilli(b.Time))
}

// awaitRows waits for the rows of range reads.
type awaitRows = func() ([]kv.KeyValue, error)

// valuesByKey waits for range reads and indexes their rows.
func valuesByKey(pending []awaitRows) (map[string][]byte, error) {
	values := map[string][]byte{}
	for _, await := range pending {
		rows, err := await()
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			values[string(row.Key)] = row.Value
		}
	}
	return values, nil
}

// readRuns reads a row for each bucket, with one range for each budget. Any number of wallets may lie between two budgets.
func readRuns(r kv.Reader, buckets []ledger.Bucket, key func(ledger.BucketID) schema.Key) awaitRows {
	var runs []kv.Range
	first := 0
	for i := range buckets {
		if lastOfBudget := i+1 == len(buckets) || buckets[i+1].ID.Budget != buckets[i].ID.Budget; lastOfBudget {
			runs = append(runs, kv.Range{Begin: key(buckets[first].ID), End: kv.After(key(buckets[i].ID))})
			first = i + 1
		}
	}
	return db.ReadNearby(r, runs, len(buckets))
}
