package blackbox

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// indexAll indexes all pending entries and returns their number.
func indexAll(s *storetest.Store) (entries int) {
	s.Helper()
	for {
		n, more, err := s.Lists.Follow(context.Background())
		if err != nil {
			s.Fatal(storetest.Causes(err))
		}
		if entries += n; !more {
			return entries
		}
	}
}

// listOrders returns the orders of all pages of a query.
func listOrders(s *storetest.Store, q lists.Query, size int) (orders []string) {
	s.Helper()
	if q.Budget.Key == "" {
		q.Budget = storetest.Budget("spring")
	}
	for p := (db.Page{Size: size}); ; {
		page, err := s.Lists.List(context.Background(), q, p)
		if err != nil {
			s.Fatal(storetest.Causes(err))
		}
		for _, f := range page.Found {
			orders = append(orders, f.Key.Order)
		}
		if p.Token = page.Next; page.Next == "" {
			return orders
		}
	}
}

func wantOrders(t *testing.T, what string, got []string, orders ...string) {
	t.Helper()
	if !slices.Equal(got, orders) {
		t.Errorf("%s: %v, want %v", what, got, orders)
	}
}

func TestLists(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Must(storetest.Create("spring", 4, ledger.Policy{}), storetest.Create("other", 1, ledger.Policy{}),
		storetest.OnBudget(ledger.OpFund, "spring", "f", 10_000), storetest.OnBudget(ledger.OpFund, "other", "f2", 10))
	for i := range 6 {
		s.Must(storetest.Reserve("spring", fmt.Sprint("o", i), 10))
		s.Clock.Advance(time.Minute)
	}
	s.Must(storetest.Reserve("other", "x", 1), storetest.On(ledger.OpCommit, "o1", "p-1", 0))
	if n := indexAll(s); n < 9 {
		t.Errorf("%d entries were indexed", n)
	}
	reserved, newest := lists.Query{State: ledger.StateReserved}, lists.Query{NewestFirst: true}
	wantOrders(t, "held", listOrders(s, reserved, 2), "o0", "o2", "o3", "o4", "o5")
	s.Must(storetest.On(ledger.OpRelease, "o3", "", 0), storetest.On(ledger.OpReverse, "o1", "r-1", 4))
	wantOrders(t, "held, before the index has followed", listOrders(s, reserved, 0), "o0", "o2", "o4", "o5")
	if n := indexAll(s); n != 2 {
		t.Errorf("%d new entries were indexed, want 2", n)
	}
	wantOrders(t, "held, after it has", listOrders(s, reserved, 1), "o0", "o2", "o4", "o5")
	wantOrders(t, "refunded in part", listOrders(s, lists.Query{State: ledger.StatePartlyReversed}, 0), "o1")
	wantOrders(t, "committed", listOrders(s, lists.Query{State: ledger.StateCommitted}, 0))
	wantOrders(t, "all", listOrders(s, lists.Query{}, 2), "o0", "o1", "o2", "o3", "o4", "o5")
	wantOrders(t, "all, newest first", listOrders(s, newest, 4), "o5", "o4", "o3", "o2", "o1", "o0")
	wantOrders(t, "older than 4 minutes", listOrders(s, lists.Query{OlderThan: 4 * time.Minute}, 0), "o0", "o1")
	wantOrders(t, "newer than 2 minutes", listOrders(s, lists.Query{NewerThan: 2 * time.Minute, NewestFirst: true}, 1), "o5", "o4")
	wantOrders(t, "in between", listOrders(s, lists.Query{OlderThan: 2 * time.Minute, NewerThan: 4 * time.Minute}, 1), "o2", "o3")
	wantOrders(t, "another budget", listOrders(s, lists.Query{Budget: storetest.Budget("other")}, 0), "x")
	s.Audit()
}

