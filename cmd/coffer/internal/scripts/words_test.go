package scripts

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// words holds the commands that only scripts have; see the package comment.
var words = map[string]func(n *node, args []string) error{
	"apart":    keepApart,
	"as":       runAs,
	"balances": showBalances,
	"cases":    showCases,
	"events":   showEvents,
	"expire":   expire,
	"file":     writeFile,
	"lines":    showLines,
	"outcome":  showOutcome,
	"quote":    writeQuote,
	"repeat":   repeat,
	"resend":   resendCart,
	"wait":     wait,

	"archive":         archiveBudget,
	"delete-carts":    deleteCarts,
	"drop-attributes": dropAttributes,
	"erasures":        runErasures,
	"export":          showExport,
	"find":            find,
	"reason":          keepReason,
	"records":         showRecords,
	"follow":          follow,

	"compare": compareOrder,
	"repair":  repairCase,
	"stripe":  importReport,

	"audit":    auditNow,
	"credits":  showCredits,
	"entries":  showEntries,
	"funds":    showFunds,
	"holdings": showHoldings,
	"journal":  showJournal,
	"notices":  showNotices,
	"alerts":   showAlerts,
	"origins":  showOrigins,
	"revenue":  showRevenue,
	"ended":    showEnded,
	"sold":     showSold,
	"scan":     scanWallet,
}

func showBalances(n *node, names []string) error {
	all, err := n.readBalances()
	if err != nil {
		return err
	}
	if len(names) == 0 {
		names = slices.Sorted(maps.Keys(all))
	}

	for _, name := range names {
		b, ok := all[name]
		if !ok {
			return fmt.Errorf("%s is no budget or wallet", name)
		}
		n.printf("%s: %s", name, b)
	}
	return nil
}

func showOutcome(n *node, _ []string) error {
	if len(n.history) == 0 {
		return errors.New("outcome follows no command")
	}

	x := n.history[len(n.history)-1]
	r, isOrder := x.response.(interface{ GetOrder() *cofferv1.Order })
	switch {
	case x.rejection != nil:
		n.printf("rejected: %s", x.rejection.GetReason())
	case isOrder && r.GetOrder().GetNote() != "":
		n.printf("accepted with a note")
	default:
		n.printf("accepted")
	}
	return nil
}

func showCases(n *node, _ []string) error {
	open, err := n.readCases()
	n.printCases("open", open, nil)
	return err
}

func showLines(n *node, args []string) error {
	s, err := n.store.Views.OrderSummary(n.ctx, tenant, cmp.Or(args...))
	if err != nil {
		return err
	}

	for _, l := range s.Lines {
		shares := []string{fmt.Sprint("money ", l.Money)}
		for _, key := range slices.Sorted(maps.Keys(l.Shares)) {
			shares = append(shares, fmt.Sprint(key, " ", l.Shares[key]))
		}
		n.printf("%s", list(fmt.Sprintf("%d of %s for %d", l.Quantity, l.ID, l.Price), shares))
	}
	return nil
}

func showEvents(n *node, args []string) error {
	describe := describeMilestone
	if len(args) == 2 && args[1] == "verdicts" {
		describe, args = describeVerdict, args[:1]
	}
	if len(args) != 1 {
		return errors.New("usage: events ORDER [verdicts]")
	}

	filter := &event.Filter{Tenant: tenant, Types: event.MilestoneTypes()}
	for partition := range uint64(schema.Partitions) {
		page := outbox.EventPage{Next: outbox.StartOfEvents(partition), More: true}
		for page.More {
			var err error
			page, err = n.store.Outbox.ReadEvents(n.ctx, page.Next, filter, outbox.MaxEventBlocks)
			if err != nil {
				return err
			}

			for _, e := range page.Events {
				if e.Milestone.Order == args[0] {
					n.printf("%s", describe(e))
				}
			}
		}
	}
	return nil
}

