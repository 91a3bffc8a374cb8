package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// QueuedWallet is a row of the archiver's queue. Every wallet has one, and sometimes a stale one too.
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
	queued := old != nil && old.Policy.Retention == next.Policy.Retention
	if next.Kind != ledger.KindWallet || queued {
		return
	}

	// Within an hour, wallets sort by name. That spreads the writes of an import, and puts neighbors into one file.
	since := next.Created.Truncate(time.Hour)
	tx.Set(s.QueuedWallet(QueuedWallet{ID: next.ID, Retention: next.Policy.Retention, Since: since}), nil)
}
