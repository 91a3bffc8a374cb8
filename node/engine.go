package node

import (
	"context"
)

// What only some engines can do. engine_test.go checks which.

type readFaultReporter interface {
	ReadFaults() <-chan error
}

type snapshotter interface {
	Snapshot(ctx context.Context, dir string, progress func(done, total int64)) (path string, size int64, err error)
}

type copyDetector interface {
	// Settle calls onCopy if the store is a copy, such as a restored backup.
	Settle(onCopy func() error) error
}

type riskReporter interface {
	Warnings() []string
}

type blockReporter interface {
	// Blocked returns the reason why nothing can commit although reads may work, or nil.
	Blocked() error
}
