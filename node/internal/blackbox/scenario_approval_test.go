package blackbox

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// office is a world with named users, in which refunds above 100.00 need approval.
type office struct {
	*world
	tokens map[string]string
	known  *access.Set
}

// people holds an office's tokens by id.
var people = map[string]struct {
	person string
	roles  access.Roles
}{
	"ops": {"", access.Operator}, "shop": {"", access.Service}, "assistant": {"", access.Proposer}, "audit": {"", access.Auditor},
	"ana": {"ana", access.Operator}, "ana-phone": {"ana", access.Approver}, "ben": {"", access.Operator | access.Approver}, "carla": {"", access.Approver},
}

func inOffice(t *testing.T, scenario func(o *office)) {
	t.Run(testengine.Name(), func(t *testing.T) {
		o := openOffice(t)
		o.budget("spring", 1, 100000, nil)
		o.sets(&cofferv1.ApprovalRule{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_REFUND, AboveMinor: 10000, Currency: "BRL"})
		scenario(o)
		o.audit()
	})
}

// openOffice returns an office without budgets or rules.
func openOffice(t *testing.T) *office {
	t.Helper()
	o := &office{tokens: map[string]string{}}
	file := "tokens:\n"
	for id, p := range people {
		token, sum, err := access.New(id)
		if err != nil {
			t.Fatal(err)
		}
		e := access.Entry{ID: id, Person: cmp.Or(p.person, id), Tenant: "*", Roles: p.roles, Sum: sum}
		o.tokens[id], file = token, file+e.YAML(2)
	}
	set, err := access.Parse([]byte(file))
	if err != nil {
		t.Fatal(err)
	}
	o.known = set
	o.world = o.node(t, storetest.New(t))
	o.client = o.as("ops")
	return o
}

// node starts one of the office's nodes on st.
func (o *office) node(t *testing.T, st *storetest.Store) *world {
	t.Helper()
	return newWorld(t, st, func(d *server.Deps) { d.Tokens = func() *access.Set { return o.known } })
}

// as returns a client for the token with the given id.
func (o *office) as(id string) *client.Client {
	c := client.New(o.url, client.WithAttemptTimeout(time.Minute), client.WithToken(o.tokens[id]))
	o.Cleanup(c.Close)
	return c
}

// sets installs the office's initial policy.
func (o *office) sets(rules ...*cofferv1.ApprovalRule) {
	o.Helper()
	if _, err := o.client.SetApprovalPolicy(context.Background(), &cofferv1.ApprovalPolicy{Rules: rules}); err != nil {
		o.Fatal(err)
	}
}

// paid creates an order with a committed benefit.
func (o *office) paid(order string, amount int64) {
	o.Helper()
	o.ok(o.client.Reserve(context.Background(), reserve("spring", order, amount)))
	o.ok(o.client.Commit(context.Background(), commit(order)))
}

func refund(order, id string, amount int64) *cofferv1.ReverseRequest {
	return &cofferv1.ReverseRequest{OrderId: order, BenefitKey: "coupon:A", RefundId: id, AmountMinor: amount}
}

// waits checks that a user's refund needs approval, and returns the approval request.
func (o *office) waits(who string, req *cofferv1.ReverseRequest) *cofferv1.Approval {
	o.Helper()
	_, err := o.as(who).Reverse(context.Background(), req)
	return o.request(o.refused(err, ledger.ApprovalRequired).GetApprovalId())
}

func (o *office) request(id string) *cofferv1.Approval {
	o.Helper()
	r, err := o.client.GetApproval(context.Background(), id)
	if err != nil {
		o.Fatal(err)
	}
	return r
}

func (o *office) approve(who string, r *cofferv1.Approval) (*cofferv1.ApproveResponse, error) {
	return o.as(who).Approve(context.Background(), r.GetApprovalId(), r.GetVersion(), "seen")
}

