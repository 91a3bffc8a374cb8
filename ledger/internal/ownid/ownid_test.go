package ownid

import (
	"strings"
	"testing"
)

func TestOnlyExactFormsCount(t *testing.T) {
	senders := map[string]func(string) bool{"fact": OfFact, "revision": OfRevision, "repair": OfRepair}
	ids := map[string][]string{
		"fact":     {"fact:shop/evt-1", "fact:$payment/0a-paid", "fact:" + strings.Repeat("0a", 32)},
		"revision": {"revision 1", "revision 12 quote", "revision 3 #2"},
		"repair":   {"case:LATE_COMMIT/o-1/coupon", "case:FACT_EXCEPTION/shop/evt-1#2"},
		"caller":   {"", "fact:7", "fact:shop/", "revision fee", "revision 1 of 2", "case:123", "case:support/9"},
	}

	for sender, list := range ids {
		for _, id := range list {
			for name, recognizes := range senders {
				if got, want := recognizes(id), name == sender; got != want {
					t.Errorf("%q is of a %s: %t, want %t", id, name, got, want)
				}
			}
		}
	}
}
