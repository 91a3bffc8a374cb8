package archiver

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// MaxEntries is the approximate maximum number of entries per file. It bounds the order keys held in memory while a
// file is written.
const MaxEntries = 1 << 17

// Archiver moves old data from the store to archive files. It is safe for concurrent use.
type Archiver struct {
	*views.Views
	db     *db.DB
	keys   *schema.Keys
	due    *due.Store
	outbox *outbox.Outbox
	lists  *lists.Lists
	audit  *audit.Auditor
	// keep names, separated by spaces, the attributes that stay in the verified part of a file.
	keep string

	cleared atomic.Uint64
}

// New returns an Archiver for the given store components.
func New(d *db.DB, v *views.Views, j *due.Store, o *outbox.Outbox, l *lists.Lists, a *audit.Auditor) *Archiver {
	return &Archiver{Views: v, db: d, keys: &d.Keys, due: j, outbox: o, lists: l, audit: a}
}

// Keeping sets the names of the attributes that are not personal, and returns a.
func (a *Archiver) Keeping(attributes []string) *Archiver {
	a.keep = strings.Join(attributes, " ")
	return a
}

// Plan describes the next file of a budget.
type Plan struct {
	archive.Header
	// Waits is the reason why some entries cannot be archived yet although they are past the retention period. It is
	// empty if no entries are held back.
	Waits string
	// Refused is the number of old rejected orders, which have no entries and are archived with the budget's next
	// file.
	Refused int
	// Since is the cutoff of the budget's previous file, or else its creation. Full is set if waiting for more would soon
	// divide the file in two. The plan of a shared file has neither.
	Since time.Time
	Full  bool

	partitions uint16 // see [schema.ArchiveFile]
}

// Forecast lists the files that would be written now.
type Forecast struct {
	// Enabled reports whether an archive location is configured.
	Enabled bool
	Plans   []ForecastItem
	// OldestRepeat is the longest time that this node has seen between a command and a retry of that command.
	OldestRepeat time.Duration
}

// ForecastItem is the plan for a budget's next file, with the budget's retention period.
type ForecastItem struct {
	Plan
	Retention time.Duration
}

// bucket is the planning state of one bucket.
type bucket struct {
	ledger.Bucket
	begin schema.Begin // where the bucket's ledger currently starts in the store
	to    uint64       // last entry to archive
	steps []clockStep  // the backward steps of the bucket's clock
	cut   *archive.Cut // the range of entries to archive, or nil if there is none
}

// clockStep holds the times of the blocks before and after a backward step of a bucket's clock.
type clockStep struct{ before, after time.Time }

// Plan returns a plan for archiving the budget's data written before the given time. It writes nothing. If no entry is
// old enough, the plan's Cuts are empty. If trimmedOnly is true, blocks whose events are still in the outbox are
// excluded.
func (a *Archiver) Plan(ctx context.Context, id ledger.BudgetID, before time.Time, trimmedOnly bool) (p *Plan, err error) {
	err = a.db.Read(ctx, func(r kv.Reader) error {
		bucketRows := r.Range(a.keys.BucketsOf(id), kv.RangeOptions{})
		b, err := views.AwaitBudget(r.Get(a.keys.Budget(id)), id)
		if err != nil {
			return err
		}
		// An event is parked before it is trimmed, so parked events must be read after r's snapshot is taken.
		parked, err := a.outbox.ParkedBlocks(ctx, id.Tenant)
		if err != nil {
			return err
		}
		view, err := a.View(b, bucketRows)
		if err != nil {
			return err
		}
		if len(view.Buckets) == 0 {
			return schema.Corrupt("budget "+id.String(), errors.New("no bucket rows found"))
		}
		p = &Plan{Since: b.Created}
		p.Budget, p.Currency, p.Planned, p.Until = id, b.Currency, a.db.Now(), before.UTC().Truncate(time.Millisecond)
		lateRead := r.Range(a.keys.LateOrders(id).All(), kv.RangeOptions{Limit: maxDeferred})
		buckets := make([]bucket, len(view.Buckets))
		err = db.Interleave(r, len(buckets), func(r kv.Reader, i int) (err error) {
			b := &buckets[i]
			b.Bucket = view.Buckets[i]
			db.Prefetch(r, a.keys.TrimmedBlock(b.ID))
			b.begin, err = a.Begin(r, b.ID)
			if err != nil {
				return err
			}
			return db.Steps(r,
				func(r kv.Reader) error { return a.excludeUnread(r, b, trimmedOnly, parked, p) },
				func(r kv.Reader) error { return a.readClockSteps(r, b) })
		})
		if err != nil {
			return err
		}
		if err := a.chooseCutoff(r, buckets, p); err != nil {
			return err
		}
		if err := db.Interleave(r, len(buckets), func(r kv.Reader, i int) error { return a.readCut(r, &buckets[i]) }); err != nil {
			return err
		}
		for i := range buckets {
			p.Since = ledger.Later(p.Since, buckets[i].begin.Until)
			if cut := buckets[i].cut; cut != nil {
				p.Cuts = append(p.Cuts, *cut)
			}
		}
		lateOrders, _, err := lateRead.Wait()
		for _, row := range lateOrders {
			if len(row.Value) > 0 { // a rejected order's marker has a value; a deferred order's marker is empty
				p.Refused++
			}
		}
		p.Full = p.Full || p.Refused >= maxDeferred/2
		return err
	})
	return p, err
}

