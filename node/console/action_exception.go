package console

import (
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// subjectFields returns a field for each attribute of a limit, with the given values.
func subjectFields(l *cofferv1.Limit, values map[string]string) (fields []field) {
	for _, name := range l.GetBy() {
		fields = append(fields, field{Name: "by." + name, Label: capitalize(name), Value: values[name], Max: maxIDBytes})
	}
	return fields
}

// subjectArg returns the subject that the form names.
func (v *visit) subjectArg(l *cofferv1.Limit) (map[string]string, error) {
	if len(l.GetBy()) == 0 {
		return nil, formError("Limit " + l.GetLimit() + " counts all orders together, so it has no exceptions.")
	}

	subject := map[string]string{}
	for _, name := range l.GetBy() {
		subject[name] = v.arg("by." + name)
		if subject[name] == "" {
			return nil, formError("Enter a value for " + name + ".")
		}
	}
	return subject, nil
}

// exceptionArg returns the exception that the form sets.
func (v *visit) exceptionArg(l *cofferv1.Limit) (*cofferv1.LimitException, error) {
	subject, err := v.subjectArg(l)
	if err != nil {
		return nil, err
	}
	maximum, err := v.maxArg(l.GetCurrency())
	if err != nil {
		return nil, err
	}
	end, err := v.timeArg("until")
	if err != nil {
		return nil, err
	}

	if end != nil && !end.AsTime().After(v.now) {
		return nil, formError("The end is in the past. Enter a later one, or leave it empty.")
	}

	e := &cofferv1.LimitException{Attributes: subject, Max: new(maximum), EndTime: end}
	if invalid := ledger.CheckAnyValues(convert.ExceptionsOf([]*cofferv1.LimitException{e})); invalid != nil {
		return nil, v.storeError(invalid)
	}
	return e, nil
}

// describeException adds to form how a subject's maximum changes to the given one.
func (v *visit) describeException(form *confirmation, l *cofferv1.Limit, subject map[string]string, maximum int64) error {
	res, err := v.limits.GetLimitUsage(v.ctx, &cofferv1.GetLimitUsageRequest{Limit: l.GetLimit(), Attributes: subject})
	if err != nil {
		return err
	}

	u, currency := res.GetUsage(), l.GetCurrency()
	used := u.GetMax() - u.GetLeft()
	form.Summary = []labeledText{{"For", subjectText(l, subject)}}
	form.Changes = []change{{"Maximum", limitAmount(u.GetMax(), currency), limitAmount(maximum, currency)}}

	// Each subject of an exception with * has its own usage.
	if !hasAnyValue(subject) {
		left := change{"Left", limitAmount(max(0, u.GetLeft()), currency), limitAmount(max(0, maximum-used), currency)}
		form.Changes = append(form.Changes, left)
	}
	return nil
}

func hasAnyValue(subject map[string]string) bool {
	return slices.Contains(slices.Collect(maps.Values(subject)), ledger.AnyValue)
}

// maxWithoutException returns the maximum that a subject has once its own exception is removed.
func (v *visit) maxWithoutException(l *cofferv1.Limit, subject map[string]string) (int64, error) {
	if len(subject) < 2 || hasAnyValue(subject) {
		return l.GetMax(), nil
	}

	var others []int64
	for name := range subject {
		wider := maps.Clone(subject)
		wider[name] = ledger.AnyValue

		res, err := v.limits.GetLimitUsage(v.ctx, &cofferv1.GetLimitUsageRequest{Limit: l.GetLimit(), Attributes: wider})
		if err != nil {
			return 0, err
		}
		if maximum := res.GetUsage().GetMax(); maximum != l.GetMax() {
			others = append(others, maximum)
		}
	}

	if others == nil {
		return l.GetMax(), nil
	}
	return slices.Min(others), nil
}

func (v *visit) confirmSetException() (*confirmation, error) {
	form, l, err := v.limitForm("Set")
	if err != nil {
		return nil, err
	}

	form.Title, form.Button = "Set an exception to limit "+l.GetLimit(), "Set exception"
	form.Text += " An exception replaces that maximum in every period, until it ends."
	if len(l.GetBy()) > 1 {
		form.Text += " Enter * as one of the values to give that maximum to everyone who has the other values."
	}
	form.Fields = append(subjectFields(l, nil), v.maxField(l),
		field{Name: "until", Label: "Ends", Hint: "Time in " + v.Zone() + ". Empty: never", Kind: "datetime-local", Optional: true},
		field{Name: "zone", Value: v.Zone(), Hidden: true},
	)
	v.restoreValues(form.Fields)

	return v.withTwoSteps(form, func() error {
		e, err := v.exceptionArg(l)
		if err != nil {
			return err
		}
		if err := v.describeException(form, l, e.GetAttributes(), e.GetMax()); err != nil {
			return err
		}

		ends := "never"
		if e.GetEndTime() != nil {
			ends = e.GetEndTime().AsTime().In(v.zone).Format(time.DateOnly + " 15:04 MST")
		}
		form.Summary = append(form.Summary, labeledText{"Ends", ends})
		return nil
	}), nil
}

func (v *visit) setException() (string, error) {
	_, l, err := v.limitForm("")
	if err != nil {
		return "", err
	}

	e, err := v.exceptionArg(l)
	if err != nil {
		return "", err
	}
	if e.GetEndTime() == nil {
		e.EndTime = timestamppb.New(time.Unix(0, 0)) // the form says "never", so an earlier end must not stay
	}
	return v.updateLimit(&cofferv1.UpdateLimitRequest{Exceptions: []*cofferv1.LimitException{e}}, "limit", l.GetLimit())
}

func (v *visit) confirmRemoveException() (*confirmation, error) {
	form, l, err := v.limitForm("Remove")
	if err != nil {
		return nil, err
	}

	form.Title, form.Button = "Remove an exception from limit "+l.GetLimit(), "Remove exception"
	form.Text += " That maximum applies again at once."
	if len(l.GetBy()) > 1 {
		form.Text += " An exception with * that matches comes before it."
	}
	form.Fields = subjectFields(l, nil)
	v.restoreValues(form.Fields)

	return v.withTwoSteps(form, func() error {
		subject, err := v.subjectArg(l)
		if err != nil {
			return err
		}
		maximum, err := v.maxWithoutException(l, subject)
		if err != nil {
			return err
		}
		return v.describeException(form, l, subject, maximum)
	}), nil
}

func (v *visit) removeException() (string, error) {
	_, l, err := v.limitForm("")
	if err != nil {
		return "", err
	}

	subject, err := v.subjectArg(l)
	if err != nil {
		return "", err
	}
	removal := &cofferv1.LimitException{Attributes: subject, Max: new(int64(-1))}
	return v.updateLimit(&cofferv1.UpdateLimitRequest{Exceptions: []*cofferv1.LimitException{removal}}, "limit", l.GetLimit())
}
