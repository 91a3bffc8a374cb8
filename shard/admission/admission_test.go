package admission

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

func commands(slots int64) Config {
	return Config{Name: "pending", Things: "commands", Slots: slots, Retry: 100 * time.Millisecond}
}

// takeAll acquires single slots for a tenant until it is rejected.
func takeAll(t *testing.T, p *Limit, tenant string) (got int, r *ledger.Rejection) {
	t.Helper()
	for {
		if _, r = p.Acquire(tenant, 1); r != nil {
			if !errors.Is(r, &ledger.Rejection{Code: ledger.Overloaded}) || r.RetryAfter <= 0 {
				t.Fatalf("refused with %v after %s", r, r.RetryAfter)
			}
			return got, r
		}
		got++
	}
}

// However many tenants saturate the limit, a new tenant gets as many slots as each of them.
func TestNobodyTakesEverything(t *testing.T) {
	for _, c := range []struct{ hot, each int }{{1, 600}, {2, 400}, {5, 200}, {11, 100}} {
		p := New(commands(1200))
		got := make([]int, c.hot)
		for more := true; more; { // round-robin, so that all tenants are busy at once
			more = false
			for i := range got {
				if _, r := p.Acquire(fmt.Sprint("hot ", i), 1); r == nil {
					got[i]++
					more = true
				}
			}
		}
		for i, n := range got {
			if n < c.each-1 || n > c.each+1 {
				t.Errorf("%d hot tenants: number %d has %d slots, want %d", c.hot, i, n, c.each)
			}
		}
		if free := 1200 - p.InUse(); free < int64(c.each-c.hot) {
			t.Errorf("%d hot tenants leave %d slots, want %d", c.hot, free, c.each)
		}
		if n, _ := takeAll(t, p, "quiet"); n < c.each/2-c.hot {
			t.Errorf("%d hot tenants leave a quiet one %d slots, want half of %d", c.hot, n, c.each)
		}
	}
}

func TestRefusalSaysWhoAndWhat(t *testing.T) {
	p := New(commands(100))
	n, r := takeAll(t, p, "acme")
	if n != 50 {
		t.Errorf("a tenant alone has %d slots, want 50", n)
	}
	want := `OVERLOADED: pending 51 commands of tenant "acme" exceed its share of this node: reduce concurrency (allowed: 50)`
	if got := r.Error(); !strings.HasPrefix(got, want) {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if _, r := p.Acquire("other", 51); r == nil || r.Value != "101" || r.Limit != "100" || r.RetryAfter != 100*time.Millisecond || strings.Contains(r.Message, "one call") {
		t.Errorf("no room: %+v", r)
	}
	if st := p.Stats(); st != (Stats{Taken: 50, Most: 50, Tenants: 1, Full: 51, Held: 1}) {
		t.Errorf("stats %+v", st)
	}
}

// A call that exceeds its tenant's share is admitted once the tenant's other calls finish.
func TestLargeCallIsLetInAlone(t *testing.T) {
	c := commands(100)
	c.Each.Open = 10
	p := New(c)
	small, r := p.Acquire("acme", 1)
	if r != nil {
		t.Fatal(r)
	}
	if _, r = p.Acquire("acme", 80); r == nil || r.Value != "81" || r.Limit != "10" {
		t.Errorf("beside another: %v", r)
	}
	p.Release(small, 1)
	large, r := p.Acquire("acme", 80)
	if r != nil {
		t.Fatal(r)
	}
	if _, r = p.Acquire("acme", 1); r == nil {
		t.Error("another beside the large one")
	}
	if _, r = p.Acquire("other", 21); r == nil || r.Limit != "100" {
		t.Errorf("above all slots: %v", r)
	}
	if left := p.Release(large, 80); left != 0 {
		t.Errorf("%d slots are taken after all", left)
	}
}

// Internal work is admitted even if too few slots are free, and reduces the tenants' shares while it runs.
func TestOwnPlacesCountForNobody(t *testing.T) {
	p := New(commands(100))
	for i := range 20 {
		takeAll(t, p, fmt.Sprint("t", i))
	}
	before := p.Stats()
	if free := 100 - before.Taken; free >= 20 {
		t.Fatalf("%d slots are free, which tests nothing", free)
	}
	p.AcquireExempt(40)
	if st := p.Stats(); st.Taken != before.Taken+40 || st.Tenants != before.Tenants || st.Most != before.Most || st.Full != before.Full {
		t.Errorf("with the node's own %+v, before %+v", st, before)
	}
	if _, r := p.Acquire("another", 1); r == nil || r.Value != fmt.Sprint(before.Taken+41) || r.Limit != "100" {
		t.Errorf("above all slots: %v", r)
	}
	if left := p.Release(nil, 40); left != before.Taken {
		t.Errorf("%d taken, want %d", left, before.Taken)
	}
}

// A call that exceeds both its tenant's share and the free slots is reported and counted as over its share.
func TestPartComesBeforeRoom(t *testing.T) {
	p := New(commands(60))
	if _, r := p.Acquire("acme", 30); r != nil {
		t.Fatal(r)
	}
	_, r := p.Acquire("acme", 37)
	if r == nil || r.Value != "67" || r.Limit != "30" || !strings.Contains(r.Message, `tenant "acme"`) {
		t.Errorf("got %v", r)
	}
	p.AcquireExempt(70)
	if _, r = p.Acquire("acme", 1); r == nil || r.Value != "31" || r.Limit != "0" {
		t.Errorf("on a node that is more than full: %v", r)
	}
	if st := p.Stats(); st != (Stats{Taken: 100, Most: 30, Tenants: 1, Held: 38}) {
		t.Errorf("stats %+v", st)
	}
}

// A call that exceeds the total capacity can never succeed, and the error says so.
func TestCallAboveAllPlaces(t *testing.T) {
	p := New(commands(100))
	_, r := p.Acquire("acme", 101)
	if r == nil || r.Value != "101" || r.Limit != "100" || !strings.Contains(r.Message, "send fewer per call") {
		t.Errorf("got %v", r)
	}
	if st := p.Stats(); st != (Stats{Full: 101}) {
		t.Errorf("stats %+v", st)
	}
}

// A rejection reports the value that exceeded the limit, even if slots are released concurrently.
func TestRefusalNamesWhatItCounted(t *testing.T) {
	p := New(commands(8))
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for range 5000 {
				s, r := p.Acquire("acme", 1)
				switch {
				case r == nil:
					runtime.Gosched() // hold the slot long enough to cause contention
					p.Release(s, 1)
				case r.Value != "5" || r.Limit != "4":
					t.Errorf("refused %s of %s", r.Value, r.Limit)
					return
				}
			}
		})
	}
	wg.Wait()
}

