// Package history writes the past of the two businesses that "coffer demo --console" shows: a shop and a seller of
// credits.
//
// Each business puts its actions on a timeline, and an action may add later ones, as a sale adds its return. One node
// runs them in order through the API, with its clock set to each action's time. What lies in the future never runs, so
// the latest invoices are still to collect and the latest returns still owe money.
package history

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// The tenants of the two businesses.
const (
	ShopTenant    = "shop"
	CreditsTenant = "credits"
)

const (
	currency = "USD"
	day      = 24 * time.Hour
	// scanInterval lets the node's scanners keep up with a clock that passes several days in a second.
	scanInterval = 50 * time.Millisecond
)

// Options configures Write.
type Options struct {
	Store storage.Location // must be empty, and not in use
	Seed  uint64
	// Now is the end of the history, and must not be in the future. The history begins on the first of the month before,
	// in UTC.
	Now time.Time
	Log zerolog.Logger
}

// Write writes the history, and closes the store again.
func Write(ctx context.Context, opt Options) error {
	now := opt.Now.UTC()
	first := time.Date(now.Year(), now.Month()-1, 1, 0, 0, 0, 0, time.UTC)
	t := &timeline{first: first, last: now, now: first, rnd: rand.New(rand.NewPCG(opt.Seed, 0))}
	t.behind.Store(int64(time.Since(first)))

	err := serve(ctx, opt, t.clock(), func(url string) error {
		shopAPI := client.New(url, client.WithTenant(ShopTenant), client.WithoutBatching())
		defer shopAPI.Close()
		creditsAPI := client.New(url, client.WithTenant(CreditsTenant), client.WithoutBatching())
		defer creditsAPI.Close()

		(&shop{timeline: t, api: shopAPI}).plan()
		(&seller{timeline: t, api: creditsAPI}).plan()
		return t.run(ctx)
	})
	if err != nil {
		return fmt.Errorf("write the demo's history: %w", err)
	}
	return nil
}

// serve runs a node for as long as use takes.
func serve(ctx context.Context, opt Options, clock *db.Clock, use func(url string) error) error {
	cfg := node.DefaultConfig()
	cfg.Listen, cfg.Store, cfg.NodeID = "127.0.0.1:0", opt.Store.String(), "history"
	cfg.Expiry.Interval, cfg.Work.Interval = scanInterval, 2*scanInterval
	cfg.Backup.External = true // the demo's store needs no backup

	ready := make(chan string, 1)
	n, err := node.New(cfg, node.Deps{
		OpenStore: func(ctx context.Context) (kv.Store, error) { return opt.Store.Open(ctx, false) },
		StoreKind: opt.Store.Kind, Prefix: opt.Store.KeyPrefix(), Clock: clock, Log: opt.Log,
		OnReady: func(url string) { ready <- url },
	})
	if err != nil {
		return err
	}

	running, stop := context.WithCancel(ctx)
	defer stop()
	done := make(chan error, 1)
	go func() { done <- n.Run(running) }()

	select {
	case url := <-ready:
		err = use(url)
		stop()
		return errors.Join(err, <-done)
	case err := <-done:
		return errors.Join(err, ctx.Err())
	}
}

// action is something that a business does at one time.
type action func(context.Context) error

type appointment struct {
	time time.Time
	do   action
}

// timeline runs actions in the order of their times.
type timeline struct {
	first, last time.Time
	now         time.Time // of the running action
	rnd         *rand.Rand
	pending     []appointment // earliest first
	behind      atomic.Int64  // how far the node's clock is behind the machine's, in nanoseconds
}

// clock returns the node's clock. Its monotonic reading moves with its wall time, or the ledger would ignore the jumps.
func (t *timeline) clock() *db.Clock {
	machine := db.NewClock()
	return db.NewClockOf(func() (time.Time, time.Duration) {
		now := machine.Now().Add(-time.Duration(t.behind.Load()))
		return now, now.Sub(t.first)
	})
}

// at adds an action, unless its time is after the end of the history.
func (t *timeline) at(when time.Time, do action) {
	if when.After(t.last) {
		return
	}
	i := sort.Search(len(t.pending), func(i int) bool { return t.pending[i].time.After(when) })
	t.pending = slices.Insert(t.pending, i, appointment{when, do})
}

// after adds an action that follows the running one.
func (t *timeline) after(d time.Duration, do action) { t.at(t.now.Add(d), do) }

// daily repeats an action from now on, mostly around noon. usual is its count on an ordinary day of each weekday, from
// Sunday. A day varies by up to a third.
func (t *timeline) daily(usual [7]float64, do action) {
	for date := t.now.Truncate(day); !date.After(t.last); date = date.Add(day) {
		luck := 1 + (2*t.rnd.Float64()-1)/3

		for range int(usual[date.Weekday()] * t.growth(date) * luck) {
			when := date.Add(t.upTo(day/2) + t.upTo(day/2))
			if when.After(t.now) {
				t.at(when, do)
			}
		}
	}
}

// growth returns the size of the business on a date. It is 1 on the first day, and gains 0.01 a day.
func (t *timeline) growth(date time.Time) float64 { return 1 + 0.01*float64(date.Sub(t.first)/day) }

func (t *timeline) upTo(d time.Duration) time.Duration { return time.Duration(t.rnd.Int64N(int64(d))) }

func (t *timeline) chance(percent int) bool { return t.rnd.IntN(100) < percent }

func (t *timeline) run(ctx context.Context) error {
	for len(t.pending) > 0 {
		next := t.pending[0]
		t.pending, t.now = t.pending[1:], next.time
		t.behind.Store(min(t.behind.Load(), int64(time.Since(t.now)))) // the clock never goes back

		if err := next.do(ctx); err != nil {
			return fmt.Errorf("on %s: %w", t.now.Format(time.DateTime), err)
		}
	}
	return nil
}
