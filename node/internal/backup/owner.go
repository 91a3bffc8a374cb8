package backup

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// maxOutliving is how long a rehearsal may go on after the owner's last upload before a restore asks. A store that
// runs alone for longer may have become the real ledger.
const maxOutliving = time.Hour

// phase is a store's progress from its restore to the decision about its claim.
type phase string

const (
	standby  phase = "standby"
	claiming phase = "claiming"
	decided  phase = "decided"
)

// record is what a store says about itself. No other store writes it.
type record struct {
	Phase phase `json:"phase"`
	// Owner is never withdrawn. It loses its effect through another store's Replaced.
	Owner bool `json:"owner"`
	// Alive is the store's sign of life, and Piece names the last piece that it had uploaded by then.
	Alive time.Time `json:"alive"`
	Piece string    `json:"piece,omitempty"`
	// Committed is the store's last commit by then, and Snapshot is a commit that its newest snapshot has.
	Committed kv.Version `json:"committed,omitempty"`
	Snapshot  kv.Version `json:"snapshot,omitempty"`
	// Behind says that the store began its standby without commits that the owner's backup has.
	Behind bool `json:"behind,omitempty"`

	// Saw has the other stores' last uploads as the standby or the claim began, and Rivals the owners among them.
	Saw    map[string]time.Time `json:"saw,omitempty"`
	Rivals []string             `json:"rivals,omitempty"`
	// Replaced is the Saw of the last claim that succeeded.
	Replaced map[string]time.Time `json:"replaced,omitempty"`
}

// Store is what a location holds of one store.
type Store struct {
	ID string

	record
	snapshots []Snapshot // newest first
	lastPiece piece
}

// lastUpload is on the store's own clock. It includes snapshots and pieces, because release 0.7.0 writes no record.
func (s *Store) lastUpload() time.Time {
	times := []time.Time{s.Alive, s.lastPiece.synced}
	if s.restorable() {
		times = append(times, s.snapshots[0].Taken)
	}
	return slices.MaxFunc(times, time.Time.Compare)
}

func (s *Store) uploadedSince(seen map[string]time.Time) bool {
	return s.lastUpload().After(seen[s.ID])
}

func (s *Store) restorable() bool { return len(s.snapshots) > 0 }

// Stores is all the stores of a location.
type Stores []*Store

func (all Stores) replaced(s *Store) bool {
	return slices.ContainsFunc(all, func(other *Store) bool { return !s.uploadedSince(other.Replaced) })
}

func (all Stores) owns(s *Store) bool { return s.Owner && !all.replaced(s) }

// refuted reports whether an owner has uploaded since s claimed its place.
func (all Stores) refuted(s *Store) bool {
	return slices.ContainsFunc(all, func(other *Store) bool {
		return slices.Contains(s.Rivals, other.ID) && other.uploadedSince(s.Saw)
	})
}

// contends reports whether s may be the real ledger.
func (all Stores) contends(s *Store) bool {
	switch {
	case !s.restorable(), all.replaced(s):
		return false
	case s.Owner:
		return true
	case s.Phase == standby && s.Behind:
		return false
	case s.Phase == standby:
		// Unless it has run beside an owner, it may hold the resent calls of a real recovery.
		return !slices.ContainsFunc(all, func(other *Store) bool { return all.owns(other) && other.uploadedSince(s.Saw) })
	}
	return s.Phase == claiming && !all.refuted(s)
}

// owner returns the store that a restore chooses, or nil if there is doubt.
func (all Stores) owner() *Store {
	contenders := slices.DeleteFunc(slices.Clone(all), func(s *Store) bool { return !all.contends(s) })
	if len(contenders) != 1 || len(all.outliving(contenders[0], maxOutliving)) > 0 {
		return nil
	}
	return contenders[0]
}

// outliving returns the stores that have gone on uploading for longer than margin after the owner.
func (all Stores) outliving(owner *Store, margin time.Duration) Stores {
	return slices.DeleteFunc(slices.Clone(all), func(s *Store) bool {
		return all.replaced(s) || s.lastUpload().Sub(owner.lastUpload()) <= margin
	})
}

// Role describes a store to an operator: "owner", "contender", "replaced" or "other". It is empty for an unknown ID.
func (all Stores) Role(id string) string {
	switch s := all.find(id); {
	case s == nil:
		return ""
	case s == all.owner():
		return "owner"
	case all.contends(s):
		return "contender"
	case all.replaced(s):
		return "replaced"
	}
	return "other"
}

func (all Stores) find(id string) *Store {
	if i := slices.IndexFunc(all, func(s *Store) bool { return s.ID == id }); i >= 0 {
		return all[i]
	}
	return nil
}

// Choose returns the owner's newest snapshot, or its newest up to until if that is not zero. The names in its result
// and its errors begin with prefix.
func (all Stores) Choose(prefix string, until time.Time) (snapshot string, warnings []string, err error) {
	if !slices.ContainsFunc(all, (*Store).restorable) {
		return "", nil, errors.New("it has no complete snapshot")
	}
	owner := all.owner()
	if owner == nil {
		return "", nil, fmt.Errorf("its owner is in doubt; repeat the command with the snapshot of the store that served your customers last:%s",
			all.describe(prefix))
	}

	for _, s := range all.outliving(owner, 0) {
		warnings = append(warnings, fmt.Sprintf("store %s has uploaded after the owner, %s; unless it is a rehearsal, "+
			"this restore lacks its calls (see coffer store snapshots)", s.ID, owner.ID))
	}

	for _, s := range owner.snapshots {
		if until.IsZero() || !s.Taken.After(until) {
			return prefix + s.Name, warnings, nil
		}
	}
	return "", nil, fmt.Errorf("its owner, store %s, has no snapshot from before --until; choose one with coffer store snapshots", owner.ID)
}

// describe lists the stores with their newest snapshots.
func (all Stores) describe(prefix string) string {
	var list strings.Builder
	for _, s := range all {
		newest := "no complete snapshot"
		if s.restorable() {
			newest = prefix + s.snapshots[0].Name
		}
		fmt.Fprintf(&list, "\n  store %s  %-9s  last upload %s  %s", s.ID, all.Role(s.ID), s.lastUpload().UTC().Format(time.RFC3339), newest)
	}
	return list.String()
}
