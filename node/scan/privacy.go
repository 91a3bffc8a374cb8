package scan

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/privacy"
)

const (
	privacyInterval = 5 * time.Second
	// sweepInterval is the time between sweeps for old attributes, and clockInterval between checks of the clock.
	sweepInterval, clockInterval = 24 * time.Hour, time.Minute
)

// PrivacyConfig holds the settings for secrets and personal data.
type PrivacyConfig struct {
	// KeyFile, if set, is the path of the file with the keys that encrypt codes and secrets.
	KeyFile string `yaml:"key_file"`
	// AttributeRetention, if not zero, is the age at which orders lose their personal attributes.
	AttributeRetention time.Duration `yaml:"attribute_retention"`
	// KeepAttributes holds the comma-separated names of the attributes that are not personal.
	KeepAttributes string `yaml:"keep_attributes"`
}

// Kept returns the names in KeepAttributes.
func (c PrivacyConfig) Kept() []string {
	return strings.Fields(strings.ReplaceAll(c.KeepAttributes, ",", " "))
}

// Validate reports every field that is out of range.
func (c PrivacyConfig) Validate() error {
	var errs []error
	if c.AttributeRetention != 0 {
		errs = append(errs, bounds.Check("attribute_retention", c.AttributeRetention, sweepInterval, 36500*sweepInterval))
	}
	for _, name := range c.Kept() {
		if name == ledger.CustomerAttribute || ledger.CheckAttributes([]ledger.Attribute{{Name: name, Value: "-"}}) != nil {
			errs = append(errs, fmt.Errorf("keep_attributes has %q (allowed: names of attributes other than customer)", name))
		}
	}
	return errors.Join(errs...)
}

// privacyScanner encrypts rows, runs erasures and drops old attributes. Erasures and sweeps share one loop because both
// rewrite the archive's attribute files.
type privacyScanner struct {
	cfg   PrivacyConfig
	store *store.Store
	loop  loop

	encryption           string         // the last status that was logged
	sweep                *privacy.Sweep // nil between sweeps
	nextCheck, nextSweep time.Time
}

// NewPrivacy returns the scanner for encryption and personal data.
func NewPrivacy(cfg PrivacyConfig, st *store.Store, log zerolog.Logger) Scanner {
	p := &privacyScanner{cfg: cfg, store: st}
	p.loop = newLoop("privacy", privacyInterval, noStall, p.pass, log)
	p.loop.priority = kv.PriorityBatch
	return p
}

// Run implements Scanner.
func (p *privacyScanner) Run(ctx context.Context) error { return p.loop.run(ctx) }

// Progress implements Scanner. Failures are only warnings, because no command depends on this scanner.
func (p *privacyScanner) Progress() Progress {
	progress := p.loop.progress()
	progress.WarnOnly = true
	return progress
}

func (p *privacyScanner) pass(ctx context.Context) (more bool, err error) {
	began := time.Now()
	for _, step := range []func(context.Context) (bool, error){p.encrypt, p.store.Privacy.Advance, p.dropOld} {
		stepMore, stepErr := step(ctx)
		more, err = more || stepMore, errors.Join(err, stepErr)
	}
	if more { // leave half of the time to commands
		pause.For(ctx, min(time.Since(began), privacyInterval))
	}
	return more, err
}

func (p *privacyScanner) encrypt(ctx context.Context) (more bool, err error) {
	status, more, err := p.store.EncryptNext(ctx)
	if err == nil && status != p.encryption {
		p.encryption = status
		p.loop.log.Info().Str("status", status).Msg("encryption")
	}
	return more, err
}

// dropOld continues the sweep, or starts one. Like archiving, it cannot be undone, so it distrusts a clock that jumped.
func (p *privacyScanner) dropOld(ctx context.Context) (more bool, err error) {
	if now := time.Now(); p.cfg.AttributeRetention != 0 && !now.Before(p.nextCheck) {
		p.nextCheck = now.Add(clockInterval)
		cutoff := p.store.Now().Add(-p.cfg.AttributeRetention)
		resumeAt, err := p.store.Archiver().CheckClock(ctx, archiver.MaxStep)
		if err != nil || !resumeAt.IsZero() || now.Before(p.nextSweep) {
			return p.sweep != nil, err
		}
		if p.sweep, err = p.store.Privacy.Sweep(ctx, cutoff); err != nil {
			return false, err
		}
		p.nextSweep = now.Add(sweepInterval)
	}
	if p.sweep == nil {
		return false, nil
	}
	if more, err = p.sweep.Step(ctx); !more {
		p.sweep = nil
	}
	return more, err
}
