package orders

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// readMeter counts the reads of an engine.
type readMeter struct {
	*distant.Store
	reads atomic.Int64
}

type meteredTx struct {
	kv.Tx
	m *readMeter
}

type meteredReader struct {
	kv.Reader
	m *readMeter
}

func (m *readMeter) Begin(ctx context.Context) (kv.Tx, error) {
	tx, err := m.Store.Begin(ctx)
	return meteredTx{tx, m}, err
}

func (t meteredTx) Snapshot() kv.Reader     { return meteredReader{t.Tx.Snapshot(), t.m} }
func (t meteredTx) Get(key []byte) kv.Value { return meteredReader{t.Tx, t.m}.Get(key) }

func (t meteredTx) Range(r kv.Range, opt kv.RangeOptions) kv.Rows {
	return meteredReader{t.Tx, t.m}.Range(r, opt)
}

func (r meteredReader) Get(key []byte) kv.Value {
	r.m.reads.Add(1)
	return r.Reader.Get(key)
}

func (r meteredReader) Range(keys kv.Range, opt kv.RangeOptions) kv.Rows {
	r.m.reads.Add(1)
	return r.Reader.Range(keys, opt)
}

const nearby = time.Millisecond

// onSale runs a test in fake time on a campaign whose code SAVE20 has one of its two uses left, and 95 of its funds.
func onSale(t *testing.T, distance time.Duration, test func(s *shop, m *readMeter)) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := &readMeter{Store: testengine.Distant(t, testengine.Embedded(t, vfs.NewMem(), nil), distance)}
		s := openShop(t, storetest.Open(t, m, store.Options{}))
		s.budget("sale", 1, 100)
		s.must(own("warm", 1, s.code("SAVE20", "sale", coupon.Shared, coupon.Terms{Uses: 2, PerCustomer: 1})))
		m.reads.Store(0)
		test(s, m)
	})
}

func queryOf(customer, code string) store.CodeQuery {
	return store.CodeQuery{Tenant: tenant, Code: code, Order: customer, Attributes: own(customer, 0).Attributes}
}

// verdict returns the code of a check's refusal or error, or "".
func verdict(check store.CodeCheck, err error) ledger.Code {
	if r, ok := err.(*ledger.Rejection); ok { //nolint:errorlint // never wrapped
		return r.Code
	}
	if check.Refusal != nil {
		return check.Refusal.Code
	}
	return ""
}

func (s *shop) checks(want ledger.Code, customer string) {
	s.t.Helper()
	wantValue(s.t, "the check of "+customer, verdict(s.CheckCode(s.t.Context(), queryOf(customer, "SAVE20"))), want)
}

