package sink

import "time"

// Kind is a sink's protocol.
type Kind string

// The supported protocols.
const (
	KindWebhook Kind = "webhook"
	KindNATS    Kind = "nats"
	KindKafka   Kind = "kafka"
)

// Limits and defaults of a Config. Lengths are in bytes.
const (
	MaxURL             = 2048
	MaxServers         = 16
	MaxText            = 255 // length of a subject, user name or server name
	MaxPEM             = 64 << 10
	MaxSecret          = 4096
	MaxConcurrency     = 64
	DefaultConcurrency = 64
	MinTimeout         = 100 * time.Millisecond
	MaxTimeout         = 2 * time.Minute
	DefaultTimeout     = 10 * time.Second
	DefaultFailures    = 5 // default of Circuit.Failures
	MaxFailures        = 1000
	MaxOpen            = time.Hour // upper bound of Circuit.Open
)

// Config describes a sink's receiver. Set Kind and the one matching field. Encode returns the stored form.
type Config struct {
	Kind    Kind     `json:"kind"`
	Webhook *Webhook `json:"webhook,omitempty"`
	NATS    *NATS    `json:"nats,omitempty"`
	Kafka   *Kafka   `json:"kafka,omitempty"`
}

// Webhook posts each event to a URL.
type Webhook struct {
	// URL must use https, unless Insecure allows http.
	URL      string `json:"url"`
	Insecure bool   `json:"insecure,omitempty"`
	// Keys lists the signing keys; every key signs each request. To rotate, append the new key, give it to the
	// receiver, then remove the old one.
	Keys []Key `json:"keys"`
	// Timeout bounds one request. 0 means DefaultTimeout.
	Timeout Duration `json:"timeout,omitempty"`
	// Concurrency limits a node's requests in flight, each for a different event key. 0 means DefaultConcurrency. With
	// a low limit, a few hanging requests can block all other deliveries until they time out.
	Concurrency int     `json:"concurrency,omitempty"`
	Circuit     Circuit `json:"circuit,omitzero"`
	TLS         TLS     `json:"tls,omitzero"`
}

// Key is a webhook signing key. See receiver.ParseKey for the secret's format.
type Key struct {
	ID     string `json:"id"`
	Secret Secret `json:"secret"`
}

// Circuit configures the circuit breaker. When deliveries for several event keys fail in a row, the receiver counts as
// down and is probed with exponential backoff.
type Circuit struct {
	// Failures is the number of failing keys in a row that opens the circuit. It defaults to DefaultFailures.
	Failures int `json:"failures,omitempty"`
	// Open is the maximum backoff. It defaults to relay.max_backoff.
	Open Duration `json:"open,omitempty"`
}

// NATS publishes to JetStream; a stream must cover the subjects.
type NATS struct {
	// Servers are URLs, nats://host:port or tls://host:port.
	Servers []string `json:"servers"`
	// Subject may contain {tenant} and {type}. It defaults to DefaultSubject.
	Subject string `json:"subject,omitempty"`
	// Set at most one of User with Password, Token, or NKeySeed.
	User     string   `json:"user,omitempty"`
	Password Secret   `json:"password,omitempty"`
	Token    Secret   `json:"token,omitempty"`
	NKeySeed Secret   `json:"nkey_seed,omitempty"`
	Timeout  Duration `json:"timeout,omitempty"`
	TLS      TLS      `json:"tls,omitzero"`
}

// DefaultSubject is the default NATS subject. {type} is the event type without its "coffer." prefix.
const DefaultSubject = "coffer.{tenant}.{type}"

// Kafka produces one record per event, keyed by the event's key.
type Kafka struct {
	// Brokers lists the seed brokers as host:port.
	Brokers []string `json:"brokers"`
	Topic   string   `json:"topic"`
	// Mechanism is the SASL mechanism: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, or empty for none.
	Mechanism string `json:"mechanism,omitempty"`
	User      string `json:"user,omitempty"`
	Password  Secret `json:"password,omitempty"`
	// Plaintext disables TLS.
	Plaintext bool     `json:"plaintext,omitempty"`
	Timeout   Duration `json:"timeout,omitempty"`
	TLS       TLS      `json:"tls,omitzero"`
}

// TLS configures server verification and the client certificate. The zero value uses the system roots and no client
// certificate.
type TLS struct {
	// CA holds PEM certificates that replace the system roots.
	CA string `json:"ca,omitempty"`
	// Cert and Key are the client certificate and key, in PEM.
	Cert string `json:"cert,omitempty"`
	Key  Secret `json:"key,omitempty"`
	// ServerName overrides the host name that the certificate is verified against.
	ServerName string `json:"server_name,omitempty"`
}
