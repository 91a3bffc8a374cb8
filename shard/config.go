package shard

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// Config holds the limits of an Executor.
type Config struct {
	// BatchLimit is the maximum number of commands per transaction.
	BatchLimit int `yaml:"batch_limit"`
	// QueueLimit is the maximum number of commands queued per bucket, and per tenant for each peer node. Further
	// commands are rejected with OVERLOADED. A call's commands for one benefit are accepted or rejected together, and
	// count as one command in a peer queue. As many commits, releases and refunds may be queued in addition.
	QueueLimit int `yaml:"queue_limit"`
	// TotalLimit is the maximum number of pending commands across all buckets and tenants. A tenant may use half of
	// the slots that other tenants are not using, even if it is the only tenant. Commands from the leader's background
	// tasks and commands forwarded by other nodes count toward the limit but may exceed it.
	TotalLimit int `yaml:"total_limit"`
	// TenantLimit further limits the pending commands of each tenant; 0 means no additional limit. If a tenant has no
	// pending commands, its next call may exceed this limit.
	TenantLimit int `yaml:"tenant_limit"`
	// TenantRate limits each tenant's average commands per second, with bursts of twice that after an idle period; 0
	// means unlimited.
	TenantRate int `yaml:"tenant_rate"`
	// Tenants overrides TenantLimit and TenantRate for individual tenants, in the form NAME=LIMIT/RATE,…
	Tenants string `yaml:"tenants"`
	// CommitTimeout is the timeout for one batch, including retries.
	CommitTimeout time.Duration `yaml:"commit_timeout"`
}

// DefaultConfig returns limits suitable for one node on a small machine.
func DefaultConfig() Config {
	return Config{BatchLimit: 512, QueueLimit: 8192, TotalLimit: 65536, CommitTimeout: 5 * time.Second}
}

const maxBatchLimit = 1024

// Validate returns an error that lists every field that is out of range.
func (c Config) Validate() error {
	_, err := c.tenants()
	return errors.Join(
		bounds.Check("batch_limit", c.BatchLimit, 1, maxBatchLimit),
		bounds.Check("queue_limit", c.QueueLimit, 1, 1<<20),
		bounds.Check("total_limit", c.TotalLimit, 1, 1<<24),
		bounds.Check("tenant_limit", c.TenantLimit, 0, 1<<24-1),
		bounds.Check("tenant_rate", c.TenantRate, 0, 1<<24-1),
		err,
		bounds.Check("commit_timeout", c.CommitTimeout, 100*time.Millisecond, time.Minute),
	)
}

// admission returns the limiter for pending commands. c must be valid.
func (c Config) admission() *admission.Limit {
	overrides, _ := c.tenants() // already validated
	return admission.New(admission.Config{
		Name: "pending", Things: "commands", Slots: int64(c.TotalLimit),
		Each: admission.TenantLimits{Open: int64(c.TenantLimit), Rate: int64(c.TenantRate)}, Own: overrides, Retry: retryAfter,
	})
}

// tenants parses the per-tenant overrides in c.Tenants.
func (c Config) tenants() (map[string]admission.TenantLimits, error) {
	overrides := map[string]admission.TenantLimits{}
	if c.Tenants == "" {
		return overrides, nil
	}
	for part := range strings.SplitSeq(c.Tenants, ",") {
		invalid := func(problem string) error {
			return fmt.Errorf("tenants has %.160q, %s (allowed: NAME=LIMIT/RATE,… such as acme=2000/500; 0 is no limit)", part, problem)
		}
		eq := strings.LastIndexByte(part, '=')
		name := strings.TrimSpace(part[:max(eq, 0)])
		if name == ledger.EveryTenant {
			return nil, invalid("which is not a tenant name; use tenant_limit and tenant_rate for the defaults")
		}
		if r := ledger.CheckID("tenant", name); r != nil {
			return nil, invalid("which is not a tenant name")
		}
		if _, duplicate := overrides[name]; duplicate {
			return nil, invalid("which repeats a tenant")
		}
		limitText, rateText, _ := strings.Cut(part[eq+1:], "/")
		limit, limitErr := strconv.ParseUint(strings.TrimSpace(limitText), 10, 24)
		rate, rateErr := strconv.ParseUint(strings.TrimSpace(rateText), 10, 24)
		if limitErr != nil || rateErr != nil {
			return nil, invalid("whose limit and rate must be integers up to 16777215")
		}
		overrides[name] = admission.TenantLimits{Open: int64(limit), Rate: int64(rate)}
	}
	return overrides, nil
}
