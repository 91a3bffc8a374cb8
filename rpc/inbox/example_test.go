package inbox_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/rpc/inbox"
	"github.com/coffer-ledger/coffer/rpc/inbox/inboxtest"
)

// addPoints is the effect of an event. A service would update its own tables.
func addPoints(ctx context.Context, tx *sql.Tx) error {
	_, err := tx.ExecContext(ctx, inboxtest.Add, int64(10))
	return err
}

// An event that is delivered twice takes effect once. Its key names the order and the payment, so that it also
// recognizes the event of a call that was resent after a restore.
func ExampleInbox_Do() {
	points, db := inboxtest.New() // use PostgreSQL in production, with the tables of in.Schema()
	defer db.Close()
	in, _ := inbox.New(inbox.Config{Consumer: "points"})
	for range 2 {
		fmt.Println(in.Do(context.Background(), db, "paid/o-7/pay-7", addPoints))
	}
	fmt.Println(points.Sum())
	// Output:
	// true <nil>
	// false <nil>
	// 10
}

// First is for a service that manages its own transaction.
func ExampleInbox_First() {
	ctx := context.Background()
	points, db := inboxtest.New()
	defer db.Close()
	in, _ := inbox.New(inbox.Config{Consumer: "points"})

	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		panic(err)
	}
	defer tx.Rollback()
	first, err := in.First(ctx, tx, "paid/o-7/pay-7")
	if err == nil && first {
		err = addPoints(ctx, tx)
	}
	if err == nil {
		err = tx.Commit()
	}
	fmt.Println(points.Sum(), err)
	// Output: 10 <nil>
}

// An event that arrives early fails with a Gap, and succeeds when it is redelivered after its predecessor.
func ExampleInbox_DoInOrder() {
	_, db := inboxtest.New()
	defer db.Close()
	in, _ := inbox.New(inbox.Config{Consumer: "points", FromStart: true})
	for _, seq := range []uint64{2, 1, 2} {
		m := inbox.Message{ID: fmt.Sprint("event-", seq), Key: "o-1", Seq: seq, Next: seq + 1}
		verdict, err := in.DoInOrder(context.Background(), db, m, addPoints)
		if gap := (*inbox.Gap)(nil); errors.As(err, &gap) {
			fmt.Println(seq, "waits for", gap.Want)
		} else {
			fmt.Println(seq, verdict == inbox.InOrder, err)
		}
	}
	// Output:
	// 2 waits for 1
	// 1 true <nil>
	// 2 true <nil>
}

// After an operator has skipped an event at the sender, Skip lets the key's later events proceed.
func ExampleInbox_Skip() {
	ctx := context.Background()
	_, db := inboxtest.New()
	defer db.Close()
	in, _ := inbox.New(inbox.Config{Consumer: "points", FromStart: true})
	fmt.Println(in.Skip(ctx, db, "o-1", 2))
	verdict, err := in.DoInOrder(ctx, db, inbox.Message{ID: "event-2", Key: "o-1", Seq: 2, Next: 3}, addPoints)
	fmt.Println(verdict == inbox.InOrder, err)
	// Output:
	// true <nil>
	// true <nil>
}

// Purge only events that are too old to be redelivered.
func ExampleInbox_Purge() {
	ctx := context.Background()
	_, db := inboxtest.New()
	defer db.Close()
	in, _ := inbox.New(inbox.Config{Consumer: "points"})
	if _, err := in.Do(ctx, db, "event-1", addPoints); err != nil {
		panic(err)
	}
	fmt.Println(in.Purge(ctx, db, time.Now().AddDate(0, 0, -90)))
	// Output: 0 <nil>
}
