package importer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

var kindWords = map[string]cofferv1.CodeKind{
	"":         cofferv1.CodeKind_CODE_KIND_UNSPECIFIED,
	"shared":   cofferv1.CodeKind_CODE_KIND_SHARED,
	"unique":   cofferv1.CodeKind_CODE_KIND_UNIQUE,
	"giftcard": cofferv1.CodeKind_CODE_KIND_GIFT_CARD,
}

func (f *File) parse(in *table.Row) *row {
	r := &row{File: f, in: in}
	switch {
	case in.Err != nil:
		r.failf("%w", in.Err)
	case f.opt.Kind == Usage:
		r.parseOrder()
	case !r.passesFilters(), !r.isNoTotal():
	case f.opt.Kind == Codes:
		r.parseCode()
	case f.opt.Kind == Wallets:
		r.parseBalance()
	default:
		r.parseCustomer()
	}

	if in.Err == nil && r.skipped == "" {
		r.checkFormulas()
	}
	return r
}

// checkFormulas also covers the payload and the attributes, which the table's reader does not know.
func (r *row) checkFormulas() {
	for i := range r.in.Cells {
		if r.Mapping[i].Key == "" {
			continue
		}

		if err := r.in.At(i).Check(); err != nil {
			r.failf("%w", err)
		}
	}
}

func (r *row) add(identity, label string, record *cofferv1.ImportRecord) *item {
	it := &item{ImportRecord: record, line: r.in.Line, identity: identity, label: label}
	if identity != "" { // a row without one has a problem
		r.items = append(r.items, it)
	}
	return it
}

func (r *row) passesFilters() bool {
	for _, i := range r.filters {
		heading, cell := r.Mapping[i].Name, r.in.Cells[i]
		if values := r.layout.Only[table.Fold(heading)]; values != nil && !table.Among(cell, values) {
			r.skipped = heading + " is not " + values[0]
			r.withdrawn = cell != "" // further lines of an order leave its state empty
			return false
		}
		if values := r.layout.Require[table.Fold(heading)]; values != nil && !table.Among(cell, values) {
			r.failf("%s %.40q cannot be carried over; remove the row, and create what it describes separately", heading, cell)
		}
	}
	return true
}

func (r *row) parseCustomer() {
	customer := r.person(r.id("customer"))
	if customer == "" {
		r.failf("customer must not be empty")
	}
	identity := customer
	if !r.opt.KeepIDs {
		identity = foldEmail(customer)
	}
	code := &cofferv1.CodeRecord{Customer: customer}
	r.add(identity, "customer "+customer, &cofferv1.ImportRecord{Record: &cofferv1.ImportRecord_Code{Code: code}})
}

func (r *row) parseCode() {
	if r.text("state") == "REUSED" {
		r.skipped = "a later code has the same text"
		return
	}
	if r.isTitle() {
		r.skipped = "looks like the title of an automatic discount; pass --keep-ids if it is a code"
		return
	}

	text, canonical := r.code(false)
	budget := r.id("budget")
	r.firstBudget = cmp.Or(r.firstBudget, budget)
	if r.opt.Budget != "" && budget != "" && budget != r.firstBudget {
		r.failf("budget %.60q is not that of the first row; name no budget, so that each code goes to its own", budget)
	}
	kind, ok := kindWords[table.Fold(r.text("kind"))]
	if !ok {
		r.failf("kind %.40q is unknown (allowed: shared, unique, gift_card)", r.text("kind"))
	}
	c := &cofferv1.CodeRecord{
		Code: text, Budget: cmp.Or(r.opt.Budget, budget), Kind: kind, State: codeState(r.state()), Terms: r.terms(),
		Used: r.count("used", 0), Customer: r.person(r.id("customer")), ClaimKey: r.raw("claim_key"), BatchId: r.opt.Batch,
	}
	if r.flag("redeemed") {
		c.Used = max(c.Used, 1)
	}
	r.setMaximum(c)
	r.offerToClaims(c)

	if r.hasDiscountColumns() {
		r.readDiscount(c)
	}
	translated := r.opt.Translate && r.translate(c)
	r.noteUnpriced(c)
	it := r.add(canonical, "code "+coupon.Mask(text), &cofferv1.ImportRecord{Record: &cofferv1.ImportRecord_Code{Code: c}})
	it.translated = translated

	it.problemIfNew = r.doubtAboutSingleUse(c)
	if it.problemIfNew != "" && !r.opt.Update {
		r.failf("%s", it.problemIfNew)
	}
}

