package sink

import (
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/node/internal/outbound"
)

// Open validates a configuration and returns its sink. It does not connect until the first Deliver or Ping.
func Open(c Config, d outbound.Deps) (Sink, error) {
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("sink: %w", err)
	}
	switch c.Kind {
	case KindWebhook:
		return newWebhook(c.Webhook, d)
	case KindNATS:
		return newNATS(c.NATS, d)
	case KindKafka:
		return newKafka(c.Kafka, d)
	default:
		return nil, fmt.Errorf("sink: kind %q has no driver", c.Kind)
	}
}

// durationOr returns d, or def if d is zero.
func durationOr(d Duration, def time.Duration) time.Duration {
	if d == 0 {
		return def
	}
	return time.Duration(d)
}
