//go:build long

package totals

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// maxRepairs bounds the repairs of one loss.
const maxRepairs = 3

// reconcile imports the statement, and then compares the order file and repairs until no repair is offered. It returns
// the names of the repairs' commands. The person who repairs knows the lost event.
func (p *product) reconcile(at *position, f files, lost event) (_ *position, repairs []string, _ *fault) {
	step := event{kind: reconciles}
	at = p.advance(at, step, func() {
		p.importStatement(f.statement)
		p.compareFile(f)
	})

	for at.got.refusal == "" {
		id, command := p.offeredRepair()
		if command == nil {
			return at, repairs, nil
		}
		if len(repairs) == maxRepairs {
			return at, repairs, at.fault("the number of repairs", "%s offers another after %v", id, repairs)
		}

		repairs = append(repairs, nameOf(command))
		at = p.advance(at, step, func() {
			p.repair(id, command, f, lost)
			p.compareFile(f)
		})
	}
	return at, repairs, at.fault("the refusal "+at.got.refusal, "true files and their repairs must be accepted")
}

func (p *product) importStatement(rows []row) {
	if len(rows) == 0 {
		return
	}

	request := &cofferv1.BookStatementRequest{Channel: "acme"}
	lines := []string{"created_utc,currency,gross,reporting_category,source_id,payment_intent_id,payment_metadata[coffer_order]"}
	for _, r := range rows {
		date := p.origin.now.AddDate(0, 0, r.day).Format(time.DateOnly)
		request.Bookings = append(request.Bookings, &cofferv1.StatementBooking{
			OrderId: orderID, PaymentId: paymentID(r.payment), ChannelReference: r.reference, Date: date, Occurrence: 1,
			AmountMinor: int64(max(r.amount, -r.amount)), Currency: currency,
			Returned: r.amount < 0, Reversal: r.amount > 0 && r.category != "charge",
		})
		lines = append(lines, fmt.Sprintf("%s,%s,%d,%s,%s,%s,o", date, currency, r.amount, r.category, r.reference, paymentID(r.payment)))
	}

	p.print("file report.csv", strings.Join(lines, " "))
	res := call(p, p.payments.BookStatement, request, "statement import report.csv --channel acme")
	for _, result := range res.GetResults() {
		p.at.got.refusal = cmp.Or(p.at.got.refusal, result.GetError().GetReason())
	}
}

func (p *product) compareFile(f files) {
	if f.state == "" {
		return
	}

	line := &cofferv1.OrderLine{
		OrderId: orderID, State: cofferv1.OrderState_ORDER_STATE_PAID, FullyRefunded: f.state == fileRefunded, Currency: currency,
		PaidMinor: new(int64(f.paid)), RefundedMinor: new(int64(f.refunded)),
		Benefits: []*cofferv1.OrderBenefit{{AmountMinor: int64(f.discount)}},
	}
	if f.state == fileCancelled {
		line.State = cofferv1.OrderState_ORDER_STATE_CANCELLED
	}

	text := fmt.Sprintf("o,%s,%d,%d,%d,%s", f.state, f.paid, f.refunded, f.discount, currency)
	p.print("file orders.csv order_id,state,paid,refunded,benefit,currency", text)
	call(p, p.ledger.Reconcile, &cofferv1.ReconcileRequest{Orders: []*cofferv1.OrderLine{line}, Grace: durationpb.New(0)},
		"reconcile --orders orders.csv --grace 0s")
}

// offeredRepair returns the first open case that has a repair.
func (p *product) offeredRepair() (id string, _ *cofferv1.Command) {
	for _, c := range p.openCases() {
		res, err := p.cases.GetCase(p.t.Context(), &cofferv1.GetCaseRequest{CaseId: c.GetCaseId()})
		p.must(err)
		if res.GetRepair() != nil {
			return c.GetCaseId(), res.GetRepair()
		}
	}
	return "", nil
}

// repair adds what only a person knows to a command, and runs it.
func (p *product) repair(id string, command *cofferv1.Command, f files, lost event) {
	var flags string
	if commit := command.GetCommitOrder(); commit != nil && lost.kind == pays {
		commit.Revision, flags = uint64(lost.revision), fmt.Sprint("--revision ", lost.revision)
	}
	if reversal := command.GetReversePayment(); reversal != nil {
		hasGoods := f.state == filePaid && !lost.isVoid()
		reversal.Wallets, flags = walletsOf(hasGoods)
	}

	res := call(p, p.orders.Execute, &cofferv1.ExecuteRequest{Commands: []*cofferv1.Command{command}}, "case repair", id, flags)
	for _, result := range res.GetResults() {
		p.at.got.refusal = result.GetError().GetDetail().GetReason()
	}
}

// nameOf returns the kind of a command, such as "commit_order".
func nameOf(command *cofferv1.Command) string {
	m := command.ProtoReflect()
	return string(m.WhichOneof(m.Descriptor().Oneofs().ByName("command")).Name())
}
