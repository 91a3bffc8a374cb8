package inbox

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// Maximum name lengths, in bytes.
const (
	MaxConsumer = 128
	MaxEventID  = 512
	// maxPurge bounds the rows that one Purge removes.
	maxPurge = 10_000
	// maxName bounds each part of a table name, so that the name still fits PostgreSQL's 63-byte limit with the suffix
	// "_order" or "_seen".
	maxName = 57
)

// Dialect is an SQL dialect.
type Dialect uint8

// Supported dialects. The inbox requires a database that compares keys byte by byte and reports an insert conflict
// without aborting the transaction.
const (
	Postgres Dialect = iota
	SQLite
)

// param returns the placeholder for parameter n, counting from 1.
func (d Dialect) param(n int) string {
	if d == Postgres {
		return "$" + strconv.Itoa(n)
	}
	return "?" + strconv.Itoa(n)
}

// DefaultTable is the table name used if Config.Table is empty.
const DefaultTable = "coffer_inbox"

// Config configures an Inbox.
type Config struct {
	// Consumer identifies the effect. Use different names for different effects of the same event, and for events
	// from different Coffer installations, whose IDs may collide.
	Consumer string
	// Table is "table" or "schema.table", using letters, digits and underscores.
	Table   string
	Dialect Dialect
	// FromStart declares that the consumer receives each key's events from the very first. DoInOrder then reports a gap
	// if the first event that it sees for a key has a sequence number above 1 and a nonzero Message.Next. If FromStart
	// is false or Message.Midway is set, a key may start at any sequence number.
	FromStart bool
}

// Inbox records which events have been applied. It holds only its configuration and is safe for concurrent use.
type Inbox struct {
	cfg Config
	// These SQL statements record an event, purge old events, and create the table and its index.
	insert, purge, create, index string
	order                        orderStatements
}

// New validates cfg and returns an Inbox. It does not access the database.
func New(cfg Config) (*Inbox, error) {
	if cfg.Table == "" {
		cfg.Table = DefaultTable
	}
	if err := checkText("consumer", cfg.Consumer, MaxConsumer); err != nil {
		return nil, err
	}
	if !validTableName(cfg.Table) {
		return nil, fmt.Errorf("inbox: table is %.80q (allowed: table or schema.table of letters, digits and underscores, each up to 57)", cfg.Table)
	}
	if cfg.Dialect > SQLite {
		return nil, fmt.Errorf("inbox: dialect is %d (allowed: Postgres, SQLite)", cfg.Dialect)
	}
	p := cfg.Dialect.param
	in := &Inbox{cfg: cfg}
	in.insert = fmt.Sprintf("INSERT INTO %s (consumer, event_id, seen_ms) VALUES (%s, %s, %s) ON CONFLICT (consumer, event_id) DO NOTHING",
		cfg.Table, p(1), p(2), p(3))
	in.purge = fmt.Sprintf("DELETE FROM %s WHERE consumer = %s AND event_id IN (SELECT event_id FROM %s WHERE consumer = %s AND seen_ms < %s LIMIT %d)",
		cfg.Table, p(1), cfg.Table, p(1), p(2), maxPurge)
	in.create = fmt.Sprintf("CREATE TABLE IF NOT EXISTS %s (consumer TEXT NOT NULL, event_id TEXT NOT NULL, seen_ms BIGINT NOT NULL, PRIMARY KEY (consumer, event_id))", cfg.Table)
	_, tableName, hasSchema := strings.Cut(cfg.Table, ".")
	if !hasSchema {
		tableName = cfg.Table
	}
	in.index = fmt.Sprintf("CREATE INDEX IF NOT EXISTS %s_seen ON %s (consumer, seen_ms)", tableName, cfg.Table)
	if hasSchema && cfg.Dialect == SQLite { // SQLite qualifies the index name with the schema, not the table name
		in.index = fmt.Sprintf("CREATE INDEX IF NOT EXISTS %s_seen ON %s (consumer, seen_ms)", cfg.Table, tableName)
	}
	in.order = newOrderStatements(cfg)
	return in, nil
}

