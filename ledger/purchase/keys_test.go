package purchase

import (
	"slices"
	"strings"
	"testing"
)

// Python has computed the digests, as uuid.uuid5(uuid.NAMESPACE_OID, json.dumps(parts)).
func TestKeysAreThoseOfTheClients(t *testing.T) {
	plain := Report{ID: "p-1", Reversals: []Reversal{{ID: "d-1"}, {ID: "r-1"}, {ID: "d-1"}}}
	escaped := Report{ID: "é😀\"\\\n\x7f<", Reversals: []Reversal{{ID: "r"}}}

	got := slices.Concat(plain.ClientKeys(), escaped.ClientKeys(), []string{NameOf("p-1"), NameOf(strings.Repeat("x", 130))})
	want := []string{
		"reversal/7b856dce-2488-54ac-b6b1-98aa65a2246a",
		"reversal/3c3c64eb-e025-5039-b012-7d537ab8ad67",
		"reversal/f2925436-690d-5e55-aa79-313f229842e9",
		"reversal/bdcd082b-3b5e-5245-8fa2-a9d3cc6c3d8b",
		"payment/p-1",
		"payment/b719074d-db9e-53fd-acf1-a4115637617c",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the keys are\n%q, want\n%q", got, want)
	}
}

func TestKeysOfMonthsFitAnyName(t *testing.T) {
	p := Purchase{Name: NameOf(strings.Repeat("x", 120))}

	if first, last := p.GrantKey(0), p.GrantKey(11); len(first) != 128 || len(last) != len("payment-12/")+36 {
		t.Errorf("the keys are %q and %q", first, last)
	}
}
