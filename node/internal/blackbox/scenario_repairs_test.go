package blackbox

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/node/scan"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// endings holds the expected resolution of each kind of injected case.
var endings = map[casefile.Kind]string{
	casefile.PaidNotCommitted: "settled by a COMMIT", casefile.CommittedNotPaid: "settled by a REVERSE", casefile.HeldTwice: "settled by a REVERSE",
	casefile.OrphanHold: "settled by a RELEASE", casefile.RefundNotReversed: "settled by a REVERSE", casefile.ForeignReservation: "settled by a REVERSE",
	casefile.PaidAfterAll: "seen in the bank", casefile.StateDiffers: "seen in the bank", casefile.MissingThere: "seen in the bank",
	casefile.EventGap: "its events were restored", casefile.ChainBreak: "a disk was restored", casefile.BalanceDrift: "a disk was restored",
}

// repairer fixes injected discrepancies through the API. Ana or the assistant requests each repair, and ben approves
// it.
type repairer struct {
	*seeder
	integrityScanner    *scan.Integrity
	ana, ben, assistant *client.Client
	ctx                 context.Context
}

// compare reconciles all changed orders and all orders with cases.
func (m *repairer) compare() {
	m.Helper()
	cfg := scan.DefaultReconcileConfig()
	cfg.Rate, cfg.Interval = 1<<20, time.Hour // orders with cases are checked once
	loop, err := scan.NewReconcile(cfg, m.store.Reconciler, zerolog.Nop())
	if err != nil {
		m.Fatal(err)
	}
	if err := m.integrityScanner.Pass(m.ctx); err != nil {
		m.Fatal(err)
	}
	for seen := ^uint64(0); loop.Status().Orders != seen; {
		seen = loop.Status().Orders
		if err := loop.Pass(m.ctx); err != nil {
			m.Fatal(err)
		}
	}
	if n := loop.Status().Unreadable; n > 0 {
		m.Errorf("%d orders cannot be read", n)
	}
}

// waiting returns the open cases by id.
func (m *repairer) waiting() map[string]*cofferv1.Case {
	m.Helper()
	open := map[string]*cofferv1.Case{}
	for req := (&cofferv1.ListCasesRequest{State: cofferv1.CaseState_CASE_STATE_OPEN, PageSize: 1000}); ; {
		res, err := m.ana.ListCases(m.ctx, req)
		if err != nil {
			m.Fatal(err)
		}
		for _, c := range res.GetCases() {
			open[c.GetCaseId()] = c
		}
		if req.PageToken = res.GetNextPageToken(); req.PageToken == "" {
			return open
		}
	}
}

// approved checks that a request was rejected for lack of approval, and has ben approve it.
func (m *repairer) approved(c *cofferv1.Case, reason ledger.Code, id string) {
	m.Helper()
	if reason != ledger.ApprovalRequired {
		m.Errorf("%s is mended without an approval: %q", c.GetCaseId(), reason)
		return
	}
	r, err := m.ben.GetApproval(m.ctx, id)
	if err == nil {
		_, err = m.ben.Approve(m.ctx, id, r.GetVersion(), "looked at "+c.GetCaseId())
	}
	if err != nil {
		m.Errorf("%s: %v", c.GetCaseId(), err)
	}
}

// repair applies a case's suggested repair, or makes the call that its evidence names. It skips cases that can only be acknowledged.
func (m *repairer) repair(c *cofferv1.Case) {
	m.Helper()
	var err error
	switch settle := c.GetSettleCommand(); {
	case settle == "coffer payment settle":
		_, err = m.ana.SettlePayment(m.ctx, &cofferv1.SettlePaymentRequest{PaymentId: c.GetSubject(), Result: cofferv1.PaymentResult_PAYMENT_RESULT_SUCCEEDED, Reason: "seen in the bank"})
	case settle == "coffer events restore":
		if _, err = m.ana.RestoreEvents(m.ctx, c.GetCaseId()); client.ReasonOf(err) == ledger.ApprovalRequired {
			defer func() { // the approval covers the entry; ana's call does the rest
				if res, err := m.ana.RestoreEvents(m.ctx, c.GetCaseId()); err != nil || res.GetEvents() != 1 {
					m.Errorf("%s: %v, %v", c.GetCaseId(), res, err)
				}
			}()
		}
	case c.GetKind() == casefile.HeldTwice.String():
		back := &cofferv1.RefundOrderRequest{OrderId: c.GetOrderId(), RefundId: "twice", AmountsMinor: map[string]int64{"b": c.GetAmountMinor()}}
		_, err = m.ana.RefundOrder(m.ctx, back)
	case c.GetKind() == casefile.ForeignReservation.String():
		_, err = m.ana.Reverse(m.ctx, &cofferv1.ReverseRequest{OrderId: c.GetOrderId(), BenefitKey: "r", RefundId: "foreign", AmountMinor: c.GetAmountMinor()})
	case settle != "":
		m.Errorf("%s wants %q", c.GetCaseId(), settle)
		return
	case c.GetOrderId() == "":
		return
	default:
		full, err := m.ana.GetCase(m.ctx, c.GetCaseId())
		if err != nil || full.GetRepair() == nil {
			m.Errorf("%s has no repair: %v", c.GetCaseId(), err)
			return
		}
		who := m.ana
		if full.GetRepair().GetCommitOrder() != nil || full.GetRepair().GetReleaseOrder() != nil {
			who = m.assistant // these need approval only for propose-only tokens
		}
		res, err := who.Execute(m.ctx, []*cofferv1.Command{full.GetRepair()})
		if err != nil {
			m.Fatal(err)
		}
		d := res[0].GetError().GetDetail()
		m.approved(c, ledger.Code(d.GetReason()), d.GetApprovalId())
		return
	}
	m.approved(c, client.ReasonOf(err), rpcDetail(err).GetApprovalId())
}

