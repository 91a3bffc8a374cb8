package embedded

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Stats holds counters since the store was opened, and current gauges.
type Stats struct {
	Commits   uint64 // acknowledged write transactions
	Conflicts uint64
	TooOld    uint64 // commits rejected as too old
	Unknown   uint64 // commits with an unknown outcome after a disk failure
	// ReadFaults counts disk read errors.
	ReadFaults uint64
	Groups     uint64 // batches written and synced
	Bytes      uint64 // total size of those batches

	// LargestGroup is the highest number of transactions committed in one group.
	LargestGroup uint64
	// LiveVersions is the number of read versions retained for transactions.
	LiveVersions int
	// RecentWrites is the number of keys in the conflict history.
	RecentWrites int
	Watches      int
	// DiskBytes is the size of the store's files, as reported by Pebble.
	DiskBytes uint64
	// DiskUsed is the share of the store's file system that is in use, as df shows it, or 0 if that is unknown.
	DiskUsed float64
}

// counters holds the atomic values behind Stats.
type counters struct {
	commits, conflicts, tooOld, unknown, readFaults, groups, bytes, largest atomic.Uint64
	recent                                                                  atomic.Int64
}

// count adds a finished group. Only the sync goroutine calls it.
func (c *counters) count(g *group) {
	var commits uint64
	for _, r := range g.requests {
		if r.err == nil {
			commits++
			continue
		}
		var e *kv.Error
		if !errors.As(r.err, &e) {
			continue
		}
		switch e.Code {
		case kv.CodeConflict:
			c.conflicts.Add(1)
		case kv.CodeTooOld:
			c.tooOld.Add(1)
		}
	}
	if commits == 0 {
		return
	}
	c.commits.Add(commits)
	c.groups.Add(1)
	c.bytes.Add(uint64(g.bytes))
	if commits > c.largest.Load() {
		c.largest.Store(commits)
	}
}

// Stats returns the store's statistics. It is safe for concurrent use and cheap enough to scrape. Gauges are zero
// after Close.
func (s *Store) Stats() Stats {
	c := &s.stats
	st := Stats{
		Commits: c.commits.Load(), Conflicts: c.conflicts.Load(), TooOld: c.tooOld.Load(),
		Unknown: c.unknown.Load(), ReadFaults: c.readFaults.Load(), Groups: c.groups.Load(), Bytes: c.bytes.Load(),
		LargestGroup: c.largest.Load(), RecentWrites: int(c.recent.Load()),
		LiveVersions: s.versions.count(), Watches: s.watches.count(),
	}
	if disk, err := s.opt.FS.GetDiskUsage(s.opt.Dir); err == nil && disk.UsedBytes > 0 {
		st.DiskUsed = float64(disk.UsedBytes) / float64(disk.UsedBytes+disk.AvailBytes)
	}

	s.closing.RLock()
	defer s.closing.RUnlock()
	if !s.closed && s.Failure() == nil {
		st.DiskBytes = s.db.Metrics().DiskSpaceUsage()
	}
	return st
}

// Warnings lists what will soon stop the store, or has already cost it data.
func (s *Store) Warnings() (warnings []string) {
	stats := s.Stats()
	if stats.DiskUsed > kv.DiskWarning {
		warnings = append(warnings, fmt.Sprintf("the store's disk is %.0f %% full; commands stop when it is nearly full", 100*stats.DiskUsed))
	}
	if stats.ReadFaults > 0 {
		warnings = append(warnings, "the store's disk has failed to read a file; stop the node, and run coffer store check")
	}
	return warnings
}
