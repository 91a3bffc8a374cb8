package locate

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/region"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Redirect amends the replies to those commands that have missed what another region has. A reply stays as it is if that
// cannot be found out. A misdirected payment or refund is also stored as a fact; see keepReport.
func (l *Locator) Redirect(ctx context.Context, cmds []ledger.Command, replies []ledger.Reply) {
	misses := findMisses(cmds, replies)
	if len(misses) == 0 {
		return
	}

	peers, err := l.peers(ctx)
	if err != nil || len(peers) == 0 {
		return
	}

	var orders, sources []miss
	for _, m := range misses {
		home, isElsewhere := peers[m.home()]
		switch {
		case isElsewhere:
			m.sendHome(home)
		case len(m.sources) > 0:
			sources = append(sources, m)
		case m.home() == "":
			orders = append(orders, m)
		}
	}

	// A payment is worth the wait for a region that was silent a moment ago.
	l.findOrders(ctx, peers, orders)
	l.findSources(ctx, l.withoutSilent(peers), sources)
}

func (l *Locator) findOrders(ctx context.Context, peers map[string]region.Region, misses []miss) {
	views, err := l.ordersOf(ctx, misses)
	if err != nil {
		return
	}

	var asked []int
	question := &cofferv1.LocateRequest{}
	for i := range misses {
		if m := &misses[i]; !m.isHere(views[i]) && len(asked) < maxOrders {
			asked = append(asked, i)
			question.Orders = append(question.Orders, &cofferv1.OrderQuestion{OrderId: m.command.Key.Order})
		}
	}
	if len(asked) == 0 {
		return
	}

	answers := l.ask(ctx, peers, misses[0].tenant(), question, questionTimeout)
	for n, i := range asked {
		if owner := ownerOf(answers, n, answerOf(views[i])); owner != nil {
			l.keepReport(ctx, misses[i].command, owner.region.Name)
			misses[i].sendToOrder(owner.region)
		}
	}
}

// ordersOf reads the order of each miss.
func (l *Locator) ordersOf(ctx context.Context, misses []miss) ([]*fact.View, error) {
	if len(misses) == 0 {
		return nil, nil
	}

	ids := make([]string, len(misses))
	for i := range misses {
		ids[i] = misses[i].command.Key.Order
	}
	return l.readOrders(ctx, misses[0].tenant(), ids)
}

// isHere reports whether the order is this region's beyond doubt.
func (m *miss) isHere(view *fact.View) bool {
	h := view.History
	switch {
	case view.Presence().Benefits:
		return true
	case !h.Started():
		return false
	case m.command.Op == ledger.OpHoldOrder:
		return len(h.Revisions) > 1
	default:
		beganHere := h.Revisions.Find(1) != nil
		return beganHere && m.reply.Err == nil && foundRevision(m.command, &m.reply.Result)
	}
}

// question is a source of a miss, with its index among the wallets or codes that are asked about.
type question struct {
	miss *miss
	source
	index int
}

func (l *Locator) findSources(ctx context.Context, peers map[string]region.Region, misses []miss) {
	if len(misses) == 0 || len(peers) == 0 {
		return
	}

	tenant := misses[0].tenant()
	request, questions := l.questionsOf(tenant, misses)
	if len(questions) == 0 {
		return
	}

	answers := l.ask(ctx, peers, tenant, request, questionTimeout)
	for _, q := range questions {
		i := slices.IndexFunc(answers, q.isIn)
		if i < 0 {
			continue
		}

		if q.code != "" {
			l.asked.giveBack(tenant)
		}
		if l.belongsHere(ctx, q.miss) {
			q.miss.explain(q.source, answers[i].region)
		} else {
			q.miss.sendToSource(q.source, answers[i].region)
		}
	}
}

// questionsOf returns a question for each source that the bounds and the tenant's allowance cover.
func (l *Locator) questionsOf(tenant string, misses []miss) (request *cofferv1.LocateRequest, questions []question) {
	request = &cofferv1.LocateRequest{}
	for i := range misses {
		for _, s := range misses[i].sources {
			switch {
			case s.wallet != "" && len(request.Wallets) < maxOrders:
				questions = append(questions, question{&misses[i], s, len(request.Wallets)})
				request.Wallets = append(request.Wallets, s.wallet)
			case s.code != "" && len(request.Codes) < maxCodes && l.asked.take(tenant):
				questions = append(questions, question{&misses[i], s, len(request.Codes)})
				request.Codes = append(request.Codes, s.code)
			}
		}
	}
	return request, questions
}

func (q question) isIn(a answer) bool {
	if q.code != "" {
		return a.GetCodes()[q.index] == cofferv1.CodeAnswer_CODE_ANSWER_USABLE
	}
	return a.GetWallets()[q.index]
}

// belongsHere reports whether a command must stay in this region, even though another has its wallet or code.
func (l *Locator) belongsHere(ctx context.Context, m *miss) bool {
	c := m.command
	switch {
	case m.home() != "", c.Grant != nil: // a redemption's wallet is here
		return true
	case c.Key.Order == "", c.Key.Benefit == ledger.ChargeBenefit:
		return false
	}

	view, err := l.store.Due.OrderFacts(ctx, m.tenant(), c.Key.Order)
	return err != nil || view.Presence().Benefits
}