// Schema returns the statements that create the inbox's tables, for use in the consumer's migrations. They do nothing
// if the tables exist.
func (in *Inbox) Schema() []string { return []string{in.create, in.index, in.order.create} }

// First records the event in tx and reports whether it is new. If so, apply the effect in tx and commit. Otherwise
// the effect was already applied, and the event only needs to be acknowledged. After an error, tx must be rolled
// back.
func (in *Inbox) First(ctx context.Context, tx *sql.Tx, eventID string) (bool, error) {
	if err := checkText("event id", eventID, MaxEventID); err != nil {
		return false, err
	}
	res, err := tx.ExecContext(ctx, in.insert, in.cfg.Consumer, eventID, time.Now().UnixMilli())
	if err != nil {
		return false, fmt.Errorf("inbox: record event: %w", err)
	}
	n, err := res.RowsAffected()
	switch {
	case err != nil:
		return false, fmt.Errorf("inbox: record event: %w", err)
	case n != 0 && n != 1:
		return false, fmt.Errorf("inbox: recording one event changed %d rows: the driver does not report affected rows correctly", n)
	}
	return n == 1, nil
}

// Do runs effect in a new transaction unless the event was already applied, and reports whether effect ran. After an
// error, either nothing changed or, if the commit failed, the outcome is unknown. In both cases do not acknowledge
// the event; redelivery is safe.
//
// The function effect must make all its changes in the transaction and must not commit or roll back.
func (in *Inbox) Do(ctx context.Context, db *sql.DB, eventID string, effect func(context.Context, *sql.Tx) error) (ran bool, err error) {
	err = transact(ctx, db, func(tx *sql.Tx) (err error) {
		if ran, err = in.First(ctx, tx, eventID); err == nil && ran {
			err = effect(ctx, tx)
		}
		return err
	})
	return ran && err == nil, err
}

// transact runs f in a transaction and commits if f succeeds.
func transact(ctx context.Context, db *sql.DB, f func(*sql.Tx) error) (err error) {
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return fmt.Errorf("inbox: begin: %w", err)
	}
	defer func() {
		if rerr := tx.Rollback(); rerr != nil && !errors.Is(rerr, sql.ErrTxDone) && err == nil {
			err = fmt.Errorf("inbox: roll back: %w", rerr)
		}
	}()
	if err := f(tx); err != nil {
		return err
	}
	if err := tx.Commit(); err != nil {
		return fmt.Errorf("inbox: commit: %w", err)
	}
	return nil
}

// Purge deletes up to 10,000 events recorded before the given time and returns how many it deleted. Repeat the call
// until it deletes fewer than 10,000. If a purged event is redelivered, its effect runs again.
func (in *Inbox) Purge(ctx context.Context, db *sql.DB, before time.Time) (int64, error) {
	res, err := db.ExecContext(ctx, in.purge, in.cfg.Consumer, before.UnixMilli())
	if err != nil {
		return 0, fmt.Errorf("inbox: purge: %w", err)
	}
	return res.RowsAffected()
}

// checkText rejects strings that a database might reject, truncate or compare differently.
func checkText(field, s string, limit int) error {
	if s == "" || len(s) > limit || !utf8.ValidString(s) || strings.ContainsRune(s, 0) {
		return fmt.Errorf("inbox: %s is %.40q, %d bytes (allowed: 1 to %d bytes of UTF-8 without zero bytes)", field, s, len(s), limit)
	}
	return nil
}

func validTableName(s string) bool {
	parts := strings.Split(s, ".")
	if len(parts) > 2 {
		return false
	}
	for _, p := range parts {
		if p == "" || len(p) > maxName || p[0] >= '0' && p[0] <= '9' {
			return false
		}
		for _, c := range []byte(p) {
			if c != '_' && (c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') {
				return false
			}
		}
	}
	return true
}
