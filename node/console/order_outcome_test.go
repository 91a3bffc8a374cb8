package console_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// spendCard pays an order of socks with a gift card alone.
func (s *till) spendCard(t *testing.T, order, card string, price int64) {
	s.must(s.api.HoldCart(t.Context(), &cofferv1.HoldCartRequest{
		OrderId: order, Customer: "c-7", Currency: "BRL", Codes: []string{card},
		Lines: []*cofferv1.CartLine{{LineId: "socks", Quantity: 2, PriceMinor: &price}},
	}))
	s.must(s.api.CommitOrder(t.Context(), &cofferv1.CommitOrderRequest{OrderId: order, Revision: 1, AmountMinor: new(int64)}))
}

// sellCardForADay sells a gift card of 40.00 with the wallet "gift".
func (s *till) sellCardForADay(t *testing.T) (code string) {
	s.must(s.api.SellGiftCard(t.Context(), &cofferv1.SellGiftCardRequest{
		Wallet: "gift", Code: printedCard, Customer: "c-7", AmountMinor: 4000, Currency: "BRL", IdempotencyKey: "card", ExpiresIn: durationpb.New(24 * time.Hour),
	}))
	return printedCard
}

func TestUndoOfASpentRefundCanBeRepeated(t *testing.T) {
	t.Parallel()
	s, b := openTill(t)
	card := s.sellCardForADay(t)
	s.spendCard(t, "first", card, 4000)
	b.fill(b.open("return?id=first"), sockUnits, "1", "reason", "torn")
	s.spendCard(t, "second", card, 2000)

	link := b.open("order?id=first").part(`href="undo-refund?`, `"`).text().body
	p := b.fill(b.open("undo-refund?"+link), "reason", "a mistake")
	p.has(t, "It is undone only in part", "partly undone", "Repeat undo…", "20.00 BRL of gift card …K7PA could not be taken back")
	p.part("<h2>Returns and payouts", "</table>").text().omits(t, "INSUFFICIENT_BUDGET", "console-")
	b.fill(b.open("undo-refund?"+link)).has(t, "It is undone only in part")

	b.fill(b.open("return?id=second"), sockUnits, "2", "reason", "unwanted")
	p = b.fill(b.open("undo-refund?" + link))
	p.has(t, "It is undone.")
	p.omits(t, "Repeat undo", "partly undone")
}

func TestReceiptHasTheExcess(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.holdInvoice(1)
	s.collect("r-1", 10_900)

	b := s.as(t, "support")
	p := b.fill(b.open("return?id=invoice"), "units_62", "1", "reason", "torn")
	p.receipt().has(t, "Total to pay 54.00", "109.00", "Owed to the customer 36.00", "Paid too much 19.00")
	p.has(t, "a developer must then report it", "an operator accepts the difference")
}

func TestReturnedOrderTakesNoCollection(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.sellOnCredit()
	s.missDate()

	b := s.as(t, "operator")
	b.perform(b.overdueCase(), "write-off").has(t, "Record collection")
	b.perform(invoicePage, "return", "extent", "Everything, with shipping").omits(t, "Record collection")
}

func TestHistoryNamesThePersonBehindAToken(t *testing.T) {
	t.Parallel()
	w := newWorld(t, access.Operator)
	var file []byte
	for id, person := range map[string]string{"operator": "", "desk": "ana"} {
		token, sum, err := access.New(id)
		w.must(nil, err)
		file, err = access.Append(file, access.Entry{ID: id, Person: person, Tenant: access.EveryTenant, Roles: access.Operator, Sum: sum})
		w.must(nil, err)
		w.tokens[id] = token
	}
	w.load(file)

	s := newTill(w, serve(t, w.node(t)))
	s.sellLined()
	b := s.as(t, "desk")
	b.fill(b.open("return?id=lined"), sockUnits, "1", "reason", "torn").history().has(t, "was recorded. by ana")
}

func TestCasesFileNamesTheCardAndItsCustomer(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.sellCardForADay(t)
	s.Tamper(func(tx kv.Tx) {
		s.must(nil, s.Cases.Change(tx, s.Now(), nil, []casefile.Case{
			{Tenant: tenant, Kind: casefile.HeldTwice, Subject: "o/card", Budget: storetest.Budget("gift"), Evidence: "about a card"},
		}, ""))
	})

	s.as(t, "operator").open("download?list=cases").has(t, ",name,customer", "Gift card …K7PA,c-7")
}

func TestCaseNamesTheCodeThatItIsAbout(t *testing.T) {
	t.Parallel()
	s, _ := openTill(t)
	const wallet = "card-0123456789abcdef"
	old, err := s.api.SellGiftCard(t.Context(), &cofferv1.SellGiftCardRequest{
		Wallet: wallet, Code: printedCard, Customer: "c-7", AmountMinor: 4000, Currency: "BRL", IdempotencyKey: "card",
	})
	s.must(nil, err)
	s.spendCard(t, "stolen", printedCard, 4000)

	s.Clock.Advance(time.Minute)
	s.must(s.api.ReplaceGiftCard(t.Context(), &cofferv1.ReplaceGiftCardRequest{Wallet: wallet, IdempotencyKey: "r", Code: "GIFT-7H2M-4Q9X-B6TD"}))
	s.Clock.Advance(time.Minute)

	for _, test := range []struct {
		kind                 casefile.Kind
		order, subject, want string
	}{
		{casefile.HeldTwice, "stolen", "stolen/card", "…K7PA"},
		{casefile.CardSoldTwice, "", old.GetCodeId(), "…K7PA"},
		{casefile.WalletHistory, "", wallet, "…B6TD"},
	} {
		c := casefile.Case{
			Tenant: tenant, Kind: test.kind, Order: test.order, Subject: test.subject, Budget: storetest.Budget(wallet), Evidence: "it is about wallet " + wallet,
		}
		s.Tamper(func(tx kv.Tx) { s.must(nil, s.Cases.Change(tx, s.Now(), nil, []casefile.Case{c}, "")) })

		b, evidence := s.as(t, "operator"), "is about gift card "+test.want
		b.open("download?list=cases&kind="+c.Kind.String()).has(t, evidence, "Gift card "+test.want+",c-7")
		b.open("cases?kind="+c.Kind.String()).has(t, evidence)
		b.open("case?id="+c.ID()).has(t, evidence, "Gift card "+test.want)
	}
}

func TestReturnToAnExpiredCardSaysHowLongItLasts(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	s.spendCard(t, "first", s.sellCardForADay(t), 4000)
	s.Clock.Advance(48 * time.Hour)
	b := s.as(t, "support")

	preview := b.preview(b.open("return?id=first"), sockUnits, "1", "reason", "torn")
	preview.has(t, "Gift card …K7PA has expired. The 20.00 BRL that go back to it can be spent for 30 days.")
	b.fill(preview).has(t, "which is valid until "+s.Now().UTC().AddDate(0, 0, 30).Format("2 Jan 2006"))

	second := b.preview(b.open("return?id=first"), sockUnits, "1", "reason", "torn too")
	second.has(t, changeRow("Refund of gift card …K7PA", "20.00", "40.00"))
}
