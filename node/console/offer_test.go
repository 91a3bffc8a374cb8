package console_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	newSpring    = "create-campaign?id=SPRING&amount=1000&currency=BRL&"
	springPage   = "budget?id=SPRING"
	changeSpring = "change-discount?id=SPRING"
)

// wantDue holds shoes for 80.00, four socks on sale for 20.00 and shipping of 5.00, as a first order.
func (o *office) wantDue(want int64, codes ...string) {
	o.Helper()
	order := fmt.Sprint("cart-", len(o.rows()))
	response := o.do("operator", fmt.Sprintf(`ReservationService/HoldCart {"order_id":%q,"currency":"BRL","automatic":true,"tags":["first-order"],"codes":%q,"lines":[`+
		`{"line_id":"shoes","quantity":1,"price_minor":8000,"tags":["shoes"]},{"line_id":"socks","quantity":4,"price_minor":2000,"tags":["sale"]},`+
		`{"line_id":"post","quantity":1,"price_minor":500,"shipping":true}]}`, order, codes))

	if got := o.valueOf("due_minor", response); got != fmt.Sprint(want) {
		o.Errorf("with the codes %q, %s are due, want %d", codes, got, want)
	}
}

// previewOf submits a form with some values changed, and returns the next step.
func (b *browser) previewOf(p *page, values ...string) *page {
	b.Helper()
	_, action, form := b.formOf(p, values...)
	return b.answer(b.PostForm(b.at+"/"+action, form))
}

