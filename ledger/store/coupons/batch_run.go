package coupons

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// minStepCodes and maxStepCodes bound the number of codes that one step of a batch writes.
	minStepCodes, maxStepCodes = 20, 500
	// codeInterval is the minimum time per code while the node serves commands. At a higher rate, the engine spends so
	// much of its time compacting that the tail latency of those commands doubles.
	codeInterval = 500 * time.Microsecond
	// stepRoundTrips is the approximate number of round trips that a step takes.
	stepRoundTrips = 5
	// dueUpdateInterval is the minimum time between updates of a batch's entry in the due index. Updating the entry
	// at every step would leave thousands of deleted keys for each read of the index to skip.
	dueUpdateInterval = time.Second
	// maxGenerateRounds limits how many times a transaction generates candidate codes and checks whether they exist.
	maxGenerateRounds = 4
)

// Advance runs one step of the tenant's most overdue batch. It returns n if it ran a step, so that the scanner calls it
// again immediately, and 0 otherwise.
//
// A step changes the batch's row and its codes in one transaction, so it needs no lease, and a crash loses nothing.
func (s *Store) Advance(ctx context.Context, tenant string, n int) (int, error) {
	var before, after coupon.Batch
	began := time.Now()
	stepCodes, stepTime := s.pace()
	err := s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		now := s.db.Now()
		before, after = coupon.Batch{}, coupon.Batch{}
		entries, _, err := tx.Snapshot().Range(s.keys.DueBy(schema.LaneCodeBatch, queue.Place{Tenant: tenant}, now), kv.RangeOptions{Limit: 1}).Wait()
		if err != nil || len(entries) == 0 {
			return err
		}
		b, err := schema.CodeBatches.Resolve(s.keys, tx, entries[0])
		if err != nil {
			return err
		}
		if before = *b; now.Sub(b.Due) >= dueUpdateInterval {
			b.Due = now
		}
		switch size := db.BatchSize(ctx, stepCodes); {
		case b.State == coupon.Uploading:
			b.Cancel(now, "the upload was not completed")
		case b.State == coupon.Cancelling:
			err = s.revokeCodes(tx, now, b, size)
		case b.Updating:
			err = s.updateCodes(tx, now, b, size)
		case b.Kind == coupon.Generate:
			err = s.generate(tx, now, b, size)
		default:
			err = s.activate(tx, now, b, size)
		}
		after = *b
		schema.CodeBatches.Put(s.keys, tx, &before, b)
		return err
	})
	if err != nil || after.ID == "" {
		return 0, err
	}
	s.Totals.Created.Add(after.Done - before.Done)
	s.Totals.Revoked.Add(after.Revoked - before.Revoked)
	if stepTime > 0 {
		pause.For(ctx, stepTime-time.Since(began))
	}
	return n, nil
}

// pace returns the size and the minimum duration of a batch's next step. An idle node runs large steps back to back.
// A busy node writes one code per codeInterval. Its steps are small, because commands wait while a step commits, but
// large enough to keep that rate if the store is distant.
func (s *Store) pace() (codes int, duration time.Duration) {
	busy, roundTrip := s.load()
	if !busy && time.Since(time.Unix(0, s.lastBusy.Load())).Abs() >= BusyFor {
		return maxStepCodes, 0
	}
	codes = min(max(int(stepRoundTrips*roundTrip/codeInterval), minStepCodes), maxStepCodes)
	return codes, time.Duration(codes) * codeInterval
}

// generate adds up to n random codes to the stock.
func (s *Store) generate(tx kv.Tx, now time.Time, b *coupon.Batch, n int) error {
	secret, err := s.EnsureSecret(tx)
	if err != nil {
		return err
	}
	codes, err := s.randomCodes(tx, now, secret, b, int(min(int64(n), b.Outstanding())))
	if err != nil {
		return err
	}
	for _, c := range codes {
		schema.Codes.Put(s.keys, tx, nil, coupon.Activate(now, *c, nil))
	}
	if b.Done += int64(len(codes)); b.Done == b.Count {
		s.publish(tx, b.End(now, coupon.Completed))
	} else if len(codes) == 0 {
		b.Reason = "other codes have filled the pattern"
		s.publish(tx, b.End(now, coupon.Failed))
	}
	return nil
}

