package sagas

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/sagas"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// Executor runs commands. *shard.Executor implements it.
type Executor interface {
	DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply
}

// Store persists sagas. *due.Store implements it.
type Store interface {
	// ChangeSaga applies a change and advances the saga. It returns the calls that the caller must now make.
	ChangeSaga(ctx context.Context, k saga.Key, change sagas.Change) (*saga.Saga, []saga.Call, error)
	// WakeSaga advances a saga that DueSagas returned. It returns the calls that the caller must now make.
	WakeSaga(ctx context.Context, d sagas.DueSaga) ([]saga.Call, error)
	DueSagas(ctx context.Context, tenant string, n int) ([]sagas.DueSaga, error)
	// StepEffect returns an attempt of a reservation and the saga that created it, if any.
	StepEffect(ctx context.Context, k ledger.OrderKey, attempt uint32) (saga.Effect, error)
}

// Participants calls the HTTP services that take part in sagas. node/internal/outbound/participants implements it.
type Participants interface {
	// CheckSigner returns an error if s cannot sign calls.
	CheckSigner(s saga.Signer) error
	// Post sends a step's message and returns the reply.
	Post(ctx context.Context, c *saga.Call) saga.Reply
}

// maxRunning limits the sagas with calls in flight on this node. A tenant may use half of the slots that other
// tenants are not using. Excess sagas stay due in the store.
const maxRunning = 4096

// maxCalls limits concurrent HTTP calls, each of which needs a connection. It is divided among tenants in the same
// way as maxRunning.
const maxCalls = 1024

// maxConcurrentWakes limits the due sagas that are resumed concurrently.
const maxConcurrentWakes = 16

// Runner runs sagas. It is safe for concurrent use. The owner must call Run, which handles shutdown.
type Runner struct {
	store  Store
	exec   Executor
	remote Participants
	log    zerolog.Logger
	slots  *admission.Limit // sagas with calls in flight
	calls  *admission.Limit // concurrent HTTP calls

	ctx     context.Context // parent of all calls; canceled when Run returns
	stop    context.CancelFunc
	mu      sync.Mutex // ensures that running.Go is not called after running.Wait has begun
	running sync.WaitGroup
	sent    map[Message]uint64 // number of messages sent; guarded by mu
}

// Message is a counter key: a kind of message and its outcome.
type Message struct {
	saga.Message
	saga.Answer
}

// Messages returns the number of messages sent since the process started, by kind and outcome.
func (r *Runner) Messages() map[Message]uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.sent)
}

// New returns a Runner.
func New(store Store, exec Executor, remote Participants, log zerolog.Logger) *Runner {
	r := &Runner{
		store: store, exec: exec, remote: remote, log: log, sent: map[Message]uint64{},
		slots: admission.New(admission.Config{Name: "running", Things: "sagas", Slots: maxRunning, Retry: time.Second}),
		calls: admission.New(admission.Config{Name: "open", Things: "calls to services", Slots: maxCalls, Retry: 100 * time.Millisecond}),
	}
	r.ctx, r.stop = context.WithCancel(context.Background())
	return r
}

// Run blocks until ctx is done, then cancels in-flight calls and waits for them. Their steps are retried with the
// same key by another node or after a restart.
func (r *Runner) Run(ctx context.Context) error {
	<-ctx.Done()
	r.mu.Lock()
	r.stop()
	r.mu.Unlock()
	r.running.Wait()
	return nil
}

// Start starts a saga and reports whether it already existed.
func (r *Runner) Start(ctx context.Context, req saga.Request) (s *saga.Saga, replayed bool, err error) {
	if err := r.remote.CheckSigner(req.Signer); err != nil && req.Signer != (saga.Signer{}) {
		return nil, false, &ledger.Rejection{Code: ledger.InvalidArgument, Field: "signing_key", Value: "given", Message: "cannot sign: " + err.Error()}
	}
	s, err = r.change(ctx, req.Key, func(now time.Time, cur *saga.Saga) (next *saga.Saga, rej *ledger.Rejection) {
		next, replayed, rej = saga.Start(now, cur, req)
		return next, rej
	})
	return s, replayed, err
}

// Change applies an operator's action to a saga and resumes it.
func (r *Runner) Change(ctx context.Context, k saga.Key, change func(now time.Time, s *saga.Saga) *ledger.Rejection) (*saga.Saga, error) {
	return r.change(ctx, k, sagas.Drive(k, change))
}

func (r *Runner) change(ctx context.Context, k saga.Key, change sagas.Change) (*saga.Saga, error) {
	if r.ctx.Err() != nil {
		return nil, &ledger.Rejection{Code: ledger.Draining, Message: "this node is shutting down", RetryAfter: time.Second}
	}
	share, overloaded := r.slots.Acquire(k.Tenant, 1)
	if overloaded != nil {
		return nil, overloaded
	}
	s, calls, err := r.store.ChangeSaga(ctx, k, change)
	if err != nil {
		r.slots.Release(share, 1)
		return nil, err
	}
	r.launch(k, share, calls)
	return s, nil
}

// Due resumes up to n due sagas of a tenant and returns their number. A failing saga does not block the others. Sagas
// beyond this node's capacity stay due.
func (r *Runner) Due(ctx context.Context, tenant string, n int) (int, error) {
	due, err := r.store.DueSagas(ctx, tenant, n)
	if err != nil {
		return 0, err
	}
	var g errgroup.Group
	g.SetLimit(maxConcurrentWakes)
	for i, d := range due {
		share, overloaded := r.slots.Acquire(tenant, 1)
		if overloaded != nil {
			return i, g.Wait()
		}
		g.Go(func() error {
			calls, err := r.store.WakeSaga(ctx, d)
			r.launch(d.Key, share, calls)
			return err
		})
	}
	return len(due), g.Wait()
}

// launch runs calls and their follow-up calls in a goroutine, and then releases the slot.
func (r *Runner) launch(k saga.Key, share *admission.Share, calls []saga.Call) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(calls) == 0 || r.ctx.Err() != nil {
		r.slots.Release(share, 1)
		return
	}
	r.running.Go(func() {
		defer r.slots.Release(share, 1)
		r.run(r.ctx, k, calls)
	})
}

// run makes calls and stores their replies until the saga requests no more calls.
func (r *Runner) run(ctx context.Context, k saga.Key, calls []saga.Call) {
	replies := make(chan saga.Reply)
	for inFlight := 0; ; {
		for _, c := range calls {
			inFlight++
			go func() { replies <- r.call(ctx, &c) }()
		}
		if calls = nil; inFlight == 0 {
			return
		}
		reply := <-replies
		if inFlight--; ctx.Err() != nil {
			continue
		}
		r.mu.Lock()
		r.sent[Message{reply.Message, reply.Answer}]++
		r.mu.Unlock()
		var err error
		_, calls, err = r.store.ChangeSaga(ctx, k, sagas.Drive(k, func(now time.Time, s *saga.Saga) *ledger.Rejection {
			s.ApplyReply(now, reply)
			return nil
		}))
		if err != nil && ctx.Err() == nil { // the step is retried after its timeout
			r.log.Warn().Err(err).Str("tenant", k.Tenant).Str("saga", k.ID).Str("step", reply.Step).Msg("could not store the reply to a saga step")
		}
	}
}
