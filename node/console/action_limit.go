package console

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// maxUses bounds the number of uses that a form accepts.
const maxUses = 1_000_000_000_000

// resetLabels describes how often a limit resets. It is indexed by cofferv1.LimitPeriod.
var resetLabels = []string{"never", "every hour", "every day", "every week", "every month", "every year"}

func (v *visit) confirmCreateLimit() (*confirmation, error) {
	unit := v.blankUnitField("Currency")
	unit.Hint, unit.Optional = unit.Hint+". Empty: count uses", true

	form := &confirmation{
		Title: "New limit", Area: "Limits", Button: "Create limit", Back: v.To("limits"),
		Text: "A limit caps uses or spending. It applies to the campaigns that you attach it to, and counts them together.",
		Fields: []field{
			{Name: "id", Label: "ID", Hint: "Such as once-a-day", Max: maxIDBytes},
			{Name: "max", Label: "Maximum", Hint: "A number of uses, or an amount if you enter a currency", Max: 30},
			unit,
			{Name: "by", Label: "For each", Hint: "Order attributes, separated by commas. Empty: all orders together", Value: customerAttribute, Optional: true},
			{Name: "per", Label: "Resets", Options: resetLabels},
			{Name: "every", Label: "Length of a period", Hint: "Such as 5 for five hours, which needs a start. Empty: 1", Optional: true, Max: 4},
			{Name: "anchor", Label: "Start of one period", Hint: "Empty: periods follow the calendar", Kind: "datetime-local", Optional: true},
			v.zoneField("Days, weeks and months start at midnight in this time zone"),
			alertsField(""),
		},
	}
	v.restoreValues(form.Fields)
	return v.withTwoSteps(form, func() error {
		l, err := v.parseLimit()
		if err != nil {
			return err
		}
		if err := cmp.Or(v.checkLimitTerms(l), v.checkLimitID(l)); err != nil {
			return err
		}

		form.Summary = []labeledText{{"Limit", l.GetLimit()}, {"Allows", limitText(l)}, {"Time zone", l.GetTimeZone()}}
		if percents := l.GetAlertPercents(); len(percents) > 0 {
			form.Summary = append(form.Summary, labeledText{"Alerts at", percentsText(percents)})
		}
		return nil
	}), nil
}

// checkLimitID returns an error if the ID of l is invalid or belongs to a different limit.
func (v *visit) checkLimitID(l *cofferv1.Limit) error {
	res, err := v.limits.GetLimit(v.ctx, &cofferv1.GetLimitRequest{Limit: l.GetLimit()})
	if other := res.GetLimit(); other != nil && limitText(other) != limitText(l) {
		return formError("The limit " + l.GetLimit() + " already exists, and allows " + limitText(other) + ". Choose another ID.")
	}
	return ignoreNotFound(err)
}

// parseLimit builds a limit from the form.
func (v *visit) parseLimit() (*cofferv1.Limit, error) {
	currency := strings.ToUpper(v.arg("currency"))
	maximum, err := v.maxArg(currency)
	if err != nil {
		return nil, err
	}
	percents, err := v.percentsArg()
	if err != nil {
		return nil, err
	}

	by := splitList(strings.ToLower(v.arg("by")))
	slices.Sort(by)
	per := cofferv1.LimitPeriod(max(0, slices.Index(resetLabels, v.arg("per"))))

	l := &cofferv1.Limit{Limit: v.arg("id"), Currency: currency, By: by, Per: per, Max: new(maximum), AlertPercents: percents}
	return l, v.parsePeriod(l)
}

// parsePeriod adds the form's time zone, anchor and length of a period to l.
func (v *visit) parsePeriod(l *cofferv1.Limit) error {
	every, err := strconv.ParseUint(v.argOr("every", "1"), 10, 16)
	if err != nil || every == 0 {
		return formError(fmt.Sprintf("The length of a period is %q (allowed: a whole number from 1).", v.arg("every")))
	}
	anchor, err := v.timeArg("anchor")
	if err != nil {
		return err
	}

	resets := l.GetPer() != cofferv1.LimitPeriod_LIMIT_PERIOD_UNSPECIFIED
	switch {
	case !resets && (every > 1 || anchor != nil):
		return formError("A limit that never resets has no period. Choose when it resets.")
	case !resets:
		return nil
	case every > 1 && anchor == nil:
		return formError("A period of several hours, days, weeks or months needs the start of one period.")
	}

	zone, err := v.formZone()
	if err != nil {
		return err
	}

	l.TimeZone, l.AnchorTime, l.PerCount = zone.String(), anchor, uint32(every)
	return nil
}

