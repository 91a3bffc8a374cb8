package convert

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// chargeRequest is implemented by all requests for a wallet charge.
type chargeRequest interface {
	GetJobId() string
	GetAttempt() uint32
	GetWallet() string
	GetCorrelationId() string
}

// ChargeCommand returns a command for a wallet charge with only the common fields set.
func ChargeCommand(op ledger.Op, tenant string, m chargeRequest) ledger.Command {
	c := ledger.Command{Op: op, Key: ledger.ChargeKey(tenant, m.GetJobId()), Attempt: m.GetAttempt(), Correlation: m.GetCorrelationId()}
	c.Budget = optionalBudget(tenant, m.GetWallet())
	if op.Opens() {
		c.Budget.Tenant = tenant // set even without a wallet, so that validation reports the wallet as missing
	}
	return c
}

// ChargeOf converts a Charge request to a command.
func ChargeOf(tenant string, m *cofferv1.ChargeRequest) ledger.Command {
	c := ChargeCommand(ledger.OpCharge, tenant, m)
	c.Amount, c.Currency, c.Attributes = m.GetAmountMinor(), m.GetCurrency(), AttributesOf(m.GetAttributes())
	c.Delivered, c.Usage = m.GetDelivered(), usageOf(m.GetUsage())
	return c
}

// HoldOf converts a Hold request to a command.
func HoldOf(tenant string, m *cofferv1.HoldRequest) (ledger.Command, *ledger.Rejection) {
	c := ChargeCommand(ledger.OpHold, tenant, m)
	c.Amount, c.Currency, c.Attributes = m.GetAmountMinor(), m.GetCurrency(), AttributesOf(m.GetAttributes())
	var r *ledger.Rejection
	c.TTL, r = DurationOf("ttl", m.GetTtl())
	return c, r
}

// SettleOf converts a Settle request to a command.
func SettleOf(tenant string, m *cofferv1.SettleRequest) ledger.Command {
	c := ChargeCommand(ledger.OpSettle, tenant, m)
	c.ID, c.Amount, c.Partial = m.GetOperationId(), m.GetAmountMinor(), m.GetPartial()
	c.Usage, c.Stage = usageOf(m.GetUsage()), stages.From(m.GetStage())
	c.Currency, c.Attributes = m.GetCurrency(), AttributesOf(m.GetAttributes())
	return c
}

// ReleaseHoldOf converts a ReleaseHold request to a command.
func ReleaseHoldOf(tenant string, m *cofferv1.ReleaseHoldRequest) ledger.Command {
	c := ChargeCommand(ledger.OpRelease, tenant, m)
	c.ID = m.GetOperationId()
	return c
}

// CreateWalletOf converts a CreateWallet request to a command.
func CreateWalletOf(tenant string, m *cofferv1.CreateWalletRequest) (ledger.Command, *ledger.Rejection) {
	c := ledger.Command{Op: ledger.OpCreate, Kind: ledger.KindWallet, Budget: ledger.ParseBudget(tenant, m.GetWallet()), Currency: m.GetCurrency(), Buckets: 1}
	c.Limits = sortedNames(m.GetLimits())

	var r *ledger.Rejection
	c.Policy, r = walletPolicyOf(m.GetPolicy())
	return c, r
}

// GrantOf converts a Grant request to a command.
func GrantOf(tenant string, m *cofferv1.GrantRequest) (ledger.Command, *ledger.Rejection) {
	c := ledger.Command{
		Op: ledger.OpFund, Budget: ledger.ParseBudget(tenant, m.GetWallet()), ID: m.GetIdempotencyKey(), Amount: m.GetAmountMinor(), Currency: m.GetCurrency(),
		Priority: uint16(min(m.GetPriority(), math.MaxUint16)), Kinds: sortedNames(m.GetKinds()),
	}
	starts, badStart := TimeOf("start_time", m.GetStartTime())
	expires, badExpiry := TimeOf("expire_time", m.GetExpireTime())
	notice, badNotice := DurationOf("notice", m.GetNotice())

	terms := ledger.Terms{
		Starts: starts, Ends: expires, Free: m.GetFree(), Notice: notice, Order: m.GetOrderId(), Overage: m.GetOverage(), Renewal: renewalOf(m),
	}
	if terms != (ledger.Terms{}) {
		c.Terms = &terms
	}

	var r *ledger.Rejection
	c.TTL, r = DurationOf("expires_in", m.GetExpiresIn())

	var badPrice *ledger.Rejection
	c.Price, badPrice = priceOf(cmp.Or(m, &cofferv1.GrantRequest{}).PriceMinor, m.GetPriceCurrency(), c.Currency)
	return c, cmp.Or(r, badStart, badExpiry, badNotice, badPrice)
}