func TestLaunchEachKind(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		offer, via     string
		values         []string
		sentence, note string
		lacks          []string
		due            int64
	}{
		{
			"percent", "automatic",
			[]string{"percent", "10", "except", "sale, tobacco,"},
			"10% off goods not tagged sale or tobacco, automatically and without a code.", "Without tags, nothing is excluded.",
			[]string{"off", "buy", "code", "codes"},
			9700,
		},
		{
			"percent", "shared",
			[]string{"percent", "25", "only", "shoes", "cap", "15", "shipping", "yes", "code", "SAVE"},
			"25% off goods tagged shoes, up to 15.00 BRL, and free shipping, with the code SAVE.", "must tag the goods with “shoes”",
			[]string{"off", "buy", "codes"},
			8500,
		},
		{
			"amount", "shared",
			[]string{"off", "7", "requires", "first-order", "code", "SAVE"},
			"7.00 BRL off, for carts tagged first-order, with the code SAVE.", "must tag the cart with “first-order”",
			[]string{"percent", "cap"},
			9800,
		},
		{
			"shipping", "automatic",
			[]string{"minimum", "100", "combines", "yes"},
			"Free shipping, from 100.00 BRL (combines with other discounts), automatically and without a code.", "it applies on top of them",
			[]string{"percent", "off", "shipping"},
			10000,
		},
		{
			"bundle", "shared",
			[]string{"buy", "2", "get", "1", "code", "SAVE"},
			"Buy 2, get 1 free, with the code SAVE.", "only one discount that does not combine",
			[]string{"off"},
			10000,
		},
		{
			"unit", "automatic",
			[]string{"off", "2", "only", "sale", "cap", "7"},
			"2.00 BRL off each unit of goods tagged sale, up to 7.00 BRL, automatically and without a code.", "no other campaign",
			[]string{"percent", "buy"},
			9800,
		},
		{
			"tiers", "automatic",
			[]string{"from1", "50", "off1", "5", "from2", "100", "off2", "12"},
			"5.00 BRL off from 50.00 BRL, or 12.00 BRL off from 100.00 BRL, automatically and without a code.", "do not count towards this one",
			[]string{"percent", "minimum"},
			9300,
		},
		{
			"tiers", "shared",
			[]string{"steps", "a percentage", "off1", "5", "from2", "101", "off2", "12", "code", "SAVE"},
			"5% off, or 12% off from 101.00 BRL, with the code SAVE.", "only one code that does not combine",
			[]string{"off"},
			10000,
		},
		{
			"gift", "automatic",
			[]string{"gift", "sale", "minimum", "75"},
			"A free gift tagged sale with a purchase, from 75.00 BRL, automatically and without a code.", "must tag the gift with “sale”",
			[]string{"off"},
			10000,
		},
		{
			"price", "automatic",
			[]string{"price", "12", "buy", "3", "only", "sale", "exclusive", "yes", "funders", "brand=70, shop=30"},
			"3 for 12.00 BRL among goods tagged sale (never on top of another discount, funded 70:30 by brand and shop), automatically", "even one that combines",
			[]string{"off", "get", "after"},
			10200,
		},
		{
			"percent", "automatic",
			[]string{"percent", "40", "min_units", "5", "max_units", "1", "after", "yes"},
			"40% off, on at most 1 unit, from 5 units after other discounts, automatically and without a code.", "no other campaign",
			[]string{"price"},
			10300,
		},
		{
			"tiers", "automatic",
			[]string{"steps", "a percentage", "units1", "3", "off1", "5", "units2", "5", "off2", "10"},
			"5% off from 3 units, or 10% off from 5 units, automatically and without a code.", "do not count towards this one",
			[]string{"min_units"},
			9500,
		},
		{
			"amount", "single-use",
			[]string{"off", "5", "codes", "3"},
			"5.00 BRL off, with a single-use code.", "3 random single-use codes",
			[]string{"code"},
			10500,
		},
		{
			"shop", "shared",
			[]string{"code", "SAVE"},
			"A discount that your shop prices, with the code SAVE.", "so a cart refuses the code",
			[]string{"percent", "minimum", "combines"},
			10500,
		},
	} {
		t.Run(tc.offer+"/"+tc.via, func(t *testing.T) {
			t.Parallel()
			o := newOffice(t)
			b := o.browserOf(t, "marketing")

			form := b.previewOf(b.open("create-campaign"), "offer", tc.offer, "via", tc.via)
			form.lacks(t, `role="alert"`, "<details open")
			for _, name := range tc.lacks {
				form.lacks(t, `name="`+name+`"`)
			}

			preview := b.previewOf(form, append(tc.values, "id", "SPRING", "amount", "1000", "currency", "BRL")...)
			preview.has(t, tc.sentence, tc.note)
			b.fill(b.edit(preview)).has(t, "The campaign was launched.")

			if tc.via == "shared" {
				o.wantDue(tc.due, "SAVE")
			} else {
				o.wantDue(tc.due)
			}
		})
	}
}

func TestPreviewNamesTheCampaignsThatCompete(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	for id, fields := range map[string]string{
		"SHOES":  `"currency":"BRL","discount":{"percent":20,"only":["shoes"],"automatic":true}`,
		"BOOKS":  `"currency":"BRL","discount":{"percent":30,"only":["books"],"automatic":true}`,
		"FLYER":  `"currency":"BRL","discount":{"percent":10}`,
		"POST":   `"currency":"BRL","discount":{"free_shipping":true,"automatic":true}`,
		"ON-TOP": `"currency":"BRL","discount":{"percent":5,"combines":true,"automatic":true}`,
		"EURO":   `"currency":"EUR","discount":{"percent":50,"automatic":true}`,
		"LATER":  `"currency":"BRL","discount":{"percent":50,"automatic":true},"start_time":"2100-01-01T00:00:00Z"`,
	} {
		o.do("operator", fmt.Sprintf(`BudgetService/CreateBudget {"budget":%q,%s}`, id, fields))
	}
	b := o.browserOf(t, "marketing")

	shoes := b.open(newSpring + "offer=percent&via=automatic&percent=15&only=Shoes&until=2099-01-01T00:00")
	shoes.has(t, "Competes for goods with", "SHOES (20% off goods tagged shoes (automatic)); FLYER (10% off)")
	shoes.lacks(t, "BOOKS", "POST (", "ON-TOP", "EURO", "LATER", "Competes for shipping")

	post := b.open(newSpring + "offer=shipping&via=automatic&minimum=30")
	post.has(t, "Competes for shipping with", "POST (free shipping (automatic))")
	post.lacks(t, "Competes for goods")

	b.open("change-discount?id=BOOKS&offer=percent&percent=35&only=books&reason=more").has(t, "LATER (", "FLYER (")
}

