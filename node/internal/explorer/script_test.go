//go:build long

package explorer

import (
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/node/internal/explorer/model"
)

// setup creates the model's world. The verb takes the grant's expiry.
const setup = `limit create once --by customer --uses 1
campaign create RECLAIM --currency BRL --max-lifetime 90d --late-commit reclaim
campaign create REJECT --currency BRL --max-lifetime 90d --late-commit reject --limit once
campaign create SHIPPING --currency BRL --max-lifetime 90d --late-commit reclaim --limit once
wallet create wallet --currency BRL --max-lifetime 90d
campaign fund RECLAIM --minor 2 --key a
campaign fund REJECT --minor 2 --key b
wallet grant wallet --minor 2 --key c%s
code create RECLAIM SINGLE-USE-0001 --unique
code create SHIPPING FREESHIP
code create wallet GIFT-CARD-0001
# The history.`

// script returns a file for cmd/coffer/internal/scripts that leads to a position, and expects what the model does.
func script(at *position) string {
	e := expectation{commands: commands(at)}
	e.addResponse(at)
	e.addView(at.state.View())
	e.addCases(at)
	return "replay format=newest\n" + e.commands + "\n----\n" + e.result
}

// commands returns the lines that lead to a position.
func commands(at *position) string {
	if at.previous == nil {
		return fmt.Sprintf(setup, flag(at.state.Perishable, "expires-in", grantLife))
	}
	return commands(at.previous) + "\n" + commandLines(at)
}

// flag returns a flag with its value, if it has one, or "" unless set.
func flag(set bool, name string, value ...any) string {
	if !set {
		return ""
	}
	return strings.TrimSuffix(fmt.Sprint(" --", name, " ", fmt.Sprint(value...)), " ")
}

// commandLines returns the lines for the last message of a position.
func commandLines(to *position) string {
	at, m := to.previous, to.last
	id, revision := paymentIDs[m.Payment], flag(m.Revision != 0, "revision", m.Revision)
	switch m.Kind {
	case model.Hold:
		return "order hold o-1" + revision + cartFlags(orderCommand(at, m))
	case model.Commit, model.CommitPaid:
		return "order commit o-1 --payment " + id + " --payment-amount " + decimal(model.Price) + revision + flag(m.Kind == model.CommitPaid, "paid")
	case model.Release:
		return "order release o-1"
	case model.Start:
		r := startRequest(at, m)
		return fmt.Sprintf("payment start %s --order o-1 --minor %d --currency BRL --channel acme", id, r.Amount) + revision +
			flag(r.Waits, "not-sent") + flag(r.Supersedes != "", "supersedes", r.Supersedes) + flag(r.Parts > 0, "parts 2 --part", r.Part)
	case model.Report:
		return fmt.Sprintf("payment report %s --result %s", id, results[m.Result])
	case model.Fact:
		kind := strings.ToLower(strings.ReplaceAll(factKinds[m.Result].String(), "_", "-"))
		return fmt.Sprintf("fact submit shop %s %s o-1", m.name("evt"), kind) + " --reference " + id + revision +
			flag(m.Result == model.Succeeded, "currency BRL --amount", decimal(model.Price))
	case model.Refund:
		return fmt.Sprintf("order refund o-1 --refund %s --benefit %s=0.01", m.name("r"), keyNames[m.Key])
	case model.Chargeback:
		return fmt.Sprintf("payment refund %s --refund %s --chargeback", id, m.name("r"))
	case model.Revoke:
		return "code revoke " + codes[m.Source] + " --reason stolen"
	case model.Take:
		b := cartBenefit(couponKey, model.Item{Source: m.Source, Amount: m.Amount})
		line := fmt.Sprintf("order hold %s --revision 1 --currency BRL --total %s --attribute customer=c-0 --benefit %s",
			m.name("rival"), decimal(b.Amount), benefitText(b))
		if to.refused {
			return line
		}
		return line + "\norder commit " + m.name("rival") + " --revision 1 --payment-amount 0"
	case model.Return:
		return fmt.Sprintf("order refund %s --refund r --all", at.taking(m).name("rival"))
	case model.Check:
		return fmt.Sprintf("code check %s --order o-1 --customer c-%d", codes[m.Source], m.Cart.Customer)
	case model.Repair:
		return "case repair '" + to.got.repaired + "'"
	default:
		return fmt.Sprintf("wait %s\nexpire", to.now-at.now)
	}
}

// decimal formats an amount below 100.
func decimal(minor int64) string { return fmt.Sprintf("0.%02d", minor) }

func cartFlags(c ledger.Command) (flags string) {
	flags = " --currency BRL --item goods=" + decimal(*c.Order.Total)
	for _, a := range c.Attributes {
		flags += flag(true, "attribute", a.Name+"="+a.Value)
	}
	for _, b := range c.Order.Benefits {
		flags += flag(true, "benefit", benefitText(b))
	}
	return flags + flag(len(c.Order.Benefits) == 0, "empty") + flag(c.Order.Net, "net") +
		flag(c.Order.UpToTotal != 0, "up-to-total", "0.0", c.Order.UpToTotal)
}

// benefitText returns the value of --benefit.
func benefitText(b ledger.CartBenefit) string {
	text := b.Key + ",code=" + b.Code + ",type=coupon"
	if strings.HasPrefix(strings.ToUpper(b.Code), "GIFT") {
		text = b.Key + ",code=" + b.Code + ",type=gift-card"
	}
	if b.Code == "" {
		text = b.Key + ",budget=" + b.Budget.Key
	}
	switch {
	case b.ZeroCost:
		text += ",zero-cost"
	case b.UpTo:
		text += fmt.Sprint(",up-to=0.0", b.Amount)
	default:
		text += fmt.Sprint(",minor=", b.Amount)
	}
	return text + ",currency=" + currency
}