// doubtAboutSingleUse says why a code without a maximum, which could be used once, seems to be meant for more. It returns ""
// if nothing suggests that.
func (r *row) doubtAboutSingleUse(c *cofferv1.CodeRecord) string {
	const advice = "and has no maximum; add a column max_uses, or pass --uses or --unlimited"
	isSingleUse := c.Terms.Uses == nil && c.Kind == cofferv1.CodeKind_CODE_KIND_UNSPECIFIED && !r.has("max_uses")

	switch {
	case !isSingleUse || !isRedeemable(c.State):
		return ""
	case c.Used > 1:
		return fmt.Sprintf("the code was used %d times, %s", c.Used, advice)
	case r.limitsCustomers(c) && c.Customer == "":
		return "the code has a limit per customer, as shared codes do, " + advice
	}
	return ""
}

func (r *row) limitsCustomers(c *cofferv1.CodeRecord) bool {
	return r.text("per_customer") != "" && c.Terms.GetUsesPerCustomer() > 0
}

// terms reads the terms other than the maximum of uses.
func (r *row) terms() *cofferv1.CodeTerms {
	defaults := r.opt.Terms
	duration := func(field string, fallback *durationpb.Duration) *durationpb.Duration {
		return durationpb.New(time.Duration(r.count(field, fallback.AsDuration().Milliseconds())) * time.Millisecond)
	}
	t := &cofferv1.CodeTerms{
		StartTime:         cmp.Or(r.time("starts", dayStart), defaults.GetStartTime()),
		EndTime:           cmp.Or(r.time("ends_utc", r.endHour()), r.time("ends", r.endHour()), defaults.GetEndTime()),
		ValidFor:          duration("valid_for_ms", defaults.GetValidFor()),
		Notice:            duration("notice_ms", defaults.GetNotice()),
		ClaimsPerCustomer: r.count("claims_per_customer", defaults.GetClaimsPerCustomer()),
		Events:            r.flag("events") || defaults.GetEvents(),
		Fold:              r.flag("fold") || defaults.GetFold(),
		NoClaims:          defaults.GetNoClaims(),
		Payload:           defaults.GetPayload(),
	}

	// An export shows a campaign's discount as the payload of its codes. A stored copy would no longer follow the campaign.
	if r.text("payload") != "" && !r.flag("payload_inherited") {
		t.Payload = r.cell("payload").Unrounded()
	}
	if s := r.text("per_customer"); s == "" || !r.isUnlimited(s) {
		t.UsesPerCustomer = r.count("per_customer", defaults.GetUsesPerCustomer())
	}
	rules := map[string]string{}
	for _, i := range r.payload {
		if cell := r.in.At(i).Unrounded(); !table.IsNull(cell) {
			rules[payloadKey(r.Mapping[i].Name)] = cell
		}
	}
	if len(rules) > 0 {
		text, _ := json.Marshal(rules) // cannot fail for strings
		t.Payload = string(text)
	}
	return t
}

func (r *row) isUnlimited(s string) bool {
	return slices.Contains(r.layout.Unlimited, strings.ToLower(s))
}

// setMaximum sets the maximum of uses. It makes a code without a kind or holder shared if the maximum is not 1, and the
// file states that maximum or a limit per customer.
func (r *row) setMaximum(c *cofferv1.CodeRecord) {
	cell, noKind := r.text("max_uses"), c.Kind == cofferv1.CodeKind_CODE_KIND_UNSPECIFIED
	if r.opt.Terms != nil {
		c.Terms.Uses = r.opt.Terms.Uses
	}
	switch {
	case !r.has("max_uses"):
		if c.Terms.Uses == nil || !r.limitsCustomers(c) {
			return
		}
	case r.isUnlimited(cell):
		c.Terms.Uses = new(int64(coupon.Unlimited))
	case cell != "" && (cell != "0" || !noKind):
		c.Terms.Uses = new(r.count("max_uses", 0))
	case c.Terms.Uses == nil && noKind:
		r.failf("%s %q may or may not mean unlimited; pass --unlimited or --uses for such rows", r.heading("max_uses"), cell)
	}
	if noKind && c.Customer == "" && c.Terms.GetUses() != 1 {
		c.Kind = cofferv1.CodeKind_CODE_KIND_SHARED
	}
}

