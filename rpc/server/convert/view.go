package convert

import (
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// This file converts results and read views to messages.

// Timestamp converts t to a message. It returns nil for the zero time.
func Timestamp(t time.Time) *timestamppb.Timestamp {
	if t.IsZero() {
		return nil
	}
	return timestamppb.New(t)
}

// BalancesOf converts the balances of a bucket or budget.
func BalancesOf(b ledger.Balances) *cofferv1.Balances {
	return &cofferv1.Balances{
		FundedMinor: b.Funded, AvailableMinor: b.Available, ReservedMinor: b.Reserved,
		CommittedMinor: b.Committed, ReversedMinor: b.Reversed,
	}
}

func balancesFrom(m *cofferv1.Balances) ledger.Balances {
	return ledger.Balances{
		Funded: m.GetFundedMinor(), Available: m.GetAvailableMinor(), Reserved: m.GetReservedMinor(),
		Committed: m.GetCommittedMinor(), Reversed: m.GetReversedMinor(),
	}
}

func outcomeOf(key ledger.OrderKey, attempt uint32, o *ledger.Outcome) *cofferv1.Outcome {
	return &cofferv1.Outcome{
		OrderId: key.Order, BenefitKey: key.Benefit, Attempt: attempt, Budget: o.Bucket.Budget.String(),
		State: states.To(o.State), AmountMinor: o.Amount, HeldMinor: o.Held, CommittedMinor: o.Committed, ReversedMinor: o.Reversed,
		ExpireTime: Timestamp(o.Expires), Time: Timestamp(o.At), Bucket: uint32(o.Bucket.Index), EntrySeq: o.Seq, Late: o.Late,
		ExpiredMinor: o.Expired, UnpaidMinor: o.Unpaid,
	}
}

// ResultOf converts the result of an accepted command.
func ResultOf(r *ledger.Result) *cofferv1.Outcome {
	o := outcomeOf(r.Key, r.Attempt, &r.Outcome)
	o.Replayed, o.Skipped, o.Region, o.Warning = r.Replayed, r.Skipped, r.Region, r.Warning
	if o.Budget == "" {
		o.Budget = r.Budget.String()
	}
	return o
}

// ResolutionOf converts the result of a Resolve: applied, rejected or void.
func ResolutionOf(r *ledger.Result) *cofferv1.ResolveResponse {
	res := &cofferv1.ResolveResponse{Outcome: ResultOf(r)}
	switch {
	case r.Void:
		res.Resolution = cofferv1.Resolution_RESOLUTION_VOID
	case r.Refusal != nil:
		res.Resolution = cofferv1.Resolution_RESOLUTION_REJECTED
		res.Rejection = DetailOf(r.Refusal)
	default:
		res.Resolution = cofferv1.Resolution_RESOLUTION_APPLIED
	}
	return res
}

// BudgetOf converts a budget and its total balances to a message.
func BudgetOf(b *ledger.Budget, total ledger.Balances) *cofferv1.Budget {
	return &cofferv1.Budget{
		Budget: b.ID.String(), Currency: b.Currency, State: budgetStates.To(b.State), Policy: policyOf(&b.Policy),
		Kind: kinds.To(b.Kind), Buckets: uint32(b.Epoch.Buckets), RoutingEpoch: b.Epoch.Number, CreateTime: Timestamp(b.Created), Balances: BalancesOf(total),
		DisplayName: b.Policy.DisplayName, StartTime: Timestamp(b.Policy.Starts), EndTime: Timestamp(b.Policy.Ends), Version: b.Version,
		Alerts: &cofferv1.BudgetAlerts{SpentPercent: uint32(b.Policy.AlertSpent), DryWithin: durationpb.New(b.Policy.AlertDry)},
		Limits: b.Limits, Discount: discount.OfCampaign(&b.Policy),
	}
}

func policyOf(p *ledger.Policy) *cofferv1.BudgetPolicy {
	m := &cofferv1.BudgetPolicy{
		LateCommit: lateCommits.To(p.LateCommit), Exhaustion: exhaustions.To(p.Exhaustion), OnUnavailable: onUnavailables.To(p.OnUnavailable),
		OverCommit:   &cofferv1.OverCommit{Percent: p.OverCommit.Percent, AmountMinor: p.OverCommit.Amount},
		ReversalSink: p.ReversalSink.String(), MaxLifetime: durationpb.New(p.MaxLifetime), Risk: risks.To(p.Risk), Region: p.Region,
	}
	if p.Retention != 0 {
		m.Retention = durationpb.New(p.Retention)
	}
	return m
}

// BucketsOf converts the balances of a budget's buckets.
func BucketsOf(v *views.Budget) []*cofferv1.BucketBalances {
	out := make([]*cofferv1.BucketBalances, len(v.Buckets))
	for i := range v.Buckets {
		b := &v.Buckets[i]
		out[i] = &cofferv1.BucketBalances{
			Bucket: uint32(b.ID.Index), Unallocated: b.ID.Index == ledger.Unallocated, Balances: BalancesOf(b.Balances), LastSeq: b.Seq,
			Retired: int(b.ID.Index) >= v.Budget.Buckets() && b.ID.Index != ledger.Unallocated,
		}
	}
	return out
}

// AttemptsOf converts a reservation's attempts, in order and with their receipts.
func AttemptsOf(now time.Time, r *ledger.Reservation) []*cofferv1.Reservation {
	out := withoutReceipts(now, r)
	for _, m := range out {
		a := r.Attempt(m.GetAttempt())
		m.Receipts = make([]*cofferv1.Receipt, len(a.Receipts))
		for i := range a.Receipts {
			m.Receipts[i] = receiptOf(r.Key, a.Number, &a.Receipts[i])
		}
	}
	return out
}

// withoutReceipts is like AttemptsOf but omits the receipts.
func withoutReceipts(now time.Time, r *ledger.Reservation) []*cofferv1.Reservation {
	out := make([]*cofferv1.Reservation, 0, len(r.Attempts))
	for i := range r.Attempts {
		a := &r.Attempts[i]
		out = append(out, &cofferv1.Reservation{
			OrderId: r.Key.Order, BenefitKey: r.Key.Benefit, Attempt: a.Number, Budget: a.Leg.Bucket.Budget.String(),
			Bucket: uint32(a.Leg.Bucket.Index), Currency: a.Leg.Currency, State: states.To(a.State), AmountMinor: a.Leg.Amount,
			HeldMinor: a.Leg.Held, CommittedMinor: a.Leg.Committed, ReversedMinor: a.Leg.Reversed,
			CreateTime: Timestamp(a.Created), ExpireTime: Timestamp(a.Expires), CorrelationId: a.Correlation, Overdue: a.Overdue(now),
			Attributes: attributesMessage(a.Attributes), CodeId: a.RedeemedCode(),
		})
	}
	slices.SortStableFunc(out, func(a, b *cofferv1.Reservation) int { return int(a.GetAttempt()) - int(b.GetAttempt()) })
	return out
}

func receiptOf(key ledger.OrderKey, attempt uint32, r *ledger.Receipt) *cofferv1.Receipt {
	m := &cofferv1.Receipt{
		Operation: operations.To(r.Op), Id: r.ID, Void: r.Void, Rejection: string(r.Rejection), Outcome: outcomeOf(key, attempt, &r.Outcome),
		Usage: UsageMessage(r.Usage),
	}
	if len(r.Request) > 0 {
		hash := r.RequestHash()
		m.RequestHash = hash[:]
	}
	m.Grants = grantSharesOf(r.Grants)
	return m
}

// EntryOf converts a ledger entry to a message.
func EntryOf(e *views.Entry) *cofferv1.Entry {
	m := &cofferv1.Entry{
		Budget: e.Bucket.Budget.String(), Bucket: uint32(e.Bucket.Index), Seq: e.Seq, Type: entryTypes.To(e.Type), Time: Timestamp(e.Time),
		OrderId: e.Order, BenefitKey: e.Benefit, Attempt: e.Attempt, EventSeq: e.EventSeq,
		Delta: BalancesOf(e.Delta), After: BalancesOf(e.After), RefersTo: e.RefersTo, Cause: e.Cause, CorrelationId: e.Correlation,
		Digest: e.Digest(e.Bucket), Actor: e.Actor, CodeId: e.CodeID,
	}
	if e.Peer != nil {
		m.Peer = e.Peer.String()
	}
	return m
}

// EntryDigest computes the digest of a result of [EntryOf] whose texts have changed.
func EntryDigest(tenant string, m *cofferv1.Entry) string {
	e := ledger.Entry{
		Seq: m.GetSeq(), Type: entryTypes.From(m.GetType()), Order: m.GetOrderId(), Benefit: m.GetBenefitKey(),
		Attempt: m.GetAttempt(), EventSeq: m.GetEventSeq(), Delta: balancesFrom(m.GetDelta()), After: balancesFrom(m.GetAfter()),
		RefersTo: m.GetRefersTo(), Cause: m.GetCause(), Correlation: m.GetCorrelationId(),
	}
	if i := strings.LastIndexByte(m.GetPeer(), '#'); i >= 0 {
		peer, _ := ledger.ParseBucket(ledger.ParseBudget(tenant, m.GetPeer()[:i]), m.GetPeer())
		e.Peer = &peer
	}
	return e.Digest(ledger.BucketID{Budget: ledger.ParseBudget(tenant, m.GetBudget()), Index: uint16(m.GetBucket())})
}

// EventOf converts an event to a message.
func EventOf(e *event.Event) *cofferv1.Event {
	m := &cofferv1.Event{
		Id: e.ID(), Type: e.Type(), Key: e.Key(), Sequence: e.Sequence(), NextSequence: e.Next(), Currency: e.Currency, Resent: e.Resent(),
	}
	if e.Milestone != nil {
		m.Milestone = milestoneMessage(e)
	} else {
		m.Entry = EntryOf(&views.Entry{Entry: e.Entry, Bucket: e.Bucket, Time: e.Time})
	}
	if e.Order != nil {
		m.Attributes = e.Order.Attributes
	}
	return m
}

func milestoneMessage(e *event.Event) *cofferv1.Milestone {
	from := e.Milestone
	m := &cofferv1.Milestone{
		Time: Timestamp(e.Time), OrderId: from.Order, Revision: from.Revision, PaymentId: from.Payment,
		RefundId: from.Refund, AmountMinor: from.Amount, TotalMinor: from.Total, CorrelationId: from.Correlation,
		Verdict: orderVerdicts.To(from.Verdict),
	}
	if a := from.LimitAlert; a != nil {
		m.LimitAlert = &cofferv1.LimitAlert{
			Limit: a.Limit, Percent: uint32(a.Percent), Used: a.Used, Max: a.Max, Currency: a.Currency, RenewTime: Timestamp(a.Renews),
		}
	}
	for _, b := range from.Benefits {
		m.Benefits = append(m.Benefits, &cofferv1.MilestoneBenefit{
			BenefitKey: b.Benefit, Budget: b.Budget.String(), Currency: b.Currency, AmountMinor: b.Amount,
		})
	}
	return m
}

// ReplayOf converts a budget's replay to a response.
func ReplayOf(r *audit.Replay) *cofferv1.ReplayResponse {
	m := &cofferv1.ReplayResponse{
		Budget: r.Budget.ID.String(), Currency: r.Budget.Currency, CutoffTime: Timestamp(r.Cutoff), Total: BalancesOf(r.Total), Ok: r.OK(), Snapshot: r.Snapshot,
		Buckets: make([]*cofferv1.BucketReplay, len(r.Buckets)),
	}
	for i := range r.Buckets {
		b := &r.Buckets[i]
		row := &cofferv1.BucketReplay{
			Bucket: uint32(b.Bucket.Index), Unallocated: b.Bucket.Index == ledger.Unallocated, Seq: b.Seq, Entries: b.Entries,
			Replayed: BalancesOf(b.Replayed), Stored: BalancesOf(b.Stored), Problem: Text(b.Problem), Blocks: b.Blocks, HeadHash: b.Head[:], OffMinor: b.Off,
		}
		if b.Problem != "" {
			row.Kind = b.Kind.String()
		}
		m.Buckets[i] = row
	}
	return m
}

// ChainOf converts a replay to a response about each bucket's hash chain.
func ChainOf(r *audit.Replay) *cofferv1.VerifyChainResponse {
	m := &cofferv1.VerifyChainResponse{Budget: r.Budget.ID.String(), Ok: r.OK(), Buckets: make([]*cofferv1.BucketChain, len(r.Buckets))}
	for i := range r.Buckets {
		b := &r.Buckets[i]
		m.Buckets[i] = &cofferv1.BucketChain{
			Bucket: uint32(b.Bucket.Index), Unallocated: b.Bucket.Index == ledger.Unallocated, Blocks: b.Blocks, Entries: b.Entries,
			HeadHash: b.Head[:], Problem: Text(b.Problem), Missing: Text(b.Missing),
		}
		m.Ok = m.Ok && b.Missing == ""
	}
	return m
}

// ExplanationOf converts an order's reservations and timeline to a response.
func ExplanationOf(now time.Time, e *views.Explanation) *cofferv1.ExplainOrderResponse {
	m := &cofferv1.ExplainOrderResponse{OrderId: e.Order, Timeline: TimelineOf(e), OpenCaseIds: e.OpenCases}
	for i := range e.Reservations {
		m.Reservations = append(m.Reservations, AttemptsOf(now, &e.Reservations[i])...)
	}
	WithAllocations(m.Reservations, e.Allocations)

	m.Attributes = attributesMessage(e.Attributes)
	for _, h := range e.History {
		m.History = append(m.History, &cofferv1.OrderHistoryEvent{
			Time: Timestamp(h.Time), Text: Text(h.Text), RefundId: h.Refund, Undo: h.Undo, Actor: h.Actor, Reason: h.Reason,
		})
	}
	return m
}

// TimelineOf converts an order's timeline.
func TimelineOf(e *views.Explanation) []*cofferv1.TimelineEvent {
	out := make([]*cofferv1.TimelineEvent, len(e.Timeline))
	for i := range e.Timeline {
		t := &e.Timeline[i]
		ev := &cofferv1.TimelineEvent{
			Time: Timestamp(t.Time), Text: Text(t.Text), BenefitKey: t.Benefit, Attempt: t.Attempt, Operation: operations.To(t.Op), About: t.About, AboutId: t.AboutID,
			Refused: t.Refused, Cause: string(t.Cause),
		}
		if t.Entry != nil {
			ev.Entry = EntryOf(t.Entry)
		}
		if c := t.Calls; c != nil {
			ev.Count, ev.LastTime, ev.Reason, ev.CorrelationIds = c.Count, Timestamp(c.Last), string(c.Reason), c.Correlations
		}
		out[i] = ev
	}
	return out
}

// ReportOf converts an audit report to a message.
func ReportOf(r *audit.Report) *cofferv1.AuditReport {
	m := &cofferv1.AuditReport{
		Ok: r.OK(), Budgets: r.Budgets, Buckets: r.Buckets, Blocks: r.Blocks, Entries: r.Entries,
		Reservations: r.Reservations, Events: r.Events, Cases: r.Cases,
	}
	for i := range r.Checks {
		c := &r.Checks[i]
		check := &cofferv1.AuditCheck{Name: c.Name, Statement: c.Statement, Checked: c.Checked, Problems: c.Problems}
		for _, e := range c.Examples {
			check.Examples = append(check.Examples, Text(e))
		}
		m.Checks = append(m.Checks, check)
	}
	for _, k := range r.Known {
		m.Known = append(m.Known, Text(k))
	}
	for _, f := range r.Missing {
		m.Missing = append(m.Missing, Text(f))
	}
	for currency, total := range r.Totals {
		m.Totals = append(m.Totals, &cofferv1.CurrencyTotal{Currency: currency, Balances: BalancesOf(total)})
	}
	slices.SortFunc(m.Totals, func(a, b *cofferv1.CurrencyTotal) int {
		if a.GetCurrency() < b.GetCurrency() {
			return -1
		}
		return 1
	})
	return m
}
