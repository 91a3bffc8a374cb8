package server

import (
	"context"
	"runtime"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/shard/admission"
)

const (
	// eventBytes is the estimated memory of one event with its balances and typical names.
	eventBytes = 1 << 10
	// maxSlotTime is how long a stream may hold one of its tenant's slots (see feed.acquireSlot). A stream that takes
	// longer loses the slot and continues without it, so that a slow subscriber does not block the tenant's other
	// streams.
	maxSlotTime = 5 * time.Millisecond
	// cacheTTL is how long a feed caches its latest page.
	cacheTTL = time.Second
)

// feeds holds one feed per tenant with open streams. A feed tails each partition once, so another tenant's commit
// wakes one goroutine rather than every stream.
type feeds struct {
	events  eventReader
	signals EventSignals
	memory  *admission.Limit // limits page memory

	mu       sync.Mutex
	byTenant map[string]*feed
}

// feed is the state shared by one tenant's event streams.
type feed struct {
	feeds     *feeds
	tenant    string
	streams   int // number of open streams; guarded by feeds.mu
	stop      context.CancelFunc
	followers sync.WaitGroup // the goroutines that run follow, one per partition
	slots     chan struct{}  // semaphore for actively sending or reading streams

	mu      sync.Mutex
	ends    [schema.Partitions]feedPosition // how far the feed has read each partition
	last    [schema.Partitions]*page        // the latest page, cached for cacheTTL
	err     error                           // why the feed ended
	changed chan struct{}                   // closed when a partition has new events, or err is set
	pages   map[event.Position]*page        // pages in use by streams that are catching up
}

// feedPosition records a feed's progress in a partition.
type feedPosition struct {
	event   event.Position // end of the last page that had events for the tenant
	scanned event.Position // how far the feed has read
}

// page is a page of a tenant's events, shared by the streams that send it.
type page struct {
	outbox.EventPage
	// after is the cursor from which the page was read.
	after event.Position
	// emptySince is the start of a range that ends at that cursor and has no events for the tenant. The page also serves
	// a stream whose cursor is in this range.
	emptySince event.Position
	ready      chan struct{} // closed once the page is loaded or err is set
	err        error
	share      *admission.Share
	readers    int // reference count: streams using the page, plus one if it is cached; guarded by feed.mu
}

func (p *page) bytes() int { return len(p.Events) * eventBytes }

// join registers a stream with the tenant's feed, starting the feed if necessary. The caller must call leave.
func (fs *feeds) join(tenant string) *feed {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	f := fs.byTenant[tenant]
	if f == nil {
		ctx, stop := context.WithCancel(context.Background())
		f = &feed{
			feeds: fs, tenant: tenant, stop: stop, slots: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/4)),
			changed: make(chan struct{}), pages: map[event.Position]*page{},
		}
		for p := range uint64(schema.Partitions) {
			f.followers.Go(func() { f.follow(ctx, p) })
		}
		if fs.byTenant == nil {
			fs.byTenant = map[string]*feed{}
		}
		fs.byTenant[tenant] = f
	}
	f.streams++
	return f
}

// leave unregisters a stream and stops the feed if it was the last one.
func (f *feed) leave() {
	f.feeds.mu.Lock()
	f.streams--
	wasLast := f.streams == 0
	if wasLast && f.feeds.byTenant[f.tenant] == f {
		delete(f.feeds.byTenant, f.tenant)
	}
	f.feeds.mu.Unlock()
	if wasLast {
		f.stop()
		f.followers.Wait()
		for p := range uint64(schema.Partitions) {
			f.cache(p, nil)
		}
	}
}

// follow tails a partition until ctx is done or a read fails. A failure ends all streams, so that subscribers can
// retry on another node.
func (f *feed) follow(ctx context.Context, partition uint64) {
	signal := f.feeds.signals.Wait(partition) // before reading, so that no wakeup is lost
	end, err := f.feeds.events.EndOfEvents(ctx, partition)
	if err == nil {
		f.setStart(partition, end)
	}
	for err == nil {
		p := &page{after: end, ready: closedChan}
		if p.EventPage, err = f.feeds.events.ReadEvents(ctx, end, f.filter(), maxStreamBlocks); err != nil {
			break
		}
		f.advance(partition, p)
		if end = p.Next; p.More {
			continue
		}
		cacheExpiry := time.After(cacheTTL)
		for waiting := true; waiting; {
			select {
			case <-ctx.Done():
				return
			case <-cacheExpiry:
				f.cache(partition, nil)
			case <-signal:
				signal, waiting = f.feeds.signals.Wait(partition), false
			}
		}
	}
	f.fail(err)
}

