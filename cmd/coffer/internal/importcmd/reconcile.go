package importcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/heap"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/ingest"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// Reconcile is the command "coffer reconcile".
type Reconcile struct {
	cli.ServerFlags `embed:""`

	Cutoff time.Time     `help:"Replay up to this time, and skip orders that have changed since (RFC 3339; default: now)." placeholder:"2026-05-01T00:00:00Z"`
	Grace  time.Duration `help:"Ignore discrepancies in orders that changed within this period." default:"15m" placeholder:"15m" range:"0s or more"`

	Orders      string            `help:"Compare only the orders in this CSV file; - is standard input." placeholder:"FILE"`
	Layout      string            `help:"Columns and states of the file: shopify, or the path of a layout file." placeholder:"LAYOUT"`
	Column      map[string]string `help:"Map a field to a column heading. Fields: order, state, paid, refunded, benefit, amount, currency." placeholder:"order=NAME" mapsep:"none"`
	Paid        []string          `help:"State values of paid orders (paid,completed,shipped,delivered,partially_refunded)." default:"paid,completed,shipped,delivered,partially_refunded" placeholder:"VALUE"`
	Refunded    []string          `help:"State values of fully refunded orders (refunded)." default:"refunded" placeholder:"VALUE"`
	Cancelled   []string          `help:"State values of cancelled orders (cancelled,canceled,failed)." default:"cancelled,canceled,failed" placeholder:"VALUE"`
	Open        []string          `help:"State values of orders to skip (default: new, open, pending, processing and the like)." placeholder:"VALUE"`
	formatFlags `embed:""`

	IncludesGiftCards bool `help:"The paid and refunded amounts include gift cards and store credit, as in the shopify layout."`

	given map[string]bool // names of the flags that were set on the command line
}

// Help returns the extended help text.
func (Reconcile) Help() string {
	return `Replays every budget and wallet up to one cutoff, and compares every order with its
payments, its statements and the facts reported by other systems. Each discrepancy opens a
case, which closes automatically when the discrepancy disappears. The nodes do this
continuously; run the command to get a report, use another cutoff or check an order file.

An order file has one row per order or per benefit. Set --cutoff to the time at which the
file was exported.

The exit code is 1 if there are discrepancies. An ID that has only reservations is no order.
It is skipped and counted, also if an order file lists it.

Zero-cost benefits are not compared. Eight budgets or wallets are replayed at a time, which
takes minutes for thousands of them on a distant store.

An order file has both of the columns paid and refunded, or neither. If they include gift
cards and store credit, pass --includes-gift-cards, or set includes_gift_cards in the
layout. If they do not, pass --includes-gift-cards=false. Without either, orders that agree
only with their gift cards get one warning, or cases if other orders agree only without.

The benefits need not list gift cards and store credit. Map a discount's amount with
--column amount=HEADING, and its key with --column benefit=HEADING. A discount listed under
another key counts as unpaid. Orders that are open, or changed within --grace, are skipped.
An unlisted state is an error.

Examples:
  coffer reconcile
  coffer reconcile --cutoff 2026-05-01T00:00:00Z --json
  coffer reconcile --orders orders.csv --column order=number --column amount=discount --currency BRL
  coffer reconcile --orders orders_export.csv --layout shopify`
}

