package backup

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
)

const (
	// beatInterval is the time between a store's signs of life.
	beatInterval = 5 * time.Second
	// claimBeats is the number of beats in a row for which the owner must stay silent.
	claimBeats = 4
)

// The warnings of a live store that a restore would not choose.
const (
	warnClaiming = "this store takes over backup.files within half a minute, unless the location's owner still uploads"
	warnNotOwner = "this store is not the sole owner of backup.files, so a restore of that location does not choose it; " +
		"if it is the real ledger, stop the other stores' nodes and run coffer cluster live"
)

// Presence keeps the record of a running store. Set its exported fields before Run. Without a Location, it does nothing.
type Presence struct {
	Location *Location
	Store    string // the store's ID
	Standby  func(context.Context) (bool, error)
	Stream   *Stream // nil without a continuous backup
	Log      zerolog.Logger

	claims  chan struct{}
	warning atomic.Value // a string

	own      record // has no phase until the location has answered
	beats    int    // successful beats in a row since the claim
	surveyed time.Time
}

// NewPresence returns a presence without a location.
func NewPresence() *Presence { return &Presence{claims: make(chan struct{}, 1)} }

// Claim has a live store take over the location, unless the owner still uploads. It does not wait.
func (p *Presence) Claim() {
	select {
	case p.claims <- struct{}{}:
	default:
	}
}

// Warning is empty, unless the store is live and a restore of the location would not choose it.
func (p *Presence) Warning() string {
	warning, _ := p.warning.Load().(string)
	return warning
}

// Run writes the record until ctx is done. Failures are logged and retried.
func (p *Presence) Run(ctx context.Context) {
	log := p.Log.Sample(&zerolog.BurstSampler{Burst: 1, Period: time.Minute})

	for claimed := false; p.Location != nil && ctx.Err() == nil; {
		err := p.beat(ctx, claimed)
		p.beats++
		if err != nil && ctx.Err() == nil {
			p.beats = 0 // an outage silences the owner too
			log.Error().Err(err).Msg("could not update the store's record in the backup")
		}

		select {
		case <-p.claims:
			claimed = true
		case <-time.After(beatInterval):
			claimed = false
		case <-ctx.Done():
		}
	}
}

// beat writes a sign of life. When that is due, it looks at the other stores first.
func (p *Presence) beat(ctx context.Context, claimed bool) (err error) {
	ctx, cancel := context.WithTimeout(ctx, uploadTimeout)
	defer cancel()

	if claimed || p.own.Phase == claiming {
		p.surveyed = time.Time{}
	}
	if time.Since(p.surveyed) >= recheckInterval {
		err = p.survey(ctx, claimed)
	}
	if p.own.Phase == "" {
		return err
	}

	p.touch()
	return errors.Join(err, p.Location.write(ctx, p.Store, p.own))
}

// touch renews the sign of life, which advances even if the clock was set back.
func (p *Presence) touch() {
	p.own.Alive = p.own.Alive.Add(time.Nanosecond)
	if now := time.Now().UTC(); now.After(p.own.Alive) {
		p.own.Alive = now
	}

	if p.Stream != nil {
		p.own.Piece = max(p.own.Piece, p.Stream.lastPiece())
	}
}

// survey reads the location, and updates the record and the warning.
func (p *Presence) survey(ctx context.Context, claimed bool) error {
	inStandby, err := p.Standby(ctx)
	if err != nil {
		return err
	}

	// In a location that only seems to be empty, the store would become an owner, and forget whom it has replaced.
	if err := p.Location.Prepare(); err != nil {
		return err
	}
	all, err := p.Location.Stores(ctx)
	if err != nil {
		return err
	}
	p.surveyed = time.Now()

	self := all.find(p.Store)
	if self == nil {
		self = &Store{ID: p.Store}
		all = append(all, self)
	}
	if p.own.Phase == "" {
		p.own = self.record
	}

	p.touch()
	self.record = p.own
	p.advance(all, self, inStandby, claimed)
	p.own = self.record

	p.warn(all, self)
	return nil
}

// advance moves the store to its next phase, if that is due.
func (p *Presence) advance(all Stores, self *Store, inStandby, claimed bool) {
	switch {
	case self.Phase == "" && inStandby:
		self.Phase, self.Owner = standby, false
		self.observe(all)

	case self.Phase == "":
		// The store is new, or new to this location. It replaces nobody, so beside another owner, a restore asks.
		self.Phase, self.Owner = decided, true

	case claimed:
		self.Phase, p.beats = claiming, 0
		self.observe(all)

	case self.Phase == standby && !inStandby:
		// The store went live while the location was out of reach. The owner may have failed only after that, so it
		// must have been silent since the standby began.
		self.Phase, p.beats = claiming, 0

	case self.Phase == claiming && all.refuted(self):
		self.Phase = decided

	case self.Phase == claiming && p.beats >= claimBeats:
		self.Phase, self.Owner, self.Replaced = decided, true, self.Saw
		p.Log.Info().Str("store_id", p.Store).Msg("this store has taken over the backup's location")
	}
}

// observe records how far the other stores have uploaded, and which of them own the location.
func (s *Store) observe(all Stores) {
	s.Saw, s.Rivals = map[string]time.Time{}, nil
	for _, other := range all {
		if other == s {
			continue
		}

		s.Saw[other.ID] = other.lastUpload()
		if all.owns(other) {
			s.Rivals = append(s.Rivals, other.ID)
		}
	}
}

func (p *Presence) warn(all Stores, self *Store) {
	contested := slices.ContainsFunc(all, func(other *Store) bool { return other != self && all.contends(other) })

	warning := warnNotOwner
	switch {
	case self.Phase == standby, self.Owner && !contested:
		warning = ""
	case self.Phase == claiming:
		warning = warnClaiming
	}

	if warning != "" && warning != p.Warning() {
		p.Log.Warn().Str("store_id", p.Store).Msg(warning)
	}
	p.warning.Store(warning)
}
