package sink

import (
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	sqlinbox "github.com/coffer-ledger/coffer/rpc/inbox"
	"github.com/coffer-ledger/coffer/rpc/inbox/inboxtest"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// committed returns the event with sequence number seq of an order.
func committed(order, seq int) *event.Event {
	var at event.Position
	at.Incarnation, at.Index = 1, uint32(order)
	binary.BigEndian.PutUint64(at.Stamp[:], uint64(seq))
	return &event.Event{
		At: at, Bucket: ledger.BucketID{Budget: ledger.BudgetID{Tenant: "shop", Key: "SPRING"}}, Currency: "BRL", Time: time.Unix(1_800_000_000, 0).UTC(),
		Entry: ledger.Entry{
			Seq: uint64(order*100 + seq), Type: ledger.EntryCommit, Order: fmt.Sprintf("o-%d", order), Benefit: "c", Attempt: 1, EventSeq: uint32(seq),
			Delta: ledger.Balances{Reserved: -5, Committed: 5},
		},
	}
}

// faulty is an unreliable proxy. Based on a hash of the request and its number, it drops the request, drops the
// response or forwards the request twice.
type faulty struct {
	to    http.Handler
	mu    sync.Mutex
	tries map[string]uint32
	all   atomic.Int64
}

func (f *faulty) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	id := r.Header.Get(receiver.HeaderID)
	f.mu.Lock()
	f.tries[id]++
	n := f.tries[id]
	f.mu.Unlock()
	h := fnv.New32a()
	_, _ = fmt.Fprint(h, id, "/", n)
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the sender disconnected
	}
	pass := func(w http.ResponseWriter) {
		f.all.Add(1)
		c := r.Clone(r.Context())
		c.Body = io.NopCloser(strings.NewReader(string(body)))
		f.to.ServeHTTP(w, c)
	}
	switch h.Sum32() >> 8 % 5 {
	case 0:
		http.Error(w, "not now", http.StatusBadGateway)
	case 1:
		pass(httptest.NewRecorder())
		panic(http.ErrAbortHandler)
	case 2:
		pass(httptest.NewRecorder())
		pass(w)
	default:
		pass(w)
	}
}

// Every effect is applied once and in order per key, despite two competing relays, lost responses, duplicate requests
// and lost commits.
func TestExactlyOnce(t *testing.T) {
	const orders, each = 25, 8
	secret := receiver.NewSecret()
	f, db := inboxtest.New()
	defer db.Close()
	go func() { // discard wait notifications
		for range f.Waits {
		}
	}()
	defer close(f.Waits)
	var commits atomic.Int64
	f.OnCommit = func() (bool, bool) { n := commits.Add(1); return n%7 == 0, n%2 == 0 }
	in, err := sqlinbox.New(sqlinbox.Config{Consumer: "points", FromStart: true})
	if err != nil {
		t.Fatal(err)
	}
	key, err := receiver.ParseKey("k1", secret)
	if err != nil {
		t.Fatal(err)
	}
	r, err := receiver.New(receiver.Config{
		Keys: []receiver.Key{key},
		Handle: receiver.InOrder(in, db, func(ctx context.Context, tx *sql.Tx, e *event.Event) error {
			_, err := tx.ExecContext(ctx, inboxtest.Log, fmt.Sprintf("%s %d", e.Key(), e.Sequence()))
			return err
		}),
	})
	if err != nil {
		t.Fatal(err)
	}
	network := &faulty{to: r, tries: map[string]uint32{}}
	srv := httptest.NewServer(network)
	defer srv.Close()
	var wg sync.WaitGroup
	for relay := range 2 {
		wg.Go(func() {
			s, err := Open(Config{Kind: KindWebhook, Webhook: &Webhook{
				URL: srv.URL, Insecure: true, Keys: []Key{{ID: "k1", Secret: Secret(secret)}},
			}}, outbound.Deps{Private: true})
			if err != nil {
				t.Error(err)
				return
			}
			defer s.Close()
			var left []*event.Event
			for seq := each; seq >= 1; seq-- { // relay 0 starts in reverse order to create gaps
				for o := range orders {
					if relay == 0 {
						left = append(left, committed(o, seq))
					} else {
						left = append([]*event.Event{committed(orders-1-o, seq)}, left...)
					}
				}
			}
			for round := 0; len(left) > 0; round++ {
				if round == 1000 {
					t.Errorf("%d events are left", len(left))
					return
				}
				var again []*event.Event
				for _, e := range left {
					err := s.Deliver(context.Background(), e)
					var refused *outbound.RejectedError
					if errors.As(err, &refused) {
						t.Error(err)
					}
					if err != nil {
						again = append(again, e)
					}
				}
				if relay == 0 {
					slices.Reverse(again)
				}
				left = again
			}
		})
	}
	wg.Wait()
	next := map[string]int{}
	for _, line := range f.Logged() {
		key, seq, _ := strings.Cut(line, " ")
		next[key]++
		if seq != fmt.Sprint(next[key]) {
			t.Errorf("key %s: effect of event %s, want %d", key, seq, next[key])
		}
	}
	if n := len(f.Logged()); n != orders*each || len(next) != orders || f.Events() != n {
		t.Errorf("%d effects of %d keys, %d events recorded; want %d of %d", n, len(next), f.Events(), orders*each, orders)
	}
	if n := network.all.Load(); n < 2*orders*each {
		t.Errorf("only %d requests came through", n)
	}
}
