package history

import (
	"context"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	// soldOutCode belongs to the campaign that has run out.
	soldOutCode = "TAKE15"
	// singleUseCampaign pays for the codes that come in the shop's parcels.
	singleUseCampaign = "THANK-YOU"
	singleUseCount    = 200
)

// campaign is one of the shop's promotions.
type campaign struct {
	id, name string
	code     string // the shared code, if it has one
	discount *cofferv1.Discount
	// Its funds cover the history at dailyCost, which grows with the business. spare decides when it runs out.
	dailyCost, spare int64
}

var campaigns = []campaign{
	{"OUTERWEAR", "20% off outerwear", "", &cofferv1.Discount{Automatic: true, Percent: 20, Only: []string{"outerwear"}}, 105_00, 2500_00},
	{"FREE-SHIPPING", "Free shipping from 75.00", "", &cofferv1.Discount{Automatic: true, FreeShipping: true, MinimumMinor: 75_00, Combines: true}, 67_00, 6000_00},
	{"SOCKS", "Three pairs of socks for two", "", &cofferv1.Discount{Automatic: true, Buy: 2, Get: 1, Only: []string{"socks"}, Combines: true}, 20_00, 3000_00},
	{"SHOES", "15% off shoes", "SHOES15", &cofferv1.Discount{Percent: 15, Only: []string{"shoes"}}, 20_00, 1200_00},
	{"WELCOME", "5.00 off a first order", "HELLO5", &cofferv1.Discount{AmountMinor: 5_00, Requires: []string{"first-order"}, Combines: true}, 15_00, 1500_00},
	{"NEWSLETTER", "15.00 off for the first 20 readers", soldOutCode, &cofferv1.Discount{AmountMinor: 15_00, MinimumMinor: 40_00}, 0, 300_00},
	{singleUseCampaign, "10% off the next order", "", &cofferv1.Discount{Percent: 10}, 8_00, 2000_00},
}

// launch creates and funds the campaigns, with their codes.
func (s *shop) launch(ctx context.Context) error {
	var days float64
	for date := s.first; date.Before(s.last); date = date.Add(day) {
		days += s.growth(date)
	}

	for _, c := range campaigns {
		if _, err := s.api.CreateBudget(ctx, &cofferv1.CreateBudgetRequest{Budget: c.id, DisplayName: c.name, Currency: currency, Discount: c.discount}); err != nil {
			return err
		}

		funds := (c.dailyCost*int64(days) + c.spare) / 100_00 * 100_00 // in whole hundreds
		if _, err := s.api.FundBudget(ctx, &cofferv1.FundBudgetRequest{Budget: c.id, AmountMinor: funds, Currency: currency, IdempotencyKey: "launch-" + c.id}); err != nil {
			return err
		}

		if c.code == "" {
			continue
		}
		if _, err := s.api.CreateCode(ctx, &cofferv1.CreateCodeRequest{Budget: c.id, Code: c.code}); err != nil {
			return err
		}
	}
	return s.printCodes(ctx)
}

// printCodes imports the single-use codes.
func (s *shop) printCodes(ctx context.Context) error {
	req := &cofferv1.ImportCodesRequest{Budget: singleUseCampaign, BatchId: "parcel-inserts"}
	for range singleUseCount {
		code := s.newCode("THANKS")
		s.singleUse = append(s.singleUse, code)
		req.Rows = append(req.Rows, &cofferv1.CodeRow{Code: code})
	}
	_, err := s.api.ImportCodes(ctx, req)
	return err
}

// newCode returns a code such as GIFT-3C5V-8W2Z-K7PA.
func (s *shop) newCode(prefix string) string {
	const alphabet = "23456789ABCDEFGHJKMNPQRSTUVWXYZ"
	code := []byte(prefix)
	for i := range 12 {
		if i%4 == 0 {
			code = append(code, '-')
		}
		code = append(code, alphabet[s.rnd.IntN(len(alphabet))])
	}
	return string(code)
}

// enterCodes adds the codes that the shopper knows.
func (s *shop) enterCodes(cart *cofferv1.HoldCartRequest) {
	isFirstOrder := len(cart.Tags) > 0
	if isFirstOrder && s.chance(60) {
		cart.Codes = append(cart.Codes, "HELLO5")
	}

	newsletterIsOut := s.last.Sub(s.now) < 21*day
	switch {
	case cart.Lines[0].Tags[0] == "shoes" && s.chance(60):
		cart.Codes = append(cart.Codes, "SHOES15")
	case newsletterIsOut && s.chance(30):
		cart.Codes = append(cart.Codes, soldOutCode)
	case !isFirstOrder && len(s.singleUse) > 0 && s.chance(15):
		cart.Codes, s.singleUse = append(cart.Codes, s.singleUse[0]), s.singleUse[1:]
	}
}