// S31: the proposer could not approve his own request, but a colleague who had changed it last could.
func TestScenarioWhoeverChangedItCannotApprove(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		o.paid("o-1", 50000)
		first := o.waits("ana", refund("o-1", "r-1", 20000))
		if _, err := o.approve("carla", &cofferv1.Approval{ApprovalId: first.GetApprovalId(), Version: 7}); client.ReasonOf(err) != ledger.ApprovalChanged {
			t.Errorf("a version that nobody has seen: %v", err)
		}
		changed := o.waits("ben", refund("o-1", "r-1", 30000))
		if changed.GetApprovalId() != first.GetApprovalId() || changed.GetVersion() != 2 || !slices.Equal(changed.GetProposers(), []string{"ana", "ben"}) {
			t.Errorf("the change made %v of %v", changed, first)
		}
		for _, who := range []string{"ana-phone", "ben"} {
			_, err := o.approve(who, changed)
			if d := o.refused(err, ledger.PermissionDenied); !strings.Contains(d.GetMessage(), "submitted or changed this request") {
				t.Errorf("%s is refused because he %s", who, d.GetMessage())
			}
		}
		_, err := o.approve("carla", first)
		o.refused(err, ledger.ApprovalChanged)
		o.expect("spring", 100000, 50000, 0, 50000, 0)
		res, err := o.approve("carla", changed)
		if err != nil || res.GetOutcome().GetAmountMinor() != 30000 || res.GetApproval().GetState() != cofferv1.ApprovalState_APPROVAL_STATE_DONE {
			t.Errorf("carla approves: %v, %v", res, err)
		}
		o.expect("spring", 100000, 80000, 0, 50000, 30000)
	})
}

// S33: two people approved simultaneously, and the refund was made twice.
func TestScenarioTwoApproveAtOnce(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		o.paid("o-1", 50000)
		r := o.waits("shop", refund("o-1", "r-1", 20000))
		other := &office{world: o.node(t, o.store), tokens: o.tokens}
		answers := make([]*cofferv1.ApproveResponse, 8)
		var wg sync.WaitGroup
		for i := range answers {
			who := []string{"ana-phone", "ben", "carla"}[i%3]
			wg.Go(func() {
				var err error
				if answers[i], err = []*office{o, other}[i%2].approve(who, r); err != nil {
					t.Errorf("%s: %v", who, err)
				}
			})
		}
		wg.Wait()
		first := 0
		for _, a := range answers {
			if !a.GetReplayed() {
				first++
			}
			if a.GetOutcome().GetAmountMinor() != 20000 || a.GetApproval().GetState() != cofferv1.ApprovalState_APPROVAL_STATE_DONE || len(a.GetApproval().GetApprovers()) != 1 {
				t.Errorf("an approver is told %v", a)
			}
		}
		if n := o.entries("spring")[cofferv1.EntryType_ENTRY_TYPE_REVERSE]; n != 1 || first != 1 {
			t.Errorf("%d refunds, and %d were told that theirs was the first", n, first)
		}
		// Retrying the command returns the same response.
		if out := o.ok(o.as("shop").Reverse(context.Background(), refund("o-1", "r-1", 20000))); !out.GetReplayed() || out.GetAmountMinor() != 20000 {
			t.Errorf("%v", out)
		}
	})
}

