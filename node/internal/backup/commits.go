package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Directory holds small files by name. Put is atomic and durable, and Get wraps fs.ErrNotExist for a missing file.
type Directory interface {
	Put(ctx context.Context, name string, content []byte) error
	Get(ctx context.Context, name string) ([]byte, error)
	List(ctx context.Context) ([]string, error)
	Delete(ctx context.Context, name string) error
	// String returns the directory's path within the backup.
	String() string
}

// Commits holds the uploaded commits of one store.
type Commits struct{ Directory }

// parallelDownloads hides the latency of a bucket, where an hour of commits is 3,600 files.
const parallelDownloads = 16

// Prune deletes the pieces that were complete before the oldest snapshot began.
func (c Commits) Prune(ctx context.Context, oldestSnapshot time.Time) error {
	names, err := c.List(ctx)
	if err != nil {
		return err
	}
	slices.Sort(names)

	for _, name := range names {
		p, ok := parsePiece(strings.TrimSuffix(name, ".new")) // also the remains of an interrupted upload
		if !ok {
			continue
		}
		if !p.synced.Before(oldestSnapshot) {
			break // a later piece has an earlier time only if the clock was set back
		}
		if err := c.Delete(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// Replay applies the commits that follow a snapshot with the given version and time, and returns the moment that it has
// reached. It stops before the first commit after until, unless that is zero. A missing or damaged piece is an error.
func (c Commits) Replay(
	ctx context.Context, version kv.Version, taken, until time.Time, apply func(writes []byte) error,
) (reached time.Time, err error) {
	r := &replay{Commits: c, version: version, reached: taken, until: until, apply: apply}
	pieces, err := c.piecesAfter(ctx, version)
	if err != nil {
		return taken, err
	}

	for window := range slices.Chunk(pieces, parallelDownloads) {
		if err = r.applyPieces(ctx, window); err != nil {
			break
		}
	}
	if errors.Is(err, errReached) {
		err = nil
	}
	return r.reached, err
}

// piecesAfter lists the pieces that end after a version, in order.
func (c Commits) piecesAfter(ctx context.Context, version kv.Version) (pieces []piece, err error) {
	names, err := c.List(ctx)
	slices.Sort(names)

	for _, name := range names {
		if p, ok := parsePiece(name); ok && p.version > version {
			pieces = append(pieces, p)
		}
	}
	return pieces, err
}

// errReached ends a replay that needs no further commits.
var errReached = errors.New("the requested time is reached")

type replay struct {
	Commits
	version        kv.Version
	reached, until time.Time
	apply          func([]byte) error
}

func (r *replay) applyPieces(ctx context.Context, pieces []piece) error {
	contents, errs := make([][]byte, len(pieces)), make([]error, len(pieces))
	var downloads sync.WaitGroup
	for i, p := range pieces {
		downloads.Go(func() { contents[i], errs[i] = r.Get(ctx, p.name) })
	}
	downloads.Wait()

	for i, p := range pieces {
		if err := ctx.Err(); err != nil {
			return err
		}
		if errs[i] != nil {
			return r.interrupted(fmt.Errorf("%s/%s cannot be read: %w", r.Directory, p.name, errs[i]))
		}
		if err := r.applyPiece(p, contents[i]); err != nil {
			return err
		}
	}
	return nil
}

func (r *replay) applyPiece(p piece, content []byte) error {
	commits, err := p.decode(content)
	if err != nil {
		return r.interrupted(fmt.Errorf("%s/%s is damaged: %w", r.Directory, p.name, err))
	}

	for _, c := range commits {
		switch {
		case c.version <= r.version: // the snapshot has it, or an upload was repeated
		case c.previous != r.version:
			return r.interrupted(fmt.Errorf("%s/%020d-* is missing before %s: it was deleted, or the node could not upload it",
				r.Directory, c.previous, p.name))
		case !r.until.IsZero() && c.synced.After(r.until):
			return errReached
		default:
			if err := r.apply(c.writes); err != nil {
				return err
			}
			r.version = c.version
		}

		if c.synced.After(r.reached) {
			r.reached = c.synced
		}
	}
	return nil
}

// interrupted returns the error for a chain that ends here. Stopping early loses commits, so the operator must ask for it.
func (r *replay) interrupted(cause error) error {
	if !r.until.IsZero() && !r.reached.Before(r.until) {
		return errReached
	}
	return fmt.Errorf("%w; restore a later snapshot, or give up the later commits with --until %s",
		cause, r.reached.UTC().Format(time.RFC3339Nano))
}
