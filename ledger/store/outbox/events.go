package outbox

import (
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// MaxEventBlocks is the maximum number of blocks read for one page of events.
	MaxEventBlocks = 64
	// BlockReadAhead is the number of blocks that ReadEvents reads concurrently; it reads more if the blocks are
	// small. After each such group of blocks, the page ends if it has at least TargetPageEvents events.
	BlockReadAhead   = 8
	TargetPageEvents = 1024
	// maxIncarnations limits the incarnations that one read traverses.
	maxIncarnations = 16
	// maxCurrencies is the capacity of the currency cache.
	maxCurrencies = 1 << 14
)

// Outbox reads events and tracks each sink's delivery progress.
type Outbox struct {
	db    *db.DB
	keys  *schema.Keys
	cases *cases.Cases
	// source is the Source field of all events.
	source     string
	currencies currencyCache
	indexer    Indexer
	followers  []func(partition uint64) schema.Key // see KeepFor

	// reads and advances gather the calls of WithSharing.
	reads, advances gatherer
}

// New returns the outbox of a store. Events carry the given source, or event.DefaultSource if it is empty.
func New(d *db.DB, c *cases.Cases, source string) *Outbox {
	if source == event.DefaultSource {
		source = ""
	}

	s := &Outbox{db: d, keys: &d.Keys, cases: c, source: source}
	s.reads.readerOf = func(tx kv.Tx) kv.Reader { return s.shareTrimPoints(tx.Snapshot()) }
	return s
}

// Now returns the ledger's current time.
func (s *Outbox) Now() time.Time { return s.db.Now() }

// EventPage is a page of a partition's events, in commit order.
type EventPage struct {
	// Events holds the events that match the filter.
	Events []*event.Event
	// Next is the cursor after all events that were scanned, including events that the filter excluded. If there was
	// nothing to scan, Next is the starting cursor or, for a read from the start, the position up to which events have
	// been trimmed.
	Next event.Position
	// More reports whether events after Next are already available.
	More bool
}

// ReadEvents returns the events that follow a cursor in the cursor's partition, reading at most maxBlocks blocks. A
// cursor is an event's position, a page's Next, or the result of StartOfEvents or EndOfEvents. Events of an older
// incarnation precede those of a newer one.
//
// It returns EVENTS_TRIMMED if events after the cursor have been trimmed, and BAD_CURSOR if this store cannot have
// issued the cursor, as when a backup was restored without raising the incarnation.
func (s *Outbox) ReadEvents(ctx context.Context, after event.Position, f *event.Filter, maxBlocks int) (EventPage, error) {
	var page EventPage
	maxBlocks = min(max(maxBlocks, 1), MaxEventBlocks)
	if after.Partition >= schema.Partitions {
		return page, badCursor(after, fmt.Sprintf("names an unknown partition (allowed: 0 to %d)", schema.Partitions-1))
	}

	err := s.reads.run(ctx, s.db, func(in share) error {
		incarnation, from, err := s.checkCursor(in.tx, in.reader, after)
		if err != nil {
			return err
		}
		page = EventPage{Next: from}
		pointers, err := s.pointersThrough(in.bundles, in.reader, &page, incarnation, maxBlocks)
		if err != nil {
			return err
		}
		return s.appendEvents(in.reader, pointers, after, f, &page)
	})
	if err != nil {
		return page, db.Rejection(err)
	}

	err = s.revealReasons(ctx, page.Events)
	if err == nil && f.Attributes {
		err = s.AddAttributes(ctx, page.Events)
	}
	return page, err
}

func badCursor(p event.Position, msg string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.BadCursor, Field: "cursor", Value: p.String(), Message: msg}
}

// checkCursor rejects a cursor that this store cannot have issued or that is before the trim point (the position up to
// which events have been deleted). It returns the store's incarnation and the position to read from. That position is
// p, or the trim point if p is the result of StartOfEvents.
func (s *Outbox) checkCursor(tx kv.Tx, r kv.Reader, p event.Position) (incarnation uint64, from event.Position, err error) {
	trimPointRead := r.Get(s.keys.Trimmed(p.Partition))
	if incarnation, err = s.db.Incarnation(r); err != nil {
		return 0, p, err
	}
	if p.Incarnation > incarnation {
		return 0, p, badCursor(p, fmt.Sprintf("is from incarnation %d; the store has %d", p.Incarnation, incarnation))
	}
	if p.Incarnation == incarnation {
		v, err := tx.ReadVersion()
		if err != nil {
			return 0, p, err
		}
		if kv.Stamp(p.Stamp).Version() > v {
			return 0, p, badCursor(p, "is ahead of the newest event; was an older copy restored without raising the incarnation?")
		}
	}
	trimPoint, err := s.keys.AwaitPosition(trimPointRead, p.Partition)
	if err != nil {
		return 0, p, err
	}
	if p.Incarnation > 0 && EndOfBlock(p).Before(trimPoint) {
		return 0, p, &ledger.Rejection{
			Code: ledger.EventsTrimmed, Field: "cursor", Value: p.String(), Limit: "after " + trimPoint.String(),
			Message: "is before the oldest retained event",
		}
	}
	if p.Incarnation == 0 && !trimPoint.IsZero() {
		return incarnation, trimPoint, nil
	}
	return incarnation, p, nil
}

