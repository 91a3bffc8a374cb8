package rpc

import (
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/bounds"
)

// compressMinBytes is the smallest response worth compressing. The answers to a full batch of
// usual commands stay below it: their callers would wait longer for gzip than for a datacenter's network.
const compressMinBytes = 256 << 10

// minMemory is the least that may be set aside for messages, or for events.
const minMemory = 1 << 20

// Config bounds what the server takes.
type Config struct {
	// DefaultTenant is the tenant of calls without the Coffer-Tenant header.
	// Empty: such calls are refused.
	DefaultTenant string `yaml:"default_tenant"`
	// MaxMessageBytes is the largest request, after decompression.
	MaxMessageBytes int `yaml:"max_message_bytes"`
	// MaxCommandCalls is the most calls open at once that bring commands,
	// MaxEventStreams those of EventService.Subscribe, MaxWorkStreams those of
	// QueueService.Work, MaxScans those that read whole ledgers (Replay,
	// VerifyChain, Audit, RebuildExpiry, TakeSnapshot), and MaxCalls all others, each of which
	// is a transaction or two at the store. Of each a tenant gets at most half of
	// what the others leave. The first should be above the executor's total limit:
	// what that refuses may be answered without a benefit, where a budget wants so.
	MaxCommandCalls int `yaml:"max_command_calls"`
	MaxCalls        int `yaml:"max_calls"`
	MaxEventStreams int `yaml:"max_event_streams"`
	MaxWorkStreams  int `yaml:"max_work_streams"`
	MaxScans        int `yaml:"max_scans"`
	// MaxMessageMemory is the most memory that the messages of all calls may take
	// at once, MaxEventMemory that of the pages that streams of events are sending.
	// Of each a tenant gets at most half of what the others leave. 0 is a quarter
	// and an eighth of what Go may use (GOMEMLIMIT).
	MaxMessageMemory int `yaml:"max_message_memory"`
	MaxEventMemory   int `yaml:"max_event_memory"`
	// Reflection answers gRPC reflection, which describes the API to tools.
	Reflection bool `yaml:"reflection"`
}

// DefaultConfig serves the tenant "default" and takes messages up to 4 MiB.
func DefaultConfig() Config {
	return Config{
		DefaultTenant: "default", MaxMessageBytes: 4 << 20, Reflection: true,
		MaxCommandCalls: 131072, MaxCalls: 4096, MaxEventStreams: 2048, MaxWorkStreams: 8192, MaxScans: 16,
	}
}

// Validate names every field that is out of range.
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

// The checks of names are the domain's: a read refuses a name exactly as a
// command would.

func checkTenant(tenant string) *ledger.Rejection {
	return checkBudget(ledger.BudgetID{Tenant: tenant, Key: "-"})
}

func checkBudget(id ledger.BudgetID) *ledger.Rejection {
	c := ledger.Command{Op: ledger.OpFreeze, Budget: id, ID: "-"}
	return c.Validate()
}

func checkKey(k ledger.OrderKey) *ledger.Rejection {
	c := ledger.Command{Op: ledger.OpRelease, Key: k, Attempt: 1}
	return c.Validate()
}
