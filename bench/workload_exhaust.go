package bench

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Order amounts of the exhaust workload, in minor units. Demand exceeds the balance, and the last orders use the
// smallest amount, so the final balance is too small for any order.
const (
	exhaustMin       = 5
	exhaustMax       = 45
	exhaustDemand    = 2 // approximate ratio of demand to balance
	minAmountDivisor = 4 // the last 1/minAmountDivisor of the orders use the smallest amount
	// holdsPerBucket is the number of preloaded holds that use up the first 99% of a bucket.
	holdsPerBucket = 200
)

// exhaust spends the last 1% of two budgets, one EXACT and one STRICT, alternating between them. The PostgreSQL
// target supports only the STRICT budget.
type exhaust struct {
	baseWorkload
	left int64 // balance of each budget when the load starts, in minor units
}

func newExhaust(cfg Config, round int) (workload, error) {
	e := &exhaust{baseWorkload: newBaseWorkload(cfg, round, 16, ledger.Policy{})}
	kinds := []ledger.Exhaustion{ledger.Exact, ledger.Strict}
	if cfg.Target == "postgres" {
		kinds = kinds[1:]
	}
	e.left = int64(cfg.Orders) / int64(len(kinds)) * (exhaustMin + exhaustMax) / 2 / exhaustDemand
	buckets := e.specs[0].buckets
	e.specs = nil
	for _, k := range kinds {
		e.specs = append(e.specs, budgetSpec{
			id: e.names.budget("exhaust-" + k.String()), buckets: buckets, funded: e.left * 100, policy: ledger.Policy{Exhaustion: k},
		})
	}
	return e, nil
}

func (e *exhaust) tasks() uint64 { return uint64(e.cfg.Orders) }

func (e *exhaust) expect(code ledger.Code) bool { return code == ledger.InsufficientBudget }

func (e *exhaust) task(i uint64) task {
	minor := int64(exhaustMin)
	if i < e.tasks()-e.tasks()/minAmountDivisor {
		minor += e.rand(i).Int64N(exhaustMax - exhaustMin + 1)
	}
	b := e.specs[i%uint64(len(e.specs))].id
	return task{{op: "reserve", commands: []ledger.Command{e.reserve(b, e.names.order(i), minor, holdTTL)}}}
}

// preload spends the first 99% in small holds. It continues past rejections, because a STRICT budget rejects holds
// while other buckets still have money.
func (e *exhaust) preload(ctx context.Context, t Target, progress func(done, total int)) error {
	for n, s := range e.specs {
		progress(n, len(e.specs))
		toSpend, holdAmount := s.funded-e.left, max(1, (s.funded-e.left)/int64(holdsPerBucket*s.buckets))
		for next := uint64(n+1) << 32; toSpend > 0; {
			var cmds []ledger.Command
			for rest := toSpend; rest > 0 && len(cmds) < fillBatch; next++ {
				r := e.reserve(s.id, e.names.order(next), min(holdAmount, rest), holdTTL)
				rest -= r.Amount
				cmds = append(cmds, r)
			}
			for i, reply := range doWithRetries(ctx, t, cmds) {
				switch reply.Code {
				case "":
					toSpend -= cmds[i].Amount
				case ledger.InsufficientBudget:
				default:
					return fmt.Errorf("preload %s: %w", s.id, reply.err())
				}
			}
		}
	}
	return ctx.Err()
}

// check compares the responses with the stored balances.
func (e *exhaust) check(ctx context.Context, t Target, tally *tally) ([]Check, error) {
	var out []Check
	for _, s := range e.specs {
		b, err := t.Balances(ctx, s.id)
		if err != nil {
			return nil, fmt.Errorf("balances of %s: %w", s.id, err)
		}
		responses := tally.budget(s.id)
		name := s.policy.Exhaustion.String()
		taken := b.Reserved + b.Committed - b.Reversed
		out = append(out,
			checkf(name+": never oversold", b.Available >= 0 && taken <= s.funded && b.Funded == s.funded,
				"%d of %d minor units are held or spent, %d are left", taken, s.funded, b.Available),
			checkf(name+": responses match the stored balance", responses.accepted == e.left-b.Available,
				"callers were granted %d, the budget went from %d to %d", responses.accepted, e.left, b.Available),
			checkf(name+": orders were refused", responses.refused > 0, "%d orders accepted, %d refused", responses.granted, responses.refused))
		if s.policy.Exhaustion != ledger.Exact {
			continue
		}
		out = append(out,
			checkf(name+": less than the smallest order is left", b.Available < exhaustMin, "%d left, the smallest order is %d", b.Available, exhaustMin),
			checkf(name+": no order was refused while funds were sufficient", responses.spurious == 0 && (responses.refused == 0 || responses.minRejected > b.Available),
				"%d rejections reported enough funds; the smallest rejected amount is %d, %d are left", responses.spurious, responses.minRejected, b.Available))
	}
	return out, nil
}

// storm runs reserves while Preload holds expire within about a second.
type storm struct {
	baseWorkload
	now func() time.Time
	due time.Time // when the preloaded holds expire
}

func newStorm(cfg Config, round int) (workload, error) {
	s := &storm{baseWorkload: newBaseWorkload(cfg, round, 16, ledger.Policy{}), now: time.Now}
	expiring := s.specs[0]
	expiring.id = s.names.budget("lapse")
	s.specs = append(s.specs, expiring)
	return s, nil
}

func (s *storm) task(i uint64) task { return s.singleReserve(i) }

// stormPreloadRate is a conservative estimate of the preload rate, in holds per second.
const stormPreloadRate = 5000

// preload stores holds that all expire at s.due. That time leaves room for the preload, the warm-up and the quiet phase.
func (s *storm) preload(ctx context.Context, t Target, progress func(done, total int)) error {
	s.due = s.now().Add(time.Second + time.Duration(s.cfg.Preload)*time.Second/stormPreloadRate + s.cfg.Warmup + s.cfg.Duration)
	err := fill(ctx, t, s.cfg.Preload, func(i int) ledger.Command {
		return s.reserve(s.specs[1].id, s.names.order(uint64(i)+1<<32), 100, max(time.Second, s.due.Sub(s.now())))
	}, progress)
	if err == nil && s.due.Sub(s.now()) < s.cfg.Warmup+s.cfg.Duration/2 {
		return fmt.Errorf("storing %d holds took so long that they expire before the quiet phase is measured; lower --preload", s.cfg.Preload)
	}
	return err
}

// phase returns "quiet" before the holds expire, "storm" after, and "" within a second of the expiry.
func (s *storm) phase(at time.Time) string {
	switch {
	case at.Before(s.due.Add(-time.Second)):
		return "quiet"
	case at.After(s.due.Add(time.Second)):
		return "storm"
	}
	return ""
}

func (s *storm) until() time.Time { return s.due.Add(s.cfg.Duration) }

// check verifies that holds expired; otherwise the storm measurements are meaningless.
func (s *storm) check(ctx context.Context, t Target, _ *tally) ([]Check, error) {
	b, err := t.Balances(ctx, s.specs[1].id)
	if err != nil {
		return nil, fmt.Errorf("balances of %s: %w", s.specs[1].id, err)
	}
	preloaded := int64(s.cfg.Preload) * 100
	return []Check{checkf("holds expired during the storm", b.Reserved < preloaded || preloaded == 0, "%d of %d holds expired", (preloaded-b.Reserved)/100, s.cfg.Preload)}, nil
}
