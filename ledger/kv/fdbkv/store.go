//go:build fdb

package fdbkv

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apple/foundationdb/bindings/go/src/fdb"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

const apiVersion = 730

func (o Options) withDefaults() Options {
	if o.Timeout <= 0 {
		o.Timeout = 4 * time.Second
	}
	if o.SizeLimit <= 0 {
		o.SizeLimit = kv.MaxTxBytes
	}
	if o.MaxInFlight <= 0 {
		o.MaxInFlight = 128
	}
	o.Threads = max(o.Threads, 1)
	if o.WatchPoll <= 0 {
		o.WatchPoll = 10 * time.Second
	}
	return o
}

// Store is the FoundationDB engine. It is safe for concurrent use.
type Store struct {
	db                                             fdb.Database
	opt                                            Options
	slots                                          chan struct{} // holds one element for each open transaction
	watches                                        atomic.Int64  // the number of open watches
	commits, conflicts, tooOld, unknown, throttled atomic.Uint64
	closed                                         chan struct{}
	once                                           sync.Once // makes Close idempotent

	// dbs holds one connection per client thread, starting with db. turn is the round-robin counter.
	dbs  []fdb.Database
	turn atomic.Uint64
	// admitting limits the transactions with batch priority that wait for a read version.
	admitting chan struct{}
	responses responses
	health    healthCache
	// lastTicket is when the latest granted ticket was requested.
	lastTicket atomic.Pointer[time.Time]

	// polled has each open *watch as a key.
	polled       sync.Map
	startPolling sync.Once

	// nativeObjects counts the client library objects released since the last forced garbage collection.
	nativeObjects atomic.Int64
	collecting    atomic.Bool // set while a forced garbage collection runs
}

// Open connects to a cluster. It validates the cluster file and fetches a read version, so that an unresponsive
// cluster fails here, within ctx's deadline or Options.Timeout, instead of hanging later. On failure, it spends a few
// more seconds diagnosing the cause.
func Open(ctx context.Context, opt Options) (kv.Store, error) {
	s, err := open(opt)
	if err != nil {
		return nil, err
	}
	if err := s.ping(ctx); err != nil {
		return nil, err
	}
	return s, nil
}

func open(opt Options) (*Store, error) {
	opt = opt.withDefaults()
	if opt.Threads > MaxThreads {
		return nil, fmt.Errorf("%d client threads (allowed: 1 to %d)", opt.Threads, MaxThreads)
	}
	if _, err := readClusterFile(opt.ClusterFile); err != nil {
		return nil, err
	}
	if err := fdb.APIVersion(apiVersion); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrAPIVersion, err)
	}
	dbs, err := connections(opt)
	if err != nil {
		return nil, err
	}
	return &Store{
		db: dbs[0], dbs: dbs, opt: opt, responses: responses{opened: time.Now()},
		slots: make(chan struct{}, opt.MaxInFlight), admitting: make(chan struct{}, max(1, opt.MaxInFlight/admissionDivisor)), closed: make(chan struct{}),
	}, nil
}

// Timeouts for diagnosing an unresponsive cluster.
const (
	diagnosisTime = 3 * time.Second
	dialTime      = time.Second
)

// ping checks that the cluster responds by fetching a read version, and diagnoses the cause if it does not. If ctx has
// a short deadline, a third of the time is reserved for the diagnosis.
func (s *Store) ping(ctx context.Context) error {
	versionTimeout := s.opt.Timeout
	diagnosisDeadline := time.Now().Add(versionTimeout + diagnosisTime)
	if d, ok := ctx.Deadline(); ok && d.Before(diagnosisDeadline) {
		diagnosisDeadline, versionTimeout = d, min(versionTimeout, 2*time.Until(d)/3)
	}
	pctx, cancel := context.WithTimeout(ctx, versionTimeout)
	defer cancel()
	// The first contact with a cluster fails pending requests with the retryable error cluster_version_changed.
	var err error
	for n := 0; n < len(s.dbs) && err == nil; n++ {
		err = s.readVersion(pctx)
		for kvErr := (*kv.Error)(nil); errors.As(err, &kvErr) && kvErr.Retryable() && pctx.Err() == nil; {
			err = s.readVersion(pctx)
		}
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(err, &kv.Error{Code: kv.CodeDatabaseLocked}):
		return fmt.Errorf("%w: wait for the end of the restore or switch-over that locked it; fdbcli -C %s shows the lock with status and lifts it with unlock", ErrLocked, s.opt.ClusterFile)
	case errors.Is(ctx.Err(), context.Canceled):
		return err
	}
	dctx, stop := context.WithDeadline(context.WithoutCancel(ctx), diagnosisDeadline)
	defer stop()
	return fmt.Errorf("%w (no read version within %s: %w)", s.diagnose(dctx, err).explain(), versionTimeout.Round(time.Millisecond), err)
}

