package convert

import (
	"errors"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Nodes forward commands and replies in the same messages that clients use. Protobuf would silently drop fields from
// a newer node, so the receiver re-encodes what it decoded and compares the result with the original. On a mismatch
// it rejects the whole message, and the forwarding node runs the commands itself.

// errUnsupportedContent rejects a message with content that this version does not support.
var errUnsupportedContent = errors.New("the message has content that this version does not support")

// ForwardedOf encodes a command for another node. Budget commands cannot be forwarded; they encode as an empty
// command, which every node rejects.
func ForwardedOf(c *ledger.Command) *cofferv1.ForwardedCommand {
	c = c.WithoutGuesses() // the receiver would take them for the caller's
	m := &cofferv1.ForwardedCommand{Tenant: c.Key.Tenant, Term: c.Term, CodeId: c.CodeID}
	m.Person, m.Proposes, m.Resent = c.By.Person, c.By.Proposes, c.By.Resent
	m.LowersOnlyRecent = c.By.LowersOnlyRecent
	m.NeedsLive, m.Omitted = c.NeedsLive, omissionText(c.Omitted)
	m.Grant = grantMessage(c.Grant)
	forwardOrderFields(c, m)
	switch c.Op {
	case ledger.OpExpire:
		m.Command = &cofferv1.ForwardedCommand_Expire{Expire: releaseMessage(c)}
		return m
	case ledger.OpResolve:
		m.CorrelationId = c.Correlation
	}
	m.Command = &cofferv1.ForwardedCommand_Client{Client: MessageOf(c)}
	dropZeros(m.GetClient())
	return m
}

// dropZeros unsets the prices and costs of 0. Between nodes, the field omitted tells an absent amount from 0, and a receiver
// rejects a message that it does not encode in the same way.
func dropZeros(m *cofferv1.Command) {
	if settle := m.GetSettle(); settle != nil && settle.GetAmountMinor() == 0 {
		settle.AmountMinor = nil
	}
	if charge := m.GetCharge(); charge != nil && charge.GetAmountMinor() == 0 {
		charge.AmountMinor = nil
	}
	for _, line := range m.GetHoldOrder().GetLines() {
		if line.GetPriceMinor() == 0 {
			line.PriceMinor = nil
		}
	}
}

// ReadCommand decodes a command that ForwardedOf encoded.
func ReadCommand(m *cofferv1.ForwardedCommand) (ledger.Command, error) {
	var c ledger.Command
	if e := m.GetExpire(); e != nil {
		c = ReleaseOf(m.GetTenant(), e)
		c.Op = ledger.OpExpire
	} else {
		var r *ledger.Rejection
		if c, r = clientCommandOf(m); r != nil {
			return c, r
		}
	}
	if c.Op == ledger.OpResolve {
		c.Correlation = m.GetCorrelationId()
	}
	c.Term, c.CodeID = m.GetTerm(), m.GetCodeId()
	c.By = ledger.Caller{Person: m.GetPerson(), Proposes: m.GetProposes(), Resent: m.GetResent(), LowersOnlyRecent: m.GetLowersOnlyRecent()}
	c.NeedsLive, c.Omitted = m.GetNeedsLive(), readOmission(m.GetOmitted())
	readOrderFields(m, &c)
	if r := readGrant(m.GetGrant(), &c); r != nil {
		return c, r
	}
	if !proto.Equal(ForwardedOf(&c), m) {
		return c, errUnsupportedContent
	}
	return c, nil
}

// clientCommandOf is CommandOf for a forwarded command, in which the ID of a code can replace both its text and its budget.
func clientCommandOf(m *cofferv1.ForwardedCommand) (ledger.Command, *ledger.Rejection) {
	if reserve := m.GetClient().GetReserve(); reserve != nil && m.GetCodeId() != "" {
		return reserveOf(m.GetTenant(), reserve, true)
	}
	return CommandOf(m.GetTenant(), m.GetClient())
}

// MessageOf is the inverse of CommandOf for order and charge commands. It returns an empty message for other
// commands.
func MessageOf(c *ledger.Command) *cofferv1.Command {
	order, benefit, budget := c.Key.Order, c.Key.Benefit, c.Budget.String()
	switch c.Op {
	case ledger.OpHoldOrder, ledger.OpCommitOrder, ledger.OpReleaseOrder:
		return withRepair(wholeOrderMessage(c), c)
	case ledger.OpRefundOrder, ledger.OpUndoRefund:
		return withRepair(refundCommandMessage(c), c)
	case ledger.OpReserve, ledger.OpAdjust:
		wallet := ""
		if c.Wallet {
			budget, wallet = "", budget
		}
		return &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: &cofferv1.ReserveRequest{
			OrderId: order, BenefitKey: benefit, Attempt: c.Attempt, Budget: budget, AmountMinor: c.Amount, Currency: c.Currency,
			Ttl: durationpb.New(c.TTL), Quote: quoteMessage(c.Quote), Attributes: attributesMessage(c.Attributes), CorrelationId: c.Correlation,
			UpTo: c.UpTo, ZeroCost: c.ZeroCost, Wallet: wallet, Code: c.Code, CodeType: CodeTypes.To(c.CodeType),
		}}}
	case ledger.OpCommit:
		return &cofferv1.Command{Command: &cofferv1.Command_Commit{Commit: &cofferv1.CommitRequest{
			OrderId: order, BenefitKey: benefit, Attempt: c.Attempt, Budget: budget, AmountMinor: unlessZero(c.Amount), Partial: c.Partial,
			PaymentId: c.ID, Increase: c.Increase, Quote: quoteMessage(c.Quote), CorrelationId: c.Correlation,
		}}}
	case ledger.OpExtend:
		return &cofferv1.Command{Command: &cofferv1.Command_Extend{Extend: &cofferv1.ExtendRequest{
			OrderId: order, BenefitKey: benefit, Attempt: c.Attempt, Budget: budget, Ttl: durationpb.New(c.TTL),
			OperationId: c.ID, CorrelationId: c.Correlation,
		}}}
	case ledger.OpRelease:
		return &cofferv1.Command{Command: &cofferv1.Command_Release{Release: releaseMessage(c)}}
	case ledger.OpReclaim:
		return &cofferv1.Command{Command: &cofferv1.Command_Reclaim{Reclaim: &cofferv1.ReclaimRequest{
			OrderId: order, BenefitKey: benefit, Attempt: c.Attempt, Budget: budget, AmountMinor: unlessZero(c.Amount),
			OperationId: c.ID, CorrelationId: c.Correlation,
		}}}
	case ledger.OpReverse:
		return &cofferv1.Command{Command: &cofferv1.Command_Reverse{Reverse: &cofferv1.ReverseRequest{
			OrderId: order, BenefitKey: benefit, Attempt: c.Attempt, Budget: budget, AmountMinor: c.Amount, Lines: refundLineMessages(c.Lines),
			RefundId: c.ID, ZeroCost: c.ZeroCost, CorrelationId: c.Correlation,
		}}}
	case ledger.OpReinstate:
		return &cofferv1.Command{Command: &cofferv1.Command_Reinstate{Reinstate: &cofferv1.ReinstateRequest{
			OrderId: order, BenefitKey: benefit, Attempt: c.Attempt, Budget: budget, RefundId: c.ID, CorrelationId: c.Correlation,
		}}}
	case ledger.OpResolve:
		return &cofferv1.Command{Command: &cofferv1.Command_Resolve{Resolve: &cofferv1.ResolveRequest{
			OrderId: order, BenefitKey: benefit, Attempt: c.Attempt, Budget: budget, Operation: operations.To(c.Target), Id: c.ID,
		}}}
	default:
		return chargeMessage(c)
	}
}

