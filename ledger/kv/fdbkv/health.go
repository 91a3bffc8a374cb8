package fdbkv

import (
	"encoding/json"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Health is what a cluster reports about the safety of its data.
type Health struct {
	// FaultTolerance is the number of zones that can fail without a loss of data or availability.
	FaultTolerance int
	// BackupAgeSeconds is the age of the latest restorable point of any backup. It is +Inf if no backup agent reports one.
	BackupAgeSeconds float64
	// RegionLagSeconds is how far the second region is behind. It is 0 with one region, and +Inf while one is down.
	RegionLagSeconds float64
	// DiskUsed is the share that is in use of the fullest disk of any process.
	DiskUsed float64
}

// The limits beyond which a cluster's health is a warning. The alert rules have the same.
const (
	maxBackupAge = 10 * time.Minute
	maxRegionLag = 5 * time.Second
)

// warnings returns nothing for a nil Health.
func (h *Health) warnings() (warnings []string) {
	if h == nil {
		return nil
	}

	if h.DiskUsed > kv.DiskWarning {
		warnings = append(warnings, fmt.Sprintf("a disk of FoundationDB is %.0f %% full; commands stop when it is nearly full", 100*h.DiskUsed))
	}
	if h.FaultTolerance < 1 {
		warnings = append(warnings, "FoundationDB cannot lose another machine without stopping or losing data; see status details in fdbcli")
	}
	if h.BackupAgeSeconds > maxBackupAge.Seconds() {
		warnings = append(warnings, "FoundationDB reports no backup of the last ten minutes; see fdbbackup status")
	}
	if h.RegionLagSeconds > maxRegionLag.Seconds() {
		warnings = append(warnings, "FoundationDB's second region is down, or too far behind for a quick failover")
	}
	return warnings
}

// healthStatus holds the fields of the cluster's status document that Health is made of.
type healthStatus struct {
	Tolerance *struct {
		Availability int `json:"max_zone_failures_without_losing_availability"`
		Data         int `json:"max_zone_failures_without_losing_data"`
	} `json:"fault_tolerance"`
	Processes map[string]struct {
		Disk struct {
			Free  float64 `json:"free_bytes"`
			Total float64 `json:"total_bytes"`
		}
	}
	Configuration struct {
		Regions int `json:"usable_regions"`
	}
	Recovery struct{ Name string }     `json:"recovery_state"`
	Lag      struct{ Seconds float64 } `json:"datacenter_lag"`
	Layers   struct {
		Backup struct {
			Tags map[string]struct {
				Age *float64 `json:"last_restorable_seconds_behind"`
			}
		}
	}
}

// parseHealth returns nil if the status document does not say how healthy the cluster is.
func parseHealth(status []byte) *Health {
	var doc struct{ Cluster healthStatus }
	if json.Unmarshal(status, &doc) != nil || doc.Cluster.Tolerance == nil {
		return nil
	}
	c := &doc.Cluster
	h := &Health{
		FaultTolerance:   max(0, min(c.Tolerance.Availability, c.Tolerance.Data)),
		BackupAgeSeconds: math.Inf(1),
		RegionLagSeconds: max(0, c.Lag.Seconds),
	}
	for _, tag := range c.Layers.Backup.Tags {
		if tag.Age != nil {
			h.BackupAgeSeconds = min(h.BackupAgeSeconds, max(0, *tag.Age))
		}
	}
	for _, p := range c.Processes {
		if p.Disk.Total > 0 {
			h.DiskUsed = max(h.DiskUsed, 1-p.Disk.Free/p.Disk.Total)
		}
	}
	// Recovery stays in this state while the other region has no logs, and the cluster then stops updating the lag.
	if c.Configuration.Regions > 1 && c.Recovery.Name == "accepting_commits" {
		h.RegionLagSeconds = math.Inf(1)
	}
	return h
}

// healthInterval is the shortest time between two status requests, each of which makes the cluster poll all processes.
const healthInterval = 10 * time.Second

// healthCache keeps callers from waiting for a status, which takes longest when the cluster is degraded.
type healthCache struct {
	mu       sync.Mutex
	last     *Health
	fetched  time.Time
	fetching bool
}

// get returns the last result. If that is old, get starts fetching the next.
func (c *healthCache) get(fetch func() []byte) *Health {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.fetching && time.Since(c.fetched) >= healthInterval {
		c.fetching = true
		go c.refresh(fetch)
	}
	return c.last
}

func (c *healthCache) refresh(fetch func() []byte) {
	health := parseHealth(fetch())
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last, c.fetched, c.fetching = health, time.Now(), false
}
