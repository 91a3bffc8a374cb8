package locate

import (
	"errors"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
)

// wrongRegion returns the rejection that sends a call to another region, whose name is its value.
func wrongRegion(to region.Region, field, message string) *ledger.Rejection {
	address := redact.URL(to.Address)
	return &ledger.Rejection{
		Code: ledger.WrongRegion, Field: field, Value: to.Name, Message: message, Region: to.Name, Address: address,
		Instead: fmt.Sprintf("send it to region %s, at %s", to.Name, address),
	}
}

// sendHome amends the reply to a command that names another region as its order's home.
func (m *miss) sendHome(home region.Region) {
	if m.reply.Err == nil {
		m.reply.Result.Region = home.Name
		return
	}
	m.reply.Err = wrongRegion(home, "attributes."+ledger.HomeAttribute, "is not the local region")
}

// sendToOrder amends the reply to a command whose order another region has.
func (m *miss) sendToOrder(to region.Region) {
	// A provider repeats its report of a payment or refund only until it is accepted.
	op := m.command.Op
	movesMoney := op == ledger.OpCommitOrder || op.RefundsOrder()

	if m.reply.Err == nil && !movesMoney {
		m.reply.Result.Region = to.Name
		return
	}
	*m.reply = ledger.Reply{Err: wrongRegion(to, "region", "has order "+ledger.Excerpt(m.command.Key.Order))}
}

// sendToSource amends the rejection of a command that can run where its wallet or code is.
func (m *miss) sendToSource(s source, to region.Region) {
	m.reply.Err = wrongRegion(to, "region", "has "+s.describe())
}

// explain adds the region of a wallet or code to the rejection of a command that cannot go there.
func (m *miss) explain(s source, owner region.Region) {
	explained := func(r *ledger.Rejection) *ledger.Rejection {
		own := *r // rejections may be shared
		own.Region = owner.Name
		own.Instead = fmt.Sprintf("region %s has %s, and only its orders can use it", owner.Name, s.describe())
		return &own
	}

	r, _ := errors.AsType[*ledger.Rejection](m.reply.Err)
	i := slices.IndexFunc(r.Refusals, func(f ledger.Refusal) bool { return f.Benefit == s.benefit })

	// The rejection of a cart repeats its first refusal.
	amended := new(*r)
	if i <= 0 {
		amended = explained(r)
	}
	if i >= 0 {
		amended.Refusals = slices.Clone(r.Refusals)
		amended.Refusals[i].Rejection = explained(r.Refusals[i].Rejection)
	}
	m.reply.Err = amended
}

func (s source) describe() string {
	if s.code != "" {
		return "the code"
	}
	return "wallet " + ledger.Excerpt(s.wallet)
}
