package receiver_test

import (
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/rpc/inbox"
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

func keyOf(t testing.TB, id, secret string) receiver.Key {
	t.Helper()
	k, err := receiver.ParseKey(id, secret)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// request returns a request for e, signed at the given time.
func request(t testing.TB, k receiver.Key, e *event.Event, at time.Time) *http.Request {
	t.Helper()
	body, err := e.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/hook", strings.NewReader(string(body)))
	r.Header.Set("Content-Type", event.ContentType)
	k.Sign(r.Header, e.ID(), at, body)
	return r
}

func TestAnswers(t *testing.T) {
	k := keyOf(t, "k1", receiver.NewSecret())
	var handled []*event.Event
	var answer, told error
	r, err := receiver.New(receiver.Config{
		Keys:   []receiver.Key{k},
		Handle: func(_ context.Context, e *event.Event) error { handled = append(handled, e); return answer },
		Failed: func(_ context.Context, _ string, err error) { told = err },
	})
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	signed := func(body string) *http.Request {
		q := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/hook", strings.NewReader(body))
		q.Header.Set("Content-Type", event.ContentType)
		k.Sign(q.Header, "e1", now, []byte(body))
		return q
	}
	good := func() *http.Request { return request(t, k, committed(1, 1), now) }
	for _, c := range []struct {
		name   string
		req    *http.Request
		answer error
		status int
		body   string
	}{
		{"an event", good(), nil, 204, ""},
		{"a gap", good(), fmt.Errorf("effect: %w", &inbox.Gap{Key: "k", Want: 1, Got: 3}), 425, "an earlier event of this key is missing\n"},
		{"refused", good(), fmt.Errorf("%w: no such order", receiver.ErrRefused), 422, "refused: no such order\n"},
		{"a failure", good(), errors.New("password of db is hunter2"), 500, "the event could not be processed\n"},
		{"a type to come", signed(`{"specversion":"1.0","type":"coffer.sink.ping.v1"}`), errors.New("not called"), 204, ""},
		{"no event", signed(`{}`), nil, 400, "malformed event: specversion is \"\" (allowed: 1.0)\n"},
		{"another's id", func() *http.Request {
			q := good()
			body, _ := committed(1, 1).MarshalJSON()
			k.Sign(q.Header, "e1", now, body)
			return q
		}(), nil, 400, "webhook-id is not the event's id 1-00-000000000000000100000000-1\n"},
		{"a copy made an hour ago", request(t, k, committed(1, 1), now.Add(-time.Hour)), nil, 401, ""},
		{"another's signature", request(t, keyOf(t, "k1", receiver.NewSecret()), committed(1, 1), now), nil, 401, "the signature does not verify with key \"k1\"\n"},
		{"too large", signed(strings.Repeat("x", receiver.MaxBody+1)), nil, 413, ""},
		{"GET", httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/hook", nil), nil, 405, ""},
		{"a form", httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/hook", nil), nil, 415, ""},
	} {
		handled, told, answer = nil, nil, c.answer
		w := httptest.NewRecorder()
		r.ServeHTTP(w, c.req)
		if w.Code != c.status || c.body != "" && w.Body.String() != c.body {
			t.Errorf("%s: %d %q, want %d %q", c.name, w.Code, w.Body, c.status, c.body)
		}
		if (w.Code == 425) != (w.Header().Get("Retry-After") == "1") || (w.Code >= 300) != (told != nil) {
			t.Errorf("%s: headers %v, told %v", c.name, w.Header(), told)
		}
		reaches := map[string]bool{"an event": true, "a gap": true, "refused": true, "a failure": true}[c.name]
		if (len(handled) == 1) != reaches || reaches && handled[0].ID() != committed(1, 1).ID() {
			t.Errorf("%s: handled %v", c.name, handled)
		}
	}
	if _, err := receiver.New(receiver.Config{Keys: []receiver.Key{k}}); err == nil {
		t.Error("a receiver that handles nothing")
	}
	if _, err := receiver.New(receiver.Config{Handle: func(context.Context, *event.Event) error { return nil }}); err == nil {
		t.Error("a receiver without keys")
	}
}

func TestMessage(t *testing.T) {
	e := committed(1, 3)
	if got, want := fmt.Sprintf("%+v", receiver.Message(e)), "{ID:1-00-000000000000000300000000-1 Key:1/shop/reservations/o-1/c Seq:3 Next:4 Midway:false}"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// After a restore, a reservation's events continue mid-sequence, because its earlier events belong to the previous
// incarnation.
func TestInOrderAfterARestore(t *testing.T) {
	f, db := inboxtest.New()
	defer db.Close()
	in, err := inbox.New(inbox.Config{Consumer: "points", FromStart: true})
	if err != nil {
		t.Fatal(err)
	}
	handle := receiver.InOrder(in, db, func(ctx context.Context, tx *sql.Tx, e *event.Event) error {
		_, err := tx.ExecContext(ctx, inboxtest.Log, fmt.Sprintf("%d-%d", e.At.Incarnation, e.Sequence()))
		return err
	})
	var gap *inbox.Gap
	for _, c := range []struct {
		incarnation uint64
		seq         int
		early       bool
	}{{1, 2, true}, {1, 1, false}, {1, 2, false}, {1, 3, false}, {2, 3, false}, {2, 5, true}, {2, 4, false}} {
		e := committed(1, c.seq)
		e.At.Incarnation = c.incarnation
		if err := handle(context.Background(), e); errors.As(err, &gap) != c.early || err != nil && !c.early {
			t.Errorf("event %d of incarnation %d: %v", c.seq, c.incarnation, err)
		}
	}
	if got, want := strings.Join(f.Logged(), " "), "1-1 1-2 1-3 2-3 2-4"; got != want {
		t.Errorf("effects of %s, want %s", got, want)
	}
}