// randomCodes returns n pending codes that match b's pattern and do not exist yet. It returns fewer only if the pattern
// is nearly exhausted.
func (s *Store) randomCodes(tx kv.Tx, now time.Time, secret *coupon.Secret, b *coupon.Batch, n int) ([]*coupon.Code, error) {
	var seed [32]byte
	rand.Read(seed[:])
	next, seen, free := b.ParsedPattern().Generator(seed), make(map[string]bool, n), make([]*coupon.Code, 0, n)
	for round, tries := 0, n; round < maxGenerateRounds && len(free) < n; round, tries = round+1, 4*(n-len(free))+64 {
		candidates, rows := make([]*coupon.Code, 0, tries), make([]kv.Value, 0, tries)
		for range tries {
			text := next()
			canonical, rej := coupon.Canonical("pattern", text)
			if rej != nil || seen[canonical] {
				continue
			}
			seen[canonical] = true
			c := b.NewCode(now, secret.ID(b.Budget.Tenant, canonical), coupon.Row{Text: text})
			candidates, rows = append(candidates, c), append(rows, tx.Get(s.keys.Code(b.Budget.Tenant, c.ID)))
		}
		for i, row := range rows {
			if _, taken, err := row.Wait(); err != nil {
				return nil, err
			} else if !taken && len(free) < n {
				free = append(free, candidates[i])
			}
		}
	}
	return free, nil
}

// activate makes up to n uploaded codes usable.
func (s *Store) activate(tx kv.Tx, now time.Time, b *coupon.Batch, n int) error {
	budgetRow := tx.Snapshot().Get(s.keys.Budget(b.Budget))
	codes, more, err := s.nextCodes(tx, b, n)
	if err != nil {
		return err
	}
	budget, err := awaitBudget(budgetRow, b.Budget)
	if err != nil {
		return err
	}

	for i := range codes {
		c := coupon.Activate(now, codes[i], budget)
		schema.Codes.Put(s.keys, tx, &codes[i], c)
		if c.Events && c.Holder != "" {
			s.publish(tx, c.Note(now, coupon.NoteIssued))
		}
	}
	if b.Done += int64(len(codes)); !more {
		s.publish(tx, b.End(now, coupon.Completed))
	}
	return nil
}

// revokeCodes processes up to n codes of a cancelled batch. It deletes pending codes and revokes live ones.
func (s *Store) revokeCodes(tx kv.Tx, now time.Time, b *coupon.Batch, n int) error {
	codes, more, err := s.nextCodes(tx, b, n)
	if err != nil {
		return err
	}
	for i := range codes {
		c := &codes[i]
		if c.State == coupon.Pending {
			schema.Codes.Put(s.keys, tx, c, nil)
		} else if next, rej := coupon.Revoke(now, *c, 0, b.Reason); rej == nil {
			schema.Codes.Put(s.keys, tx, c, next)
			if b.Revoked++; c.Events && c.Holder != "" {
				s.publish(tx, c.Note(now, coupon.NoteRevoked))
			}
		}
	}
	if !more {
		s.publish(tx, b.End(now, coupon.Cancelled))
	}
	return nil
}

// updateCodes applies the batch's last update to up to n of its codes.
func (s *Store) updateCodes(tx kv.Tx, now time.Time, b *coupon.Batch, n int) error {
	codes, more, err := s.nextCodes(tx, b, n)
	if err != nil {
		return err
	}
	for i := range codes {
		schema.Codes.Put(s.keys, tx, &codes[i], b.Conform(codes[i]))
	}
	if !more {
		s.publish(tx, b.Updated(now))
	}
	return nil
}

// nextCodes reads up to n codes after b's cursor, and advances the cursor.
func (s *Store) nextCodes(tx kv.Tx, b *coupon.Batch, n int) (codes []coupon.Code, more bool, err error) {
	index := s.keys.CodesOf(b.Budget, coupon.Unique).Str(b.ID)
	rest := index.All()
	rest.Begin = kv.After(index.Str(b.Cursor))
	entries, more, err := tx.Range(rest, kv.RangeOptions{Limit: n}).Wait()
	if err != nil {
		return nil, false, err
	}
	if codes, err = schema.Codes.ResolveAll(s.keys, tx, entries); len(codes) > 0 {
		b.Cursor = codes[len(codes)-1].ID
	}
	return codes, more, err
}
