package locate

import (
	"cmp"
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// Answer says what this region has of the orders, wallets, codes and fundings of a question.
func (l *Locator) Answer(ctx context.Context, tenant string, question *cofferv1.LocateRequest) (*cofferv1.LocateResponse, error) {
	orders, err := l.answerOrders(ctx, tenant, question.GetOrders())
	if err != nil {
		return nil, err
	}

	wallets, err := l.answerWallets(ctx, tenant, question.GetWallets())
	if err != nil {
		return nil, err
	}

	codes, err := l.answerCodes(ctx, tenant, question.GetCodes())
	if err != nil {
		return nil, err
	}

	fundings, err := l.answerFundings(ctx, tenant, question.GetFundings())
	if err != nil {
		return nil, err
	}
	return &cofferv1.LocateResponse{Orders: orders, Wallets: wallets, Codes: codes, Fundings: fundings}, nil
}

func (l *Locator) answerOrders(ctx context.Context, tenant string, questions []*cofferv1.OrderQuestion) ([]*cofferv1.OrderAnswer, error) {
	ids := make([]string, len(questions))
	for i, q := range questions {
		ids[i] = q.GetOrderId()
		if r := ledger.CheckID("orders.order_id", ids[i]); r != nil {
			return nil, r
		}
	}

	views, err := l.readOrders(ctx, tenant, ids)
	if err != nil {
		return nil, err
	}

	answers := make([]*cofferv1.OrderAnswer, len(questions))
	for i, view := range views {
		answers[i] = answerOf(view)
		for _, m := range questions[i].GetFacts() {
			heard := view.HasHeard(new(convert.NewFactOf(tenant, m)))
			answers[i].HasFacts = append(answers[i].HasFacts, heard)
		}
	}
	return answers, nil
}

func (l *Locator) readOrders(ctx context.Context, tenant string, ids []string) ([]*fact.View, error) {
	views := make([]*fact.View, len(ids))
	err := db.Overlap(ctx, len(ids), maxReads, func(i int) (err error) {
		views[i], err = l.store.Due.OrderFacts(ctx, tenant, ids[i])
		return err
	})
	return views, cmp.Or(err, ctx.Err())
}

func answerOf(view *fact.View) *cofferv1.OrderAnswer {
	p := view.Presence()
	return &cofferv1.OrderAnswer{HasBenefits: p.Benefits, Revision: p.Revision, HasReleasedHolds: p.ReleasedHolds}
}

// ownerOf returns the answer of the region that has most of the question's order i, or nil if none has more than own.
func ownerOf(answers []answer, i int, own *cofferv1.OrderAnswer) (owner *answer) {
	most := own
	for n := range answers {
		if other := answers[n].GetOrders()[i]; hasMore(other, most) {
			owner, most = &answers[n], other
		}
	}
	return owner
}

func hasMore(a, b *cofferv1.OrderAnswer) bool {
	switch {
	case a.GetHasBenefits() != b.GetHasBenefits():
		return a.GetHasBenefits()
	case a.GetRevision() != b.GetRevision():
		return a.GetRevision() > b.GetRevision()
	default:
		return a.GetHasReleasedHolds() && !b.GetHasReleasedHolds()
	}
}

func (l *Locator) answerWallets(ctx context.Context, tenant string, names []string) ([]bool, error) {
	found := make([]bool, len(names))
	err := db.Overlap(ctx, len(names), maxReads, func(i int) error {
		b, err := l.store.Budget(ctx, ledger.ParseBudget(tenant, names[i]))
		if errors.Is(err, &ledger.Rejection{Code: ledger.BudgetNotFound}) {
			return nil
		}

		found[i] = err == nil && b.Kind == ledger.KindWallet
		return err
	})
	return found, cmp.Or(err, ctx.Err())
}

// answerCodes looks up as many codes as the tenant's allowance covers, and leaves the others unanswered.
func (l *Locator) answerCodes(ctx context.Context, tenant string, texts []string) ([]cofferv1.CodeAnswer, error) {
	allowed := 0
	for allowed < len(texts) && l.answered.take(tenant) {
		allowed++
	}

	codes, err := l.store.Coupons.Lookup(ctx, tenant, texts[:allowed]...)
	if err != nil {
		return nil, err
	}

	answers := make([]cofferv1.CodeAnswer, len(texts))
	for i, code := range codes {
		switch {
		case code == nil:
			answers[i] = cofferv1.CodeAnswer_CODE_ANSWER_UNKNOWN
			continue
		case code.StateAt(l.store.Now()).Live():
			answers[i] = cofferv1.CodeAnswer_CODE_ANSWER_USABLE
		default:
			answers[i] = cofferv1.CodeAnswer_CODE_ANSWER_ENDED
		}
		l.answered.giveBack(tenant)
	}
	return answers, nil
}
