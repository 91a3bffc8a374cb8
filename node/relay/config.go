package relay

import (
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
)

// Config configures a node's relay.
type Config struct {
	// Lease is how long a relay may go without a heartbeat before others take over its partitions. A relay sends four
	// heartbeats per lease.
	Lease time.Duration `yaml:"lease"`
	// Poll is the polling interval for changes that no watch reports.
	Poll time.Duration `yaml:"poll"`
	// Watch enables store watches, which detect the events of a quiet store immediately.
	Watch bool `yaml:"watch"`
	// Batch limits the events in flight per partition and sink.
	Batch int `yaml:"batch"`
	// DeliverTimeout bounds the delivery of one event.
	DeliverTimeout time.Duration `yaml:"deliver_timeout"`
	// Tries is the number of rejections after which an event's key needs manual review.
	Tries int `yaml:"tries"`
	// FailingTries is the number of other failures, such as timeouts, after which an event's key needs manual review. A
	// failure counts only if the sink accepts other events meanwhile. The delay between attempts grows to an hour, so
	// the default number of attempts takes about six hours.
	FailingTries int `yaml:"failing_tries"`
	// MaxParked limits the parked events per sink and partition. At the limit, delivery of that partition stops.
	MaxParked int `yaml:"max_parked"`
	// MaxBackoff caps the backoff of an unhealthy sink, which starts at 100 ms and doubles.
	MaxBackoff time.Duration `yaml:"max_backoff"`
	// Retention is how long events stay in the outbox after delivery to every sink.
	Retention time.Duration `yaml:"retention"`
	// PrivateWebhooks allows webhooks to loopback, private and link-local
	// addresses.
	PrivateWebhooks bool `yaml:"private_webhooks"`
	// PrivateHosts allows only the listed ones: comma-separated host names, *.DOMAIN, IP addresses and networks.
	PrivateHosts string `yaml:"private_hosts"`
}

// Compile-time assertions about related constants: converting a negative difference to uint does not compile.
const (
	_ = uint(outbox.MaxParked - maxBatch)       // one transaction must not exceed the parked limit
	_ = uint(maxWindow - maxBatch)              // a batch must fit in the window
	_ = uint(maxWindow - overtakeThreshold - 1) // the window must hold the events that overtake a stalled one
	_ = uint(maxEvents - maxWindow)             // a window must fit in the node's event limit
)

// DefaultConfig returns the default settings, which retain events for a week.
func DefaultConfig() Config {
	return Config{
		Lease: 6 * time.Second, Poll: time.Second, Watch: true, Batch: 512, DeliverTimeout: time.Minute,
		Tries: 5, FailingTries: 20, MaxParked: outbox.MaxParked, MaxBackoff: 30 * time.Second, Retention: 7 * 24 * time.Hour,
	}
}

// Validate returns an error for every field that is out of range.
func (c Config) Validate() error {
	return errors.Join(
		bounds.Check("lease", c.Lease, 100*time.Millisecond, 5*time.Minute),
		bounds.Check("poll", c.Poll, 10*time.Millisecond, time.Minute),
		bounds.Check("batch", c.Batch, 1, maxBatch),
		bounds.Check("deliver_timeout", c.DeliverTimeout, 100*time.Millisecond, 10*time.Minute),
		bounds.Check("tries", c.Tries, 1, 100),
		bounds.Check("failing_tries", c.FailingTries, 1, 10_000),
		bounds.Check("max_parked", c.MaxParked, maxBatch, outbox.MaxParked),
		bounds.Check("max_backoff", c.MaxBackoff, firstBackoff, time.Hour),
		bounds.Check("retention", c.Retention, 0, 10*365*24*time.Hour),
		outbound.CheckHosts("private_hosts", c.PrivateHosts),
	)
}

const (
	// maxBatch is the maximum number of events that one transaction may park.
	maxBatch = 1024
	// firstBackoff is the initial backoff after a failure.
	firstBackoff = 100 * time.Millisecond
	// maxKeyBackoff caps the backoff of a parked key.
	maxKeyBackoff = time.Hour
	// maxConcurrentRetries limits the parked keys retried concurrently per partition.
	maxConcurrentRetries = 16
	// failureGracePeriod is how long the relay waits for other deliveries to show whether a failure is specific to a
	// key or affects the whole sink.
	failureGracePeriod = time.Second
	// overtakeThreshold detects stalled deliveries. If this many later events are delivered while one event is still in
	// flight, that event's key is parked so that the cursor can advance.
	overtakeThreshold = 256
	// maxWindow is a soft limit on the events in memory per partition and sink. maxEvents is the limit for the whole
	// node, divided equally among the sinks. A sink that has used its share still reads one block at a time per
	// partition.
	maxWindow = 4096
	maxEvents = 1 << 16
	// saveInterval is how often a cursor that moves is written, so that many deliveries share one transaction.
	saveInterval = time.Second
	// urgentSaveInterval applies instead if an event must be parked or the sink's status has changed.
	urgentSaveInterval = 50 * time.Millisecond
	// errorSaveInterval is how often a sink's error status is saved if only the message has changed.
	errorSaveInterval = 10 * time.Second
	// syncInterval is the minimum time between checks for operator changes, such as a rewind or a retry request.
	syncInterval = 100 * time.Millisecond
	// trimInterval is how often the outbox is trimmed.
	trimInterval = time.Minute
	// lagBlocks is the most undelivered blocks that Status counts per partition.
	lagBlocks = 1000
	// shutdownTimeout bounds writing the final cursors and releasing the leases.
	shutdownTimeout = 2 * time.Second
)
