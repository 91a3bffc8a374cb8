package inbox

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math"
)

// MaxKey is the maximum length of an ordering key, in bytes.
const MaxKey = 2048

// Message identifies an ordered event and its position.
type Message struct {
	// ID is the event ID, which is the same on every delivery.
	ID string
	// Key identifies the sequence. Seq is the event's increasing sequence number, starting at 1.
	Key string
	Seq uint64
	// Next is the sequence number of the key's next event. Leave it zero if that number is unknown, as when the sender
	// may skip numbers. Zero disables gap detection.
	Next uint64
	// Midway allows the key to start at this event even if Config.FromStart is set.
	Midway bool
}

// Verdict describes an event's position relative to earlier events of its key.
type Verdict uint8

// Verdicts returned by DoInOrder.
const (
	// InOrder means that the event was the next one of its key and was applied.
	InOrder Verdict = iota + 1
	// Repeated means that the event was a duplicate and was not applied again.
	Repeated
	// Late means that the event was applied after a later event of its key. With gap detection, this happens only
	// after Skip or if the key started mid-sequence.
	Late
)

func (v Verdict) String() string {
	switch v {
	case InOrder:
		return "in order"
	case Repeated:
		return "repeated"
	case Late:
		return "late"
	default:
		return "none"
	}
}

// Gap is the error for an event that arrived before earlier events of its key. The event was not applied and should
// be redelivered later. If the sender skipped the missing events, call [Inbox.Skip].
type Gap struct {
	Key       string
	Want, Got uint64 // sequence numbers of the first missing event and of the event that arrived
}

func (g *Gap) Error() string {
	return fmt.Sprintf("inbox: received event %d of key %.80q, but event %d is missing", g.Got, g.Key, g.Want)
}

// orderStatements holds the SQL for the table of next sequence numbers, which has one permanent row per key.
type orderStatements struct{ create, upsert, update, next string }

func newOrderStatements(cfg Config) orderStatements {
	p, table := cfg.Dialect.param, cfg.Table+"_order"
	return orderStatements{
		create: fmt.Sprintf("CREATE TABLE IF NOT EXISTS %s (consumer TEXT NOT NULL, event_key TEXT NOT NULL, next_seq BIGINT NOT NULL, "+
			"PRIMARY KEY (consumer, event_key))", table),
		// Both statements lock the key's row until the transaction ends and require next_seq to lie between the last
		// two parameters. upsert also inserts a new key; update does not.
		upsert: fmt.Sprintf("INSERT INTO %s AS o (consumer, event_key, next_seq) VALUES (%s, %s, %s) ON CONFLICT (consumer, event_key) DO UPDATE "+
			"SET next_seq = excluded.next_seq WHERE o.next_seq BETWEEN %s AND %s", table, p(1), p(2), p(3), p(4), p(5)),
		update: fmt.Sprintf("UPDATE %s SET next_seq = %s WHERE consumer = %s AND event_key = %s AND next_seq BETWEEN %s AND %s",
			table, p(3), p(1), p(2), p(4), p(5)),
		next: fmt.Sprintf("SELECT next_seq FROM %s WHERE consumer = %s AND event_key = %s", table, p(1), p(2)),
	}
}

// DoInOrder is like Do for ordered events: effect runs once, after the effects of the key's earlier events. If the
// event is too early, the error is a *[Gap]. Other errors are as for Do.
func (in *Inbox) DoInOrder(ctx context.Context, db *sql.DB, m Message, effect func(context.Context, *sql.Tx) error) (Verdict, error) {
	if err := m.check(); err != nil {
		return 0, err
	}
	var v Verdict
	err := transact(ctx, db, func(tx *sql.Tx) error {
		first, err := in.First(ctx, tx, m.ID)
		if err != nil {
			return err
		}
		if v = Repeated; !first {
			return nil
		}
		if v, err = in.advance(ctx, tx, &m); err != nil {
			return err
		}
		return effect(ctx, tx)
	})
	if err != nil {
		return 0, err
	}
	return v, nil
}

// advance moves the key's position past m. It returns a *Gap if earlier events are missing.
func (in *Inbox) advance(ctx context.Context, tx *sql.Tx, m *Message) (Verdict, error) {
	low, next, statement := m.Seq, m.Next, in.order.upsert
	if m.Next == 0 { // gap detection is off, so accept any stored number up to m.Seq
		low, next = 0, m.Seq+1
	} else if in.cfg.FromStart && m.Seq > 1 && !m.Midway {
		statement = in.order.update // the key may not start at this event, so its row must already exist
	}
	moved, err := in.setNext(ctx, tx, statement, m.Key, next, low, m.Seq)
	if err != nil {
		return 0, err
	}
	if moved {
		return InOrder, nil
	}
	var want int64
	err = tx.QueryRowContext(ctx, in.order.next, in.cfg.Consumer, m.Key).Scan(&want)
	switch {
	case errors.Is(err, sql.ErrNoRows):
		return 0, &Gap{Key: m.Key, Want: 1, Got: m.Seq}
	case err != nil:
		return 0, fmt.Errorf("inbox: read sequence number: %w", err)
	case uint64(want) < m.Seq:
		return 0, &Gap{Key: m.Key, Want: uint64(want), Got: m.Seq}
	case uint64(want) == m.Seq: // the previous event committed between the update and the read
		if moved, err = in.setNext(ctx, tx, statement, m.Key, next, low, m.Seq); moved || err != nil {
			return InOrder, err
		}
	}
	return Late, nil
}

// setNext runs the upsert or update statement, which sets the key's next sequence number to the given value if the
// stored number is between low and high. It reports whether a row changed.
func (in *Inbox) setNext(ctx context.Context, tx *sql.Tx, statement, key string, next, low, high uint64) (bool, error) {
	res, err := tx.ExecContext(ctx, statement, in.cfg.Consumer, key, int64(next), int64(low), int64(high))
	if err != nil {
		return false, fmt.Errorf("inbox: update sequence number: %w", err)
	}
	n, err := res.RowsAffected()
	switch {
	case err != nil:
		return false, fmt.Errorf("inbox: update sequence number: %w", err)
	case n != 0 && n != 1:
		return false, fmt.Errorf("inbox: updating one key changed %d rows: the driver does not report affected rows correctly", n)
	}
	return n == 1, nil
}

// Skip gives up on the key's events before seq and makes seq the next expected event. It never moves backwards and
// reports whether the position changed. If a skipped event arrives later, it is applied with the verdict Late.
func (in *Inbox) Skip(ctx context.Context, db *sql.DB, key string, seq uint64) (moved bool, err error) {
	m := Message{ID: "skip", Key: key, Seq: seq}
	if err := m.check(); err != nil {
		return false, err
	}
	err = transact(ctx, db, func(tx *sql.Tx) error {
		moved, err = in.setNext(ctx, tx, in.order.upsert, key, seq, 0, seq-1)
		return err
	})
	return moved && err == nil, err
}

func (m *Message) check() error {
	if err := checkText("event key", m.Key, MaxKey); err != nil {
		return err
	}
	if m.Seq == 0 || m.Seq >= math.MaxInt64 || m.Next > math.MaxInt64 || m.Next != 0 && m.Next <= m.Seq {
		return fmt.Errorf("inbox: seq is %d and next %d (allowed: 1 or more, and next above seq or 0)", m.Seq, m.Next)
	}
	return nil
}