// A customer's orders are found across budgets.
func TestListByAttribute(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.Create("summer", 1, ledger.Policy{}),
		storetest.OnBudget(ledger.OpFund, "spring", "f", 100), storetest.OnBudget(ledger.OpFund, "summer", "f2", 100))
	for i := range 6 {
		c := storetest.Reserve([]string{"spring", "summer"}[i%2], fmt.Sprint("o", i), 1)
		c.Attributes = []ledger.Attribute{{Name: "code", Value: fmt.Sprint("A", i/3)}, {Name: "customer", Value: fmt.Sprint("c", i/4)}}
		s.Must(c)
		s.Clock.Advance(time.Second)
	}
	s.Must(storetest.On(ledger.OpRelease, "o1", "", 0))
	indexAll(s)
	all, c0 := ledger.BudgetID{Tenant: "t1"}, []ledger.Attribute{{Name: "customer", Value: "c0"}}
	for what, c := range map[string]struct {
		q    lists.Query
		want string
	}{
		"customer":            {lists.Query{Budget: all, Attributes: c0}, "[o0 o1 o2 o3]"},
		"with code":           {lists.Query{Budget: all, Attributes: append([]ledger.Attribute{{Name: "code", Value: "A1"}}, c0...)}, "[o3]"},
		"in a budget":         {lists.Query{Budget: storetest.Budget("summer"), Attributes: c0, NewestFirst: true}, "[o3 o1]"},
		"in a state":          {lists.Query{Budget: all, Attributes: c0, State: ledger.StateReleased}, "[o1]"},
		"of another customer": {lists.Query{Budget: all, Attributes: []ledger.Attribute{{Name: "customer", Value: "c"}}}, "[]"},
	} {
		page, err := s.Lists.List(t.Context(), c.q, db.Page{})
		if err != nil {
			t.Fatal(storetest.Causes(err))
		}
		got := []string{}
		for _, f := range page.Found {
			got = append(got, f.Key.Order)
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: %v, want %s", what, got, c.want)
		}
	}
}

// An order is found by its own ID and by every ID in its commands.
func TestFind(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Must(storetest.Create("spring", 1, ledger.Policy{LateCommit: ledger.LateReclaim}), storetest.OnBudget(ledger.OpFund, "spring", "f", 100))
	held := storetest.Reserve("spring", "o1", 10)
	held.Correlation = "cart-7"
	refund := storetest.On(ledger.OpReverse, "o1", "r-1", 4)
	refund.Correlation = "ticket-9"
	s.Must(held, storetest.On(ledger.OpCommit, "o1", "p-1", 0), refund, storetest.Reserve("spring", "o2", 1))
	s.Clock.Advance(time.Hour)
	s.Must(storetest.On(ledger.OpExpire, "o2", "", 0), storetest.On(ledger.OpCommit, "o2", "p-2", 0))
	indexAll(s)
	for id, order := range map[string]string{
		"o1": "o1", "p-1": "o1", "r-1": "o1", "cart-7": "o1", "ticket-9": "o1", "o2": "o2", "p-2": "o2", "late_commit": "", "f": "", "o": "",
	} {
		f, err := s.Lists.Find(context.Background(), "t1", id, db.Page{})
		if err != nil {
			t.Fatal(storetest.Causes(err))
		}
		if found := f.Reservations; order == "" && len(found) != 0 || order != "" && (len(found) != 1 || found[0].Key.Order != order) || f.Next != "" {
			t.Errorf("%s finds %+v, want %q", id, f, order)
		}
	}
	if f, err := s.Lists.Find(context.Background(), "t2", "p-1", db.Page{}); err != nil || len(f.Reservations) != 0 {
		t.Errorf("another tenant finds %+v, %v", f, err)
	}
}

func TestListRefusals(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Must(storetest.Create("spring", 1, ledger.Policy{}))
	spring := storetest.Budget("spring")
	if page, err := s.Lists.List(t.Context(), lists.Query{Budget: spring}, db.Page{}); err != nil || !page.Incomplete {
		t.Errorf("without an index: %+v, %v", page, err)
	}
	token := func() string {
		s.Must(storetest.OnBudget(ledger.OpFund, "spring", "f", 100), storetest.Reserve("spring", "o1", 1), storetest.Reserve("spring", "o2", 1))
		indexAll(s)
		page, err := s.Lists.List(t.Context(), lists.Query{Budget: spring}, db.Page{Size: 1})
		if err != nil || page.Next == "" || page.Incomplete {
			t.Fatal(page, err)
		}
		return page.Next
	}()
	for name, c := range map[string]struct {
		q    lists.Query
		p    db.Page
		code ledger.Code
	}{
		"no such budget":    {lists.Query{Budget: storetest.Budget("none")}, db.Page{}, ledger.BudgetNotFound},
		"state":             {lists.Query{Budget: spring, State: ledger.StateRejected}, db.Page{}, ledger.InvalidArgument},
		"no time":           {lists.Query{Budget: spring, OlderThan: time.Hour, NewerThan: time.Minute}, db.Page{}, ledger.InvalidArgument},
		"another list":      {lists.Query{Budget: spring, NewestFirst: true}, db.Page{Token: token}, ledger.BadPageToken},
		"page size":         {lists.Query{Budget: spring}, db.Page{Size: 1001}, ledger.InvalidArgument},
		"another's budget":  {lists.Query{Budget: ledger.BudgetID{Tenant: "t2", Key: "spring"}}, db.Page{}, ledger.BudgetNotFound},
		"a token made up":   {lists.Query{Budget: spring}, db.Page{Token: "AAAAAAAA"}, ledger.BadPageToken},
		"negative duration": {lists.Query{Budget: spring, OlderThan: -1}, db.Page{}, ledger.InvalidArgument},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := s.Lists.List(t.Context(), c.q, c.p)
			storetest.WantCode(t, c.code, err)
		})
	}
}

