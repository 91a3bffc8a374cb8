//go:build long

package totals

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv/memkv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reconciler"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/scan"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/bare"
	"github.com/coffer-ledger/coffer/shard"
	"github.com/coffer-ledger/coffer/shard/executors"
	"github.com/coffer-ledger/coffer/shard/facts"
	"github.com/coffer-ledger/coffer/shard/payments"
)

const (
	// The currency has no decimals, so that commands show the amounts of the events.
	tenant, orderID, currency = "default", "o", "JPY"

	ttl = 15 * time.Minute
)

var (
	keys    = [benefits]string{"coupon", "gift"}
	budgets = [benefits]string{"SPRING", "card"}
	codes   = [benefits]string{"SAVE", "GIFT-CARD-0001"}
)

// product is the API of a node, without its listeners and background loops.
type product struct {
	t      *testing.T
	world  world
	origin *position
	// at is the position that is being made.
	at *position
	// resending marks all calls as resent.
	resending bool

	engine memkv.Store
	store  *store.Store
	chain  executors.Chain
	// exec is replaced whenever the rows are, because it caches budgets.
	exec   *shard.Executor
	expiry *scan.Expiry
	// restores gives each restore an unused incarnation. The clock cannot, because it goes back with the search.
	restores uint64

	orders   cofferv1connect.ReservationServiceClient
	budgets  cofferv1connect.BudgetServiceClient
	credits  cofferv1connect.CreditServiceClient
	coupons  cofferv1connect.CouponServiceClient
	facts    cofferv1connect.FactServiceClient
	payments cofferv1connect.PaymentServiceClient
	cases    cofferv1connect.CaseServiceClient
	ledger   cofferv1connect.LedgerServiceClient
}

func newProduct(t *testing.T, w world) *product {
	origin := &position{state: state{model: model{world: w}}, now: storetest.Start}
	p := &product{t: t, world: w, origin: origin, at: origin}

	api := p.open()
	p.orders = cofferv1connect.NewReservationServiceClient(api)
	p.budgets = cofferv1connect.NewBudgetServiceClient(api)
	p.credits = cofferv1connect.NewCreditServiceClient(api)
	p.coupons = cofferv1connect.NewCouponServiceClient(api)
	p.facts = cofferv1connect.NewFactServiceClient(api)
	p.payments = cofferv1connect.NewPaymentServiceClient(api)
	p.cases = cofferv1connect.NewCaseServiceClient(api)
	p.ledger = cofferv1connect.NewLedgerServiceClient(api)

	p.restore(p.engine.Save())
	p.createWorld()
	origin.seen, origin.rows = p.observe(), p.engine.Save()
	return p
}

func (p *product) open() *connect.Client {
	log := zerolog.Nop()
	st, err := store.Open(p.t.Context(), &p.engine, store.Options{Now: func() time.Time { return p.at.now }})
	p.must(err)
	p.store = st

	config := executors.DefaultConfig()
	config.Meter = func(facts.Executor) facts.Executor { return p }
	p.chain, err = executors.New(config, st, log)
	p.must(err)
	registered := payments.New(st.Due, p.chain.Facts, p.chain.Internal, nil, log)

	expiryConfig := scan.DefaultConfig()
	expiryConfig.Rate, expiryConfig.CatchUpRate = 1<<24, 1<<24
	p.expiry, err = scan.New(expiryConfig, st, p.chain.Internal, log)
	p.must(err)
	p.expiry.BeforeExpire(registered.ExtendHolds)

	apiConfig := server.DefaultConfig()
	apiConfig.DefaultTenant, apiConfig.Reflection = tenant, false
	deps := bare.Deps(st, p.chain.Internal)
	deps.Facts, deps.Payments = p.chain.Facts, registered
	deps.WaitsForLive, deps.Log = true, log
	server, err := server.NewServer(apiConfig, deps)
	p.must(err)
	return server.InProcess()
}

// DoAll is the innermost executor of the chain.
func (p *product) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	return p.exec.DoAll(ctx, cmds)
}

// nodePerBudget keeps budgets from sharing a transaction.
type nodePerBudget struct{ exec *shard.Executor }

func (nodePerBudget) Prefer(b ledger.BucketID) string { return b.Budget.Key }

func (n nodePerBudget) PreferIndex(b ledger.BucketID) string { return n.Prefer(b) }

func (n nodePerBudget) Forward(ctx context.Context, _ string, cmds []ledger.Command) ([]ledger.Reply, error) {
	return n.exec.Local().DoAll(ctx, cmds), nil
}

func (p *product) must(err error) {
	if err != nil {
		p.t.Helper()
		p.t.Fatalf("%s\n%s", storetest.Causes(err), p.at.script())
	}
}

