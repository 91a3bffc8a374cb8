package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxSeenIncarnations bounds [Seen.Beats].
const maxSeenIncarnations = 8

// ErrOtherLedger means that a database is empty, or has another ledger than the one that a node has served.
var ErrOtherLedger = errors.New("the store does not have the ledger that this node has served")

// Seen is what a node knows that the store has committed. The node keeps it outside the store.
type Seen struct {
	// Ledger is the row schema.MetaID. It is empty until the node has counted a beat.
	Ledger string `json:"ledger"`
	// Beats has the node's last count in each incarnation. Only a lower count in the same incarnation proves a loss: a
	// node that has served a rehearsal, and returns to the original, finds the count that it left there.
	Beats map[uint64]int64 `json:"beats"`
}

// CheckLedger returns [ErrOtherLedger] unless id, the pending read of schema.MetaID, is that of the ledger.
func (s Seen) CheckLedger(id kv.Value) error {
	stored, _, err := id.Wait()
	if err == nil && s.Ledger != "" && s.Ledger != string(stored) {
		return ErrOtherLedger
	}
	return err
}

// with returns a copy that also has a committed count.
func (s Seen) with(f finding) Seen {
	beats := map[uint64]int64{}
	maps.Copy(beats, s.Beats)

	if _, known := beats[f.incarnation]; !known && len(beats) >= maxSeenIncarnations {
		delete(beats, slices.Min(slices.Collect(maps.Keys(beats))))
	}
	beats[f.incarnation] = max(beats[f.incarnation], f.beats)
	return Seen{Ledger: f.ledger, Beats: beats}
}

// A Witness notices that a database has gone back in time, which no row in it can show. It compares the store with two
// things that no backup has: the database's identity, and what a node has seen. It is safe for concurrent use.
type Witness struct {
	// Place returns the database's identity. It is nil if the engine has none.
	Place func(context.Context) (string, error)
	// MarkRestored puts the store into standby. All witnesses of one loss give the same evidence, so it is marked once.
	MarkRestored func(ctx context.Context, evidence string) error

	// Node is the ID of the node that has Seen. If it is empty, the witness compares only the place.
	Node string
	Seen Seen
	// Keep gets Seen after each heartbeat.
	Keep func(Seen)

	mu sync.Mutex // guards Seen
}

// finding is the result of one comparison.
type finding struct {
	evidence string // of a loss, or empty

	ledger      string
	incarnation uint64
	beats       int64 // 0 if none was counted
}

// Witnessed returns a Cluster whose heartbeats also have w compare the store, in the same transaction. So does Leave,
// whose count covers the node's last commands.
func (s *Cluster) Witnessed(w *Witness) *Cluster {
	return &Cluster{db: s.db, keys: s.keys, witness: w}
}

// Compare has the cluster's witness compare the store once.
func (s *Cluster) Compare(ctx context.Context) error {
	return s.transactWitnessed(ctx, func(kv.Tx) error { return nil })
}

// transactWitnessed runs fn in a transaction. If there is a witness, it compares the store and acts on its finding.
func (s *Cluster) transactWitnessed(ctx context.Context, fn func(kv.Tx) error) error {
	w := s.witness
	if w == nil {
		return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error { return fn(tx) })
	}

	c, err := w.begin(ctx, s)
	if err != nil {
		return err
	}

	var found finding
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		c.read(tx)
		if err := fn(tx); err != nil {
			return err
		}
		found, err = c.finish(tx)
		return err
	})
	switch {
	case errors.Is(err, ErrOtherLedger):
		return ErrOtherLedger
	case err != nil:
		return err
	case found.evidence != "":
		return w.MarkRestored(ctx, found.evidence)
	}

	w.keep(found)
	return nil
}

// begin takes what the witness knows before the transaction, so that a store which has lost nothing has all of it.
func (w *Witness) begin(ctx context.Context, s *Cluster) (c *comparison, err error) {
	w.mu.Lock()
	c = &comparison{s: s, node: w.Node, seen: w.Seen}
	w.mu.Unlock()

	if w.Place != nil {
		c.place, err = w.Place(ctx)
	}
	return c, err
}

