package console

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// amountArg parses the form's amount into minor units.
func (v *visit) amountArg(currency string) (int64, error) {
	minor, err := parseAmount("The amount", v.arg("amount"), currency)
	if err == nil && minor == 0 {
		err = formError("The amount is 0 (allowed: more than 0).")
	}
	return minor, err
}

// parseAmount parses major units into minor units. It rejects commas, which some locales use for decimals and others
// for thousands.
func parseAmount(label, text, currency string) (int64, error) {
	switch {
	case currency == "":
		return 0, formError("Enter a currency, such as USD.")
	case strings.Contains(text, ","):
		return 0, formError(fmt.Sprintf("%s %.40q has a comma. Enter it without thousands separators, and with a period before any decimals.", label, text))
	}
	minor, err := money.Parse(label, text, currency)
	if err != nil {
		return 0, formError(err.Error() + ".")
	}
	return minor, nil
}

func (v *visit) amountField(currency string) field {
	return field{Name: "amount", Label: "Amount in " + currency, Value: v.arg("amount"), Max: 30}
}

// fundRequest builds the request that adds the form's amount to a budget or wallet.
func (v *visit) fundRequest() (*cofferv1.FundBudgetRequest, error) {
	res, err := v.budgets.GetBudget(v.ctx, &cofferv1.GetBudgetRequest{Budget: v.arg("id")})
	if err != nil {
		return nil, err
	}
	cur := res.GetBudget().GetCurrency()
	minor, err := v.amountArg(cur)
	if err != nil {
		return nil, err
	}
	key, err := v.attributedReason()
	return &cofferv1.FundBudgetRequest{Budget: v.arg("id"), AmountMinor: minor, Currency: cur, IdempotencyKey: key}, err
}

// withFundPreview adds an amount field to form, and a preview of the request that build makes of the amount.
func (v *visit) withFundPreview(
	form *confirmation, currency string, build func(*cofferv1.FundBudgetRequest) (*cofferv1.PreviewRequest, error),
) *confirmation {
	form.Fields = append([]field{v.amountField(currency)}, form.Fields...)
	return v.withPreview(form, nil, func() (*cofferv1.PreviewRequest, error) {
		m, err := v.fundRequest()
		form.Button += " " + money.Text(m.GetAmountMinor(), currency)
		if err != nil {
			return nil, err
		}
		return build(m)
	})
}

func (v *visit) confirmFund() (*confirmation, error) {
	form, b, err := v.budgetForm("Add")
	if err != nil {
		return nil, err
	}
	form.Title, form.Text = "Add funds to "+b.GetBudget(), whenFundsPay(b)
	return v.withFundPreview(form, b.GetCurrency(), func(m *cofferv1.FundBudgetRequest) (*cofferv1.PreviewRequest, error) {
		return &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Fund{Fund: m}}, nil
	}), nil
}

// whenFundsPay says when orders can spend the funds that a campaign is about to get.
func whenFundsPay(b *cofferv1.Budget) string {
	switch row := budgetRowOf(b); {
	case row.State == "closed":
		return "The campaign is closed, so no order can spend the funds."
	case row.State == "ended":
		return "The campaign has ended. No order can spend the funds unless you give it a later end."
	case row.State == "frozen":
		return "The campaign is frozen. No order can spend the funds until you unfreeze it."
	case row.UsesAreGone():
		return "The campaign has no uses left. No order can spend the funds until you raise its limit."
	case row.State == "used up":
		return "The campaign's codes are all used. No order can spend the funds until you add codes."
	case row.State == "scheduled", row.State == "not funded" && b.GetStartTime() != nil:
		return "The funds can be spent from the campaign's start on."
	case row.State == soldOut && len(b.GetLimits()) > 0:
		return "The funds can be spent as far as the campaign's limits allow."
	}
	return "The funds can be spent immediately."
}

func (v *visit) fund() (string, error) {
	m, err := v.fundRequest()
	if err != nil {
		return "", err
	}
	_, err = v.budgets.FundBudget(v.ctx, m)
	return v.successURL(err, "budget", "id", m.GetBudget())
}

// orderForm returns the base confirmation page for an attempt of a reservation.
func (v *visit) orderForm(title string, r *cofferv1.Reservation) *confirmation {
	benefit := r.GetBenefitKey()
	if r.GetAttempt() > 1 {
		benefit += fmt.Sprintf(" (attempt %d)", r.GetAttempt())
	}
	return &confirmation{
		Title: title + " of order " + r.GetOrderId(), Area: "Orders", Back: v.To("order", "id", r.GetOrderId()),
		Text: "The benefit " + benefit + " is paid by " + r.GetBudget() + ".",
	}
}