// releaseMessage encodes a release or an expiry.
func releaseMessage(c *ledger.Command) *cofferv1.ReleaseRequest {
	return &cofferv1.ReleaseRequest{
		OrderId: c.Key.Order, BenefitKey: c.Key.Benefit, Attempt: c.Attempt, Budget: c.Budget.String(), OperationId: c.ID, CorrelationId: c.Correlation,
	}
}

// chargeMessage implements MessageOf for the commands that only wallets have.
func chargeMessage(c *ledger.Command) *cofferv1.Command {
	job, wallet := c.Key.Order, c.Budget.String()
	switch c.Op {
	case ledger.OpCharge:
		return &cofferv1.Command{Command: &cofferv1.Command_Charge{Charge: &cofferv1.ChargeRequest{
			JobId: job, Attempt: c.Attempt, Wallet: wallet, AmountMinor: new(c.Amount), Currency: c.Currency,
			Attributes: attributesMessage(c.Attributes), CorrelationId: c.Correlation, Delivered: c.Delivered, Usage: UsageMessage(c.Usage),
		}}}
	case ledger.OpRefund:
		return &cofferv1.Command{Command: &cofferv1.Command_Refund{Refund: &cofferv1.RefundRequest{
			JobId: job, Attempt: c.Attempt, Wallet: wallet, AmountMinor: c.Amount, RefundId: c.ID, CorrelationId: c.Correlation,
		}}}
	case ledger.OpReclaimCharge:
		return &cofferv1.Command{Command: &cofferv1.Command_ReclaimCharge{ReclaimCharge: &cofferv1.CreditServiceReclaimRequest{
			JobId: job, Attempt: c.Attempt, Wallet: wallet, CorrelationId: c.Correlation,
		}}}
	case ledger.OpHold:
		return &cofferv1.Command{Command: &cofferv1.Command_Hold{Hold: &cofferv1.HoldRequest{
			JobId: job, Attempt: c.Attempt, Wallet: wallet, AmountMinor: c.Amount, Currency: c.Currency, Ttl: durationpb.New(c.TTL),
			Attributes: attributesMessage(c.Attributes), CorrelationId: c.Correlation,
		}}}
	case ledger.OpSettle:
		return &cofferv1.Command{Command: &cofferv1.Command_Settle{Settle: &cofferv1.SettleRequest{
			JobId: job, Attempt: c.Attempt, Wallet: wallet, AmountMinor: new(c.Amount), Partial: c.Partial, OperationId: c.ID, CorrelationId: c.Correlation,
			Usage: UsageMessage(c.Usage), Stage: stages.To(c.Stage), Currency: c.Currency, Attributes: attributesMessage(c.Attributes),
		}}}
	default:
		return &cofferv1.Command{}
	}
}

