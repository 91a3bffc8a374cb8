package blackbox

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// paymentsEnv overrides the small default order count of TestChannelSimulation. A long run takes a few minutes:
//
//	COFFER_TEST_PAYMENTS=10000 go test ./node/internal/blackbox -run TestChannelSimulation -v -timeout 1h
const paymentsEnv = "COFFER_TEST_PAYMENTS"

// An unreliable channel runs against a node that repeatedly loses power. Responses are lost, late, duplicated and
// reordered, "not found" comes too early, and some payments are never reported. After the final statement, each
// payment matches the channel's truth, double payments have opened cases, each benefit counts once, and the books
// equal the statement to the cent.
func TestChannelSimulation(t *testing.T) {
	long.Test(t)
	testengine.OnlyEmbedded(t, "its disk is cut off")
	s := &simulation{T: t, disk: vfs.NewCrashableMem(), clock: &storetest.Clock{}, orders: 100}
	if n := os.Getenv(paymentsEnv); n != "" {
		if _, err := fmt.Sscan(n, &s.orders); err != nil {
			t.Fatal(err)
		}
	}
	s.start()
	funds := int64(100 * s.orders)
	budget := s.w.budget("SPRING", 4, funds, &cofferv1.BudgetPolicy{LateCommit: cofferv1.LateCommit_LATE_COMMIT_RECLAIM, MaxLifetime: durationpb.New(60 * 24 * time.Hour)})
	s.w.endpoint(&cofferv1.Channel{
		QuestionsPerSecond: 1000, NotFoundWindow: durationpb.New(48 * time.Hour), TakeLateSuccess: true, Statements: true, InStatementsWithin: durationpb.New(72 * time.Hour),
	}, s.answer)

	s.each("buy", s.orders, s.buy)
	s.days(8)
	s.each("hear late", s.orders, s.hearLate)
	s.cases(func(i int) []string {
		if s.twice(i) && s.paid(i) {
			return []string{fmt.Sprint("PART_PAID_TWICE o-", i), fmt.Sprint("OVERPAID o-", i)}
		}
		return nil
	})
	s.each("refund", s.orders, s.refund)
	s.days(8)
	bookings, net := s.statement()
	components := slices.Collect(slices.Chunk(bookings, 200))
	s.each("book", len(components), func(ctx context.Context, i int) error {
		_, err := s.w.client.BookStatement(ctx, &cofferv1.BookStatementRequest{Channel: "acme", Bookings: components[i]})
		return err
	})
	s.each("close", 2, func(ctx context.Context, _ int) error {
		_, err := s.w.client.CloseStatement(ctx, &cofferv1.Statement{Channel: "acme", StatementId: "s", FromDate: "2026-02-01", ToDate: "2026-06-01"})
		return err
	})
	s.each("hear of disputes", s.orders, s.hearOfDispute)
	s.days(1)
	s.cases(func(i int) []string {
		if s.disputed(i) {
			return []string{fmt.Sprint("UNDERPAID o-", i)}
		}
		return nil
	})
	s.compare(budget, funds, net)
	s.w.audit()
	t.Logf("%d orders, %d questions, power was cut %d times", s.orders, s.asked.Load(), s.cuts)
}

// simulation models a shop, its customers and their payment channel.
type simulation struct {
	*testing.T
	w      *world
	clock  *storetest.Clock
	orders int
	asked  atomic.Int64

	mu   sync.Mutex
	disk *vfs.MemFS
	cut  *vfs.MemFS // disk image from the last power cut, until a node starts on it
	cuts int
}

// start starts a node on the disk.
func (s *simulation) start() {
	var commits atomic.Uint64
	faults := &embedded.Faults{OnCommit: func() embedded.Fault {
		kinds := []embedded.FaultKind{embedded.FaultConflict, embedded.FaultUnknownLanded, embedded.FaultUnknownLost}
		if n := ledger.Hash64(commits.Add(1)); n%11 == 0 {
			return embedded.Fault{Kind: kinds[n/11%3]}
		}
		return embedded.Fault{}
	}}
	st := storetest.Open(s.T, testengine.Embedded(s.T, s.disk, faults), store.Options{Now: s.clock.Now})
	st.Clock = s.clock
	s.w = newWorld(s.T, st)
}

// powerCut captures the disk's current state.
func (s *simulation) powerCut() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cut == nil {
		s.cut = s.disk.CrashClone(vfs.CrashCloneCfg{})
	}
}

