package archiver

import (
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// requeue moves wallets to where they may next have something to archive.
func (s *selection) requeue(ctx context.Context, wallets []*wallet) error {
	if len(wallets) == 0 || s.purpose == forecasting {
		return nil
	}

	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		return db.Interleave(tx, len(wallets), func(r kv.Reader, i int) error {
			w := wallets[i]
			if w.stale {
				return s.dropStale(tx, r, w.QueuedWallet)
			}

			if empty := w.kept.IsZero() && !w.waits && !w.irregular; empty {
				return s.retire(tx, r, w)
			}

			s.move(tx, w.QueuedWallet, s.nextSince(w))
			return nil
		})
	})
}

// dropStale deletes the row of a former retention, unless the wallet has just returned to it.
func (s *selection) dropStale(tx kv.Tx, r kv.Reader, w schema.QueuedWallet) error {
	b, err := views.AwaitBudget(r.Get(s.keys.Budget(w.ID)), w.ID)
	if err == nil && b.Policy.Retention != w.Retention {
		tx.Clear(s.keys.QueuedWallet(w))
	}
	return err
}

// nextSince returns the new place in the queue of a wallet that was passed over.
func (s *selection) nextSince(w *wallet) time.Time {
	if w.waits || w.irregular {
		return s.nextVisit()
	}
	return ledger.Later(w.kept, s.nextVisit())
}

// nextVisit returns the earliest place in the queue for a wallet that was just looked at. A visit costs more than an order
// and leaves a row for good, so a wallet that is used every minute gathers an hour's entries for the next one.
func (s *selection) nextVisit() time.Time {
	const visitsPerRetention = 16
	delay := s.scope.Planned.Sub(s.scope.Until) / visitsPerRetention
	return s.scope.Until.Add(min(delay, time.Hour))
}

// requeueActive moves the members of a written file that will have old entries again at the next visit. That saves the next
// selection from reading them only to find this out.
func (s *selection) requeueActive(ctx context.Context) error {
	var active []schema.QueuedWallet
	for _, m := range s.members {
		if !m.kept.IsZero() && m.kept.Before(s.nextVisit()) {
			active = append(active, m.QueuedWallet)
		}
	}

	pages := slices.Collect(slices.Chunk(active, db.BatchSize(ctx, walletsPerTx)))
	return overlap(ctx, len(pages), func(i int) error {
		return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
			for _, w := range pages[i] {
				s.move(tx, w, s.nextVisit())
			}
			return nil
		})
	})
}

func (s *selection) move(tx kv.Tx, w schema.QueuedWallet, since time.Time) {
	tx.Clear(s.keys.QueuedWallet(w))
	w.Since = since
	tx.Set(s.keys.QueuedWallet(w), nil)
}

// retire takes a wallet without stored entries off the queue, unless it has just got one. It makes the wallet's last
// block final, so that the next one queues it again; see [schema.Keys.WakeForArchive].
func (s *selection) retire(tx kv.Tx, r kv.Reader, w *wallet) error {
	key := s.keys.Budget(w.ID)
	budgetRead, nextBlock := r.Get(key), r.Get(s.keys.Block(w.bucket.ID, w.Seq+1))
	b, err := views.AwaitBudget(budgetRead, w.ID)
	if err != nil {
		return err
	}
	if _, changed, err := nextBlock.Wait(); err != nil || changed {
		return err
	}

	b.Final = ledger.Later(b.Final, w.Time)
	tx.Set(key, schema.EncodeBudget(b))
	tx.Clear(s.keys.QueuedWallet(w.QueuedWallet))
	return nil
}