func quoteMessage(q *ledger.Quote) *cofferv1.Quote {
	if q == nil {
		return nil
	}
	m := &cofferv1.Quote{QuoteId: q.ID, Rounding: roundings.To(q.Rounding)}
	for _, l := range q.Lines {
		m.Lines = append(m.Lines, &cofferv1.QuoteLine{LineId: l.ID, Quantity: l.Quantity, AmountMinor: l.Amount})
	}
	for _, f := range q.Funders {
		m.Funders = append(m.Funders, &cofferv1.QuoteFunder{FunderId: f.ID, Weight: f.Weight})
	}
	return m
}

func refundLineMessages(lines []ledger.RefundLine) []*cofferv1.RefundLine {
	var out []*cofferv1.RefundLine
	for _, l := range lines {
		out = append(out, &cofferv1.RefundLine{LineId: l.ID, Quantity: l.Quantity})
	}
	return out
}

// ReplyOf converts the reply to a command in a batch.
func ReplyOf(op ledger.Op, r *ledger.Reply) *cofferv1.CommandResult {
	switch {
	case r.Err != nil:
		return &cofferv1.CommandResult{Result: &cofferv1.CommandResult_Error{Error: CommandError(RejectionOf(r.Err))}}
	case r.Result.Order != nil && r.Result.Order.Repair != nil:
		return repairResultOf(&r.Result)
	case r.Result.Order != nil:
		return &cofferv1.CommandResult{Result: &cofferv1.CommandResult_Order{Order: OrderOf(&r.Result)}}
	case op == ledger.OpResolve:
		return &cofferv1.CommandResult{Result: &cofferv1.CommandResult_Resolution{Resolution: ResolutionOf(&r.Result)}}
	default:
		return &cofferv1.CommandResult{Result: &cofferv1.CommandResult_Outcome{Outcome: ResultOf(&r.Result)}}
	}
}

