package blackbox

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// byPerson returns c as sent by person.
func byPerson(c ledger.Command, person string) ledger.Command {
	c.By.Person = person
	return c
}

// withRule returns a bench whose tenant requires approval for refunds above 50 and for all budget changes, with an
// order that has 1000 to refund.
func withRule(t *testing.T) *bench {
	b := newBench(t)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 10_000), reserve("spring", "a", 1000), on(ledger.OpCommit, "a", "p", 0))
	p := approval.Policy{Tenant: "t1", Rules: []approval.Rule{{Op: ledger.OpReverse, Above: 50}, {Op: ledger.OpUpdate}, {Op: ledger.OpFund, People: 2}}}
	if _, err := b.Approvals.SetPolicy(context.Background(), p, ledger.Caller{Person: "ana"}); err != nil {
		t.Fatal(err)
	}
	return b
}

// agree approves a command's request as person.
func (b *bench) agree(c ledger.Command, person string) *approval.Request {
	b.Helper()
	q, err := b.Approvals.Get(context.Background(), "t1", approval.IDOf(&c))
	if err == nil {
		q, err = b.Approvals.Vote(context.Background(), "t1", q.ID, &approval.Vote{Person: person, Roles: []string{"approver"}, Version: q.Version})
	}
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	return q
}

// Commands in a batch see approval requests created earlier in the batch, and a rejection does not affect the others.
func TestApprovalsInOneBatch(t *testing.T) {
	t.Parallel()
	b := withRule(t)
	refund := on(ledger.OpReverse, "a", "r", 100)
	got := b.Batch(ledger.BucketID{Budget: budgetID("spring")}, byPerson(refund, "ana"), byPerson(refund, "ben"), byPerson(on(ledger.OpReverse, "a", "r", 200), "ben"), reserve("spring", "b", 10))
	for _, g := range got[:3] {
		if r := wantCode(t, ledger.ApprovalRequired, g.Err); r.Approval != approval.IDOf(&refund) {
			t.Errorf("%+v", r)
		}
	}
	if got[3].Err != nil {
		t.Error(got[3].Err)
	}
	q, err := b.Approvals.Get(context.Background(), "t1", approval.IDOf(&refund))
	if err != nil || q.Version != 2 || q.Amount != 200 || !reflect.DeepEqual(q.Proposers, []string{"ana", "ben"}) {
		t.Errorf("%+v, %v", q, err)
	}
	b.Audit()
}

// Changing its target voids an approval. For a budget, only changes to the definition count, not changes to the
// balance.
func TestApprovalsOfBudgets(t *testing.T) {
	t.Parallel()
	b := withRule(t)
	fund := byPerson(onBudget(ledger.OpFund, "spring", "f2", 500), "ana")
	b.Refused(ledger.ApprovalRequired, fund)
	b.agree(fund, "ben")
	b.Refused(ledger.ApprovalRequired, fund) // two approvers are required
	b.agree(fund, "carla")
	b.Must(reserve("spring", "b", 10))
	b.Must(onBudget(ledger.OpFreeze, "spring", "stop", 0))
	b.Refused(ledger.ApprovalRequired, fund)
	b.agree(fund, "ben")
	b.agree(fund, "carla")
	if r := b.Must(fund); r.Replayed || r.Totals.Funded != 10_500 {
		t.Errorf("%+v", r)
	}
	if r := b.Must(fund); !r.Replayed {
		t.Errorf("%+v", r)
	}
	b.Audit()
}

// An approval covers the destination of a refund, which becomes the sink once the budget is closed.
func TestApprovalsOfRefundsIntoSinks(t *testing.T) {
	t.Parallel()
	b := withRule(t)
	refund := byPerson(on(ledger.OpReverse, "a", "r", 100), "ana")
	b.Refused(ledger.ApprovalRequired, refund)
	b.agree(refund, "ben")
	b.Must(onBudget(ledger.OpClose, "spring", "end", 0))
	b.Refused(ledger.ApprovalRequired, refund)
	b.agree(refund, "ben")
	b.Must(refund)
	b.Audit()
}

