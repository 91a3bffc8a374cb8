package event

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Milestone is an event of a whole order, a registered payment or a limit.
type Milestone struct {
	Kind MilestoneKind
	// Sequence increases, with gaps, among the milestones of one order or one payment.
	Sequence uint64
	Order    string
	Revision uint64
	// Payment and Refund are IDs, and may be empty.
	Payment, Refund string
	// Amount, in minor units of Currency, is that of a payment.
	Amount   int64
	Currency string
	// Total is that of the revision that OrderPaid announces, if it states one.
	Total *int64
	// Verdict is that of the order when OrderPaid was written. It is zero for reservations, and before format 11.
	Verdict ledger.Verdict
	// Benefits holds what each benefit of an order's revision costs, or what a refund or its undo has moved.
	Benefits    []ledger.BenefitAmount
	Correlation string
	// LimitAlert is set for LimitThresholdReached.
	LimitAlert *LimitAlert
	// Resent is set if a resent call has caused the milestone.
	Resent bool
}

// MilestoneKind says what has happened to an order or a payment.
type MilestoneKind uint8

// Kinds of milestones. Their numbers are stored.
const (
	OrderPaid MilestoneKind = iota + 1
	OrderReleased
	OrderRefunded
	OrderRefundUndone
	PaymentSucceeded
	PaymentFailed
	CustomerErased        // has no order; its Correlation is the ID of the erasure
	LimitThresholdReached // its Order is the order or job that has raised the usage
	OrderOwed             // its Amount is what the order now owes its customer
)

const (
	orderPrefix    = prefix + "order."
	paymentPrefix  = prefix + "payment."
	customerPrefix = prefix + "customer."
	limitPrefix    = prefix + "limit."
)

var milestoneTypes = map[MilestoneKind]string{
	OrderPaid:         orderPrefix + "paid.v1",
	OrderReleased:     orderPrefix + "released.v1",
	OrderRefunded:     orderPrefix + "refunded.v1",
	OrderRefundUndone: orderPrefix + "refund_undone.v1",
	OrderOwed:         orderPrefix + "owed.v1",
	PaymentSucceeded:  paymentPrefix + "succeeded.v1",
	PaymentFailed:     paymentPrefix + "failed.v1",
	CustomerErased:    customerPrefix + "erased.v1",

	LimitThresholdReached: limitPrefix + "threshold_reached.v1",
}

// MilestoneTypes lists the event types of milestones, sorted.
func MilestoneTypes() []string { return slices.Sorted(maps.Values(milestoneTypes)) }

// milestoneKind returns the kind that has the given event type, or 0.
func milestoneKind(eventType string) MilestoneKind {
	for kind, name := range milestoneTypes {
		if name == eventType {
			return kind
		}
	}
	return 0
}

// namesMilestones reports whether an element of Filter.Types asks for milestones.
func namesMilestones(pattern string) bool {
	return strings.HasPrefix(pattern, orderPrefix) || strings.HasPrefix(pattern, paymentPrefix) ||
		strings.HasPrefix(pattern, customerPrefix) || strings.HasPrefix(pattern, limitPrefix)
}

func (m *Milestone) subject() string {
	if m.Kind == CustomerErased {
		return "erasures/" + url.PathEscape(m.Correlation)
	}
	if m.LimitAlert != nil {
		return "limits/" + url.PathEscape(m.LimitAlert.Limit) + "/" + url.PathEscape(m.Order)
	}
	if strings.HasPrefix(milestoneTypes[m.Kind], paymentPrefix) {
		return "payments/" + url.PathEscape(m.Payment)
	}
	return "orders/" + url.PathEscape(m.Order)
}

// verdictNames has the name of each verdict in a payload.
var verdictNames = [...]string{
	ledger.VerdictUnpaid: "UNPAID", ledger.VerdictShip: "SHIP", ledger.VerdictUnderpaid: "UNDERPAID",
	ledger.VerdictOverpaid: "OVERPAID", ledger.VerdictRefunded: "REFUNDED", ledger.VerdictReview: "REVIEW",
}

