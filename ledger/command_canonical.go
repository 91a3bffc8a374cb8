package ledger

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
)

// Versions of the canonical form. Version 2 appends the fields in canonicalAdded. A request that leaves all of those
// fields at their defaults is encoded as version 1. Each request therefore has exactly one encoding, which can be
// compared bytewise even with a receipt that an older release wrote.
const (
	canonicalVersion   = 1
	canonicalVersionV2 = 2
)

// canonicalFields lists, in encoding order, the fields of each operation that a retry must repeat exactly. Their
// length-prefixed values follow the version byte. Correlation IDs and the budget hint are excluded.
var canonicalFields = map[Op][]string{
	OpReserve: {"budget", "amount_minor", "currency", "ttl_ms"},
	OpCommit:  {"amount_minor", "partial"},
	OpExtend:  {"ttl_ms"},
	OpReverse: {"amount_minor"},
	OpCreate: {
		"currency", "buckets", "policy.late_commit", "policy.exhaustion", "policy.on_unavailable",
		"policy.over_commit.percent", "policy.over_commit.amount_minor", "policy.reversal_sink", "policy.max_lifetime_ms",
	},
	OpFund:       {"operation", "budget", "amount_minor", "currency"},
	OpDefund:     {"operation", "budget", "amount_minor", "currency"},
	OpFreeze:     {"operation", "budget"},
	OpUnfreeze:   {"operation", "budget"},
	OpClose:      {"operation", "budget"},
	OpReshard:    {"operation", "budget", "buckets"},
	OpMove:       {"operation", "budget", "amount_minor", "from", "to"},
	OpThreshold:  {"operation", "budget"},
	OpNote:       {"operation", "budget"},
	OpCheckpoint: {"operation", "budget"},
	OpUpdate:     slices.Concat([]string{"operation", "budget", "version"}, budgetFieldNames()[:updateFieldsV1]),
	OpCharge:     {"wallet", "amount_minor", "currency"},
	OpHold:       {"wallet", "amount_minor", "currency", "ttl_ms"},
	OpSettle:     {"amount_minor", "partial"},

	OpRefundOrder:     {"lines", "amounts_minor", "everything", "keep_wallets"},
	OpVoidGrant:       {"operation", "budget", "grant", "keep_spent"},
	OpUndoVoid:        {"operation", "budget", "grant", "amount_minor"},
	OpUpdateGrant:     {"operation", "budget", "grant", "expire_time"},
	OpTransferCredits: {"operation", "budget", "grant", "into", "amount_minor", "currency"},
	OpEndPlan:         {"operation", "budget", "plan"},
	OpSetPlan: {
		"operation", "budget", "plan", "amount_minor", "currency", "period", "anchor_time", "time_zone", "rollover_cap_minor",
		"priority", "kinds", "end_time", "immediate",
	},
}

// addedField is the name and default value of a field that version 2 appends. If omitTrailing is set, the field is left
// out when it has its default value and no field follows it. Adding such a field does not change the encoding of
// existing requests.
type addedField struct {
	name         string
	def          string // default value
	omitTrailing bool
}

