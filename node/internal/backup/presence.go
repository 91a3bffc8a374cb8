package backup

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/kv"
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
	Schedule *Schedule
	Standby  func(context.Context) (bool, error)

	claims  chan struct{}
	warning atomic.Value // a string
	failure Failure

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

// Err returns the reason why the record was not written.
func (p *Presence) Err() error { return p.failure.Err() }

// Run writes the record until ctx is done, and then once more. Failures are logged and retried.
func (p *Presence) Run(ctx context.Context) {
	defer p.finish(ctx)
	log := p.Schedule.Log.Sample(&zerolog.BurstSampler{Burst: 1, Period: time.Minute})

	for claimed := false; p.Location != nil && ctx.Err() == nil; {
		err := p.beat(ctx, claimed)
		p.failure.Set(err)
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

// finish records the store's last commit, so that the next start notices the loss of any.
func (p *Presence) finish(ctx context.Context) {
	if p.own.Phase == "" {
		return
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastUploadTimeout)
	defer cancel()
	p.touch()
	_ = p.Location.write(ctx, p.Schedule.Store, p.own) // the previous record remains a witness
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
	return errors.Join(err, p.Location.write(ctx, p.Schedule.Store, p.own))
}

// touch renews the sign of life, which advances even if the clock was set back.
func (p *Presence) touch() {
	p.own.Alive = p.own.Alive.Add(time.Nanosecond)
	if now := time.Now().UTC(); now.After(p.own.Alive) {
		p.own.Alive = now
	}

	p.own.Committed = p.Schedule.History.LastCommit()
	p.own.Snapshot = max(p.own.Snapshot, kv.Version(p.Schedule.covered.Load()))
	if stream := p.Schedule.Stream; stream != nil {
		p.own.Piece = max(p.own.Piece, stream.lastPiece())
	}
}

// survey reads the location, and updates the record and the warning.
func (p *Presence) survey(ctx context.Context, claimed bool) error {
	inStandby, err := p.Standby(ctx)
	if err != nil {
		return err
	}

	all, err := p.Location.prepared(ctx)
	if err != nil {
		return err
	}

	self := all.find(p.Schedule.Store)
	if self == nil {
		self = &Store{ID: p.Schedule.Store}
		all = append(all, self)
	}
	if p.own.Phase == "" {
		p.own = self.record
	}
	if p.own.Phase == "" && inStandby {
		loss, err := p.Location.behind(ctx, all, self.ID, p.Schedule.History)
		if err != nil {
			return err
		}
		p.own.Behind = loss != nil
	}

	p.touch()
	self.record = p.own
	p.advance(all, self, inStandby, claimed)
	p.own = self.record

	p.surveyed = time.Now()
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
		p.Schedule.Log.Info().Str("store_id", p.Schedule.Store).Msg("this store has taken over the backup's location")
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
		p.Schedule.Log.Warn().Str("store_id", p.Schedule.Store).Msg(warning)
	}
	p.warning.Store(warning)
}
