//go:build fdb

package fdbkv

import (
	"context"
	"time"

	"github.com/apple/foundationdb/bindings/go/src/fdb"
)

// ticketLife is how long after its request a granted ticket also covers other transactions.
const ticketLife = 250 * time.Millisecond

// ticket is a read version request whose only purpose is to subject a transaction to throttling. FoundationDB throttles
// clients by delaying read versions, so a transaction that reuses an older version would escape throttling. Such a
// transaction therefore requests a ticket alongside its commit, and waits for both. The wait adds no latency unless the
// cluster is overloaded.
//
// A cluster that grants a ticket at once is not throttling, so few transactions need one. A ticket that takes longer than
// ticketLife covers nothing else, and every transaction then waits for its own.
type ticket struct {
	s         *Store
	tr        fdb.Transaction
	requested time.Time
	granted   fdb.FutureInt64 // nil once wait has returned
}

// requestTicket returns nil if the transaction needs no ticket.
func (t *tx) requestTicket() (*ticket, error) {
	last := t.s.lastTicket.Load()
	isCovered := last != nil && time.Since(*last) < ticketLife
	if t.recent == 0 || isCovered {
		return nil, nil
	}

	tr, err := t.s.nextDB().CreateTransaction()
	if err == nil {
		err = tr.Options().SetTimeout(t.s.timeout(t.ctx).Milliseconds())
	}
	if err != nil {
		return nil, err
	}

	t.nativeObjects += 2 // the ticket's transaction and its future
	return &ticket{s: t.s, tr: tr, requested: time.Now(), granted: tr.GetReadVersion()}, nil
}

// wait blocks until the request completes or ctx is done. k may be nil.
func (k *ticket) wait(ctx context.Context) {
	if k == nil {
		return
	}
	defer context.AfterFunc(ctx, k.tr.Cancel)()

	if _, err := k.granted.Get(); err == nil {
		k.s.lastTicket.Store(&k.requested)
	}
	k.granted = nil
}

// cancel ends the request, unless it has ended. k may be nil.
func (k *ticket) cancel() {
	if k != nil && k.granted != nil {
		k.tr.Cancel()
	}
}