// WalletOf converts a wallet and its balances to a message. grants must exclude expired grants.
func WalletOf(b *ledger.Budget, total ledger.Balances, grants []ledger.Grant) *cofferv1.Wallet {
	bucket := ledger.Bucket{Grants: grants}
	// Grants that are restricted to certain kinds of charges cannot repay debt, so they are left out.
	unrestricted := total.Available - bucket.Ineligible("")
	m := &cofferv1.Wallet{
		Wallet: b.ID.String(), Currency: b.Currency, State: budgetStates.To(b.State), CreateTime: Timestamp(b.Created),
		Policy:       walletPolicyMessage(b),
		BalanceMinor: total.Available, DebtMinor: max(0, -unrestricted), SpendableMinor: max(0, unrestricted+b.Policy.Overdraft),
		HeldMinor: total.Reserved, SpentMinor: total.Committed - total.Reversed, GrantedMinor: total.Funded, Limits: b.Limits,
	}
	if b.State != ledger.BudgetOpen {
		m.SpendableMinor = 0
	}

	general := total.Available // what is in no grant, or the debt if negative
	for i := range grants {
		g := &grants[i]
		general -= g.Amount
		if g.Free {
			m.FreeMinor += g.Amount
		}
		if g.Expires.IsZero() {
			m.PermanentMinor += g.Amount
		} else {
			m.ExpiringMinor += g.Amount
		}
		if g.Seq == 0 { // a sum of grants that were not read
			m.MoreGrants = true
			continue
		}
		m.Grants = append(m.Grants, &cofferv1.WalletGrant{
			Grant: g.Key, LeftMinor: g.Amount, Priority: uint32(g.Priority), ExpireTime: Timestamp(g.Expires), Kinds: g.Kinds, EntrySeq: g.Seq,
			Free: g.Free,
		})
	}
	m.PermanentMinor += max(0, general)
	m.BoughtMinor = m.PermanentMinor + m.ExpiringMinor - m.FreeMinor
	return m
}

// grantSharesOf converts the amounts debited from or refunded to each grant.
func grantSharesOf(grants []ledger.Grant) []*cofferv1.GrantShare {
	var out []*cofferv1.GrantShare
	for i := range grants {
		out = append(out, &cofferv1.GrantShare{Grant: grants[i].Key, AmountMinor: -grants[i].Amount})
	}
	return out
}

// ChargesOf converts all attempts of a wallet charge to messages.
func ChargesOf(now time.Time, r *ledger.Reservation) []*cofferv1.Job {
	return chargesOf(r, AttemptsOf(now, r))
}

func chargesOf(r *ledger.Reservation, attempts []*cofferv1.Reservation) []*cofferv1.Job {
	var out []*cofferv1.Job
	for _, m := range attempts {
		a := r.Attempt(m.GetAttempt())
		job := &cofferv1.Job{
			JobId: m.GetOrderId(), Attempt: m.GetAttempt(), Wallet: m.GetBudget(), Currency: m.GetCurrency(), State: chargeStateOf(a),
			AmountMinor: m.GetAmountMinor(), HeldMinor: m.GetHeldMinor(), ChargedMinor: m.GetCommittedMinor(), RefundedMinor: m.GetReversedMinor(),
			CreateTime: m.GetCreateTime(), ExpireTime: m.GetExpireTime(), Receipts: m.GetReceipts(), Overdue: m.GetOverdue(),
			UnpaidMinor: a.Owed(),
		}

		if total := a.StandingTotal(); total != nil {
			job.Stage = stages.To(total.Stage)
		}
		if a.Running != nil {
			job.Stage, job.RunningMinor = stages.To(a.Running.Stage), a.Running.Amount
		}
		out = append(out, job)
	}
	return out
}