// ForwardedReplyOf is like [ReplyOf] but encodes a reply for another node, which also learns why a code was refused.
func ForwardedReplyOf(op ledger.Op, r *ledger.Reply) *cofferv1.CommandResult {
	m := ReplyOf(op, r)
	if d := m.GetError().GetDetail(); d != nil {
		d.CodeReason = string(RejectionOf(r.Err).CodeReason)
	}
	return m
}

// ReadReply decodes a reply that ForwardedReplyOf encoded. A rejection's cause is not transmitted; the
// remote node logs it.
func ReadReply(c *ledger.Command, m *cofferv1.CommandResult) (r ledger.Reply, err error) {
	tenant := c.Key.Tenant
	switch m := m.GetResult().(type) {
	case *cofferv1.CommandResult_Error:
		r.Err = readRejection(tenant, m.Error.GetDetail())
	case *cofferv1.CommandResult_Resolution:
		r.Result = readResult(tenant, m.Resolution.GetOutcome())
		r.Result.Void = m.Resolution.GetResolution() == cofferv1.Resolution_RESOLUTION_VOID
		if d := m.Resolution.GetRejection(); d != nil {
			r.Result.Refusal = readRejection(tenant, d)
		}
	case *cofferv1.CommandResult_Order:
		r.Result = readOrder(tenant, m.Order)
	case *cofferv1.CommandResult_Outcome:
		r.Result = readResult(tenant, m.Outcome)
	}

	if order := m.GetRepairedOrder(); order != nil {
		ofBenefit := r.Result
		r.Result = readOrder(tenant, order)
		r.Result.Order.Repair = &ofBenefit
	}

	if !proto.Equal(ForwardedReplyOf(c.Op, &r), m) {
		return r, errUnsupportedContent
	}
	return r, nil
}

func readResult(tenant string, o *cofferv1.Outcome) ledger.Result {
	r := ledger.Result{
		Key: ledger.OrderKey{Tenant: tenant, Order: o.GetOrderId(), Benefit: o.GetBenefitKey()}, Attempt: o.GetAttempt(),
		Budget: optionalBudget(tenant, o.GetBudget()), Replayed: o.GetReplayed(), Skipped: o.GetSkipped(),
		Outcome: ledger.Outcome{
			State: states.From(o.GetState()), Amount: o.GetAmountMinor(), Held: o.GetHeldMinor(), Committed: o.GetCommittedMinor(),
			Reversed: o.GetReversedMinor(), Seq: o.GetEntrySeq(), Late: o.GetLate(), Expired: o.GetExpiredMinor(), Unpaid: o.GetUnpaidMinor(),
		},
	}
	if o != nil {
		r.Warning = o.Warning
	}
	r.Outcome.Expires, _ = TimeOf("expire_time", o.GetExpireTime())
	r.Outcome.At, _ = TimeOf("time", o.GetTime())
	if !r.Skipped { // a skipped reserve has no bucket
		r.Outcome.Bucket = ledger.BucketID{Budget: r.Budget, Index: uint16(o.GetBucket())}
	}
	return r
}

func readRejection(tenant string, d *cofferv1.ErrorDetail) *ledger.Rejection {
	r := &ledger.Rejection{
		Code: ledger.Code(d.GetReason()), Field: d.GetField(), Value: d.GetValue(), Limit: d.GetLimit(), Message: d.GetMessage(),
		Fields: d.GetDifferingFields(), State: d.GetState(), Attempt: d.GetAttempt(), Requested: d.GetRequestedMinor(), Available: d.GetAvailableMinor(),
		RetryAfter: time.Duration(d.GetRetryAfterMs()) * time.Millisecond, Replayed: d.GetReplayed(),
		Limits: readLimitUsages(d.GetLimits()), Approval: d.GetApprovalId(), Address: d.GetAddress(), Currency: d.GetCurrency(),
		CodeReason: ledger.CodeReason(d.GetCodeReason()), Region: d.GetRegion(), Flood: d.GetFlood(),
	}
	r.Refusals = readRefusals(tenant, d.GetBenefits())
	if d.GetNext() != r.Advice() {
		r.Instead = d.GetNext()
	}
	if o := d.GetSpent(); o != nil {
		spent := readResult(tenant, o)
		r.Spent = &spent
	}
	return r
}
