package console_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestManageMembersCaps(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))

	b.fill(b.open("create-limit"), "id", "burst", "max", "20", "by", "member", "per", "every hour", "every", "5", "anchor", "2026-01-01T00:00", "alerts", "100, 80%").
		has(t, "20 uses per 5 hours (counted from 2026-01-01 00:00 UTC) for each member", "reaches 80%, 100%.")
	b.fill(b.open("limit-alerts?id=burst"), "alerts", "50").has(t, "The alerts were changed.", "reaches 50%.")

	b.fill(b.open("set-exception?id=burst"), "by.member", "ann", "max", "90", "until", "2031-01-01T00:00").
		has(t, "The exception was set.", "member ann", "90 uses", "1 Jan 2031")
	b.open("limit?id=burst&by.member=ann").has(t, "<dt>Left</dt><dd>90 uses")

	b.fill(b.open("remove-exception?id=burst&by.member=ann")).has(t, "The exception was removed.")
	b.open("limit?id=burst&by.member=ann").has(t, "<dt>Left</dt><dd>20 uses")

	many := &cofferv1.UpdateLimitRequest{Limit: "burst"}
	for n := range 300 {
		many.Exceptions = append(many.Exceptions, &cofferv1.LimitException{Attributes: map[string]string{"member": fmt.Sprintf("m%03d", n)}, Max: new(int64)})
	}
	if _, err := w.client(b.at, "").UpdateLimit(t.Context(), many); err != nil {
		t.Fatal(err)
	}
	b.open("limits").has(t, "more than 256")
	b.open("limit?id=burst").has(t, "member m000", "Next page")
}

func TestLimiterSetsOnlyExceptions(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.do("operator",
		`LimitService/CreateLimit {"limit":{"limit":"cap","by":["member"],"max":9}}`,
		`CreditService/CreateWallet {"wallet":"team","currency":"BRL"}`)

	const exception = `"exceptions":[{"attributes":{"member":"ann"},"max":50,"end_time":"2031-01-01T00:00:00Z"}]`
	for name, roles := range map[string][]string{"alone": {"limiter"}, "both": {"limiter", "service"}} {
		o.key(o.at, &cofferv1.CreateKeyRequest{Name: name, Roles: roles})
		o.do(name, `LimitService/UpdateLimit {"limit":"cap",`+exception+`}`)

		for _, more := range []string{`"max":99`, `"paused":true`, `"end_time":"2031-01-01T00:00:00Z"`, `"alerts":{}`} {
			o.refused(ledger.PermissionDenied, name, `LimitService/UpdateLimit {"limit":"cap",`+more+`,`+exception+`}`)
		}
		o.refused(ledger.PermissionDenied, name, `LimitService/DeleteLimit {"limit":"cap"}`)
	}

	o.refused(ledger.PermissionDenied, "alone", `CreditService/Grant {"wallet":"team","idempotency_key":"k","amount_minor":1,"currency":"BRL"}`)
	if got := o.do("alone", `LimitService/ListLimitExceptions {"limit":"cap"}`); !strings.Contains(got, "2031-01-01") {
		t.Errorf("the list is %s, want the exception with its end", got)
	}
}

func TestExtraUseKeepsAnExceptionFromBecomingPermanent(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	b := newBrowser(t, serve(t, w.node(t)))
	b.fill(b.open("create-limit"), "id", "once", "max", "1", "by", "customer")
	b.fill(b.open("set-exception?id=once"), "by.customer", "ann", "max", "90", "until", "2031-01-01T00:00")

	b.open("extra-use?id=once&customer=ann").has(t, "has an exception that ends")
	b.fill(b.open("extra-use?id=once&customer=bob")).has(t, "The customer has one more use")
}
