package coupons

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Submit creates a batch unless it exists, and appends the uploaded rows at the given offset. A batch that generates
// its codes takes no rows. The batch runs in the background once all rows are uploaded. replayed reports that the call
// was a duplicate and changed nothing.
func (s *Store) Submit(ctx context.Context, spec coupon.BatchSpec, offset int64, rows []coupon.Row) (b *coupon.Batch, replayed bool, err error) {
	if rej := spec.Normalize(); rej != nil {
		return nil, false, rej
	}
	if rej := spec.CheckRows(offset, rows); rej != nil {
		return nil, false, rej
	}
	if spec.Kind != coupon.Import && offset == 0 {
		if err := s.checkPatternCapacity(ctx, &spec); err != nil {
			return nil, false, err
		}
	}
	wrote := false // an earlier attempt of the transaction wrote the batch
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		now := s.db.Now()
		next, old, err := s.start(tx, now, &spec)
		if err != nil {
			return err
		}
		secret, err := s.EnsureSecret(tx)
		if err != nil {
			return err
		}
		duplicate := old != nil
		if b = next; spec.Kind != coupon.Generate {
			if duplicate, err = s.upload(tx, now, secret, b, offset, rows); err != nil {
				return err
			}
		}
		if replayed = duplicate && (!wrote || !a.MayHaveCommitted); !duplicate {
			schema.CodeBatches.Put(s.keys, tx, old, b)
			wrote = true
		}
		return nil
	})
	return b, replayed, err
}

// TrySubmit returns the error with which Submit would reject an upload, whatever its rows. It writes nothing.
func (s *Store) TrySubmit(ctx context.Context, spec coupon.BatchSpec) error {
	if rej := spec.Normalize(); rej != nil {
		return rej
	}
	if spec.Kind != coupon.Import {
		if err := s.checkPatternCapacity(ctx, &spec); err != nil {
			return err
		}
	}

	return s.db.Read(ctx, func(r kv.Reader) error {
		b, _, err := s.start(r, s.db.Now(), &spec)
		if err != nil {
			return err
		}
		if _, rej := b.CheckUpload(0, 0); rej != nil {
			return rej
		}
		return nil
	})
}

// start returns the batch of a normalized spec, and the stored one or nil.
func (s *Store) start(r kv.Reader, now time.Time, spec *coupon.BatchSpec) (next, old *coupon.Batch, err error) {
	budgetRow := r.Get(s.keys.Budget(spec.Budget))
	if old, err = schema.CodeBatches.Get(s.keys, r, s.keys.CodeBatch(spec.Budget.Tenant, spec.ID)); err != nil {
		return nil, nil, err
	}
	budget, err := awaitBudget(budgetRow, spec.Budget)
	if err != nil {
		return nil, nil, err
	}

	next, rej := coupon.Start(now, spec, budget, old)
	if rej != nil {
		return nil, nil, rej
	}
	if old == nil {
		err = s.checkNewPayload(r, budget, spec.Terms.Payload)
	}
	return next, old, err
}

// upload stores rows as pending codes of b. If the rows were already uploaded, it only checks that they match.
func (s *Store) upload(tx kv.Tx, now time.Time, secret *coupon.Secret, b *coupon.Batch, offset int64, rows []coupon.Row) (duplicate bool, err error) {
	duplicate, rej := b.CheckUpload(offset, int64(len(rows)))
	if rej != nil {
		return false, rej
	}
	codes := make([]*coupon.Code, len(rows))
	for i, row := range rows {
		id := ""
		if b.Kind == coupon.Import {
			canonical, _ := coupon.Canonical("code", row.Text) // CheckRows has already rejected invalid codes
			id = secret.ID(b.Budget.Tenant, canonical)
		}
		codes[i] = b.NewCode(now, id, row)
	}
	existing, err := db.Gather(tx, codes, s.duplicateOf)
	if err != nil {
		return false, err
	}
	for i, e := range existing {
		switch row := rows[i]; {
		case duplicate && (e == nil || e.Batch != b.ID || e.Claim.Key == "" && e.Holder != row.Customer):
			return false, row.Reject(b.Conflict("rows"))
		case duplicate || e == nil:
		case e.Batch == b.ID:
			return false, row.Repeats(b.Kind, e.Line)
		default:
			return false, row.Reject(coupon.Exists("code", e))
		}
	}
	if duplicate {
		return true, nil
	}
	if b.Kind == coupon.Issue {
		generated, err := s.randomCodes(tx, now, secret, b, len(codes))
		if err != nil {
			return false, err
		}
		if len(generated) < len(codes) {
			p := b.ParsedPattern()
			return false, p.CheckCapacity(p.Capacity(), b.Outstanding())
		}
		for i, c := range codes {
			c.ID, c.Text = generated[i].ID, generated[i].Text
		}
	}
	for _, c := range codes {
		schema.Codes.Put(s.keys, tx, nil, c)
	}
	b.Received(now, int64(len(rows)))
	return false, nil
}

