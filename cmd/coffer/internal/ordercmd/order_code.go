package ordercmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// A request needs a currency, which the server reveals only for a code that the order can redeem. The commands
// therefore preview their request with a provisional currency, and take the real one from CURRENCY_MISMATCH. They send
// the request even if the preview refuses the code, so that the server decides and records the refusal.

// noCurrency is the ISO 4217 code for "no currency".
const noCurrency = "XXX"

// provisionalCurrency returns the currency to preview a code with, for an amount in major units that may be empty. It
// prefers the currency of the given attempt, or else of the benefit's last, so that a retry equals the first request.
func provisionalCurrency(ctx context.Context, s *cli.Server, b benefitArgs, amount string) (currency string) {
	attempts, _ := s.GetReservation(ctx, b.Order, b.Benefit) // a new benefit has none
	for _, a := range attempts {
		if currency = a.GetCurrency(); a.GetAttempt() == b.Attempt {
			break
		}
	}
	if _, err := terminal.ParseMajor("amount", amount, currency); currency != "" && (amount == "" || err == nil) {
		return currency
	}
	_, decimals, _ := strings.Cut(amount, ".")
	return fmt.Sprintf("%s/%d", noCurrency, min(len(decimals), 9))
}

// provisionalAmount returns the total of the quote, if there is one, while the currency is unknown. The server checks
// that total before it looks at the code.
func provisionalAmount(amount int64, currency string, quote *cofferv1.Quote) int64 {
	if quote == nil || !strings.HasPrefix(currency, noCurrency+"/") {
		return amount
	}
	var total int64
	for _, line := range quote.GetLines() {
		total += line.GetAmountMinor()
	}
	return total
}

// previewRefusal returns the rejection that a command would get, or nil.
func previewRefusal(ctx context.Context, s *cli.Server, command *cofferv1.Command) (*cofferv1.ErrorDetail, error) {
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

// resolveCurrency sets o.Currency, unless it was given.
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
	refusal, err := previewRefusal(ctx, s, &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: req}})
	if currency := requiredCurrency(refusal); currency != "" {
		o.Currency = currency
	}
	return err
}

// resolveCurrencies sets the currency of each benefit that was given none.
func (o *orderHold) resolveCurrencies(ctx context.Context, s *cli.Server, benefits []benefitFlag) (err error) {
	provisional := map[string]*benefitFlag{}
	for i := range benefits {
		switch b := &benefits[i]; {
		case b.options["currency"] != "":
		case b.options["budget"] != "" || b.options["wallet"] != "":
			if b.options["currency"], err = payerCurrency(ctx, s, b.options["budget"], b.options["wallet"]); err != nil {
				return err
			}
		default:
			b.options["currency"] = provisionalCurrency(ctx, s, benefitArgs{Order: o.Order, Benefit: b.key}, b.major())
			provisional[b.key] = b
		}
	}
	// A preview stops at the first phase that is refused, so a later phase's codes need another.
	for progress := true; progress && len(provisional) > 0; {
		req, err := o.request(benefits)
		if err != nil {
			return err
		}
		refusal, err := previewRefusal(ctx, s, &cofferv1.Command{Command: &cofferv1.Command_HoldOrder{HoldOrder: req}})
		if err != nil {
			return err
		}
		progress = false
		for _, f := range refusal.GetBenefits() {
			if b, currency := provisional[f.GetBenefitKey()], requiredCurrency(f.GetDetail()); b != nil && currency != "" {
				b.options["currency"], progress = currency, true
				delete(provisional, b.key)
			}
		}
	}
	return nil
}
