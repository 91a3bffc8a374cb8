package relay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// Drivers parses, displays and opens sink configurations.
type Drivers struct{ deps outbound.Deps }

// NewDrivers returns drivers that use deps.
func NewDrivers(deps outbound.Deps) *Drivers { return &Drivers{deps} }

// Open returns the driver of a sink. It is an Opener.
func (d *Drivers) Open(_ context.Context, s *schema.Sink) (sink.Sink, error) {
	c, err := sink.Decode(s.Config)
	if err != nil {
		return nil, err
	}
	deps := d.deps
	deps.Tenant = s.Tenant
	return sink.Open(c, deps)
}

// Parse converts a JSON configuration to its stored form. old is the stored configuration that is being replaced, or
// nil. Secrets that are redacted in config are copied from it.
func (d *Drivers) Parse(config, old []byte) ([]byte, error) {
	c, err := sink.ParseConfig(config)
	if err != nil {
		return nil, badConfig(err)
	}
	var prev sink.Config
	if old != nil {
		if prev, err = sink.Decode(old); err != nil {
			return nil, fmt.Errorf("stored sink configuration: %w", err)
		}
		c.KeepSecrets(&prev)
	}
	if w := c.Webhook; w != nil && redact.Redacted(w.URL) && (prev.Webhook == nil || prev.Webhook.URL != w.URL) {
		return nil, badConfig(errors.New("webhook.url is redacted (allowed: " + redact.Advice + ")"))
	}
	if err := c.Validate(); err != nil {
		return nil, badConfig(err)
	}
	return c.Encode()
}

func badConfig(err error) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.InvalidArgument, Field: "config", Value: "given",
		Message: "cannot be used: " + strings.ReplaceAll(err.Error(), "\n", "; "), Cause: err,
	}
}

// Show converts a stored configuration to JSON with its secrets redacted.
func (d *Drivers) Show(stored []byte) ([]byte, error) {
	c, err := sink.Decode(stored)
	if err != nil {
		return nil, err
	}
	if c.Webhook != nil {
		c.Webhook.URL = redact.Endpoint(c.Webhook.URL)
	}
	raw, err := json.Marshal(&c)
	return durationFields.ReplaceAllFunc(raw, inSeconds), err
}

// durationFields matches the JSON members that hold durations.
var durationFields = regexp.MustCompile(`"(timeout|open)":"[^"]+"`)

// inSeconds rewrites a duration member in the API's format: 1m30s becomes 90s.
func inSeconds(member []byte) []byte {
	name, text, _ := strings.Cut(strings.Trim(string(member), `"`), `":"`)
	d, err := time.ParseDuration(text)
	if err != nil {
		return member
	}
	seconds := strings.TrimRight(fmt.Sprintf("%d.%09d", d/time.Second, d%time.Second), "0")
	return fmt.Appendf(nil, `"%s":"%ss"`, name, strings.TrimSuffix(seconds, "."))
}

// Ping checks that the receiver of a sink can be reached from this node.
func (d *Drivers) Ping(ctx context.Context, s *schema.Sink) error {
	driver, err := d.Open(ctx, s)
	if err != nil {
		return err
	}
	return errors.Join(driver.Ping(ctx), driver.Close())
}

// warningTimeout keeps a slow resolver from failing the call that has stored a sink.
const warningTimeout = time.Second

// Warning says why this node would deliver nothing to a sink, or returns "". It contacts no receiver.
func (d *Drivers) Warning(ctx context.Context, s *schema.Sink) string {
	c, err := sink.Decode(s.Config)
	if err != nil {
		return ""
	}

	ctx, cancel := context.WithTimeout(ctx, warningTimeout)
	defer cancel()
	for _, receiver := range receiverURLs(&c) {
		if u, err := url.Parse(receiver); err == nil && outbound.Refuses(ctx, d.deps, u.Hostname()) {
			return u.Hostname() + " has no public address, so no event is delivered there until an operator adds it to relay.private_hosts or sets relay.private_webhooks"
		}
	}
	return ""
}

func receiverURLs(c *sink.Config) (urls []string) {
	switch {
	case c.Webhook != nil:
		urls = []string{c.Webhook.URL}
	case c.NATS != nil:
		urls = c.NATS.Servers
	case c.Kafka != nil:
		for _, broker := range c.Kafka.Brokers {
			urls = append(urls, "//"+broker)
		}
	}
	return urls
}