func (r *row) parseBalance() {
	b := &cofferv1.BalanceRecord{
		Wallet: cmp.Or(r.id("wallet"), r.id("customer")), Grant: r.raw("grant"), Currency: r.currency(),
		ExpireTime: r.time("ends", r.endHour()), Kinds: splitList(r.text("kinds")),
	}
	b.BalanceMinor = new(r.amount("balance", b.Currency))
	if b.GetBalanceMinor() < 0 {
		r.failf("%s %q is negative; a debt cannot be imported, so remove the row and collect the debt separately, or settle it and export again", r.heading("balance"), r.text("balance"))
	}
	if r.hasNumber("reserved") && r.amount("reserved", b.Currency) != 0 {
		r.failf("the wallet has open holds; export it again once they have ended")
	}
	if strings.Contains(b.Wallet, "@") && !r.opt.KeepIDs {
		r.failf("wallet %.60q is an e-mail address, which would stay in the ledger for good; use an ID, or pass --keep-ids", b.Wallet)
	}
	if r.opt.LowerEmails {
		b.Wallet = foldEmail(b.Wallet)
	}
	b.Free = r.flag("free")
	r.parsePrice(b)
	if r.hasNumber("priority") {
		b.Priority = new(uint32(min(r.count("priority", 0), ledger.MaxPriority+1)))
	}
	text, identity := r.code(b.Wallet != "" || !r.has("code"))
	label, state, starts := "code "+coupon.Mask(text), r.state(), r.time("starts", dayStart)
	if b.Wallet != "" {
		if identity != "" { // the code must not repeat either
			r.add(identity, label, nil)
		}
		identity, label = "\x00"+foldEmail(b.Wallet)+"\x00"+b.Grant, "wallet "+b.Wallet
	} else if !r.has("code") {
		r.failf("wallet must not be empty")
	}
	it := r.add(identity, label, &cofferv1.ImportRecord{Record: &cofferv1.ImportRecord_Balance{Balance: b}})
	if state == used && b.GetBalanceMinor() > 0 {
		r.failf("%s is %s but has a balance; correct one of the two", label, r.text("state"))
	}

	if text == "" {
		b.StartTime, b.Expired = starts, state == expired

		// A closed wallet still owes its balance. A cancelled credit does not, and its wallet may have others.
		b.Frozen = codeState(state) == paused || table.Fold(r.text("state")) == "closed"
		b.Disabled = state == revoked && !b.Frozen
	} else {
		terms := &cofferv1.CodeTerms{StartTime: starts, EndTime: b.ExpireTime}
		b.Code = &cofferv1.CodeRecord{Code: text, Customer: r.person(r.id("holder")), Terms: terms}
		b.Disabled = state == disabled
		if !isRedeemable(state) && state != used { // an empty card stays valid, so that it can be topped up
			b.Code.State = codeState(state)
		}
	}

	if b.Disabled || b.Expired { // a void balance is reported, but not imported
		it.ended, b.BalanceMinor = b.GetBalanceMinor(), new(int64(0))
	}
}

// parsePrice reads the deferred revenue of a balance, if the row has it.
func (r *row) parsePrice(b *cofferv1.BalanceRecord) {
	if !r.hasNumber("price") {
		return
	}

	currency := strings.ToUpper(cmp.Or(r.text("price_currency"), b.Currency))
	price := r.amount("price", currency)
	lacksCurrency := r.has("price_currency") && r.text("price_currency") == ""

	switch {
	case price == 0 && (b.Free || lacksCurrency): // as an export writes credits without a price
	case !ledger.IsCurrency(currency):
		r.failf("the price is in %.20q, which is not a currency; add a column \"price currency\"", currency)
	default:
		b.PriceMinor, b.PriceCurrency = &price, currency
	}
}

func splitList(s string) (values []string) {
	for value := range strings.SplitSeq(s, ",") {
		if value = strings.TrimSpace(value); value != "" {
			values = append(values, value)
		}
	}
	return values
}
