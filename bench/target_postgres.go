package bench

import (
	"context"
	"crypto/sha256"
	_ "embed" // the schema
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/coffer-ledger/coffer/bench/pgserver"
	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
)

//go:embed postgres.sql
var postgresSchema string

// postgres is a ledger on PostgreSQL with one prepared function call per command. It supports only STRICT budgets.
type postgres struct {
	pool     *pgxpool.Pool
	callers  int
	pipeline bool
	engine   string
	stop     func() error
	dir      string // of the private server, or empty
	// pricesCarts is set for the workload storefront, whose carts have their own table.
	pricesCarts bool

	mu           sync.RWMutex
	budgets      map[ledger.BudgetID]pgBudget
	cancelExpiry context.CancelFunc
	expiryDone   chan error
}

type pgBudget struct {
	number int           // identifies the budget in the PostgreSQL tables
	route  ledger.Budget // used only for its Route method, which assigns orders to buckets as Coffer does
}

// Statements that call the schema's functions. pgBuy reserves and commits in one call, and pgSettle commits or
// releases. pgx prepares each statement once per connection.
const (
	pgReserve = "SELECT coffer_bench.reserve($1, $2, $3, $4, $5, $6::bigint * interval '1 ms')"
	pgBuy     = "SELECT coffer_bench.buy($1, $2, $3, $4, $5, $6::bigint * interval '1 ms')"
	pgSettle  = "SELECT coffer_bench.settle($1, $2::text::\"char\", '')"
	pgCharge  = "SELECT coffer_bench.charge($1, $2)"
	pgRefund  = "SELECT coffer_bench.refund($1, $2, $3)"
	pgExpire  = "SELECT coffer_bench.lapse(1000)"
)

// pgSpareConns is the number of connections in addition to the callers'.
const pgSpareConns = 4

// startServer starts a private server in a new directory, both of which last until Close.
func (p *postgres) startServer(ctx context.Context, cfg Config) (dsn string, err error) {
	dir, remove, err := tempDir(cfg)
	if err != nil {
		return "", err
	}
	dsn, stopServer, err := pgserver.Start(ctx, dir)
	if err != nil {
		return "", errors.Join(err, remove())
	}

	p.dir = dir
	p.stop = func() error { return errors.Join(stopServer(), remove()) }
	return dsn, nil
}

func openPostgres(ctx context.Context, cfg Config, _ Deps) (_ Target, err error) {
	p := &postgres{callers: cfg.Callers, pipeline: cfg.Pipeline, stop: func() error { return nil }}
	dsn := cfg.DSN
	if dsn == "" {
		if dsn, err = p.startServer(ctx, cfg); err != nil {
			return nil, err
		}
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, p.Close())
		}
	}()
	pc, err := pgxpool.ParseConfig(dsn)
	if err != nil {
		return nil, fmt.Errorf("--pg-dsn: %w", err)
	}
	pc.MaxConns = int32(min(cfg.Callers, maxPgCallers) + pgSpareConns)
	pc.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeCacheStatement
	if p.pool, err = pgxpool.NewWithConfig(ctx, pc); err != nil {
		return nil, err
	}
	var version, sync, fsync string
	err = p.pool.QueryRow(ctx, "SELECT current_setting('server_version'), current_setting('synchronous_commit'), current_setting('fsync')").Scan(&version, &sync, &fsync)
	if err != nil {
		return nil, fmt.Errorf("connect: %w; start PostgreSQL, or omit --pg-dsn to start a private server", err)
	}
	p.engine = fmt.Sprintf("PostgreSQL %s, fsync %s, synchronous_commit %s, over loopback", version, fsync, sync)
	return p, p.reset(ctx)
}

// maxPgCallers bounds the connections. PostgreSQL performs best with far fewer.
const maxPgCallers = 256

// reset recreates the schema and starts expiring holds.
func (p *postgres) reset(ctx context.Context) error {
	if err := p.stopExpiry(); err != nil {
		return err
	}
	conn, err := p.pool.Acquire(ctx)
	if err != nil {
		return fmt.Errorf("connect: %w", err)
	}
	_, err = conn.Conn().PgConn().Exec(ctx, postgresSchema+postgresCheckoutSchema+postgresCartSchema).ReadAll()
	conn.Release()
	if err != nil {
		return fmt.Errorf("create schema: %w", err)
	}
	p.pool.Reset() // prepared statements refer to the dropped tables
	p.mu.Lock()
	p.budgets = map[ledger.BudgetID]pgBudget{}
	p.mu.Unlock()
	lctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	p.cancelExpiry, p.expiryDone = cancel, make(chan error, 1)
	go func() { p.expiryDone <- p.expire(lctx) }()
	return nil
}

