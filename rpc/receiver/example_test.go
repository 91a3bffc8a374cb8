package receiver_test

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/rpc/inbox"
	"github.com/coffer-ledger/coffer/rpc/inbox/inboxtest"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// This example awards loyalty points when a benefit is first spent, exactly once and in order.
func Example() {
	secret := receiver.NewSecret() // printed by "coffer events sinks create"
	_, db := inboxtest.New()       // use PostgreSQL in production
	defer db.Close()

	key, err := receiver.ParseKey("1", secret) // the key ID printed with the secret
	if err != nil {
		panic(err)
	}
	in, err := inbox.New(inbox.Config{Consumer: "points", FromStart: true})
	if err != nil {
		panic(err)
	}
	// Add the statements from in.Schema() to the service's migrations.
	hook, err := receiver.New(receiver.Config{
		Keys: []receiver.Key{key},
		Handle: receiver.InOrder(in, db, func(ctx context.Context, tx *sql.Tx, e *event.Event) error {
			d := e.Data()
			if d.Delta.Committed <= 0 {
				return nil
			}

			// After a restore, the event can come again under a new ID. Its key, the order and benefit, stays the same.
			if first, err := in.First(ctx, tx, "spent/"+e.Key()); err != nil || !first {
				return err
			}

			fmt.Printf("%s: order %s, %d %s\n", e.Type(), d.OrderID, d.Delta.Committed, d.Currency)
			_, err := tx.ExecContext(ctx, inboxtest.Add, d.Delta.Committed)
			return err
		}),
	})
	if err != nil {
		panic(err)
	}
	// A real service calls http.Handle("/coffer", hook). Here we send a duplicate, an out-of-order event and a resent one.
	resent := committed(7, 1)
	resent.At.Incarnation++
	resent.Entry.Resent = true
	for _, e := range []*event.Event{committed(7, 1), committed(7, 1), committed(7, 3), resent} {
		body, err := e.MarshalJSON()
		if err != nil {
			panic(err)
		}
		req := httptest.NewRequest(http.MethodPost, "/coffer", bytes.NewReader(body))
		req.Header.Set("Content-Type", event.ContentType)
		key.Sign(req.Header, e.ID(), time.Now(), body)
		res := httptest.NewRecorder()
		hook.ServeHTTP(res, req)
		fmt.Println(res.Code)
	}
	// Output:
	// coffer.reservation.committed.v1: order o-7, 5 BRL
	// 204
	// 204
	// 425
	// 204
}

// During a key rotation, requests carry a signature for each key, so a receiver with either key accepts them.
func ExampleVerifier_Verify() {
	old, _ := receiver.ParseKey("1", receiver.NewSecret())
	next, _ := receiver.ParseKey("2", receiver.NewSecret())
	header, body := http.Header{}, []byte(`{"type":"coffer.reservation.committed.v1"}`)
	old.Sign(header, "event-1", time.Now(), body) // Coffer signs
	next.Cosign(header, body)

	verifier, err := receiver.NewVerifier(receiver.DefaultTolerance, next)
	if err != nil {
		panic(err)
	}
	fmt.Println(verifier.Verify(header, body, time.Now()))
	_, err = verifier.Verify(header, []byte("modified"), time.Now())
	fmt.Println(errors.Is(err, receiver.ErrSignature))
	// Output:
	// event-1 <nil>
	// true
}

// A handler rejects an event permanently by wrapping ErrRefused. The sender then parks the event's key for review.
func ExampleNew() {
	key, _ := receiver.ParseKey("1", receiver.NewSecret())
	hook, err := receiver.New(receiver.Config{Keys: []receiver.Key{key}, Handle: func(_ context.Context, e *event.Event) error {
		return fmt.Errorf("%w: unknown order %s", receiver.ErrRefused, e.Data().OrderID)
	}})
	if err != nil {
		panic(err)
	}
	e := committed(7, 1)
	body, _ := e.MarshalJSON()
	req, res := httptest.NewRequest(http.MethodPost, "/coffer", bytes.NewReader(body)), httptest.NewRecorder()
	req.Header.Set("Content-Type", event.ContentType)
	key.Sign(req.Header, e.ID(), time.Now(), body)
	hook.ServeHTTP(res, req)
	fmt.Println(res.Code)
	// Output: 422
}