// S34: only one screen required approval, and other paths ran the same action immediately. The console, the CLI and
// imports are tested in node/console and cmd/coffer.
func TestScenarioEveryWayAsksForApproval(t *testing.T) {
	inOffice(t, func(o *office) {
		ctx := context.Background()
		o.paid("o-1", 50000)
		req := refund("o-1", "r-1", 10001)
		id := o.waits("shop", req).GetApprovalId()
		ways := map[string]func() string{
			"plain HTTP": func() string {
				post, _ := http.NewRequestWithContext(ctx, http.MethodPost, o.url+"/coffer.v1.ReservationService/Reverse",
					bytes.NewBufferString(`{"order_id":"o-1","benefit_key":"coupon:A","refund_id":"r-1","amount_minor":"10001"}`))
				post.Header.Set("Content-Type", "application/json")
				post.Header.Set("Authorization", "Bearer "+o.tokens["ops"])
				post.Header.Set("Coffer-Tenant", "default")
				res, err := http.DefaultClient.Do(post)
				if err != nil {
					t.Fatal(err)
				}
				defer res.Body.Close()
				body, _ := io.ReadAll(res.Body)
				return string(body)
			},
			"gRPC": func() string {
				c := client.New(o.url, client.WithProtocol(client.ProtocolGRPC), client.WithToken(o.tokens["shop"]))
				defer c.Close()
				_, err := c.Reverse(ctx, req)
				return rpcDetail(err).String()
			},
			"a batch, whose other commands take effect": func() string {
				res, err := o.as("shop").Execute(ctx, []*cofferv1.Command{
					{Command: &cofferv1.Command_Reverse{Reverse: req}}, {Command: &cofferv1.Command_Reserve{Reserve: reserve("spring", "o-2", 1000)}},
				})
				if err != nil || res[1].GetOutcome().GetHeldMinor() != 1000 {
					t.Fatalf("%v, %v", res, err)
				}
				return res[0].GetError().GetDetail().String()
			},
		}
		for name, way := range ways {
			if got := way(); !strings.Contains(got, "APPROVAL_REQUIRED") || !strings.Contains(got, id) {
				t.Errorf("%s: %s", name, got)
			}
		}
		o.expect("spring", 100000, 49000, 1000, 50000, 0)
		if r := o.request(id); r.GetVersion() != 1 || len(r.GetStory()) != 1 {
			t.Errorf("asking again changed the request: %v", r)
		}
		// Splitting the refund does not avoid the rule.
		o.ok(o.as("shop").Reverse(ctx, refund("o-1", "r-2", 6000)))
		o.waits("shop", refund("o-1", "r-3", 6000))
	})
}

// An approval becomes invalid when the reservation changes, and never covers another refund.
func TestScenarioApprovalsBindWhatWasSeen(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		ctx := context.Background()
		o.sets(&cofferv1.ApprovalRule{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_REFUND, AboveMinor: 10000, Currency: "BRL"}) // unchanged, so nothing to approve
		o.paid("o-1", 50000)
		r := o.waits("ana", refund("o-1", "r-1", 20000))
		o.ok(o.as("shop").Reverse(ctx, refund("o-1", "r-0", 5000)))
		_, err := o.approve("carla", r)
		o.refused(err, ledger.ApprovalChanged)
		r = o.request(r.GetApprovalId())
		if r.GetVersion() != 2 || len(r.GetApprovers()) != 0 {
			t.Errorf("after the change: %v", r)
		}
		if _, err = o.approve("carla", r); err != nil {
			t.Error(err)
		}
		o.waits("ana", refund("o-1", "r-2", 20000)) // one approval, one refund
		o.expect("spring", 100000, 75000, 0, 50000, 25000)

		// The request expires.
		r = o.waits("ana", refund("o-1", "r-2", 20000))
		o.store.Clock.Advance(73 * time.Hour)
		_, err = o.approve("carla", r)
		o.refused(err, ledger.ApprovalIllegalState)

		// A rejection stands until something else is requested.
		r = o.waits("ana", refund("o-1", "r-2", 20000))
		if _, err := o.as("carla").Reject(ctx, r.GetApprovalId(), r.GetVersion(), "no receipt"); err != nil {
			t.Fatal(err)
		}
		_, err = o.as("ana").Reverse(ctx, refund("o-1", "r-2", 20000))
		if d := o.refused(err, ledger.ApprovalRejected); !strings.Contains(d.GetMessage(), "by carla: no receipt") {
			t.Errorf("%v", d)
		}
		o.waits("ana", refund("o-1", "r-2", 15000))
	})
}

