package console_test

import (
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestGatewayBillsAndGrantsNothing(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.key(o.at, &cofferv1.CreateKeyRequest{Name: "meter", Roles: []string{"gateway"}})
	o.do("operator",
		`CreditService/CreateWallet {"wallet":"acme","currency":"BRL"}`,
		`CreditService/Grant {"wallet":"acme","idempotency_key":"pack","amount_minor":1000,"currency":"BRL"}`)

	const paying = `"wallet":"acme","currency":"BRL","amount_minor":100`
	const holding = paying + `,"ttl":"60s"`
	o.do("meter",
		`CreditService/Hold {"job_id":"a",`+holding+`}`,
		`CreditService/Settle {"job_id":"a","amount_minor":1}`,
		`CreditService/Hold {"job_id":"b",`+holding+`}`,
		`CreditService/ReleaseHold {"job_id":"b"}`,
		`CreditService/Charge {"job_id":"c",`+paying+`}`)

	for _, c := range []struct {
		command string
		may     bool
	}{
		{`"hold":{"job_id":"d",` + holding + `}`, true},
		{`"settle":{"job_id":"d","amount_minor":10}`, true},
		{`"hold":{"job_id":"e",` + holding + `}`, true},
		{`"release_hold":{"job_id":"e"}`, true},
		{`"charge":{"job_id":"f",` + paying + `}`, true},
		{`"refund":{"job_id":"c","refund_id":"r","amount_minor":100}`, false},
		{`"reclaim_charge":{"job_id":"b"}`, false},
		{`"reserve":{"order_id":"o","benefit_key":"k","budget":"acme","currency":"BRL","amount_minor":1}`, false},
		{`"refund_order":{"order_id":"c","refund_id":"r","everything":true}`, false},
	} {
		response := o.do("meter", `ReservationService/Execute {"commands":[{`+c.command+`}]}`)
		if denied := strings.Contains(response, string(ledger.PermissionDenied)); denied == c.may {
			t.Errorf("%s: %s, want it permitted: %v", c.command, response, c.may)
		}
	}

	o.refused(ledger.PermissionDenied, "meter", `ReservationService/Execute {"price_carts":[{"order_id":"o","currency":"BRL","lines":[{"line_id":"a","price_minor":1}]}]}`)
	o.refused(ledger.PermissionDenied, "meter", `CreditService/Grant {"wallet":"acme","idempotency_key":"own","amount_minor":1,"currency":"BRL"}`)

	// 1,000 - 1 - 100 - 10 - 100 = 789.
	if got := o.valueOf("balance_minor", o.do("meter", `CreditService/GetWallet {"wallet":"acme"}`)); got != "789" {
		t.Errorf("the wallet has %s, want 789", got)
	}
}

func TestGatewayLowersOnlyRecentCharges(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.key(o.at, &cofferv1.CreateKeyRequest{Name: "meter", Roles: []string{"gateway"}})
	o.do("operator",
		`CreditService/CreateWallet {"wallet":"acme","currency":"BRL"}`,
		`CreditService/Grant {"wallet":"acme","idempotency_key":"pack","amount_minor":1000,"currency":"BRL"}`)

	final := func(amount string) string {
		return `{"job_id":"a","wallet":"acme","currency":"BRL","stage":"CHARGE_STAGE_FINAL","amount_minor":` + amount + `}`
	}
	o.do("meter", "CreditService/Settle "+final("100"), "CreditService/Settle "+final("90"))

	o.Clock.Advance(ledger.RecentCharge + time.Minute)
	o.do("meter", "CreditService/Settle "+final("95"))
	o.refused(ledger.PermissionDenied, "meter", "CreditService/Settle "+final("1"))

	response := o.do("meter", `ReservationService/Execute {"commands":[{"settle":`+final("2")+`}]}`)
	if !strings.Contains(response, string(ledger.PermissionDenied)) {
		t.Errorf("Execute lowers an old charge: %s", response)
	}

	if got := o.valueOf("amount_minor", o.do("operator", "CreditService/Settle "+final("80"))); got != "15" {
		t.Errorf("an operator's total refunds %s, want 15", got)
	}
}

func TestCustomersExportLacksTheProvidersCost(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.do("operator",
		`CreditService/CreateWallet {"wallet":"acme","currency":"BRL"}`,
		`CreditService/Grant {"wallet":"acme","idempotency_key":"pack","amount_minor":1000,"currency":"BRL"}`,
		`CreditService/Charge {"job_id":"a","wallet":"acme","currency":"BRL","amount_minor":100,"attributes":{"customer":"ann"},`+
			`"usage":{"input_tokens":1200,"cost_micros":7000}}`)

	export := o.do("operator", `CustomerService/ExportCustomer {"attribute":"customer","customer":"ann"}`)
	if got := o.valueOf("input_tokens", export); got != "1200" {
		t.Errorf("the export has %s tokens, want 1200", got)
	}
	if strings.Contains(export, `"7000"`) {
		t.Errorf("the export has the provider's cost: %s", export)
	}
}
