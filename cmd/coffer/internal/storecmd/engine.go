package storecmd

import (
	"context"
	"time"
)

// What only some engines can do. The end-to-end tests check which.

// ChecksumVerifier is an engine that can check all of its files.
type ChecksumVerifier interface {
	Verify(ctx context.Context, progress func(done, total int64)) error
}

// RiskReporter is an engine whose configuration may put commits at risk.
type RiskReporter interface {
	Warnings() []string
}

// VersionReporter is an engine that knows its version.
type VersionReporter interface {
	Version() string
}

// SwitchoverAnnouncer is an engine that must be told of a planned change of its server.
type SwitchoverAnnouncer interface {
	AnnounceSwitchover(ctx context.Context, within time.Duration) error
}

// CopyDetector is an engine that notices when its files are a copy.
type CopyDetector interface {
	Settle(func() error) error
}