// A propose-only token needs approval for every action, and cannot use actions that do not support approval.
func TestScenarioAssistantProposes(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		ctx := context.Background()
		o.paid("o-1", 5000)
		r := o.waits("assistant", refund("o-1", "r-1", 100))
		_, err := o.as("assistant").Reserve(ctx, reserve("spring", "o-2", 100))
		o.refused(err, ledger.PermissionDenied)
		if _, err := o.as("assistant").Approve(ctx, r.GetApprovalId(), r.GetVersion(), ""); client.ReasonOf(err) != ledger.PermissionDenied {
			t.Errorf("the assistant approves: %v", err)
		}
		if _, err := o.approve("ana", r); err != nil {
			t.Error(err)
		}
		// The request ends when a user who needs no approval performs the action.
		r = o.waits("assistant", refund("o-1", "r-2", 100))
		o.ok(o.as("shop").Reverse(ctx, refund("o-1", "r-2", 100)))
		if r = o.request(r.GetApprovalId()); r.GetState() != cofferv1.ApprovalState_APPROVAL_STATE_DONE {
			t.Errorf("%v", r)
		}
		o.expect("spring", 100000, 95200, 0, 5000, 200)
		// An approved action that fails now needs no second approval later.
		_, err = o.as("assistant").DefundBudget(ctx, &cofferv1.DefundBudgetRequest{Budget: "spring", AmountMinor: 95200, Currency: "BRL", IdempotencyKey: "all of it"})
		r = o.request(o.refused(err, ledger.ApprovalRequired).GetApprovalId())
		o.ok(o.client.Reserve(ctx, reserve("spring", "o-3", 1000)))
		_, err = o.approve("ben", r)
		if d := o.refused(err, ledger.InsufficientBudget); !strings.Contains(d.GetNext(), "your approval remains valid") {
			t.Errorf("%v", d)
		}
		o.ok(o.client.Release(ctx, &cofferv1.ReleaseRequest{OrderId: "o-3", BenefitKey: "coupon:A"}))
		if res, err := o.approve("ben", r); err != nil || res.GetBudget().GetBalances().GetAvailableMinor() != 0 || len(res.GetApproval().GetApprovers()) != 1 {
			t.Errorf("%v, %v", res, err)
		}
	})
}

// An operator cannot disable the rules alone.
func TestScenarioPolicyNeedsApproval(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		ctx := context.Background()
		_, err := o.as("ana").SetApprovalPolicy(ctx, &cofferv1.ApprovalPolicy{})
		r := o.request(o.refused(err, ledger.ApprovalRequired).GetApprovalId())
		_, err = o.approve("ana-phone", r)
		o.refused(err, ledger.PermissionDenied)
		if p, err := o.client.GetApprovalPolicy(ctx); err != nil || len(p.GetRules()) != 1 {
			t.Errorf("%v, %v", p, err)
		}
		if res, err := o.approve("ben", r); err != nil || res.GetApproval().GetState() != cofferv1.ApprovalState_APPROVAL_STATE_DONE {
			t.Errorf("%v, %v", res, err)
		}
		if p, err := o.client.GetApprovalPolicy(ctx); err != nil || len(p.GetRules()) != 0 || p.GetVersion() != 2 {
			t.Errorf("%v, %v", p, err)
		}
		o.paid("o-1", 50000)
		o.ok(o.as("shop").Reverse(ctx, refund("o-1", "r-1", 20000)))
	})
	onEngine(t, func(w *world) {
		_, err := w.client.SetApprovalPolicy(context.Background(), &cofferv1.ApprovalPolicy{Rules: []*cofferv1.ApprovalRule{
			{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_CLOSE, Valid: durationpb.New(time.Hour)},
		}})
		if d := w.refused(err, ledger.PermissionDenied); !strings.Contains(d.GetMessage(), "does not require tokens") {
			t.Errorf("%v", d)
		}
	})
}