func describeMilestone(e *event.Event) string {
	m := e.Milestone
	var items []string
	for _, b := range m.Benefits {
		items = append(items, b.Benefit+" "+major(b.Amount, b.Currency))
	}

	if m.Kind == event.OrderOwed {
		items = append(items, major(m.Amount, m.Currency))
	}

	kind := strings.TrimSuffix(strings.TrimPrefix(e.Type(), "coffer."), ".v1")
	heading := fmt.Sprintf("%s revision %d %s", kind, m.Revision, cmp.Or(m.Refund, m.Payment))
	return list(strings.TrimSpace(heading), items)
}

// describeVerdict adds the verdict that the event's JSON has, if any.
func describeVerdict(e *event.Event) string {
	var sent struct{ Data struct{ Verdict string } }
	text, err := json.Marshal(e)
	if err = cmp.Or(err, json.Unmarshal(text, &sent)); err != nil {
		return err.Error()
	}
	return describeMilestone(e) + "; verdict " + cmp.Or(sent.Data.Verdict, "none")
}

func wait(n *node, args []string) error {
	d, err := bounds.ParseDuration(strings.Join(args, " "))
	if err != nil || d < 0 {
		return errors.New("usage: wait DURATION")
	}

	n.now = n.now.Add(d)
	return nil
}

func expire(n *node, args []string) error {
	if len(args) == 0 {
		return errors.Join(n.expiry.Pass(n.ctx), n.reconcile())
	}
	if len(args) != 2 {
		return errors.New("usage: expire [ORDER BENEFIT]")
	}

	key := ledger.OrderKey{Tenant: tenant, Order: args[0], Benefit: args[1]}
	res, err := n.store.Reservation(n.ctx, key)
	if err != nil {
		return err
	}

	last := res.Attempts[len(res.Attempts)-1]
	replies := n.chain.Internal.DoAll(n.ctx, []ledger.Command{{Op: ledger.OpExpire, Key: key, Attempt: last.Number}})
	return errors.Join(replies[0].Err, n.reconcile())
}

func repeat(n *node, args []string) error {
	count, err := strconv.Atoi(cmp.Or(args...))
	if err != nil || len(args) < 2 {
		return errors.New("usage: repeat N COMMAND")
	}

	for i := 1; i <= count && err == nil; i++ {
		err = n.command(replaceAll(args[1:], "{n}", strconv.Itoa(i)))
	}
	return err
}

func writeQuote(n *node, args []string) error {
	if len(args) < 2 {
		return errors.New("usage: quote FILE LINE=MINOR[/UNITS]")
	}

	var lines []string
	for _, arg := range args[1:] {
		id, value, _ := strings.Cut(arg, "=")
		minor, units, _ := strings.Cut(value, "/")
		lines = append(lines, fmt.Sprintf(`{"line_id":%q,"amount_minor":%q,"quantity":%q}`, id, minor, cmp.Or(units, "1")))
	}
	return writeFile(n, []string{args[0], `{"lines":[` + strings.Join(lines, ",") + `]}`})
}

// writeFile writes a file with one line for each further argument. All nodes share it.
func writeFile(n *node, args []string) error {
	if len(args) < 2 {
		return errors.New("usage: file FILE 'TEXT'")
	}
	s := n.script
	if n != s.nodes[0] {
		return nil
	}

	path := filepath.Join(s.t.TempDir(), filepath.Base(args[0]))
	s.files[args[0]] = path
	return os.WriteFile(path, []byte(strings.Join(args[1:], "\n")+"\n"), 0o600)
}

// valuePattern matches an argument, or a part of one such as quote=FILE.
var valuePattern = regexp.MustCompile(`[^=,]+`)

// withPaths replaces the names of the script's files with their paths.
func (s *script) withPaths(args []string) []string {
	args = slices.Clone(args)
	for i := range args {
		args[i] = valuePattern.ReplaceAllStringFunc(args[i], func(name string) string { return cmp.Or(s.files[name], name) })
	}
	return args
}
