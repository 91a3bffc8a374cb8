//go:build linux

package main

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	receiverPort = 8080
	// slowAnswer is how long a slow receiver takes for an event.
	slowAnswer = 3 * time.Second
)

// A checkout is an order as its caller saw it.
type checkout struct {
	caller       string
	began, ended time.Time // ended is zero while it runs
	held         bool      // the cart was accepted
	paid         bool      // the commit was acknowledged
}

// An event reports that an order was committed or has expired.
type event struct {
	id                 string
	happened, received time.Time
}

// records holds what the callers and the receiver have seen, by order.
type records struct {
	checkouts map[string]checkout
	due       map[string]time.Time // when each abandoned hold should expire
	events    map[string][]event   // without repeated deliveries
}

// books collects the records, and is the webhook's receiver. It is safe for concurrent use.
type books struct {
	slow atomic.Bool

	mu   sync.Mutex
	seen records
}

func newBooks() *books {
	return &books{seen: records{map[string]checkout{}, map[string]time.Time{}, map[string][]event{}}}
}

func (b *books) begin(caller, order string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.seen.checkouts[order] = checkout{caller: caller, began: time.Now()}
}

func (b *books) hold(order string) {
	b.mu.Lock()
	defer b.mu.Unlock()

	c := b.seen.checkouts[order]
	c.held = true
	b.seen.checkouts[order] = c
}

func (b *books) end(order string, paid bool) {
	b.mu.Lock()
	defer b.mu.Unlock()

	c := b.seen.checkouts[order]
	c.ended, c.paid = time.Now(), paid
	b.seen.checkouts[order] = c
}

func (b *books) abandon(order string, due time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.seen.due[order] = due
}

func (b *books) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body struct {
		ID   string
		Time time.Time
		Data struct {
			Order string `json:"order_id"`
		}
	}
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if b.slow.Load() {
		time.Sleep(slowAnswer)
	}
	if body.Data.Order == "" {
		return // a ping
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	earlier := b.seen.events[body.Data.Order]
	repeated := slices.ContainsFunc(earlier, func(e event) bool { return e.id == body.ID })
	if !repeated {
		b.seen.events[body.Data.Order] = append(earlier, event{body.ID, body.Time, time.Now()})
	}
}

// read returns a copy of the records.
func (b *books) read() records {
	b.mu.Lock()
	defer b.mu.Unlock()
	return records{maps.Clone(b.seen.checkouts), maps.Clone(b.seen.due), maps.Clone(b.seen.events)}
}