// readVersion fetches a read version with the default priority.
func (s *Store) readVersion(ctx context.Context) error {
	tx, err := s.begin(kv.WithPriority(ctx, kv.PriorityDefault))
	if err != nil {
		return err
	}
	defer tx.Cancel()
	_, err = tx.ReadVersion()
	return err
}

// incompatibleClient is the client library's error code for a protocol mismatch.
const incompatibleClient = 2125

// diagnose gathers information about a cluster whose read version request failed with err.
func (s *Store) diagnose(ctx context.Context, err error) diagnosis {
	var fe fdb.Error
	d := diagnosis{file: s.opt.ClusterFile, incompatible: errors.As(err, &fe) && fe.Code == incompatibleClient}
	addresses, _ := readClusterFile(s.opt.ClusterFile)
	d.coordinators = make([]coordinator, len(addresses))
	var wg sync.WaitGroup
	for i, a := range addresses {
		wg.Go(func() {
			dctx, cancel := context.WithTimeout(ctx, dialTime)
			defer cancel()
			conn, err := (&net.Dialer{}).DialContext(dctx, "tcp", strings.TrimSuffix(a, ":tls"))
			if err == nil {
				_ = conn.Close()
			}
			d.coordinators[i] = coordinator{a, err}
		})
	}
	status := make(chan []byte, 1) // buffered, because the call cannot be canceled and may outlive ctx
	go func() { status <- s.clientStatusJSON() }()
	select {
	case d.client = <-status:
	case <-ctx.Done():
	}
	wg.Wait()
	// Ask for the cluster's status only if the client has connected. If the client's status is missing, assume that it
	// has connected if most coordinators are reachable.
	var cl clientStatus
	noClientStatus := json.Unmarshal(d.client, &cl) != nil
	if cl.State == "created" || noClientStatus && !d.incompatible && 2*d.countReachable() > len(d.coordinators) {
		d.cluster = s.clusterStatus(ctx)
	}
	return d
}

// clusterStatus returns the cluster's status document, which the cluster controller serves even if the database is
// unavailable.
func (s *Store) clusterStatus(ctx context.Context) []byte {
	status, _ := s.readSpecialKey(ctx, "\xff\xff/status/json") // nil says that the cluster has not answered
	return status
}

// ClusterID returns the random ID that the cluster got at its creation. No backup has it. A connected client knows it
// without a round trip.
func (s *Store) ClusterID(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.opt.Timeout)
	defer cancel()

	id, err := s.readSpecialKey(ctx, "\xff\xff/cluster_id")
	return string(id), err
}

// readSpecialKey reads a key that the client library computes. ctx must have a deadline.
func (s *Store) readSpecialKey(ctx context.Context, key string) ([]byte, error) {
	tr, err := s.db.CreateTransaction()
	if err != nil {
		return nil, wrap("begin", err)
	}

	// Until it has connected, the client library ignores cancellation and honors only timeouts.
	deadline, _ := ctx.Deadline()
	if err := tr.Options().SetTimeout(max(1, time.Until(deadline).Milliseconds())); err != nil {
		return nil, wrap("begin", err)
	}
	stop := context.AfterFunc(ctx, tr.Cancel)
	defer stop()

	value, err := tr.Get(fdb.Key(key)).Get()
	if err != nil {
		return nil, wrap("get", err)
	}
	return value, nil
}

// Version describes the releases of the client library and the cluster.
func (s *Store) Version() string {
	var cl clientStatus
	if json.Unmarshal(s.clientStatusJSON(), &cl) != nil || len(cl.AvailableClients) == 0 {
		return "FoundationDB"
	}
	return fmt.Sprintf("FoundationDB, client library %s, cluster of release %s", cl.AvailableClients[0].ReleaseVersion, releaseOf(cl.ProtocolVersion))
}

// Stats returns the store's counters. It is cheap enough to be scraped.
func (s *Store) Stats() Stats {
	return Stats{
		Commits: s.commits.Load(), Conflicts: s.conflicts.Load(), TooOld: s.tooOld.Load(),
		Unknown: s.unknown.Load(), Throttled: s.throttled.Load(),
		InFlight: len(s.slots), Watches: int(s.watches.Load()),
	}
}

// healthTimeout bounds a request for the cluster's status.
const healthTimeout = 30 * time.Second

