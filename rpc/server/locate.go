package server

import (
	"context"
	"errors"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/facts"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// Locator finds the region that has an order, wallet or code. Implementations must be safe for concurrent use.
type Locator interface {
	// Redirect amends the replies to those commands that have missed what another region has. All belong to one tenant.
	// It stores a fact for each misdirected payment or refund.
	Redirect(ctx context.Context, cmds []ledger.Command, replies []ledger.Reply)
	// CheckSale rejects the sale of a gift card that only another region has sold. code is empty if it is to be generated.
	CheckSale(ctx context.Context, wallet ledger.BudgetID, code string) error
	// CheckFunding rejects a command that adds funds, if only another region has run it. It passes all other commands.
	CheckFunding(ctx context.Context, c *ledger.Command) error
	// Answer serves the question of another region.
	Answer(ctx context.Context, tenant string, question *cofferv1.LocateRequest) (*cofferv1.LocateResponse, error)
}

// locator locates a call that runs no command like a command that misses the same.
type locator struct{ Locator }

func (s *ledgerService) Locate(ctx context.Context, m *cofferv1.LocateRequest) (*cofferv1.LocateResponse, error) {
	return s.regions.Answer(ctx, tenantOf(ctx), m)
}

// locatingExecutor is the wrapper that names the right region in the reply to a command that has missed an order, wallet
// or code of another region. It sends no command elsewhere. For a misdirected payment or refund, the locator also stores
// a fact here, so that the report is not lost.
type locatingExecutor struct {
	next    Executor
	regions Locator
}

// DoAll implements Executor.
func (e locatingExecutor) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	replies := e.next.DoAll(ctx, cmds)
	if len(replies) == len(cmds) {
		e.regions.Redirect(ctx, cmds, replies)
	}
	return replies
}

// redirect returns the reply to c with its region.
func (l locator) redirect(ctx context.Context, c ledger.Command, reply ledger.Reply) ledger.Reply {
	replies := []ledger.Reply{reply}
	l.Redirect(ctx, []ledger.Command{c}, replies)
	return replies[0]
}

// checkApproved is CheckFunding for a command that has waited for approval. Its rejection is not for clients to follow,
// because the request belongs to this region.
func (l locator) checkApproved(ctx context.Context, c *ledger.Command) error {
	err := l.CheckFunding(ctx, c)
	elsewhere, rejected := errors.AsType[*ledger.Rejection](err)
	if !rejected || elsewhere.Code != ledger.WrongRegion {
		return err
	}

	return &ledger.Rejection{
		Code: ledger.IdempotencyConflict, Message: "region " + elsewhere.Region + " has already added these funds",
		Instead: "reject the request (coffer approval reject)",
	}
}

// checkOrder rejects the read of an order of which this region has only what misdirected calls have left.
func (l locator) checkOrder(ctx context.Context, id string, s *order.Summary) error {
	if len(s.Order.Benefits) > 0 || s.Paid > 0 {
		return nil
	}

	commit := ledger.Command{Op: ledger.OpCommitOrder, Key: ledger.OrderKey{Tenant: tenantOf(ctx), Order: id}, Order: &ledger.OrderCommand{}}
	return l.redirect(ctx, commit, ledger.Reply{Result: ledger.Result{Order: s.Order}}).Err
}

// checkHome rejects an order whose stated home is another region. It asks nobody.
func (l locator) checkHome(ctx context.Context, id, home string) error {
	if home == "" {
		return nil
	}

	commit := ledger.Command{
		Op: ledger.OpCommit, Key: ledger.OrderKey{Tenant: tenantOf(ctx), Order: id},
		Attributes: []ledger.Attribute{{Name: ledger.HomeAttribute, Value: home}},
	}
	reply := l.redirect(ctx, commit, ledger.Reply{Err: &ledger.Rejection{Code: ledger.ReservationNotFound}})
	if errors.Is(reply.Err, &ledger.Rejection{Code: ledger.WrongRegion}) {
		return reply.Err
	}
	return nil
}

func (l locator) redirectPreview(ctx context.Context, c ledger.Command, p *store.Preview) {
	if p.Err != nil {
		p.Reply = l.redirect(ctx, c, p.Reply)
	}
}

// redirectChecks amends the refusals of codes that another region has.
func (l locator) redirectChecks(ctx context.Context, queries []store.CodeQuery, checks []store.CodeCheck) {
	var refused []*store.CodeCheck
	var cmds []ledger.Command
	var replies []ledger.Reply
	for i := range checks {
		if q, r := &queries[i], checks[i].Refusal; r != nil {
			key := ledger.OrderKey{Tenant: q.Tenant, Order: q.Order}
			refused = append(refused, &checks[i])
			cmds = append(cmds, ledger.Command{Op: ledger.OpReserve, Key: key, Code: q.Code, Attributes: q.Attributes})
			replies = append(replies, ledger.Reply{Err: r})
		}
	}

	l.Redirect(ctx, cmds, replies)
	for i, check := range refused {
		check.Refusal, _ = errors.AsType[*ledger.Rejection](replies[i].Err)
	}
}