// parseVerdict returns the verdict of a name. One that a later release has added needs a person.
func parseVerdict(name string) ledger.Verdict {
	if i := slices.Index(verdictNames[:], name); i >= 0 {
		return ledger.Verdict(i)
	}
	return ledger.VerdictReview
}

// milestoneData is version 1 of a milestone's payload.
type milestoneData struct {
	Tenant        string        `json:"tenant"`
	OrderID       string        `json:"order_id"`
	Sequence      uint64        `json:"sequence,string"`
	Revision      uint64        `json:"revision,string"`
	PaymentID     string        `json:"payment_id,omitempty"`
	RefundID      string        `json:"refund_id,omitempty"`
	Amount        int64         `json:"amount_minor,omitempty,string"`
	Currency      string        `json:"currency,omitempty"`
	Total         *int64        `json:"total_minor,omitempty,string"`
	Verdict       string        `json:"verdict,omitempty"`
	Benefits      []benefitData `json:"benefits"`
	CorrelationID string        `json:"correlation_id,omitempty"`
	Order         *Order        `json:"order,omitempty"`
	LimitAlert    *LimitAlert   `json:"limit_alert,omitempty"`
	Resent        bool          `json:"resent,omitempty"`
}

type benefitData struct {
	BenefitKey string `json:"benefit_key"`
	Budget     string `json:"budget"`
	Currency   string `json:"currency"`
	Amount     int64  `json:"amount_minor,string"`
}

// payload returns the event's data and its correlation ID.
func (e *Event) payload() (data any, correlation string) {
	m := e.Milestone
	if m == nil {
		return e.Data(), e.Entry.Correlation
	}
	d := &milestoneData{
		Tenant: e.Bucket.Budget.Tenant, OrderID: m.Order, Sequence: m.Sequence, Revision: m.Revision,
		PaymentID: m.Payment, RefundID: m.Refund, Amount: m.Amount, Currency: m.Currency, Total: m.Total, Resent: m.Resent,
		Benefits: make([]benefitData, len(m.Benefits)), CorrelationID: m.Correlation, Order: e.Order, LimitAlert: m.LimitAlert,
	}
	d.Verdict = verdictNames[m.Verdict]
	for i, b := range m.Benefits {
		d.Benefits[i] = benefitData{BenefitKey: b.Benefit, Budget: b.Budget.String(), Currency: b.Currency, Amount: b.Amount}
	}
	return d, m.Correlation
}

// milestone decodes and validates the milestone in v.
func (v *envelope) milestone(at Position, when time.Time) (*Event, error) {
	var d milestoneData
	if err := json.Unmarshal(v.Data, &d); err != nil {
		return nil, fmt.Errorf("%w %s: data: %w", ErrMalformed, at, err)
	}
	m := &Milestone{
		Kind: milestoneKind(v.Type), Sequence: d.Sequence, Order: d.OrderID, Revision: d.Revision, Payment: d.PaymentID,
		Refund: d.RefundID, Amount: d.Amount, Currency: d.Currency, Correlation: d.CorrelationID, LimitAlert: d.LimitAlert,
		Total: d.Total, Verdict: parseVerdict(d.Verdict), Resent: d.Resent,
	}
	for _, b := range d.Benefits {
		m.Benefits = append(m.Benefits, ledger.BenefitAmount{
			Benefit: b.BenefitKey, Budget: ledger.ParseBudget(d.Tenant, b.Budget), Currency: b.Currency, Amount: b.Amount,
		})
	}
	e := &Event{Source: v.installation(d.Tenant), At: at, Currency: d.Currency, Time: when, Order: d.Order, Milestone: m}
	e.Bucket.Budget.Tenant = d.Tenant
	switch {
	case d.Tenant == "" || d.OrderID == "" && m.Kind != CustomerErased || d.Sequence == 0:
		return nil, fmt.Errorf("%w %s: tenant, order_id or sequence is missing from the data", ErrMalformed, at)
	case (m.Kind == LimitThresholdReached) != (m.LimitAlert != nil):
		return nil, fmt.Errorf("%w %s: its type contradicts its data", ErrMalformed, at)
	case v.Source != e.source() || v.Subject != e.Subject():
		return nil, fmt.Errorf("%w %s: its source or subject contradicts its data", ErrMalformed, at)
	}
	return e, nil
}
