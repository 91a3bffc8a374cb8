package blackbox

import (
	"regexp"
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Releases 0.2.0 and 0.3.0 wrote only the histories that their API could express, and had no free credits. Their rows come
// from their own code. They lacked some figures and reports, so the text files beside the rows are what the code of
// format 9 read from them, with the balances that the releases gave.
var earlyHistories = map[string][]string{
	"0.2.0": {"expired", "grace", "holds", "debt", "repaid", "restricted", "reclaimed"},
	"0.3.0": {
		"mixed", "expired", "grace", "terms", "holds", "plan", "rollover",
		"debt", "repaid", "restricted", "reclaimed", "voided", "collected",
	},
}

// freeCredits matches the free credits in a result of describeCredits.
var freeCredits = regexp.MustCompile(`, \d+ free`)

// historiesOf returns the histories that a release has begun.
func historiesOf(version string) (histories []walletHistory) {
	names, isEarly := earlyHistories[version]
	if !isEarly {
		return walletHistories
	}

	for _, h := range walletHistories {
		if ending, differs := earlyEndings[h.name]; differs && version <= ending.until {
			h.later, h.inJune = ending.later, ending.inJune
		}
		if slices.Contains(names, h.name) {
			histories = append(histories, h)
		}
	}
	return histories
}

// earlyEndings replaces the end of the histories that need a record which releases up to a version did not keep.
var earlyEndings = map[string]struct {
	until  string
	later  func(storyWallet)
	inJune string
}{
	// Nothing says that the 10 of the refund before the expiry have lapsed, so the pack pays 10 of the reclaims.
	"expired": {"0.2.0", func(w storyWallet) {
		w.refund("a")
		w.shows("100")
		w.reclaim("b")
		w.reclaim("a")
		w.shows("90")
	}, "90"},

	// Nothing says that a charge has overdrawn the wallet, so its refund returns credits that never expire.
	"debt": {"0.3.0", func(w storyWallet) {
		w.refund("b")
		w.shows("-45, 45 owed, 15 held")
		w.releaseHold("c")
		w.shows("-30, 30 owed")
		w.grant("pack", 100, storyGrant{ends: "08-01"})
		w.refund("a")
		w.shows("120, 20 until 07-01, 70 until 08-01")
	}, "120, 20 until 07-01, 70 until 08-01"},
	"repaid": {"0.3.0", func(w storyWallet) {
		w.refund("a")
		w.shows("100, 60 until 05-01")
		w.reclaim("a")
		w.shows("60, 60 until 05-01")
	}, "0"},

	// Nothing says which grant has paid for the void.
	"collected": {"0.3.0", func(w storyWallet) {
		w.refund("a")
		w.shows("80, 50 until 07-01")
	}, "80, 50 until 07-01"},

	// Nothing says that the cap had room, so refunds to March's period expire.
	"rollover": {"0.3.0", func(w storyWallet) {
		w.refund("b")
		w.refund("a")
		w.shows("110, 110 until 05-01")
		w.void(&cofferv1.VoidGrantRequest{Grant: "pro/2026-04-01"})
		w.shows("10, 10 until 05-01")
	}, "140, 140 until 07-01"},
}
