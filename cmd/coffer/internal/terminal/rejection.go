package terminal

import (
	"fmt"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Rejection formats a rejection on one line, without its reason code.
func Rejection(d *cofferv1.ErrorDetail, field string) string {
	var b strings.Builder
	if field != "" {
		b.WriteString(strings.TrimSuffix(field+" "+d.GetValue(), " ") + " ")
	}
	b.WriteString(d.GetMessage())
	if d.GetLimit() != "" {
		fmt.Fprintf(&b, " (allowed: %s)", d.GetLimit())
	}
	return b.String()
}

// RejectionInMajor is like Rejection but shows amounts in major units if the rejection names its currency.
func RejectionInMajor(d *cofferv1.ErrorDetail) string {
	return InMajorUnits(Rejection(d, d.GetField()), d.GetCurrency())
}