// expire releases expired holds and carts once per second.
func (p *postgres) expire(ctx context.Context) error {
	for pause.For(ctx, time.Second) {
		_, err := p.pool.Exec(ctx, pgExpire)
		if err == nil {
			err = p.expireCarts(ctx)
		}

		if err != nil && ctx.Err() == nil {
			return fmt.Errorf("release expired holds: %w", err)
		}
	}
	return nil
}

func (p *postgres) stopExpiry() error {
	if p.cancelExpiry == nil {
		return nil
	}
	p.cancelExpiry()
	p.cancelExpiry = nil
	return <-p.expiryDone
}

// Make implements Target.
func (p *postgres) Make(ctx context.Context, b budgetSpec) error {
	if !b.wallet && b.policy.Exhaustion == ledger.Exact && b.funded < ampleFunds/2048 {
		return errors.New("the PostgreSQL schema does not support EXACT budgets: buckets cannot borrow from each other")
	}
	p.mu.Lock()
	budget := pgBudget{number: len(p.budgets) + 1, route: ledger.Budget{ID: b.id, Epoch: ledger.Epoch{Buckets: uint16(b.buckets)}}}
	p.budgets[b.id] = budget
	p.mu.Unlock()
	_, err := p.pool.Exec(ctx, `INSERT INTO coffer_bench.balance (budget, bucket, funded, available)
		SELECT $1, i, m, m FROM (SELECT i, $3::bigint / $2 + CASE WHEN i < $3::bigint % $2 THEN 1 ELSE 0 END AS m FROM generate_series(0, $2::int - 1) i) s`,
		budget.number, b.buckets, b.funded)
	if err != nil || !b.wallet {
		return err
	}

	_, err = p.pool.Exec(ctx, "INSERT INTO coffer_bench.wallet VALUES ($1, $2)", b.id.Key, budget.number)
	return err
}

func (p *postgres) budget(id ledger.BudgetID) pgBudget {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.budgets[id]
}

// Do implements Target. An order's reserve and commit become one function call, as does each call of a checkout. Other
// commands run sequentially in separate transactions, so that each can fail independently.
func (p *postgres) Do(ctx context.Context, cmds []ledger.Command) []Reply {
	if cmds[0].Op.OnOrder() {
		return []Reply{p.doOrder(ctx, &cmds[0])}
	}
	if len(cmds) == 2 && cmds[0].Op == ledger.OpReserve && cmds[1].Op == ledger.OpCommit && cmds[0].Key == cmds[1].Key {
		r := p.doOne(ctx, &cmds[0], pgBuy)
		return []Reply{r, r}
	}
	if p.pipeline && len(cmds) > 1 {
		return p.doPipelined(ctx, cmds)
	}
	out := make([]Reply, len(cmds))
	for i := range cmds {
		out[i] = p.doOne(ctx, &cmds[i], pgReserve)
	}
	return out
}

// doOne runs one command in its own transaction. reserveSQL is the statement to use if the command is a reserve.
func (p *postgres) doOne(ctx context.Context, c *ledger.Command, reserveSQL string) Reply {
	sql, args, bucket := p.statement(c, reserveSQL)
	var outcome string
	err := p.pool.QueryRow(ctx, sql, args...).Scan(&outcome)
	return pgReply(c, outcome, bucket, err)
}

// doPipelined sends all commands in one pipeline and one transaction.
func (p *postgres) doPipelined(ctx context.Context, cmds []ledger.Command) []Reply {
	out := make([]Reply, len(cmds))
	b := &pgx.Batch{}
	for i := range cmds {
		sql, args, bucket := p.statement(&cmds[i], pgReserve)
		b.Queue(sql, args...).QueryRow(func(row pgx.Row) error {
			var outcome string
			err := row.Scan(&outcome)
			out[i] = pgReply(&cmds[i], outcome, bucket, err)
			return err
		})
	}
	if err := p.pool.SendBatch(ctx, b).Close(); err != nil {
		return failedReplies(len(cmds), ledger.Unavailable, err)
	}
	return out
}

