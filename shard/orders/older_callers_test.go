package orders

import (
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestGrossAmountBesideAnotherBenefit(t *testing.T) {
	t.Parallel()
	s := newBasketShop(t)
	gross := itemized(from("A", 0), 1, 60, 1, 40)
	s.must(hold("o", 1, gross))
	s.must(paidBy("o", "p", 1))
	s.must(refundOf("o", "r", unitsOf("socks", 1)))

	s.refused(ledger.AmbiguousAmount, hold("o", 2, gross))
	s.refused(ledger.AmbiguousAmount, hold("o", 2, itemized(from("A", 0), 1, 50, 1, 50), from("B", 5)))

	for _, b := range []ledger.CartBenefit{gross, from("A", 100)} {
		note := s.must(hold("o", 0, b, from("B", 5))).Order.Note
		if !strings.HasPrefix(note, `benefit "A" stays at 0.60 BRL`) {
			t.Errorf("the note is %q", note)
		}
		s.want("o", "A 0+60, B 5")
	}

	s.must(paidBy("o", "p2", 0))
	s.wantRefund(refundOf("o", "r2", unitsOf("shoes", 1)), ledger.RefundApplied, "A 60")
}

func under(key string, b ledger.CartBenefit, amount int64) ledger.CartBenefit {
	b.Key, b.Amount = key, amount
	return b
}

func TestGiftCardPaysSeveralBenefits(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.wallet("card", 100)
	gift := s.code("GIFT-CARD-0001", "card", coupon.GiftCard, coupon.Terms{})

	s.refused(ledger.InsufficientBudget, hold("o", 1, under("goods", gift, 80), under("shipping", gift, 21)))
	s.must(hold("o", 2, under("goods", gift, 80), under("shipping", gift, 10)))
	s.must(paidBy("o", "p", 2))
	s.must(hold("o", 3, under("tip", gift, 10)))
	s.want("o", "goods 0+80, shipping 0+10, tip 10")

	gift.Code = "GIFT-CARD-0002"
	s.refused(ledger.CodeRefused, hold("unknown", 1, under("goods", gift, 1), under("shipping", gift, 1)))
}

func TestStoredCartWithOneCodeTwice(t *testing.T) {
	t.Parallel()
	s := openShop(t, storetest.NewAtFormat(t, 3))
	s.budget("A", 1, 100)
	code := s.code("SAVE10", "A", coupon.Shared, coupon.Terms{})
	s.must(hold("o", 1, under("x", code, 10), under("y", code, 10)))
	s.RaiseFormat()

	s.must(hold("o", 2, under("x", code, 10), under("y", code, 8)))
	s.refused(ledger.CodeRefused, hold("o", 3, under("x", code, 11), under("y", code, 8)))
	s.refused(ledger.CodeRefused, hold("o", 4, under("new", code, 1), under("y", code, 8)))
	s.must(paidBy("o", "p", 2))
	s.want("o", "x 0+10, y 0+8")
	s.Audit()
}
