package sink

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/internal/redact"
)

// Duration is a time.Duration that is encoded in JSON as a string, such as "10s".
type Duration time.Duration

// MarshalText implements encoding.TextMarshaler.
func (d Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *Duration) UnmarshalText(b []byte) error {
	v, err := time.ParseDuration(string(b))
	*d = Duration(v)
	return err
}

// Hidden is the placeholder for a redacted secret.
const Hidden = "***"

// Secret is a string that prints as Hidden. Only Config.Encode reveals it.
type Secret string

// String returns Hidden, or "" if s is empty.
func (s Secret) String() string {
	if s == "" {
		return ""
	}
	return Hidden
}

// GoString redacts s like String.
func (s Secret) GoString() string { return s.String() }

// MarshalText redacts s like String.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// secrets returns pointers to all secrets, by name. A signing key is named by its ID, not by its position, so
// reordering the keys does not change the names.
func (c *Config) secrets() map[string]*Secret {
	m := map[string]*Secret{}
	if w := c.Webhook; w != nil {
		for i := range w.Keys {
			m["webhook.keys."+w.Keys[i].ID] = &w.Keys[i].Secret
		}
		m["webhook.tls.key"] = &w.TLS.Key
	}
	if n := c.NATS; n != nil {
		m["nats.password"], m["nats.token"], m["nats.nkey_seed"], m["nats.tls.key"] = &n.Password, &n.Token, &n.NKeySeed, &n.TLS.Key
	}
	if k := c.Kafka; k != nil {
		m["kafka.password"], m["kafka.tls.key"] = &k.Password, &k.TLS.Key
	}
	return m
}

// stored is a Config plus the secrets that its JSON redacts.
type stored struct {
	Config  *Config           `json:"config"`
	Secrets map[string]string `json:"secrets,omitempty"`
}

// Encode returns the stored form, including secrets. Use json.Marshal for the redacted form.
func (c *Config) Encode() ([]byte, error) {
	s := stored{Config: c, Secrets: map[string]string{}}
	for name, secret := range c.secrets() {
		if *secret != "" {
			s.Secrets[name] = string(*secret)
		}
	}
	return json.Marshal(s)
}

// Decode parses the output of Encode.
func Decode(b []byte) (Config, error) {
	s := stored{Config: &Config{}}
	if err := decodeStrict(b, &s); err != nil {
		return Config{}, fmt.Errorf("decode sink configuration: %w", err)
	}
	for name, secret := range s.Config.secrets() {
		*secret = Secret(s.Secrets[name])
	}
	return *s.Config, nil
}

// ParseConfig parses a user-written Config without validating it. Unknown fields are errors, and an omitted kind is
// inferred from the settings.
func ParseConfig(b []byte) (Config, error) {
	var c Config
	if err := decodeStrict(b, &c); err != nil {
		return Config{}, fmt.Errorf("read sink configuration: %w", err)
	}
	switch {
	case c.Kind != "":
	case c.Webhook != nil:
		c.Kind = KindWebhook
	case c.NATS != nil:
		c.Kind = KindNATS
	case c.Kafka != nil:
		c.Kind = KindKafka
	}
	return c, nil
}

func decodeStrict(b []byte, v any) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		return err
	}
	if d.More() {
		return errors.New("unexpected data after the JSON value")
	}
	return nil
}

// KeepSecrets replaces Hidden placeholders in c with the secrets of the configuration old, so that a redacted
// configuration can be edited and sent back. If the receiver or its transport security changes, the secrets that are
// sent to the receiver are not kept and must be supplied again. Otherwise anyone who can edit a sink could capture its
// password by pointing the sink at their own server.
func (c *Config) KeepSecrets(old *Config) {
	oldSecrets := old.secrets()
	if w, o := c.Webhook, old.Webhook; w != nil && o != nil && w.TLS.sameTrust(&o.TLS) {
		w.URL = redact.Restore(w.URL, o.URL)
	}
	if c.NATS != nil && old.NATS != nil && !(slices.Equal(c.NATS.Servers, old.NATS.Servers) && c.NATS.TLS.sameTrust(&old.NATS.TLS)) {
		delete(oldSecrets, "nats.password")
		delete(oldSecrets, "nats.token")
	}
	if k, o := c.Kafka, old.Kafka; k != nil && o != nil &&
		!(slices.Equal(k.Brokers, o.Brokers) && k.Plaintext == o.Plaintext && k.Mechanism == o.Mechanism && k.TLS.sameTrust(&o.TLS)) {
		delete(oldSecrets, "kafka.password")
	}
	for name, secret := range c.secrets() {
		if o := oldSecrets[name]; *secret == Hidden && o != nil {
			*secret = *o
		}
	}
}

// sameTrust reports whether t and o trust the same servers.
func (t *TLS) sameTrust(o *TLS) bool { return t.CA == o.CA && t.ServerName == o.ServerName }
