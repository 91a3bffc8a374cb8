package importer

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// usageIDBytes is the length of the hash that identifies a use.
const usageIDBytes = 8

func usageID(canonicalCode, occasion string) string {
	return fmt.Sprintf("%.*x", usageIDBytes, sha256.Sum256([]byte(canonicalCode+"\x00"+occasion)))
}

// parseOrder reads a row of usage. In an update, an order that no longer counts takes back the uses that it had.
func (r *row) parseOrder() {
	switch {
	case !r.passesFilters(), !r.orderCounts():
	case r.cancelled[r.in.Line]:
		r.skipped, r.withdrawn = "a later row cancels it", true
	default:
		r.parseUsage()
		return
	}
	if !r.withdrawn || !r.opt.Update {
		return
	}

	reason := r.skipped
	r.parseUsage()
	if len(r.problems) > 0 { // so it cannot have been imported
		r.items = nil
	}
	r.skipped, r.problems = reason, nil

	for _, it := range r.items {
		it.withdrawn = true
		it.GetUsage().Uses, it.GetUsage().AmountMinor = new(int64(0)), 0
	}
}

// orderCounts reads the state of a row's order.
func (r *row) orderCounts() bool {
	text := r.text("state")
	counts, known := orderWords[strings.TrimPrefix(table.Fold(text), "wc")] // WooCommerce writes wc-completed
	switch {
	case text == "", counts:
		return true
	case !known:
		r.failf("%s %.40q is not the state of an order; replace it with paid, refunded or cancelled", r.heading("state"), text)
		return true
	}

	r.skipped, r.withdrawn = r.heading("state")+" is "+strings.ToLower(text), true
	return false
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
	attributes, order, at := r.attributes(), r.order(), r.time("time", noon)
	for _, customer := range customers {
		u := &cofferv1.UsageRecord{
			Code: text, Limits: limits, Attributes: maps.Clone(attributes), UseTime: at, Uses: new(r.count("uses", 1)),
		}
		if customer != "" {
			u.Attributes[ledger.CustomerAttribute] = r.person(customer)
		}
		if r.hasNumber("amount") && r.currency() != "" && !r.cell("amount").IsCopy() { // a merged amount counts once
			u.Currency = r.currency()
			n := r.amount("amount", u.Currency)
			u.AmountMinor = max(n, -n) // some systems write discounts as negative
		}
		// The ID is stored, and must not depend on the row's place in the file.
		occasion := order
		if order == "" {
			occasion = fmt.Sprintf("%d %q", at.GetSeconds(), u.Attributes)
		}
		u.UsageId = usageID(canonical, occasion)
		record := &cofferv1.ImportRecord{Record: &cofferv1.ImportRecord_Usage{Usage: u}}
		it := r.add(u.UsageId+u.Currency+r.text("limit"), "order "+order, record)
		it.order, it.adds = order, order == ""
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
		it.withdrawn = it.withdrawn && earlier.withdrawn
		*it.GetUsage().Uses += earlier.GetUsage().GetUses()
		it.GetUsage().AmountMinor += earlier.GetUsage().GetAmountMinor()
	}
}