// reconcileSummary is the result of a reconciliation run.
type reconcileSummary struct {
	Cutoff  time.Time `json:"cutoff_time"`
	Budgets int       `json:"budgets"`
	Orders  int       `json:"orders"`
	// RecentlyChanged counts orders that changed within the grace period. Open counts orders that the file
	// lists as in progress.
	RecentlyChanged int `json:"moving,omitempty"`
	Open            int `json:"open,omitempty"`
	// Reservations counts the IDs that name reservations, which are not compared. FirstReservations holds the first
	// maxShownDifferences of those in an order file.
	Reservations      int      `json:"reservations,omitempty"`
	FirstReservations []string `json:"first_reservations,omitempty"`
	// Skipped counts what was not compared: open orders, keyed by state, and non-data rows, keyed by kind.
	Skipped map[string]int `json:"not_compared,omitempty"`
	// Differences is keyed by kind.
	Differences map[string]*differenceTotals `json:"differences"`
	// First holds the first maxShownDifferences differences.
	First []*cofferv1.Difference `json:"-"`
	// Unreadable lists the IDs of the orders that the server could not read.
	Unreadable []string `json:"unreadable,omitempty"`
	// OnlyWithGiftCards counts the orders that have no case because the file may include their gift cards.
	OnlyWithGiftCards int `json:"only_with_gift_cards,omitempty"`

	onlyWithoutGiftCards int
}

// differenceTotals totals the discrepancies of one kind.
type differenceTotals struct {
	Count int              `json:"count"`
	Money map[string]int64 `json:"minor"`
}

const (
	compareBatchSize    = 64 // orders per call
	maxShownDifferences = 20 // size limit of reconcileSummary.First
	parallelReplays     = 8  // concurrent Replay calls; leaves half of a node's default api.max_scans to other callers
)

// Check rejects --layout without --orders. It also records which flags were set on the command line, because only
// those flags override the values of a layout.
func (r *Reconcile) Check(given map[string]bool) error {
	if r.given = given; given["layout"] && !given["orders"] {
		return errors.New("--layout describes an order file; specify the file with --orders")
	}
	return nil
}

// orderFile returns the layout with the flags applied.
func (r *Reconcile) orderFile() (f ingest.Orders, err error) {
	if r.Layout != "" {
		if f, err = ingest.LoadOrdersLayout(r.Layout); err != nil {
			return f, cli.Usagef("--layout: %w", err)
		}
	}
	var explicit []string
	lists := []struct {
		flag   string
		values []string
		into   *[]string
	}{{"paid", r.Paid, &f.Paid}, {"refunded", r.Refunded, &f.Refunded}, {"cancelled", r.Cancelled, &f.Cancelled}, {"open", r.Open, &f.Open}}
	for _, l := range lists {
		if r.Layout == "" || r.given[l.flag] {
			*l.into = l.values
		}
		if r.given[l.flag] {
			explicit = append(explicit, l.values...)
		}
	}
	for _, l := range lists {
		if !r.given[l.flag] {
			*l.into = without(*l.into, explicit)
		}
	}
	if r.Layout == "" && !r.given["open"] {
		f.Open = nil
	}
	if r.given["includes-gift-cards"] {
		f.IncludesGiftCards, f.ExcludesGiftCards = r.IncludesGiftCards, !r.IncludesGiftCards
	}
	f.Columns = withColumns(f.Columns, r.Column)
	r.override(&f.Dialect, &f.Currency, &f.DecimalComma)
	return f, nil
}

// Run executes "coffer reconcile".
func (r *Reconcile) Run(c *cli.Context) error {
	sum := &reconcileSummary{Cutoff: r.Cutoff, Differences: map[string]*differenceTotals{}}
	file, err := r.orderFile()
	if err != nil {
		return err
	}

	var fileSum *ingest.OrdersSum
	if r.Orders != "" {
		heap.SaveMemory()

		path, remove, err := table.Format{Sheet: r.Sheet}.Spool(r.Orders)
		if err != nil {
			return r.notCompared(c, err)
		}
		defer remove()

		file.Path = path
		fileSum, err = file.Read(io.Discard, nil)
		if err != nil {
			return r.notCompared(c, err)
		}

		c.NoteColumns(file.Mapping, false)
		c.NoteWarnings(file.Warnings)
	}

	s, err := c.Dial(client.WithAttemptTimeout(c.Timeout))
	if err != nil {
		return err
	}
	defer s.Close()
	if r.Orders != "" {
		err = r.compareFile(c, s, sum, &file, fileSum)
	} else if err = r.compareAll(c, s, sum); err == nil {
		err = r.replayBudgets(c, s, sum)
	}
	if err != nil {
		return fmt.Errorf("reconciliation stopped early: %w; run it again (discrepancies found so far have cases)", err)
	}
	return c.ShowCheck(sum, len(sum.Differences)+len(sum.Unreadable) == 0, func() { printReconcileSummary(c, sum) })
}

