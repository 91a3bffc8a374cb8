package explorer

import (
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/node/internal/explorer/model"
)

// setup creates the model's world. The verbs take the first budget's funds and the grant's expiry.
const setup = `coffer limit create once --by customer --uses 1
coffer budget create RECLAIM --currency BRL --late-commit reclaim && coffer budget fund RECLAIM --minor %d --key a
coffer budget create REJECT --currency BRL --limit once && coffer budget fund REJECT --minor 2 --key b
coffer budget create SHIPPING --currency BRL --late-commit reclaim --limit once && coffer code create SHIPPING FREESHIP
coffer wallet create wallet --currency BRL && coffer wallet grant wallet --minor 2 --key c%s
coffer code create RECLAIM SINGLE-USE-0001 --unique && coffer code create wallet GIFT-CARD-0001
`

// script returns the commands that lead to a position.
func script(at *position) string {
	if at.previous != nil {
		return script(at.previous) + "\n" + commandLine(at.previous, at.last)
	}
	return fmt.Sprintf(setup, model.Funds+at.state.Extra, flag(at.state.Perishable, "expires-in", grantLife))
}

// flag returns a flag with its value, if it has one, or "" unless set.
func flag(set bool, name string, value ...any) string {
	if !set {
		return ""
	}
	return strings.TrimSuffix(fmt.Sprint(" --", name, " ", fmt.Sprint(value...)), " ")
}

func commandLine(at *position, m message) string {
	id, revision := paymentIDs[m.Payment], flag(m.Revision != 0, "revision", m.Revision)
	switch m.Kind {
	case model.Hold:
		return "coffer order hold o-1" + revision + cartFlags(orderCommand(m))
	case model.Commit, model.CommitPaid:
		return "coffer order commit o-1" + flag(id != "", "payment", id) + revision + flag(m.Kind == model.CommitPaid, "paid")
	case model.Release:
		return "coffer order release o-1"
	case model.Start:
		r := startRequest(at, m)
		return fmt.Sprintf("coffer payment start %s --order o-1 --minor %d --currency BRL --channel acme", id, r.Amount) + revision +
			flag(r.Waits, "not-sent") + flag(r.Supersedes != "", "supersedes", r.Supersedes) + flag(r.Parts > 0, "parts 2 --part", r.Part)
	case model.Report:
		return fmt.Sprintf("coffer payment report %s --result %s", id, results[m.Result])
	case model.Fact:
		kind := strings.ToLower(strings.ReplaceAll(factKinds[m.Result].String(), "_", "-"))
		return fmt.Sprintf("coffer fact submit shop %s %s o-1", m.name("evt"), kind) + flag(id != "", "reference", id) + revision
	case model.Refund:
		return fmt.Sprintf("coffer order refund o-1 %s --refund %s", keyNames[m.Key], m.name("r")) +
			flag(m.Line == 0, "minor", 1) + flag(m.Line != 0, "line", strings.Join(lineIDs(m.Line), ""))
	case model.RefundOrder, model.Undo:
		return "coffer order refund o-1 --refund " + orderRefundCommand(m).ID + flag(id != "", "payment", id) +
			flag(m.Extent == model.ByLine, "item", strings.Join(lineIDs(m.Line), ""), "=1") +
			flag(m.Extent == model.ByAmount, "benefit", keyNames[m.Key], "=0.01") +
			flag(m.Extent >= model.Everything, "all") + flag(m.Extent == model.Reversal, "keep-wallets") +
			flag(m.Kind == model.Undo, "undo")
	case model.Chargeback:
		return fmt.Sprintf("coffer payment refund %s --refund %s --chargeback", id, m.name("r"))
	case model.RefundPayment:
		line := fmt.Sprintf("coffer payment refund %s --refund %s", id, m.name("r"))
		for _, l := range refundLines(m) {
			line += fmt.Sprintf(" --line %s=%d", l.Benefit, l.Amount)
		}
		return fmt.Sprintf("%s && coffer payment report %s --refund %s --result succeeded", line, id, m.name("r"))
	case model.Revoke:
		return "coffer code revoke " + codes[m.Source] + " --reason stolen"
	case model.Take:
		b := cartBenefit(couponKey, model.Item{Source: m.Source, Amount: m.Amount})
		return fmt.Sprintf("coffer order hold %[1]s --attribute customer=c-0 --benefit %[2]s && coffer order commit %[1]s", m.name("rival"), benefitText(b))
	case model.Return:
		return fmt.Sprintf("coffer order refund %s coupon --refund r --all", at.taking(m).name("rival"))
	case model.Check:
		return fmt.Sprintf("coffer code check %s --order o-1 --customer c-%d", codes[m.Source], m.Cart.Customer)
	case model.Repair:
		return "coffer case repair … # each case of o-1, until no repair is accepted"
	case model.ExpireGrant:
		return "# the grant expires"
	case model.Expire:
		return "# the holds' time to live passes"
	default:
		return "# max_lifetime and facts.deadline pass"
	}
}

func cartFlags(c ledger.Command) (flags string) {
	for _, a := range c.Attributes {
		flags += flag(true, "attribute", a.Name+"="+a.Value)
	}
	for _, b := range c.Cart.Benefits {
		flags += flag(true, "benefit", benefitText(b))
	}
	return flags + flag(len(c.Cart.Benefits) == 0, "empty") + flag(c.Cart.Net, "net") +
		flag(c.Cart.UpToTotal != 0, "up-to-total", "0.0", c.Cart.UpToTotal)
}

// benefitText returns the value of --benefit. A quote's file is named after its lines, each of amount 1.
func benefitText(b ledger.CartBenefit) string {
	text := b.Key + ",code=" + b.Code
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
	if b.Quote == nil {
		return text
	}
	text += ",quote="
	for _, l := range b.Quote.Lines {
		text += l.ID
	}
	return text + ".json"
}
