package receiver_test

import (
	"bytes"
	"context"
	"database/sql"
	"fmt"
	"net/http"
	"net/http/httptest"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/rpc/inbox"
	"github.com/coffer-ledger/coffer/rpc/inbox/inboxtest"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// This example awards loyalty points for each payment, exactly once and in order.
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
			fmt.Printf("%s: order %s, %d %s\n", e.Type(), d.OrderID, d.Delta.Committed, d.Currency)
			_, err := tx.ExecContext(ctx, inboxtest.Add, d.Delta.Committed)
			return err
		}),
	})
	if err != nil {
		panic(err)
	}
	// A real service calls http.Handle("/coffer", hook). Here we send a duplicate and an out-of-order event.
	for _, e := range []*event.Event{committed(7, 1), committed(7, 1), committed(7, 3)} {
		body, err := e.MarshalJSON()
		if err != nil {
			panic(err)
		}
		req := httptest.NewRequest(http.MethodPost, "/coffer", bytes.NewReader(body))
		req.Header.Set("Content-Type", event.ContentType)
		key.Sign(req.Header, e.ID(), time.Now(), body)
		answer := httptest.NewRecorder()
		hook.ServeHTTP(answer, req)
		fmt.Println(answer.Code)
	}
	// Output:
	// coffer.reservation.committed.v1: order o-7, 5 BRL
	// 204
	// 204
	// 425
}