// A reinstated refund may have reached the customer, so it still counts toward the approval threshold.
func TestRefundsThatWereUndoneCount(t *testing.T) {
	t.Parallel()
	b := withRule(t)
	b.Must(on(ledger.OpReverse, "a", "r1", 50), on(ledger.OpReinstate, "a", "r1", 0))
	if r := b.Refused(ledger.ApprovalRequired, byPerson(on(ledger.OpReverse, "a", "r2", 1), "ana")); r.Approval == "" {
		t.Errorf("%+v", r)
	}
	if q := b.agree(on(ledger.OpReverse, "a", "r2", 1), "ben"); q.Amount != 1 || q.Total != 51 {
		t.Errorf("%+v", q)
	}
	b.Audit()
}

// Splitting a funding does not evade approval. The parts are summed over a request's lifetime, per user and
// direction.
func TestFundingsInSmallParts(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 2, ledger.Policy{}), create("other", 1, ledger.Policy{}))
	p := approval.Policy{Tenant: "t1", Rules: []approval.Rule{{Op: ledger.OpFund, Above: 100}, {Op: ledger.OpDefund, Above: 100}, {Op: ledger.OpFund, Currency: "USD"}}}
	if _, err := b.Approvals.SetPolicy(context.Background(), p, ledger.Caller{Person: "ana"}); err != nil {
		t.Fatal(err)
	}
	put := func(op ledger.Op, budget, id string, amount int64, who string) ledger.Command {
		return byPerson(onBudget(op, budget, id, amount), who)
	}
	got := b.Batch(ledger.BucketID{Budget: budgetID("spring")}, put(ledger.OpFund, "spring", "f1", 60, "ana"), put(ledger.OpFund, "spring", "f2", 41, "ana"))
	if got[0].Err != nil {
		t.Error(got[0].Err)
	}
	wantCode(t, ledger.ApprovalRequired, got[1].Err)
	if q := b.agree(put(ledger.OpFund, "spring", "f2", 41, "ana"), "ben"); q.Amount != 41 || q.Total != 101 {
		t.Errorf("%+v", q)
	}
	b.Must(put(ledger.OpFund, "spring", "f3", 40, "ana"), put(ledger.OpFund, "spring", "f4", 100, "ben"), put(ledger.OpFund, "other", "f5", 100, "ana"), put(ledger.OpDefund, "spring", "d1", 100, "ana"))
	b.Must(put(ledger.OpFund, "spring", "f3", 40, "ana")) // a duplicate counts once
	b.Refused(ledger.ApprovalRequired, put(ledger.OpFund, "spring", "f6", 1, "ana"))
	b.Clock.Advance(approval.DefaultValid)
	b.Must(put(ledger.OpFund, "spring", "f7", 100, "ana"))
	b.Audit()
}

// Internal commands need no approval.
func TestNodesNeedNoApproval(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 100))
	p := approval.Policy{Tenant: "t1", Rules: []approval.Rule{{Op: ledger.OpReshard}}}
	if _, err := b.Approvals.SetPolicy(context.Background(), p, ledger.Caller{Person: "ana"}); err != nil {
		t.Fatal(err)
	}
	for _, id := range []string{"sale", ledger.KeyAdapt + "1"} {
		c := onBudget(ledger.OpReshard, "spring", id, 0)
		if c.Buckets = 2; id == "sale" {
			b.Refused(ledger.ApprovalRequired, c)
		} else {
			b.Must(c)
		}
	}
}

// A request with an unknown proposer needs one extra approver.
func TestApprovalWithoutAProposer(t *testing.T) {
	t.Parallel()
	b := withRule(t)
	refund := on(ledger.OpReverse, "a", "r", 100)
	b.Refused(ledger.ApprovalRequired, refund)
	b.agree(refund, "ben")
	b.Refused(ledger.ApprovalRequired, refund)
	b.agree(refund, "carla")
	b.Must(refund)
	b.Audit()
}

