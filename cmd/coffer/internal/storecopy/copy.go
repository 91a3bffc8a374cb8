package storecopy

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Copy is the move of one ledger.
type Copy struct {
	From, To *Side
	// Silence is how long a heartbeat must stay unchanged for its node to count as stopped.
	Silence time.Duration
	// Progress receives the current step and the rows that it has handled.
	Progress func(step string, rows uint64)
}

// Result describes a finished copy.
type Result struct {
	Contents
	Incarnation uint64 `json:"incarnation"`
	Standby     bool   `json:"standby"`
}

// Run starts or resumes the copy. If the copy has finished before, Run changes nothing and returns the same result.
func (c *Copy) Run(ctx context.Context) (Result, error) {
	source, err := c.From.record(ctx)
	if err != nil {
		return Result{}, err
	}
	silent, err := c.From.awaitSilence(ctx, c.Silence)
	if err != nil {
		return Result{}, err
	}
	target, err := c.claim(ctx, source)
	if err != nil || target.Role == received {
		return target.Result, err
	}
	if source, err = c.seal(ctx, target.ID, silent); err != nil {
		return Result{}, err
	}
	result, err := c.complete(ctx, source, target.Next)
	if err != nil {
		return Result{}, fmt.Errorf("%w; the source is sealed: run the command again to continue, or with --abort", err)
	}
	return result, nil
}

// claim empties and reserves an unused destination, or checks that the destination belongs to the sealed source.
func (c *Copy) claim(ctx context.Context, source record) (record, error) {
	if source.Role == receiving {
		return record{}, fmt.Errorf("%s is an unfinished copy of %s; finish that copy first", c.From.name, source.Peer)
	}
	var silent []schema.Member
	if source.Role != sealed { // otherwise the copy may have finished, and nodes may rightly run on it
		var err error
		if silent, err = c.To.awaitSilence(ctx, c.Silence); err != nil {
			return record{}, err
		}
	}
	return c.To.update(ctx, func(tx kv.Tx, rec *record) error {
		switch {
		case source.Role == sealed && (rec.ID != source.ID || rec.Role == sealed):
			return errOtherDestination(source)
		case source.Role == sealed:
			return nil
		case rec.Role == receiving && rec.Next != nil:
			return fmt.Errorf("it has an unfinished copy of %s; finish that copy, or delete it with --abort", rec.Peer)
		case rec.Role == sealed:
			return errHasLedger
		case rec.Role != receiving:
			if err := c.To.requireUnused(tx); err != nil {
				return err
			}
			if err := c.To.requireSilent(tx, silent); err != nil {
				return err
			}
		}
		*rec = record{ID: rand.Text(), Role: receiving, Peer: c.From.name}
		c.To.reset(tx, rec)
		return nil
	})
}

func errOtherDestination(source record) error {
	return fmt.Errorf("it does not have the copy to %s for which the source was sealed; "+
		"if that copy is lost, reopen the source with --abort --force", source.Peer)
}

// seal makes the source unusable, provided that only the silent nodes have a heartbeat.
func (c *Copy) seal(ctx context.Context, id string, silent []schema.Member) (record, error) {
	return c.From.update(ctx, func(tx kv.Tx, rec *record) error {
		if rec.ID == id && rec.Role == receiving { // an unused ledger under two names
			return errors.New("the source and the destination are the same store; run the command again with --abort")
		}
		if err := c.From.requireSilent(tx, silent); err != nil {
			return err
		}
		c.From.evict(tx, silent)
		if rec.ID == id {
			return nil
		}
		before, err := cluster.New(c.From.db).Prepare(tx) // fails if another run has sealed the source
		if err != nil {
			return err
		}
		*rec = record{ID: id, Role: sealed, Peer: c.To.name, Before: before}
		c.From.setIncarnation(tx, before.Incarnation, schema.FormatSealed)
		return nil
	})
}

