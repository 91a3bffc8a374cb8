package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Location reads what the stores have uploaded to one directory or bucket. It is not safe for concurrent use.
type Location struct {
	// Prepare creates the location. It fails where the location only seems to be empty, as on a disk that is not mounted.
	Prepare func() error
	// Records has a file for each store, named by its ID.
	Records Directory
	// Snapshots lists the complete snapshots by store, newest first.
	Snapshots func(ctx context.Context) (map[string][]Snapshot, error)
	// Commits returns a store's commits. Their List may omit the names up to after.
	Commits func(store, after string) Commits

	// lastPieces has each store's last known piece, so that a day's pieces are not listed again.
	lastPieces map[string]string
}

// Snapshot is a complete upload.
type Snapshot struct {
	Name  string
	Taken time.Time
}

// Stores returns the stores that have a record or a complete snapshot.
func (l *Location) Stores(ctx context.Context) (Stores, error) {
	snapshots, err := l.Snapshots(ctx)
	if err != nil {
		return nil, err
	}
	ids, err := l.Records.List(ctx)
	if err != nil {
		return nil, err
	}

	ids = slices.DeleteFunc(ids, func(name string) bool { return strings.Contains(name, ".") }) // unfinished writes
	ids = slices.AppendSeq(ids, maps.Keys(snapshots))
	slices.Sort(ids)

	var stores Stores
	for _, id := range slices.Compact(ids) {
		s := &Store{ID: id, snapshots: snapshots[id]}
		if s.record, err = l.read(ctx, id); err != nil {
			return nil, err
		}
		if s.lastPiece, err = l.lastPiece(ctx, s); err != nil {
			return nil, err
		}
		stores = append(stores, s)
	}
	return stores, nil
}

// prepared is Stores for a node. In a location that only seems to be empty, its store would pass the comparison with its
// backup, become an owner, and forget whom it has replaced.
func (l *Location) prepared(ctx context.Context) (Stores, error) {
	if err := l.Prepare(); err != nil {
		return nil, err
	}
	return l.Stores(ctx)
}

// read returns a store's record. A store without a usable record may be the real ledger, so it counts as an owner.
func (l *Location) read(ctx context.Context, id string) (record, error) {
	content, err := l.Records.Get(ctx, id)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return record{}, err
	}

	var r record
	if usable := json.Unmarshal(content, &r) == nil; !usable {
		r = record{Owner: true}
	}
	return r, nil
}

func (l *Location) write(ctx context.Context, id string, r record) error {
	content, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return l.Records.Put(ctx, id, content)
}

// lastPiece returns the last piece that a store has uploaded, or the zero piece.
func (l *Location) lastPiece(ctx context.Context, s *Store) (piece, error) {
	last, _ := parsePiece(max(s.Piece, l.lastPieces[s.ID]))
	later, err := l.Commits(s.ID, last.name).piecesAfter(ctx, last.version)
	if len(later) > 0 {
		last = later[len(later)-1]
	}

	if l.lastPieces == nil {
		l.lastPieces = map[string]string{}
	}
	l.lastPieces[s.ID] = last.name
	return last, err
}

// LacksEnd reports whether the last pieces that a store is known to have uploaded after a snapshot are gone.
func (l *Location) LacksEnd(ctx context.Context, store string, snapshot kv.Version) (bool, error) {
	r, err := l.read(ctx, store)
	if err != nil {
		return false, err
	}
	end, err := l.Commits(store, "").Get(ctx, endName)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}

	var stopped kv.Version
	_, _ = fmt.Sscan(string(end), &stopped) // stays 0 if the node has never stopped
	recorded, _ := parsePiece(r.Piece)
	uploaded := max(stopped, recorded.version)
	if uploaded <= snapshot {
		return false, nil
	}

	found, err := l.Commits(store, fmt.Sprintf("%020d", uploaded)).piecesAfter(ctx, uploaded-1)
	return len(found) == 0, err
}