// splitList returns the elements of a comma-separated list.
func splitList(s string) (out []string) {
	for part := range strings.SplitSeq(s, ",") {
		if part = strings.TrimSpace(part); part != "" {
			out = append(out, part)
		}
	}
	return out
}

// maxField returns the field for a maximum of l.
func (v *visit) maxField(l *cofferv1.Limit) field {
	f := field{Name: "max", Label: "Maximum number of uses", Value: v.arg("max"), Max: 30}
	if l.GetCurrency() != "" {
		f.Label = "Maximum in " + l.GetCurrency()
	}
	return f
}

// maxArg parses a limit's maximum: an amount, or a number of uses if currency is empty.
func (v *visit) maxArg(currency string) (int64, error) {
	if currency != "" {
		return parseAmount("The maximum", v.arg("max"), currency)
	}
	n, err := strconv.ParseInt(v.arg("max"), 10, 64)
	if err != nil || n < 0 || n > maxUses {
		return 0, formError(fmt.Sprintf("The maximum is %q (allowed: a whole number of uses).", v.arg("max")))
	}
	return n, nil
}

func (v *visit) createLimit() (string, error) {
	l, err := v.parseLimit()
	if err != nil {
		return "", err
	}
	_, err = v.limits.CreateLimit(v.ctx, &cofferv1.CreateLimitRequest{Limit: l})
	return v.successURL(err, "limit", "id", l.GetLimit())
}

// limitForm returns the base confirmation page for a limit action.
func (v *visit) limitForm(verb string) (*confirmation, *cofferv1.Limit, error) {
	id := v.arg("id")
	res, err := v.limits.GetLimit(v.ctx, &cofferv1.GetLimitRequest{Limit: id})
	if err != nil {
		return nil, nil, err
	}
	return &confirmation{
		Title: verb + " limit " + id, Area: "Limits", Button: verb, Back: v.To("limit", "id", id), Text: "Limit " + id + " allows " + limitText(res.GetLimit()) + ".",
	}, res.GetLimit(), nil
}

// updateLimit applies the update m to the limit that the form names. It returns the URL to redirect to, which is built
// from page and id.
func (v *visit) updateLimit(m *cofferv1.UpdateLimitRequest, page, id string) (string, error) {
	m.Limit, m.ExpectedVersion = v.arg("id"), new(v.subject.limit.GetVersion())
	res, err := v.limits.UpdateLimit(v.ctx, m)
	return v.successURL(err, page, "id", id, "unconfirmed", unconfirmed(res.GetRegions()))
}

func (v *visit) confirmChangeLimit() (*confirmation, error) {
	form, l, err := v.limitForm("Change")
	if err != nil {
		return nil, err
	}
	form.Text += " The new maximum applies to new orders at once."
	maximum := v.maxField(l)
	maximum.Value = fmt.Sprint(l.GetMax())
	if l.GetCurrency() != "" {
		maximum.Value = inputAmount(l.GetMax(), l.GetCurrency())
	}

	form.Fields = []field{maximum}
	v.restoreValues(form.Fields)
	return v.withTwoSteps(form, func() error {
		n, err := v.maxArg(l.GetCurrency())
		if err == nil {
			form.Changes = []change{{"Maximum", limitAmount(l.GetMax(), l.GetCurrency()), limitAmount(n, l.GetCurrency())}}
		}
		return err
	}), nil
}

func (v *visit) changeLimit() (string, error) {
	_, l, err := v.limitForm("")
	if err != nil {
		return "", err
	}
	n, err := v.maxArg(l.GetCurrency())
	if err != nil {
		return "", err
	}
	return v.updateLimit(&cofferv1.UpdateLimitRequest{Max: &n}, "limit", l.GetLimit())
}

