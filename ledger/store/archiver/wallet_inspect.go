package archiver

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxSharedEntries is the number of old entries from which a wallet gets files of its own. It bounds the blocks that a
// reader of a shared file skips to reach an entry.
const maxSharedEntries = 1000

// wallet is what a selection knows about a queued wallet.
type wallet struct {
	schema.QueuedWallet
	budget *ledger.Budget
	bucket
	// trimmed is the first entry of the last block whose events have left the outbox.
	trimmed uint64
	// blocks holds the blocks before the cutoff, and the next one, if any, which proves the last of them.
	blocks []kv.KeyValue
	// kept is the time of the first block that stays in the store, or zero.
	kept time.Time
	// late holds the orders without entries in the store, and in the end only the eligible ones.
	late []ledger.OrderKey

	// stale is set if the wallet has another retention than its row in the queue.
	stale bool
	// waits is set if the wallet is to be looked at again soon.
	waits bool
	// irregular is set if the wallet needs a plan of its own, because it is large or damaged, or cannot have the same
	// cutoff as the others.
	irregular bool
}

// inspect finds out what some queued wallets have to archive.
func (s *selection) inspect(ctx context.Context, queued []schema.QueuedWallet) ([]*wallet, error) {
	var wallets []*wallet
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		wallets, err = s.readWallets(r, queued)
		return err
	})
	if err != nil {
		return nil, err
	}
	if err := s.findOldBlocks(ctx, wallets); err != nil {
		return nil, err
	}
	return wallets, s.filterLate(ctx, wallets)
}

// walletReads holds the reads of a wallet's rows.
type walletReads struct {
	budget, begin                      kv.Value
	buckets, parkedFile, late, rewinds kv.Rows
}

func (s *selection) readWallets(r kv.Reader, queued []schema.QueuedWallet) ([]*wallet, error) {
	type lookup = db.Lookup[schema.QueuedWallet]
	sparse, err := db.MultiTableRanges(r, queued,
		lookup{Range: func(w schema.QueuedWallet) kv.Range { return kv.KeyRange(s.keys.ParkedFile(w.ID)) }},
		lookup{Limit: maxSharedEntries, Range: func(w schema.QueuedWallet) kv.Range { return s.keys.LateOrders(w.ID).All() }},
		lookup{Limit: 1, Range: func(w schema.QueuedWallet) kv.Range { return s.keys.Table(schema.TableRewind).Budget(w.ID).All() }},
	)
	if err != nil {
		return nil, err
	}

	reads := make([]walletReads, len(queued))
	for i, w := range queued {
		reads[i] = walletReads{
			budget: r.Get(s.keys.Budget(w.ID)), begin: r.Get(s.keys.Begin(ledger.BucketID{Budget: w.ID})),
			buckets:    r.Range(s.keys.BucketsOf(w.ID), kv.RangeOptions{}),
			parkedFile: sparse[0][i], late: sparse[1][i], rewinds: sparse[2][i],
		}
	}

	wallets := make([]*wallet, len(queued))
	return wallets, db.Interleave(r, len(queued), func(r kv.Reader, i int) error {
		wallets[i] = &wallet{QueuedWallet: queued[i]}
		err := s.loadWallet(r, wallets[i], &reads[i])
		if schema.IsCorrupt(err) { // the audit reports it, and the other wallets proceed
			wallets[i] = &wallet{QueuedWallet: queued[i], waits: true}
			return nil
		}
		return err
	})
}

func (s *selection) loadWallet(r kv.Reader, w *wallet, reads *walletReads) error {
	raw, err := db.RequireRow(reads.budget, "wallet")
	if err != nil {
		return err
	}
	w.budget, err = schema.DecodeBudget(w.ID, raw)
	if err != nil {
		return schema.Corrupt("wallet", err)
	}
	parked, _, err := reads.parkedFile.Wait()
	w.waits = len(parked) > 0
	w.stale = w.budget.Policy.Retention != w.Retention
	if err != nil || w.waits || w.stale {
		return err
	}

	if err := s.loadLedger(r, w, reads); err != nil {
		return err
	}
	w.late, err = s.awaitLate(reads.late)
	if err != nil {
		return err
	}
	rewinds, _, err := reads.rewinds.Wait()
	if err == nil && len(rewinds) > 0 {
		err = s.readClockSteps(r, &w.bucket)
	}

	withinClockStep := cutoffBeforeClockSteps([]bucket{w.bucket}, s.scope.Until).Before(s.scope.Until)
	w.irregular = w.irregular || withinClockStep
	return err
}