// A rate limit allows the sustained rate plus an initial burst, and returns a retry delay.
func TestRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := commands(1_000_000)
		c.Own = map[string]TenantLimits{"slow": {Rate: 100}}
		p := New(c)
		second := func(tenant string) (n int) {
			end := time.Now().Add(time.Second)
			for time.Now().Before(end) {
				s, r := p.Acquire(tenant, 1)
				if r == nil {
					n++
					p.Release(s, 1)
					time.Sleep(time.Millisecond)
					continue
				}
				if r.Field != "rate" || r.Limit != "100" || r.RetryAfter < time.Millisecond || r.RetryAfter > 10*time.Millisecond {
					t.Fatalf("refused: %v after %s", r, r.RetryAfter)
				}
				time.Sleep(r.RetryAfter)
			}
			return n
		}
		for i, want := range []int{200, 100, 100} {
			if n := second("slow"); n < want-1 || n > want+1 {
				t.Errorf("second %d: %d commands, want %d", i, n, want)
			}
		}
		if n := second("fast"); n != 1000 {
			t.Errorf("a tenant without a rate had %d commands, want all 1000", n)
		}
		// A large call is admitted in full and delays later calls.
		time.Sleep(10 * time.Second)
		if s, r := p.Acquire("slow", 1000); r != nil {
			t.Fatal(r)
		} else {
			p.Release(s, 1000)
		}
		if _, r := p.Acquire("slow", 1); r == nil || r.RetryAfter != 9*time.Second {
			t.Errorf("after a batch of ten seconds: %v", r)
		}
	})
}

// Idle tenants are evicted, unless they hold slots or are still rate limited.
func TestTenantsThatCameBy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := commands(1 << 20)
		c.Own = map[string]TenantLimits{"in debt": {Rate: 1}}
		p := New(c)
		kept, r := p.Acquire("kept", 3)
		if r != nil {
			t.Fatal(r)
		}
		if s, r := p.Acquire("in debt", 100); r != nil {
			t.Fatal(r)
		} else {
			p.Release(s, 100)
		}
		most := 0
		for i := range 100_000 {
			s, r := p.Acquire(fmt.Sprint("passer-by ", i), 1)
			if r != nil {
				t.Fatal(r)
			}
			p.Release(s, 1)
			most = max(most, len(p.tenants))
		}
		if most > minSweep {
			t.Errorf("%d tenants were in mind, want at most %d", most, minSweep)
		}
		if p.tenants["kept"] != kept || p.Stats().Most != 3 {
			t.Errorf("a tenant with slots was forgotten: %+v", p.Stats())
		}
		if _, r := p.Acquire("in debt", 1); r == nil {
			t.Error("a tenant's rate was forgotten")
		}
	})
}

func TestPlacesUnderContention(t *testing.T) {
	p := New(commands(64))
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			for j := range 2000 {
				s, r := p.Acquire(fmt.Sprint("t", i%3), 1+j%4)
				if r != nil {
					continue
				}
				if n := p.InUse(); n > 64 {
					t.Errorf("%d of 64 slots are taken", n)
				}
				p.Release(s, 1+j%4)
			}
		})
	}
	wg.Wait()
	if st := p.Stats(); st.Taken != 0 || st.Most != 0 || st.Tenants != 0 {
		t.Errorf("after all: %+v", st)
	}
}

// BenchmarkTake measures the cost of a slot with one tenant and with many.
func BenchmarkTake(b *testing.B) {
	c := commands(1 << 20)
	for name, limits := range map[string]TenantLimits{"plain": {}, "rate": {Rate: 1 << 40}} {
		b.Run(name, func(b *testing.B) {
			c.Each = limits
			p := New(c)
			b.ReportAllocs()
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					s, r := p.Acquire("acme", 1)
					if r != nil {
						b.Error(r)
						return
					}
					p.Release(s, 1)
				}
			})
		})
	}
}
