package importer

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/table"
)

const (
	active  = cofferv1.CodeState_CODE_STATE_ACTIVE
	used    = cofferv1.CodeState_CODE_STATE_USED
	expired = cofferv1.CodeState_CODE_STATE_EXPIRED
	revoked = cofferv1.CodeState_CODE_STATE_REVOKED
	paused  = cofferv1.CodeState_CODE_STATE_PAUSED
)

// stateWords lists the folded words for each state.
var stateWords = map[cofferv1.CodeState][]string{
	cofferv1.CodeState_CODE_STATE_IN_STOCK: {"instock", "unassigned", "available", "unused", "new"},

	active: {
		"active", "enabled", "valid", "open", "publish", "published", "scheduled", "issued", "assigned", "sent",
		"unredeemed", "partiallyused", "partiallyredeemed",
	},
	used:    {"used", "usedup", "redeemed", "fullyredeemed", "spent", "consumed", "depleted", "exhausted"},
	paused:  {"paused", "draft"},
	expired: {"expired", "ended"},
	revoked: {
		"revoked", "disabled", "deactivated", "inactive", "invalid", "cancelled", "canceled", "void", "voided", "blocked",
		"deleted", "archived", "trash", "frozen", "closed",
	},
}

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
	case !r.passesFilters():
	case f.opt.Kind == Codes:
		r.parseCode()
	case f.opt.Kind == Wallets:
		r.parseBalance()
	case f.opt.Kind == Usage:
		r.parseUsage()
	default:
		r.parseCustomer()
	}
	return r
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
			return false
		}
		if values := r.layout.Require[table.Fold(heading)]; values != nil && !table.Among(cell, values) {
			r.failf("%s %.40q cannot be carried over; remove the row, or pass --ignore-column %[1]q", heading, cell)
		}
	}
	return true
}

// state combines the columns that give a state. The most final one wins.
func (r *row) state() (state cofferv1.CodeState) {
	word := table.Fold(r.text("state"))
	for s, words := range stateWords {
		if slices.Contains(words, word) {
			state = s
		}
	}
	switch {
	case word == "":
	case state != 0:
		r.hasStates = true
	case r.isStateLabel(word):
		r.noteStateLabel(r.text("state"))
	default:
		r.failf("%s %.40q is not a state (allowed: active, in_stock, used, expired, revoked); "+
			"map a column of yes and no with --column active=NAME", r.heading("state"), r.text("state"))
	}
	if r.has("active") && r.text("active") == "" {
		r.failf("%s is empty (allowed: yes or no)", r.heading("active"))
	}
	switch {
	case r.flag("disabled"), r.has("active") && !r.flag("active"):
		return revoked
	case r.flag("expired") && state != revoked:
		return expired
	}
	return state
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
		r.hasStates = true
		r.skipped = "a later code has the same text"
		return
	}
	text, canonical := r.code(false)
	budget := r.id("budget")
	r.firstBudget = cmp.Or(r.firstBudget, budget)
	if r.opt.Budget != "" && budget != "" && budget != r.firstBudget {
		r.failf("budget %.60q is not that of the first row; name no budget, or pass --ignore-column budget", budget)
	}
	kind, ok := kindWords[table.Fold(r.text("kind"))]
	if !ok {
		r.failf("kind %.40q is unknown (allowed: shared, unique, gift_card)", r.text("kind"))
	}
	c := &cofferv1.CodeRecord{
		Code: text, Budget: cmp.Or(r.opt.Budget, budget), Kind: kind, State: r.state(), Terms: r.terms(),
		Used: r.count("used", 0), Customer: r.person(r.id("customer")), ClaimKey: r.raw("claim_key"), BatchId: r.opt.Batch,
	}
	if r.flag("redeemed") {
		c.Used = max(c.Used, 1)
	}
	r.setMaximum(c)
	r.add(canonical, "code "+coupon.Mask(text), &cofferv1.ImportRecord{Record: &cofferv1.ImportRecord_Code{Code: c}})
}

