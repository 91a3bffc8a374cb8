package node

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// What only some engines can do. engine_test.go checks which.

type readFaultReporter interface {
	ReadFaults() <-chan error
}

type snapshotter interface {
	Snapshot(ctx context.Context, dir string, progress func(done, total int64)) (path string, size int64, err error)
}

// oldCopyKeeper knows the copies of the store that upgrades and restores have left behind.
type oldCopyKeeper interface {
	RecordOldCopy(snapshot string) error
	OldCopies(snapshots string) (descriptions []string, err error)
	AgeOldCopies(snapshots string, served time.Duration) (deleted []string, err error)
}

type copyDetector interface {
	// Settle calls onCopy if the store is a copy, such as a restored backup.
	Settle(onCopy func() error) error
}

type riskReporter interface {
	Warnings() []string
}

type exposureReporter interface {
	// Exposure returns the reason why other users may have access to the store's files, or nil.
	Exposure() error
}

// warnAboutAccess logs if the engine could not make its files private.
func (n *Node) warnAboutAccess(engine kv.Store) {
	if e, ok := engine.(exposureReporter); ok && e.Exposure() != nil {
		n.log.Warn().Err(e.Exposure()).Msg("other users may have access to the store; give the directory the mode 700")
	}
}

type blockReporter interface {
	// Blocked returns the reason why nothing can commit although reads may work, or nil.
	Blocked() error
}