func TestFormKeepsEveryTermThatItDoesNotChange(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ terms, sentence string }{
		"tiers for each unit": {
			`{"amount_minor":100,"per_unit":true,"tiers":[{"minimum_minor":1,"amount_minor":200},{"minimum_minor":2,"amount_minor":300},{"minimum_minor":3,"amount_minor":400}]}`,
			"1.00 BRL off each unit, or 2.00 BRL off each unit from 0.01 BRL, or 3.00 BRL off each unit from 0.02 BRL, or 4.00 BRL off each unit from 0.03 BRL",
		},
		"a price":        {`{"buy":3,"price_minor":2500,"max_units":6}`, "3 for 25.00 BRL, on at most 6 units"},
		"tiers by units": {`{"percent":5,"minimum_units":6,"tiers":[{"minimum_units":12,"percent":10}]}`, "5% off from 6 units, or 10% off from 12 units"},
		"a gift":         {`{"buy":2,"get":3,"gift_tags":["cap","hat"],"only":["shirt"],"percent":50}`, "3 gifts at 50% off tagged cap or hat with every 2 units of goods tagged shirt"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newOffice(t)
			o.do("operator", `BudgetService/CreateBudget {"budget":"SALE","currency":"BRL","discount":`+c.terms+`}`)
			b := o.browserOf(t, "marketing")

			form, values := b.open("change-discount?id=SALE"), []string{"cap", "9", "reason", "a cap"}
			if selected := regexp.MustCompile(`<option selected>(.*?)<`).FindStringSubmatch(form.body); selected != nil {
				values = append(values, "steps", selected[1])
			}
			b.fill(form, values...).has(t, c.sentence+", up to 9.00 BRL")
		})
	}
}

func TestOrderNamesTheFreeGoodsThatAReturnLeaves(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	b := o.browserOf(t, "operator")
	b.fill(b.open(newSpring + "offer=gift&via=automatic&get=1&gift=mug"))

	o.do("operator", `ReservationService/HoldCart {"order_id":"o","currency":"BRL","automatic":true,"lines":[`+
		`{"line_id":"shoes","price_minor":8000},{"line_id":"mug","price_minor":1200,"tags":["mug"]}]}`)
	o.do("operator", `ReservationService/CommitOrder {"order_id":"o","revision":1,"paid":true,"payment_id":"p","amount_minor":8000}`)
	b.open("order?id=o").lacks(t, "free goods")

	o.do("operator", `ReservationService/RefundOrder {"order_id":"o","refund_id":"r","lines":[{"line_id":"shoes","quantity":1}]}`)
	b.open("order?id=o").has(t, "Only free goods are left, which you may want to ask back", "mug")
}