// notCompared reports an order file that cannot be read.
func (r *Reconcile) notCompared(c *cli.Context, err error) error {
	noteRowErrors(c, err)
	return fmt.Errorf("order file %s: %w; nothing was compared", r.Orders, err)
}

// compare sends one request, adds the response to sum and returns the next page token.
func (r *Reconcile) compare(c *cli.Context, s *cli.Server, sum *reconcileSummary, req *cofferv1.ReconcileRequest) (next string, err error) {
	req.Grace = durationpb.New(r.Grace)
	if !sum.Cutoff.IsZero() {
		req.CutoffTime = timestamppb.New(sum.Cutoff)
	}
	res, err := cli.Call(c, s, s.Reconcile, req)
	if err != nil {
		return "", err
	}
	sum.Cutoff = res.GetCutoffTime().AsTime()
	sum.Orders += int(res.GetOrders())
	sum.RecentlyChanged += int(res.GetMoving())
	sum.OnlyWithGiftCards += int(res.GetOnlyWithWallets())
	sum.onlyWithoutGiftCards += int(res.GetOnlyWithoutWallets())
	sum.Unreadable = append(sum.Unreadable, res.GetUnreadable()...)
	sum.Reservations += len(res.GetReservations())
	if len(req.GetOrders()) > 0 {
		sum.FirstReservations = append(sum.FirstReservations, res.GetReservations()...)
		sum.FirstReservations = sum.FirstReservations[:min(sum.Reservations, maxShownDifferences)]
	}
	for _, d := range res.GetDifferences() {
		sum.add(d)
	}
	return res.GetNextPageToken(), nil
}

func (s *reconcileSummary) add(d *cofferv1.Difference) {
	total := s.Differences[d.GetKind()]
	if total == nil {
		total = &differenceTotals{Money: map[string]int64{}}
		s.Differences[d.GetKind()] = total
	}
	total.Count++
	total.Money[d.GetCurrency()] += d.GetAmountMinor()
	if len(s.First) < maxShownDifferences {
		s.First = append(s.First, d)
	}
}

// compareAll compares all orders.
func (r *Reconcile) compareAll(c *cli.Context, s *cli.Server, sum *reconcileSummary) error {
	progress := c.Progress()
	defer progress("", 0)
	for token := ""; ; {
		next, err := r.compare(c, s, sum, &cofferv1.ReconcileRequest{PageToken: token})
		if token = next; err != nil || next == "" {
			return err
		}
		progress("orders", uint64(sum.Orders))
	}
}

// replayBudgets replays all budgets and wallets up to the cutoff.
func (r *Reconcile) replayBudgets(c *cli.Context, s *cli.Server, sum *reconcileSummary) error {
	progress := c.Progress()
	defer progress("", 0)
	return forEachBudgetPage(c, s, func(budgets []string) error {
		replays, err := replayAll(c, s, budgets, sum.Cutoff)
		if err != nil {
			return err
		}
		sum.Budgets += len(budgets)
		progress("budgets", uint64(sum.Budgets))
		for i, budget := range budgets {
			for _, b := range replays[i].GetBuckets() {
				if b.GetProblem() != "" {
					sum.add(&cofferv1.Difference{Kind: b.GetKind(), CaseId: b.GetKind() + "/" + budget, Budget: budget, AmountMinor: b.GetOffMinor(), Currency: replays[i].GetCurrency(), Evidence: b.GetProblem()})
				}
			}
		}
		return nil
	})
}