// canonicalAdded lists, in encoding order, the fields that version 2 appends to each operation.
var canonicalAdded = map[Op][]addedField{
	OpReserve: {
		{name: "quote.id"},
		{name: "quote.rounding"},
		{name: "quote.funders"},
		{name: "quote.lines"},
		{name: "attributes", omitTrailing: true},
		{name: "up_to", omitTrailing: true},
		{name: "code", omitTrailing: true},
	},
	OpCommit:  {{name: "quote.id"}, {name: "quote.rounding"}, {name: "quote.funders"}, {name: "quote.lines"}, {name: "increase", omitTrailing: true}},
	OpCharge:  {{name: "attributes", omitTrailing: true}},
	OpHold:    {{name: "attributes", omitTrailing: true}},
	OpSettle:  {{name: "stage"}},
	OpAdjust:  {{name: "quote.id"}, {name: "quote.rounding"}, {name: "quote.funders"}, {name: "quote.lines"}},
	OpReclaim: {{name: "amount_minor", def: "0"}},
	OpReverse: {{name: "lines"}},
	OpRefund:  {{name: "amount_minor", def: "0"}},
	OpCreate: {
		{name: "kind", def: "PROMOTION"},
		{name: "policy.overdraft_minor", def: "0"},
		{name: "policy.debt_cap_minor", def: "0"},
		{name: "limits", omitTrailing: true},
		{name: "policy.refund_grace_ms", def: "0", omitTrailing: true},
		{name: "display_name", omitTrailing: true},
		{name: "start_time", omitTrailing: true},
		{name: "end_time", omitTrailing: true},
		{name: "alert_spent_percent", def: "0", omitTrailing: true},
		{name: "alert_dry_within_ms", def: "0", omitTrailing: true},
		{name: "policy.risk", def: "DEFAULT", omitTrailing: true},
		{name: "policy.retention_ms", def: "0", omitTrailing: true},
		{name: "policy.region", omitTrailing: true},
		{name: "policy.alert_below_minor", def: "0", omitTrailing: true},
		{name: "policy.settle_into_debt", def: "false", omitTrailing: true},
		{name: "discount", omitTrailing: true},
		{name: "discount.automatic", def: "false", omitTrailing: true},
		{name: "policy.more_alerts_below_minor", omitTrailing: true},
	},
	OpUpdate: {
		{name: "policy.risk"},
		{name: "policy.retention_ms", omitTrailing: true},
		{name: "policy.region", omitTrailing: true},
		{name: "policy.overdraft_minor", omitTrailing: true},
		{name: "policy.debt_cap_minor", omitTrailing: true},
		{name: "policy.refund_grace_ms", omitTrailing: true},
		{name: "policy.alert_below_minor", omitTrailing: true},
		{name: "policy.settle_into_debt", omitTrailing: true},
		{name: "discount", omitTrailing: true},
		{name: "discount.automatic", omitTrailing: true},
		{name: "policy.more_alerts_below_minor", omitTrailing: true},
	},
	OpFund: {
		{name: "expires_in_ms", def: "0"},
		{name: "priority", def: "0"},
		{name: "kinds"},
		{name: "start_time", omitTrailing: true},
		{name: "expire_time", omitTrailing: true},
		{name: "free", omitTrailing: true},
		{name: "notice_ms", def: "0", omitTrailing: true},
		{name: "paid_by_order", omitTrailing: true},
		{name: "order_id", omitTrailing: true},
		{name: "price", omitTrailing: true},
		{name: "replaces", omitTrailing: true},
		{name: "carry_up_to_minor", def: "0", omitTrailing: true},
		{name: "overage", omitTrailing: true},
		{name: "payment", omitTrailing: true},
	},
	OpRefundOrder: {
		{name: "payment_id"},
		{name: "payment_amount_minor"},
		{name: "reversal"},
		{name: "fee_minor", def: "0", omitTrailing: true},
		{name: "goodwill_minor", def: "0", omitTrailing: true},
		{name: "goodwill_line_id", omitTrailing: true},
		{name: "gift_card_wallets", omitTrailing: true},
		{name: "gift_card_not_issued", omitTrailing: true},
		{name: "gift_card_override", omitTrailing: true},
		{name: "never_received", omitTrailing: true},
	},
	OpCommitOrder: {{name: "revision"}, {name: "payment_amount_minor"}},
	OpSetPlan:     {{name: "free"}, {name: "price", omitTrailing: true}, {name: "cleared_terms", omitTrailing: true}},
	OpClose:       {{name: "merge_into"}},
	OpUndoVoid:    {{name: "up_to"}, {name: "forgive", omitTrailing: true}},
	OpDefund:      {{name: "forfeit"}},
	OpVoidGrant: {
		{name: "amount_minor", def: "0"},
		{name: "replaced", omitTrailing: true},
		{name: "into_debt", omitTrailing: true},
		{name: "up_to", omitTrailing: true},
		{name: "forgive", omitTrailing: true},
		{name: "total_minor", def: "0", omitTrailing: true},
	},
}

