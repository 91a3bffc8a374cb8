package coupon

import (
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

func TestCanonicalForm(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"SP-7K2I", "sp7k2i", " sp 7k2i\t\n", "SP\u00a07K2I", "SP–7K2I", "SP−7K2I", "ＳＰ－７Ｋ２Ｉ", "\ufeffSP\u200b7K\u00ad2I", "sp7k2ı", "SP7K2İ"} {
		if got, rej := Canonical("code", text); got != "SP7K2I" || rej != nil {
			t.Errorf("Canonical(%q) = %q, %v", text, got, rej)
		}
	}
	for _, text := range []string{"", " - ", "SECRET\x00", "SECRET\xff", "SECRET" + strings.Repeat("A", MaxCanonicalBytes), "SECRET" + strings.Repeat(" ", MaxTextBytes)} {
		if _, rej := Canonical("code", text); rej == nil || rej.Code != ledger.InvalidArgument || strings.Contains(rej.Error(), "SECRET") {
			t.Errorf("Canonical(%q): %v", text, rej)
		}
	}
}

func TestMaskAndID(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{"sp-7k2m-9qxd": "…9QXD", "ABCDE": "…DE", "A": "…", "ЖУК-ЖУК-ЖУК": "…КЖУК"} {
		if got := Mask(text); got != want {
			t.Errorf("Mask(%q) = %q, want %q", text, got, want)
		}
	}
	// Stored rows are keyed by IDs, so the derivation must never change.
	secret := &Secret{1}
	id := secret.ID("t", "SP7K2M9QXD")
	if id != "cd_acc37d4a48bf0b2116a975fb_9QXD" || !IsID(id) || IsID("SP7K2M9QXD") {
		t.Errorf("the ID is %s", id)
	}
	if id == secret.ID("u", "SP7K2M9QXD") || id == (&Secret{2}).ID("t", "SP7K2M9QXD") {
		t.Error("the ID does not depend on both tenant and secret")
	}
}

func pattern(t *testing.T, s string) Pattern {
	t.Helper()
	p, rej := ParsePattern(s)
	if rej != nil {
		t.Fatal(rej)
	}
	return p
}

func TestPatternRoom(t *testing.T) {
	t.Parallel()
	if p := pattern(t, "A-##"); p.Capacity() != 480 || p.CheckCapacity(80, 400) != nil || p.CheckCapacity(81, 400) == nil {
		t.Errorf("A-## has room for %d", p.Capacity())
	}
	for n := 6; n <= MaxCanonicalBytes; n++ {
		if rej := pattern(t, strings.Repeat("#", n)).CheckCapacity(MaxBatchCodes, MaxBatchCodes); rej != nil {
			t.Errorf("%d placeholders: %v", n, rej)
		}
	}
}

func TestPatternMatching(t *testing.T) {
	t.Parallel()
	p := pattern(t, "sp-##")
	for text, want := range map[string]bool{"S P 2z": true, "SP20": false, "SP2#": false, "SP234": false, "SQ23": false} {
		if p.Matches(text) != want {
			t.Errorf("sp-## matches %q: %t", text, !want)
		}
	}
	for other, want := range map[string]bool{"SP##": true, "####": true, "S#2#": true, "SP0#": false, "SQ##": false, "SP###": false} {
		if p.Overlaps(pattern(t, other)) != want {
			t.Errorf("sp-## overlaps %q: %t", other, !want)
		}
	}
	next, seen := pattern(t, "x-#").Generator([32]byte{}), map[string]bool{}
	for range 1000 {
		seen[next()] = true
	}
	if len(seen) != len(Alphabet) || !seen["x-Z"] {
		t.Errorf("x-# generates %v", seen)
	}
}