// Every change to a request is recorded in the budget's ledger.
func TestApprovalsAreTold(t *testing.T) {
	t.Parallel()
	b := withRule(t)
	refund := byPerson(on(ledger.OpReverse, "a", "r", 100), "ana")
	b.Refused(ledger.ApprovalRequired, refund)
	b.Clock.Advance(time.Second)
	b.agree(refund, "ben")
	b.Clock.Advance(time.Second)
	b.Must(refund)
	notes, err := b.Due.Notes(context.Background(), "t1", 10)
	if err != nil {
		t.Fatal(err)
	}
	var told []string
	for _, n := range notes {
		told = append(told, n.What)
		if n.About != approval.IDOf(&refund) || n.Budget != budgetID("spring") {
			t.Errorf("%+v", n)
		}
	}
	if want := []string{"approval.asked", "approval.given", "approval.done"}; !reflect.DeepEqual(told, want) {
		t.Errorf("told %q, want %q", told, want)
	}
	ex, err := b.Explain(context.Background(), "t1", "a", "")
	if err != nil {
		t.Fatal(err)
	}
	var story []string
	for _, e := range ex.Timeline {
		if e.About == "approval" {
			story = append(story, e.Text)
		}
	}
	if got, want := strings.Join(story, "\n"), strings.ReplaceAll(`ana requested approval of refund r of 1.00 BRL (request ID)
ben approved refund r of 1.00 BRL (request ID)`, "ID", approval.IDOf(&refund)); got != want {
		t.Errorf("the order's story has\n%s\nwant\n%s", got, want)
	}
}

// A preview needs no approval and creates no request.
func TestPreviewsNeedNoApproval(t *testing.T) {
	t.Parallel()
	b := withRule(t)
	refund := on(ledger.OpReverse, "a", "r", 100)
	if p, err := b.Preview(context.Background(), refund); err != nil || p.Err != nil || p.Result.Outcome.Amount != 100 {
		t.Errorf("%+v, %v", p, err)
	}
	if _, err := b.Approvals.Get(context.Background(), "t1", approval.IDOf(&refund)); !errors.Is(err, &ledger.Rejection{Code: ledger.ApprovalNotFound}) {
		t.Error(err)
	}
}

// Every field of an approvable command round-trips and is covered by the digest.
func TestApprovalCodec(t *testing.T) {
	t.Parallel()
	at := time.UnixMilli(1_770_000_000_000).UTC()
	update := onBudget(ledger.OpUpdate, "spring", "u", 0)
	update.Changes, update.Version, update.Limits, update.Policy = ledger.ChangeLimits|ledger.ChangeEnds, 3, []string{"once"}, ledger.Policy{
		LateCommit: ledger.LateCase, Exhaustion: ledger.Strict, OnUnavailable: ledger.SkipBenefit, OverCommit: ledger.OverCommit{Percent: 5, Amount: 7}, ReversalSink: budgetID("sink"),
		MaxLifetime: time.Hour, DisplayName: "Spring", Starts: at, Ends: at.Add(time.Hour), AlertSpent: 80, AlertDry: time.Minute, Retention: time.Hour, Region: "eu",
	}
	refund := on(ledger.OpReverse, "a", "r", 0)
	refund.Lines, refund.Budget, refund.Correlation, refund.By = []ledger.RefundLine{{ID: "A", Quantity: 2}}, budgetID("spring"), "c", ledger.Caller{Person: "ana", Proposes: true}
	fund := onBudget(ledger.OpFund, "acme", "g", 5)
	fund.TTL, fund.Priority, fund.Kinds = time.Hour, 3, []string{"image"}
	reshard := onBudget(ledger.OpReshard, "spring", "s", 0)
	reshard.Buckets = 4
	p := &approval.Policy{Tenant: "t1", Version: 2, Rules: []approval.Rule{{Op: ledger.OpFund, Above: 5, Currency: "BRL", People: 2, Valid: time.Hour, Roles: []string{"approver"}}}}
	for _, c := range []ledger.Command{update, refund, fund, reshard, on(ledger.OpReclaim, "a", "o", 7)} {
		c = c.Normalize()
		want := approval.Request{
			Tenant: "t1", ID: approval.IDOf(&c), Command: c, Subject: 4, Budget: budgetID("spring"), Amount: 5, Total: 6, Currency: "BRL", Rule: p.Rules[0], Digest: [32]byte{1},
			Version: 2, Proposers: []string{"ana", "ben"}, State: approval.Open, Expires: at,
			Story: []approval.Line{{At: at, Act: approval.ActSubmitted, Person: "ana", Amount: 5, Text: "why"}},
		}
		got, err := schema.DecodeApproval("t1", want.ID, schema.EncodeApproval(&want))
		if err != nil || !reflect.DeepEqual(got, &want) { //nolint:govet // the errors inside are all nil
			t.Errorf("%s: %v, got\n%+v, want\n%+v", c.Op, err, got, want)
		}
	}
	if got, err := schema.DecodeApprovalPolicy("t1", schema.EncodeApprovalPolicy(p)); err != nil || !reflect.DeepEqual(got, p) {
		t.Errorf("%v, %+v", err, got)
	}
}