// addedValues returns the values of the version 2 fields, or nil if all have their defaults. The values of a reserve
// are stored in buf, so that they need no allocation.
func (c *Command) addedValues(buf *[8]string) []string {
	var values []string
	switch c.Op {
	case OpReserve:
		if c.Quote == nil && len(c.Attributes) == 0 && !c.UpTo && c.CodeID == "" {
			return nil
		}
		values = buf[:4]
		if c.Quote != nil {
			copy(values, c.Quote.canonical())
		}
		values = append(values, canonicalAttributes(c.Attributes), flagValue(c.UpTo), c.CodeID)
	case OpCommit:
		if c.Quote == nil && !c.Increase {
			return nil
		}
		values = append(c.Quote.canonical(), flagValue(c.Increase))
	case OpAdjust:
		// The amount is left out, because the receipt's outcome records it and a step is never compared with a receipt.
		if c.Quote == nil {
			return nil
		}
		values = c.Quote.canonical()
	case OpCharge, OpHold:
		values = []string{canonicalAttributes(c.Attributes)}
	case OpSettle:
		if c.Stage == 0 {
			return nil
		}
		values = []string{c.Stage.String()}
	case OpReclaim, OpRefund:
		values = []string{itoa(c.Amount)}
	case OpReverse:
		values = []string{canonicalLines(c.Lines)}
	case OpCreate:
		texts := c.asBudget().Texts()
		values = []string{
			c.Kind.String(), itoa(c.Policy.Overdraft), c.Policy.debtCapText(), texts[createFieldsV1], itoa(c.Policy.RefundGrace.Milliseconds()),
		}
		values = append(values, texts[createFieldsV1+1:walletFieldsFrom]...)
		values = append(values, itoa(c.Policy.AlertBelow), c.Policy.settleIntoDebtText())
		values = append(values, c.Policy.Discount, strconv.FormatBool(c.Policy.Automatic), c.Policy.MoreAlerts.String())
	case OpUpdate:
		values = c.updateValues()[updateFieldsV1:]
	case OpFund:
		values = []string{itoa(c.TTL.Milliseconds()), itoa(int64(c.Priority)), strings.Join(c.Kinds, ","), formatTime(c.terms().Starts), formatTime(c.terms().Ends)}
		values = append(values, flagValue(c.terms().Free), milliseconds(c.terms().Notice), c.terms().PaidBy, c.terms().Order, c.Price.canonical())
		replaces, carryUpTo := c.Renewal().canonical()
		values = append(values, replaces, carryUpTo, flagValue(c.terms().Overage), c.Payment())
	case OpRefundOrder:
		values = c.refundRequest().addedValues()
	case OpCommitOrder:
		values = c.repairValues()
	case OpSetPlan:
		values = []string{flagValue(c.terms().Free), c.Price.canonical(), c.terms().Cleared.String()}
	case OpVoidGrant:
		t := c.terms()
		values = []string{itoa(c.Amount), flagValue(t.Replaced), flagValue(t.Spent == OweSpent), flagValue(t.Size == UpTo)}
		values = append(values, flagValue(t.Spent == ForgiveSpent), itoa(t.Total))
	case OpUndoVoid:
		// OweSpent is left out, because an undo that is accepted without it has the same result.
		values = []string{flagValue(c.terms().Size == UpTo), flagValue(c.terms().Spent == ForgiveSpent)}
	case OpDefund:
		values = []string{flagValue(c.terms().Forfeit)}
	case OpClose:
		values = []string{c.terms().Name}
	}
	fields := canonicalAdded[c.Op]
	for n := len(values); n > 0 && fields[n-1].omitTrailing && values[n-1] == fields[n-1].def; n-- {
		values = values[:n-1]
	}
	for i, v := range values {
		if v != fields[i].def {
			return values
		}
	}
	return nil
}

// canonicalAttributes encodes attributes as a single string.
func canonicalAttributes(attributes []Attribute) string {
	b := make([]byte, 0, 256) // the constant capacity lets the buffer stay on the stack
	for i, a := range attributes {
		if i > 0 {
			b = append(b, subjectSeparator...)
		}
		b = append(append(append(b, a.Name...), '='), a.Value...)
	}
	return string(b)
}

// Canonical returns the versioned canonical encoding of the command. Receipts store it, and retries are compared with
// it.
func (c *Command) Canonical() []byte {
	added, size := c.addedValues(new([8]string)), 64
	for _, v := range added {
		size += 1 + len(v)
	}
	b := append(make([]byte, 0, size), canonicalVersion)
	if added != nil {
		b[0] = canonicalVersionV2
	}
	switch c.Op {
	case OpReserve, OpHold:
		b = appendField(b, c.Budget.String())
		b = appendInt(b, c.Amount)
		b = appendField(b, c.Currency)
		b = appendInt(b, c.TTL.Milliseconds())
	case OpCharge:
		b = appendField(b, c.Budget.String())
		b = appendInt(b, c.Amount)
		b = appendField(b, c.Currency)
	case OpCommit, OpSettle:
		b = appendInt(b, c.Amount)
		b = appendField(b, strconv.FormatBool(c.Partial))
	case OpExtend:
		b = appendInt(b, c.TTL.Milliseconds())
	case OpReverse:
		b = appendInt(b, c.Amount)
	case OpRefundOrder:
		for _, v := range c.refundRequest().values() {
			b = appendField(b, v)
		}
	case OpCreate:
		b = appendField(b, c.Currency)
		b = appendInt(b, int64(c.Buckets))
		for _, text := range c.asBudget().Texts()[:createFieldsV1] {
			b = appendField(b, text)
		}
	case OpUpdate:
		b = appendField(b, c.Op.String())
		b = appendField(b, c.Budget.String())
		b = appendInt(b, int64(c.Version))
		for _, text := range c.updateValues()[:updateFieldsV1] {
			b = appendField(b, text)
		}
	case OpFund, OpDefund:
		b = appendField(b, c.Op.String())
		b = appendField(b, c.Budget.String())
		b = appendInt(b, c.Amount)
		b = appendField(b, c.Currency)
	case OpReshard:
		b = appendField(b, c.Op.String())
		b = appendField(b, c.Budget.String())
		b = appendInt(b, int64(c.Buckets))
	case OpMove:
		b = appendField(b, c.Op.String())
		b = appendField(b, c.Budget.String())
		b = appendInt(b, c.Amount)
		b = appendInt(b, int64(c.From))
		b = appendInt(b, int64(c.To))
	case OpVoidGrant, OpUndoVoid, OpUpdateGrant, OpSetPlan, OpEndPlan, OpTransferCredits:
		for _, v := range c.termValues() {
			b = appendField(b, v)
		}
	case OpFreeze, OpUnfreeze, OpClose, OpThreshold, OpNote, OpCheckpoint:
		b = appendField(b, c.Op.String())
		b = appendField(b, c.Budget.String())
	}
	for _, v := range added {
		b = appendField(b, v)
	}
	return b
}