// isFreeUse reports whether r is a benefit that was committed with an amount of zero and has not been refunded.
func isFreeUse(r *cofferv1.Reservation) bool {
	return r.GetState() == cofferv1.ReservationState_RESERVATION_STATE_COMMITTED && r.GetCommittedMinor() == 0
}

// unitsFieldName returns the field name for the units of an order line.
func unitsFieldName(line int) string { return "units" + strconv.Itoa(line) }

func (v *visit) confirmRefund() (*confirmation, error) {
	r, err := v.reservation()
	if err != nil {
		return nil, err
	}
	cur, refundable := r.GetCurrency(), r.GetCommittedMinor()-r.GetReversedMinor()
	amount := v.amountField(cur)
	amount.Hint = "Up to " + inputAmount(refundable, cur)
	form := v.orderForm("Refund", r)
	form.Button = "Refund"
	if r.GetAllocation() == nil {
		if !v.r.Form.Has("amount") {
			amount.Value = inputAmount(refundable, cur)
		}
	} else {
		amount.Optional, amount.Hint = true, amount.Hint+", divided over all lines. Or enter the returned units:"
	}
	if form.Fields = []field{amount}; isFreeUse(r) {
		form.Fields, form.Text = nil, form.Text+" It cost nothing, so the refund only returns its use to the limits."
	}
	for i, l := range r.GetAllocation().GetLines() {
		if refundableUnits := l.GetQuantity() - l.GetRefundedQuantity(); refundableUnits > 0 {
			form.Fields = append(form.Fields, field{
				Name: unitsFieldName(i), Label: "Units of " + l.GetLineId(), Value: v.arg(unitsFieldName(i)), Kind: "number", Optional: true,
				Hint: fmt.Sprintf("Up to %d; %s was paid for %d", refundableUnits, money.Text(l.GetPaidMinor(), cur), l.GetQuantity()),
			})
		}
	}
	form.Fields = append(form.Fields, reasonField(v, "Recorded in the ledger"))
	return v.withPreview(form, r, func() (*cofferv1.PreviewRequest, error) {
		m, err := v.refundRequest(r)
		if m.GetAmountMinor() > 0 {
			form.Button += " " + money.Text(m.GetAmountMinor(), cur)
		}
		return orderPreview(&cofferv1.Command{Command: &cofferv1.Command_Reverse{Reverse: m}}), err
	}), nil
}

// refundRequest builds a refund of an amount, or of units of order lines, from the form.
func (v *visit) refundRequest(r *cofferv1.Reservation) (m *cofferv1.ReverseRequest, err error) {
	m = &cofferv1.ReverseRequest{
		OrderId: r.GetOrderId(), BenefitKey: r.GetBenefitKey(), Attempt: r.GetAttempt(), Budget: r.GetBudget(), RefundId: "console-" + v.key,
		ZeroCost: isFreeUse(r),
	}
	for i, l := range r.GetAllocation().GetLines() {
		s := v.arg(unitsFieldName(i))
		if s == "" {
			continue
		}
		n, err := strconv.ParseInt(s, 10, 64)
		if err != nil {
			return nil, formError(fmt.Sprintf("The units of %s are %q (allowed: 1 to %d).", l.GetLineId(), s, l.GetQuantity()-l.GetRefundedQuantity()))
		}
		m.Lines = append(m.Lines, &cofferv1.RefundLine{LineId: l.GetLineId(), Quantity: n})
	}
	if len(m.GetLines()) == 0 && !m.GetZeroCost() || v.arg("amount") != "" {
		if m.AmountMinor, err = v.amountArg(r.GetCurrency()); err != nil {
			return nil, err
		}
	}
	m.CorrelationId, err = v.attributedReason()
	return m, err
}

func (v *visit) refund() (string, error) {
	r, err := v.reservation()
	if err != nil {
		return "", err
	}
	m, err := v.refundRequest(r)
	if err != nil {
		return "", err
	}
	_, err = v.reservations.Reverse(v.ctx, m)
	return v.successURL(err, "order", "id", r.GetOrderId())
}

func (v *visit) releaseRequest(r *cofferv1.Reservation) *cofferv1.ReleaseRequest {
	return &cofferv1.ReleaseRequest{
		OrderId: r.GetOrderId(), BenefitKey: r.GetBenefitKey(), Attempt: r.GetAttempt(), Budget: r.GetBudget(), OperationId: "console-" + v.key,
	}
}

func (v *visit) confirmRelease() (*confirmation, error) {
	r, err := v.reservation()
	if err != nil {
		return nil, err
	}
	form := v.orderForm("Release the hold", r)
	form.Text += " If the order is paid after all, the funds must be reclaimed."
	form.Button, form.Danger, form.Fields = "Release "+money.Text(r.GetHeldMinor(), r.GetCurrency()), true, []field{reasonField(v, "Recorded in the ledger")}
	return form, v.preview(form, r, orderPreview(&cofferv1.Command{Command: &cofferv1.Command_Release{Release: v.releaseRequest(r)}}))
}