// The audit detects a tampered request and a request falsely marked as done.
func TestAuditOfApprovals(t *testing.T) {
	t.Parallel()
	for words, change := range map[string]func(q *approval.Request){
		"does not match the digest shown to approvers":       func(q *approval.Request) { q.Command.Amount = 900 },
		"is DONE, and the ledger has no":                     func(q *approval.Request) { q.State = approval.Done },
		"has approved their own request":                     func(q *approval.Request) { q.Proposers = append(q.Proposers, "ben") },
		"its id does not match its command":                  func(q *approval.Request) { q.Command.ID = "other" },
		"is REJECTED and has a stale row in the state index": func(q *approval.Request) { q.State = approval.Rejected },
	} {
		b := withRule(t)
		refund := byPerson(on(ledger.OpReverse, "a", "r", 100), "ana")
		b.Refused(ledger.ApprovalRequired, refund)
		q := b.agree(refund, "ben")
		b.Audit()
		change(q)
		b.Set(b.Keys.Approval("t1", q.ID), schema.EncodeApproval(q))
		rep, err := b.Auditor().Audit(context.Background(), nil)
		if err != nil || !strings.Contains(storetest.Failures(rep), words) {
			t.Errorf("%v, %s, want %s", err, storetest.Failures(rep), words)
		}
	}
}

// A request has an open case while it can be approved.
func TestCasesOfApprovals(t *testing.T) {
	t.Parallel()
	b := withRule(t)
	ctx := context.Background()
	waiting := func() (ids []string) {
		b.Helper()
		open, _, err := b.Cases.List(ctx, cases.Query{Tenant: "t1", State: casefile.Open}, db.Page{})
		if err != nil {
			b.Fatal(storetest.Causes(err))
		}
		for i := range open {
			ids = append(ids, fmt.Sprintf("%s %d: %s", open[i].Subject, open[i].Amount, open[i].Evidence))
		}
		b.Audit()
		return ids
	}
	refund := byPerson(on(ledger.OpReverse, "a", "r", 100), "ana")
	b.Refused(ledger.ApprovalRequired, refund)
	asks := approval.IDOf(&refund) + " 100: ana requested REVERSE (approvals required: 1)"
	if got := waiting(); !slices.Equal(got, []string{asks}) {
		t.Errorf("%q", got)
	}
	b.agree(refund, "ben")
	b.Must(refund)
	other := byPerson(on(ledger.OpReverse, "a", "s", 90), "ana")
	b.Refused(ledger.ApprovalRequired, other)
	if got := waiting(); len(got) != 1 || got[0] == asks {
		t.Errorf("one is done, and one waits: %q", got)
	}
	b.Clock.Advance(8 * 24 * time.Hour)
	if n, err := b.Approvals.Expire(ctx, "t1", 10); n != 1 || err != nil {
		t.Errorf("%d have expired, %v", n, err)
	}
	if got := waiting(); got != nil {
		t.Errorf("it has expired: %q", got)
	}
	b.Refused(ledger.ApprovalRequired, other)
	if got := waiting(); len(got) != 1 {
		t.Errorf("somebody asks again: %q", got)
	}
}