// Facts and sagas also need approval. They wait for it, and their submitter cannot approve them.
func TestScenarioFactsAndSagasWaitForApproval(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		ctx := context.Background()
		o.holdMugs("spring", "o-1", 20000)
		o.succeeds(o.commitDue("o-1", "p-1"))
		said := saysReversed("o-1", "p-1", "r-1")
		o.succeeds(o.as("ana").SubmitFacts(ctx, said))
		asked, err := o.client.ListApprovals(ctx, &cofferv1.ListApprovalsRequest{})
		if err != nil || len(asked.GetApprovals()) != 1 || asked.GetApprovals()[0].GetAmountMinor() != 20000 {
			t.Fatalf("the requests are %v, %v", asked, err)
		}
		r := asked.GetApprovals()[0]
		_, err = o.approve("ana-phone", r)
		o.refused(err, ledger.PermissionDenied)
		o.store.Clock.Advance(48 * time.Hour) // past the deadline of the fact
		o.succeeds(nil, o.work.Pass(ctx))
		o.expect("spring", 100000, 80000, 0, 20000, 0)
		if _, err := o.approve("carla", o.request(r.GetApprovalId())); err != nil {
			t.Fatal(err)
		}
		if res, err := o.as("ana").SubmitFacts(ctx, said); err != nil || res[0].GetFact().GetState() != cofferv1.FactState_FACT_STATE_APPLIED {
			t.Errorf("after the approval: %v, %v", res, err)
		}

		o.ok(o.client.Reserve(ctx, reserve("spring", "o-2", 30000)))
		o.begin("g-1", "", `{"name":"pay","command":"commit","with":{"order_id":"o-2","benefit_key":"coupon:A"}},{"name":"ship","queue":"shipments"}`)
		o.becomes("g-1", func(g *cofferv1.Saga) bool {
			return g.GetSteps()[0].GetState() == cofferv1.SagaStepState_SAGA_STEP_STATE_DONE
		})
		if _, err := o.as("ben").CompensateSaga(ctx, "g-1", "the customer gave up"); err != nil {
			t.Fatal(err)
		}
		g := o.becomes("g-1", func(g *cofferv1.Saga) bool { return strings.Contains(g.GetSteps()[0].GetError(), "APPROVAL_REQUIRED") })
		_, id, _ := strings.Cut(g.GetSteps()[0].GetError(), "request ")
		r = o.request(id[:16])
		_, err = o.approve("ben", r)
		o.refused(err, ledger.PermissionDenied)
		if _, err := o.approve("carla", r); err != nil {
			t.Fatal(err)
		}
		if _, err := o.as("ops").RetrySaga(ctx, "g-1"); err != nil {
			t.Fatal(err)
		}
		o.becomes("g-1", func(g *cofferv1.Saga) bool { return g.GetState() == compensated })
		o.expect("spring", 100000, 100000, 0, 50000, 50000)
	})
}

// Acknowledging an inconsistent ledger takes two people, and is recorded as an entry.
func TestScenarioBrokenLedgerIsKnownToTwo(t *testing.T) {
	t.Parallel()
	inOffice(t, func(o *office) {
		ctx := context.Background()
		ana := o.as("ana")
		_, err := ana.SetApprovalPolicy(ctx, &cofferv1.ApprovalPolicy{Rules: []*cofferv1.ApprovalRule{{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_ACKNOWLEDGE}}})
		if _, err := o.approve("ben", o.request(o.refused(err, ledger.ApprovalRequired).GetApprovalId())); err != nil {
			t.Fatal(err)
		}
		broken := casefile.Case{
			Tenant: "default", Kind: casefile.ChainBreak, Subject: "spring#0", Budget: ledger.BudgetID{Tenant: "default", Key: "spring"}, Amount: 500, Currency: "BRL",
			Evidence: "entry 3 is not the one that was written",
		}
		if err := o.store.Reconciler.OpenCase(ctx, broken); err != nil {
			t.Fatal(err)
		}
		_, err = ana.CloseCase(ctx, broken.ID(), broken.Digest(), "a disk was restored")
		r := o.request(o.refused(err, ledger.ApprovalRequired).GetApprovalId())
		if c, err := ana.GetCase(ctx, broken.ID()); err != nil || c.GetCase().GetCloseTime() != nil || r.GetOperation() != cofferv1.ApprovalOperation_APPROVAL_OPERATION_ACKNOWLEDGE {
			t.Errorf("%v, %v after %v", c, err, r)
		}
		_, err = o.approve("ana-phone", r)
		o.refused(err, ledger.PermissionDenied)
		if _, err := o.approve("carla", r); err != nil {
			t.Fatal(err)
		}
		if c, err := ana.CloseCase(ctx, broken.ID(), broken.Digest(), "a disk was restored"); err != nil || c.GetCase().GetResolution() != "a disk was restored" {
			t.Errorf("%v, %v", c, err)
		}
		known := 0
		for _, e := range o.store.AllEntries(broken.Budget) {
			if e.Type == ledger.EntryNote && ledger.NoteOf(e.Cause) == "case.known" && e.Correlation == broken.ID() {
				known++
			}
		}
		if known != 1 {
			t.Errorf("the ledger says %d times that somebody knows", known)
		}
	})
}
