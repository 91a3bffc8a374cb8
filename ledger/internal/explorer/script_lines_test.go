package explorer

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
)

// line is a command of a script.
type line string

func words(all ...string) line { return line(strings.Join(all, " ")) }

// flag adds a flag, unless its value is zero.
func (l line) flag(name string, value any) line {
	if reflect.ValueOf(value).IsZero() {
		return l
	}

	switch v := value.(type) {
	case bool:
		return words(string(l), "--"+name)
	case time.Time:
		value = v.Format(time.RFC3339Nano)
	}
	return words(string(l), "--"+name, fmt.Sprint(value))
}

// createLine uses a unit without decimals, so that a script's amounts are the model's.
func createLine(id ledger.BudgetID, p model.Policy) line {
	debtCap := fmt.Sprint(p.DebtCap)
	if p.InCredits && p.DebtCap == 0 {
		debtCap = ""
	}

	return words("wallet create", id.Key).flag("currency", "CREDIT").flag("over-amount", overCommit).
		flag("overdraft", p.Overdraft).flag("debt-cap", debtCap).
		flag("refund-grace", time.Duration(p.Grace)*day).flag("settle-into-debt=false", !p.SettleIntoDebt)
}

func commandLine(c ledger.Command) line {
	if price := c.Price.Amount; price != 0 {
		c.Price = ledger.Price{}
		return commandLine(c).flag("price", price).flag("price-currency", "JPY")
	}
	if c.Op.OnBudget() {
		return walletLine(c).flag("amount", c.Amount).flag("key", c.ID)
	}

	l := chargeLine(c).flag("wallet", c.Budget.Key).flag("amount", c.Amount).flag("ttl", c.TTL).flag("refund", c.ID)
	l = l.flag("delivered", c.Delivered).flag("stage", strings.ToLower(c.Stage.String()))
	if c.Stage != 0 && c.Amount == 0 {
		l = l.flag("amount", "0")
	}
	if u := c.Usage; u != nil {
		l = l.flag("model", u.Model).flag("input-tokens", u.Input).flag("cost-micros", u.CostMicros)
	}
	for _, a := range c.Attributes {
		l = l.flag("attribute", a.Name+"="+a.Value)
	}
	return l
}

var verbs = map[ledger.Op]string{
	ledger.OpCharge: "create", ledger.OpHold: "hold", ledger.OpSettle: "settle", ledger.OpRelease: "release",
	ledger.OpRefund: "refund", ledger.OpReclaimCharge: "reclaim", ledger.OpReserve: "reserve", ledger.OpCommit: "commit",
	ledger.OpReverse: "refund", ledger.OpReclaim: "reclaim", ledger.OpReinstate: "reinstate",
}

func chargeLine(c ledger.Command) line {
	switch {
	case c.Op == ledger.OpExpire:
		return words("expire", c.Key.Order, c.Key.Benefit)
	case c.Key.IsCharge():
		return words("charge", verbs[c.Op], c.Key.Order)
	}
	return words("order", verbs[c.Op], c.Key.Order, c.Key.Benefit)
}

func walletLine(c ledger.Command) line {
	wallet, terms := c.Budget.Key, ledger.Terms{}
	if c.Terms != nil {
		terms = *c.Terms
	}

	switch c.Op {
	case ledger.OpFund:
		renewal := cmp.Or(c.Renewal(), &ledger.Renewal{})
		return words("wallet grant", wallet).flag("starts", terms.Starts).flag("expires", terms.Ends).flag("free", terms.Free).
			flag("priority", c.Priority).flag("for", strings.Join(c.Kinds, ",")).flag("overage", terms.Overage).
			flag("replaces", strings.Join(renewal.Replaces, ",")).flag("carry", renewal.CarryUpTo)
	case ledger.OpSetPlan:
		return words("wallet plan set", wallet, terms.Name).flag("every", "day").flag("anchor", terms.Starts).
			flag("rollover", fmt.Sprint(terms.Rollover)).flag("free", terms.Free).flag("no-free", !terms.Free).
			flag("time-zone", cmp.Or(terms.Zone, "UTC")).flag("immediate", terms.Immediate)
	case ledger.OpEndPlan:
		return words("wallet plan end", wallet, terms.Name)
	case ledger.OpDefund:
		return words("campaign defund", wallet).flag("forfeit", terms.Forfeit)
	case ledger.OpTransferCredits:
		return words("wallet transfer", wallet, terms.Into)
	case ledger.OpClose:
		return words("wallet merge", wallet, terms.Name)
	case ledger.OpVoidGrant:
		return words("wallet void", wallet, terms.Name).flag("keep-spent", terms.Spent == ledger.KeepSpent).
			flag("into-debt", terms.Spent == ledger.OweSpent).flag("forgive", terms.Spent == ledger.ForgiveSpent).flag("total", terms.Total)
	case ledger.OpUndoVoid:
		return words("wallet undo-void", wallet, terms.Name)
	case ledger.OpBreakage:
		return words("scan", wallet)
	case ledger.OpUpdateGrant:
		extend := words("wallet extend", wallet, terms.Name)
		if terms.Name == ledger.WholeCard {
			extend = words("card extend", wallet)
		}
		return extend.flag("expires", terms.Ends).flag("forever", terms.Ends.IsZero())
	}
	panic("a script has no words for " + c.Op.String())
}
