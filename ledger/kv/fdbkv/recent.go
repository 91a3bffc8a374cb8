//go:build fdb

package fdbkv

import (
	"context"
	"time"

	"github.com/apple/foundationdb/bindings/go/src/fdb"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// ticket is a read version request whose only purpose is to subject a transaction to throttling. FoundationDB throttles
// clients by delaying read versions, so a transaction that reuses an older version would escape throttling. Such a
// transaction therefore requests a ticket alongside its reads and waits for the ticket after its commit. The wait adds
// no latency unless the cluster is overloaded.
type ticket struct {
	tr      fdb.Transaction
	granted fdb.FutureInt64
}

// readAt sets the transaction's read version and requests its ticket.
func (t *tx) readAt(v kv.Version, timeout time.Duration) error {
	tr, err := t.s.nextDB().CreateTransaction()
	if err == nil {
		err = tr.Options().SetTimeout(timeout.Milliseconds())
	}
	if err != nil {
		return err
	}
	t.tr.SetReadVersion(int64(v))
	t.ticket = &ticket{tr: tr, granted: tr.GetReadVersion()}
	t.nativeObjects += 2 // the ticket's transaction and its future
	return nil
}

// wait blocks until the request completes or ctx is done. k may be nil.
func (k *ticket) wait(ctx context.Context) {
	if k != nil && !k.granted.IsReady() {
		defer context.AfterFunc(ctx, k.tr.Cancel)()
		k.granted.BlockUntilReady()
	}
}

// cancel ends the request. k may be nil.
func (k *ticket) cancel() {
	if k != nil {
		k.tr.Cancel()
	}
}
