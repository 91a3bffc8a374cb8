package pgkv

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/puddle/v2"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// cleanupTimeout bounds ending a snapshot, a connection or the pool.
const cleanupTimeout = 2 * time.Second

func newPool(url string, size int, replica bool) (*puddle.Pool[*pgconn.PgConn], error) {
	source := &connector{url: url, limit: size, replica: replica, hosts: map[string]*host{}}
	return puddle.NewPool(&puddle.Config[*pgconn.PgConn]{
		MaxSize:     int32(size),
		Constructor: source.connect,
		Destructor: func(c *pgconn.PgConn) {
			ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout)
			defer cancel()
			_ = c.Close(ctx) // the socket is closed in any case
		},
	})
}

// conn is a connection that is taken from the pool.
type conn struct {
	s          *Store
	pooled     *puddle.Resource[*pgconn.PgConn]
	background bool // it holds a slot of s.background
}

func (s *Store) acquire(ctx context.Context) (_ *conn, err error) {
	c := &conn{s: s, background: kv.PriorityOf(ctx) == kv.PriorityBatch}
	if c.background {
		if err := s.background.Acquire(ctx, 1); err != nil {
			return nil, err
		}
	}
	if c.pooled, err = s.pool.Acquire(ctx); err != nil {
		c.releaseSlot()
		return nil, err
	}
	return c, nil
}

func (c *conn) releaseSlot() {
	if c.background {
		c.s.background.Release(1)
	}
}

// send runs b in one round trip, and returns the rows of all its statements.
func (c *conn) send(ctx context.Context, b *pgconn.Batch) (rows [][][]byte, err error) {
	marks := c.pooled.Value().CustomData()
	delete(marks, cutShortKey)

	results, err := c.pooled.Value().ExecBatch(ctx, b).ReadAll()
	if ctx.Err() == nil && c.pooled.Value().IsClosed() || sqlState(err) == stateReadOnly {
		c.s.pool.Reset() // the other connections lead to the same server
	}
	if marks[cutShortKey] != nil {
		c.s.blocked.Store(true)
		return nil, ErrNoStandby
	}

	for _, r := range results {
		rows = append(rows, r.Rows...)
	}
	return rows, err
}

func (c *conn) inTransaction() bool { return c.pooled.Value().TxStatus() != 'I' }

// release returns the connection to the pool, without waiting for the end of its snapshot.
func (c *conn) release() {
	if !c.inTransaction() {
		c.putBack()
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout)
		defer cancel()
		_ = c.pooled.Value().Exec(ctx, "ROLLBACK").Close() // after a failure, putBack drops the connection
		c.putBack()
	}()
}

func (c *conn) putBack() {
	defer c.releaseSlot()
	if c.pooled.Value().IsClosed() || c.inTransaction() {
		c.pooled.Destroy()
		return
	}
	c.pooled.Release()
}

// query runs one statement, with parameters and results as text, and returns its first row, if any.
func (s *Store) query(ctx context.Context, sql string, args ...any) ([][]byte, error) {
	c, err := s.acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer c.release()
	params := make([][]byte, len(args))
	for i, arg := range args {
		params[i] = fmt.Append(nil, arg)
	}
	var b pgconn.Batch
	queue(&b, "BEGIN ISOLATION LEVEL READ COMMITTED")
	b.ExecParams(s.qualify(sql), params, nil, nil, nil)
	queue(&b, "COMMIT")
	rows, err := c.send(ctx, &b)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	return rows[0], nil
}

// holds evaluates a condition.
func (s *Store) holds(ctx context.Context, condition string, args ...any) (bool, error) {
	row, err := s.query(ctx, "SELECT "+condition, args...)
	return err == nil && isTrue(row[0]), err
}

func isTrue(text []byte) bool { return string(text) == "t" }