// ListedOf converts a reservation's attempts for a list response, which omits receipts. The attempts are returned in
// the second slice if r is a wallet charge, and in the first slice otherwise.
func ListedOf(now time.Time, r *ledger.Reservation) (orders []*cofferv1.Reservation, jobs []*cofferv1.Job) {
	orders = withoutReceipts(now, r)
	if r.Key.IsCharge() {
		return nil, chargesOf(r, orders)
	}
	return orders, nil
}

func chargeStateOf(a *ledger.Attempt) cofferv1.JobState {
	switch {
	case a.State != ledger.StateCommitted && a.State != ledger.StatePartlyReversed:
		return chargeStates.To(a.State)
	case a.Delivered():
		return cofferv1.JobState_JOB_STATE_DELIVERED
	}
	return cofferv1.JobState_JOB_STATE_CHARGED
}

// quoteOf converts a quote. It returns nil if m is nil.
func quoteOf(m *cofferv1.Quote) *ledger.Quote {
	if m == nil {
		return nil
	}
	q := &ledger.Quote{ID: m.GetQuoteId(), Rounding: roundings.From(m.GetRounding())}
	q.Lines = slices.Grow(q.Lines, len(m.GetLines()))
	for _, l := range m.GetLines() {
		q.Lines = append(q.Lines, ledger.QuoteLine{ID: l.GetLineId(), Quantity: l.GetQuantity(), Amount: l.GetAmountMinor()})
	}
	for _, f := range m.GetFunders() {
		q.Funders = append(q.Funders, ledger.Funder{ID: f.GetFunderId(), Weight: f.GetWeight()})
	}
	return q
}

func refundLinesOf(lines []*cofferv1.RefundLine) []ledger.RefundLine {
	var out []ledger.RefundLine
	for _, l := range lines {
		out = append(out, ledger.RefundLine{ID: l.GetLineId(), Quantity: l.GetQuantity()})
	}
	return out
}

// WithAllocations adds the per-line paid and refunded amounts to each attempt that has a quote.
func WithAllocations(attempts []*cofferv1.Reservation, views []views.Allocation) []*cofferv1.Reservation {
	for _, m := range attempts {
		for i := range views {
			if v := &views[i]; v.Attempt == m.GetAttempt() && v.Key.Benefit == m.GetBenefitKey() {
				m.Allocation = allocationOf(v, m.GetReceipts())
			}
		}
	}
	return attempts
}

func allocationOf(v *views.Allocation, receipts []*cofferv1.Receipt) *cofferv1.Allocation {
	m := &cofferv1.Allocation{QuoteId: v.Quote.ID, Rounding: roundings.To(v.Quote.Rounding), TotalMinor: v.Total}
	for i := range v.Lines {
		l, q := &v.Lines[i], &v.Quote.Lines[i]
		if q.Quantity == 0 && q.Amount == 0 { // a later quote has dropped the line
			continue
		}
		paid, refunded := l.Paid()
		line := &cofferv1.AllocationLine{LineId: q.ID, Quantity: q.Quantity, RefundedQuantity: l.Returned, PaidMinor: paid, RefundedMinor: refunded}
		for f, c := range l.Cells {
			share := &cofferv1.FunderShare{PaidMinor: c.Paid, RefundedMinor: c.Reversed}
			if f < len(v.Quote.Funders) {
				share.FunderId, share.Weight = v.Quote.Funders[f].ID, v.Quote.Funders[f].Weight
			}
			line.Funders = append(line.Funders, share)
		}
		m.Lines = append(m.Lines, line)
	}
	undone := map[string]bool{}
	for _, r := range receipts {
		if r.GetOperation() == cofferv1.Operation_OPERATION_REINSTATE && !r.GetVoid() {
			undone[r.GetId()] = true
		}
	}
	for i := range v.Refunds {
		r := &v.Refunds[i]
		refund := &cofferv1.AllocationRefund{RefundId: r.ID, AmountMinor: r.Amount(), Undone: undone[r.ID]}
		for j := range r.Lines {
			l := &r.Lines[j]
			refund.Lines = append(refund.Lines, &cofferv1.AllocationRefundLine{
				LineId: v.Quote.Lines[l.Index].ID, Quantity: l.Quantity, AmountMinor: l.Amount(), FunderAmountsMinor: l.Amounts,
			})
		}
		m.Refunds = append(m.Refunds, refund)
	}
	return m
}