func (p *product) restore(rows memkv.Snapshot) {
	p.engine.Restore(rows)

	config := shard.DefaultConfig()
	config.CommitTimeout = time.Minute // tolerate a busy machine
	exec, err := shard.New(config, p.store)
	p.must(err)
	if p.world.apart {
		exec.SetPeers(nodePerBudget{exec})
	}
	p.exec = exec
}

// apply sends an event, and returns a position with the product's part filled in.
func (p *product) apply(from *position, e event) *position {
	return p.advance(from, e, func() { p.send(e) })
}

// advance is like apply, with the calls that stand for the event.
func (p *product) advance(from *position, e event, send func()) *position {
	at := &position{state: from.state, previous: from, last: e, now: from.now.Add(time.Second)}
	p.at = at
	p.restore(from.rows)

	send()
	p.catchUp()
	at.seen, at.rows = p.observe(), p.engine.Save()
	return at
}

// catchUp does what a node does in the background: it evaluates open facts again, and reconciles the order.
func (p *product) catchUp() {
	ctx := p.t.Context()
	if slices.ContainsFunc(p.storedFacts(), func(f fact.Row) bool { return f.State.Open() }) {
		p.must(p.chain.Facts.Settle(ctx, tenant, orderID))
	}

	results, _, err := p.store.Reconciler.Orders(ctx, []reconciler.Key{{Tenant: tenant, Order: orderID}}, reconciler.Look{})
	p.must(errors.Join(err, results[0].Err))
}

func (p *product) storedFacts() []fact.Row {
	stored, err := p.store.Due.OrderFacts(p.t.Context(), tenant, orderID)
	p.must(err)
	return stored.Facts
}

func (p *product) observe() (v view) {
	ctx := p.t.Context()
	for k, name := range budgets {
		b, err := p.store.Budget(ctx, ledger.BudgetID{Tenant: tenant, Key: name})
		p.must(err)
		v.spent[k], v.held[k] = int(b.Total.Committed-b.Total.Reversed), int(b.Total.Reserved)
	}

	res, err := p.orders.GetOrder(ctx, &cofferv1.GetOrderRequest{OrderId: orderID})
	v.figures = figures{verdict: unpaid, total: absent, due: absent}
	if reasonOf(err) != string(ledger.ReservationNotFound) {
		p.must(err)
		v.figures = figuresOf(res.GetOrder())
	}
	if p.world.priced {
		p.observeLines(&v, res)
	} else {
		v.waived = int(res.GetWaivedMinor())
	}
	if p.world.dated {
		v.listed = p.observeLists()
	}
	for id := range v.standing {
		for _, listed := range res.GetPayments() {
			if listed.GetPaymentId() == paymentID(id) {
				v.standing[id] += int(listed.GetStandingMinor())
			}
		}
	}

	var differences, others []string
	for _, c := range p.openCases() {
		switch {
		case c.GetKind() == "PART_PAID_TWICE": // the case of a registered payment, not of its order
		case isDifference(c):
			differences = append(differences, fmt.Sprint(c.GetKind(), " ", c.GetAmountMinor()))
		default:
			others = append(others, c.GetKind())
		}
	}

	slices.Sort(others)
	v.differences, v.otherCases = strings.Join(differences, ", "), strings.Join(others, ", ")
	return v
}

func figuresOf(o *cofferv1.Order) figures {
	orAbsent := func(amount *int64) int {
		if amount == nil {
			return absent
		}
		return int(*amount)
	}
	return figures{
		revision: int(o.GetRevision()), total: orAbsent(o.TotalMinor), due: orAbsent(o.DueMinor), holdsEnded: o.GetHoldsEnded(),
		verdict: strings.TrimPrefix(o.GetVerdict().String(), "ORDER_VERDICT_"),
		paid:    int(o.GetVerdictRevision()), difference: int(o.GetDifferenceMinor()), owed: int(o.GetOwedMinor()),
		toCollect: int(o.GetToCollectMinor()), collectBy: weeksUntil(o.GetCollectByTime()),
	}
}

func (p *product) openCases() []*cofferv1.Case {
	res, err := p.cases.ListCases(p.t.Context(), &cofferv1.ListCasesRequest{OrderId: orderID, State: cofferv1.CaseState_CASE_STATE_OPEN})
	p.must(err)
	return res.GetCases()
}

func isDifference(c *cofferv1.Case) bool { return c.GetKind() == underpaid || c.GetKind() == overpaid }

func (p *product) audit(at *position) *fault {
	p.at = at
	p.restore(at.rows)

	report, err := p.store.Auditor().Audit(p.t.Context(), nil)
	p.must(err)
	if report.OK() {
		return nil
	}
	return at.fault("the audit", "%s", storetest.Failures(report))
}
