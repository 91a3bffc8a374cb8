package server

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
)

// compressMinBytes is the smallest response that is compressed. It is set above the response size of a typical full
// batch, because within a datacenter gzip would take longer than sending those bytes uncompressed.
const compressMinBytes = 256 << 10

// minMemory is the smallest allowed memory limit for messages or events.
const minMemory = 1 << 20

// Config holds the server's settings and limits.
type Config struct {
	// DefaultTenant is the tenant of calls without a Coffer-Tenant header. If empty, such calls are rejected.
	DefaultTenant string `yaml:"default_tenant"`
	// MaxMessageBytes is the largest request, after decompression.
	MaxMessageBytes int `yaml:"max_message_bytes"`
	// These fields limit concurrent calls:
	//   - MaxCommandCalls: calls that carry commands
	//   - MaxEventStreams: EventService.Subscribe
	//   - MaxWorkStreams: QueueService.Work
	//   - MaxScans: calls that read whole ledgers, such as Replay and Audit
	//   - MaxCalls: all others, each of which takes one or two transactions
	//
	// A tenant may use half of the slots that other tenants are not using. MaxCommandCalls should exceed the
	// executor's limit on queued commands, so that the executor is the first to detect an overload. Only the executor
	// can then skip a benefit instead of failing it, if the budget's policy says so.
	MaxCommandCalls int `yaml:"max_command_calls"`
	MaxCalls        int `yaml:"max_calls"`
	MaxEventStreams int `yaml:"max_event_streams"`
	MaxWorkStreams  int `yaml:"max_work_streams"`
	MaxScans        int `yaml:"max_scans"`
	// MaxMessageMemory limits the memory of all request messages, and MaxEventMemory limits the memory of the event
	// pages being sent. Both are in bytes. A tenant may use half of what other tenants are not using. Zero means a
	// quarter of GOMEMLIMIT for messages and an eighth for events.
	MaxMessageMemory int `yaml:"max_message_memory"`
	MaxEventMemory   int `yaml:"max_event_memory"`
	// Reflection enables gRPC reflection.
	Reflection bool `yaml:"reflection"`
	// SessionLifetime is how long a login to the console lasts. Zero means 12 hours.
	SessionLifetime time.Duration `yaml:"session_lifetime"`
}

// DefaultConfig returns the defaults: the tenant "default" and messages of up to 4 MiB.
func DefaultConfig() Config {
	return Config{
		DefaultTenant: "default", MaxMessageBytes: 4 << 20, Reflection: true, SessionLifetime: auth.DefaultSessionLifetime,
		MaxCommandCalls: 131072, MaxCalls: 4096, MaxEventStreams: 2048, MaxWorkStreams: 8192, MaxScans: 16,
	}
}

// Validate returns an error that lists every invalid field.
func (c Config) Validate() error {
	memory := func(field string, v int) error {
		return bounds.Must(v == 0 || v >= minMemory, field, v, fmt.Sprintf("0, or at least %d", minMemory))
	}
	errs := []error{
		bounds.Check("max_message_bytes", c.MaxMessageBytes, 1<<10, 64<<20),
		bounds.Check("max_command_calls", c.MaxCommandCalls, 1, 1<<20),
		bounds.Check("max_calls", c.MaxCalls, 1, 1<<20),
		bounds.Check("max_event_streams", c.MaxEventStreams, 1, 1<<20),
		bounds.Check("max_work_streams", c.MaxWorkStreams, 1, 1<<20),
		bounds.Check("max_scans", c.MaxScans, 1, 1<<20),
		bounds.Check("session_lifetime", cmp.Or(c.SessionLifetime, auth.DefaultSessionLifetime), time.Minute, 30*24*time.Hour),
		memory("max_message_memory", c.MaxMessageMemory),
		memory("max_event_memory", c.MaxEventMemory),
	}
	if c.DefaultTenant != "" {
		if r := ledger.CheckTenant("tenant", c.DefaultTenant); r != nil {
			errs = append(errs, fmt.Errorf("default_tenant %s %s (allowed: %s)", r.Value, r.Message, r.Limit))
		}
	}
	return errors.Join(errs...)
}

// checkBudget validates a budget ID. It does so by validating a dummy command, so that reads reject exactly the IDs
// that commands reject.
func checkBudget(id ledger.BudgetID) *ledger.Rejection {
	c := ledger.Command{Op: ledger.OpFreeze, Budget: id, ID: "-"}
	return c.Validate()
}

// checkKey is like checkBudget for an order key.
func checkKey(k ledger.OrderKey) *ledger.Rejection {
	c := ledger.Command{Op: ledger.OpRelease, Key: k, Attempt: 1}
	return c.Validate()
}