// restarted starts a node on the disk image of the last power cut, if there was one.
func (s *simulation) restarted() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cut == nil {
		return false
	}
	s.disk, s.cut = s.cut, nil
	s.cuts++
	s.start()
	return true
}

// each makes n concurrent calls and cuts power when half have completed. It retries the rest on the next node, and
// cuts power again while many remain.
func (s *simulation) each(what string, n int, call func(ctx context.Context, i int) error) {
	s.Helper()
	answered, left := make([]bool, n), n
	for again := true; again; again = s.restarted() {
		last := left / 2
		if left < 100 && left < n {
			last = -1
		}
		var g errgroup.Group
		g.SetLimit(8)
		ctx, stop := context.WithCancel(context.Background())
		var mu sync.Mutex
		for i := range n {
			mu.Lock()
			skip := answered[i]
			mu.Unlock()
			if skip {
				continue
			}
			g.Go(func() error {
				err := call(ctx, i)
				mu.Lock()
				defer mu.Unlock()
				if ctx.Err() != nil {
					return nil // the node is down, so the response is lost
				}
				if err != nil {
					s.Errorf("%s %d: %v", what, i, err)
				}
				answered[i] = true
				if left--; left == last {
					s.powerCut()
					stop()
				}
				return nil
			})
		}
		_ = g.Wait()
		stop()
	}
}

// days advances the clock hour by hour and runs the node's background work. It occasionally cuts power during payment
// queries.
func (s *simulation) days(n int) {
	s.Helper()
	ctx := context.Background()
	for range 24 * n {
		s.w.expire(time.Hour)
		for {
			due, err := s.w.store.Due.DuePayments(ctx, "default", 1)
			if err != nil {
				s.Fatal(err)
			}
			if len(due) == 0 {
				break
			}
			s.w.scanPayments(time.Second)
			s.restarted()
		}
		if err := s.w.work.Pass(ctx); err != nil { // applies facts that could not be applied immediately
			s.Fatal(err)
		}
	}
}

// cases checks the open cases against the expected ones.
func (s *simulation) cases(of func(i int) []string) {
	s.Helper()
	var want, got []string
	for i := range s.orders {
		want = append(want, of(i)...)
	}
	for req := (&cofferv1.ListCasesRequest{PageSize: 1000}); ; {
		res, err := s.w.client.ListCases(context.Background(), req)
		if err != nil {
			s.Fatal(err)
		}
		for _, c := range res.GetCases() {
			if c.GetCloseTime() == nil && c.GetKind() != "STUCK_UNKNOWN" {
				got = append(got, c.GetKind()+" "+c.GetOrderId())
			}
		}
		if req.PageToken = res.GetNextPageToken(); req.PageToken == "" {
			break
		}
	}
	slices.Sort(want)
	slices.Sort(got)
	if !slices.Equal(got, want) {
		s.Errorf("cases are %q, want %q", got, want)
	}
}

// compare checks payments, benefits and totals against the ground truth.
func (s *simulation) compare(budget string, funds, net int64) {
	s.Helper()
	rest, committed, reversed := int64(0), int64(0), int64(0)
	for i := range s.orders {
		want, left := "FAILED", int64(0)
		if s.paid(i) {
			want, left = "SUCCEEDED", 10000
		}
		if s.refunded(i) && !s.twice(i) {
			left -= 3000
			reversed += 30
		}
		if s.disputed(i) {
			left -= 2000
		}
		p := s.w.payment(fmt.Sprint("p-", i), want).GetPayment()
		if rest += p.GetRestMinor(); p.GetRestMinor() != left {
			s.Errorf("%s has %d left, want %d: %v", p.GetPaymentId(), p.GetRestMinor(), left, p)
		}
		if s.twice(i) {
			rest += s.w.payment(fmt.Sprint("q-", i), map[bool]string{true: "REFUNDED", false: "SUCCEEDED"}[s.paid(i)]).GetPayment().GetRestMinor()
		}
		if s.paid(i) || s.twice(i) {
			committed += 100
		}
	}
	if rest != net {
		s.Errorf("payments come to %d, the channel's statement to %d", rest, net)
	}
	s.w.expect(budget, funds, funds-committed+reversed, 0, committed, reversed)
	if strings.Contains(fmt.Sprint(s.w.entries(budget)), "EXPIRE") {
		s.Error("a hold has expired whose payment was open")
	}
}