func wantValue[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// arriveEvery runs n callers that arrive one after another.
func arriveEvery(gap time.Duration, n int, call func(i int)) {
	var callers sync.WaitGroup
	for i := range n {
		callers.Go(func() { call(i) })
		time.Sleep(gap)
	}
	callers.Wait()
}

const (
	readsOfGroup    = 6 // incarnation, code, budget, buckets, shares and their counter
	readsOfCustomer = 3 // order, guesses and uses
)

func TestChecksShareReadsAndCommits(t *testing.T) {
	for name, want := range map[string]ledger.Code{"open": "", "sold out": ledger.InsufficientBudget} {
		t.Run(name, func(t *testing.T) {
			onSale(t, nearby, func(s *shop, m *readMeter) {
				if want != "" {
					s.must(own("rest", 1, from("sale", 95)))
					m.reads.Store(0)
				}

				counts := m.Measure(func() {
					arriveEvery(time.Microsecond, 64, func(i int) { s.checks(want, fmt.Sprint("c", i)) })
				})

				// The first caller does not wait for the others.
				wantValue(s.t, "commits", counts.Commits, 2)
				wantValue(s.t, "round trips", counts.Trips(), 2*3)
				wantValue(s.t, "reads", m.reads.Load(), 2*readsOfGroup+64*readsOfCustomer)
			})
		})
	}
}

func TestFullGroupOfChecks(t *testing.T) {
	const buckets, checks = 12, 128
	onSale(t, nearby, func(s *shop, m *readMeter) {
		s.budget("wide", buckets, 1200)
		s.must(own("first", 1, s.code("WIDE20", "wide", coupon.Shared, coupon.Terms{Uses: coupon.Unlimited, PerCustomer: 1})))
		m.reads.Store(0)

		var queries []store.CodeQuery
		for i := range checks {
			queries = append(queries, queryOf(fmt.Sprint("buyer", i), "WIDE20"))
		}
		counts := m.Measure(func() {
			results, errs := s.CheckCodes(s.t.Context(), queries)
			for i := range results {
				wantValue(s.t, "verdict", verdict(results[i], errs[i]), "")
				wantValue(s.t, "available", results[i].Available, 1195)
				wantValue(s.t, "uses", results[i].Used, 1)
			}
		})

		const furtherCounters = buckets - 1
		const sharedRows = 1 // two of these customers have the same row of guesses
		wantValue(s.t, "commits", counts.Commits, 1)
		wantValue(s.t, "round trips", counts.Trips(), 3)
		wantValue(s.t, "reads", m.reads.Load(), readsOfGroup+furtherCounters+checks*readsOfCustomer-sharedRows)
	})
}

func TestCheckCountsUsesOnlyOnRequest(t *testing.T) {
	const buckets = 12
	for name, c := range map[string]struct {
		count                   store.UseCount
		maximum, used, counters int64
	}{
		"by default":        {store.CountAlways, coupon.Unlimited, 1, buckets},
		"with a maximum":    {store.CountIfCapped, 1000, 1, buckets},
		"without a maximum": {store.CountIfCapped, coupon.Unlimited, 0, 1},
		"never":             {store.CountNever, 1000, 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			onSale(t, nearby, func(s *shop, m *readMeter) {
				s.budget("wide", buckets, 1200)
				s.must(own("first", 1, s.code("WIDE20", "wide", coupon.Shared, coupon.Terms{Uses: c.maximum, PerCustomer: 1})))
				m.reads.Store(0)

				q := queryOf("buyer", "WIDE20")
				q.Count = c.count
				counts := m.Measure(func() {
					check, err := s.CheckCode(s.t.Context(), q)
					wantValue(s.t, "verdict", verdict(check, err), "")
					wantValue(s.t, "uses", check.Used, c.used)
				})

				wantValue(s.t, "round trips", counts.Trips(), 3)
				wantValue(s.t, "reads", m.reads.Load(), readsOfGroup-1+c.counters+readsOfCustomer)
			})
		})
	}
}

// busyTrip is a round trip to a nearby store under load.
const busyTrip = 20 * time.Millisecond

func TestLoadMakesGroupsOfChecksLarger(t *testing.T) {
	const checks = 300
	for _, distance := range []time.Duration{nearby, 3 * nearby} {
		t.Run(distance.String(), func(t *testing.T) {
			onSale(t, distance, func(s *shop, m *readMeter) {
				m.SetRoundTrip(busyTrip)
				counts := m.Measure(func() {
					arriveEvery(7*time.Millisecond, checks, func(i int) { s.checks("", fmt.Sprint("c", i)) })
				})

				if counts.Commits >= checks/10 {
					s.t.Errorf("commits: got %d, want under %d", counts.Commits, checks/10)
				}
			})
		})
	}
}

func TestLoneCheckWaitsForNoGroup(t *testing.T) {
	onSale(t, nearby, func(s *shop, m *readMeter) {
		m.SetRoundTrip(15 * nearby)
		for range 5 {
			began := time.Now()
			s.checks("", "ann")
			wantValue(s.t, "round trips", float64(time.Since(began))/float64(15*nearby), 3)
		}
	})
}

func TestDistantChecksDoNotWaitForEachOther(t *testing.T) {
	const far = 100 * time.Millisecond
	onSale(t, far, func(s *shop, m *readMeter) {
		counts := m.Measure(func() {
			arriveEvery(2*time.Millisecond, 300, func(i int) {
				began := time.Now()
				s.checks("", fmt.Sprint("c", i))
				if trips := float64(time.Since(began)) / float64(far); trips > 3.25 {
					s.t.Errorf("check %d took %v round trips", i, trips)
				}
			})
		})
		wantValue(s.t, "commits", counts.Commits, 25)
	})
}

