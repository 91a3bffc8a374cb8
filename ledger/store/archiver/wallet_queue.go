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
	// maxSelectedBytes is the size of the blocks, which are held in memory, at which a file takes no further wallets.
	maxSelectedBytes = 32 << 20
)

// SharesFiles reports whether wallets go into shared files, which requires a complete queue.
func (a *Archiver) SharesFiles(ctx context.Context) (bool, error) { return catalog.Complete(ctx, a.db) }

// PredatesSharedFiles reports whether the store was raised from a format in which small wallets were never archived.
func (a *Archiver) PredatesSharedFiles(ctx context.Context) (raised bool, err error) {
	err = a.db.Read(ctx, func(r kv.Reader) error {
		_, raised, err = r.Get(a.keys.Meta(schema.MetaRaised)).Wait()
		return err
	})
	return raised, err
}

// QueueWallets completes the queue, which lacks the wallets from before store format 5.
func (a *Archiver) QueueWallets(ctx context.Context) error {
	complete, err := a.SharesFiles(ctx)
	for more := !complete; more && err == nil; {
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

	var busy partitionSet
	err = a.db.Read(ctx, func(r kv.Reader) (err error) {
		busy, err = a.busyPartitions(r, head.ID.Tenant)
		return err
	})
	if err != nil {
		return nil, nil, err
	}

	s := a.newSelection(a.sharedHeader(head, before), assignedPartitions(ctx)&^busy, planning)
	err = s.fill(ctx, minSize, throttle)
	return s.plan(), s.alone, err
}

// ForecastWallets is like PlanWallets, but writes nothing and does not wait for the outbox to be trimmed.
func (a *Archiver) ForecastWallets(
	ctx context.Context, head schema.QueuedWallet, before time.Time, minSize int,
) (p *Plan, alone []*ledger.Budget, err error) {
	s := a.newSelection(a.sharedHeader(head, before), allPartitions, forecasting)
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
	// partitions holds those whose wallets it may take.
	partitions partitionSet
	// scope has the file's header, and where the archived entries of each member end.
	scope *fileScope

	members []member
	bytes   int               // the size of their blocks
	late    []ledger.OrderKey // the eligible orders whose entries, if any, are in earlier files
	alone   []*ledger.Budget
	// taken keeps a wallet with two rows in the queue from being chosen twice.
	taken map[ledger.BudgetID]bool
}

// member is a wallet's part of a shared file.
type member struct {
	schema.QueuedWallet
	currency string
	blocks   []kv.KeyValue
	kept     time.Time // see wallet
}

func (a *Archiver) newSelection(h archive.Header, partitions partitionSet, p purpose) *selection {
	h.Shared = &archive.Shared{Retention: h.Shared.Retention}
	scope := &fileScope{ArchiveFile: &schema.ArchiveFile{Header: h}, ends: map[ledger.BucketID]uint64{}}
	return &selection{Archiver: a, purpose: p, partitions: partitions, scope: scope, taken: map[ledger.BudgetID]bool{}}
}

func (s *selection) plan() *Plan {
	p := &Plan{Header: s.scope.Header, Refused: len(s.late), partitions: s.partitions.stored()}
	if len(s.members) > 0 { // unlike the head of the queue, a member is known to be sound
		p.Budget = s.members[0].ID
	}
	return p
}

// fill reads the due part of the queue until the selection has the given size.
func (s *selection) fill(ctx context.Context, size int, throttle Throttle) error {
	queue := s.keys.QueuedWallets(s.scope.Budget.Tenant, s.scope.Shared.Retention)
	due := kv.Range{Begin: queue.All().Begin, End: queue.Since(s.scope.Until)}

	seen := 0
	err := s.db.Scan(ctx, due, func(rows []kv.KeyValue) error {
		queued, err := s.decodeOwn(rows)
		if err != nil {
			return err
		}

		for page := range slices.Chunk(queued, db.BatchSize(ctx, walletsPerTx)) {
			if err := s.addPage(ctx, page); err != nil {
				return err
			}
			if err := throttle(ctx, len(page)/walletsPerOrder); err != nil {
				return err
			}

			// A forecast cannot move the wallets that it passes over, so it gives up on a long run of them.
			seen += len(page)
			givesUp := s.purpose == forecasting && seen >= MaxEntries
			full := s.plan().Size() >= size || s.bytes >= maxSelectedBytes
			if full || len(s.alone) >= maxAlone || givesUp {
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

// decodeOwn returns the wallets in some rows of the queue that belong to the selection's partitions.
func (s *selection) decodeOwn(rows []kv.KeyValue) (own []schema.QueuedWallet, err error) {
	for _, row := range rows {
		w, err := s.keys.ReadQueuedWallet(row.Key)
		if err != nil {
			return nil, err
		}
		if s.partitions.has(w.ID) {
			own = append(own, w)
		}
	}
	return own, nil
}

// addPage decides on some rows of the queue. A member keeps its row, so a crash loses nothing; the next selection finds
// that it has no old entries, and moves it.
func (s *selection) addPage(ctx context.Context, queued []schema.QueuedWallet) error {
	wallets, err := s.inspect(ctx, queued)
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

	m := member{QueuedWallet: w.QueuedWallet, currency: w.budget.Currency, kept: w.kept}
	if s.purpose == writing {
		m.blocks = w.oldBlocks()
	}
	for _, b := range m.blocks {
		s.bytes += len(b.Key) + len(b.Value)
	}

	s.members = append(s.members, m)
	s.late = append(s.late, w.late...)
	s.scope.ends[w.bucket.ID] = w.to

	if entries := w.to - w.begin.Seq; entries > 0 {
		s.scope.Shared.Wallets++
		s.scope.Shared.Entries += entries
	}
}
