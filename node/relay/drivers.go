package relay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/redact"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// Drivers parses, displays and opens sink configurations.
type Drivers struct{ deps sink.Deps }

// NewDrivers returns drivers that use deps.
func NewDrivers(deps sink.Deps) *Drivers { return &Drivers{deps} }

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
		c.Webhook.URL = redact.URL(c.Webhook.URL)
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