// duplicateOf returns the stored code with the same ID as c. If c has no ID yet, it returns the stored code with the
// same batch and holder. It returns nil if there is none.
func (s *Store) duplicateOf(r kv.Reader, c *coupon.Code) (*coupon.Code, error) {
	b := c.Budget
	if c.ID != "" {
		return schema.Codes.Get(s.keys, r, s.keys.Code(b.Tenant, c.ID))
	}
	prefix := schema.CodesByHolder.Prefix(s.keys, b.Tenant, c.Holder, b.Funder, b.Key, "", c.Batch)
	entries, _, err := r.Range(prefix.All(), kv.RangeOptions{Limit: 1}).Wait()
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	return schema.Codes.Resolve(s.keys, r, entries[0])
}

// checkPatternCapacity rejects a new batch if too few codes of its pattern are left, given the tenant's existing codes
// and unfinished batches. It first assumes that every existing code of the pattern's length matches the pattern. Only
// if too few codes are left under that assumption does it scan the codes for an exact count.
func (s *Store) checkPatternCapacity(ctx context.Context, spec *coupon.BatchSpec) error {
	tenant, p := spec.Budget.Tenant, spec.ParsedPattern()
	var batchExists bool
	var sameLength, taken int64
	err := s.db.Read(ctx, func(r kv.Reader) error {
		batchRead := r.Get(s.keys.CodeBatch(tenant, spec.ID))
		unfinishedRead := r.Range(schema.CodeBatchesDue.Prefix(s.keys, tenant).All(), kv.RangeOptions{Limit: db.MaxPageSize})
		var err error
		if sameLength, err = count(r, schema.CodesOfLength.Prefix(s.keys, tenant, uint64(p.Len()))); err != nil {
			return err
		}
		if _, batchExists, err = batchRead.Wait(); err != nil {
			return err
		}
		entries, _, err := unfinishedRead.Wait()
		if err != nil {
			return err
		}
		unfinished, err := schema.CodeBatches.ResolveAll(s.keys, r, entries)
		taken = 0
		for i := range unfinished {
			if b := &unfinished[i]; p.Overlaps(b.ParsedPattern()) {
				taken += b.Outstanding()
			}
		}
		return err
	})
	if err != nil || batchExists || p.CheckCapacity(taken+sameLength, spec.Count) == nil {
		return err
	}
	if sameLength > 0 {
		err = s.db.Scan(ctx, schema.Codes.Prefix(s.keys, tenant).All(), func(rows []kv.KeyValue) error {
			for _, row := range rows {
				c, err := schema.Codes.Decode(s.keys, row)
				if err != nil {
					return err
				}
				if p.Matches(c.Text) {
					taken++
				}
			}
			return nil
		})
	}
	if rej := p.CheckCapacity(taken, spec.Count); err == nil && rej != nil {
		return rej
	}
	return err
}

// Cancel stops a batch in any state. Its codes are then revoked and its pending codes deleted in the background.
// replayed reports that the batch was already cancelled.
func (s *Store) Cancel(ctx context.Context, tenant, id, reason string) (b *coupon.Batch, replayed bool, err error) {
	if rej := coupon.CheckReason(reason); rej != nil {
		return nil, false, rej
	}
	wrote := false // an earlier attempt of the transaction wrote the batch
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		if b, err = s.findBatch(tx, tenant, id); err != nil {
			return err
		}
		old := *b
		changed := b.Cancel(s.db.Now(), reason)
		if replayed = !changed && (!wrote || !a.MayHaveCommitted); !changed {
			return nil
		}

		act, err := s.batchAct(tx, b, coupon.ActBatchCancelled, db.Actor(ctx))
		if err != nil {
			return err
		}
		schema.CodeBatches.Put(s.keys, tx, &old, b)
		s.Log(tx, act)
		wrote = true
		return nil
	})
	return b, replayed, err
}
