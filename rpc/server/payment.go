package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	paymentstore "github.com/coffer-ledger/coffer/ledger/store/payments"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/receiver"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/shard/payments"
)

// Payments records payments and their outcomes. payments.Payments implements it. Errors are *ledger.Rejection.
// Implementations must be safe for concurrent use.
type Payments interface {
	// Start records a payment before it is sent to its channel.
	Start(ctx context.Context, r payment.Request) (payment.Change, error)
	// Report records the channel's response for a payment or one of its refunds.
	Report(ctx context.Context, k paymentstore.Key, r payment.Report) (payment.Change, error)
	// Refund records a refund or a chargeback.
	Refund(ctx context.Context, k paymentstore.Key, r payment.Return) (payment.Change, error)
	// Settle records an operator's decision on a payment. The decision may be held for approval.
	Settle(ctx context.Context, k paymentstore.Key, r payment.Report, by ledger.Caller) (payment.Change, error)
	// Redo applies a decision that was held for approval and has now been approved.
	Redo(ctx context.Context, r *approval.Request) error
	// BookAll matches the bookings of a channel's statement with payments, and returns one result per booking.
	BookAll(ctx context.Context, tenant, channel string, all []payment.Booking, dryRun bool) []payments.Booked
	// CloseStatement marks a statement as fully imported, and checks one page of payments for those missing from it.
	CloseStatement(ctx context.Context, st payment.Statement, token string) (missing int, next string, err error)
}

type paymentService struct {
	payments Payments
	store    *due.Store
	ledger   *store.Store
}

func paymentKeyOf(ctx context.Context, id string) paymentstore.Key {
	return paymentstore.Key{Tenant: tenantOf(ctx), ID: id}
}

// withActor names the caller in the facts that a change to a payment creates.
func withActor(ctx context.Context) context.Context { return db.WithActor(ctx, callerFrom(ctx).Person) }

