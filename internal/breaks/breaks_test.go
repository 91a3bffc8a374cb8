package breaks

import (
	"strings"
	"testing"
)

const changelog = "# Changelog\n\n## 0.2.0\n\n- A refund keeps its credits.\n\n## 0.1.0\n\n- Wallets are new.\n"

func TestListAllowsWhatItNames(t *testing.T) {
	const text = "# A comment.\n\n> A refund keeps its credits.\ncall: s #* balance: 90 -> 100\ncall: stale\ngo: other gate\n"
	list, err := parse(text, newestSection(changelog), "call")
	if err != nil {
		t.Fatal(err)
	}

	for difference, want := range map[string]bool{
		"s #4 GetWallet balance: 90 -> 100":      true,
		"s #4 GetWallet balance: 90 -> 1000":     false,
		"others #4 GetWallet balance: 90 -> 100": false,
		"other gate":                             false,
	} {
		if got := list.Allow(difference); got != want {
			t.Errorf("%s: allowed is %t, want %t", difference, got, want)
		}
	}

	if err := list.CheckUsed(); err == nil || !strings.HasSuffix(err.Error(), ":\ncall: stale") {
		t.Errorf("the unused lines are %v, want only the stale one", err)
	}
	list.Allow("stale")
	if err := list.CheckUsed(); err != nil {
		t.Errorf("after all lines were used: %v", err)
	}
}

func TestEachBreakNeedsItsLineInTheChangelog(t *testing.T) {
	for text, want := range map[string]string{
		"go: a\n": "quotes no line of the changelog",
		"> A refund keeps its credits.\ngo: a\n\ngo: b\n": "quotes no line of the changelog for this break: go: b",
		"> Refunds are free.\ngo: a\n":                    "newest section does not say",
		"> Wallets are new.\ngo: a\n":                     "newest section does not say",
	} {
		if _, err := parse(text, newestSection(changelog), "call"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}