// terms reads the terms other than the maximum of uses.
func (r *row) terms() *cofferv1.CodeTerms {
	defaults := r.opt.Terms
	duration := func(field string, fallback *durationpb.Duration) *durationpb.Duration {
		return durationpb.New(time.Duration(r.count(field, fallback.AsDuration().Milliseconds())) * time.Millisecond)
	}
	t := &cofferv1.CodeTerms{
		StartTime:         cmp.Or(r.time("starts", dayStart), defaults.GetStartTime()),
		EndTime:           cmp.Or(r.time("ends", dayEnd), defaults.GetEndTime()),
		ValidFor:          duration("valid_for_ms", defaults.GetValidFor()),
		Notice:            duration("notice_ms", defaults.GetNotice()),
		ClaimsPerCustomer: r.count("claims_per_customer", defaults.GetClaimsPerCustomer()),
		Events:            r.flag("events") || defaults.GetEvents(),
		Fold:              r.flag("fold") || defaults.GetFold(),
		NoClaims:          defaults.GetNoClaims(),
		Payload:           cmp.Or(r.text("payload"), defaults.GetPayload()),
	}
	if s := r.text("per_customer"); s == "" || !r.isUnlimited(s) {
		t.UsesPerCustomer = r.count("per_customer", defaults.GetUsesPerCustomer())
	}
	rules := map[string]string{}
	for _, i := range r.payload {
		if cell := r.in.Cells[i]; !table.IsNull(cell) {
			rules[strings.ReplaceAll(strings.ToLower(r.Mapping[i].Name), " ", "_")] = cell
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

// setMaximum sets the maximum of uses. It makes a code without a kind or holder shared if its own maximum is not 1.
func (r *row) setMaximum(c *cofferv1.CodeRecord) {
	cell, noKind := r.text("max_uses"), c.Kind == cofferv1.CodeKind_CODE_KIND_UNSPECIFIED
	if r.opt.Terms != nil {
		c.Terms.Uses = r.opt.Terms.Uses
	}
	switch {
	case !r.has("max_uses"):
		if c.Terms.Uses == nil && noKind && c.Used > 1 && (c.State < used || c.State == paused) {
			r.failf("the code was used %d times, and has no maximum; add a column max_uses, or pass --uses or --unlimited", c.Used)
		}
		return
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
		ExpireTime: r.time("ends", dayEnd), Kinds: splitList(r.text("kinds")),
	}
	b.BalanceMinor = r.amount("balance", b.Currency)
	if b.BalanceMinor < 0 {
		r.failf("%s %q is negative; a debt cannot be imported", r.heading("balance"), r.text("balance"))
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
	switch {
	case state == used && b.BalanceMinor > 0:
		r.failf("%s is %s but has a balance; correct one of the two", label, r.text("state"))
	case text != "":
		b.Code = &cofferv1.CodeRecord{
			Code: text, Customer: r.person(r.id("holder")), Terms: &cofferv1.CodeTerms{StartTime: starts, EndTime: b.ExpireTime},
		}
		if state > used { // an empty card stays valid, so that it can be topped up
			b.Code.State = state
		}
	case state == expired:
		it.ended, b.BalanceMinor = b.BalanceMinor, 0
	default:
		b.StartTime, b.Frozen = starts, state == revoked || state == paused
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

func (r *row) parseUsage() {
	text, canonical := r.code(true)
	limits := slices.Concat(r.opt.Limits, splitList(r.text("limit")))
	customers := splitList(r.text("customers"))
	if !r.has("customers") {
		customers = []string{r.id("customer")}
	}
	if len(customers) == 0 || text == "" && r.text("limit") == "" && (r.has("code") || len(limits) == 0) {
		r.skipped = "nothing used"
		return
	}
	attributes, order, at := r.attributes(), r.id("order"), r.time("time", noon)
	for _, customer := range customers {
		u := &cofferv1.UsageRecord{
			Code: text, Limits: limits, Attributes: maps.Clone(attributes), UseTime: at, Uses: new(r.count("uses", 1)),
		}
		if customer != "" {
			u.Attributes[ledger.CustomerAttribute] = r.person(customer)
		}
		if r.hasNumber("amount") && r.currency() != "" {
			u.Currency = r.currency()
			n := r.amount("amount", u.Currency)
			u.AmountMinor = max(n, -n) // some systems write discounts as negative
		}
		// The ID is stored, and must not depend on the row's place in the file.
		occasion := order
		if order == "" {
			occasion = fmt.Sprintf("%d %q", at.GetSeconds(), u.Attributes)
		}
		u.UsageId = fmt.Sprintf("%.8x", sha256.Sum256([]byte(canonical+"\x00"+occasion)))
		record := &cofferv1.ImportRecord{Record: &cofferv1.ImportRecord_Usage{Usage: u}}
		r.add(u.UsageId+u.Currency+r.text("limit"), "order "+order, record).adds = order == ""
	}
}

func (r *row) attributes() map[string]string {
	attributes := map[string]string{}
	if s := r.text("attributes"); s != "" && json.Unmarshal([]byte(s), &attributes) != nil {
		r.failf("attributes %.60q is not a JSON object of strings", s)
	}
	for _, h := range r.Mapping {
		if name, ok := strings.CutPrefix(h.Key, attributePrefix); ok && r.text(h.Key) != "" {
			attributes[name] = r.id(h.Key)
		}
	}
	return attributes
}

// merge adds the usage of the earlier rows with the same identity. earlier may be nil.
func (it *item) merge(earlier *item) {
	it.merged = 1
	if earlier != nil {
		it.merged += earlier.merged
		*it.GetUsage().Uses += earlier.GetUsage().GetUses()
		it.GetUsage().AmountMinor += earlier.GetUsage().GetAmountMinor()
	}
}