// Size returns the number of entries and rejected orders that the plan would archive.
func (p *Plan) Size() int { return int(p.Entries()) + p.Refused }

// excludeUnread moves the plan's cutoff earlier, if necessary, so that the file excludes the bucket's first block with
// undelivered events.
func (a *Archiver) excludeUnread(r kv.Reader, b *bucket, trimmedOnly bool, parked map[ledger.BucketID]uint64, p *Plan) error {
	raw, ok, err := r.Get(a.keys.TrimmedBlock(b.ID)).Wait()
	if err != nil {
		return err
	}
	trimmed := b.begin.Seq
	if !trimmedOnly {
		trimmed = b.Seq
	} else if ok {
		first, err := schema.DecodeTrimmedBlock(raw)
		if err != nil {
			return schema.Corrupt("trim mark of "+b.ID.String(), err)
		}
		trimmed = max(trimmed, first)
	}
	for _, stop := range []struct {
		after  uint64
		reason string
	}{{trimmed, "events that some sinks have not received"}, {parked[b.ID] - 1, "parked events"}} {
		if stop.after >= b.Seq { // also true if nothing is parked, because 0-1 wraps around
			continue
		}
		rows, _, err := r.Range(a.keys.BlocksAfter(b.ID, stop.after), kv.RangeOptions{Limit: 1}).Wait()
		if err != nil {
			return err
		}
		if len(rows) == 0 {
			continue
		}
		h, err := schema.ReadHeader(rows[0].Value)
		if err != nil {
			return schema.Corrupt("ledger block", err)
		}
		if h.At().Before(p.Until) {
			p.Until, p.Waits = h.At(), fmt.Sprintf("%s, of bucket %s", stop.reason, b.ID)
		}
	}
	return nil
}

// chooseCutoff moves the plan's cutoff earlier until the file has at most MaxEntries entries and, in every bucket, the
// blocks older than the cutoff all precede the other blocks.
func (a *Archiver) chooseCutoff(r kv.Reader, buckets []bucket, p *Plan) error {
	for {
		p.Until = cutoffBeforeClockSteps(buckets, p.Until)
		err := db.Interleave(r, len(buckets), func(r kv.Reader, i int) error {
			b := &buckets[i]
			next, err := a.FirstSince(r, b.ID, b.Seq, p.Until.UnixMilli())
			b.to = max(next-1, b.begin.Seq)
			return err
		})
		if err != nil {
			return err
		}
		entries, largest := uint64(0), &buckets[0]
		for i := range buckets {
			b := &buckets[i]
			entries += b.to - b.begin.Seq
			if b.to-b.begin.Seq > largest.to-largest.begin.Seq {
				largest = b
			}
		}
		p.Full = p.Full || entries >= MaxEntries/2

		// Halve the largest bucket's range until the file should fit. The end of each half is a candidate cutoff.
		var candidates []uint64
		for part := largest.to - largest.begin.Seq; entries > MaxEntries; entries /= 2 {
			part = (part + 1) / 2
			candidates = append(candidates, largest.begin.Seq+part)
		}
		times, err := db.Gather(r, candidates, func(r kv.Reader, seq uint64) (time.Time, error) { return a.timeOf(r, largest.ID, seq) })
		until := p.Until
		for _, at := range times {
			if at.Before(until) && at.After(largest.begin.Until) {
				until = at
			}
		}
		if err != nil || until.Equal(p.Until) {
			return err // the file is small enough, or cannot shrink because its entries share a timestamp
		}
		p.Until = until
	}
}

