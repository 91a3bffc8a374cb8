package main

import (
	"regexp"
	"strings"

	"github.com/alecthomas/kong"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// fieldFlags maps request fields to candidate flags; the first one that the command has applies. Other fields have a
// flag of the same name, or none. The parser also uses the map to suggest a flag when a user types a field name.
var fieldFlags = map[string][]string{
	"page_size": {"rows"}, "limit": {"rows"}, "page_token": {"page"}, "cutoff_time": {"cutoff"}, "from_time": {"from"},
	"idempotency_key": {"key"}, "correlation_id": {"correlation"}, "payment_id": {"payment", "id"}, "refund_id": {"refund", "id"},
	"operation_id": {"operation", "id"}, "reference_id": {"reference"}, "max_jobs": {"max"}, "lease": {"for"}, "lease_token": {"token"},
	"lines": {"line"}, "types": {"type"}, "budgets": {"budget"}, "cursors": {"after"}, "amount_minor": {"amount"}, "line_id": {"line"},
	"in_statements_within": {"within"}, "channel_reference": {"reference"}, "questions_per_second": {"rate"},
	"kinds": {"for"}, "charge_job_id": {"charge"},
}

// fieldPath extracts the field name from a path such as "a.b[2]".
var fieldPath = regexp.MustCompile(`^(?:.*\.)?(\w+?)(?:\[\d+\])?$`)

// withFlagHint rewrites a server error to name the flag to correct instead of the request field. With --json it
// returns err unchanged.
func (c *cli) withFlagHint(err error, d *cofferv1.ErrorDetail) error {
	const genericHint = "correct the named field"
	m := fieldPath.FindStringSubmatch(d.GetField())
	if c.JSON || m == nil || !strings.HasSuffix(err.Error(), genericHint) {
		return err
	}
	if _, name, ok := strings.Cut(d.GetField(), "attributes."); ok && c.flags["attribute"] {
		return rewordedError{err, strings.TrimSuffix(err.Error(), genericHint) + "set --attribute " + name + "=VALUE"}
	}
	for _, flag := range append(fieldFlags[m[1]], strings.ReplaceAll(m[1], "_", "-")) {
		if c.flags[flag] {
			return rewordedError{err, strings.TrimSuffix(err.Error(), genericHint) + "correct --" + flag}
		}
	}
	return err
}

// flagsOf returns the names of all flags that the selected command accepts.
func flagsOf(k *kong.Context) map[string]bool {
	flags := map[string]bool{}
	for _, f := range k.Flags() {
		flags[f.Name] = true
	}
	return flags
}