// For any sequence of commands, index passes and drops, each attempt ends up indexed under exactly its current state.
func TestIndexFollowsEverything(t *testing.T) {
	t.Parallel()
	seeded.Check(t, func(rt *rapid.T) {
		s := storetest.New(t)
		s.Must(storetest.Create("spring", 3, ledger.Policy{LateCommit: ledger.LateReclaim}), storetest.OnBudget(ledger.OpFund, "spring", "f", 1_000_000))
		for i := range rapid.IntRange(5, 40).Draw(rt, "steps") {
			order := fmt.Sprint("o", rapid.IntRange(0, 4).Draw(rt, "order"))
			switch op := rapid.SampledFrom([]ledger.Op{
				ledger.OpReserve, ledger.OpReserve, ledger.OpCommit, ledger.OpRelease, ledger.OpExpire, ledger.OpReverse, ledger.OpReinstate, ledger.OpReclaim, 0, 1 << 6, 1 << 7,
			}).Draw(rt, "op"); op {
			case 0:
				if _, _, err := s.Lists.Follow(context.Background()); err != nil {
					rt.Fatal(err)
				}
			case 1 << 6:
				if err := s.Lists.Drop(context.Background()); err != nil {
					rt.Fatal(err)
				}
			case 1 << 7:
				s.Clock.Advance(10 * time.Minute)
			case ledger.OpReserve:
				c := storetest.Reserve("spring", order, 10)
				c.Attempt = uint32(rapid.IntRange(1, 3).Draw(rt, "attempt"))
				s.Do(c)
			default:
				c := storetest.On(op, order, fmt.Sprint(op, i/4), int64(rapid.IntRange(0, 10).Draw(rt, "amount")))
				c.Attempt = uint32(rapid.IntRange(1, 3).Draw(rt, "attempt"))
				s.Do(c)
			}
		}
		indexAll(s)
		for _, state := range lists.States {
			var should []string
			for i := range 5 {
				rows, err := s.Order(context.Background(), "t1", fmt.Sprint("o", i), "")
				if err != nil {
					rt.Fatal(err)
				}
				for _, res := range rows {
					for _, a := range res.Attempts {
						if a.State == state {
							should = append(should, res.Key.Order)
						}
					}
				}
			}
			got := listOrders(s, lists.Query{State: state}, 2)
			slices.Sort(got)
			slices.Sort(should)
			if !slices.Equal(got, should) {
				rt.Errorf("%s: the index has %v, the reservations say %v", state, got, should)
			}
			if rows := s.Rows(s.Keys.InState(storetest.Budget("spring"), state).All()); len(rows) != len(should) {
				rt.Errorf("%s: %d rows for %d attempts", state, len(rows), len(should))
			}
		}
	})
}

func longestAttributes() []ledger.Attribute {
	attributes := make([]ledger.Attribute, ledger.MaxAttributes)
	for i := range attributes {
		attributes[i] = ledger.Attribute{Name: fmt.Sprintf("%0*d", ledger.MaxAttributeName, i), Value: fmt.Sprintf("%0*d", ledger.MaxIDBytes, i)}
	}
	return attributes
}