// cutoffBeforeClockSteps returns the latest time, no later than cutoff, that is not within a backward step of any
// bucket's clock.
func cutoffBeforeClockSteps(buckets []bucket, cutoff time.Time) time.Time {
	for moved := true; moved; {
		moved = false
		for i := range buckets {
			for _, step := range buckets[i].steps {
				if step.after.Before(cutoff) && !step.before.Before(cutoff) {
					cutoff, moved = step.after, true
				}
			}
		}
	}
	return cutoff
}

// readClockSteps reads the backward clock steps between a bucket's stored blocks.
func (a *Archiver) readClockSteps(r kv.Reader, b *bucket) error {
	if b.Seq <= b.begin.Seq {
		return nil
	}
	marks, _, err := r.Range(kv.Range{Begin: kv.After(a.keys.Rewind(b.ID, b.begin.Seq+1)), End: kv.After(a.keys.Rewind(b.ID, b.Seq))}, kv.RangeOptions{}).Wait()
	if err != nil {
		return err
	}
	b.steps, err = db.Gather(r, marks, func(r kv.Reader, row kv.KeyValue) (step clockStep, err error) {
		k := a.keys.Read(row.Key, schema.TableRewind)
		k.Bucket()
		first := k.Uint()
		if k.End() != nil {
			return step, schema.Corrupt("rewind marker key", schema.ErrKey)
		}
		err = db.Steps(r,
			func(r kv.Reader) (err error) { step.after, err = a.timeOf(r, b.ID, first); return err },
			func(r kv.Reader) (err error) { step.before, err = a.timeOf(r, b.ID, first-1); return err })
		return step, err
	})
	return err
}

// timeOf returns the time of the block that contains entry seq.
func (a *Archiver) timeOf(r kv.Reader, id ledger.BucketID, seq uint64) (time.Time, error) {
	rows, _, err := a.LastBlock(r, id, seq).Wait()
	if err != nil {
		return time.Time{}, err
	}
	if len(rows) == 0 {
		return time.Time{}, schema.Corrupt("ledger of "+id.String(), fmt.Errorf("entry %d is missing", seq))
	}
	h, err := schema.ReadHeader(rows[0].Value)
	if err != nil {
		return time.Time{}, schema.Corrupt("ledger block", err)
	}
	return h.At(), nil
}

// readCut reads the last block to archive and sets b.cut, the range of entries that the file covers.
func (a *Archiver) readCut(r kv.Reader, b *bucket) error {
	if b.to == b.begin.Seq {
		return nil
	}
	rows, _, err := a.LastBlock(r, b.ID, b.to).Wait()
	if err != nil {
		return err
	}
	var last *ledger.Block
	if len(rows) > 0 {
		last, err = a.keys.DecodeBlock(rows[0].Key, rows[0].Value)
	}
	if err == nil && (last == nil || last.First+uint64(len(last.Entries)) != b.to+1) {
		err = fmt.Errorf("no block ends with entry %d", b.to)
	}
	if err != nil {
		return schema.Corrupt("ledger of "+b.ID.String(), err)
	}
	b.cut = &archive.Cut{
		Bucket: b.ID.Index, From: b.begin.Seq + 1, To: b.to, Before: b.begin.Point,
		After: archive.Point{Hash: last.Hash, Time: last.Time, Balances: last.Entries[len(last.Entries)-1].After},
	}
	return nil
}