// complete transfers the rows that start at the key from, verifies all rows and unseals the destination.
func (c *Copy) complete(ctx context.Context, source record, from []byte) (Result, error) {
	var copied uint64
	err := c.From.pages(ctx, from, func(rows []kv.KeyValue, next []byte) error {
		_, err := c.To.receive(ctx, source.ID, func(tx kv.Tx, rec *record) {
			for _, row := range rows {
				tx.Set(c.To.keys.Absolute(row.Key), row.Value)
			}
			rec.Next = next
		})
		copied += uint64(len(rows))
		c.Progress("rows copied:", copied)
		return err
	})
	if err != nil {
		return Result{}, err
	}
	contents, err := c.verify(ctx, source.ID)
	if err != nil {
		return Result{}, err
	}
	target, err := c.To.update(ctx, func(tx kv.Tx, rec *record) error {
		if rec.ID != source.ID {
			return errInterfered
		}
		if rec.Role == receiving { // otherwise an attempt with an unknown outcome has committed
			standby := source.Before.Quiet
			incarnation := c.To.unsealAs(tx, source.Before, standby)
			rec.Role, rec.Next, rec.Result = received, nil, Result{contents, incarnation, standby}
		}
		return nil
	})
	return target.Result, err
}

// verify compares all rows of both sides, and empties the destination if they differ. It reads the source last, to
// notice late writes.
func (c *Copy) verify(ctx context.Context, id string) (Contents, error) {
	got, err := c.To.contents(ctx, func(rows uint64) { c.Progress("rows read back:", rows) })
	if err != nil {
		return got, err
	}
	want, err := c.From.contents(ctx, func(rows uint64) { c.Progress("rows compared:", rows) })
	if err != nil {
		return got, err
	}
	if got != want {
		if _, err := c.To.receive(ctx, id, c.To.reset); err != nil {
			return got, err
		}
		return got, fmt.Errorf("the copy (%d rows) differs from the source (%d rows) and was discarded: "+
			"another process wrote to one of them", got.Rows, want.Rows)
	}
	_, err = c.From.update(ctx, func(tx kv.Tx, rec *record) error {
		if rec.ID != id {
			return errInterfered
		}
		return c.From.requireSilent(tx, nil) // a node may have opened the store just before the seal
	})
	return got, err
}

// Abort deletes an unfinished copy and makes the source usable as it was.
func (c *Copy) Abort(ctx context.Context) error {
	source, err := c.From.record(ctx)
	if err != nil {
		return err
	}
	deleted := false // by an attempt with an unknown outcome
	_, err = c.To.update(ctx, func(tx kv.Tx, rec *record) error {
		switch {
		case deleted && rec.ID == "":
			return nil
		case source.Role == sealed && rec.ID != source.ID:
			return errOtherDestination(source)
		case rec.Role != receiving:
			return errors.New("it has no unfinished copy; to undo a finished one, copy the ledger to a new store")
		}
		tx.ClearRange(c.To.all())
		*rec, deleted = record{}, true
		return nil
	})
	if err != nil || source.Role != sealed {
		return err
	}
	return c.From.reopen(ctx, source, func(tx kv.Tx) {
		c.From.setIncarnation(tx, source.Before.Incarnation, source.Before.Format)
	})
}

// ForceOpen makes a sealed source usable without asking its destination. That may have been in use, so the source is
// treated as a restored backup.
func (s *Side) ForceOpen(ctx context.Context) error {
	source, err := s.record(ctx)
	if err != nil {
		return err
	}
	if source.Role != sealed {
		return fmt.Errorf("%s is not the sealed source of a copy", s.name)
	}
	source.Before.Incarnation++ // the destination may have taken the next one
	return s.reopen(ctx, source, func(tx kv.Tx) { s.unsealAs(tx, source.Before, true) })
}

// reopen calls unseal, and deletes the source's record and evictions.
func (s *Side) reopen(ctx context.Context, source record, unseal func(kv.Tx)) error {
	_, err := s.update(ctx, func(tx kv.Tx, rec *record) error {
		if rec.ID == source.ID {
			unseal(tx)
			tx.ClearRange(s.keys.MembersOf(schema.MemberRows).All())
			*rec = record{}
		}
		return nil
	})
	return err
}