// EndOfBlock returns p with its index set to the end of the block. As a cursor, it points after the block's last
// event.
func EndOfBlock(p event.Position) event.Position {
	p.Index = schema.WholeBlock
	return p
}

// appendEvents reads the blocks that may match f, in batches, and appends their events to page. It stops early once
// the page has TargetPageEvents events.
func (s *Outbox) appendEvents(r kv.Reader, pointers []pointer, after event.Position, f *event.Filter, page *EventPage) error {
	for blocksSeen, entries := 0, 0; len(pointers) > 0; {
		n := min(len(pointers), max(BlockReadAhead, (TargetPageEvents-len(page.Events))*blocksSeen/max(1, entries)))
		blocksSeen += n
		blockReads := s.readBlocks(r, pointers[:n], f.WantsBucket)
		for i, read := range blockReads {
			if read != nil {
				s.prefetchCurrency(r, pointers[i].bucket.Budget)
			}
		}
		for i, v := range blockReads {
			if v == nil && !pointers[i].hasMilestonesFor(f) {
				continue
			}
			events, err := s.eventsOf(r, &pointers[i], v)
			if err != nil {
				return err
			}
			entries += len(events)
			for _, e := range events {
				if e.At.Stamp == after.Stamp && e.At.Incarnation == after.Incarnation && e.At.Index <= after.Index {
					continue // the cursor is within this block and already past this event
				}
				if f.Wants(e) {
					page.Events = append(page.Events, e)
				}
			}
		}
		last := pointers[n-1].at
		if pointers = pointers[n:]; len(pointers) > 0 && len(page.Events) >= TargetPageEvents {
			page.Next, page.More = EndOfBlock(last), true
			return nil
		}
	}
	return nil
}

// eventsOf converts a block's entries to events.
func (s *Outbox) eventsOf(r kv.Reader, p *pointer, blockRead kv.Value) ([]*event.Event, error) {
	if p.hasMilestones() {
		return s.milestonesOf(p)
	}
	b, err := s.awaitBlock(p, blockRead)
	if err != nil {
		return nil, err
	}
	currency, err := s.currencyOf(r, p.bucket.Budget)
	if err != nil {
		return nil, err
	}
	events := make([]event.Event, len(b.Entries))
	out := make([]*event.Event, len(b.Entries))
	for i := range b.Entries {
		events[i] = event.Event{Source: s.source, At: p.at, Bucket: p.bucket, Currency: currency, Time: b.Time, Writer: b.Writer, Entry: b.Entries[i]}
		events[i].At.Index = uint32(i)
		out[i] = &events[i]
	}
	return out, nil
}

// currencyCache caches budget currencies, which are immutable.
type currencyCache struct {
	mu       sync.Mutex
	byBudget capped.Map[ledger.BudgetID, string]
}

func (c *currencyCache) get(id ledger.BudgetID) (string, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	currency, ok := c.byBudget[id]
	return currency, ok
}

// prefetchCurrency starts the read that currencyOf will need, if any.
func (s *Outbox) prefetchCurrency(r kv.Reader, id ledger.BudgetID) {
	if _, ok := s.currencies.get(id); !ok {
		db.Prefetch(r, s.keys.Budget(id))
	}
}

func (s *Outbox) currencyOf(r kv.Reader, id ledger.BudgetID) (string, error) {
	if c, ok := s.currencies.get(id); ok {
		return c, nil
	}
	raw, ok, err := r.Get(s.keys.Budget(id)).Wait()
	if err != nil {
		return "", err
	}
	if !ok {
		return "", schema.Corrupt("budget "+id.String(), fmt.Errorf("blocks exist but the budget row is missing"))
	}
	b, err := schema.DecodeBudget(id, raw)
	if err != nil {
		return "", schema.Corrupt("budget "+id.String(), err)
	}
	s.currencies.mu.Lock()
	defer s.currencies.mu.Unlock()
	s.currencies.byBudget.Put(id, b.Currency, maxCurrencies)
	return b.Currency, nil
}

// StartOfEvents returns the cursor before the oldest retained event of a partition.
func StartOfEvents(partition uint64) event.Position { return event.Position{Partition: partition} }

// EndOfEvents returns the cursor after the newest event of a partition.
func (s *Outbox) EndOfEvents(ctx context.Context, partition uint64) (end event.Position, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		end, err = s.partitionEnd(r, partition)
		return err
	})
	return end, err
}

// partitionEnd returns the end of a partition in the current incarnation.
func (s *Outbox) partitionEnd(r kv.Reader, partition uint64) (event.Position, error) {
	trimPointRead := r.Get(s.keys.Trimmed(partition))
	inc, err := s.db.Incarnation(r)
	if err != nil {
		return event.Position{}, err
	}

	start := event.Position{Incarnation: inc, Partition: partition}
	last, ok, err := s.lastPointer(r, start, math.MaxUint64)
	if err != nil || ok {
		return EndOfBlock(last), err
	}

	trimPoint, err := s.keys.AwaitPosition(trimPointRead, partition)
	if trimPoint.Incarnation == inc {
		return trimPoint, err
	}
	return start, err
}
