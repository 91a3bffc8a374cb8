package console_test

import (
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

func openApprovedTill(t *testing.T) *till {
	w := newWorld(t, access.Operator, access.Approver, access.Support)
	s := newTill(w, serve(t, w.node(t)))
	s.sellOnCredit()
	s.requireApproval(ledger.OpReverse)
	return s
}

func approveForm(request *page) string { return "approve?seen=1&id=" + request.url.Query().Get("id") }

func TestApprovalNamesTheUndoOfACollection(t *testing.T) {
	t.Parallel()
	s := openApprovedTill(t)
	s.collect("r-1", 9000)
	b, approver := s.as(t, "operator"), s.as(t, "approver")

	const summary = "Undo the collection r-1 of order invoice"
	request := b.fill(b.open("undo-collection?id=invoice&payment=r-1"), "reason", "wrong order")
	request.has(t, summary, "never received")
	request.unfolded().omits(t, "Refund", "Everything", "Keep wallets", "console-")
	b.open(invoicePage).text().has(t, waitingNotice+" "+summary)

	approver.fill(approver.open(approveForm(request)))
	history := b.open(invoicePage).history()
	history.has(t, "Approver approved undoing the collection r-1 of 90.00 BRL")
	history.omits(t, "refund")
}

func TestApprovalNamesAWriteOffThatIsStale(t *testing.T) {
	t.Parallel()
	s := openApprovedTill(t)
	s.missDate()
	b, approver := s.as(t, "operator"), s.as(t, "approver")

	form := b.open(strings.Replace(b.overdueCase(), "case", "write-off", 1))
	form.has(t, "This will wait for 1 approval.")
	request := b.fill(form, "reason", "bankrupt")
	request.unfolded().omits(t, "-collect", "Waiver")
	b.open(invoicePage).has(t, "Write off the rest of order invoice</a>, 90.00 BRL")

	s.collect("r-1", 4000)
	approver.fill(approver.open(approveForm(request)))

	history := b.open(invoicePage).history()
	history.has(t, "Operator requested approval of a write-off of 90.00 BRL", "The request of operator now needs approval of a write-off of 50.00 BRL")
	history.omits(t, "waive", "refund", "changed")
	b.open("approval?"+request.url.RawQuery).has(t, "The request of operator has changed, and needs approval again: 50.00 BRL")
}

func TestApprovalOfAReturnSaysThatItCountsDiscounts(t *testing.T) {
	t.Parallel()
	s := openApprovedTill(t)
	b, approver := s.as(t, "support"), s.as(t, "approver")

	request := b.fill(b.open("return?id=invoice"), "extent", "Everything, with shipping", "reason", "refused")
	request.text().has(t, "Return everything of order invoice", "100.00 BRL including any discounts")

	approver.fill(approver.open(approveForm(request)))
	b.open(invoicePage).history().has(t, "approved a return of everything, worth 100.00 BRL including any discounts", "for 90.00 BRL was recorded")
}

func TestApprovalOmitsTheFieldsThatAreNotSet(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	s.requireApproval(ledger.OpFund)

	request := b.fill(b.open("goodwill?id=c-9"), "amount", "25", "currency", "BRL", "reason", "late").unfolded().text()
	request.has(t, "Free credit yes")
	request.omits(t, "in ms", "Priority", "true")
}