func TestLaunchNeedsADiscount(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	b := o.browserOf(t, "marketing")
	token := b.open(newSpring + "percent=5&code=SAVE").field("form")
	before := len(o.rows())

	for query, want := range map[string]string{
		"offer=&code=SAVE":                                 `Choose a discount, or "Priced by the shop"`,
		"via=single-use&codes=5":                           `Choose a discount, or "Priced by the shop"`,
		"offer=other&code=SAVE":                            `Choose a discount, or "Priced by the shop"`,
		"offer=tiers&via=automatic&off1=5":                 "at least two steps",
		"offer=tiers&via=automatic&off1=5&off2=9":          "both fields of step 2",
		"offer=tiers&via=automatic&off1=5&from3=50&off3=9": "step 2 before step 3",
		"offer=tiers&via=automatic&off1=5&from2=50&off2=4": "step 2 gives no more than the step before it",
		"offer=gift&via=automatic&get=1&gift=,":            "the tag of the gift",
		"offer=gift&via=automatic&get=1&gift=mug&only=Mug": "cannot both earn a gift and be one",
		"offer=shop&via=automatic":                         "if the shop prices it",
		"offer=percent&code=SAVE&shipping=yes":             `Fill in the field "Percent off"`,
		"offer=bundle&code=SAVE&buy=2":                     `Fill in the field "Get"`,
		"offer=bundle&code=SAVE&buy=1001&get=1":            "from 1 to 1000",
		"offer=shipping&exclusive=yes&combines=yes":        "Check only one of the two",
		"offer=shipping&funders=brand":                     "a name and a whole weight",
		"offer=shipping&via=shared":                        "Enter the shared code",
		"offer=shipping&via=single-use":                    "Enter the number of single-use codes",
		"offer=shipping&only=a&except=A":                   `The tag "a" would select nothing`,
		"offer=shipping&only=" + strings.Repeat("a,", 17):  "16",
	} {
		p := b.send(newSpring+query, "form", token)
		if p.has(t, want); p.status != http.StatusBadRequest {
			t.Errorf("%s: status %d", query, p.status)
		}
	}
	if after := len(o.rows()); after != before {
		t.Errorf("the store had %d rows and has %d", before, after)
	}
}

func TestLaunchOffersTheUsualCurrency(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	for id, currency := range map[string]string{"A": "BRL", "B": "EUR", "C": "EUR", "D": "USD"} {
		o.do("operator", fmt.Sprintf(`BudgetService/CreateBudget {"budget":%q,"currency":%q}`, id, currency))
	}

	o.browserOf(t, "marketing").open("create-campaign?offer=percent&via=shared").
		has(t, `name="currency" value="EUR"`, `<option value="BRL">`, `<option value="USD">`, ">Preview<")
}

func TestChangeEachKind(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	b := o.browserOf(t, "marketing")
	b.fill(b.open(newSpring + "code=SAVE&percent=10&except=sale&combines=yes"))
	change := func(kind string, values ...string) *page {
		form := b.previewOf(b.open(changeSpring+"&offer=choose"), "offer", kind)
		return b.fill(form, append(values, "reason", "asked for")...)
	}

	b.perform(springPage, "change-discount", "percent", "15").has(t, "<b>15% off goods not tagged sale (combines with other discounts)</b>", "With a code",
		"Discount: 10% off goods not tagged sale (combines with other discounts) → 15% off goods not tagged sale (combines")
	o.wantDue(9300, "SAVE")
	b.previewOf(b.open(changeSpring), "reason", "r").has(t, "Change at least one value.")

	change("bundle", "buy", "1", "get", "1", "except", "", "combines", "").has(t, "<b>Buy 1, get 1 free</b>")
	o.wantDue(9500, "SAVE")
	change("shipping")
	o.wantDue(10000, "SAVE")

	change("amount", "off", "3", "automatic", "yes").has(t, "Automatic: no → yes")
	o.wantDue(10200)
	b.open("budgets").has(t, "3.00 BRL off (automatic)")

	b.previewOf(b.open(changeSpring+"&offer=shop"), "reason", "r").has(t, "Carts will refuse the codes")
	change("shop").has(t, "Priced by the shop", "Set the discount…")
	o.wantDue(10500, "SAVE")
}

func TestStaleFormKeepsACampaignsDiscount(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	b := o.browserOf(t, "marketing")
	b.fill(b.open(newSpring + "code=SAVE&percent=20"))

	stale := b.previewOf(b.open(changeSpring), "minimum", "50", "reason", "r")
	lower := b.previewOf(b.open(changeSpring), "percent", "5", "reason", "r")
	for range 2 {
		b.fill(lower).has(t, "The discount was saved.")
	}

	b.fill(stale).has(t, "The campaign has changed since you opened this form.", "now 5% off")
	o.wantDue(10000, "SAVE")
}

