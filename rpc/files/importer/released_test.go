package importer

import "testing"

// A release has imported each of these files correctly. A new rule may warn of one, but must not stop it.
func TestReleasedFilesStillImport(t *testing.T) {
	const credit = "wallet:c-17 & balanceMinor:500,"

	for _, c := range []struct {
		kind       Kind
		file, want string
	}{
		{Wallets, "customer,balance,currency,expires,next billing¶c-17,5.00,EUR,2099-06-30,2098-01-15", credit + " & expireTime:2099-07-01"},
		{Wallets, "customer,balance,next billing¶c-17,5.00,2098-01-15¶c-18,1,2020-01-15", credit + " & !expireTime"},
		{Wallets, "customer,balance,payment due¶c-17,5.00,2098-01-15", credit},
		{Wallets, "customer,balance,Termin¶c-17,5.00,2098-01-15", credit + " & warning"},
		{Wallets, "customer,balance,expires,event¶c-17,5.00,2099-06-30,2098-01-15", credit},
		{Wallets, "customer,balance,subscription¶c-17,5.00,cancelled", credit},
		{Wallets, "customer,balance,payout currency¶c-17,5.00,USD", credit},
		{Wallets, "customer,balance,security check¶c-17,5.00,yes", credit},
		{Wallets, "customer,balance,Última utilização¶c-17,5.00,2020-01-15", credit},
		{Codes, "code,revenue¶A1,10.00¶A2,12.50", "code:A1 & code:A2"},
		{Codes, "code,renewal¶A1,2098-01-15", "code:A1"},
	} {
		checkOutcome(t, c.file, outcome(t, Options{Kind: c.kind}, c.file), c.want)
	}
}

func TestPayloadNeedsTheTypeOfItsDiscount(t *testing.T) {
	const file = "code,discount_type,discount_value¶A1,percent,10¶A2,fixed,10"

	opt := Options{Kind: Codes, Payload: []string{"discount_value"}}
	checkOutcome(t, file, outcome(t, opt, file), `problem: column "discount_type"`)

	opt.Payload = append(opt.Payload, "discount_type")
	checkOutcome(t, file, outcome(t, opt, file), "discount_type:fixed & discount_type:percent")
}

func TestFractionsOfACent(t *testing.T) {
	const file = "wallet,balance,currency¶lab,4.999232,USD/6"
	checkOutcome(t, file, outcome(t, Options{Kind: Wallets}, file), "balanceMinor:4999232,")
}

// Release 0.6.0 knew no prices, and imported each of these files at face value.
func TestPriceIsNeverGuessed(t *testing.T) {
	for _, file := range []string{
		"customer,balance,deferred revenue¶c-17,5.00,4.00",
		"customer,balance,deferred revenue¶c-17,5.00,account 2400",
		"customer,balance,deferred_revenue_minor¶c-17,5.00,400",
		"customer,balance,price¶c-17,5.00,4.00",
		"wallet,balance,currency,deferred_revenue,price_currency¶c-17,5.00,EUR,4.00,USD",
		"wallet,balance,currency,price currency,Price-Currency¶c-17,5.00,EUR,EUR,euros",
	} {
		checkOutcome(t, file, outcome(t, Options{Kind: Wallets}, file), "balanceMinor:500, & !priceMinor & !priceCurrency")
	}
}

func TestStatedPrices(t *testing.T) {
	const (
		own         = "wallet,balance,currency,deferred revenue,price currency¶c-17,5.00,EUR,4.00,USD"
		exported    = "wallet,state,grant,currency,decimals,balance_minor,reserved_minor,start_time,end_time,priority,kinds,free,price_currency,price_decimals,deferred_revenue_minor¶c-17,ACTIVE,g,EUR,2,500,0,,,1,,false,USD,2,400"
		spreadsheet = "wallet,state,grant,currency,balance,reserved,start_time,end_time,priority,kinds,free,price_currency,deferred_revenue¶c-17,ACTIVE,g,EUR,5.00,0.00,,,1,,false,USD,4.00"
	)

	for _, c := range []struct {
		opt  Options
		file string
	}{
		{Options{Columns: map[string]string{"price": "deferred revenue"}}, own},
		{Options{Layout: "coffer"}, own},
		{Options{}, exported},
		{Options{}, spreadsheet},
	} {
		c.opt.Kind = Wallets
		checkOutcome(t, c.file, outcome(t, c.opt, c.file), "balanceMinor:500, & priceMinor:400, & priceCurrency:USD & !warning")
	}

	checkOutcome(t, own, outcome(t, Options{Kind: Wallets}, own), "warning: & --column price=")
}