// Entries do not contain attributes, so a few blocks can produce more rows than fit in a transaction.
func TestFullBlocksOfLongAttributes(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const blocks, each = 4, 500
	s := storetest.New(t)
	s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", blocks*each))
	indexAll(s)
	attributes := longestAttributes()
	for b := range blocks {
		cmds := make([]ledger.Command, each)
		for i := range cmds {
			cmds[i] = storetest.Reserve("spring", fmt.Sprint("o", b*each+i), 1)
			cmds[i].Attributes = attributes
		}
		s.Batch(ledger.BucketID{Budget: storetest.Budget("spring")}, cmds...)
	}
	for _, how := range []string{"followed", "made again"} {
		indexAll(s)
		if n := len(listOrders(s, lists.Query{Attributes: attributes[:1]}, 0)); n != blocks*each {
			t.Errorf("the index that was %s has %d of %d orders", how, n, blocks*each)
		}
		if err := s.Lists.Drop(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

// Shorter order IDs let a block hold more entries.
func TestLargestBatchOfLongestNames(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const orders = 1024
	long := strings.Repeat("x", ledger.MaxIDBytes)
	budget := ledger.BudgetID{Tenant: long, Funder: long, Key: long}
	for _, idBytes := range []int{30, 100, ledger.MaxIDBytes} {
		s := storetest.New(t)
		create, fund := storetest.Create("", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "", "f", orders)
		create.Budget, fund.Budget = budget, budget
		s.Must(create, fund)
		indexAll(s)
		cmds := slices.Repeat([]ledger.Command{storetest.Reserve("", "", 1)}, orders)
		for i := range cmds {
			cmds[i].Key = ledger.OrderKey{Tenant: long, Order: fmt.Sprintf("%0*d", idBytes, i), Benefit: long}
			cmds[i].Budget, cmds[i].Attributes, cmds[i].Correlation = budget, longestAttributes(), "c"
		}
		s.Batch(ledger.BucketID{Budget: budget}, cmds...)
		indexAll(s)
		if n := len(listOrders(s, lists.Query{Budget: budget}, 0)); n != orders {
			t.Errorf("the index has %d of %d orders with ids of %d bytes", n, orders, idBytes)
		}
	}
}

// The rows of a multi-block page must fit in a transaction, although the page is larger than any single block.
func TestPagesOfLongestNames(t *testing.T) {
	long.Test(t)
	t.Parallel()
	indexLongestNames(t.Context(), t)
	indexLongestNames(db.WithRemoteStore(t.Context()), t)
}

func indexLongestNames(ctx context.Context, t *testing.T) {
	t.Helper()
	const blocks, each = 40, 16
	long := strings.Repeat("x", ledger.MaxIDBytes)
	budget := ledger.BudgetID{Tenant: long, Funder: long, Key: long}
	s := storetest.Open(t, testengine.Embedded(t, vfs.NewMem(), nil), store.Options{Prefix: []byte(long[:64])})
	create, fund := storetest.Create("", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "", "f", blocks*each)
	create.Budget, fund.Budget = budget, budget
	s.Must(create, fund)
	indexAll(s)
	for b := range blocks {
		cmds := slices.Repeat([]ledger.Command{storetest.Reserve("", "", 1)}, each)
		for i := range cmds {
			id := fmt.Sprintf("%0*d", ledger.MaxIDBytes, b*each+i)
			cmds[i].Key = ledger.OrderKey{Tenant: long, Order: id, Benefit: long}
			cmds[i].Budget, cmds[i].Attributes, cmds[i].Correlation = budget, longestAttributes(), id
		}
		s.Batch(ledger.BucketID{Budget: budget}, cmds...)
	}
	if _, _, err := s.Lists.Follow(ctx); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	if n := len(listOrders(s, lists.Query{Budget: budget}, 0)); n != blocks*each {
		t.Errorf("the index has %d of %d orders", n, blocks*each)
	}
}

func TestPagesOfBlocksKeepTheirLimit(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 1000))
	bucket := ledger.BucketID{Budget: storetest.Budget("spring")}
	at, err := s.Outbox.EndOfEvents(t.Context(), schema.PartitionOf(bucket))
	if err != nil {
		t.Fatal(err)
	}
	const limit = 20
	pages := [][]int{{12, 8}, {12}, {9}, {30}, slices.Repeat([]int{1}, limit), {1, 2}} // entries per block
	for b, entries := range slices.Concat(pages...) {
		cmds := make([]ledger.Command, entries)
		for i := range cmds {
			cmds[i] = storetest.Reserve("spring", fmt.Sprintf("o%d-%d", b, i), 1)
		}
		s.Batch(bucket, cmds...)
	}
	for i, want := range pages {
		page, err := s.Outbox.ReadBlocks(t.Context(), at, limit)
		if err != nil {
			t.Fatal(err)
		}
		var got []int
		for _, b := range page.Blocks {
			got = append(got, len(b.Entries))
		}
		if more := i < len(pages)-1; !slices.Equal(got, want) || page.More != more || len(page.Ends) != len(want) {
			t.Fatalf("page %d has blocks of %v entries, %d ends and more=%t, want %v and more=%t", i, got, len(page.Ends), page.More, want, more)
		}
		at = page.Next
	}
}
