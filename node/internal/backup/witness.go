package backup

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// History is an engine that knows which commits it has.
type History interface {
	// LastCommit returns the version of the last synced write.
	LastCommit() kv.Version
	// Lacks reports whether a version that this store, its original or a copy has committed is missing.
	Lacks(kv.Version) (bool, error)
}

// Loss describes the commits of a store that a location knows, and that an engine lacks.
type Loss struct {
	Store string
	// From is the time of the first piece that is missing, or zero if the location has none.
	From time.Time
	// To is the time of the last one, or of the snapshot or the sign of life that shows the loss.
	To time.Time
	// Restorable reports whether the location has the commits too.
	Restorable bool
}

// String names the missing commits.
func (l *Loss) String() string {
	period := "up to " + l.To.UTC().Format(time.RFC3339)
	if !l.From.IsZero() {
		period = "from " + l.From.UTC().Format(time.RFC3339) + " " + period
	}
	return fmt.Sprintf("the commits of store %s %s", l.Store, period)
}

// backedUp returns the last commit that a restore of the store would have.
func (s *Store) backedUp() (kv.Version, time.Time) {
	if s.restorable() && s.Snapshot > s.lastPiece.version {
		return s.Snapshot, s.snapshots[0].Taken
	}
	return s.lastPiece.version, s.lastPiece.synced
}

// successorOf returns a store that has gone live since s last uploaded, or nil.
func (all Stores) successorOf(s *Store) *Store {
	for _, other := range all {
		isClaiming := other.Phase == claiming && slices.Contains(other.Rivals, s.ID) && !s.uploadedSince(other.Saw)
		if isClaiming || !s.uploadedSince(other.Replaced) {
			return other
		}
	}
	return nil
}

// WentBack returns what an engine lacks of the commits that it has reported under its own ID, or of those of a store that
// has taken its place. It returns nil if nothing is missing.
func (l *Location) WentBack(ctx context.Context, id string, engine History) (*Loss, error) {
	all, err := l.prepared(ctx)
	self := all.find(id)
	if err != nil || self == nil {
		return nil, err
	}

	if loss, err := l.lossOf(ctx, self, engine); err != nil || loss != nil {
		return loss, err
	}

	// A store in standby waits anyway.
	if next := all.successorOf(self); next != nil && self.Phase != standby {
		return &Loss{Store: next.ID, To: next.lastUpload(), Restorable: next.restorable()}, nil
	}

	// Between two snapshots of a backup that is not continuous, only the record shows how far the store has come.
	if lacks, err := engine.Lacks(self.Committed); err != nil || !lacks {
		return nil, err
	}
	return &Loss{Store: id, To: self.Alive}, nil
}

// Behind returns what an engine lacks of the backup of another store that may be the real ledger, or nil.
func (l *Location) Behind(ctx context.Context, id string, engine History) (*Loss, error) {
	all, err := l.prepared(ctx)
	if err != nil {
		return nil, err
	}
	return l.behind(ctx, all, id, engine)
}

func (l *Location) behind(ctx context.Context, all Stores, id string, engine History) (*Loss, error) {
	for _, s := range all {
		mayHaveSold := s.ID != id && s.Phase != standby && all.contends(s)
		if !mayHaveSold {
			continue
		}
		if loss, err := l.lossOf(ctx, s, engine); err != nil || loss != nil {
			return loss, err
		}
	}
	return nil, nil
}

// lossOf returns what an engine lacks of a store's backup, or nil.
func (l *Location) lossOf(ctx context.Context, s *Store, engine History) (*Loss, error) {
	version, reached := s.backedUp()
	if lacks, err := engine.Lacks(version); err != nil || !lacks {
		return nil, err
	}

	pieces, err := l.Commits(s.ID, "").piecesAfter(ctx, 0)
	if err != nil {
		return nil, err
	}
	first := sort.Search(len(pieces), func(i int) bool {
		lacks, _ := engine.Lacks(pieces[i].version) // an error only makes the period shorter
		return lacks
	})

	loss := &Loss{Store: s.ID, To: reached, Restorable: s.restorable()}
	if first < len(pieces) {
		loss.From = pieces[first].synced
	}
	return loss, nil
}
