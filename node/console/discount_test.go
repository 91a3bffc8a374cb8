package console_test

import (
	"context"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// wantPayload checks the payload that a code shows, which may be its campaign's discount.
func (o *office) wantPayload(code, want string) {
	o.Helper()
	res, err := o.client(o.at, "operator").GetCode(context.Background(), &cofferv1.GetCodeRequest{Code: code})
	if got := res.GetCoupon().GetTerms().GetPayload(); err != nil || got != want {
		o.Errorf("%s has the payload %s (%v), want %s", code, got, err, want)
	}
}

func TestDiscountForms(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	b := o.browserOf(t, "marketing")

	for query, want := range map[string]string{
		"percent=20&cap=30&minimum=50": "20% off, up to 30.00 BRL, from 50.00 BRL",
		"off=7.5":                      "7.50 BRL off",
		"percent=200":                  "The percentage 200 is out of range (allowed: 0 to 100",
		"percent=12.5":                 "12.5% off",
		"percent=12,5":                 "such as 12.5",
		"percent=0":                    "a number above 0",
		"percent=NaN":                  "is out of range (allowed: 0 to 100",
		"percent=1.23456":              "up to four decimals",
		"shipping=yes&cap=8":           "Free shipping, up to 8.00 BRL",
		"shipping=yes&percent=5":       "5% off, and free shipping",
		"percent=20&off=5":             "An amount off cannot be combined with a percentage",
		"minimum=50":                   "Choose a discount",
		"off=5&cap=3":                  "A cap cannot be combined with a fixed amount.",
		"percent=20&cap=0":             "more than 0, or empty",
		"off=7,5":                      "has a comma",
		"payload=20%25":                "not valid JSON",
	} {
		b.open("create-campaign?id=SPRING&amount=100&currency=BRL&code=SAVE&"+query).has(t, want)
	}
	o.wantHidden("a new campaign", b.open("create-campaign?offer=percent&via=shared").body, "JSON")

	b.fill(b.open("create-campaign?id=SPRING&amount=9000&currency=JPY&offer=shop"))
	for query, want := range map[string]string{
		"percent=200":      "must be from 0 to 100",
		"percent=20&off=5": "both a percentage and an amount",
		"off=5&cap=3":      "A fixed amount cannot have a cap.",
	} {
		b.send("add-codes?id=SPRING&code=SAVE&"+query, "form", b.open("add-codes?id=SPRING").field("form")).has(t, want)
	}

	b.perform("budget?id=SPRING", "add-codes", "code", "SAVE", "percent", "20", "cap", "3000")
	o.wantPayload("SAVE", `{"percent":20,"cap_minor":3000}`)

	b.perform("search?q=SAVE", "change-code", "minimum", "500").has(t, "20% off, up to 3,000 JPY, from 500 JPY")
	o.wantPayload("SAVE", `{"percent":20,"minimum_minor":500,"cap_minor":3000}`)

	b.perform("budget?id=SPRING", "add-codes", "code", "RADIO", "percent", "", "cap", "", "off", "50")
	o.wantPayload("RADIO", `{"amount_minor":50,"minimum_minor":500}`)

	b.perform("search?q=RADIO", "change-code", "off", "", "shipping", "yes")
	o.wantPayload("RADIO", `{"free_shipping":true,"minimum_minor":500}`)

	b.perform("search?q=RADIO", "change-code", "percent", "12.5", "shipping", "no")
	o.wantPayload("RADIO", `{"percent":12.5,"minimum_minor":500}`)

	b.perform("search?q=SAVE", "revoke-code")
	b.perform("search?q=RADIO", "revoke-code")
	b.open("add-codes?id=SPRING").has(t, `name="minimum" value=""`)

	b.perform("budget?id=SPRING", "add-codes", "code", "BOTH", "percent", "5", "shipping", "yes", "minimum", "0", "cap", "0")
	o.wantPayload("BOTH", `{"percent":5,"free_shipping":true,"minimum_minor":0,"cap_minor":null}`)
}

func TestFormsKeepAShopsOwnPayload(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	b := o.browserOf(t, "marketing")
	const own = `{"percent":20,"category":7}`

	b.fill(b.open("create-campaign?payload=&edit"), "id", "SPRING", "amount", "100", "currency", "BRL", "code", "SAVE", "payload", own)
	b.perform("search?q=SAVE", "change-code", "uses", "9")
	b.perform("budget?id=SPRING", "add-codes", "code", "RADIO")
	b.perform("search?q=SAVE", "change-code", "payload", `{"category":8}`)

	o.wantPayload("RADIO", own)
	o.wantPayload("SAVE", `{"category":8}`)
}

func TestStaleFormKeepsANewerDiscount(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	b := o.browserOf(t, "marketing")
	const capped = `{"percent":20,"cap_minor":1000}`

	b.perform("budgets", "create-campaign", "id", "SPRING", "amount", "100", "currency", "BRL", "offer", "percent", "via", "none", "percent", "5")
	b.perform("budget?id=SPRING", "add-codes", "code", "SAVE", "percent", "20", "cap", "30")
	change := "change-code?" + b.open("search?q=SAVE").url.RawQuery
	form, otherMinimum, lowerCap := b.open(change), b.open(change+"&percent=20&cap=30&minimum=50"), b.open(change+"&percent=20&cap=10")

	b.fill(lowerCap)
	today := b.fill(otherMinimum)
	today.has(t, "The code has changed since you opened this form.", "20% off, up to 10.00 BRL")
	o.wantPayload("SAVE", capped)

	b.fill(lowerCap).has(t, "The code was changed.")
	b.preview(form, "uses", "9").has(t, "The code has changed")
	b.fill(today, "uses", "9").has(t, "0 of 9")
	o.wantPayload("SAVE", capped)
}
