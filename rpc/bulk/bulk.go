// Package bulk defines how the columns of an ExecuteBulk request map to commands. The server and the Go client share
// it.
package bulk

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// MaxRows is the maximum number of rows in a request.
const MaxRows = 1000

// maxTemplateBytes bounds the encoded template, which is validated once per row. Every valid template is smaller.
const maxTemplateBytes = 4 << 10

// template holds the fields of a request's template command that can be given as columns instead. It also holds the
// command's price quote, which Check requires to be unset.
type template struct {
	order, benefit string
	id             string // the payment ID of a commit, or the operation ID of a release
	amount         int64
	attributes     map[string]string
	quote          *cofferv1.Quote
}

// templateOf extracts the template fields from c. It returns false unless c is a reserve, commit or release.
func templateOf(c *cofferv1.Command) (template, bool) {
	if m := c.GetReserve(); m != nil {
		return template{order: m.GetOrderId(), benefit: m.GetBenefitKey(), amount: m.GetAmountMinor(), attributes: m.GetAttributes(), quote: m.GetQuote()}, true
	}
	if m := c.GetCommit(); m != nil {
		return template{order: m.GetOrderId(), benefit: m.GetBenefitKey(), id: m.GetPaymentId(), amount: m.GetAmountMinor(), quote: m.GetQuote()}, true
	}
	m := c.GetRelease()
	return template{order: m.GetOrderId(), benefit: m.GetBenefitKey(), id: m.GetOperationId()}, m != nil
}

// Check rejects a request whose template is unsupported or whose columns do not match the template or the row count. It
// does not validate the rows' values.
func Check(m *cofferv1.ExecuteBulkRequest) *ledger.Rejection {
	t, ok := templateOf(m.GetTemplate())
	rows, isReserve := len(m.GetOrderIds()), m.GetTemplate().GetReserve() != nil
	switch {
	case !ok:
		return ledger.Invalid("template", "another command or none", "reserve, commit or release", "is not supported in bulk")
	case t.quote != nil:
		return ledger.Invalid("template.quote", "set", "unset; send commands with quotes through Execute", "is not supported in bulk")
	case proto.Size(m.GetTemplate()) > maxTemplateBytes:
		return ledger.Invalid("template", fmt.Sprint(proto.Size(m.GetTemplate()), " bytes"), fmt.Sprint(maxTemplateBytes, " bytes"), "is too large")
	case rows == 0 || rows > MaxRows:
		return ledger.Invalid("order_ids", fmt.Sprint(rows), fmt.Sprintf("1 to %d rows", MaxRows), "is out of range")
	}
	type column struct {
		name       string
		length     int
		applies    bool // the template's kind of command has this field
		inTemplate bool // the template sets this field
	}
	columns := []column{
		{"order_ids", rows, true, t.order != ""},
		{"benefit_keys", len(m.GetBenefitKeys()), true, t.benefit != ""},
		{"amounts_minor", len(m.GetAmountsMinor()), m.GetTemplate().GetRelease() == nil, t.amount != 0},
		{"ids", len(m.GetIds()), !isReserve, t.id != ""},
	}
	for _, name := range slices.Sorted(maps.Keys(m.GetAttributes())) {
		if r := ledger.CheckAttributes([]ledger.Attribute{{Name: name, Value: "any"}}); r != nil {
			return r
		}
		_, inTemplate := t.attributes[name]
		columns = append(columns, column{"attributes." + name, len(m.GetAttributes()[name].GetValues()), isReserve, inTemplate})
	}
	for _, c := range columns {
		switch {
		case c.length == 0:
		case !c.applies:
			return ledger.Invalid(c.name, "column", "none", "does not apply to the template's command")
		case c.inTemplate:
			return ledger.Invalid(c.name, "column", "a column or a value in the template", "is also set in the template")
		case c.length != rows:
			return ledger.Invalid(c.name, "column", fmt.Sprintf("none or %d, as in order_ids", rows), fmt.Sprintf("has length %d", c.length))
		}
	}
	return nil
}

