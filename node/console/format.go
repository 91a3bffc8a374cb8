package console

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"html/template"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// templateFuncs holds the formatting functions for templates.
var templateFuncs = template.FuncMap{
	"amount":        money.Major,
	"total":         func(figure any, to string) linkedTotal { return linkedTotal{figure, to} },
	"money":         money.Text,
	"case":          caseLabel,
	"subject":       caseSubject,
	"uses":          codeUses,
	"offer":         discount.Describe,
	"offerTerms":    discount.DescribeTerms,
	"allows":        limitText,
	"count":         count,
	"number":        func(n int64) string { return money.Major(n, "") },
	"state":         stateBadge,
	"label":         enumLabel,
	"words":         lowerWords,
	"payload":       formatPayload,
	"nonzero":       amountOrDash,
	"delta":         signedAmount,
	"trimCurrency":  func(text, currency string) string { return strings.TrimSuffix(text, " "+currency) },
	"capitalize":    capitalize,
	"unquote":       unquoteReason,
	"reclaimAction": reclaimAction,
	"isFreeUse":     isFreeUse,
	"netSpent":      netSpent,
	"cause":         displayCause,
	"evidence":      caseEvidence,
	"reason":        displayReason,
}

// relativeTime formats t relative to now, such as "5 min ago" or "in 2 h".
func relativeTime(t *timestamppb.Timestamp, now time.Time) string {
	if t == nil {
		return "–"
	}
	d := now.Sub(t.AsTime())
	switch {
	case d <= -48*time.Hour: // 71 hours are 3 days rather than 2
		return "in " + formatDuration(-d.Round(24*time.Hour))
	case d <= -time.Hour:
		return "in " + formatDuration(-d.Round(time.Hour))
	case d < 0:
		return "in " + formatDuration(-d)
	case d < time.Second:
		return "now"
	}
	return formatDuration(d) + " ago"
}

