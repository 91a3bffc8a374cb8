package sums

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// A task is an entry of a queue.
type task struct {
	entry kv.KeyValue
	// span is what the sums lack of the bucket's ledger.
	span views.Span
	// move is set if the wallet is to become a gift card.
	move    bool
	damaged bool
}

// step works on the first entries in a range of the queues. It returns the key of the first entry that needs another step
// or was not reached, or nil.
func (s *Store) step(ctx context.Context, queue kv.Range) (next []byte, err error) {
	var tasks []task
	err = s.db.Read(ctx, func(r kv.Reader) error {
		entries, more, err := r.Range(queue, kv.RangeOptions{Limit: db.BatchSize(ctx, stepBuckets)}).Wait()
		if err != nil {
			return err
		}
		if next = nil; more {
			next = kv.After(entries[len(entries)-1].Key)
		}
		tasks, err = db.Gather(r, entries, s.readTask)
		return err
	})
	if err != nil || len(tasks) == 0 {
		return nil, err
	}

	unfinished, err := s.runOrSetAside(ctx, tasks, db.BatchSize(ctx, stepEntries))
	if unfinished != nil {
		next = unfinished
	}
	return next, err
}

func (s *Store) readTask(r kv.Reader, entry kv.KeyValue) (task, error) {
	id, keyErr := s.bucketIn(entry.Key)
	cursorRow, bucketRow, codeRows := r.Get(s.key(subCursors).Bucket(id)), r.Get(s.keys.Bucket(id)), s.firstCode(r, id)
	rawCursor, hasCursor, cursorErr := cursorRow.Wait()
	rawBucket, _, bucketErr := bucketRow.Wait()
	codes, _, codesErr := codeRows.Wait()
	if err := cmp.Or(cursorErr, bucketErr, codesErr); err != nil {
		return task{}, err
	}

	c := &cursor{}
	if hasCursor {
		c, cursorErr = decodeCursor(id, rawCursor)
	}
	head, bucketErr := schema.DecodeBucket(id, rawBucket)

	t := task{entry: kv.KeyValue{Key: bytes.Clone(entry.Key), Value: bytes.Clone(entry.Value)}, span: views.Span{Bucket: id}}
	t.damaged = cmp.Or(keyErr, cursorErr, bucketErr) != nil || c.end() > int64(head.Seq)
	if t.damaged {
		return t, nil
	}

	t.move = len(codes) > 0 && c.mustMove()
	t.span.To.Seq = head.Seq
	if !t.move {
		t.span.From.Seq = uint64(c.seq)
	}
	return t, nil
}

// runOrSetAside is like run, but moves a task that cannot be done out of the way of the others.
func (s *Store) runOrSetAside(ctx context.Context, tasks []task, limit int) (unfinished []byte, err error) {
	unfinished, err = s.run(ctx, tasks, limit)
	tooLarge := errors.Is(err, kv.ErrTxTooLarge)
	switch {
	case !tooLarge && !isUnreadable(ctx, err):
		return unfinished, err
	case len(tasks) > 1:
		half := len(tasks) / 2
		if unfinished, err = s.runOrSetAside(ctx, tasks[:half], limit); err != nil || unfinished != nil {
			return unfinished, err
		}
		return s.runOrSetAside(ctx, tasks[half:], limit)
	case tooLarge && limit > 1:
		return s.runOrSetAside(ctx, tasks, limit/2)
	}

	tasks[0].damaged, tasks[0].span.To = true, tasks[0].span.From
	return s.run(ctx, tasks, limit)
}

// isUnreadable reports whether an error is due to a damaged row or to the archive. The store's own failures are other
// rejections.
func isUnreadable(ctx context.Context, err error) bool {
	var r *ledger.Rejection
	if errors.As(err, &r) {
		return r.Code == ledger.Corrupt || r.Code == ledger.Gone
	}
	return err != nil && ctx.Err() == nil
}

// run adds the blocks of tasks, in order, until it has reached limit entries. It returns the key of the first task that it
// has not finished, or nil.
func (s *Store) run(ctx context.Context, tasks []task, limit int) (unfinished []byte, err error) {
	blocks, reached, err := s.readBlocks(ctx, tasks, limit)
	if err != nil {
		return nil, err
	}
	known, err := s.loadEffects(ctx, blocks)
	if err != nil {
		return nil, err
	}

	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		unfinished, err = s.newUpdate(tx).runTasks(tasks[:reached], blocks, known)
		return err
	})
	if unfinished == nil && reached < len(tasks) {
		unfinished = tasks[reached].entry.Key
	}
	return unfinished, err
}

var errEnough = errors.New("enough blocks for one step")

// readBlocks returns blocks of the first tasks, and the number of those tasks.
func (s *Store) readBlocks(ctx context.Context, tasks []task, limit int) (blocks []*ledger.Block, reached int, err error) {
	spans := make([]views.Span, len(tasks))
	for i := range tasks {
		spans[i] = tasks[i].span
	}

	err = s.views.ScanSpans(ctx, spans, func(i int, scan views.BlockScanner) error {
		reached = i + 1
		return scan(func(b *ledger.Block) error {
			blocks = append(blocks, b)
			limit -= len(b.Entries)
			if limit <= 0 {
				return errEnough
			}
			return nil
		})
	})
	if errors.Is(err, errEnough) {
		err = nil
	}
	return blocks, reached, err
}

// runTasks adds blocks, and removes the tasks that are then done from their queues.
func (u *update) runTasks(tasks []task, blocks []*ledger.Block, known effects) (unfinished []byte, err error) {
	ids, entries := make([]ledger.BucketID, len(tasks)), make([]kv.Value, len(tasks))
	for i, t := range tasks {
		ids[i], entries[i] = t.span.Bucket, u.tx.Get(t.entry.Key)
	}
	if err := u.load(ids); err != nil || u.state.build == 0 {
		return nil, err
	}

	for _, t := range tasks {
		if c := u.cursors[t.span.Bucket]; t.move && c != nil && c.mustMove() {
			u.beginMove(t.span.Bucket)
		}
	}
	for _, b := range blocks {
		u.add(b, known)
	}
	if err := u.flush(); err != nil {
		return nil, err
	}

	for i, t := range slices.Backward(tasks) {
		value, _, err := entries[i].Wait()
		if err != nil {
			return nil, err
		}

		switch c := u.cursors[t.span.Bucket]; {
		case t.damaged || c == nil:
			u.tx.Clear(t.entry.Key)
			u.tx.Set(u.s.key(queueStuck).Bucket(t.span.Bucket), nil)
			u.s.Mark(u.tx, t.span.Bucket)
		case c.seq < int64(t.span.To.Seq) || c.moveUntil != 0:
			unfinished = t.entry.Key
		case bytes.Equal(value, t.entry.Value):
			u.tx.Clear(t.entry.Key)
		}
	}
	return unfinished, nil
}
