package cli

import (
	"regexp"
	"strings"

	"github.com/alecthomas/kong"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// FieldFlags maps a request field to the flags that may set it. An error hint names the first of these flags that the
// command accepts. A field that is not listed has a flag of the same name, or no flag. The parser also uses the map
// to suggest a flag when a user types a field name.
var FieldFlags = map[string][]string{
	"page_size": {"rows"}, "limit": {"rows"}, "page_token": {"page"}, "cutoff_time": {"cutoff"}, "from_time": {"from"},
	"idempotency_key": {"key"}, "correlation_id": {"correlation"}, "payment_id": {"payment", "id"}, "refund_id": {"refund", "id"},
	"operation_id": {"operation", "id"}, "reference_id": {"reference"}, "max_jobs": {"max"}, "lease": {"for"}, "lease_token": {"token"},
	"lines": {"item", "benefit"}, "amounts_minor": {"benefit"}, "types": {"type"}, "budgets": {"budget"}, "cursors": {"after"}, "amount_minor": {"amount", "payment-amount"}, "line_id": {"item"},
	"in_statements_within": {"within"}, "channel_reference": {"reference"}, "questions_per_second": {"rate"},
	"uses_per_customer": {"per-customer"}, "batch_id": {"batch", "id"}, "start_time": {"starts"}, "end_time": {"ends"},
	"kinds": {"for"}, "charge_job_id": {"charge"}, "period_start": {"from"}, "period_end": {"to"}, "payment_amount_minor": {"payment-amount", "amount"},
}

// fieldPath extracts the field name from a path such as "a.b[2]".
var fieldPath = regexp.MustCompile(`^(?:.*\.)?(\w+?)(?:\[\d+\])?$`)

// WithFlagHint rewrites a server error about a request field so that it names the corresponding flag. With --json it
// returns err unchanged.
func (c *Context) WithFlagHint(err error, d *cofferv1.ErrorDetail) error {
	const genericHint = "correct the named field"
	m := fieldPath.FindStringSubmatch(d.GetField())
	if c.JSON || m == nil || !strings.HasSuffix(err.Error(), genericHint) {
		return err
	}
	if _, name, ok := strings.Cut(d.GetField(), "attributes."); ok && c.Flags["attribute"] {
		return Reworded(err, strings.TrimSuffix(err.Error(), genericHint)+"set --attribute "+name+"=VALUE")
	}
	for _, flag := range append(FieldFlags[m[1]], strings.ReplaceAll(m[1], "_", "-")) {
		if c.Flags[flag] {
			return Reworded(err, strings.TrimSuffix(err.Error(), genericHint)+"correct --"+flag)
		}
	}
	return err
}

// FlagsOf returns the names of all flags that the selected command accepts.
func FlagsOf(k *kong.Context) map[string]bool {
	flags := map[string]bool{}
	for _, f := range k.Flags() {
		flags[f.Name] = true
	}
	return flags
}
