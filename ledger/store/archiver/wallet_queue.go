package archiver

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/catalog"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

const (
	// walletsPerTx is the number of wallets that one transaction reads or cuts.
	walletsPerTx = 256
	// walletsPerOrder is the number of wallets that count as one order for a Throttle.
	walletsPerOrder = 16
	// maxAlone bounds the wallets that one plan leaves to files of their own.
	maxAlone = 1024
	// forecastEntries is the size at which a forecast stops counting.
	forecastEntries = 10_000
)

// SharesFiles reports whether wallets go into shared files, which requires store format 5 and a complete queue.
func (a *Archiver) SharesFiles(ctx context.Context) (bool, error) { return catalog.Complete(ctx, a.db) }

// PredatesSharedFiles reports whether the store was raised from a format in which small wallets were never archived.
func (a *Archiver) PredatesSharedFiles(ctx context.Context) (raised bool, err error) {
	err = a.db.Read(ctx, func(r kv.Reader) error {
		_, raised, err = r.Get(a.keys.Meta(schema.MetaRaised)).Wait()
		return err
	})
	return raised, err
}

// QueueWallets queues the wallets of earlier store formats, once the format allows it.
func (a *Archiver) QueueWallets(ctx context.Context) error {
	complete, err := a.SharesFiles(ctx)
	for more := !complete && a.db.KnownFormat() >= schema.Format5; more && err == nil; {
		more, err = catalog.Backfill(ctx, a.db)
	}
	return err
}

// QueueHeads returns the first queued wallet of each tenant and retention.
func (a *Archiver) QueueHeads(ctx context.Context) (heads []schema.QueuedWallet, err error) {
	err = a.db.SkipScan(ctx, func(key []byte) ([]byte, error) {
		w, err := a.keys.ReadQueuedWallet(key)
		heads = append(heads, w)
		return a.keys.QueuedWallets(w.ID.Tenant, w.Retention).All().End, err
	}, a.keys.ArchiveQueue().All())
	return heads, err
}

// PlanWallets plans a shared file for the wallets from head on. It stops counting at minSize, because Write chooses the
// contents. alone lists the wallets that have old entries but cannot share a file; pass them to Plan.
//
// Each wallet that it passes over moves back in the queue, or leaves it.
func (a *Archiver) PlanWallets(
	ctx context.Context, head schema.QueuedWallet, before time.Time, minSize int, throttle Throttle,
) (p *Plan, alone []*ledger.Budget, err error) {
	before, err = a.outbox.TrimmedBefore(ctx, before)
	if err != nil {
		return nil, nil, err
	}

	s := a.newSelection(a.sharedHeader(head, before), planning)
	err = s.fill(ctx, minSize, throttle)
	return s.plan(), s.alone, err
}

// ForecastWallets is like PlanWallets, but writes nothing and does not wait for the outbox to be trimmed.
func (a *Archiver) ForecastWallets(
	ctx context.Context, head schema.QueuedWallet, before time.Time, minSize int,
) (p *Plan, alone []*ledger.Budget, err error) {
	s := a.newSelection(a.sharedHeader(head, before), forecasting)
	err = s.fill(ctx, max(minSize, forecastEntries), func(context.Context, int) error { return nil })
	return s.plan(), s.alone, err
}

func (a *Archiver) sharedHeader(head schema.QueuedWallet, before time.Time) archive.Header {
	return archive.Header{
		Budget: head.ID, Planned: a.db.Now(), Until: before.UTC().Truncate(time.Millisecond),
		Shared: &archive.Shared{Retention: head.Retention},
	}
}

// purpose is why a selection is made.
type purpose uint8

const (
	planning purpose = iota
	writing
	forecasting
)

// selection chooses the contents of a shared file from the queue.
type selection struct {
	*Archiver
	purpose purpose
	// scope has the file's header, and where the archived entries of each member end.
	scope *fileScope

	members []member
	late    []ledger.OrderKey // the eligible orders whose entries, if any, are in earlier files
	alone   []*ledger.Budget
	// taken keeps a wallet with two rows in the queue from being chosen twice.
	taken map[ledger.BudgetID]bool
}

