package scripts

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// printResponse prints the fields with the given paths, or else a summary.
func (n *node) printResponse(x exchange, paths []string) error {
	m := x.response
	if x.rejection != nil {
		m = x.rejection
	}
	if x.rejection != nil && n.detail >= surprises {
		n.printf("%s", describeRejection(x.rejection))
	}

	if len(paths) > 0 {
		return n.printFields(m, paths)
	}
	if x.rejection == nil && n.detail == allChanges {
		for _, line := range describe(m) {
			n.printf("%s", line)
		}
	}
	return nil
}

func describeRejection(d *cofferv1.ErrorDetail) string {
	var benefits []string
	for _, b := range d.GetBenefits() {
		benefits = append(benefits, b.GetBenefitKey()+": "+b.GetDetail().GetReason())
	}

	if benefits == nil {
		return "rejected: " + d.GetReason()
	}
	return fmt.Sprintf("rejected: %s (%s)", d.GetReason(), strings.Join(benefits, ", "))
}

// describe returns the lines that summarize an accepted response.
func describe(response proto.Message) []string {
	switch r := response.(type) {
	case *cofferv1.ApproveResponse:
		return marked("request "+short(r.GetApproval().GetState()), r)

	case interface{ GetOrder() *cofferv1.Order }:
		return marked(describeOrder(r.GetOrder())+describeBill(r.GetOrder()), r.GetOrder(), r.GetOrder().GetRefund())

	case interface{ GetPayment() *cofferv1.Payment }:
		p := r.GetPayment()
		return marked("payment "+p.GetPaymentId()+" "+short(p.GetState()), r)

	case *cofferv1.SubmitFactsResponse:
		result := r.GetResults()[0]
		return marked(describeFact(result.GetFact()), result)

	case interface{ GetFact() *cofferv1.Fact }:
		return marked(describeFact(r.GetFact()), r)

	case *cofferv1.ExecuteResponse:
		if order := r.GetResults()[0].GetRepairedOrder(); order != nil {
			return describe(&cofferv1.CommitOrderResponse{Order: order})
		}
		return nil

	case *cofferv1.HoldCartResponse:
		return marked(describeCart(r))

	case *cofferv1.CheckCodeResponse:
		return marked("valid")

	case interface{ GetOutcome() *cofferv1.Outcome }:
		return marked(describeExpired(r.GetOutcome()), r, r.GetOutcome())

	case *cofferv1.VoidGrantResponse:
		text := fmt.Sprint(r.GetRemovedMinor(), " removed") + andExpired(r.GetExpiredMinor())
		if forgiven := r.GetForgivenMinor(); forgiven != 0 {
			text += fmt.Sprint(", and ", forgiven, " forgiven")
		}
		return marked(text, r)

	case *cofferv1.UndoVoidResponse:
		return marked(fmt.Sprint(r.GetRestoredMinor(), " restored")+andExpired(r.GetExpiredMinor()), r)

	default:
		return marked("", r)
	}
}

// andExpired describes the expired credits that a void has taken, or that its undo has given back.
func andExpired(amount int64) string {
	if amount == 0 {
		return ""
	}
	return fmt.Sprint(", and ", amount, " expired")
}

// marked returns a summary, if it is not empty, and a line for each mark that the messages have.
func marked(summary string, messages ...any) (lines []string) {
	if summary != "" {
		lines = append(lines, summary)
	}

	for _, mark := range []protoreflect.Name{"replayed", "deferred", "note", "warning"} {
		has := func(message any) bool {
			m := message.(proto.Message).ProtoReflect()
			f := m.Descriptor().Fields().ByName(mark)
			return f != nil && m.Has(f)
		}
		if slices.ContainsFunc(messages, has) {
			lines = append(lines, string(mark))
		}
	}
	return lines
}

func describeOrder(o *cofferv1.Order) string {
	var items []string
	if r := o.GetRefund(); r != nil {
		for _, s := range r.GetShares() {
			items = append(items, s.GetBenefitKey()+" "+major(s.GetAmountMinor(), s.GetCurrency()))
		}
		return list("refund "+r.GetRefundId()+" "+short(r.GetState()), items)
	}

	for _, b := range o.GetBenefits() {
		items = append(items, b.GetBenefitKey()+" "+short(b.GetState())+" "+major(b.GetAmountMinor(), b.GetCurrency()))
	}
	return list(fmt.Sprint("revision ", o.GetRevision()), items)
}

func describeCart(c *cofferv1.HoldCartResponse) string {
	var applied, refused []string
	for _, b := range c.GetApplied() {
		applied = append(applied, b.GetBenefitKey()+" "+major(b.GetAmountMinor(), c.GetCurrency()))
	}
	for _, b := range c.GetRefused() {
		refused = append(refused, short(b.GetReason()))
	}

	text := list(fmt.Sprint("revision ", c.GetRevision()), applied) + "; due " + major(c.GetDueMinor(), c.GetCurrency())
	if refused != nil {
		text += list("; refused", refused)
	}

	var near []string
	for _, miss := range c.GetNearMisses() {
		lacks := major(miss.GetMissingMinor(), c.GetCurrency())
		if units := miss.GetMissingUnits(); units > 0 {
			lacks += fmt.Sprintf(" and %d units", units)
		}
		near = append(near, miss.GetLabel()+" lacks "+lacks)
	}
	if near != nil {
		text += list("; near", near)
	}
	return text
}

