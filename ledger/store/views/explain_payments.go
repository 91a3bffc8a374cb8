package views

import (
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
)

// paymentEvents returns the events of an order's payments and their reports.
func (s *Views) paymentEvents(r kv.Reader, tenant, order string) ([]TimelineEvent, error) {
	payments, err := s.due.OrderPayments(r, tenant, order)
	if err != nil {
		return nil, err
	}
	var out []TimelineEvent
	for i := range payments {
		out = append(out, eventsOfPayment(&payments[i])...)
	}
	return out, nil
}

func eventsOfPayment(p *payment.Payment) []TimelineEvent {
	startText := fmt.Sprintf("payment %s of %s was sent to %s", p.ID, formatMoney(p.Amount, p.Currency), p.Channel)
	if p.State == payment.Created && p.Waits { // a payment that was sent and declined is CREATED too
		startText = fmt.Sprintf("payment %s of %s is waiting for the customer", p.ID, formatMoney(p.Amount, p.Currency))
	}
	if p.Revision > 0 {
		startText += fmt.Sprintf(", for revision %d", p.Revision)
	}
	if p.Parts > 1 {
		startText += fmt.Sprintf(", for part %s of %d", p.Part, p.Parts)
	}
	if p.Supersedes != "" {
		startText += ", replacing payment " + p.Supersedes
	}
	out := []TimelineEvent{{Time: p.Started, Text: startText}}
	for i := range p.Refunds {
		refund := &p.Refunds[i]
		text := fmt.Sprintf("refund %s of %s was sent to %s, for payment %s", refund.ID, formatMoney(refund.Amount, p.Currency), p.Channel, p.ID)
		if refund.Taken {
			text = fmt.Sprintf("%s charged back %s of payment %s (%s)", p.Channel, formatMoney(refund.Amount, p.Currency), p.ID, refund.ID)
		}
		out = append(out, TimelineEvent{Time: refund.Started, Text: text})
	}
	for i := range p.Reports {
		out = append(out, TimelineEvent{Time: p.Reports[i].At, Text: describeReport(p, &p.Reports[i])})
	}
	for i := range out {
		out[i].About, out[i].AboutID = "payment", p.ID
	}
	return out
}

var (
	resultText = map[payment.Result]string{
		payment.ResultAccepted: "is processing", payment.ResultSucceeded: "succeeded", payment.ResultFailed: "failed", payment.ResultUnknown: "has an unknown outcome",
		payment.ResultNotFound: "was not found", payment.ResultNothing: "got an inconclusive response", payment.ResultClosed: "was closed",
		payment.ResultDeclined: "was declined and may be tried again",
	}
	sourceText = map[payment.Source]string{
		payment.ByCaller: "reported by the caller", payment.ByQuery: "according to a channel query", payment.ByStatement: "according to the channel's statement",
		payment.ByTimeout: "with no report since", payment.ByPerson: "settled manually",
	}
	notAppliedText = map[payment.Standing]string{
		payment.Late: "not applied: out of date", payment.Contrary: "not applied: it contradicts the known state",
	}
)

// describeReport returns the timeline text for a payment report: its result, source and details.
func describeReport(p *payment.Payment, r *payment.Report) string {
	var b strings.Builder
	if r.Refund != "" {
		fmt.Fprintf(&b, "refund %s of ", r.Refund)
	}
	fmt.Fprintf(&b, "payment %s %s, %s", p.ID, resultText[r.Result], sourceText[r.Source])
	var details []string
	for _, s := range []string{r.Ref, r.Code, r.Text} {
		if s != "" {
			details = append(details, s)
		}
	}
	if len(details) > 0 {
		fmt.Fprintf(&b, " (%s)", strings.Join(details, ", "))
	}
	if r.Count > 1 {
		fmt.Fprintf(&b, ", %d times until %s", r.Count, FormatExpiry(&ledger.Outcome{Expires: r.Last}))
	}
	if standing := notAppliedText[r.Standing]; standing != "" {
		b.WriteString("; " + standing)
	}
	return b.String()
}
