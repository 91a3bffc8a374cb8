package audit

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

const (
	// walletsPerTx is the number of wallets that one transaction verifies.
	walletsPerTx = 128
	// remoteChangedPerTx replaces it for changed wallets on a remote store, where each read counts. A wallet whose marks are
	// in several transactions is read in each.
	remoteChangedPerTx = 4 * walletsPerTx
)

// WalletPage is the result of verifying several wallets together.
type WalletPage struct {
	// Steps has an element for each bucket.
	Steps []Verification
	// More reports whether further wallets follow.
	More bool
	// Next is where VerifyChanged continues if More is set.
	Next []byte
}

func (s *Auditor) sums() *sums.Store { return sums.New(s.db, s.Views) }

// TracksWallets reports whether the order index's follower has marked every wallet that has changed, so that
// VerifyChanged and ReplayWallets can replace a walk over all budgets.
func (s *Auditor) TracksWallets(ctx context.Context) (bool, error) { return s.sums().Built(ctx) }

// ChangedPartitions returns those of the partitions of ctx in which VerifyChanged has work.
func (s *Auditor) ChangedPartitions(ctx context.Context) (partitions []uint64, err error) {
	owned := db.Owned(ctx)
	changed, err := db.ReadEach(ctx, s.db, owned, schema.Partitions, s.sums().HasChanged)
	for i := range changed {
		if changed[i] {
			partitions = append(partitions, owned[i])
		}
	}
	return partitions, err
}

// VerifyChanged is [Auditor.VerifyNext] for a partition's next wallets that have new blocks. from is nil, or the previous
// page's Next. A wallet with a problem or with more blocks stays marked as changed.
func (s *Auditor) VerifyChanged(ctx context.Context, partition uint64, from []byte) (page WalletPage, err error) {
	return s.VerifyChangedIn(ctx, []uint64{partition}, from)
}

// VerifyChangedIn is like VerifyChanged for ascending partitions, in one transaction. Next is also valid for each one alone.
func (s *Auditor) VerifyChangedIn(ctx context.Context, partitions []uint64, from []byte) (page WalletPage, err error) {
	marks, limit := s.sums(), walletsPerTx
	if db.IsRemote(ctx) {
		limit = remoteChangedPerTx
	}

	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		ids, next, err := marks.TakeChanged(tx, partitions, from, db.BatchSize(ctx, limit))
		if err != nil {
			return err
		}

		page.Next, page.More = next, next != nil
		page.Steps, err = s.verifyNew(tx, ids)
		for _, step := range page.Steps {
			if step.Problem != "" || step.More {
				marks.Mark(tx, step.Bucket)
			}
		}
		return err
	})
	return page, err
}

// VerifyNew is [Auditor.VerifyNext] with RoundNew for a few buckets, in one transaction.
func (s *Auditor) VerifyNew(ctx context.Context, ids []ledger.BucketID) (steps []Verification, err error) {
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		steps, err = s.verifyNew(tx, ids)
		return err
	})
	return steps, err
}

func (s *Auditor) verifyNew(tx kv.Tx, ids []ledger.BucketID) ([]Verification, error) {
	return db.Gather(tx.Snapshot(), ids, func(r kv.Reader, id ledger.BucketID) (Verification, error) {
		stored, err := s.verifiedUpTo(r, schema.RoundNew, id)
		if err != nil {
			return Verification{}, err
		}

		checkpoint := stored
		step, err := s.continueWallet(r, id, &checkpoint)
		if err == nil && step.Problem == "" && checkpoint != stored {
			tx.Set(s.keys.VerifiedKey(schema.RoundNew, id), schema.EncodeVerified(&checkpoint))
		}
		return step, err
	})
}

// continueWallet is like verifyWallet, but saves the read of the budget if an earlier step has seen it and the wallet is
// consistent even if its current policy allows no debt.
func (s *Auditor) continueWallet(r kv.Reader, id ledger.BucketID, checkpoint *schema.Verified) (Verification, error) {
	if checkpoint.Seq == 0 {
		return s.verifyWallet(r, id, checkpoint)
	}

	const noDebt = 0
	step, next := Verification{Bucket: id}, *checkpoint
	err := s.verifyStep(r, r.Get(s.keys.Bucket(id)), noDebt, &next, &step)
	if step.Problem != "" || schema.IsCorrupt(err) {
		return s.verifyWallet(r, id, checkpoint)
	}

	*checkpoint = next
	return step, err
}