// member is a bucket's part of a file. It has no entries if from is greater than to.
type member struct {
	id       ledger.BucketID
	currency string
	from, to uint64
}

func (a *Archiver) newSelection(h archive.Header, p purpose) *selection {
	h.Shared = &archive.Shared{Retention: h.Shared.Retention}
	scope := &fileScope{ArchiveFile: &schema.ArchiveFile{Header: h}, ends: map[ledger.BucketID]uint64{}}
	return &selection{Archiver: a, purpose: p, scope: scope, taken: map[ledger.BudgetID]bool{}}
}

func (s *selection) plan() *Plan {
	p := &Plan{Header: s.scope.Header, Refused: len(s.late)}
	if len(s.members) > 0 { // unlike the head of the queue, a member is known to be sound
		p.Budget = s.members[0].id.Budget
	}
	return p
}

// fill reads the due part of the queue until the selection has the given size.
func (s *selection) fill(ctx context.Context, size int, throttle Throttle) error {
	queue := s.keys.QueuedWallets(s.scope.Budget.Tenant, s.scope.Shared.Retention)
	due := kv.Range{Begin: queue.All().Begin, End: queue.Since(s.scope.Until)}

	seen := 0
	err := s.db.Scan(ctx, due, func(rows []kv.KeyValue) error {
		for page := range slices.Chunk(rows, db.BatchSize(ctx, walletsPerTx)) {
			if err := s.addPage(ctx, page); err != nil {
				return err
			}
			if err := throttle(ctx, len(page)/walletsPerOrder); err != nil {
				return err
			}

			// A forecast cannot move the wallets that it passes over, so it gives up on a long run of them.
			seen += len(page)
			givesUp := s.purpose == forecasting && seen >= MaxEntries
			if s.plan().Size() >= size || len(s.alone) >= maxAlone || givesUp {
				return errStopIteration
			}
		}
		return nil
	})
	if errors.Is(err, errStopIteration) {
		return nil
	}
	return err
}

// addPage decides on some rows of the queue. A member keeps its row, so a crash loses nothing; the next selection finds
// that it has no old entries, and moves it.
func (s *selection) addPage(ctx context.Context, rows []kv.KeyValue) error {
	wallets, err := s.inspect(ctx, rows)
	if err != nil {
		return err
	}

	var passed []*wallet
	for _, w := range wallets {
		switch {
		case s.taken[w.ID]:
		case w.irregular && s.purpose == writing: // left for the next plan, whose caller handles it
		case w.irregular:
			s.taken[w.ID] = true
			s.alone = append(s.alone, w.budget)
			passed = append(passed, w)
		case w.to > w.begin.Seq || len(w.late) > 0:
			s.take(w)
		default:
			passed = append(passed, w)
		}
	}
	return s.requeue(ctx, passed)
}

func (s *selection) take(w *wallet) {
	s.taken[w.ID] = true
	s.members = append(s.members, member{id: w.bucket.ID, currency: w.budget.Currency, from: w.begin.Seq + 1, to: w.to})
	s.late = append(s.late, w.late...)
	s.scope.ends[w.bucket.ID] = w.to

	if entries := w.to - w.begin.Seq; entries > 0 {
		s.scope.Shared.Wallets++
		s.scope.Shared.Entries += entries
	}
}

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

			next := w.QueuedWallet
			next.Since = s.nextSince(w)
			tx.Clear(s.keys.QueuedWallet(w.QueuedWallet))
			tx.Set(s.keys.QueuedWallet(next), nil)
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
	if !w.waits && !w.irregular {
		return w.kept
	}

	const retriesPerRetention = 16
	delay := s.scope.Planned.Sub(s.scope.Until) / retriesPerRetention
	return s.scope.Until.Add(min(delay, time.Hour))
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
