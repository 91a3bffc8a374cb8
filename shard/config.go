package shard

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/bounds"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// Config bounds an Executor.
type Config struct {
	// BatchLimit is the most commands one transaction takes.
	BatchLimit int `yaml:"batch_limit"`
	// QueueLimit is the most commands that may wait for one bucket, and the most
	// of one tenant that may wait for another node. What comes then is refused with
	// OVERLOADED. What a call asks of one benefit is taken or refused whole, and counts
	// as one command where it waits for another node.
	QueueLimit int `yaml:"queue_limit"`
	// TotalLimit is the most commands accepted and not yet answered, over
	// all buckets and tenants. A tenant gets at most half of what the others leave
	// of them, also one that is alone. What the leader does and what other nodes
	// forward counts, too, and is let in above it.
	TotalLimit int `yaml:"total_limit"`
	// TenantLimit is the most of them that one tenant may have; 0: no less than
	// that half. A call that comes alone is taken whole, whatever its size.
	TenantLimit int `yaml:"tenant_limit"`
	// TenantRate is the most commands of one tenant in a second on the average,
	// after a pause twice as many; 0: any number.
	TenantRate int `yaml:"tenant_rate"`
	// Tenants are those with limits of their own: NAME=LIMIT/RATE,… with the two
	// numbers as above.
	Tenants string `yaml:"tenants"`
	// CommitTimeout bounds one batch, all its retries included.
	CommitTimeout time.Duration `yaml:"commit_timeout"`
}

// DefaultConfig is sized for one node on a small machine.
func DefaultConfig() Config {
	return Config{BatchLimit: 512, QueueLimit: 8192, TotalLimit: 65536, CommitTimeout: 5 * time.Second}
}

// maxBatchLimit is the highest BatchLimit.
const maxBatchLimit = 1024

// Validate names every field that is out of range.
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

// admission makes the limit of pending commands from a valid configuration.
func (c Config) admission() *admission.Limit {
	own, _ := c.tenants() // it was validated
	return admission.New(admission.Config{
		Name: "pending", Things: "commands", Slots: int64(c.TotalLimit),
		Each: admission.TenantLimits{Open: int64(c.TenantLimit), Rate: int64(c.TenantRate)}, Own: own, Retry: retryAfter,
	})
}

// tenants reads the limits of single tenants.
func (c Config) tenants() (map[string]admission.TenantLimits, error) {
	own := map[string]admission.TenantLimits{}
	if c.Tenants == "" {
		return own, nil
	}
	for part := range strings.SplitSeq(c.Tenants, ",") {
		bad := func(why string) error {
			return fmt.Errorf("tenants has %.160q, %s (allowed: NAME=LIMIT/RATE,… such as acme=2000/500; 0 is no limit)", part, why)
		}
		eq := strings.LastIndexByte(part, '=')
		name := strings.TrimSpace(part[:max(eq, 0)])
		if name == ledger.EveryTenant {
			return nil, bad("which names no tenant; tenant_limit and tenant_rate are those of all others")
		}
		if r := ledger.CheckID("tenant", name); r != nil {
			return nil, bad("which names no tenant")
		}
		if _, twice := own[name]; twice {
			return nil, bad("a second time")
		}
		open, rate, _ := strings.Cut(part[eq+1:], "/")
		o, openErr := strconv.ParseUint(strings.TrimSpace(open), 10, 24)
		r, rateErr := strconv.ParseUint(strings.TrimSpace(rate), 10, 24)
		if openErr != nil || rateErr != nil {
			return nil, bad("which has no two whole numbers up to 16777215")
		}
		own[name] = admission.TenantLimits{Open: int64(o), Rate: int64(r)}
	}
	return own, nil
}
