//go:build long

package totals

import (
	"context"
	"hash/fnv"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// carelessCalls is the number of calls of which one, on average, is first sent without one of its fields.
const carelessCalls = 3

// field is a field of a request, or of a message within it.
type field struct {
	of   proto.Message
	name protoreflect.Name
}

// sendCarelessly sometimes sends a copy of a request that lacks a field. Coffer must refuse it, or answer it as a repeat.
// The whole request follows, so the checks of its step also notice any money that the copy has moved.
func sendCarelessly[Q, R any](p *product, method func(context.Context, Q) (R, error), request Q) {
	careless := proto.Clone(any(request).(proto.Message))
	fields := p.fieldsToLeaveOut(careless)
	if len(fields) == 0 || p.resending {
		return
	}

	// The history is the seed, so that a shortened walk makes the same choice again.
	seed := fnv.New32()
	_, _ = seed.Write([]byte(p.at.script()))
	choice := int(seed.Sum32()>>8) % (carelessCalls * len(fields))
	if choice >= len(fields) {
		return
	}

	left := fields[choice]
	m := left.of.ProtoReflect()
	m.Clear(m.Descriptor().Fields().ByName(left.name))

	response, err := method(p.t.Context(), any(careless).(Q))
	if reasonOf(err) != "" {
		return
	}
	p.must(err)

	if !isRefusalOrRepeat(response) {
		p.t.Fatalf("the last call is accepted without %s: %v\n%s", left.name, response, p.at.script())
	}
}

// fieldsToLeaveOut returns the fields of a request that have no safe default.
func (p *product) fieldsToLeaveOut(request proto.Message) (fields []field) {
	hasTotal := p.at.previous != nil && p.at.previous.seen.total != absent

	switch r := request.(type) {
	case *cofferv1.HoldCartRequest:
		for _, line := range r.GetLines() {
			fields = append(fields, field{line, "price_minor"})
		}

	case *cofferv1.HoldOrderRequest:
		fields = append(fields, field{r, "revision"})
		for _, line := range r.GetLines() {
			fields = append(fields, field{line, "price_minor"})
		}
		for _, benefit := range r.GetBenefits() {
			fields = append(fields, field{benefit, "code_type"})
		}

	case *cofferv1.CommitOrderRequest:
		if hasTotal && r.GetOrderId() == orderID {
			fields = append(fields, field{r, "revision"}, field{r, "amount_minor"})
		}
		if len(fields) > 0 && r.GetPaid() && r.GetAmountMinor() > 0 {
			fields = append(fields, field{r, "payment_id"})
		}

	case *cofferv1.StartPaymentRequest:
		if hasTotal {
			fields = append(fields, field{r, "revision"})
		}

	// A fact about a known payment would be stored, and the whole fact would then conflict with it.
	case *cofferv1.SubmitFactsRequest:
		f := r.GetFacts()[0]
		if hasTotal && f.GetKind() == cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED && !p.knowsPayment(f.GetReferenceId()) {
			fields = append(fields, field{f, "revision"}, field{f, "amount_minor"}, field{f, "reference_id"})
		}
	}
	return fields
}

func (p *product) knowsPayment(id string) bool {
	res, err := p.orders.GetOrder(p.t.Context(), &cofferv1.GetOrderRequest{OrderId: orderID})
	p.must(err)
	return slices.ContainsFunc(res.GetPayments(), func(listed *cofferv1.OrderPayment) bool { return listed.GetPaymentId() == id })
}

func isRefusalOrRepeat(response any) bool {
	switch r := response.(type) {
	case *cofferv1.SubmitFactsResponse:
		return r.GetResults()[0].GetError() != nil
	case *cofferv1.StartPaymentResponse:
		return r.GetReplayed()
	case interface{ GetOrder() *cofferv1.Order }:
		return r.GetOrder().GetReplayed()
	}
	return false
}