func TestChangeNamesAndClearsOwnDiscounts(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	b := o.browserOf(t, "marketing")
	b.fill(b.open(newSpring + "code=SAVE&percent=10"))
	b.perform(springPage, "add-codes", "code", "VIP", "percent", "20")
	o.do("operator", `CouponService/GenerateCodes {"budget":"SPRING","batch_id":"flyers","count":2,"terms":{"payload":"{\"amount_minor\":500}"}}`)

	preview := b.previewOf(b.open(changeSpring), "percent", "15", "reason", "r")
	preview.has(t, ">15% off. ", "Until now</dt><dd>10% off<", "<dd>VIP (20% off)</dd>", "<dd>flyers (5.00 BRL off)</dd>", `name="clear"`)
	b.fill(preview).has(t, "Instead, with VIP")
	o.wantDue(9000, "SAVE")
	o.wantDue(8500, "VIP")

	b.fill(b.previewOf(b.open(changeSpring), "percent", "12", "reason", "r"), "clear", "yes").lacks(t, "Instead, with VIP")
	o.wantDue(9300, "VIP")
}

func TestApprovalOfALaunchShowsItsOffer(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	b, approver := o.browserOf(t, "marketing"), o.browserOf(t, "approver")
	o.must(o.Approvals.SetPolicy(t.Context(), approval.Policy{Tenant: tenant, Rules: []approval.Rule{{Op: ledger.OpFund}}}, ledger.Caller{Person: "ana"}))
	id := b.fill(b.open(newSpring + "offer=percent&percent=90&code=SAVE")).url.Query().Get("id")

	for _, page := range []string{"approvals", "approval?id=" + id, "approve?seen=1&id=" + id} {
		approver.open(page).has(t, "90% off")
	}
}

func TestChangeOfDiscountNeedsApproval(t *testing.T) {
	t.Parallel()
	for _, op := range []ledger.Op{ledger.OpUpdate, ledger.OpLimit} {
		o := newOffice(t)
		b, approver := o.browserOf(t, "marketing"), o.browserOf(t, "approver")
		b.fill(b.open(newSpring + "offer=shop&code=SAVE&payload=%7B%22percent%22:10%7D"))
		o.must(o.Approvals.SetPolicy(t.Context(), approval.Policy{Tenant: tenant, Rules: []approval.Rule{{Op: op}}}, ledger.Caller{Person: "ana"}))

		preview := b.previewOf(b.open(changeSpring+"&offer=amount"), "off", "30", "except", "saldão", "combines", "yes", "reason", "r")
		preview.has(t, "This will wait for 1 approval.", "submit this form again after the approval")
		preview.lacks(t, `name="clear"`)
		id := b.fill(preview).url.Query().Get("id")

		const offer = "30.00 BRL off goods not tagged saldão (combines with other discounts)"
		request := approver.open("approval?id=" + id)
		request.has(t, "Change the discount of SPRING", "Requested offer", offer)
		request.lacks(t, "amount_minor")

		confirmation := approver.open("approve?seen=1&id=" + id)
		confirmation.has(t, offer)
		approver.fill(confirmation).has(t, "You approved the request.")
		o.wantDue(9500, "SAVE")

		cleared := b.fill(b.previewOf(b.open(changeSpring), "reason", "r"), "clear", "yes")
		o.wantDue(9500, "SAVE") // either rule also covers the code
		approver.perform("approval?"+cleared.url.RawQuery, "approve")
		o.wantDue(7500, "SAVE")
	}
}

