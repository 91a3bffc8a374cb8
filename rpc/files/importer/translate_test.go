package importer

import (
	"errors"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

func translating(currency string) Options {
	return Options{Kind: Codes, Translate: true, GetBudget: func(string) (*cofferv1.Budget, error) {
		return &cofferv1.Budget{Currency: currency}, nil
	}}
}

func TestTranslation(t *testing.T) {
	const (
		woo = "post_title,discount_type,coupon_amount,free_shipping,minimum_amount,maximum_amount,product_ids,exclude_sale_items," +
			"individual_use,product_brands¶A1,"
		shopify = "Name,Times Used In Total,Value,Value Type,Type,Discount Class,Minimum Purchase Requirements,Combines with Order Discounts¶A1,0,"
		left    = "warning: & cannot be translated & "
	)

	for _, c := range []struct{ currency, file, want string }{
		{"EUR", woo + "percent,20,no,,,,no,yes,", "payload:{percent:20,minimum_minor:0,cap_minor:null} & !warning"},
		{"EUR", woo + `Percentage discount,"12,5",false,0.00,0.00,[],false,false,a:0:{}`, "payload:{percent:12.5,minimum_minor:0,cap_minor:null}"},
		{"EUR", woo + "fixed_cart,7,,50,,,,,", "payload:{amount_minor:700,minimum_minor:5000,cap_minor:null}"},
		{"JPY", woo + "fixed_cart,700.00,,5000,,,,,", "payload:{amount_minor:700,minimum_minor:5000,cap_minor:null}"},
		{"EUR", woo + "fixed_cart,0,yes,30,,,,,", "payload:{free_shipping:true,minimum_minor:3000,cap_minor:null}"},
		{"EUR", woo + "percent,10,yes,,,,,,", "payload:{percent:10,free_shipping:true,minimum_minor:0,cap_minor:null} & !warning"},
		{"EUR", woo + "percent,50,,,,7,,,", left + `product_ids:7 & "product_ids"`},
		{"EUR", woo + "percent,50,,,100,,,,", left + `"maximum_amount"`},
		{"EUR", woo + "percent,50,,,,,yes,,", left + `"exclude_sale_items"`},
		{"EUR", woo + "percent,50,,,,,,,12", left + `"product_brands"`},
		{"EUR", woo + "fixed_product,5,,,,,,,", left + "not a discount on the order"},
		{"EUR", woo + "percent,120,,,,,,,", "problem: & from 0 to 100"},
		{"EUR", woo + "fixed_cart,-5,,,,,,,", "problem: & negative"},
		{"EUR", woo + "fixed_cart,1.000,,,,,,,", "problem: & thousands separator & --decimal-point"},

		{"EUR", shopify + "-15.0,percentage,Amount Off,order,40.0,1", "payload:{percent:15,minimum_minor:4000,cap_minor:null} & !translated"},
		{"EUR", shopify + "-7.5,fixed_amount,Amount Off,order,,", "payload:{amount_minor:750,minimum_minor:0,cap_minor:null}"},
		{"EUR", shopify + "-100.0,percentage,Free Shipping,shipping,,", "payload:{free_shipping:true,minimum_minor:0,cap_minor:null}"},
		{"EUR", shopify + "-15.0,percentage,Amount Off,order,2,", left + "number of items"},
		{"EUR", shopify + "-15.0,percentage,Amount Off,product,,", left + "discount_class:product"},
		{"EUR", shopify + "-100.0,percentage,Buy X Get Y,product,,", left + "Discount Class"},
		{"EUR", shopify + "-100.0,percentage,,,,", left + "Discount Class"},
		{"EUR", shopify + ",,,,,", left + "payload:{}"},

		{"EUR", "code,payload¶A1,x", "problem: --translate needs"},
	} {
		opt := translating(c.currency)
		opt.NoCombining, opt.AllShipping = true, true
		checkOutcome(t, c.file, outcome(t, opt, c.file), c.want)
	}
}

func TestTranslationReadsAValueOrStops(t *testing.T) {
	const (
		woo     = "post_title,discount_type,coupon_amount,free_shipping,minimum_amount,exclude_sale_items,individual_use¶A1,"
		shopify = "Name,Times Used In Total,Value,Value Type,Type,Discount Class,Minimum Purchase Requirements¶A1,0,"
		percent = ",percentage,Amount Off,order,"
		amount  = ",fixed_amount,Amount Off,order,"
		stops   = "problem: & !code:A1 & "
	)

	for file, want := range map[string]string{
		shopify + "−12.5" + percent:         "payload:{percent:12.5,minimum_minor:0,cap_minor:null}",
		shopify + "'−12.5" + percent:        "payload:{percent:12.5,minimum_minor:0,cap_minor:null}",
		shopify + "–12.5" + percent:         "payload:{percent:12.5,minimum_minor:0,cap_minor:null}",
		shopify + "－１２．５％" + percent:        "payload:{percent:12.5,minimum_minor:0,cap_minor:null}",
		shopify + "(12.5)" + percent:        "payload:{percent:12.5,minimum_minor:0,cap_minor:null}",
		shopify + "12.5-" + percent:         "payload:{percent:12.5,minimum_minor:0,cap_minor:null}",
		shopify + `"− 12,5 %"` + percent:    "payload:{percent:12.5,minimum_minor:0,cap_minor:null}",
		shopify + "-12.125" + percent:       "payload:{percent:12.125,minimum_minor:0,cap_minor:null}",
		shopify + "−7.50" + amount:          "payload:{amount_minor:750,minimum_minor:0,cap_minor:null}",
		shopify + "(7.50)" + amount:         "payload:{amount_minor:750,minimum_minor:0,cap_minor:null}",
		woo + "percent,10,FALSCH,,FALSCH,1": "payload:{percent:10,minimum_minor:0,cap_minor:null}",

		shopify + "-0" + percent:                      stops + `Value "-0" is no discount`,
		shopify + "-0.00" + amount:                    stops + `Value "-0.00" is no discount`,
		woo + "percent,-0,no,,,1":                     stops + `coupon_amount "-0" is no discount`,
		woo + "fixed_cart,0,no,,,1":                   stops + `coupon_amount "0" is no discount`,
		shopify + "ten" + percent:                     stops + `Value "ten"`,
		shopify + "#VALUE!" + percent:                 stops + `Value "#VALUE!"`,
		shopify + "1e1" + percent:                     stops + `Value "1e1"`,
		shopify + percent:                             stops + `Value ""`,
		shopify + amount:                              stops + `Value ""`,
		shopify + "-$7.50" + amount:                   stops + "the currency is EUR",
		shopify + "-10" + percent + "forty":           stops + `"forty"`,
		shopify + "-10,Prozent,Amount Off,order,":     stops + `Value Type "Prozent"`,
		shopify + "-10,percentage,Rabatt,order,":      stops + `Type "Rabatt"`,
		shopify + "-10,percentage,Amount Off,Bestel,": stops + `Discount Class "Bestel"`,
		woo + "percent,−10,,,,1":                      stops + "negative",
		woo + "percent,NaN,,,,1":                      stops + "coupon_amount has no number",
		woo + "fixed_cart,,no,,,1":                    stops + "coupon_amount has no number",
		woo + "percent,10,maybe,,,1":                  stops + `free_shipping "maybe"`,
		woo + "percent,10,,,,maybe":                   stops + `individual_use "maybe"`,
		woo + "percent,10,,some,,1":                   stops + `minimum_amount "some"`,
	} {
		checkOutcome(t, file, outcome(t, translating("EUR"), file), want+" & !warning: HoldCart")
	}

	const thousand = woo + "fixed_cart,1.000,,,,1"
	opt := translating("EUR")
	opt.Numbers = table.NewNumbers(true, false)
	checkOutcome(t, thousand, outcome(t, opt, thousand), "payload:{amount_minor:100000,minimum_minor:0,cap_minor:null}")
}

func TestTranslationStopsAtAChangeOfMeaning(t *testing.T) {
	const (
		woo     = "post_title,discount_type,coupon_amount,free_shipping,individual_use,date_expires¶A1,"
		shopify = "Name,Times Used In Total,Value,Value Type,Type,Discount Class," +
			"Combines with Order Discounts,Combines with Product Discounts,Combines with Shipping Discounts,Status¶A1,0,"
		tenOff    = "-10.0,percentage,Amount Off,order,"
		combining = "problem: & --no-combining & !--all-shipping & !code:A1 & "
		shipping  = "problem: & --all-shipping & !--no-combining & !code:A1"
	)

	for file, want := range map[string]string{
		woo + "percent,10,no,no,":           combining + "individual_use",
		woo + "percent,10,,,":               combining + "individual_use",
		woo + "percent,10,no,yes,":          "payload:{percent:10,minimum_minor:0,cap_minor:null}",
		woo + "percent,10,no,no,2020-01-01": "payload:{percent:10,minimum_minor:0,cap_minor:null}",
		woo + "fixed_cart,0,yes,yes,":       shipping,

		shopify + tenOff + ",,1,Active":                                 combining + "Combines with Shipping Discounts",
		shopify + tenOff + ",true,,Active":                              combining + "Combines with Product Discounts",
		shopify + tenOff + "1,,,Disabled":                               combining + "Combines with Order Discounts",
		shopify + tenOff + "1,1,1,Expired":                              "payload:{percent:10,minimum_minor:0,cap_minor:null}",
		shopify + tenOff + "false,0,,Active":                            "payload:{percent:10,minimum_minor:0,cap_minor:null}",
		shopify + "-100.0,percentage,Free Shipping,shipping,,,,Active":  shipping,
		shopify + "-100.0,percentage,Free Shipping,shipping,1,,,Active": "problem: & --all-shipping & --no-combining",
	} {
		checkOutcome(t, file, outcome(t, translating("EUR"), file), want)
	}
}

func TestTranslationNeedsTheCurrency(t *testing.T) {
	const file = "post_title,discount_type,coupon_amount¶A1,fixed_cart,7"

	opt := translating("")
	opt.GetBudget = func(string) (*cofferv1.Budget, error) { return nil, errors.New("it does not exist") }
	checkOutcome(t, file, outcome(t, opt, file), `problem: the currency of budget "B" & it does not exist & !warning`)
}

func TestWarningNamesTheFlag(t *testing.T) {
	for file, want := range map[string]string{
		"post_title,discount_type,coupon_amount¶A1,percent,20": "coupon_amount:20 & unpriced: & --translate",
		"code,payload¶A1,x": "unpriced: & !--translate",
	} {
		checkOutcome(t, file, outcome(t, Options{Kind: Codes}, file), want)
	}
}

func TestNoWarningAboutCodesThatInherit(t *testing.T) {
	opt := Options{Kind: Codes, GetBudget: func(string) (*cofferv1.Budget, error) {
		return &cofferv1.Budget{Discount: &cofferv1.Discount{Percent: 10}}, nil
	}}

	for file, want := range map[string]string{"code¶A1": "code:A1 & !unpriced", "code,payload¶A1,¶A2,x": "unpriced: & line 3"} {
		checkOutcome(t, file, outcome(t, opt, file), want)
	}

	opt.GetBudget = func(string) (*cofferv1.Budget, error) { return &cofferv1.Budget{}, nil }
	checkOutcome(t, "a campaign without a discount", outcome(t, opt, "code¶A1"), "unpriced: & line 2")
}

func TestInheritedPayloadsAreNotStored(t *testing.T) {
	const file = `code,payload,payload_inherited¶A1,"{""percent"":10}",true¶A2,"{""percent"":20}",false`
	checkOutcome(t, file, outcome(t, Options{Kind: Codes}, file), "code:A1 & !percent:10 & percent:20")
}

// A code that stood alone in the old system must not start to stack because its campaign does.
func TestTranslationFollowsACombiningCampaign(t *testing.T) {
	const woo = "post_title,discount_type,coupon_amount,individual_use¶A1,percent,10,"
	opt := translating("EUR")
	opt.GetBudget = func(string) (*cofferv1.Budget, error) {
		return &cofferv1.Budget{Currency: "EUR", Discount: &cofferv1.Discount{Percent: 5, Combines: true}}, nil
	}

	for file, want := range map[string]string{woo + "no": "payload:{percent:10, & !problem", woo + "yes": "problem: & without --combines"} {
		checkOutcome(t, file, outcome(t, opt, file), want)
	}
}

func TestColumnsOfADiscount(t *testing.T) {
	opt := translating("EUR")
	opt.Translate = false

	for file, want := range map[string]string{
		"code,Percent Off¶A1,15 %":                 "payload:{percent:15} & !unpriced",
		"code;percent;cap¶A1;12,5;30":              "payload:{percent:12.5,cap_minor:3000}",
		"code,amount off,minimum,cap¶A1,7.50,0,":   "payload:{amount_minor:750,minimum_minor:0}",
		"code,amount_minor,minimum_minor¶A1,750,5": "payload:{amount_minor:750,minimum_minor:5}",
		"code,free_shipping,cap¶A1,yes,0":          "payload:{free_shipping:true,cap_minor:null}",
		"code,percent¶A1,":                         "code:A1 & !payload",

		"code,percent¶A1,0":               "problem: & takes nothing off",
		"code,percent¶A1,0.15":            "problem: & may be a fraction",
		"code,percent¶A1,0.5%":            "payload:{percent:0.5}",
		"code,percent¶A1,120":             "problem: & is not from 0 to 100",
		"code,percent¶A1,n/a":             "problem: & is not a percentage",
		"code,percent,amount off¶A1,10,5": "problem: & both a percentage and an amount",
		"code,percent,payload¶A1,10,x":    "problem: & another payload",
		"code,discount¶A1,10%":            "problem: & percent",
	} {
		checkOutcome(t, file, outcome(t, opt, file), want)
	}
}