// formatDuration formats a duration in its largest unit.
func formatDuration(d time.Duration) string {
	switch {
	case d < time.Minute:
		return fmt.Sprintf("%d s", max(0, int(d.Seconds())))
	case d < time.Hour:
		return fmt.Sprintf("%d min", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%d h", int(d.Hours()))
	}
	return count(int(d.Hours()/24), "day", "days")
}

// count formats n with the singular or plural noun.
func count(n any, one, many string) string {
	if s := fmt.Sprint(n); s != "1" {
		return s + " " + many
	}
	return "1 " + one
}

// emptyCell is the placeholder for an empty table cell.
const emptyCell = template.HTML(`<span class="faint">–</span>`)

// amountOrDash formats an amount, or returns emptyCell for 0.
func amountOrDash(v int64, currency string) template.HTML {
	if v == 0 {
		return emptyCell
	}
	return template.HTML(template.HTMLEscapeString(money.Major(v, currency))) // escaped
}

// signedAmount formats an amount with its sign.
func signedAmount(v int64, currency string) template.HTML {
	if v > 0 {
		return "+" + amountOrDash(v, currency)
	}
	return amountOrDash(v, currency)
}

// capitalize converts the first letter of s to upper case.
func capitalize(s string) string {
	r, n := utf8.DecodeRuneInString(s)
	if n == 0 {
		return ""
	}
	return string(unicode.ToUpper(r)) + s[n:]
}

// enumLabel returns the display label of an enum value, such as "partly refunded" for PARTLY_REVERSED.
func enumLabel(v fmt.Stringer) string {
	s := v.String()
	if word, ok := displayNames[s]; ok {
		return word
	}
	for _, prefix := range []string{
		"RESERVATION_STATE_", "JOB_STATE_", "BUDGET_STATE_", "SINK_STATE_", "QUEUE_JOB_STATE_", "ENTRY_TYPE_", "FACT_KIND_", "FACT_STATE_", "OPERATION_", "API_KEY_STATE_",
		"ERASURE_STATE_", "PAYMENT_STATE_", "PAYMENT_RESULT_", "PAYMENT_STANDING_", "PAYMENT_SOURCE_", "SHOWN_STATE_", "SAGA_STATE_", "SAGA_STEP_STATE_", "CASE_STATE_", "CASE_SEVERITY_",
		"APPROVAL_STATE_", "APPROVAL_OPERATION_", "APPROVAL_ACT_", "PLAN_PERIOD_", "CODE_STATE_", "CODE_KIND_", "ORDER_STATUS_", "ORDER_REFUND_STATE_",
		"ORDER_VERDICT_", "AVAILABILITY_",
	} {
		if rest, ok := strings.CutPrefix(s, prefix); ok {
			s = rest
			break
		}
	}
	if word, ok := displayNames[s]; ok {
		return word
	}
	return lowerWords(s)
}

// lowerWords converts an API name such as HELD_TWICE to lower-case words.
func lowerWords(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", " ")) }

// displayNames maps enum names to the labels used in the console's columns.
var displayNames = map[string]string{
	"BREAKAGE": "expired", "DEFUND": "withdrawal", "RESERVED": "held", "COMMITTED": "spent", "PARTLY_REVERSED": "partly refunded", "REVERSED": "refunded",
	"ENTRY_TYPE_RESERVE": "hold", "ENTRY_TYPE_ADJUST": "hold changed", "ENTRY_TYPE_EXTEND": "hold extended", "ENTRY_TYPE_EXPIRE": "hold expired", "ENTRY_TYPE_COMMIT": "spend",
	"ENTRY_TYPE_REVERSE": "refund", "ENTRY_TYPE_REINSTATE": "refund undone", "ENTRY_TYPE_VOID": "grant voided", "ENTRY_TYPE_UNDO_VOID": "void undone", "APPROVAL_ACT_ASKED": "requested",
	"RESERVATION_STATE_REJECTED": "refused", "CODE_KIND_UNIQUE": "private", "AVAILABILITY_USED": "used up",
	"ORDER_VERDICT_UNSPECIFIED": "no verdict", "ORDER_VERDICT_SHIP": "paid", "ORDER_VERDICT_UNPAID": "not paid", "ORDER_VERDICT_REVIEW": needsReview,
}

// caseLabels describes the kinds of cases.
var caseLabels = map[string]string{
	"PAID_AFTER_ALL": "Failed payment later succeeded", "PART_PAID_TWICE": "Paid twice", "STATE_DIFFERS": "Payment state mismatch", "AMOUNT_DIFFERS": "Payment amount mismatch",
	"STUCK_UNKNOWN": "Payment outcome unknown", "OVER_REFUNDED": "Refunded more than paid", "BOOKED_TWICE": "Payment twice in a statement",
	"MISSING_THERE": "Payment missing from the statement", "MISSING_HERE": "Unknown payment in a statement", "UNAPPLIED_REPORT": "Payment report not applied",
	"CHAIN_BREAK": "Ledger entries altered or lost", "BALANCE_DRIFT": "Balance differs from the ledger", "EVENT_GAP": "Events missing",
	"PAID_NOT_COMMITTED": "Order paid, benefit not spent", "COMMITTED_NOT_PAID": "Benefit spent, order not paid", "HELD_TWICE": "Benefit held twice",
	"ORPHAN_HOLD": "Hold without an open order", "REFUND_NOT_REVERSED": "Order refunded, benefit not refunded", "REVERSED_NOT_REFUNDED": "Benefit refunded, order not refunded",
	"SAGA_STUCK": "Workflow stuck", "LATE_COMMIT": "Paid after the hold expired", "PAYMENT_DIFFERS": "Payment differs from the order", "UNPAID_WORK": "Usage not paid for",
	"NOT_IN_STATEMENT": "Committed payment missing from statements",
	factException:      "Order update not applied", "DEAD_LETTERS": "Failed queue tasks", "EVENTS_PARKED": "Events not delivered", "APPROVAL_ASKED": "Approval requested",
	"TRANSFER_LATE": "Transfer between regions overdue", "REGION_OVERSPENT": "Region overspent", "CARD_SOLD_TWICE": "Gift card sold in two regions",
	"PAID_TWICE":          "Cart paid twice",
	"UNDERPAID":           "Order underpaid",
	"OVERPAID":            "Order overpaid",
	"TERMS_DIFFER":        "Terms differ between regions",
	"FUNDED_TWICE":        "Funded in two regions",
	"RETURN_CLAIMED":      "Return was entered and also reported",
	"RETURN_OVERLAP":      "Return may count twice",
	"SOLD_CARD_UNPAID":    "Gift card is no longer paid for",
	"REFUND_UNUSABLE":     "Customer cannot spend a refund",
	"REFUND_OWED":         "Refund is overdue",
	"FOREIGN_RESERVATION": "Reservation under an order's ID",
	"UPGRADE_REVIEW":      "Order to review after the upgrade",
	"COLLECTION_OVERDUE":  "Payment is overdue",
	"ORDER_UNCLEAR":       "Order needs review",
	"STORE_RESTORED":      "Recent changes may be lost",
	"WALLET_HISTORY":      "Too old for the wallet's history",
}

// caseLabel describes a kind of case.
func caseLabel(kind string) string { return cmp.Or(caseLabels[kind], capitalize(lowerWords(kind))) }

// noteCause matches the cause of a NOTE entry, such as note:code.created:c2e4eb2c4a08f98b.
var noteCause = regexp.MustCompile(`^note:([a-z_]+)\.([a-z_]+):[0-9a-f]+$`)

// displayCause formats the cause of a ledger entry.
func displayCause(e *cofferv1.Entry) string {
	if m := noteCause.FindStringSubmatch(e.GetCause()); m != nil {
		return lowerWords(m[1] + " " + m[2])
	}

	cause := displayReason(e.GetCause())
	if cause == paymentReversal && e.GetCorrelationId() != "" {
		return cause + ": " + e.GetCorrelationId()
	}
	return cause
}

// inputAmount formats an amount as a form accepts it, without thousands separators.
func inputAmount(minor int64, currency string) string {
	return strings.ReplaceAll(money.Major(minor, currency), ",", "")
}

// codeUses formats a code's uses, such as "3 of 500".
func codeUses(c *cofferv1.Coupon) string {
	if maximum := c.GetTerms().GetUses(); maximum > 0 {
		return fmt.Sprintf("%d of %d", c.GetUsed(), maximum)
	}
	return strconv.FormatInt(c.GetUsed(), 10)
}

// stateClasses maps states to CSS classes: "held" for pending states, "bad" for those that need attention, and "past"
// for finished ones. Healthy states have no class.
var stateClasses = map[string]string{
	"held": "held", "leased": "held", "not funded": "held", "draining": "held", "drained": "held", "paused": "held", "pending": "held", "retrying": "held", "behind": "held",
	"processing": "held", "refunding": "held", "created": "held", "unknown": "bad", "refund unknown": "bad", "failed": "past", "revoked": "past",
	"compensating": "held", "stopped": "held", "waiting": "held", "trying": "held", "confirming": "held", "cancelling": "held", "uncertain": "bad", "stuck": "bad",
	"awaiting approval": "held", "compensated": "past", "skipped": "past", "refused": "past",
	"critical": "bad", "nobody found": "bad", "warning": "held", "notice": "past",
	"frozen": "bad", "dead": "bad", "exception": "bad", "parked": "bad", "unreachable": "bad", "failing": "bad", "mismatch": "bad", "overdue": "bad", soldOut: "bad", "used up": "past",
	"released": "past", "expired": "past", "rejected": "past", "cancelled": "past", "void": "past", "refunded": "past", "closed": "past", "ended": "past", "scheduled": "past",
	"discarded": "past", "none": "past", "idle": "past",
	"not paid": "held", refundDue: "held", toCollect: "held", writtenOff: "bad", "needs review": "bad", "undone": "past", "underpaid": "bad", "overpaid": "bad", "returned": "past", "replaced": "past",
}

// stateBadge renders a state as a badge that does not rely on color.
func stateBadge(v any) template.HTML {
	word, ok := v.(string)
	if s, isEnum := v.(fmt.Stringer); !ok && isEnum {
		word = enumLabel(s)
	}
	return template.HTML(fmt.Sprintf(`<span class="state %s">%s</span>`, stateClasses[word], template.HTMLEscapeString(word))) // escaped
}

// reclaimAction returns the action that spends a reservation's returned funds again, or "" if none were returned.
func reclaimAction(benefit string, s cofferv1.ReservationState) string {
	returned := s == cofferv1.ReservationState_RESERVATION_STATE_RELEASED || s == cofferv1.ReservationState_RESERVATION_STATE_EXPIRED
	switch {
	case benefit == chargeBenefit && (returned || s == cofferv1.ReservationState_RESERVATION_STATE_REVERSED):
		return "reclaim-job"
	case benefit != chargeBenefit && returned:
		return "reclaim"
	}
	return ""
}

// unquoteReason takes a sink's error, which consists of a status and a quoted response body, and unquotes the body.
func unquoteReason(reason string) string {
	status, quote, ok := strings.Cut(reason, `"`)
	if text, err := strconv.Unquote(`"` + quote); ok && err == nil {
		return status + text
	}
	return reason
}

// maxPayloadBytes limits the displayed size of a payload.
const maxPayloadBytes = 8 << 10

// formatPayload returns indented JSON, other text unchanged, or the length of binary data.
func formatPayload(b []byte) string {
	var lines bytes.Buffer
	if json.Indent(&lines, b, "", "  ") == nil {
		b = lines.Bytes()
	}
	if !utf8.Valid(b) {
		return fmt.Sprintf("%d bytes of binary data", len(b))
	}
	if len(b) > maxPayloadBytes {
		return strings.ToValidUTF8(string(b[:maxPayloadBytes]), "") + fmt.Sprintf("\n… %d bytes more", len(b)-maxPayloadBytes)
	}
	return string(b)
}

// linkedTotal is a figure with the URL of its rows, which may be empty.
type linkedTotal struct {
	Figure any
	To     string
}
