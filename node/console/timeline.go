package console

import (
	"html/template"
	"regexp"
	"slices"
	"strconv"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// timelineRow is an event in an order's history, formatted for display.
type timelineRow struct {
	*cofferv1.TimelineEvent
	Text   string
	Marker string        // CSS class: "held", "back" (a refund), "refused", "quiet" (a minor event), or empty
	Effect template.HTML // the amount that the event moved, or the reason why it moved nothing
	// Actor and Why are set for an event of the order as a whole.
	Actor, Why string
}

// These match the commands in the description of an approval whose IDs and names mean nothing to the reader.
var (
	consoleRefund = regexp.MustCompile(`refund (console|repair)-\w+`)
	repairCommit  = regexp.MustCompile(`commit_order( \(.*?\))? of [\d.]+( \w+)?`)
)

// paymentRevision matches the revision in the description of a registered payment.
var paymentRevision = regexp.MustCompile(`, for revision \d+`)

// plainRows returns the events that a receipt does not fold away.
func plainRows(rows []timelineRow) (plain []timelineRow) {
	for _, r := range rows {
		if r.GetAbout() == "approval" {
			r.Text = strings.Replace(r.Text, " (request "+r.GetAboutId()+")", "", 1)
			r.Text = consoleRefund.ReplaceAllString(r.Text, "a refund")
			r.Text = repairCommit.ReplaceAllString(r.Text, "a repair that records a payment")
		}

		r.Text = paymentRevision.ReplaceAllString(r.Text, "")

		if r.Marker == "refused" || slices.Contains([]string{"approval", "case", "payment"}, r.GetAbout()) {
			plain = append(plain, r)
		}
	}
	return plain
}

// withHistory merges the events of the order as a whole into rows.
func withHistory(rows []timelineRow, history []*cofferv1.OrderHistoryEvent) []timelineRow {
	for _, e := range history {
		row := timelineRow{TimelineEvent: &cofferv1.TimelineEvent{Time: e.GetTime()}, Text: e.GetText(), Actor: e.GetActor(), Why: e.GetReason()}
		if e.GetRefundId() != "" {
			row.Marker = "back"
		}

		// An event without a time stays at the end, and so after the payment.
		i := slices.IndexFunc(rows, func(r timelineRow) bool { return r.GetTime().AsTime().After(e.GetTime().AsTime()) })
		if i < 0 || e.GetTime() == nil {
			i = len(rows)
		}
		rows = slices.Insert(rows, i, row)
	}
	return rows
}

// timelineRows formats an order's events. Each amount has the currency of its own reservation.
func timelineRows(events []*cofferv1.TimelineEvent, reservations []*cofferv1.Reservation) (rows []timelineRow) {
	for _, e := range events {
		if repeatsRefusal(e, events) {
			continue
		}
		currency := ""
		for _, r := range reservations {
			if r.GetBenefitKey() == e.GetBenefitKey() && r.GetAttempt() == e.GetAttempt() {
				currency = r.GetCurrency()
			}
		}
		marker, effect := effectOf(e, currency)
		text := withoutErrorCode(e.GetText())
		if e.GetAbout() == "case" {
			text = caseEventText(text, e.GetAboutId())
		}
		rows = append(rows, timelineRow{TimelineEvent: e, Text: text, Marker: marker, Effect: effect})
	}
	return rows
}

// caseEventText omits the case's ID, since its row links to the case. An opening names the kind of case, because the
// evidence is rewritten whenever the problem changes.
func caseEventText(text, id string) string {
	if strings.HasPrefix(text, "case "+id+" was opened") {
		kind, _, _ := strings.Cut(id, "/")
		return "a case was opened: " + caseLabel(kind)
	}
	return strings.Replace(text, "case "+id, "a case", 1)
}

// isRefusedRevision reports whether e describes the refusal of a cart's latest revision.
func isRefusedRevision(e *cofferv1.TimelineEvent) bool {
	return e.GetRefused() && e.GetCount() == 0 && e.GetOperation() == cofferv1.Operation_OPERATION_HOLD_ORDER
}

// repeatsRefusal reports whether e is a redundant refusal: another of the events describes the same refused cart in
// more detail.
func repeatsRefusal(e *cofferv1.TimelineEvent, events []*cofferv1.TimelineEvent) bool {
	return e.GetCount() == 1 && e.GetReason() != "" && e.GetBenefitKey() == "" && slices.ContainsFunc(events, func(other *cofferv1.TimelineEvent) bool {
		return isRefusedRevision(other) && other.GetTime().AsTime().Equal(e.GetTime().AsTime())
	})
}

var (
	// errorCode matches the error code in the description of a refusal.
	errorCode = regexp.MustCompile(`(: | \()([A-Z]+(?:_[A-Z]+)+)[,:] `)
	// selfExplanatory lists the error codes that add nothing to the description that follows them.
	selfExplanatory = []string{"LIMIT_REACHED", "CODE_REFUSED", "INVALID_ARGUMENT", "REFUND_EXCEEDS_COMMITTED", approvalRequired}
)

// withoutErrorCode replaces the error code in the description of a refusal with the code's label. A code that is listed
// in selfExplanatory is removed instead.
func withoutErrorCode(text string) string {
	m := errorCode.FindStringSubmatch(text)
	if m == nil || !strings.Contains(text, "refused") && !strings.Contains(text, "rejected") {
		return text
	}
	label := ""
	if code := m[2]; !slices.Contains(selfExplanatory, code) {
		label = strings.ToLower(refusalLabel(code)) + "; "
	}
	return strings.Replace(text, m[0], m[1]+label, 1)
}

// belowMinimum is the cause for which a code is refused to a cart that is too small, which is nobody's fault.
const belowMinimum = "BELOW_MINIMUM"

// effectOf returns the marker of an event and the amount that it moved.
func effectOf(e *cofferv1.TimelineEvent, currency string) (marker string, effect template.HTML) {
	d := e.GetEntry().GetDelta()
	switch {
	case e.GetReason() == approvalRequired:
		return "quiet", `<span class="dim">needs approval</span>`
	case e.GetCause() == belowMinimum:
		return "quiet", `<span class="dim">refused` + repeatCount(e.GetCount()) + "</span>"
	case e.GetRefused():
		return "refused", `<b class="bad">refused` + repeatCount(e.GetCount()) + "</b>"
	case e.GetReason() != "":
		return "refused", `<b class="bad">outcome unknown` + repeatCount(e.GetCount()) + "</b>"
	case e.GetCount() > 0:
		return "quiet", `<span class="dim">sent again` + repeatCount(e.GetCount()) + "</span>"
	case d.GetReversedMinor() != 0:
		return "back", `<span class="plus">` + signedAmount(d.GetReversedMinor(), currency) + "</span>"
	case d.GetCommittedMinor() != 0:
		return "", "<b>" + amountOrDash(d.GetCommittedMinor(), currency) + "</b>"
	case d.GetReservedMinor() > 0 && e.GetEntry().GetType() == cofferv1.EntryType_ENTRY_TYPE_ADJUST:
		return "held", `<span class="dim">` + signedAmount(d.GetReservedMinor(), currency) + " held</span>"
	case d.GetReservedMinor() > 0:
		return "held", `<span class="dim">` + amountOrDash(d.GetReservedMinor(), currency) + " held</span>"
	case d.GetReservedMinor() < 0:
		return "quiet", `<span class="dim">` + amountOrDash(-d.GetReservedMinor(), currency) + " released</span>"
	}
	return "quiet", ""
}

// repeatCount formats n as " ×n", or returns "" if n is below 2.
func repeatCount(n uint64) template.HTML {
	if n < 2 {
		return ""
	}
	return template.HTML(" ×" + strconv.FormatUint(n, 10)) // a number
}
