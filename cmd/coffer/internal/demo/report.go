package demo

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
)

// collect audits the store and compares its contents with the tally.
func (d *runner) collect(ctx context.Context, plan []*order, took time.Duration, failover *Failover) (*Report, error) {
	t := d.tally
	r := &Report{
		Orders: d.opt.Orders, Seed: d.opt.Seed, Seconds: took.Seconds(), Calls: d.transport.calls.Load() - d.polls,
		PerSec: float64(d.opt.Orders) / took.Seconds(), Commands: d.commands.Load(), CmdsSec: float64(d.commands.Load()) / took.Seconds(), Happened: t.counts, Faults: t.failures, Cluster: failover,
	}
	r.Slow = d.nodes.share < slowShare || failover.Elections > maxElections
	r.check("orders that behaved as expected", d.opt.Orders, d.opt.Orders-t.failureCount)
	for _, name := range []string{flashBudget, couponBudget, smallBudget, onceBudget, aiWallet} {
		res, err := d.client.GetBudget(ctx, name)
		if err != nil {
			return nil, err
		}
		m := res.GetBudget().GetBalances()
		got := ledger.Balances{
			Funded: m.GetFundedMinor(), Available: m.GetAvailableMinor(), Reserved: m.GetReservedMinor(),
			Committed: m.GetCommittedMinor(), Reversed: m.GetReversedMinor(),
		}
		r.check("balances of "+name, balanceText(*t.budgets[name]), balanceText(got))
		r.Server = append(r.Server, res.GetBudget())
		r.Budgets = append(r.Budgets, Budget{name, currency, got.Funded, got.Available, got.Reserved, got.Committed, got.Reversed})
	}
	r.check("benefits paid by "+smallBudget+" until it was exhausted", min(d.smallBudgetCapacity(), t.count("dry_budget_paid")+t.count("dry_budget_refused")), t.count("dry_budget_paid"))
	r.check("another node took over while the leader was paused", true, failover.Next != failover.Paused && failover.Term > 1)
	var err error
	if r.Proof, err = d.audit(ctx); err != nil {
		return nil, err
	}
	var duplicated []*order
	for _, o := range plan {
		if o.scenario.duplicated {
			duplicated = append(duplicated, o)
		}
	}
	recordedOnce, err := d.reservedAndPaidOnce(ctx, duplicated)
	if err != nil {
		return nil, err
	}
	r.check(fmt.Sprintf("orders sent by %d concurrent callers and recorded once", duplicateCallers), len(duplicated), recordedOnce)
	r.check("reservations in the store", t.expectedRows, int(r.Proof.Reservations-d.baseline.GetReservations()))
	r.check("cases of late commits", t.count("late_commit_case"), int(r.Proof.Cases-d.baseline.GetCases()))
	r.check("one event per ledger entry", r.Proof.Entries, r.Proof.Events)
	r.Entries, r.Events, r.Audit = r.Proof.Entries, r.Proof.Events, terminal.Verdict(r.Proof.Ok)
	r.OK = r.Proof.Ok
	for _, k := range r.Checks {
		r.OK = r.OK && k.OK
	}
	return r, nil
}

// check adds a Check that passes if want and got print the same.
func (r *Report) check(what string, want, got any) {
	w, g := fmt.Sprint(want), fmt.Sprint(got)
	r.Checks = append(r.Checks, Check{What: what, Want: w, Got: g, OK: w == g})
}

func balanceText(b ledger.Balances) string {
	return fmt.Sprintf("available %s, reserved %s, committed %s, reversed %s", terminal.Major(b.Available, currency),
		terminal.Major(b.Reserved, currency), terminal.Major(b.Committed, currency), terminal.Major(b.Reversed, currency))
}

// summaryLines describes each tally counter, in report order.
var summaryLines = []struct{ key, text string }{
	{"carts_priced", "views of a cart, which hold nothing"},
	{"carts_held", "carts held with a shared code"},
	{"carts_changed", "carts changed after their first hold"},
	{"carts_paid", "carts paid"},
	{"paid", "orders paid immediately"},
	{"saga_good", "orders paid through a saga, which holds, pays and commits"},
	{"saga_refused", "sagas rolled back because the card was declined"},
	{"paid_in_parts", "orders paid in two parts, the rest returned"},
	{"duplicates_answered", "duplicate requests that did not spend the money twice"},
	{"lost_then_sent_again", "responses lost, the client retried"},
	{"lost_then_resolved_applied", "responses lost, resolve found the command applied"},
	{"lost_then_resolved_void", "commands lost, resolve voided them, the next attempt paid"},
	{"cancelled_after_reserve", "carts cancelled"},
	{"cancelled_before_reserve", "orders cancelled before the reserve arrived, which was refused"},
	{"expired", "holds returned by the expiry scanner"},
	{"late_commit_reclaimed", "late commits reclaimed from the budget (RECLAIM)"},
	{"late_commit_case", "late commits refused, a case opened (CASE)"},
	{"refunds", "refunds"},
	{"refund_repeats_answered", "refunds sent twice and applied once"},
	{"refunds_above_payment_refused", "refunds above the payment, refused"},
	{"refunds_reinstated", "refunds cancelled and reinstated"},
	{"dry_budget_paid", "benefits paid by the small budget until it was exhausted"},
	{"dry_budget_refused", "benefits rejected by the exhausted budget"},
	{"one_code_two_phones", "customers who used one code on two phones concurrently and got it once"},
	{"contested_codes", "single-use codes entered by two customers at once and redeemed once"},
	{"metered", "AI requests held against team, user and key, settled at their cost"},
}

// condensedLines groups the counters for the short report.
var condensedLines = []struct {
	text string
	keys []string
}{
	{"carts shown (PriceCart)", []string{"carts_priced"}},
	{"carts held for a payment (HoldCart)", []string{"carts_held", "carts_changed"}},
	{"orders paid (CommitOrder)", []string{"carts_paid"}},
	{"orders cancelled (ReleaseOrder)", []string{"cancelled_after_reserve"}},
	{"refunds (RefundOrder)", []string{"refunds"}},
	{"abandoned holds that expired", []string{"expired"}},
	{"duplicate requests that did not spend the money twice", []string{"duplicates_answered"}},
	{"lost calls that were retried or resolved", []string{"lost_then_sent_again", "lost_then_resolved_applied", "lost_then_resolved_void"}},
}

// Line is the description and count of one kind of event.
type Line struct {
	Text  string
	Count int
}

// Lines returns the run's event counts in report order.
func (r *Report) Lines() []Line {
	out := make([]Line, len(summaryLines))
	for i, l := range summaryLines {
		out[i] = Line{l.text, r.Happened[l.key]}
	}
	return out
}

// Summary returns the main event counts in a few lines.
func (r *Report) Summary() []Line {
	out := make([]Line, len(condensedLines))
	for i, l := range condensedLines {
		out[i].Text = l.text
		for _, key := range l.keys {
			out[i].Count += r.Happened[key]
		}
	}
	return out
}
