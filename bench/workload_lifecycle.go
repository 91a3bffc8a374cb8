package bench

import (
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Order outcomes of the lifecycle workload, in percent. Holds that are neither paid nor released expire.
const (
	paidPercent     = 75
	releasedPercent = 15
	// refundPercent is the chance that a paid order is partly refunded, and also the chance that a second refund then
	// returns the rest.
	refundPercent = 30
)

// abandonedTTL is the TTL of lifecycle holds that are left to expire.
const abandonedTTL = 2 * time.Second

// lifecycle is a realistic order mix: most orders are paid, and some are cancelled, abandoned or refunded. Some calls
// are duplicated or lose their response.
type lifecycle struct{ baseWorkload }

func newLifecycle(cfg Config, round int) (workload, error) {
	return &lifecycle{newBaseWorkload(cfg, round, 16, ledger.Policy{})}, nil
}

func (l *lifecycle) task(i uint64) task {
	r := l.rand(i)
	minor := amount(r)
	roll := r.IntN(100)
	ttl := holdTTL
	if roll >= paidPercent+releasedPercent {
		ttl = abandonedTTL
	}
	hold := l.reserve(l.specs[0].id, l.names.order(i), minor, ttl)
	t := task{l.step(r, "reserve", hold)}
	switch {
	case roll < paidPercent:
		t = append(t, l.step(r, "commit", followUp(ledger.OpCommit, hold)))
	case roll < paidPercent+releasedPercent:
		return append(t, l.step(r, "release", followUp(ledger.OpRelease, hold)))
	default:
		return t
	}
	if r.IntN(100) >= refundPercent {
		return t
	}
	part := 1 + r.Int64N(minor-1)
	t = append(t, l.refund(r, hold, 1, part))
	if r.IntN(100) < refundPercent {
		t = append(t, l.refund(r, hold, 2, minor-part))
	}
	return t
}

func (l *lifecycle) refund(r *rand.Rand, hold ledger.Command, n int, minor int64) step {
	c := followUp(ledger.OpReverse, hold)
	c.ID, c.Amount = "refund-"+strconv.Itoa(n), minor
	return l.step(r, "reverse", c)
}

func (l *lifecycle) step(r *rand.Rand, op string, c ledger.Command) step {
	return step{op: op, commands: []ledger.Command{c}, duplicate: r.Float64() < l.cfg.Duplicates, lost: r.Float64() < l.cfg.Lost}
}