func (w *Witness) keep(f finding) {
	if w.Node == "" {
		return
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	if f.beats > 0 {
		w.Seen = w.Seen.with(f)
	}
	w.Keep(w.Seen)
}

// comparison is a witness's part of one transaction.
type comparison struct {
	s           *Cluster
	node, place string
	seen        Seen

	incarnationRow, idRow, placeRow, beatsRow kv.Value
}

func (c *comparison) read(tx kv.Tx) {
	keys := c.s.keys
	c.incarnationRow = tx.Get(keys.Meta(schema.MetaIncarnation))
	if c.place != "" {
		c.placeRow = tx.Get(keys.Meta(schema.MetaPlace))
	}
	if c.node != "" {
		c.idRow, c.beatsRow = tx.Get(keys.Meta(schema.MetaID)), tx.Get(keys.Member(schema.MemberBeats, c.node))
	}
}

// finish writes nothing if it finds a loss, so the evidence lasts until the store is marked.
func (c *comparison) finish(tx kv.Tx) (f finding, err error) {
	raw, _, err := c.incarnationRow.Wait()
	if err != nil {
		return f, err
	}

	incarnation, format, unusable := schema.DecodeIncarnation(raw)
	if errors.Is(unusable, schema.ErrSealed) {
		return f, nil // a sealed store runs no command
	}
	if c.node != "" {
		if err := c.seen.CheckLedger(c.idRow); err != nil {
			return f, err
		}
	}
	if unusable != nil {
		return f, nil //nolint:nilerr // nor does a store of a newer format, whose nodes evict this one by its heartbeat
	}

	f.incarnation = incarnation
	if f.evidence, err = c.findLoss(incarnation); err != nil || f.evidence != "" || format < schema.Format11 {
		return f, err
	}

	if err := c.writePlace(tx, incarnation); err != nil || c.node == "" {
		return f, err
	}
	f.ledger, f.beats, err = c.countBeat(tx)
	return f, err
}

// findLoss returns the evidence that the store lacks commits of its incarnation, or "".
func (c *comparison) findLoss(incarnation uint64) (string, error) {
	if c.place != "" {
		stored, _, err := c.placeRow.Wait()
		if err != nil {
			return "", err
		}

		// The place of an earlier incarnation proves nothing, because that restore or copy is known.
		place, isCurrent := strings.CutPrefix(string(stored), placeText(incarnation, ""))
		if isCurrent && place != c.place {
			return "the ledger was restored into another cluster or prefix", nil
		}
	}

	if c.node == "" {
		return "", nil
	}
	stored, _, err := c.beatsRow.Wait()
	if err == nil && schema.DecodeCount(stored) < c.seen.Beats[incarnation] {
		return "the database has gone back in time, for it lacks heartbeats that a node has committed", nil
	}
	return "", err
}

// placeText is the value of schema.MetaPlace.
func placeText(incarnation uint64, place string) string { return fmt.Sprint(incarnation, " ", place) }

func (c *comparison) writePlace(tx kv.Tx, incarnation uint64) error {
	if c.place == "" {
		return nil
	}

	stored, _, err := c.placeRow.Wait()
	if current := placeText(incarnation, c.place); string(stored) != current {
		tx.Set(c.s.keys.Meta(schema.MetaPlace), []byte(current))
	}
	return err
}

// countBeat returns the ledger's ID, and the node's count as it will be after the commit.
func (c *comparison) countBeat(tx kv.Tx) (ledger string, beats int64, err error) {
	id, exists, err := c.idRow.Wait()
	if err == nil && !exists {
		id, err = c.s.ledgerID(tx)
	}
	if err != nil {
		return "", 0, err
	}

	stored, _, err := c.beatsRow.Wait()
	tx.Add(c.s.keys.Member(schema.MemberBeats, c.node), schema.One)
	return string(id), schema.DecodeCount(stored) + 1, err
}
