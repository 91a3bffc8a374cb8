package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// QueuedWallet is a row of the archiver's queue. Every wallet with something to archive has at least one.
type QueuedWallet struct {
	ID ledger.BudgetID
	// Retention is that of the wallet's policy. Wallets with the same tenant and retention become due in key order.
	Retention time.Duration
	// Since is the time from which the retention counts, which is about that of the wallet's oldest stored entry.
	Since time.Time
}

// ArchiveQueue returns the key prefix of all queued wallets.
func (s *Keys) ArchiveQueue() Key { return s.Table(TableArchive).Uint(archiveQueue) }

// QueuedWallets returns the key prefix of a tenant's queued wallets with one retention.
func (s *Keys) QueuedWallets(tenant string, retention time.Duration) Key {
	return s.ArchiveQueue().Str(tenant).Uint(uint64(retention.Milliseconds()))
}

// QueuedWallet returns the key of w.
func (s *Keys) QueuedWallet(w QueuedWallet) Key {
	return s.QueuedWallets(w.ID.Tenant, w.Retention).Since(w.Since).Str(w.ID.Funder).Str(w.ID.Key)
}

// ReadQueuedWallet parses a key built by QueuedWallet.
func (s *Keys) ReadQueuedWallet(key []byte) (w QueuedWallet, err error) {
	r := s.Read(key, TableArchive)
	r.expect(archiveQueue)
	w.ID.Tenant = r.Str()
	w.Retention = time.Duration(r.Uint()) * time.Millisecond
	w.Since = timeFromMillis(r.Uint())
	w.ID.Funder, w.ID.Key = r.Str(), r.Str()
	return w, CorruptIf("key in the archive's queue", r.End())
}

// QueueForArchive queues a wallet that is new or has a new retention. old is nil for a new budget.
func (s *Keys) QueueForArchive(tx kv.Tx, old, next *ledger.Budget) {
	if old == nil || old.Policy.Retention != next.Policy.Retention {
		s.queueWallet(tx, next, next.Created)
	}
}

// WakeForArchive queues a wallet again with its first block after a final cutoff. The archiver sets such a cutoff when
// it takes a wallet off the queue. previous and at are the times of the last block and of the new one.
func (s *Keys) WakeForArchive(tx kv.Tx, b *ledger.Budget, previous, at time.Time) {
	if b != nil && !b.Final.IsZero() && !b.Final.Before(previous) {
		s.queueWallet(tx, b, at)
	}
}

func (s *Keys) queueWallet(tx kv.Tx, b *ledger.Budget, since time.Time) {
	if b.Kind != ledger.KindWallet {
		return
	}

	// Within an hour, wallets sort by name. That spreads the writes of an import, and puts neighbors into one file.
	tx.Set(s.QueuedWallet(QueuedWallet{ID: b.ID, Retention: b.Policy.Retention, Since: since.Truncate(time.Hour)}), nil)
}