func (s *paymentService) StartPayment(ctx context.Context, m *cofferv1.StartPaymentRequest) (*cofferv1.StartPaymentResponse, error) {
	c, err := s.payments.Start(ctx, convert.PaymentRequestOf(tenantOf(ctx), m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.StartPaymentResponse{Payment: convert.PaymentOf(&c.Payment), Replayed: c.Replayed}, nil
}

func (s *paymentService) ReportPayment(ctx context.Context, m *cofferv1.ReportPaymentRequest) (*cofferv1.ReportPaymentResponse, error) {
	c, err := s.payments.Report(withActor(ctx), paymentKeyOf(ctx, m.GetPaymentId()), payment.Report{
		Refund: m.GetRefundId(), Result: convert.PaymentResults.From(m.GetResult()), Source: payment.ByCaller, Ref: m.GetChannelReference(),
		Code: m.GetCode(), Text: m.GetMessage(), Amount: m.GetAmountMinor(),
	})
	if err != nil {
		return nil, err
	}
	return &cofferv1.ReportPaymentResponse{Payment: convert.PaymentOf(&c.Payment), Standing: convert.PaymentStandings.To(c.Standing)}, nil
}

func (s *paymentService) RefundPayment(ctx context.Context, m *cofferv1.RefundPaymentRequest) (*cofferv1.RefundPaymentResponse, error) {
	if r := checkAmounts(ctx, m); r != nil {
		return nil, r
	}

	c, err := s.payments.Refund(withActor(ctx), paymentKeyOf(ctx, m.GetPaymentId()), convert.ReturnOf(m))
	if err != nil {
		return nil, err
	}
	return &cofferv1.RefundPaymentResponse{Payment: convert.PaymentOf(&c.Payment), Replayed: c.Replayed, Deferred: c.Standing == payment.Deferred}, nil
}

func (s *paymentService) SettlePayment(ctx context.Context, m *cofferv1.SettlePaymentRequest) (*cofferv1.SettlePaymentResponse, error) {
	result := convert.PaymentResults.From(m.GetResult())
	switch result {
	case payment.ResultSucceeded, payment.ResultFailed, payment.ResultClosed:
	default:
		return nil, invalidArgument("result", m.GetResult().String(), "is not a final result", "PAYMENT_RESULT_SUCCEEDED, PAYMENT_RESULT_FAILED, PAYMENT_RESULT_CLOSED")
	}
	c, err := s.payments.Settle(ctx, paymentKeyOf(ctx, m.GetPaymentId()), payment.Report{
		Refund: m.GetRefundId(), Result: result, Source: payment.ByPerson, Text: m.GetReason(),
	}, callerFrom(ctx).Caller)
	if err != nil {
		return nil, err
	}
	return &cofferv1.SettlePaymentResponse{Payment: convert.PaymentOf(&c.Payment)}, nil
}

func (s *paymentService) GetPayment(ctx context.Context, m *cofferv1.GetPaymentRequest) (*cofferv1.GetPaymentResponse, error) {
	v, err := s.store.Payment(ctx, paymentKeyOf(ctx, m.GetPaymentId()))
	if err != nil {
		return nil, err
	}
	return convert.PaymentViewOf(v), nil
}

func (s *paymentService) ListPayments(ctx context.Context, m *cofferv1.ListPaymentsRequest) (*cofferv1.ListPaymentsResponse, error) {
	q := paymentstore.Query{Order: m.GetOrderId(), Status: convert.PaymentStates.From(m.GetState())}
	all, next, err := s.store.Payments(ctx, tenantOf(ctx), q, db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListPaymentsResponse{NextPageToken: next}
	for i := range all {
		res.Payments = append(res.Payments, convert.PaymentOf(&all[i]))
	}
	return res, nil
}

func (s *paymentService) SetChannel(ctx context.Context, m *cofferv1.SetChannelRequest) (*cofferv1.SetChannelResponse, error) {
	c, r := convert.ChannelOf(tenantOf(ctx), m.GetConfig())
	if r != nil {
		return nil, r
	}
	if c.Secret != "" {
		if _, err := receiver.ParseKey(c.KeyID, c.Secret); err != nil {
			return nil, &ledger.Rejection{Code: ledger.InvalidArgument, Field: "config.secret", Value: "***", Message: "is not a valid signing key: " + err.Error()}
		}
	}
	c, err := s.store.SetChannel(ctx, c, callerFrom(ctx).Caller)
	if err != nil {
		return nil, err
	}
	return &cofferv1.SetChannelResponse{Config: convert.ChannelMessage(&c)}, nil
}

func (s *paymentService) GetChannel(ctx context.Context, m *cofferv1.GetChannelRequest) (*cofferv1.GetChannelResponse, error) {
	v, err := s.store.Channel(ctx, tenantOf(ctx), m.GetChannel())
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetChannelResponse{
		Config: convert.ChannelMessage(&v.Channel), Foretold: uint32(v.Calibration.Count), Brier: v.Calibration.Brier, PlainBrier: v.Calibration.Plain,
	}, nil
}

func (s *paymentService) ListChannels(ctx context.Context, m *cofferv1.ListChannelsRequest) (*cofferv1.ListChannelsResponse, error) {
	all, next, err := s.store.Channels(ctx, tenantOf(ctx), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListChannelsResponse{NextPageToken: next}
	for i := range all {
		res.Channels = append(res.Channels, convert.ChannelMessage(&all[i]))
	}
	return res, nil
}

func (s *paymentService) DeleteChannel(ctx context.Context, m *cofferv1.DeleteChannelRequest) (*cofferv1.DeleteChannelResponse, error) {
	if err := s.store.DeleteChannel(ctx, tenantOf(ctx), m.GetChannel(), callerFrom(ctx).Caller); err != nil {
		return nil, err
	}
	return &cofferv1.DeleteChannelResponse{}, nil
}
