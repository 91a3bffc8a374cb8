package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func alertsField(value string) field {
	return field{
		Name: "alerts", Label: "Alerts at", Hint: "Percentages that send an event, such as 80, 100. Empty: none", Value: value, Optional: true, Max: 60,
	}
}

// percentsArg parses the value of alertsField.
func (v *visit) percentsArg() (percents []uint32, err error) {
	for _, text := range splitList(v.arg("alerts")) {
		n, err := strconv.ParseUint(withoutPercentSign(text), 10, 8)
		if err != nil || n < 1 || n > 100 {
			return nil, formError(fmt.Sprintf("An alert is at %q (allowed: a whole percentage from 1 to 100).", text))
		}
		percents = append(percents, uint32(n))
	}

	slices.Sort(percents)
	if percents = slices.Compact(percents); len(percents) > ledger.MaxLimitAlerts {
		return nil, formError(fmt.Sprintf("There are %d alerts (allowed: up to %d).", len(percents), ledger.MaxLimitAlerts))
	}
	return percents, nil
}

func percentsText(percents []uint32) string {
	texts := make([]string, len(percents))
	for i, percent := range percents {
		texts[i] = fmt.Sprint(percent, "%")
	}
	return strings.Join(texts, ", ")
}

func (v *visit) confirmLimitAlerts() (*confirmation, error) {
	form, l, err := v.limitForm("Change")
	if err != nil {
		return nil, err
	}

	form.Title = "Change the alerts of limit " + l.GetLimit()
	form.Text += " Each alert sends one event per subject and period, to the sinks that ask for coffer.limit.*."
	form.Fields = []field{alertsField(percentsText(l.GetAlertPercents()))}
	v.restoreValues(form.Fields)

	return v.withTwoSteps(form, func() error {
		percents, err := v.percentsArg()
		if err != nil {
			return err
		}

		before, after := percentsText(l.GetAlertPercents()), percentsText(percents)
		form.Changes = []change{{"Alerts at", cmp.Or(before, "none"), cmp.Or(after, "none")}}
		return nil
	}), nil
}

func (v *visit) changeLimitAlerts() (string, error) {
	percents, err := v.percentsArg()
	if err != nil {
		return "", err
	}
	return v.updateLimit(&cofferv1.UpdateLimitRequest{Alerts: &cofferv1.LimitAlerts{Percents: percents}}, "limit", v.arg("id"))
}