// loadLedger decodes where the wallet's ledger begins and ends in the store.
func (s *selection) loadLedger(r kv.Reader, w *wallet, reads *walletReads) error {
	id := ledger.BucketID{Budget: w.ID}
	buckets, _, err := reads.buckets.Wait()
	if err != nil {
		return err
	}
	if len(buckets) == 0 || !bytes.Equal(buckets[0].Key, s.keys.Bucket(id)) {
		return schema.Corrupt("bucket", errors.New("row is missing"))
	}

	w.irregular = len(buckets) > 1
	w.Bucket, err = schema.DecodeBucket(id, buckets[0].Value)
	if err != nil {
		return schema.Corrupt("bucket", err)
	}

	raw, _, err := reads.begin.Wait()
	if err != nil {
		return err
	}
	w.begin, err = schema.DecodeBegin(raw)
	if err != nil {
		return schema.Corrupt("ledger start", err)
	}

	w.to = w.begin.Seq
	if w.isRead() {
		return nil
	}

	raw, ok, err := r.Get(s.keys.TrimmedBlock(id)).Wait()
	if err != nil || !ok {
		return err
	}
	w.trimmed, err = schema.DecodeTrimmedBlock(raw)
	return schema.CorruptIf("trim mark", err)
}

// findOldBlocks sets the last entry to archive of each wallet, and verifies its ledger up to there.
func (s *selection) findOldBlocks(ctx context.Context, wallets []*wallet) error {
	wallets = slices.DeleteFunc(slices.Clone(wallets), (*wallet).isRead)

	// An event is parked before it is trimmed, so parked events must be read after the trim marks.
	parked, err := s.outbox.ParkedBlocks(ctx, s.scope.Budget.Tenant)
	if err != nil {
		return err
	}

	for unread := slices.Clone(wallets); len(unread) > 0; unread = slices.DeleteFunc(unread, (*wallet).isRead) {
		if err := s.readNextBlocks(ctx, unread); err != nil {
			return err
		}
	}

	for _, w := range wallets {
		firstParked, hasParked := parked[w.bucket.ID]
		delivered := !hasParked || firstParked > w.to
		w.irregular = w.irregular || !delivered || !s.audit.ValidChain(&w.Bucket, &w.begin, w.budget.Policy.Floor(), w.blocks)
	}
	return nil
}

// isRead reports whether no further block of the wallet is needed.
func (w *wallet) isRead() bool { return w.irregular || w.to >= w.Seq || !w.kept.IsZero() }

// readNextBlocks reads on in the ledgers of several wallets, in one transaction.
func (s *selection) readNextBlocks(ctx context.Context, wallets []*wallet) error {
	const entriesPerTx = 16 * walletsPerTx
	share := uint64(min(maxSharedEntries, max(1, db.BatchSize(ctx, entriesPerTx)/len(wallets))))

	pages, err := db.ReadEach(ctx, s.db, wallets, len(wallets), func(r kv.Reader, w *wallet) ([]kv.KeyValue, error) {
		rows, _, err := r.Range(s.blocksBetween(w.bucket.ID, w.to+1, min(w.to+share, w.Seq)), kv.RangeOptions{}).Wait()
		page := make([]kv.KeyValue, len(rows))
		for i, row := range rows {
			page[i] = kv.KeyValue(archive.Row(row).Clone())
		}
		return page, err
	})

	for i, page := range pages {
		s.addBlocks(wallets[i], page)
	}
	return err
}

// addBlocks gives a wallet its next blocks, as far as they are needed.
func (s *selection) addBlocks(w *wallet, rows []kv.KeyValue) {
	w.irregular = len(rows) == 0 // its ledger has a gap

	for i := 0; i < len(rows) && !w.isRead(); i++ {
		w.blocks = append(w.blocks, rows[i])
		h, err := schema.ReadHeader(rows[i].Value)
		if err == nil && !h.At().Before(s.scope.Until) {
			w.kept = h.At()
			return
		}

		w.to += h.Count
		damaged := err != nil || h.Count == 0 || w.to > w.Seq
		inOutbox := h.First > w.trimmed && s.purpose != forecasting
		w.irregular = damaged || inOutbox || w.to-w.begin.Seq >= maxSharedEntries
	}
}

// filterLate keeps those of the wallets' late orders that are eligible now.
func (s *selection) filterLate(ctx context.Context, wallets []*wallet) (err error) {
	scope := &fileScope{ArchiveFile: s.scope.ArchiveFile, ends: map[ledger.BucketID]uint64{}}
	owners := map[ledger.OrderKey]*wallet{}
	for _, w := range wallets {
		for _, k := range w.late {
			owners[k] = w
			scope.ends[w.bucket.ID] = w.to
		}
		w.late = nil
	}

	keys := slices.Collect(maps.Keys(owners))
	scope.queued, err = s.queuedCharges(ctx, scope.Budget.Tenant, keys)
	if err != nil {
		return err
	}
	for batch := range slices.Chunk(keys, orderBatchSize) {
		candidates, err := s.loadCandidates(ctx, scope, batch)
		if err != nil {
			return err
		}

		for i, k := range batch {
			w := owners[k]
			w.waits = w.waits || candidates[i].eligibility == deferred
			if candidates[i].eligibility == eligible {
				w.late = append(w.late, k)
			}
		}
	}
	return nil
}

// oldBlocks returns the blocks before the cutoff.
func (w *wallet) oldBlocks() []kv.KeyValue {
	if w.kept.IsZero() {
		return w.blocks
	}
	return slices.Clone(w.blocks[:len(w.blocks)-1])
}
