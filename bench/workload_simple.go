package bench

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
)

// hot reserves on one budget with one bucket, so all orders contend. On the raw target each call carries Batch
// commands, like a full group commit.
type hot struct{ baseWorkload }

func newHot(cfg Config, round int) (workload, error) {
	return &hot{newBaseWorkload(cfg, round, 1, ledger.Policy{})}, nil
}

func (h *hot) task(i uint64) task {
	if h.cfg.Target == "raw" {
		return h.batchReserve(i)
	}
	t := h.singleReserve(i)
	if h.cfg.Customers {
		t[0].commands[0].Attributes = []ledger.Attribute{{Name: ledger.CustomerAttribute, Value: "c-" + strconv.FormatUint(i, 10)}}
	}
	return t
}

// singleReserve returns a task with one reserve.
func (p *baseWorkload) singleReserve(i uint64) task {
	return task{{op: "reserve", commands: []ledger.Command{p.reserve(p.specs[0].id, p.names.order(i), amount(p.rand(i)), holdTTL)}}}
}

// batchReserve returns a task with Batch reserves in one call.
func (p *baseWorkload) batchReserve(i uint64) task {
	r := p.rand(i)
	cmds := make([]ledger.Command, p.cfg.Batch)
	for k := range cmds {
		cmds[k] = p.reserve(p.specs[0].id, p.names.order(i*uint64(p.cfg.Batch)+uint64(k)), amount(r), holdTTL)
	}
	return task{{op: bulkStep, commands: cmds}}
}

// spread reserves and commits each order on one budget with 16 buckets.
type spread struct{ baseWorkload }

func newSpread(cfg Config, round int) (workload, error) {
	return &spread{newBaseWorkload(cfg, round, 16, ledger.Policy{})}, nil
}

func (s *spread) task(i uint64) task {
	if s.cfg.Target == "raw" {
		return s.batchReserve(i)
	}
	return s.reserveAndCommit(s.reserve(s.specs[0].id, s.names.order(i), amount(s.rand(i)), holdTTL))
}

// batch sends many reserves per call over 16 buckets. PostgreSQL gets them as single calls unless Pipeline is set.
type batch struct{ baseWorkload }

func newBatch(cfg Config, round int) (workload, error) {
	return &batch{newBaseWorkload(cfg, round, 16, ledger.Policy{})}, nil
}

func (b *batch) task(i uint64) task {
	if b.cfg.Target == "postgres" && !b.cfg.Pipeline {
		return b.singleReserve(i)
	}
	return b.batchReserve(i)
}

// zipf reserves on many budgets, a few of which are popular.
type zipf struct{ baseWorkload }

func newZipf(cfg Config, round int) (workload, error) {
	z := &zipf{newBaseWorkload(cfg, round, 1, ledger.Policy{})}
	template := z.specs[0]
	z.specs = nil
	for i := range cfg.Budgets {
		s := template
		s.id, s.funded = z.names.budget(fmt.Sprintf("z%05d", i)), ampleFunds/1024
		z.specs = append(z.specs, s)
	}
	return z, nil
}

func (z *zipf) task(i uint64) task {
	r := z.rand(i)
	dist := rand.NewZipf(r, z.cfg.Exponent, 1, uint64(len(z.specs)-1))
	if z.cfg.Target == "raw" {
		return z.batchReserve(i)
	}
	b := z.specs[dist.Uint64()].id
	return task{{op: "reserve", commands: []ledger.Command{z.reserve(b, z.names.order(i), amount(r), holdTTL)}}}
}

// grown is the spread workload on a store that already holds Preload reservations.
type grown struct {
	spread
	round int
}

func newGrown(cfg Config, round int) (workload, error) {
	return &grown{spread{newBaseWorkload(cfg, round, 16, ledger.Policy{})}, round}, nil
}

// preload stores the reservations in the first round, or in every round if the target starts each round empty.
func (g *grown) preload(ctx context.Context, t Target, progress func(done, total int)) error {
	if _, resets := t.(resetter); g.round > 0 && !resets {
		return nil
	}
	return fill(ctx, t, g.cfg.Preload, func(i int) ledger.Command {
		return g.reserve(g.specs[0].id, g.names.order(uint64(i)+1<<32), 100, holdTTL)
	}, progress)
}

// Batch size and concurrency of a preload.
const (
	fillBatch   = 500
	fillCallers = 16
)

// fill stores n reservations as fast as the target accepts them.
func fill(ctx context.Context, t Target, n int, command func(i int) ledger.Command, progress func(done, total int)) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(fillCallers)
	for offset := 0; offset < n && ctx.Err() == nil; offset += fillBatch {
		progress(offset, n)
		g.Go(func() error {
			cmds := make([]ledger.Command, min(fillBatch, n-offset))
			for i := range cmds {
				cmds[i] = command(offset + i)
			}
			for i, r := range doWithRetries(ctx, t, cmds) {
				if r.Code != "" {
					return fmt.Errorf("preload %s: %w", cmds[i].Key, r.err())
				}
			}
			return nil
		})
	}
	err := g.Wait()
	progress(n, n)
	return err
}

// maxPreloadAttempts bounds the attempts per preload command.
const maxPreloadAttempts = 10

// doWithRetries sends commands and retries those that failed temporarily or have an unknown outcome.
func doWithRetries(ctx context.Context, t Target, cmds []ledger.Command) []Reply {
	replies := t.Do(ctx, cmds)
	for range maxPreloadAttempts - 1 {
		var indexes []int
		var retry []ledger.Command
		for i := range replies {
			if replies[i].retryable() {
				indexes, retry = append(indexes, i), append(retry, cmds[i])
			}
		}
		if len(indexes) == 0 || ctx.Err() != nil {
			break
		}
		for i, r := range t.Do(ctx, retry) {
			replies[indexes[i]] = r
		}
	}
	return replies
}
