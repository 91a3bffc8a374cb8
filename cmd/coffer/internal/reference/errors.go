package reference

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// quotedCommand matches a parenthesized command, such as "(coffer case list)", in the advice for an error.
var quotedCommand = regexp.MustCompile(`\((coffer [a-zA-Z -]+)\)`)

func writeErrors(p *page) {
	p.paragraph("# Error codes")
	p.paragraph("Handle an error by its code, which is in the field `reason`. The status is the Connect or gRPC status code, which several errors share.\n" +
		"An error also names the `field`, its `value` and the `limit` where they apply, and gives advice in `next`.")
	p.table("Retry", "Meaning")
	p.row("yes", "The request was not applied. Send it again, after `retry_after_ms` if that is set. Coffer's clients do this for you.")
	p.row("same key", "The request may have been applied. Send it again with the same key, as Coffer's clients do, or call `Resolve`.")
	p.row("later", "A temporary limit was reached. The same request can succeed once there is room.")
	p.row("next attempt", "The rejection of a reserve, charge or hold is recorded, so a retry returns it again. To try again, increase `attempt`.")
	p.row("no", "The request fails until you change it or remove the cause.")
	p.paragraph("gRPC and Connect carry an error's fields in `ErrorDetail`. HTTP 429 and 503 are used only where a retry can help, because proxies retry them.")
	p.paragraph("## Codes")
	p.table("Code", "Status", "Retry", "Meaning", "What to do")
	for _, c := range slices.SortedFunc(slices.Values(ledger.Codes()), func(a, b ledger.CodeInfo) int { return cmp.Compare(a.Code, b.Code) }) {
		name := string(c.Code)
		advice := quotedCommand.ReplaceAllString(p.describe("the advice for "+name, c.Next), "(`$1`)")
		if advice != "" && !strings.HasPrefix(advice, "coffer ") {
			advice = strings.ToUpper(advice[:1]) + advice[1:]
		}
		status := convert.CommandError(&ledger.Rejection{Code: c.Code}).GetCode()
		p.row(code(name), code(status), retryPolicy(c), p.describe(name, meanings[c.Code]), advice+".")
	}
	p.paragraph("## Details")
	for _, c := range slices.Sorted(maps.Keys(errorDetails)) {
		p.paragraph("### " + string(c))
		p.paragraph(errorDetails[c])
	}
}

func retryPolicy(c ledger.CodeInfo) string {
	switch {
	case c.Class == ledger.ClassRetry:
		return "yes"
	case c.Class == ledger.ClassUnknown:
		return "same key"
	case c.Class == ledger.ClassExhausted:
		return "later"
	case c.Recorded:
		return "next attempt"
	}
	return "no"
}
