package terminal

import (
	"fmt"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Refusal formats a rejection on one line, without its reason code.
func Refusal(d *cofferv1.ErrorDetail, field string) string {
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

// RefusalInMajor is like Refusal but shows amounts in major units if the rejection names its currency.
func RefusalInMajor(d *cofferv1.ErrorDetail) string {
	return Reword(Refusal(d, d.GetField()), d.GetCurrency())
}
