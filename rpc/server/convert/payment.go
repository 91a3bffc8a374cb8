package convert

import (
	"cmp"
	"strconv"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// PaymentStates maps the states of payments.
var PaymentStates = enumMap[cofferv1.PaymentState, payment.State]{
	{cofferv1.PaymentState_PAYMENT_STATE_CREATED, payment.Created},
	{cofferv1.PaymentState_PAYMENT_STATE_PROCESSING, payment.Processing},
	{cofferv1.PaymentState_PAYMENT_STATE_UNKNOWN, payment.Unknown},
	{cofferv1.PaymentState_PAYMENT_STATE_SUCCEEDED, payment.Succeeded},
	{cofferv1.PaymentState_PAYMENT_STATE_FAILED, payment.Failed},
	{cofferv1.PaymentState_PAYMENT_STATE_CLOSED, payment.Closed},
	{cofferv1.PaymentState_PAYMENT_STATE_REFUNDING, payment.Refunding},
	{cofferv1.PaymentState_PAYMENT_STATE_REFUND_UNKNOWN, payment.RefundUnknown},
	{cofferv1.PaymentState_PAYMENT_STATE_REFUNDED, payment.Refunded},
	{cofferv1.PaymentState_PAYMENT_STATE_REVOKED, payment.Revoked},
}

// PaymentResults maps the reported results of payments.
var PaymentResults = enumMap[cofferv1.PaymentResult, payment.Result]{
	{cofferv1.PaymentResult_PAYMENT_RESULT_ACCEPTED, payment.ResultAccepted},
	{cofferv1.PaymentResult_PAYMENT_RESULT_SUCCEEDED, payment.ResultSucceeded},
	{cofferv1.PaymentResult_PAYMENT_RESULT_FAILED, payment.ResultFailed},
	{cofferv1.PaymentResult_PAYMENT_RESULT_UNKNOWN, payment.ResultUnknown},
	{cofferv1.PaymentResult_PAYMENT_RESULT_NOT_FOUND, payment.ResultNotFound},
	{cofferv1.PaymentResult_PAYMENT_RESULT_NOTHING, payment.ResultNothing},
	{cofferv1.PaymentResult_PAYMENT_RESULT_CLOSED, payment.ResultClosed},
	{cofferv1.PaymentResult_PAYMENT_RESULT_DECLINED, payment.ResultDeclined},
}

// PaymentStandings maps the standings of payment reports. A standing says how a report relates to the payment's known
// state, for example that it agrees with that state or contradicts it.
var PaymentStandings = enumMap[cofferv1.PaymentStanding, payment.Standing]{
	{cofferv1.PaymentStanding_PAYMENT_STANDING_APPLIED, payment.Applied},
	{cofferv1.PaymentStanding_PAYMENT_STANDING_AGREES, payment.Agrees},
	{cofferv1.PaymentStanding_PAYMENT_STANDING_IDLE, payment.Idle},
	{cofferv1.PaymentStanding_PAYMENT_STANDING_LATE, payment.Late},
	{cofferv1.PaymentStanding_PAYMENT_STANDING_CONTRARY, payment.Contrary},
	{cofferv1.PaymentStanding_PAYMENT_STANDING_DEFERRED, payment.Deferred},
}

var paymentSources = enumMap[cofferv1.PaymentSource, payment.Source]{
	{cofferv1.PaymentSource_PAYMENT_SOURCE_CALLER, payment.ByCaller},
	{cofferv1.PaymentSource_PAYMENT_SOURCE_QUERY, payment.ByQuery},
	{cofferv1.PaymentSource_PAYMENT_SOURCE_STATEMENT, payment.ByStatement},
	{cofferv1.PaymentSource_PAYMENT_SOURCE_SILENCE, payment.ByTimeout},
	{cofferv1.PaymentSource_PAYMENT_SOURCE_PERSON, payment.ByPerson},
}

// ShownStates maps the customer-facing states of payments.
var ShownStates = enumMap[cofferv1.ShownState, payment.Shown]{
	{cofferv1.ShownState_SHOWN_STATE_PENDING, payment.ShownPending},
	{cofferv1.ShownState_SHOWN_STATE_PAID, payment.ShownPaid},
	{cofferv1.ShownState_SHOWN_STATE_NOT_PAID, payment.ShownNotPaid},
}

// PaymentRequestOf converts a StartPayment request.
func PaymentRequestOf(tenant string, m *cofferv1.StartPaymentRequest) payment.Request {
	return payment.Request{
		Tenant: tenant, ID: m.GetPaymentId(), Order: m.GetOrderId(), Attempt: m.GetAttempt(), Part: m.GetPart(), Parts: m.GetParts(), Amount: m.GetAmountMinor(),
		Currency: m.GetCurrency(), Channel: m.GetChannel(), Supersedes: m.GetSupersedes(), Waits: m.GetNotSent(), Correlation: m.GetCorrelationId(),
		Revision: m.GetRevision(),
	}
}

// ReturnOf converts a RefundPayment request to a payment.Return, which is a refund or a chargeback.
func ReturnOf(m *cofferv1.RefundPaymentRequest) payment.Return {
	return payment.Return{ID: m.GetRefundId(), Amount: m.GetAmountMinor(), Taken: m.GetChargeback(), Lines: factLinesOf(m.GetLines())}
}

func factLinesOf(all []*cofferv1.FactLine) (out []fact.Line) {
	for _, l := range all {
		out = append(out, fact.Line{Benefit: l.GetBenefitKey(), Attempt: l.GetAttempt(), Amount: l.GetAmountMinor()})
	}
	return out
}

func factLineMessages(all []fact.Line) (out []*cofferv1.FactLine) {
	for _, l := range all {
		out = append(out, &cofferv1.FactLine{BenefitKey: l.Benefit, Attempt: l.Attempt, AmountMinor: new(l.Amount)})
	}
	return out
}

// PaymentOf converts a payment to a message.
func PaymentOf(p *payment.Payment) *cofferv1.Payment {
	m := &cofferv1.Payment{
		PaymentId: p.ID, OrderId: p.Order, State: PaymentStates.To(p.Status()), AmountMinor: p.Amount, RestMinor: p.Unrefunded(), Currency: p.Currency,
		Channel: p.Channel, Attempt: p.Attempt, Part: p.Part, Parts: p.Parts, Supersedes: p.Supersedes, ChannelReference: p.Ref,
		StartTime: Timestamp(p.Started), SettleTime: Timestamp(p.Settled), DueTime: Timestamp(p.Due), CorrelationId: p.Correlation,
		Revision: p.Revision,
	}
	for i := range p.Refunds {
		r := &p.Refunds[i]
		m.Refunds = append(m.Refunds, &cofferv1.PaymentRefund{
			RefundId: r.ID, State: PaymentStates.To(r.State), AmountMinor: r.Amount, Chargeback: r.Taken, Lines: factLineMessages(r.Lines), ChannelReference: r.Ref,
			StartTime: Timestamp(r.Started), SettleTime: Timestamp(r.Settled),
		})
	}
	for i := range p.Reports {
		r := &p.Reports[i]
		m.Reports = append(m.Reports, &cofferv1.PaymentReport{
			RefundId: r.Refund, Result: PaymentResults.To(r.Result), Standing: PaymentStandings.To(r.Standing), Source: paymentSources.To(r.Source),
			ChannelReference: r.Ref, Code: r.Code, Message: Text(r.Text), AmountMinor: r.Amount, Time: Timestamp(r.At), LastTime: Timestamp(r.Last), Count: r.Count,
		})
	}
	return m
}

// PaymentViewOf converts a payment, its customer-facing state and its predicted outcome to a response.
func PaymentViewOf(v *payments.View) *cofferv1.GetPaymentResponse {
	m := &cofferv1.GetPaymentResponse{
		Payment: PaymentOf(&v.Payment), Shown: ShownStates.To(v.Shown(v.Now, &v.Channel)), MayBeRepeated: v.Channel.Idempotent && v.Holds(),
	}
	if a := v.Advice; a != nil {
		m.Advice = &cofferv1.PaymentAdvice{Rate: a.Rate, Low: a.Low, High: a.High, Count: uint32(a.Count), Like: a.Like}
	}
	return m
}

// ChannelOf converts a message to a channel configuration.
func ChannelOf(tenant string, m *cofferv1.Channel) (payment.Channel, *ledger.Rejection) {
	c := payment.Channel{
		Tenant: tenant, Name: m.GetChannel(), Idempotent: m.GetIdempotent(), Statements: m.GetStatements(), TakeLate: m.GetTakeLateSuccess(), Paused: m.GetPaused(),
		URL: m.GetUrl(), Insecure: m.GetInsecure(), KeyID: m.GetKeyId(), Secret: m.GetSecret(), Queue: m.GetQueue(), Rate: m.GetQuestionsPerSecond(),
	}
	for _, d := range m.GetLadder() {
		delay, r := DurationOf("ladder", d)
		if r != nil {
			return c, r
		}
		c.Ladder = append(c.Ladder, delay)
	}
	var r *ledger.Rejection
	if c.Within, r = DurationOf("in_statements_within", m.GetInStatementsWithin()); r != nil {
		return c, r
	}
	if c.Window, r = DurationOf("not_found_window", m.GetNotFoundWindow()); r == nil {
		c.NotPaidAfter, r = DurationOf("not_paid_after", m.GetNotPaidAfter())
	}
	return c, r
}

// ChannelMessage converts a channel to a message, omitting its secret.
func ChannelMessage(c *payment.Channel) *cofferv1.Channel {
	m := &cofferv1.Channel{
		Channel: c.Name, Idempotent: c.Idempotent, Statements: c.Statements, TakeLateSuccess: c.TakeLate, Paused: c.Paused,
		Url: redact.Endpoint(c.URL), Insecure: c.Insecure, KeyId: c.KeyID, Queue: c.Queue, QuestionsPerSecond: c.Rate,
	}
	for _, d := range c.Ladder {
		m.Ladder = append(m.Ladder, durationpb.New(d))
	}
	m.InStatementsWithin = durationpb.New(c.Within)
	if c.Window > 0 {
		m.NotFoundWindow = durationpb.New(c.Window)
	}
	if c.NotPaidAfter > 0 {
		m.NotPaidAfter = durationpb.New(c.NotPaidAfter)
	}
	return m
}

// BookingOf converts and validates a statement booking.
func BookingOf(m *cofferv1.StatementBooking) (payment.Booking, *ledger.Rejection) {
	booking := payment.Booking{
		Payment: m.GetPaymentId(), Refund: m.GetRefundId(), Back: m.GetReturned(), Amount: m.GetAmountMinor(), Currency: m.GetCurrency(), Ref: m.GetChannelReference(),
		Occurrence: m.GetOccurrence(), OriginalAmount: m.GetOriginalAmountMinor(), OriginalCurrency: m.GetOriginalCurrency(),
		Order: m.GetOrderId(), Reversal: m.GetReversal(), NearbyOccurrence: m.GetNearbyOccurrence(),
	}
	r := cmp.Or(ledger.CheckID("payment_id", booking.Payment), ledger.CheckOptionalID("order_id", booking.Order))
	if r == nil && booking.Amount <= 0 {
		r = &ledger.Rejection{Code: ledger.InvalidArgument, Field: "amount_minor", Value: strconv.FormatInt(booking.Amount, 10), Limit: "1 or more", Message: "must be positive"}
	}
	if r == nil {
		booking.Day, r = dateOf("date", m.GetDate())
	}
	return booking, r
}

func dateOf(field, s string) (time.Time, *ledger.Rejection) {
	t, err := time.Parse(time.DateOnly, s)
	if err != nil {
		return t, &ledger.Rejection{Code: ledger.InvalidArgument, Field: field, Value: strconv.Quote(s), Limit: "a day, such as 2026-03-01", Message: "is not a date"}
	}
	return t, nil
}

// PaymentStatementOf converts a message to a channel statement.
func PaymentStatementOf(tenant string, m *cofferv1.Statement) (payment.Statement, *ledger.Rejection) {
	s := payment.Statement{
		Tenant: tenant, Channel: m.GetChannel(), ID: m.GetStatementId(), Name: m.GetName(), Bookings: m.GetBookings(), Unknown: m.GetUnknown(),
		UnknownAmount: m.GetUnknownMinor(), Currency: m.GetCurrency(),
	}
	var r *ledger.Rejection
	if s.From, r = dateOf("statement.from_date", m.GetFromDate()); r == nil {
		s.To, r = dateOf("statement.to_date", m.GetToDate())
	}
	return s, r
}

// PaymentStatement converts a stored channel statement to a message.
func PaymentStatement(s *payment.Statement) *cofferv1.Statement {
	return &cofferv1.Statement{
		Channel: s.Channel, StatementId: s.ID, Name: s.Name, FromDate: s.From.Format(time.DateOnly), ToDate: s.To.Format(time.DateOnly), Bookings: s.Bookings,
		Unknown: s.Unknown, UnknownMinor: s.UnknownAmount, Currency: s.Currency, TakeTime: Timestamp(s.Taken), Resolution: Text(s.Resolution),
	}
}
