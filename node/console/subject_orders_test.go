package console_test

import (
	"regexp"
	"testing"
)

func TestStaleFormsOfAnOrderAreRefused(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()
	const changed = "The order has changed since you opened this form."

	sock := b.preview(b.open("return?id=lined"), sockUnits, "1", "reason", "torn")
	s.returnSock()
	b.fill(sock).has(t, changed)
	b.open(linedPage).has(t, "Owed</dt><dd>8.00")

	payout := func(id, amount string) *page {
		return b.preview(b.open("payout?id=lined"), "payment", "pi_9", "amount", amount, "refund", id, "reason", "asked")
	}
	payout("re_1", "8.01").has(t, "The order owes only 8.00 BRL.")

	whole, part := payout("re_1", "8"), payout("re_2", "2")
	b.fill(b.open("store-credit?order=lined"), "amount", "2", "reason", "asked")
	again := b.fill(part)
	again.has(t, changed, changeRow("Owed to the customer", "6.00", "4.00"))
	b.fill(again).has(t, "The payout was recorded.", "Owed</dt><dd>4.00")

	b.perform(linedPage, "store-credit")
	b.fill(whole).has(t, "The order owes nothing.")
	b.open(linedPage).omits(t, "re_1")
}

func TestStaleStoreCreditIsRefused(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()
	s.returnSock()

	preview := func() *page { return b.preview(b.open("store-credit?order=lined"), "amount", "3", "reason", "asked") }
	first, second := preview(), preview()
	for range 2 {
		b.fill(first).has(t, "The store credit was given.")
	}
	b.fill(second).has(t, "The order has changed since you opened this form.")
	b.open(linedPage).has(t, "Owed</dt><dd>5.00")
}

func TestStaleCollectionIsRefused(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.sellOnCredit()
	b := s.as(t, "operator")

	preview := b.preview(b.open("collect?id=invoice"), "payment", "r-1", "amount", "40")
	s.collect("courier", 4000)
	b.fill(preview).has(t, "The order has changed since you opened this form.")
	b.open(invoicePage).has(t, "To collect</dt><dd>50.00")
}

func TestRepeatedRefundIDAddsNothing(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.sellLined()
	s.returnSock()
	payout := func(amount string) *page {
		return b.preview(b.open("payout?id=lined"), "payment", "pi_9", "amount", amount, "refund", "<i>re", "reason", "asked")
	}

	first, second := payout("3"), payout("5")
	b.fill(first).has(t, "The payout was recorded.")
	for _, form := range []*page{first, second} {
		p := b.fill(form)
		p.has(t, "already has this refund ID, so nothing was added.", "Owed</dt><dd>5.00")
		p.omits(t, "The payout was recorded.")
	}

	refused := payout("5")
	refused.has(t, "The order already has refund <i>re.")
	wantNoMarkup(t, refused)
}

func wantNoMarkup(t *testing.T, p *page) {
	t.Helper()
	if found := regexp.MustCompile(`.{0,40}<i>`).FindString(p.body); found != "" {
		t.Errorf("%s has a user's text as markup: %s", p.url, found)
	}
}