func TestCheckSeesWhatPrecedesIt(t *testing.T) {
	onSale(t, nearby, func(s *shop, m *readMeter) {
		var earlier sync.WaitGroup
		m.SetRoundTrip(10 * nearby)
		earlier.Go(func() { s.checks("", "early") })
		time.Sleep(21 * nearby)

		m.SetRoundTrip(nearby)
		s.must(own("rest", 1, from("sale", 95)))
		s.checks(ledger.InsufficientBudget, "late")
		s.checks("", "warm") // has its own hold
		earlier.Wait()
	})
}

func TestGuessesOfOneGroupCountInOrder(t *testing.T) {
	onSale(t, nearby, func(s *shop, _ *readMeter) {
		var queries []store.CodeQuery
		var want []ledger.Code
		add := func(customer, code string, result ledger.Code) {
			queries, want = append(queries, queryOf(customer, code)), append(want, result)
		}
		for i := range 9 {
			add("eve", fmt.Sprint("WRONG", i), ledger.CodeRefused)
		}
		add("eve", "WRONG0", ledger.CodeRefused) // counts once
		add("eve", "SAVE20", "")
		add("eve", "WRONG9", ledger.CodeRefused)
		add("eve", "SAVE20", ledger.TooManyGuesses)
		add("ann", "SAVE20", "")

		checks, errs := s.CheckCodes(s.t.Context(), queries)
		for i := range want {
			wantValue(s.t, fmt.Sprint("check ", i), verdict(checks[i], errs[i]), want[i])
		}
		s.checks(ledger.TooManyGuesses, "eve")
	})
}

func TestGuessesOfOverlappingGroupsCountExactly(t *testing.T) {
	onSale(t, trip, func(s *shop, _ *readMeter) {
		var answered atomic.Int64
		arriveEvery(time.Millisecond, 40, func(i int) {
			checks, errs := s.CheckCodes(s.t.Context(), []store.CodeQuery{queryOf("eve", fmt.Sprint("WRONG", i)), queryOf("ann", "SAVE20")})
			if verdict(checks[0], errs[0]) != ledger.TooManyGuesses {
				answered.Add(1)
			}
			wantValue(s.t, "the bystander", verdict(checks[1], errs[1]), "")
		})
		wantValue(s.t, "answered guesses", answered.Load(), 10)
	})
}

func TestBadCheckFailsAlone(t *testing.T) {
	onSale(t, nearby, func(s *shop, _ *readMeter) {
		err := s.DB().Run(s.t.Context(), func(tx kv.Tx, _ kv.Attempt) error {
			tx.Set(s.DB().Keys.Budget(storetest.Budget("broken")), []byte{0xff})
			return nil
		})
		wantValue(s.t, "error", err, nil)
		corrupt := queryOf("bob", "SAVE20")
		corrupt.Budget = storetest.Budget("broken")

		checks, errs := s.CheckCodes(s.t.Context(), []store.CodeQuery{queryOf("ann", "SAVE20"), corrupt, queryOf("cy", ""), queryOf("di", "SAVE20")})
		for i, want := range []ledger.Code{"", ledger.Corrupt, ledger.InvalidArgument, ""} {
			wantValue(s.t, fmt.Sprint("check ", i), verdict(checks[i], errs[i]), want)
		}
	})
}

func TestCheckOfAGoneCallerIsDropped(t *testing.T) {
	onSale(t, nearby, func(s *shop, m *readMeter) {
		impatient, cancel := context.WithTimeout(s.t.Context(), nearby)
		defer cancel()

		arriveEvery(time.Microsecond, 10, func(i int) {
			if i < 2 {
				s.checks("", "ann")
				return
			}
			wantValue(s.t, "verdict", verdict(s.CheckCode(impatient, queryOf("bob", "SAVE20"))), ledger.Unavailable)
		})
		wantValue(s.t, "reads", m.reads.Load(), 2*(readsOfGroup+readsOfCustomer))
	})
}