func (v *visit) confirmPauseLimit() (*confirmation, error) {
	form, _, err := v.limitForm("Pause")
	if err == nil {
		form.Danger = true
		form.Text += " While it is paused, it refuses no orders and does not count them. To stop orders, freeze the campaign instead."
	}
	return form, err
}

func (v *visit) pauseLimit() (string, error) {
	return v.updateLimit(&cofferv1.UpdateLimitRequest{Paused: new(true)}, "limit", v.arg("id"))
}

func (v *visit) confirmResumeLimit() (*confirmation, error) {
	form, _, err := v.limitForm("Resume")
	if err == nil {
		form.Text += " Orders placed during the pause are not counted."
	}
	return form, err
}

func (v *visit) resumeLimit() (string, error) {
	return v.updateLimit(&cofferv1.UpdateLimitRequest{Paused: new(false)}, "limit", v.arg("id"))
}

// confirmExtraUse previews an exception that gives a customer one more use. The form carries the new maximum rather
// than an increment, so submitting it twice still adds only one use.
func (v *visit) confirmExtraUse() (*confirmation, error) {
	customer := v.arg("customer")
	a, err := v.allowanceOf(v.arg("id"), customer)
	if err != nil {
		return nil, err
	}
	form, u := &confirmation{Text: "Limit " + a.GetLimit() + " allows " + a.Text + "."}, a.Usage
	if a.Code != "" {
		form.Text = "Code " + a.Code + " allows " + a.Text + "."
	}
	used := u.GetMax() - u.GetLeft()
	// If the form is shown again after a submission, keep the submitted maximum: it may already have taken effect.
	raised, err := v.maxArg("")
	if err != nil || v.r.Method != http.MethodPost {
		raised = max(used, u.GetMax()) + 1
	}

	form.Title, form.Button = "Allow "+customer+" one more use", "Allow one more use"
	form.Area, form.Back = "Customers", v.To("customer", "id", customer)
	form.Text += " Only this customer's maximum changes."
	if u.GetRenewTime() != nil {
		form.Text += " It stays higher in later periods."
	}
	form.Text += " A refused order stays refused, so ask the customer to check out again."
	form.Changes = []change{{"Maximum", limitAmount(u.GetMax(), ""), limitAmount(raised, "")}, {"Left", limitAmount(max(0, u.GetLeft()), ""), limitAmount(max(0, raised-used), "")}}
	form.Fields = []field{{Name: "max", Value: strconv.FormatInt(raised, 10), Hidden: true}}
	return form, nil
}

// allowanceOf returns a customer's allowance of the limit or code with the given ID, which must count uses per customer.
func (v *visit) allowanceOf(id, customer string) (a allowance, err error) {
	if coupon.IsID(id) {
		a, err = v.codeAllowance(id, customer)
		if err == nil && a.Usage == nil {
			err = formError("The code does not count uses per customer.")
		}
		return a, err
	}
	res, err := v.limits.GetLimit(v.ctx, &cofferv1.GetLimitRequest{Limit: id})
	if err != nil {
		return a, err
	}
	if l := res.GetLimit(); l.GetCurrency() != "" || !isPerCustomer(l) {
		return a, formError("Limit " + id + " does not count uses per customer.")
	}

	if a, err = v.limitAllowance(res.GetLimit(), customer); err != nil {
		return a, err
	}
	return a, v.checkMaximumLasts(a, customer)
}

// checkMaximumLasts returns an error if the customer has an exception that ends, with which one more use would end too.
// A limit need not list that exception, so it compares the maximum with that of a much later time.
func (v *visit) checkMaximumLasts(a allowance, customer string) error {
	later, err := v.limits.GetLimitUsage(v.ctx, &cofferv1.GetLimitUsageRequest{
		Limit: a.GetLimit(), Attributes: map[string]string{customerAttribute: customer}, Time: timestamppb.New(v.now.AddDate(100, 0, 0)),
	})
	if err != nil {
		return err
	}

	if later.GetUsage().GetMax() != a.Usage.GetMax() {
		return formError("This customer has an exception that ends. Set its new maximum and its end on the page of limit " + a.GetLimit() + ".")
	}
	return nil
}