// fail ends the feed's streams with err. The next stream starts a new feed.
func (f *feed) fail(err error) {
	f.feeds.mu.Lock()
	if f.feeds.byTenant[f.tenant] == f {
		delete(f.feeds.byTenant, f.tenant)
	}
	f.feeds.mu.Unlock()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.err = err
	f.notify()
}

// setStart records where the partition ended when the feed started. Streams behind that position read from the store.
func (f *feed) setStart(partition uint64, end event.Position) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ends[partition] = feedPosition{event: end, scanned: end}
	f.notify()
}

// advance records a page that follow has read, and wakes the streams if it has events.
func (f *feed) advance(partition uint64, p *page) {
	if len(p.Events) > 0 {
		f.cache(partition, p)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ends[partition].scanned = p.Next
	if len(p.Events) > 0 {
		f.ends[partition].event = p.Next
		f.notify()
	}
}

// notify wakes the streams. The caller must hold mu.
func (f *feed) notify() {
	close(f.changed)
	f.changed = make(chan struct{})
}

// cache replaces the partition's cached page with p, or drops it if p is nil. If memory is exhausted, it caches nothing,
// and the streams read from the store.
func (f *feed) cache(partition uint64, p *page) {
	if p != nil && f.reserveMemory(p) != nil {
		p = nil
	}
	f.mu.Lock()
	previous := f.last[partition]
	if f.last[partition] = p; p != nil {
		p.readers, p.emptySince = 1, f.ends[partition].event
	}
	f.mu.Unlock()
	if previous != nil {
		f.release(previous)
	}
}

// progress returns the feed's progress in each partition and a channel that is closed when there are new events.
func (f *feed) progress() (ends [schema.Partitions]feedPosition, changed <-chan struct{}, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.ends, f.changed, f.err
}

// read returns the page after a position. The caller must release it.
func (f *feed) read(ctx context.Context, after event.Position) (*page, error) {
	f.mu.Lock()
	p := f.last[after.Partition]
	if p == nil || after.Before(p.emptySince) || p.after.Before(after) {
		p = f.pages[after]
	}
	mustLoad := p == nil
	if mustLoad {
		p = &page{after: after, ready: make(chan struct{})}
		f.pages[after] = p
	}
	p.readers++
	f.mu.Unlock()
	if mustLoad {
		p.err = f.fill(context.WithoutCancel(ctx), p) // not cancellable, because other streams may wait for this page
		close(p.ready)
	}
	<-p.ready
	if p.err != nil {
		f.release(p)
		return nil, p.err
	}
	return p, nil
}

// fill loads a page for streams that are catching up.
func (f *feed) fill(ctx context.Context, p *page) error {
	release, err := f.acquireSlot(ctx)
	if err != nil {
		return err
	}
	defer release()
	if p.EventPage, err = f.feeds.events.ReadEvents(ctx, p.after, f.filter(), maxStreamBlocks); err != nil {
		return err
	}
	if r := f.reserveMemory(p); r != nil {
		p.Events = nil
		return r
	}
	return nil
}

// reserveMemory accounts for a page's memory.
func (f *feed) reserveMemory(p *page) *ledger.Rejection {
	if len(p.Events) == 0 {
		return nil
	}
	share, r := f.feeds.memory.Acquire(f.tenant, p.bytes())
	if r == nil {
		p.share = share
	}
	return r
}

// release drops a reference to p and frees the page's memory if no references remain.
func (f *feed) release(p *page) {
	f.mu.Lock()
	p.readers--
	wasLast := p.readers == 0
	if wasLast && f.pages[p.after] == p {
		delete(f.pages, p.after)
	}
	f.mu.Unlock()
	if wasLast && p.share != nil {
		f.feeds.memory.Release(p.share, p.bytes())
	}
}

// acquireSlot acquires one of the tenant's slots, which limit its CPU use. The slot is released by calling release, or
// after maxSlotTime.
func (f *feed) acquireSlot(ctx context.Context) (release func(), err error) {
	select {
	case f.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	free := sync.OnceFunc(func() { <-f.slots })
	timer := time.AfterFunc(maxSlotTime, free)
	return func() { timer.Stop(); free() }, nil
}

func (f *feed) filter() *event.Filter {
	return &event.Filter{Tenant: f.tenant, Internal: true, Types: append([]string{"coffer.*"}, event.MilestoneTypes()...)}
}
