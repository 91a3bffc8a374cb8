package bench

import (
	"context"
	_ "embed" // the script
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/coffer-ledger/coffer/bench/internal/redisserver"
	"github.com/coffer-ledger/coffer/ledger"
)

//go:embed redis.lua
var redisScript string

// Redis keys of the expiry index (a sorted set) and the ledger (a stream).
const redisExpiry, redisLedger = "expiry", "ledger"

// redisTarget is a ledger on a private Redis server, with one script call per reserve. It supports only reserves.
type redisTarget struct {
	pool     connPool[redis.Conn]
	expected expectations
	script   string // hash of the loaded script, for EVALSHA
	engine   string
	stop     func() error
}

func openRedis(ctx context.Context, cfg Config, _ Deps) (Target, error) {
	dir, remove, err := tempDir(cfg)
	if err != nil {
		return nil, err
	}
	addr, stop, err := redisserver.Start(ctx, dir)
	if err != nil {
		return nil, errors.Join(err, remove())
	}
	r := &redisTarget{stop: func() error { stop(); return remove() }}
	r.pool.addr, r.pool.wrap = addr, func(c net.Conn) redis.Conn { return redis.NewConn(fixedDeadline{c}, 0, 0) }
	if r.script, err = redis.String(r.call(ctx, "SCRIPT", "LOAD", redisScript)); err == nil {
		r.engine, err = r.describe(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// fixedDeadline keeps the Redis client from clearing the pool's deadline before each read.
type fixedDeadline struct{ net.Conn }

func (fixedDeadline) SetReadDeadline(time.Time) error { return nil }

// describe returns the server's version and the durability settings that it reports.
func (r *redisTarget) describe(ctx context.Context) (string, error) {
	info, err := redis.String(r.call(ctx, "INFO", "server"))
	if err != nil {
		return "", err
	}
	_, version, _ := strings.Cut(info, "redis_version:")
	version, _, _ = strings.Cut(version, "\r")
	settings, err := redis.StringMap(r.call(ctx, "CONFIG", "GET", "append*"))
	return fmt.Sprintf("Redis %s, appendonly %s, appendfsync %s, over loopback", version, settings["appendonly"], settings["appendfsync"]), err
}

func (r *redisTarget) call(ctx context.Context, command string, args ...any) (reply any, err error) {
	err = r.pool.use(ctx, func(c redis.Conn) (err error) {
		reply, err = c.Do(command, args...)
		return err
	})
	return reply, err
}

// Make implements Target.
func (r *redisTarget) Make(ctx context.Context, b budgetSpec) error {
	r.expected.fund(b)
	_, err := r.call(ctx, "HSET", b.id.Key, "funded", b.funded, "available", b.funded, "reserved", 0)
	return err
}

// Do implements Target.
func (r *redisTarget) Do(ctx context.Context, cmds []ledger.Command) []Reply {
	replies := make([]Reply, len(cmds))
	for i := range cmds {
		c := &cmds[i]
		outcome, err := redis.String(r.call(ctx, "EVALSHA", r.script, 4,
			c.Budget.Key, c.Key.Order+"/"+c.Key.Benefit, redisExpiry, redisLedger, c.Amount, int64(c.TTL/time.Second)))
		switch {
		case err != nil:
			replies[i] = Reply{Code: ledger.Internal, Err: err}
		case outcome == "RESERVED", outcome == "REPLAYED":
			replies[i] = Reply{Replayed: outcome == "REPLAYED", Amount: c.Amount}
		default:
			replies[i] = Reply{Code: ledger.Code(outcome), Requested: c.Amount}
		}
	}
	r.expected.record(cmds, replies)
	return replies
}

// Balances implements Target.
func (r *redisTarget) Balances(ctx context.Context, id ledger.BudgetID) (ledger.Balances, error) {
	v, err := redis.Int64Map(r.call(ctx, "HGETALL", id.Key))
	return ledger.Balances{Funded: v["funded"], Available: v["available"], Reserved: v["reserved"]}, err
}

// Audit implements Target. It compares the balances, the ledger and the expiry index with the responses.
func (r *redisTarget) Audit(ctx context.Context, _ func(string, uint64)) (*Audit, error) {
	a, err := r.expected.audit(ctx, r.Balances)
	if err != nil {
		return nil, err
	}
	for _, count := range [][2]string{{"XLEN", redisLedger}, {"ZCARD", redisExpiry}} {
		n, err := redis.Uint64(r.call(ctx, count[0], count[1]))
		if err != nil {
			return nil, err
		}
		if n != a.Reservations {
			a.OK, a.Problems = false, append(a.Problems, fmt.Sprintf("%s has %d entries, but the responses imply %d", count[1], n, a.Reservations))
		}
	}
	return a, nil
}

// Counters implements Target. Redis provides no batch or conflict counts.
func (r *redisTarget) Counters(context.Context) (Counters, error) {
	return Counters{NoConflicts: true}, nil
}

// Engine implements Target.
func (r *redisTarget) Engine() string { return r.engine }

// Close implements Target.
func (r *redisTarget) Close() error {
	r.pool.close()
	return r.stop()
}
