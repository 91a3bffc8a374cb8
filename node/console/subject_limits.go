package console

import (
	"cmp"
	"fmt"
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/launch"
)

// This file holds the subjects of the forms on limits and codes.

// limitSubject returns the request's limit, with its maximum as the first fact.
func (v *visit) limitSubject() (subject, *cofferv1.Limit, error) {
	_, l, err := v.limitForm("")
	return subject{noun: "limit", facts: []fact{{"Its maximum", limitAmount(l.GetMax(), l.GetCurrency())}}, limit: l}, l, err
}

func (v *visit) maximumSubject() (subject, error) {
	s, l, err := v.limitSubject()
	maximum, invalid := v.maxArg(l.GetCurrency())
	return s.withSetting(invalid == nil && maximum == l.GetMax()), err
}

func (v *visit) limitPauseSubject() (subject, error) {
	s, l, err := v.limitSubject()
	s.facts = append(s.facts, fact{"It", pauseLabels[l.GetPaused()]})
	return s.withSetting(l.GetPaused() == (v.Path() == "pause-limit")), err
}

func (v *visit) limitAlertsSubject() (subject, error) {
	s, l, err := v.limitSubject()
	s.facts = append(s.facts, fact{"The list of its alerts", cmp.Or(percentsText(l.GetAlertPercents()), "empty")})

	percents, invalid := v.percentsArg()
	return s.withSetting(invalid == nil && slices.Equal(percents, l.GetAlertPercents())), err
}

// exceptionsSubject covers all exceptions by the limit's version, because the form opens before it names one.
func (v *visit) exceptionsSubject() (subject, error) {
	s, l, err := v.limitSubject()
	s.facts = append(s.facts, opaque(l.GetVersion()))

	attributes, invalid := v.subjectArg(l)
	if err != nil || invalid != nil || !v.submitting {
		return s, err
	}

	wanted, invalid := v.maxArg(l.GetCurrency())
	if v.Path() == "remove-exception" {
		wanted, invalid = v.maxWithoutException(l, attributes)
	}

	res, err := v.limits.GetLimitUsage(v.ctx, &cofferv1.GetLimitUsageRequest{Limit: l.GetLimit(), Attributes: attributes})
	s.repeated = invalid == nil && res.GetUsage().GetMax() == wanted
	return s, err
}

func (v *visit) allowanceSubject() (subject, error) {
	a, err := v.allowanceOf(v.arg("id"), v.arg("customer"))
	current := a.Usage.GetMax()
	s := subject{noun: "customer's allowance", facts: []fact{{"Its maximum", limitAmount(current, "")}}, limit: a.Limit}
	return s.withSetting(v.arg("max") == fmt.Sprint(current)), err
}

// codeSubject returns the request's code. Its uses so far are no fact, because each order changes them.
func (v *visit) codeSubject() (subject, *cofferv1.Coupon, error) {
	_, c, err := v.codeForm("")

	state := pauseLabels[c.GetPaused()]
	if isRevoked(c) {
		state = enumLabel(c.GetAvailability())
	}
	return subject{noun: "code", facts: []fact{{"It", state}}, code: c}, c, err
}

func isRevoked(c *cofferv1.Coupon) bool { return c.GetState() == cofferv1.CodeState_CODE_STATE_REVOKED }

func (v *visit) codePauseSubject() (subject, error) {
	s, c, err := v.codeSubject()
	return s.withSetting(!isRevoked(c) && c.GetPaused() == (v.Path() == "pause-code")), err
}

func (v *visit) revocationSubject() (subject, error) {
	s, c, err := v.codeSubject()

	// A replacement also revokes a card's code, but its balance can still be spent.
	s.repeated = isRevoked(c) && c.GetAvailability() != cofferv1.Availability_AVAILABILITY_REPLACED
	return s, err
}

func (v *visit) codeTermsSubject() (subject, error) {
	s, c, err := v.codeSubject()
	if err != nil {
		return s, err
	}
	if s.budget, err = v.getCampaign(c.GetBudget()); err != nil {
		return s, err
	}

	shown := valuesOf(v.termFields(c, s.budget))
	payload := launch.OwnPayload(c.GetTerms())
	s.facts = append(s.facts,
		fact{"The number of its uses", cmp.Or(shown["uses"], "unlimited")},
		fact{"The number of its uses per customer", cmp.Or(shown["each"], "unlimited")},
		fact{"Its discount", cmp.Or(codeDiscountText(payload, s.budget), "none")},
		opaque(payload, millis(c.GetExpireTime())))

	_, changes, invalid := v.codeChange(c, s.budget)
	return s.withSetting(invalid == nil && len(changes) == 0), nil
}

func (v *visit) batchSubject() (subject, error) {
	res, err := v.coupons.GetCodeBatch(v.ctx, &cofferv1.GetCodeBatchRequest{BatchId: v.arg("id")})
	b := res.GetBatch()
	s := subject{noun: "batch", facts: []fact{{"It", pauseLabels[b.GetPaused()]}, opaque(b.GetTerms().GetNoClaims())}, batch: b}

	m := v.batchChange(b)
	return s.withSetting(m.Paused == nil && m.NoClaims == nil), err
}
