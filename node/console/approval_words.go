package console

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// This file puts an approval request into the words of the form that has made it.

// requestValue returns a field of a request, or "".
func requestValue(r *cofferv1.Approval, field string) string {
	for _, value := range r.GetValues() {
		if value.GetField() == field {
			return value.GetValue()
		}
	}
	return ""
}

// requestHas reports whether a field of a request is set.
func requestHas(r *cofferv1.Approval, field string) bool { return !isUnset(requestValue(r, field)) }

func isUnset(value string) bool { return value == "" || value == "0" || value == "false" }

// waiverOf returns what a request does if it writes money off or accepts a shortfall, and otherwise "".
func waiverOf(r *cofferv1.Approval) string { return requestValue(r, "waiver") }

// approvalSummary describes what a request is for.
func approvalSummary(r *cofferv1.Approval) string {
	operation := operationVerb(r.GetOperation())
	code, isAboutCode := convert.CodeOfApproval(r)

	switch {
	case r.GetPolicy() != nil:
		return "Change the approval policy"
	case isAboutCode:
		return "Change the code " + code
	case r.GetOperation() == cofferv1.ApprovalOperation_APPROVAL_OPERATION_UPDATE && changesDiscount(r):
		return "Change the discount of " + r.GetBudget()
	case r.GetOperation() == cofferv1.ApprovalOperation_APPROVAL_OPERATION_SETTLE_PAYMENT, r.GetOrderId() == "":
		return operation + " " + cmp.Or(r.GetBudget(), r.GetId())
	case r.GetOperation() == cofferv1.ApprovalOperation_APPROVAL_OPERATION_JOB_REFUND,
		r.GetOperation() == cofferv1.ApprovalOperation_APPROVAL_OPERATION_JOB_RECLAIM:
		return operation + " " + r.GetOrderId()
	case r.GetBenefitKey() != "":
		return operation + " " + r.GetBenefitKey() + " of order " + r.GetOrderId()
	}
	return cmp.Or(orderRequestVerb(r), operation) + " order " + r.GetOrderId()
}

// orderRequestVerb tells apart the requests on a whole order, most of which share the operation of a refund.
func orderRequestVerb(r *cofferv1.Approval) string {
	switch {
	case waiverOf(r) != "":
		return capitalize(waiverOf(r)) + " of"
	case r.GetOperation() == cofferv1.ApprovalOperation_APPROVAL_OPERATION_RECLAIM:
		return "Record a payment for"
	case r.GetOperation() == cofferv1.ApprovalOperation_APPROVAL_OPERATION_UNDO_REFUND:
		return operationVerb(r.GetOperation())
	case requestHas(r, "never_received"):
		return "Undo the collection " + requestValue(r, "payment_id") + " of"
	case requestHas(r, "reversal"):
		return "Reverse payment " + requestValue(r, "payment_id") + " of"
	case requestHas(r, "goodwill_minor"):
		return "Give goodwill on"
	case requestHas(r, "lines"):
		return "Return goods of"
	case requestHas(r, "everything"):
		return "Return everything of"
	default:
		return ""
	}
}

// requestReference returns the ID that the requester has given the command, or "" if Coffer has made it up.
func requestReference(r *cofferv1.Approval) string {
	if waiverOf(r) != "" || strings.HasPrefix(r.GetId(), "console-") {
		return ""
	}
	return displayReason(r.GetId())
}

// requestOffers lists what a campaign or a code gives now, and what it gives once the request is approved.
func requestOffers(r *cofferv1.Approval) []labeledText {
	offers := []labeledText{{"Offer now", r.GetOffer()}, {"Requested offer", r.GetNewOffer()}}
	return slices.DeleteFunc(offers, func(o labeledText) bool { return o.Text == "" })
}

// shownElsewhere lists the fields that a request's summary, amount or offer says already.
var shownElsewhere = []string{
	"amount_minor", "currency", storedDiscount, storedAutomatic, "waiver", "everything", "reversal", "never_received",
}

// termLabels has the fields whose names do not explain them.
var termLabels = map[string]string{
	"keep_wallets":  "Gift cards and store credit stay spent",
	"lines":         "Units",
	"payment_id":    "Payment",
	"free":          "Free credit",
	"expires_in_ms": "Expires after",
	"notice_ms":     "Notice before the expiry",
}

// requestTerms lists what else a request states. Its amounts are in the given currency.
func requestTerms(r *cofferv1.Approval, currency string) (terms []labeledText) {
	if requestHas(r, "never_received") {
		return []labeledText{{"Effect", "The money counts as never received. Nothing is paid to the customer."}}
	}

	// A change to 0 or to false is a change. Other commands list every field, whether or not the requester has set it.
	isUpdate := slices.Contains([]cofferv1.ApprovalOperation{
		cofferv1.ApprovalOperation_APPROVAL_OPERATION_UPDATE,
		cofferv1.ApprovalOperation_APPROVAL_OPERATION_LIMIT,
		cofferv1.ApprovalOperation_APPROVAL_OPERATION_CHANNEL,
	}, r.GetOperation())

	for _, f := range r.GetValues() {
		name := f.GetField()
		isDefault := isUnset(f.GetValue()) && !isUpdate && name != "payment_amount_minor"
		if isDefault || slices.Contains(shownElsewhere, name) {
			continue
		}

		label, text := termOf(name, displayReason(f.GetValue()), currency)
		label = strings.ReplaceAll(strings.TrimPrefix(label, "policy."), "_", " ")
		terms = append(terms, labeledText{cmp.Or(termLabels[name], capitalize(label)), text})
	}
	return terms
}

// termOf gives the value of a field its unit, and returns the field's name without that.
func termOf(name, value, currency string) (label, text string) {
	label, isDuration := strings.CutSuffix(name, "_ms")
	ms, err := strconv.ParseInt(value, 10, 64)

	switch {
	case isDuration && err == nil:
		return label, compactDuration(time.Duration(ms) * time.Millisecond)
	case value == "true":
		return name, "yes"
	case value == "false":
		return name, "no"
	default:
		return money.Field(name, value, currency)
	}
}