// ofFacts returns, for each fact that could not be applied, the other region that has its order, or "".
func (l locator) ofFacts(ctx context.Context, submitted []facts.Submitted) []string {
	regions := make([]string, len(submitted))

	var indexes []int
	var cmds []ledger.Command
	for i := range submitted {
		if f := &submitted[i]; f.Err == nil && foundNothing(&f.Row) {
			indexes = append(indexes, i)
			cmds = append(cmds, ledger.Command{Op: ledger.OpRelease, Key: ledger.OrderKey{Tenant: f.Tenant, Order: f.Order}})
		}
	}

	replies := make([]ledger.Reply, len(cmds))
	l.Redirect(ctx, cmds, replies)
	for n, i := range indexes {
		regions[i] = replies[n].Result.Region
	}
	return regions
}

func foundNothing(f *fact.Row) bool {
	// A failure counts as applied even if there was nothing to release.
	releases := f.Kind == fact.PaymentFailed || f.Kind == fact.ChargeFailed
	return len(f.Effects) == 0 && (f.State.Open() || releases)
}

// interceptor redirects the lookups that find nothing.
func (l locator) interceptor(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		if !procedures.Of(spec.Procedure).Lookup {
			return next(ctx, spec, stream)
		}

		var request any
		err := next(ctx, spec, &observedStream{ServerStream: stream, received: func(m any) error {
			request = m
			return nil
		}})

		r, rejected := errors.AsType[*ledger.Rejection](err)
		if !rejected || r.Code.Info().Class != ledger.ClassNotFound {
			return err
		}

		if m, namesCode := request.(codeRequest); namesCode {
			return l.explainCode(ctx, m.GetCode(), r)
		}

		c, missed := commandLike(tenantOf(ctx), request, r)
		if redirected := l.redirect(ctx, c, ledger.Reply{Err: missed}).Err; errors.Is(redirected, &ledger.Rejection{Code: ledger.WrongRegion}) {
			return redirected
		}
		return err
	}
}

// codeRequest is a request that names a code by its text or its ID.
type codeRequest interface {
	GetCode() string
	GetCodeId() string
}

// explainCode adds the region that has a code to the rejection r. The reason stays, so that no client follows: callers ask
// whether a text is free here, and another region may use the same text for an unrelated campaign.
func (l locator) explainCode(ctx context.Context, text string, r *ledger.Rejection) *ledger.Rejection {
	if r.Code != ledger.CodeNotFound {
		return r
	}

	use := ledger.Command{Op: ledger.OpReserve, Key: ledger.OrderKey{Tenant: tenantOf(ctx)}, Code: text}
	unknown := &ledger.Rejection{Code: ledger.CodeRefused, CodeReason: ledger.CodeUnknown}
	reply := l.redirect(ctx, use, ledger.Reply{Err: unknown})

	found, rejected := errors.AsType[*ledger.Rejection](reply.Err)
	if !rejected || found.Code != ledger.WrongRegion {
		return r
	}

	explained := *r
	explained.Region, explained.Address = found.Region, found.Address
	explained.Instead = "region " + found.Region + " has the code; use its server, at " + found.Address
	return &explained
}

// commandLike returns a command that would miss the same as a lookup that was rejected with r, and its rejection.
func commandLike(tenant string, request any, r *ledger.Rejection) (ledger.Command, *ledger.Rejection) {
	onOrder := func(id string) (ledger.Command, *ledger.Rejection) {
		return ledger.Command{Op: ledger.OpCommit, Key: ledger.OrderKey{Tenant: tenant, Order: id}}, r
	}
	onWallet := func(name string) (ledger.Command, *ledger.Rejection) {
		id := ledger.ParseBudget(tenant, name)
		return ledger.Command{Op: ledger.OpFund, Budget: id}, ledger.BudgetMissing(id)
	}

	switch m := request.(type) {
	case interface{ GetOrderId() string }:
		return onOrder(m.GetOrderId())
	case interface{ GetJobId() string }:
		return onOrder(m.GetJobId())
	case interface{ GetWallet() string }:
		return onWallet(m.GetWallet())
	case interface{ GetBudget() string }:
		return onWallet(m.GetBudget())
	default:
		return ledger.Command{}, r
	}
}