func (v *visit) extraUse() (string, error) {
	n, err := v.maxArg("")
	if err != nil {
		return "", err
	}
	exception := &cofferv1.LimitException{Attributes: map[string]string{customerAttribute: v.arg("customer")}, Max: new(n)}
	if coupon.IsID(v.arg("id")) {
		return v.updateCode(&cofferv1.UpdateCodeRequest{Exceptions: []*cofferv1.LimitException{exception}}, "customer", v.arg("customer"))
	}
	return v.updateLimit(&cofferv1.UpdateLimitRequest{Exceptions: []*cofferv1.LimitException{exception}}, "customer", v.arg("customer"))
}

func (v *visit) confirmAttachLimit() (*confirmation, error) {
	form, b, err := v.budgetForm("Attach")
	if err != nil {
		return nil, err
	}
	res, err := v.limits.ListLimits(v.ctx, &cofferv1.ListLimitsRequest{})
	if err != nil {
		return nil, err
	}
	choice := field{Name: "limit", Label: "Limit", Hint: "The ID of an existing limit", Value: v.arg("limit"), Max: maxIDBytes}
	for _, l := range res.GetLimits() {
		if !slices.Contains(b.GetLimits(), l.GetLimit()) {
			choice.Suggestions = append(choice.Suggestions, l.GetLimit())
		}
	}
	form.Title, form.Text = "Attach a limit to "+b.GetBudget(), "The limit counts new orders only."
	form.Fields = append([]field{choice}, form.Fields...)
	return v.withLimitsPreview(form, b, true), nil
}

func (v *visit) confirmDetachLimit() (*confirmation, error) {
	form, b, err := v.budgetForm("Detach")
	if err != nil {
		return nil, err
	}
	form.Title, form.Danger = "Detach limit "+v.arg("limit")+" from "+b.GetBudget(), true
	form.Text = "The limit will no longer refuse or count this campaign's orders."
	return v.withLimitsPreview(form, b, false), nil
}

// withLimitsPreview adds to form a preview of attaching the form's limit to b or, if attach is false, of detaching it.
func (v *visit) withLimitsPreview(form *confirmation, b *cofferv1.Budget, attach bool) *confirmation {
	return v.withPreview(form, nil, func() (*cofferv1.PreviewRequest, error) {
		if attach && slices.Contains(b.GetLimits(), v.arg("limit")) {
			return nil, formError("The limit " + v.arg("limit") + " is already attached.")
		}
		m, err := v.limitsRequest(b, attach)
		return &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Update{Update: m}}, err
	})
}

// limitsRequest builds the request that attaches or detaches the form's limit. The API rejects it if the budget is no
// longer b.
func (v *visit) limitsRequest(b *cofferv1.Budget, attach bool) (*cofferv1.UpdateBudgetRequest, error) {
	names := slices.DeleteFunc(slices.Clone(b.GetLimits()), func(name string) bool { return name == v.arg("limit") })
	if attach {
		names = append(names, v.arg("limit"))
	}
	slices.Sort(names)

	key, err := v.attributedReason()
	return &cofferv1.UpdateBudgetRequest{
		Budget: v.arg("id"), Version: b.GetVersion(), Limits: &cofferv1.BudgetLimits{Names: names}, IdempotencyKey: key,
	}, err
}

func (v *visit) attachLimit() (string, error) { return v.setLimitAttached(true) }

func (v *visit) detachLimit() (string, error) { return v.setLimitAttached(false) }

func (v *visit) setLimitAttached(attach bool) (string, error) {
	if v.subject.repeated {
		return v.successURL(nil, "budget", "id", v.arg("id"))
	}

	m, err := v.limitsRequest(v.subject.budget, attach)
	if err != nil {
		return "", err
	}
	_, err = v.budgets.UpdateBudget(v.ctx, m)
	return v.successURL(err, "budget", "id", v.arg("id"))
}