// describeBill returns what follows the summary of an order with a total, or of a reversal.
func describeBill(o *cofferv1.Order) (text string) {
	switch {
	case o.DueMinor != nil:
		text = fmt.Sprintf("; total %s, due %s", major(o.GetTotalMinor(), o.GetCurrency()), major(o.GetDueMinor(), o.GetCurrency()))
	case o.TotalMinor != nil:
		text = fmt.Sprintf("; total %s, due unknown", major(o.GetTotalMinor(), o.GetCurrency()))
	case !o.GetRefund().GetReversal():
		return ""
	}

	if o.GetHoldsEnded() {
		text += "; holds ended"
	}
	if o.GetVerdict() != 0 {
		text += "; " + short(o.GetVerdict())
	}
	if o.GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_SHIP {
		text += fmt.Sprint(" revision ", o.GetVerdictRevision())
	}
	if o.GetDifferenceMinor() != 0 {
		text += " by " + major(o.GetDifferenceMinor(), o.GetCurrency())
	}
	if o.GetOwedMinor() != 0 {
		text += "; owes " + major(o.GetOwedMinor(), o.GetCurrency())
	}
	if o.GetWrittenOffMinor() != 0 {
		text += "; wrote off " + major(o.GetWrittenOffMinor(), o.GetCurrency())
	}
	if o.GetToCollectMinor() != 0 {
		text += "; collect " + major(o.GetToCollectMinor(), o.GetCurrency()) + " by " + o.GetCollectByTime().AsTime().Format(time.DateOnly)
	}
	return text
}

func describeFact(f *cofferv1.Fact) string {
	return strings.TrimSpace("fact " + short(f.GetState()) + " " + f.GetCode())
}

func list(heading string, items []string) string {
	if len(items) == 0 {
		return heading
	}
	return heading + ": " + strings.Join(items, ", ")
}

// major writes an amount as a flag takes it.
func major(minor int64, currency string) string {
	return strings.ReplaceAll(money.Major(minor, currency), ",", "")
}

func short(e protoreflect.Enum) string { return enumName(e.Descriptor(), e.Number()) }

// enumName returns the name of a value in lower case, without the name of its type.
func enumName(enum protoreflect.EnumDescriptor, number protoreflect.EnumNumber) string {
	prefix := strings.TrimSuffix(string(enum.Values().Get(0).Name()), "UNSPECIFIED")
	return strings.ToLower(strings.TrimPrefix(string(enum.Values().ByNumber(number).Name()), prefix))
}

// printFields prints the fields of m on one line. It stores those of the form NAME=PATH instead.
func (n *node) printFields(m proto.Message, paths []string) error {
	var printed []string
	for _, arg := range paths {
		name, path, stores := strings.Cut(arg, "=")
		names := strings.Split(cmp.Or(path, name), ".")
		text, err := fieldText(m.ProtoReflect(), names)

		switch {
		case err != nil && n == n.script.nodes[0]:
			return err
		case err != nil: // only one of the two nodes has rejected the command, which the results show
		case stores:
			n.values[name] = text
		default:
			printed = append(printed, names[len(names)-1]+"="+text)
		}
	}

	if printed != nil {
		n.printf("%s", strings.Join(printed, " "))
	}
	return nil
}

// fieldText returns the value at a path. In a list, the path goes on with an index, or else through every item.
func fieldText(m protoreflect.Message, path []string) (string, error) {
	f := m.Descriptor().Fields().ByName(protoreflect.Name(path[0]))
	if f == nil || f.IsMap() {
		return "", fmt.Errorf("%s has no field %s to print: %v", m.Descriptor().Name(), path[0], m.Interface())
	}

	rest := path[1:]
	if !f.IsList() {
		return valueText(f, m.Get(f), rest)
	}

	items := m.Get(f).List()
	if i, err := strconv.Atoi(cmp.Or(rest...)); err == nil {
		if i < 0 || i >= items.Len() {
			return "none", nil
		}
		return valueText(f, items.Get(i), rest[1:])
	}

	texts := make([]string, items.Len())
	for i := range texts {
		text, err := valueText(f, items.Get(i), rest)
		if err != nil {
			return "", err
		}
		texts[i] = text
	}
	return fmt.Sprint(texts), nil
}

func valueText(f protoreflect.FieldDescriptor, v protoreflect.Value, path []string) (string, error) {
	switch {
	case len(path) > 0 && f.Message() == nil:
		return "", fmt.Errorf("%s has no fields", f.Name())
	case len(path) > 0:
		return fieldText(v.Message(), path)
	case f.Enum() != nil:
		return enumName(f.Enum(), v.Enum()), nil
	case f.Message() == nil:
		return v.String(), nil
	case !v.Message().IsValid():
		return "none", nil
	}

	switch m := v.Message().Interface().(type) {
	case *timestamppb.Timestamp:
		return m.AsTime().Format(time.RFC3339Nano), nil
	case *durationpb.Duration:
		return m.AsDuration().String(), nil
	default:
		return "", fmt.Errorf("name a field of %s: %v", f.Name(), m)
	}
}