// replayAll replays the budgets concurrently and returns the responses in the same order.
func replayAll(c *cli.Context, s *cli.Server, budgets []string, cutoff time.Time) ([]*cofferv1.ReplayResponse, error) {
	replays := make([]*cofferv1.ReplayResponse, len(budgets))
	g, groupCtx := errgroup.WithContext(c.Ctx)
	g.SetLimit(parallelReplays)
	group := *c
	group.Ctx = groupCtx // the first failure cancels the other calls
	for i, budget := range budgets {
		g.Go(func() (err error) {
			replays[i], err = cli.Call(&group, s, s.Replay, &cofferv1.ReplayRequest{Budget: budget, CutoffTime: timestamppb.New(cutoff)})
			return err
		})
	}
	return replays, g.Wait()
}

// forEachBudgetPage calls visit for each page of the tenant's budgets and wallets.
func forEachBudgetPage(c *cli.Context, s *cli.Server, visit func(budgets []string) error) error {
	visitPages := func(list func(ctx context.Context, token string) (names []string, next string, err error)) error {
		for token := ""; ; {
			ctx, cancel := c.CallContext()
			names, next, err := list(ctx, token)
			cancel()
			if err != nil {
				return s.ExplainError(err)
			}
			if err := visit(names); err != nil {
				return err
			}
			if token = next; next == "" {
				return nil
			}
		}
	}
	err := visitPages(func(ctx context.Context, token string) (names []string, next string, err error) {
		res, err := s.ListBudgets(ctx, &cofferv1.ListBudgetsRequest{PageToken: token})
		for _, b := range res.GetBudgets() {
			names = append(names, b.GetBudget())
		}
		return names, res.GetNextPageToken(), err
	})
	if err != nil {
		return err
	}
	return visitPages(func(ctx context.Context, token string) (names []string, next string, err error) {
		res, err := s.ListWallets(ctx, &cofferv1.ListWalletsRequest{PageToken: token})
		for _, w := range res.GetWallets() {
			names = append(names, w.GetWallet())
		}
		return names, res.GetNextPageToken(), err
	})
}

// printReconcileSummary prints the summary and the verdict.
func printReconcileSummary(c *cli.Context, sum *reconcileSummary) {
	if len(sum.First) > 0 {
		t := c.Table([]string{"case", "amount", "currency", "discrepancy"}, "amount")
		for _, d := range sum.First {
			t.Row(d.GetCaseId(), terminal.Major(d.GetAmountMinor(), d.GetCurrency()), d.GetCurrency(), d.GetEvidence())
		}
		t.Print()
		c.Printf("\n")
		t = c.Table([]string{"kind", "differences", "money"}, "differences", "money")
		for _, kind := range slices.Sorted(maps.Keys(sum.Differences)) {
			t.Row(kind, sum.Differences[kind].Count, formatTotals(sum.Differences[kind].Money))
		}
		t.Print()
		c.Printf("\n")
	}
	for _, order := range sum.Unreadable {
		c.Printf("order %s cannot be read: coffer audit shows why\n", order)
	}
	for _, id := range sum.FirstReservations {
		c.Printf("%s was not compared: it names reservations, and no order\n", id)
	}
	if sum.Budgets > 0 {
		c.Printf("%s replayed, ", terminal.Count(int64(sum.Budgets), "budget"))
	}
	c.Printf("%s compared as of %s", terminal.Count(int64(sum.Orders), "order"), terminal.Timestamp(timestamppb.New(sum.Cutoff)))
	if sum.RecentlyChanged > 0 {
		c.Printf("; %d recently changed and skipped (see --grace)", sum.RecentlyChanged)
	}
	if sum.Reservations > 0 {
		c.Printf("; %s of reservations skipped", terminal.Count(int64(sum.Reservations), "ID"))
	}
	if sum.Open > 0 {
		c.Printf("; %d not compared", sum.Open)
	}
	c.Printf("\n")
	printCounts(c, "not compared", sum.Skipped)
	c.Verdict("reconcile", len(sum.Differences)+len(sum.Unreadable) == 0)
}