// Cell returns the value of a column in a row, or templateValue if the column is empty.
func Cell[T any](column []T, row int, templateValue T) T {
	if len(column) == 0 {
		return templateValue
	}
	return column[row]
}

// Attributes returns the attributes of a row. The caller must not modify them.
func Attributes(m *cofferv1.ExecuteBulkRequest, row int) map[string]string {
	common := m.GetTemplate().GetReserve().GetAttributes()
	if len(m.GetAttributes()) == 0 {
		return common
	}
	all := make(map[string]string, len(common)+len(m.GetAttributes()))
	maps.Copy(all, common)
	for name, column := range m.GetAttributes() {
		if v := Cell(column.GetValues(), row, ""); v != "" {
			all[name] = v
		}
	}
	return all
}

// Command returns a row as a command for Execute. m must have passed [Check].
func Command(m *cofferv1.ExecuteBulkRequest, row int) *cofferv1.Command {
	t, _ := templateOf(m.GetTemplate())
	order, benefit := m.GetOrderIds()[row], Cell(m.GetBenefitKeys(), row, t.benefit)
	amount, id := Cell(m.GetAmountsMinor(), row, t.amount), Cell(m.GetIds(), row, t.id)
	c := proto.CloneOf(m.GetTemplate())
	if r := c.GetReserve(); r != nil {
		r.OrderId, r.BenefitKey, r.AmountMinor, r.Attributes = order, benefit, amount, Attributes(m, row)
	}
	if r := c.GetCommit(); r != nil {
		r.OrderId, r.BenefitKey, r.PaymentId = order, benefit, id
		if len(m.GetAmountsMinor()) > 0 {
			r.AmountMinor = &amount
		}
	}
	if r := c.GetRelease(); r != nil {
		r.OrderId, r.BenefitKey, r.OperationId = order, benefit, id
	}
	return c
}

// NewResponse returns a response for the given number of rows, all without a status.
func NewResponse(rows int) *cofferv1.ExecuteBulkResponse {
	return &cofferv1.ExecuteBulkResponse{Statuses: make([]cofferv1.RowStatus, rows), AmountsMinor: make([]int64, rows)}
}

// Accept records the result of a row that was not rejected.
func Accept(res *cofferv1.ExecuteBulkResponse, row int, amount int64, replayed, skipped bool) {
	status := cofferv1.RowStatus_ROW_STATUS_APPLIED
	if replayed {
		status = cofferv1.RowStatus_ROW_STATUS_REPLAYED
	} else if skipped {
		status = cofferv1.RowStatus_ROW_STATUS_SKIPPED
	}
	res.Statuses[row], res.AmountsMinor[row] = status, amount
}

// Reject records the error of a row. Rows must be rejected in ascending order.
func Reject(res *cofferv1.ExecuteBulkResponse, row int, e *cofferv1.CommandError) {
	res.Statuses[row] = cofferv1.RowStatus_ROW_STATUS_REJECTED
	res.Errors = append(res.Errors, &cofferv1.RowError{Row: uint32(row), Error: e})
}

// Record records the result that Execute returned for a row, and rewrites any "commands[i]" in its error to use the
// field names of a bulk request.
func Record(res *cofferv1.ExecuteBulkResponse, row int, r *cofferv1.CommandResult) {
	if o := r.GetOutcome(); o != nil {
		Accept(res, row, o.GetAmountMinor(), o.GetReplayed(), o.GetSkipped())
		return
	}
	if d := r.GetError().GetDetail(); strings.HasPrefix(d.GetField(), "commands[") {
		_, d.Field, _ = strings.Cut(d.GetField(), "].")
		if ledger.Code(d.GetReason()) == ledger.DuplicateInBatch {
			d.Field, d.Message = "order_id", strings.Replace(d.GetMessage(), "commands[", "order_ids[", 1)
		}
	}
	Reject(res, row, r.GetError())
}