// acknowledge closes a case that has no repair, with a second user's approval.
func (m *repairer) acknowledge(c *cofferv1.Case) {
	m.Helper()
	const why = "a disk was restored"
	_, err := m.ana.CloseCase(m.ctx, c.GetCaseId(), "", why)
	if client.ReasonOf(err) != ledger.CaseIllegalState {
		m.Errorf("%s is closed by somebody who has seen nothing: %v", c.GetCaseId(), err)
	}
	_, err = m.ana.CloseCase(m.ctx, c.GetCaseId(), c.GetDigest(), why)
	m.approved(c, client.ReasonOf(err), rpcDetail(err).GetApprovalId())
	if _, err = m.ana.CloseCase(m.ctx, c.GetCaseId(), c.GetDigest(), why); err != nil {
		m.Errorf("%s: %v", c.GetCaseId(), err)
	}
}

// Every injected discrepancy is found, with no false positives, and fixed by its suggested repair after approval.
// Tampered ledgers are acknowledged instead, which the audit recognizes. COFFER_TEST_PLANTED sets the number of
// discrepancies; there are a hundred times as many orders.
func TestPlantedDifferencesAreMended(t *testing.T) {
	long.Test(t)
	t.Parallel()
	t.Run(testengine.Name(), func(t *testing.T) {
		differences := 36
		if n, err := strconv.Atoi(os.Getenv("COFFER_TEST_PLANTED")); err == nil && n > 0 {
			differences = n
		}
		began := time.Now()
		took := func(what string) { t.Logf("%s after %s", what, time.Since(began).Round(100*time.Millisecond)) }
		o := openOffice(t)
		m := &repairer{seeder: &seeder{office: o, right: map[string]*ledger.Balances{}, want: map[string]planted{}}, ana: o.as("ana"), ben: o.as("ben"), assistant: o.as("assistant"), ctx: t.Context()}
		m.plantAll(differences)
		took("planted")
		cfg := scan.DefaultIntegrityConfig()
		cfg.Rate = 1 << 26
		var err error
		if m.integrityScanner, err = scan.NewIntegrity(cfg, o.store.Auditor(), o.store.Reconciler, o.exec, zerolog.Nop()); err != nil {
			t.Fatal(err)
		}
		m.compare()
		open, kinds := m.waiting(), map[string]int{}
		for id, c := range open {
			kinds[c.GetKind()]++
			if got := (planted{c.GetOrderId(), c.GetBudget(), c.GetAmountMinor()}); m.want[id] != got {
				t.Errorf("%s is %+v, want %+v: %s", id, got, m.want[id], c.GetEvidence())
			}
		}
		for id := range m.want {
			if open[id] == nil {
				t.Errorf("%s is not found", id)
			}
		}
		if len(open) != differences || len(m.want) != differences {
			t.Fatalf("%d differences are found of %d, want %d", len(open), len(m.want), differences)
		}
		took(fmt.Sprint("found ", kinds))

		o.sets(rulesFor("REFUND", "UNDO_REFUND", "RECLAIM", "ACKNOWLEDGE", "SETTLE_PAYMENT")...)
		for _, c := range open {
			m.repair(c)
		}
		m.compare()
		left := m.waiting()
		for id, c := range left {
			if k := casefile.KindOf(c.GetKind()); k != casefile.ChainBreak && k != casefile.BalanceDrift {
				t.Errorf("%s is still there: %s", id, c.GetEvidence())
			}
		}
		took(fmt.Sprintf("mended all but %d", len(left)))
		for _, c := range left {
			m.acknowledge(c)
		}
		m.compare()
		took("acknowledged the others")
		m.agrees(len(left))
		took("in order")
	})
}

// agrees checks that all cases are closed with a resolution, all balances are right, and the audit finds only
// acknowledged problems.
func (m *repairer) agrees(acknowledged int) {
	m.Helper()
	for id, c := range m.waiting() {
		m.Errorf("%s is open: %s", id, c.GetEvidence())
	}
	for id := range m.want {
		kind, _, _ := strings.Cut(id, "/")
		res, err := m.ana.GetCase(m.ctx, id)
		if got := res.GetCase(); err != nil || got.GetCloseTime() == nil || got.GetResolution() != endings[casefile.KindOf(kind)] {
			m.Errorf("%s ended with %q, want %q; %v", id, got.GetResolution(), endings[casefile.KindOf(kind)], err)
		}
	}
	for name, want := range m.right {
		m.expect(name, want.Funded, want.Available, want.Reserved, want.Committed, want.Reversed)
	}
	known := m.audit().GetKnown()
	if len(known) != acknowledged {
		m.Errorf("the audit knows %d breaks, want %d", len(known), acknowledged)
	}
	for _, k := range known {
		if id, _, _ := strings.Cut(k, ": "); m.want[id] == (planted{}) {
			m.Errorf("the audit knows %q", k)
		}
	}
}