// updateValues returns the field values of an UPDATE. A field that the command leaves unchanged is "". The other fields
// are quoted, so that setting a field to the empty string has a different encoding.
func (c *Command) updateValues() []string {
	texts := c.asBudget().Texts()
	for i := range texts {
		if c.Changes&(1<<i) == 0 {
			texts[i] = ""
		} else {
			texts[i] = strconv.QuoteToASCII(texts[i]) // not strconv.Quote, whose output depends on the Unicode version
		}
	}
	return texts
}

func appendField(b []byte, s string) []byte {
	b = binary.AppendUvarint(b, uint64(len(s)))
	return append(b, s...)
}

func appendInt(b []byte, v int64) []byte {
	var tmp [20]byte
	s := strconv.AppendInt(tmp[:0], v, 10)
	b = append(b, byte(len(s))) // at most 20 digits, so the uvarint length is one byte
	return append(b, s...)
}

// fieldNames returns the names of an operation's fields in all versions.
func fieldNames(op Op) []string {
	names := slices.Clone(canonicalFields[op])
	for _, f := range canonicalAdded[op] {
		names = append(names, f.name)
	}
	return names
}

// diffFields returns the names of the fields in which two canonical forms of op differ, in encoding order. The result
// is empty only if the forms are equal.
func diffFields(op Op, stored, sent []byte) []string {
	if string(stored) == string(sent) {
		return nil
	}
	storedValues, storedOK := decodeFields(op, stored)
	sentValues, sentOK := decodeFields(op, sent)
	var diff []string
	for i, name := range fieldNames(op) {
		if storedOK && sentOK && i < len(storedValues) && i < len(sentValues) && storedValues[i] != sentValues[i] {
			diff = append(diff, name)
		}
	}
	if len(diff) == 0 {
		diff = append(diff, "request")
	}
	return diff
}

// describeValues formats the given fields of a stored request for an error message. It returns "" if any of them is a
// version 2 field, because those can hold binary hashes.
func describeValues(op Op, stored []byte, fields []string) string {
	storedValues, ok := splitFields(stored)
	values := make([]string, len(fields))
	for i, f := range fields {
		index := slices.Index(canonicalFields[op], f)
		if !ok || index < 0 || index >= len(storedValues) {
			return ""
		}
		values[i] = cmp.Or(storedValues[index], "none")
	}
	return " (" + strings.Join(values, ", ") + ")"
}

// decodeFields decodes a request of any version, filling in defaults for missing fields.
func decodeFields(op Op, b []byte) ([]string, bool) {
	fields, ok := splitFields(b)
	added := canonicalAdded[op]
	if n := len(fields) - len(canonicalFields[op]); ok && n >= 0 && n < len(added) {
		for _, f := range added[n:] {
			fields = append(fields, f.def)
		}
	}
	return fields, ok
}

// splitFields decodes the values of a canonical form.
func splitFields(b []byte) ([]string, bool) {
	if len(b) == 0 {
		return nil, false
	}
	b = b[1:]
	var out []string
	for len(b) > 0 {
		length, prefixLen := binary.Uvarint(b)
		if prefixLen <= 0 || length > uint64(len(b)-prefixLen) {
			return out, false
		}
		out = append(out, string(b[prefixLen:prefixLen+int(length)]))
		b = b[prefixLen+int(length):]
	}
	return out, true
}

// RequestHash computes the SHA-256 hash of the canonical request. The hash is not stored.
func (r *Receipt) RequestHash() [32]byte { return sha256.Sum256(r.Request) }