// verifyWallet is verifyStep for a bucket whose budget has not been read. A damaged row is a problem, not an error.
func (s *Auditor) verifyWallet(r kv.Reader, id ledger.BucketID, checkpoint *schema.Verified) (Verification, error) {
	step := Verification{Bucket: id}
	budgetRow, bucketRow := r.Get(s.keys.Budget(id.Budget)), r.Get(s.keys.Bucket(id))
	raw, _, err := budgetRow.Wait()
	if err != nil {
		return step, err
	}

	budget, err := schema.DecodeBudget(id.Budget, raw)
	if err = schema.CorruptIf("budget "+id.Budget.String(), err); err == nil {
		err = s.verifyStep(r, bucketRow, budget.Policy.Floor(), checkpoint, &step)
	}
	if schema.IsCorrupt(err) {
		step.Problem, step.Unreadable = err.Error(), true
		return step, nil
	}
	return step, err
}

// BudgetPage returns a page with one budget, or an empty page if the budget has no row.
func (s *Auditor) BudgetPage(ctx context.Context, id ledger.BudgetID) (views.BudgetPage, error) {
	return s.AllBudgets(ctx, s.keys.Budget(id), 1, func(b *ledger.Budget) bool { return b.ID == id })
}

// ReplayWallets replays the next wallets from their first unarchived entries. A round over all wallets starts once per
// interval, and the store records how far it has come. A wallet with a problem is marked as changed and loses its
// checkpoint, so that VerifyChanged finds the problem too. Nothing is written for the others.
func (s *Auditor) ReplayWallets(ctx context.Context, interval time.Duration) (WalletPage, error) {
	began, from, err := s.walletRound(ctx)
	now := s.db.Now()
	switch {
	case err != nil:
		return WalletPage{}, err
	case began.IsZero(), began.After(now.Add(db.MaxFinalLead)): // VerifyChanged has just seen all entries, or a clock was wrong
		return WalletPage{}, s.saveWalletRound(ctx, now, nil, nil)
	case from == nil && now.Sub(began) < interval:
		return WalletPage{}, nil
	case from == nil:
		began = now
	}

	budgets, err := s.AllBudgets(ctx, from, walletsPerTx, func(b *ledger.Budget) bool { return b.Kind == ledger.KindWallet })
	if err != nil {
		return WalletPage{}, err
	}
	steps, err := s.replayPage(ctx, &budgets)
	if err != nil {
		return WalletPage{}, err
	}
	return WalletPage{Steps: steps, More: budgets.Next != nil}, s.saveWalletRound(ctx, began, budgets.Next, steps)
}

func (s *Auditor) replayPage(ctx context.Context, page *views.BudgetPage) ([]Verification, error) {
	steps, err := db.ReadEach(ctx, s.db, page.Budgets, walletsPerTx, func(r kv.Reader, b views.Budget) (Verification, error) {
		return s.verifyWallet(r, ledger.BucketID{Budget: b.ID}, &schema.Verified{})
	})
	for i := 0; err == nil && i < len(steps); i++ {
		if first := steps[i]; first.More && first.Problem == "" {
			steps[i], err = s.VerifyUpTo(ctx, first.Bucket, first.Head, page.Budgets[i].Policy.Floor())
			steps[i].From = first.From
		}
	}

	for _, u := range page.Unreadable {
		steps = append(steps, Verification{Bucket: ledger.BucketID{Budget: u.ID}, Problem: u.Problem, Unreadable: true})
	}
	return steps, err
}

// metaWalletRound names the row with the start of the last round of ReplayWallets, as a count of Unix milliseconds. The
// key of the next budget follows until the round is over.
const metaWalletRound = "wallet-round"

func (s *Auditor) walletRound(ctx context.Context) (began time.Time, next []byte, err error) {
	const timeBytes = 8
	err = s.db.Read(ctx, func(r kv.Reader) error {
		raw, _, err := r.Get(s.keys.Meta(metaWalletRound)).Wait()
		if len(raw) >= timeBytes {
			began = time.UnixMilli(schema.DecodeCount(raw[:timeBytes]))
		}
		if len(raw) > timeBytes {
			next = s.keys.Absolute(raw[timeBytes:])
		}
		return err
	})
	return began, next, err
}

func (s *Auditor) saveWalletRound(ctx context.Context, began time.Time, next []byte, steps []Verification) error {
	round := schema.Plus(began.UnixMilli())
	if next != nil {
		round = append(round, s.keys.Relative(next)...)
	}

	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.Set(s.keys.Meta(metaWalletRound), round)
		for _, step := range steps {
			if step.Problem != "" {
				tx.Clear(s.keys.VerifiedKey(schema.RoundNew, step.Bucket))
				s.sums().Mark(tx, step.Bucket)
			}
		}
		return nil
	})
}
