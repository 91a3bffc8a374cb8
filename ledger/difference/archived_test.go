package difference

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
)

// The scripts of package account compare orders that have their history. These have none.

type steps = []func(*scenario)

func archives(inCart bool) func(*scenario) {
	return func(s *scenario) { s.Reservations[0].Archive, s.Reservations[0].InCart = 1, inCart }
}

func paidFile(paid, refunded int64, benefits ...fact.Line) func(*scenario) {
	return file(Line{State: Paid, Money: true, Paid: paid, Refunded: refunded, Benefits: benefits})
}

func describeCases(o *Order) string {
	var got []string
	for _, c := range Of(o) {
		got = append(got, fmt.Sprint(c.ID(), " ", c.Amount, " ", c.Currency))
	}
	return strings.Join(got, ", ")
}

func TestOfArchivedOrder(t *testing.T) {
	t.Parallel()
	chargeback, returnsPart := refunds("p", "dispute", 9000, ok), does(reverses, "a", "r", 1000)
	isWallet := func(s *scenario) { s.Wallets = []ledger.BudgetID{{Tenant: "t", Key: "SPRING"}} }

	for name, tc := range map[string]struct {
		steps steps
		want  string
	}{
		"nothing has happened":             {nil, ""},
		"chargeback":                       {steps{chargeback}, "REFUND_NOT_REVERSED/o/a 3000 BRL"},
		"chargeback after a return":        {steps{returnsPart, chargeback}, "REFUND_NOT_REVERSED/o/a 2000 BRL"},
		"chargeback of a part":             {steps{refunds("p", "dispute", 100, ok)}, ""},
		"chargeback beside a gift card":    {steps{isWallet, chargeback}, ""},
		"refund in flight":                 {steps{refunds("p", "r", 9000, 0)}, ""},
		"file: agrees":                     {steps{paidFile(9000, 0, line("a", 3000))}, ""},
		"file: a larger discount":          {steps{paidFile(9000, 0, line("a", 3060))}, "PAYMENT_DIFFERS/o 60 BRL"},
		"file: a smaller total":            {steps{paidFile(9000, 0, line("", 1000))}, "PAYMENT_DIFFERS/o 2000 BRL"},
		"file: other money":                {steps{paidFile(8000, 0, line("", 3000))}, "PAYMENT_DIFFERS/o 1000 BRL"},
		"file: lacks a registered refund":  {steps{refunds("p", "r", 100, ok), paidFile(9000, 0)}, "PAYMENT_DIFFERS/o 100 BRL"},
		"file: discount before the return": {steps{returnsPart, paidFile(9000, 3000, line("", 3000))}, ""},
		"file: discount after the return":  {steps{returnsPart, paidFile(9000, 3000, line("", 2000))}, ""},
		"file: no refund for the return":   {steps{returnsPart, paidFile(9000, 0, line("", 3000))}, "PAYMENT_DIFFERS/o 1000 BRL"},
		"file: cancelled":                  {steps{file(Line{State: Cancelled})}, "COMMITTED_NOT_PAID/o/a 3000 BRL"},
		"file: refunded":                   {steps{paidFile(9000, 9000, line("", 3000))}, "REFUND_NOT_REVERSED/o/a 3000 BRL"},
		"file: refunded in both":           {steps{does(reverses, "a", "r", 3000), paidFile(9000, 9000, line("", 3000))}, ""},
	} {
		o := tell(slices.Concat(steps{holds("a"), pays("p", ok), does(commits, "a", "p", 0)}, tc.steps, steps{archives(true)})...)
		if got := describeCases(o); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestOfIDWithoutOrder(t *testing.T) {
	t.Parallel()
	discounted := paidFile(9000, 0, line("", 1000))

	for name, tc := range map[string]struct {
		steps        steps
		reservations bool
		want         string
	}{
		"unknown":                   {steps{discounted}, false, "PAID_NOT_COMMITTED/o 1000 BRL"},
		"unknown, with no discount": {steps{paidFile(9000, 0, line("", 0))}, false, ""},
		"unknown and cancelled":     {steps{file(Line{State: Cancelled})}, false, ""},
		"an archived cart":          {steps{holds("a"), does(expires, "a", "", 0), archives(true), discounted}, false, "PAID_NOT_COMMITTED/o 1000 BRL"},
		"a held reservation":        {steps{holds("a"), discounted}, true, ""},
		"an archived reservation":   {steps{holds("a"), does(commits, "a", "p", 0), archives(false), discounted}, true, ""},
	} {
		o := tell(tc.steps...)
		if got := describeCases(o); got != tc.want || o.IsReservations() != tc.reservations {
			t.Errorf("%s: got %q and reservations %t, want %q and %t", name, got, o.IsReservations(), tc.want, tc.reservations)
		}
	}
}
