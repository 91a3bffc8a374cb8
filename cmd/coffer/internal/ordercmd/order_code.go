package ordercmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// A reserve request must state a currency, but the server reveals the currency of a coupon code only to an order that
// can redeem the code. "coffer order reserve" and "coffer order hold" therefore first preview the request with a
// provisional currency, and read the real currency from the CURRENCY_MISMATCH error. If the preview rejects the code
// itself, they still send the request, so that the server records the rejection.

// noCurrency is the ISO 4217 code for "no currency".
const noCurrency = "XXX"

// provisionalCurrency returns the currency to use in the preview. The amount is in major units and may be empty.
//
// If the benefit was reserved before, the result is the currency of attempt b.Attempt, or else of the last attempt, so
// that a retry is identical to the first request. Otherwise it is noCurrency followed by the number of decimals in
// the amount, such as XXX/2.
func provisionalCurrency(ctx context.Context, s *cli.Server, b benefitArgs, amount string) (currency string) {
	attempts, _ := s.GetReservation(ctx, b.Order, b.Benefit) // fails for a new benefit, which has no attempts
	for _, a := range attempts {
		if currency = a.GetCurrency(); a.GetAttempt() == b.Attempt {
			break
		}
	}
	if _, err := terminal.ParseMajor("amount", amount, currency); currency != "" && (amount == "" || err == nil) {
		return currency
	}
	return unknownCurrency(amount)
}

// unknownCurrency returns noCurrency followed by the number of decimals in amount.
func unknownCurrency(amount string) string {
	_, decimals, _ := strings.Cut(amount, ".")
	return fmt.Sprintf("%s/%d", noCurrency, min(len(decimals), 9))
}

// isProvisional reports whether currency is a result of unknownCurrency.
func isProvisional(currency string) bool { return strings.HasPrefix(currency, noCurrency+"/") }

// provisionalAmount returns the amount to send. While the currency is still unknown and there is a quote, it returns
// the quote's total, because the server rejects any other amount before it looks at the code. In all other cases it
// returns the amount unchanged.
func provisionalAmount(amount int64, currency string, quote *cofferv1.Quote) int64 {
	if len(quote.GetLines()) == 0 || !isProvisional(currency) {
		return amount
	}
	var total int64
	for _, line := range quote.GetLines() {
		total += line.GetAmountMinor()
	}
	return total
}

// previewRejection returns the rejection that a command would get, or nil.
func previewRejection(ctx context.Context, s *cli.Server, command *cofferv1.Command) (*cofferv1.ErrorDetail, error) {
	res, err := s.Preview(ctx, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Command{Command: command}})
	if err != nil {
		return nil, s.ExplainUnsent("the currency of the code", err)
	}
	return res.GetResult().GetError().GetDetail(), nil
}

// requiredCurrency returns the currency that a CURRENCY_MISMATCH asks for, or "" for any other rejection.
func requiredCurrency(d *cofferv1.ErrorDetail) string {
	if d.GetReason() != string(ledger.CurrencyMismatch) {
		return ""
	}
	return d.GetLimit()
}

// resolveCurrency looks up the currency and sets o.Currency, unless --currency was passed.
func (o *orderReserve) resolveCurrency(ctx context.Context, s *cli.Server, quote *cofferv1.Quote) (err error) {
	if o.Currency != "" {
		return nil
	}
	if o.Budget != "" || o.Wallet != "" {
		o.Currency, err = payerCurrency(ctx, s, o.Budget, o.Wallet)
		return err
	}
	o.Currency = provisionalCurrency(ctx, s, o.benefitArgs, o.Amount)
	req, err := o.request(quote)
	if err != nil {
		return err
	}
	rejection, err := previewRejection(ctx, s, &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: req}})
	if currency := requiredCurrency(rejection); currency != "" {
		o.Currency = currency
	}
	return err
}

// resolveCurrencies looks up and sets the currency of each benefit that has no currency option.
func (o *orderHold) resolveCurrencies(ctx context.Context, s *cli.Server, benefits []benefitFlag) (err error) {
	provisional := map[string]*benefitFlag{}
	for i := range benefits {
		switch b := &benefits[i]; {
		case b.options["currency"] != "":
			b.statesCurrency = true
		case b.options["budget"] != "" || b.options["wallet"] != "":
			if b.options["currency"], err = payerCurrency(ctx, s, b.options["budget"], b.options["wallet"]); err != nil {
				return err
			}
		case o.Currency != "":
			b.options["currency"] = o.Currency
		default:
			b.options["currency"] = provisionalCurrency(ctx, s, benefitArgs{Order: o.Order, Benefit: b.key}, b.major())
			provisional[b.key] = b
		}
	}
	// The server processes a large order in phases, and a preview stops at the first phase with a
	// rejection. Repeat the preview until it reveals no further currency.
	for revealed := true; revealed && len(provisional) > 0; {
		req, err := o.request(benefits)
		if err != nil {
			return err
		}
		if err := o.addPrices(ctx, s, benefits, req); err != nil {
			return err
		}

		rejection, err := previewRejection(ctx, s, &cofferv1.Command{Command: &cofferv1.Command_HoldOrder{HoldOrder: req}})
		if client.ReasonOf(err) == ledger.PermissionDenied {
			return o.checkCurrencies(ctx, s, provisional)
		}
		if err != nil {
			return err
		}
		revealed = false
		for _, rejected := range rejection.GetBenefits() {
			if b, currency := provisional[rejected.GetBenefitKey()], requiredCurrency(rejected.GetDetail()); b != nil && currency != "" {
				b.options["currency"], revealed = currency, true
				delete(provisional, b.key)
			}
		}
	}
	return nil
}

// checkCurrencies sets the currencies of codes for the checkout role, which may not preview a provisional one. The
// hold itself reports a code that is not valid.
func (o *orderHold) checkCurrencies(ctx context.Context, s *cli.Server, benefits map[string]*benefitFlag) error {
	for _, b := range benefits {
		res, err := s.CheckCode(ctx, &cofferv1.CheckCodeRequest{Code: b.options["code"], OrderId: o.Order, Attributes: o.Attribute})
		if err != nil {
			return s.ExplainUnsent("the currency of the code", err)
		}
		b.options["currency"] = cmp.Or(res.GetCurrency(), b.options["currency"])
	}
	return nil
}
