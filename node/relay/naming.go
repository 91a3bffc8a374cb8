package relay

import "github.com/coffer-ledger/coffer/ledger/event"

// Naming configures the source attribute of events.
type Naming struct {
	// Source identifies this installation: the CloudEvents source is Source + "/" + tenant. Use the same value on all
	// nodes of a store, and different values for installations that share a consumer.
	Source string `yaml:"source"`
}

// DefaultNaming returns the default source, which is the same in every installation.
func DefaultNaming() Naming { return Naming{Source: event.DefaultSource} }

// Validate returns an error if the source is invalid.
func (n Naming) Validate() error { return event.CheckSource(n.Source) }
