package assign

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Follower is a scanner that honors [db.WithPartitions].
type Follower struct {
	// Name is stored in plans.
	Name string
	// Run returns when ctx is done or it is fenced, or at once if the follower is disabled.
	Run func(ctx context.Context) error
	// LeaderOnly keeps the follower undivided while this node leads.
	LeaderOnly bool
}

// Config describes a node and its cluster.
type Config struct {
	Node string
	// Interval is the time between checks for a new plan.
	Interval time.Duration
	// Followers lists the followers, the most costly first.
	Followers []Follower
	// LeaderTerm returns the term in which this node leads, or 0.
	LeaderTerm func() uint64
	// Nodes returns the nodes that can take work, in a stable order. There is at least one.
	Nodes func() []string
}

// Runner runs one node's part of the followers and, on the leader, makes the plan.
type Runner struct {
	cfg    Config
	store  *store.Store
	log    zerolog.Logger
	wakeup chan struct{}

	mu    sync.Mutex
	owned map[string]int // number of partitions, by follower
}

// duty determines what a node runs. With the zero value, it runs nothing.
type duty struct {
	term    uint64
	leading bool
	row     string // the stored plan
}

// New returns a Runner.
func New(cfg Config, st *store.Store, log zerolog.Logger) *Runner {
	return &Runner{cfg: cfg, store: st, log: log, wakeup: make(chan struct{}, 1), owned: map[string]int{}}
}

// Wake makes Run check for a new plan at once.
func (r *Runner) Wake() {
	select {
	case r.wakeup <- struct{}{}:
	default:
	}
}

// Partitions returns the number of partitions on which this node runs a follower.
func (r *Runner) Partitions(follower string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.owned[follower]
}

func (r *Runner) setPartitions(follower string, n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.owned[follower] = n
}

// Run restarts the followers whenever the plan changes, and returns nil when ctx is done.
func (r *Runner) Run(ctx context.Context) error {
	var current duty
	for ctx.Err() == nil {
		running, stop := context.WithCancel(ctx)
		g, running := errgroup.WithContext(running)
		r.start(running, g, current)

		current = r.awaitChange(running, current)
		stop()

		err := g.Wait()
		if err != nil && !db.Fenced(err) {
			return err
		}
	}
	return nil
}

// start runs the followers of a duty in g.
func (r *Runner) start(ctx context.Context, g *errgroup.Group, d duty) {
	p := decode(d.row)
	grant := kv.KeyValue{Key: r.key(), Value: []byte(d.row)}

	for _, f := range r.cfg.Followers {
		// The leader runs a follower even without partitions, because its metrics describe the cluster.
		own, divided := p.partitions(f.Name, r.cfg.Node)
		if len(own) == 0 && !d.leading {
			continue
		}

		g.Go(func() error {
			fenced := db.WithTerm(ctx, d.term)
			if divided {
				fenced = db.WithPartitions(fenced, own, grant)
			}
			return r.follow(fenced, f)
		})
	}
}

func (r *Runner) follow(ctx context.Context, f Follower) error {
	r.setPartitions(f.Name, len(db.Owned(ctx)))
	defer r.setPartitions(f.Name, 0)

	if err := f.Run(ctx); err != nil {
		return fmt.Errorf("%s follower: %w", f.Name, err)
	}
	return nil
}

// awaitChange returns the node's next duty, or none once ctx is done.
func (r *Runner) awaitChange(ctx context.Context, current duty) duty {
	for {
		select {
		case <-ctx.Done():
			return duty{}
		case <-r.wakeup:
		case <-time.After(r.cfg.Interval):
		}

		next, err := r.nextDuty(ctx, current)
		switch {
		case err != nil: // no warning: the heartbeat loop logs one
			r.log.Debug().Err(err).Msg("the assignment of partitions could not be checked")
		case next != current:
			return next
		}
	}
}

func (r *Runner) nextDuty(ctx context.Context, current duty) (duty, error) {
	term := r.cfg.LeaderTerm()
	if term == 0 {
		return r.readPlan(ctx)
	}
	return r.writePlan(ctx, term, current)
}

func (r *Runner) key() []byte { return r.store.DB().Keys.Meta(metaPlan) }

// readPlan returns the duty of a node that does not lead.
func (r *Runner) readPlan(ctx context.Context) (d duty, err error) {
	database := r.store.DB()
	err = database.Read(ctx, func(tx kv.Reader) error {
		planRow := tx.Get(r.key())
		leader, err := db.AwaitLeader(tx.Get(database.Keys.Leader()))
		if err != nil {
			return err
		}

		row, _, err := planRow.Wait()
		d = duty{term: leader.Term, row: string(row)}
		return err
	})
	if err != nil || decode(d.row).Term != d.term {
		return duty{}, err
	}
	return d, nil
}

// writePlan returns the duty of the leader, and stores the plan unless that is running. Should the row differ from it, the
// leader's own followers are fenced, and the next call stores it again.
func (r *Runner) writePlan(ctx context.Context, term uint64, current duty) (duty, error) {
	nodes := r.cfg.Nodes()
	var relays [schema.Partitions]string
	if len(nodes) > 1 {
		view, err := r.store.Outbox.RelayView(ctx)
		if err != nil {
			return duty{}, err
		}
		for partition, lease := range view.Leases {
			if lease.Token != "" {
				relays[partition] = lease.Node
			}
		}
	}

	row, err := json.Marshal(divide(term, nodes, &relays, r.cfg.Followers))
	next := duty{term: term, leading: true, row: string(row)}
	if err != nil || next == current {
		return next, err
	}

	return next, r.store.DB().Transact(db.WithTerm(ctx, term), func(tx kv.Tx, _ kv.Attempt) error {
		tx.Set(r.key(), row)
		return nil
	})
}

// decode returns a plan that divides nothing if the row is absent or unreadable.
func decode(row string) (p plan) {
	if err := json.Unmarshal([]byte(row), &p); err != nil {
		return plan{}
	}
	return p
}