func TestDiscountIsSetInAllRegions(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	b := o.browserOf(t, "marketing")
	o.do("operator", `BudgetService/CreateBudget {"budget":"SPRING","currency":"BRL","policy":{"region":"eu"}}`,
		`CouponService/CreateCode {"budget":"SPRING","code":"OLD","terms":{"payload":"{\"percent\":5}"}}`)

	preview := b.previewOf(b.open(changeSpring+"&offer=shipping"), "reason", "r")
	preview.has(t, "in all regions of the campaign", "Shared codes change in all regions")
	b.fill(preview).has(t, "<b>Free shipping</b>")
}

func TestRestrictedKeyIsOfferedNothingAutomatic(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	o.key(o.at, &cofferv1.CreateKeyRequest{Name: "brand", Roles: []string{"marketing"}, Budgets: []string{"SPRING"}})
	b := o.browserOf(t, "brand")

	b.open("create-campaign").lacks(t, `value="automatic"`)
	b.open(newSpring+"offer=shipping&via=automatic").has(t, "may not make a discount automatic", ">Preview<")
	b.open(newSpring+"code=SAVE&percent=10&funders=shop%3D1").has(t, "may not name the funders", ">Preview<")
	b.fill(b.open(newSpring + "code=SAVE&percent=10&except=sale"))
	b.open(changeSpring).lacks(t, `name="automatic"`)
	b.perform(springPage, "change-discount", "percent", "20")
	o.wantDue(8900, "SAVE")

	o.browserOf(t, "marketing").perform(springPage, "change-discount", "automatic", "yes")
	b.open(springPage).lacks(t, "Change the discount…")
	b.open(changeSpring).lacks(t, ">Preview<")
}

func TestCodesFollowTheirCampaign(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	b := o.browserOf(t, "operator")
	b.fill(b.open(newSpring + "code=SAVE&percent=10"))

	form := b.open("add-codes?id=SPRING")
	form.has(t, "The discount is the campaign's: 10% off.", `name="percent" value=""`)
	b.fill(form, "code", "RADIO").lacks(t, "HoldCart")
	b.fill(b.open("issue-code?id=SPRING&customer=c-1")).lacks(t, "HoldCart")
	b.perform("search?q=SAVE", "change-code", "until", "2099-01-01T00:00").has(t, "The campaign's: 10% off")

	b.perform(springPage, "change-discount", "percent", "15")
	o.wantDue(9000, "SAVE")
	o.wantDue(9000, "RADIO")
	if codes := o.do("operator", `CouponService/ListCodes {"budget":"SPRING"}`); strings.Count(codes, "payload_inherited") != 3 {
		t.Errorf("not all three codes inherit: %s", codes)
	}

	b.perform("search?q=SAVE", "change-code", "percent", "30")
	o.wantDue(7500, "SAVE")
	b.perform("search?q=SAVE", "change-code", "percent", "")
	o.wantDue(9000, "SAVE")
}

func TestCodeWithoutADiscountWarns(t *testing.T) {
	t.Parallel()
	o := newOffice(t)
	b := o.browserOf(t, "operator")
	b.fill(b.open(newSpring + "offer=shop&via=shared&code=BARE"))
	const none, unknown = "Neither the code nor its campaign has a discount", "not a discount that Coffer understands"

	code := b.open("search?q=BARE")
	code.has(t, none)
	change := b.open("change-code?" + code.url.RawQuery)
	b.previewOf(change, "uses", "5").has(t, none)
	b.previewOf(change, "percent", "5").lacks(t, none)

	for _, path := range []string{"add-codes?id=SPRING&code=MORE", "issue-code?id=SPRING&customer=c-1"} {
		form := b.open(path)
		form.has(t, "The campaign has no discount.")
		b.fill(form).has(t, "A cart finds no discount")
	}

	b.fill(b.open(changeSpring+"&offer=shipping"), "reason", "r")
	b.open("search?q=BARE").lacks(t, "HoldCart")
	b.fill(b.open("add-codes?id=SPRING"), "code", "OLD", "payload", `{"category":7}`).has(t, "A cart finds no discount")
	b.open("search?q=OLD").has(t, unknown)
}