// statement returns the SQL and the arguments for a command, and the bucket that its order belongs to.
func (p *postgres) statement(c *ledger.Command, reserveSQL string) (sql string, args []any, bucket uint16) {
	b := p.budget(c.Budget)
	bucket = b.route.Route(c.Key).Index
	key := c.Key.Tenant + "/" + c.Key.Order + "/" + c.Key.Benefit + "/1"
	switch c.Op {
	case ledger.OpCommit:
		return pgSettle, []any{key, "C"}, bucket
	case ledger.OpRelease:
		return pgSettle, []any{key, "L"}, bucket
	case ledger.OpSettle:
		return pgCharge, []any{key, c.Amount}, bucket
	case ledger.OpReverse:
		return pgRefund, []any{key, c.ID, c.Amount}, bucket
	default:
		return reserveSQL, []any{key, pgHash(c), b.number, int(bucket), c.Amount, c.TTL.Milliseconds()}, bucket
	}
}

// pgHash returns the hash that distinguishes a retry from a different request with the same key.
func pgHash(c *ledger.Command) []byte {
	encoded := append([]byte(c.Budget.String()+"\x00"+c.Currency+"\x00"), make([]byte, 16)...)
	binary.BigEndian.PutUint64(encoded[len(encoded)-16:], uint64(c.Amount))
	binary.BigEndian.PutUint64(encoded[len(encoded)-8:], uint64(c.TTL))
	sum := sha256.Sum256(encoded)
	return sum[:]
}

func pgReply(c *ledger.Command, outcome string, bucket uint16, err error) Reply {
	var pe *pgconn.PgError
	switch {
	case errors.As(err, &pe) && pe.Code == "CB001":
		return Reply{Code: ledger.InsufficientBudget, Bucket: bucket, Requested: c.Amount, Err: err}
	case err != nil:
		return Reply{Code: ledger.Unavailable, Bucket: bucket, Err: err}
	case outcome == "done", outcome == "replayed":
		return Reply{Replayed: outcome == "replayed", Bucket: bucket, Amount: c.Amount}
	}
	return Reply{Code: ledger.Code(outcome), Bucket: bucket, Err: errors.New(outcome)}
}

// Balances implements Target.
func (p *postgres) Balances(ctx context.Context, id ledger.BudgetID) (b ledger.Balances, err error) {
	n := p.budget(id).number
	err = p.pool.QueryRow(ctx, "SELECT sum(funded)::bigint, sum(available)::bigint, sum(held)::bigint, sum(spent)::bigint, sum(refunded)::bigint FROM coffer_bench.balance WHERE budget = $1", n).
		Scan(&b.Funded, &b.Available, &b.Reserved, &b.Committed, &b.Reversed)
	return b, err
}

// Counters implements Target. PostgreSQL provides no batch or conflict counts.
func (p *postgres) Counters(context.Context) (Counters, error) {
	c := Counters{NoConflicts: true}
	if p.dir != "" {
		c.cpuSeconds = pgserver.CPUTime(p.dir).Seconds()
	}
	return c, nil
}

// Audit implements Target. It cross-checks balances, entries, holds, carts and events.
func (p *postgres) Audit(ctx context.Context, _ func(string, uint64)) (*Audit, error) {
	start := time.Now()
	if err := p.stopExpiry(); err != nil {
		return nil, err
	}
	a := &Audit{}
	rows, err := p.pool.Query(ctx, "SELECT problem FROM coffer_bench.audit() UNION ALL SELECT problem FROM coffer_bench.audit_carts() LIMIT 10")
	if err != nil {
		return nil, err
	}
	if a.Problems, err = pgx.CollectRows(rows, pgx.RowTo[string]); err != nil {
		return nil, err
	}
	err = p.pool.QueryRow(ctx, "SELECT (SELECT count(*) FROM coffer_bench.entry), (SELECT count(*) FROM coffer_bench.hold)").Scan(&a.Entries, &a.Reservations)
	a.OK, a.Seconds = len(a.Problems) == 0, time.Since(start).Seconds()
	return a, err
}

// Engine implements Target.
func (p *postgres) Engine() string { return p.engine }

// Close implements Target.
func (p *postgres) Close() error {
	err := p.stopExpiry()
	if p.pool != nil {
		p.pool.Close()
	}
	return errors.Join(err, p.stop())
}