// Health returns the cluster's last known health, or nil if it did not say. It never waits: a call starts the request
// whose result later calls return.
func (s *Store) Health() *Health {
	return s.health.get(func() []byte {
		ctx, cancel := context.WithTimeout(context.Background(), healthTimeout)
		defer cancel()
		go func() {
			select {
			case <-s.closed:
				cancel()
			case <-ctx.Done():
			}
		}()
		return s.clusterStatus(ctx)
	})
}

// Warnings lists what puts the cluster's data at risk, as of its last known health.
func (s *Store) Warnings() []string { return s.Health().warnings() }

// count adds an error of a transaction to the counters.
func (s *Store) count(err error, inCommit bool) {
	var e *kv.Error
	if !errors.As(err, &e) {
		return
	}
	switch {
	case e.Code == kv.CodeConflict:
		s.conflicts.Add(1)
	case e.Code == kv.CodeTooOld:
		s.tooOld.Add(1)
	case e.Code == kv.CodeThrottled, e.Code == kv.CodeProcessBehind:
		s.throttled.Add(1)
	case inCommit && e.CommitOutcome() == kv.Unknown:
		s.unknown.Add(1)
	}
}

// Begin waits for one of MaxInFlight slots, then starts a transaction with the priority of ctx.
func (s *Store) Begin(ctx context.Context) (kv.Tx, error) {
	begin := s.begin
	if kv.PriorityOf(ctx) == kv.PriorityBatch {
		begin = s.beginBatch
	}
	t, err := begin(ctx)
	if err != nil {
		return nil, err
	}
	return t, nil
}

func (s *Store) begin(ctx context.Context) (*tx, error) {
	began := time.Now()
	if ctx.Err() != nil { // check first, because the select below might pick a free slot even though ctx is done
		return nil, kv.ContextError(ctx, "begin")
	}
	select {
	case <-s.closed:
		return nil, &kv.Error{Code: kv.CodeClosed, Op: "begin"}
	case <-ctx.Done():
		err := kv.ContextError(ctx, "begin")
		err.Detail = fmt.Sprintf("all %d transaction slots are in use", cap(s.slots))
		return nil, s.responses.explain(err, began)
	case s.slots <- struct{}{}:
	}

	t := &tx{s: s, ctx: ctx, began: time.Now()}
	if kv.PriorityOf(ctx) != kv.PriorityBatch { // reusing a read version would bypass the throttling of batch priority
		t.recent, _ = kv.AcceptReadVersion(ctx)
	}
	return t, nil
}

// collectAfter is the number of released client library objects after which the store forces a garbage collection. Each
// object holds a few kilobytes of C memory until it is collected. The collector does not see that memory, so on its own
// it would run too rarely in a process with a large heap.
const collectAfter = 10_000

// collect counts n released objects and triggers a garbage collection if necessary.
func (s *Store) collect(n int64) {
	if s.nativeObjects.Add(n) < collectAfter || !s.collecting.CompareAndSwap(false, true) {
		return
	}
	s.nativeObjects.Store(0)
	go func() {
		runtime.GC()
		s.collecting.Store(false)
	}()
}

// Close rejects new transactions. The connection stays open until the process exits, as the client library requires.
func (s *Store) Close() error {
	s.once.Do(func() { close(s.closed) })
	return nil
}

// wrap converts an error from the binding to a *kv.Error. Codes that ask the client to back off become CodeThrottled.
// Unrecognized codes become CodeInternal, which implies an unknown outcome for a commit.
func wrap(op string, err error) error {
	var fe fdb.Error
	if !errors.As(err, &fe) {
		return &kv.Error{Code: kv.CodeInternal, Op: op, Cause: err}
	}
	e := &kv.Error{Code: kv.Code(fe.Code), Op: op}
	switch fe.Code {
	case 1007, 1009, 1020, 1021, 1025, 1031, 1032, 1036, 1037, 1038, 2000, 2004, 2005, 2017, 2101, 2102, 2103:
		// Package kv defines these codes under the same numbers.
	case 1039: // cluster_version_changed: the commit may have been in flight
		e.Code, e.Cause = kv.CodeCommitUnknown, fe
	case 1042, 1051, 1078, 1213, 1223, 1235: // memory limits and throttling of the proxies
		e.Code, e.Cause = kv.CodeThrottled, fe
	default:
		e.Code, e.Cause = kv.CodeInternal, fe
	}
	if e.Cause != nil { // the code was translated, so keep the original
		e.Note = fe.Error()
	}
	return e
}
