package auditcmd

import (
	"context"
)

// What only some engines can do. engine_test.go checks which.

type checksumVerifier interface {
	Verify(ctx context.Context, progress func(done, total int64)) error
}

type riskReporter interface {
	Warnings() []string
}

type versionReporter interface {
	Version() string
}

type copyDetector interface {
	Settle(func() error) error
}
