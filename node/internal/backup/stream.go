package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

const (
	uploadInterval = time.Second
	// maxUploadRetry is short, because the backlog grows until the next attempt.
	maxUploadRetry = 4 * time.Second
	uploadTimeout  = 2 * time.Minute
	// lastUploadTimeout bounds the uploads of a node that is stopping.
	lastUploadTimeout = 3 * time.Second

	// maxBacklogBytes bounds the memory of commits that wait for their upload.
	maxBacklogBytes = 128 << 20
	// maxPieceBytes is the size before compression at which a piece ends.
	maxPieceBytes = 16 << 20

	// maxLag is the age of a waiting commit at which the node's status warns. The alert rules have the same.
	maxLag = 30 * time.Second

	endName = "END"
)

// Source is an engine that reports its commits.
type Source interface {
	Follow(visit func(previous, version kv.Version, writes []byte))
}

// Stream uploads the commits of an engine. Set its exported fields before Run.
type Stream struct {
	Commits Commits
	Log     zerolog.Logger

	compressor *s2.Writer
	failure    Failure

	mu      sync.Mutex
	backlog []commit
	bytes   int
	// opened is the last version of the engine's previous run, and latest that of this one.
	opened, latest kv.Version
	// breaks counts the breaks of the chain, and healed those that a snapshot covers.
	breaks, healed int
	// lostSince is the time of the first commit that a broken chain lacks, or zero if that is unknown.
	lostSince time.Time
	// uploaded names the last piece of this run.
	uploaded string
}

// NewStream starts collecting the commits of an engine that has just been opened.
func NewStream(engine Source) *Stream {
	// The chain counts as broken until the backup shows that the previous run has uploaded everything.
	s := &Stream{breaks: 1, compressor: s2.NewWriter(nil, s2.WriterConcurrency(1))}
	engine.Follow(s.add)
	return s
}

// add queues a commit. It never waits for the destination.
func (s *Stream) add(previous, version kv.Version, writes []byte) {
	c := commit{previous, version, time.Now(), slices.Clone(writes)}

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.latest == 0 {
		s.opened = previous
	}
	s.latest = version

	if len(s.backlog) > 0 && s.bytes+len(writes) > maxBacklogBytes {
		if s.healed == s.breaks {
			s.lostSince = s.backlog[0].synced
		}
		s.breaks++
		s.backlog, s.bytes = nil, 0
	}

	s.backlog = append(s.backlog, c)
	s.bytes += len(writes)
}

// LagSeconds returns the age of the oldest commit that a restore would lack: 0 if there is none, and infinity if it is
// unknown.
func (s *Stream) LagSeconds() float64 {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch broken := s.healed < s.breaks; {
	case broken && s.lostSince.IsZero():
		return math.Inf(1)
	case broken:
		return time.Since(s.lostSince).Seconds()
	case len(s.backlog) > 0:
		return max(time.Since(s.backlog[0].synced), time.Millisecond).Seconds()
	}
	return 0
}

// Err returns the reason why the last upload has failed, or an error if commits have waited for too long, as they do
// for a destination that hangs.
func (s *Stream) Err() error {
	if err := s.failure.Err(); err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.backlog) > 0 && time.Since(s.backlog[0].synced) > maxLag {
		return fmt.Errorf("it lacks the commits since %s", s.backlog[0].synced.UTC().Format(time.RFC3339))
	}
	return nil
}

// Run uploads commits until ctx is done, and then the rest. End ctx after the engine's last commit, or the next run needs
// a new snapshot. Failures are logged and retried.
func (s *Stream) Run(ctx context.Context) {
	for failed, wait := 0, uploadInterval; pause.For(ctx, wait); {
		began := time.Now()
		err := s.flush(ctx)
		s.failure.Set(err)
		if err == nil {
			failed, wait = 0, uploadInterval-time.Since(began)
			continue
		}

		if failed%15 == 0 && ctx.Err() == nil { // about once a minute
			s.Log.Error().Err(err).Msg("could not upload commits")
		}
		wait = pause.Backoff(uploadInterval, maxUploadRetry, failed)
		failed++
	}

	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastUploadTimeout)
	defer cancel()
	if err := s.finish(last); err != nil {
		s.Log.Warn().Err(err).Msg("the backup is incomplete until the next start takes a snapshot")
	}
}

// flush uploads the commits that are waiting.
func (s *Stream) flush(ctx context.Context) error {
	for {
		commits, more := s.nextPiece()
		if len(commits) == 0 {
			return nil
		}

		if err := s.upload(ctx, commits); err != nil || !more {
			return err
		}
	}
}

func (s *Stream) nextPiece() (commits []commit, more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	n := 0
	for size := 0; n < len(s.backlog) && size < maxPieceBytes; n++ {
		size += len(s.backlog[n].writes)
	}
	return slices.Clone(s.backlog[:n]), n < len(s.backlog)
}

// upload stores a piece, and removes its commits from the backlog.
func (s *Stream) upload(ctx context.Context, commits []commit) error {
	content, err := encodePiece(s.compressor, commits)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, uploadTimeout)
	defer cancel()
	last := commits[len(commits)-1]
	if err := s.Commits.Put(ctx, pieceName(last), content); err != nil {
		return err
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	n := 0
	for ; n < len(s.backlog) && s.backlog[n].version <= last.version; n++ { // the backlog may have been dropped meanwhile
		s.bytes -= len(s.backlog[n].writes)
	}
	s.backlog = slices.Delete(s.backlog, 0, n)
	s.uploaded = pieceName(last)
	return nil
}

func (s *Stream) lastPiece() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.uploaded
}

// finish records that the backup is complete, so that a restart needs no snapshot.
func (s *Stream) finish(ctx context.Context) error {
	if err := s.flush(ctx); err != nil {
		return err
	}

	s.mu.Lock()
	complete, latest := s.healed == s.breaks && len(s.backlog) == 0, s.latest
	s.mu.Unlock()

	if !complete {
		return errors.New("the chain of commits awaits a snapshot")
	}
	return s.Commits.Put(ctx, endName, fmt.Appendln(nil, latest))
}

// resume continues the chain of the previous run, if that ends where this run began.
func (s *Stream) resume(ctx context.Context) error {
	end, err := s.Commits.Get(ctx, endName)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	if string(end) == fmt.Sprintln(s.opened) {
		s.heal(1)
	}
	return nil
}

// chain returns the number of breaks so far, and whether one of them awaits a snapshot.
func (s *Stream) chain() (breaks int, broken bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.breaks, s.healed < s.breaks
}

// heal records that the backup has everything up to the given break.
func (s *Stream) heal(breaks int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.healed = breaks
}

// lose records that the destination has lost the chain.
func (s *Stream) lose() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.breaks++
	s.lostSince = time.Time{}
}
