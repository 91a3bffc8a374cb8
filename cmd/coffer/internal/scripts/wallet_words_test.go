package scripts

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// maxShownGrants is the number of grants beyond which credits sums up all but the first and the last.
const maxShownGrants = 6

// credits is what a wallet has and owes.
type credits struct {
	currency string
	// grants holds those with unspent credits, in spending order.
	grants      []ledger.Grant
	plain, debt int64
}

func (n *node) readCredits(wallet string) (credits, error) {
	v, err := n.store.Wallet(n.ctx, ledger.ParseBudget(tenant, wallet))
	if err != nil {
		return credits{}, err
	}

	c := credits{currency: v.Currency, debt: v.Buckets[0].Debt()}
	c.grants = slices.DeleteFunc(v.Grants, func(g ledger.Grant) bool { return g.Amount == 0 })
	c.plain = v.Total.Available + c.debt - sumOf(c.grants)
	return c, nil
}

func sumOf(grants []ledger.Grant) (sum int64) {
	for _, g := range grants {
		sum += g.Amount
	}
	return sum
}

func showCredits(n *node, args []string) error {
	if len(args) != 1 {
		return errors.New("usage: credits WALLET")
	}
	c, err := n.readCredits(args[0])
	if err != nil {
		return err
	}

	var parts []string
	for _, g := range c.grants {
		parts = append(parts, g.Key+" "+major(g.Amount, c.currency)+describeTerms(g, shortLayout(g.Expires)))
	}
	if last := len(parts) - 1; len(parts) > maxShownGrants {
		between := fmt.Sprintf("%s in %d more grants", major(sumOf(c.grants[1:last]), c.currency), last-1)
		parts = []string{parts[0], between, parts[last]}
	}

	if c.plain != 0 {
		parts = append(parts, "plain "+major(c.plain, c.currency))
	}
	if c.debt != 0 {
		parts = append(parts, "debt "+major(c.debt, c.currency))
	}
	n.printf("%s has %s", args[0], cmp.Or(strings.Join(parts, ", "), "nothing"))
	return nil
}

// showHoldings is showCredits for the wallet explorer, whose model knows neither names nor times of day.
func showHoldings(n *node, wallets []string) error {
	for _, wallet := range wallets {
		c, err := n.readCredits(wallet)
		if err != nil {
			return err
		}

		byTerms := map[string]int64{"": c.plain}
		for _, g := range c.grants {
			byTerms[describeTerms(g, dayLayout)] += g.Amount
		}

		var parts []string
		for terms, amount := range byTerms {
			if amount != 0 {
				parts = append(parts, major(amount, c.currency)+terms)
			}
		}
		slices.Sort(parts)
		n.printf("%s has %s", wallet, strings.Join(append(parts, "debt "+major(c.debt, c.currency)), ", "))
	}
	return nil
}

func describeTerms(g ledger.Grant, layout string) (text string) {
	if g.Free {
		text += " free"
	}
	if g.Priority > 0 {
		text += fmt.Sprint(" priority ", g.Priority)
	}
	if len(g.Kinds) > 0 {
		text += " for " + strings.Join(g.Kinds, "+")
	}
	if !g.Expires.IsZero() {
		text += " until " + g.Expires.UTC().Format(layout)
	}
	return text
}

const dayLayout = "Jan 2"

// shortLayout returns a layout for t without the first year of a script, midnight, or zero seconds.
func shortLayout(t time.Time) string {
	layout := dayLayout
	if t.UTC().Year() != start.Year() {
		layout += " 2006"
	}
	if !t.Truncate(24 * time.Hour).Equal(t) {
		layout += " 15:04"
	}
	if !t.Truncate(time.Minute).Equal(t) {
		layout += ":05.999"
	}
	return layout
}

func (n *node) readEntries(wallet string) (all []views.Entry, _ error) {
	for page := everything; ; {
		entries, next, err := n.store.Entries(n.ctx, ledger.ParseBudget(tenant, wallet), nil, page)
		all = append(all, entries...)
		if err != nil || next == "" {
			return all, err
		}
		page.Token = next
	}
}

func showEntries(n *node, args []string) error {
	if len(args) != 2 {
		return errors.New("usage: entries WALLET FIRST")
	}
	first, err := strconv.ParseUint(args[1], 10, 64)
	if err != nil {
		return err
	}

	entries, err := n.readEntries(args[0])
	for _, e := range entries {
		if e.Seq >= first {
			n.printf("%s", describeEntry(&e.Entry))
		}
	}
	return err
}

func describeEntry(e *ledger.Entry) string {
	text := fmt.Sprintf("%d %s %+d %s", e.Seq, e.Type, e.Delta.Available, cmp.Or(e.Order, e.Cause))
	if e.RefersTo != 0 {
		text += fmt.Sprint(", refers to ", e.RefersTo)
	}
	if e.OfFreeCredits() {
		text += ", free"
	}
	if e.Peer != nil {
		text += ", with " + e.Peer.Budget.String()
	}
	return text
}

func showNotices(n *node, args []string) error {
	if len(args) != 1 {
		return errors.New("usage: notices WALLET")
	}
	entries, err := n.readEntries(args[0])

	var grants []string
	for _, e := range entries {
		if e.Cause == ledger.CauseGrantExpiring {
			grants = append(grants, e.Correlation)
		}
	}
	n.printf("notices: %s", cmp.Or(strings.Join(grants, ", "), "none"))
	return err
}

func showAlerts(n *node, args []string) error {
	if len(args) != 1 {
		return errors.New("usage: alerts WALLET")
	}
	entries, err := n.readEntries(args[0])

	var alerts []string
	for _, e := range entries {
		if cause := e.ReachedBy(); cause != "" {
			below := strings.Replace(ledger.ThresholdOf(e.Cause), "balance:", " below ", 1)
			alerts = append(alerts, fmt.Sprint(cause, below, " at ", e.After.Available))
		}
	}
	n.printf("alerts: %s", cmp.Or(strings.Join(alerts, ", "), "none"))
	return err
}

// scanWallet does to one wallet's grants and plans what the expiry scanner would.
func scanWallet(n *node, args []string) error {
	if len(args) != 1 {
		return errors.New("usage: scan WALLET")
	}

	c := ledger.Command{Op: ledger.OpBreakage, Budget: ledger.ParseBudget(tenant, args[0])}
	err := n.chain.Internal.DoAll(n.ctx, []ledger.Command{c})[0].Err
	if errors.Is(err, &ledger.Rejection{Code: ledger.NotDue}) {
		return nil
	}
	return err
}

func auditNow(n *node, _ []string) error {
	n.rows = n.engine.Save()
	return n.audit()
}

// describeExpired returns how many minor units of a refund or release have expired at once, or "".
func describeExpired(o *cofferv1.Outcome) string {
	if o.GetExpiredMinor() == 0 {
		return ""
	}
	return fmt.Sprint(o.GetExpiredMinor(), " expired")
}