func (v *visit) release() (string, error) {
	r, err := v.reservation()
	if err != nil {
		return "", err
	}
	m := v.releaseRequest(r)
	if m.CorrelationId, err = v.attributedReason(); err != nil {
		return "", err
	}
	_, err = v.reservations.Release(v.ctx, m)
	return v.successURL(err, "order", "id", r.GetOrderId())
}

// reclaimRequest builds the request to spend funds that had returned to the budget.
func (v *visit) reclaimRequest(r *cofferv1.Reservation) (m *cofferv1.ReclaimRequest, err error) {
	m = &cofferv1.ReclaimRequest{
		OrderId: r.GetOrderId(), BenefitKey: r.GetBenefitKey(), Attempt: r.GetAttempt(), Budget: r.GetBudget(), OperationId: cmp.Or(v.arg("payment"), "console-"+v.key),
	}
	if v.arg("amount") != "" {
		m.AmountMinor = new(int64)
		if *m.AmountMinor, err = v.amountArg(r.GetCurrency()); err != nil {
			return nil, err
		}
	}
	m.CorrelationId, err = v.attributedReason()
	return m, err
}

func (v *visit) confirmReclaim() (*confirmation, error) {
	r, err := v.reservation()
	if err != nil {
		return nil, err
	}
	amount := v.amountField(r.GetCurrency())
	amount.Optional, amount.Hint = true, "Empty: the whole amount that was returned"
	form := v.orderForm("Reclaim the funds", r)
	form.Text += " Use this if the order was paid after its hold ended. The returned amount is then spent."
	form.Button = "Reclaim"
	form.Fields = []field{amount, {
		Name: "payment", Label: "Payment ID", Hint: "Prevents double counting if the payment is also reported elsewhere", Value: v.arg("payment"), Optional: true, Max: maxIDBytes,
	}, reasonField(v, "Recorded in the ledger")}
	return v.withPreview(form, r, func() (*cofferv1.PreviewRequest, error) {
		m, err := v.reclaimRequest(r)
		return orderPreview(&cofferv1.Command{Command: &cofferv1.Command_Reclaim{Reclaim: m}}), err
	}), nil
}

func (v *visit) reclaim() (string, error) {
	r, err := v.reservation()
	if err != nil {
		return "", err
	}
	m, err := v.reclaimRequest(r)
	if err != nil {
		return "", err
	}
	_, err = v.reservations.Reclaim(v.ctx, m)
	return v.successURL(err, "order", "id", r.GetOrderId())
}

// resolvableOps lists the commands that the resolve action accepts.
var resolvableOps = []string{"reserve", "commit", "release", "reverse", "reclaim", "reinstate", "extend"}

// resolveRequest builds the request from the form.
func (v *visit) resolveRequest(r *cofferv1.Reservation) *cofferv1.ResolveRequest {
	return &cofferv1.ResolveRequest{
		OrderId: r.GetOrderId(), BenefitKey: r.GetBenefitKey(), Attempt: r.GetAttempt(), Budget: r.GetBudget(),
		Operation: cofferv1.Operation(cofferv1.Operation_value["OPERATION_"+strings.ToUpper(v.arg("command"))]), Id: v.arg("command_id"),
	}
}

func (v *visit) confirmResolve() (*confirmation, error) {
	r, err := v.reservation()
	if err != nil {
		return nil, err
	}
	form := v.orderForm("Resolve a timed-out request", r)
	form.Text += " Use this if a request for this benefit alone received no response; calls on a whole order are simply repeated." +
		" A request that took effect stands; any other is voided, so that it cannot take effect later."
	form.Button, form.Danger = "Resolve", true
	form.Fields = []field{
		{Name: "command", Label: "Request", Options: resolvableOps, Value: v.arg("command")},
		{Name: "command_id", Label: "Payment, refund or operation ID", Hint: "Empty if the request had none", Value: v.arg("command_id"), Optional: true, Max: maxIDBytes},
	}
	return v.withPreview(form, r, func() (*cofferv1.PreviewRequest, error) {
		return orderPreview(&cofferv1.Command{Command: &cofferv1.Command_Resolve{Resolve: v.resolveRequest(r)}}), nil
	}), nil
}

func (v *visit) resolve() (string, error) {
	r, err := v.reservation()
	if err != nil {
		return "", err
	}
	_, err = v.reservations.Resolve(v.ctx, v.resolveRequest(r))
	return v.successURL(err, "order", "id", r.GetOrderId())
}
