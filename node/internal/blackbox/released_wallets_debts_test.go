package blackbox

import cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"

var debtHistories = []walletHistory{
	{
		// Two charges and a hold overdraw the wallet.
		name: "debt",
		march: func(w storyWallet) {
			w.create(100)
			w.grant("trial", 20, storyGrant{ends: "07-01", free: true})
			w.charge("a", 50)
		},
		april: func(w storyWallet) {
			w.charge("b", 10)
			w.hold("c", 15)
		},
		later: func(w storyWallet) {
			w.refund("b")
			w.shows("-45, 45 owed, 15 held")
			w.releaseHold("c")
			w.shows("-30, 30 owed")
			w.grant("pack", 100, storyGrant{ends: "08-01"})
			w.shows("70, 70 until 08-01")
			w.refund("a")
			w.shows("120, 20 free, 20 until 07-01, 100 until 08-01")
		},
		inJune: "120, 20 free, 20 until 07-01, 100 until 08-01",
	},
	{
		// Credits that expire have repaid an overdraft.
		name: "repaid",
		march: func(w storyWallet) {
			w.create(100)
			w.charge("a", 40)
		},
		april: func(w storyWallet) {
			w.grant("pack", 100, storyGrant{ends: "05-01"})
		},
		later: func(w storyWallet) {
			w.refund("a")
			w.shows("100, 100 until 05-01")
			w.reclaim("a")
			w.shows("60, 60 until 05-01")
		},
		inJune: "0",
	},
	{
		// A restricted grant stands beside a debt.
		name: "restricted",
		march: func(w storyWallet) {
			w.create(100)
			w.charge("a", 50)
			w.grant("gpu", 100, storyGrant{kinds: "gpu", ends: "07-01"})
		},
		later: func(w storyWallet) {
			w.chargeFor("gpu", "b", 30)
			w.shows("20, 50 owed, 70 until 07-01")
			w.refund("a")
			w.shows("70, 70 until 07-01")
		},
		inJune: "70, 70 until 07-01",
	},
	{
		// A refund was spent before its work turned out to be delivered.
		name: "reclaimed",
		march: func(w storyWallet) {
			w.create(0)
			w.grant("pack", 50, storyGrant{})
			w.charge("a", 40)
			w.refund("a")
			w.charge("b", 30)
			w.reclaim("a")
		},
		later: func(w storyWallet) {
			w.refundPart("a", 5)
			w.shows("-15, 15 owed")
			w.refund("b")
			w.shows("15")
		},
		inJune: "15",
	},
	{
		// A void has left a debt.
		name: "voided",
		march: func(w storyWallet) {
			w.create(0)
			w.grant("unpaid", 100, storyGrant{ends: "07-01"})
			w.charge("a", 30)
			w.charge("b", 20)
		},
		april: func(w storyWallet) {
			w.void(&cofferv1.VoidGrantRequest{Grant: w.id("unpaid")})
		},
		later: func(w storyWallet) {
			w.void(&cofferv1.VoidGrantRequest{Grant: w.id("unpaid")}) // a retry
			w.refund("a")
			w.shows("-20, 20 owed")
			w.grant("pack", 50, storyGrant{})
			w.refund("b")
			w.shows("50")
		},
		inJune: "50",
	},
	{
		// Another grant has paid for what was spent of a voided one.
		name: "collected",
		march: func(w storyWallet) {
			w.create(0)
			w.grant("unpaid", 100, storyGrant{ends: "05-01"})
			w.grant("pack", 80, storyGrant{ends: "07-01"})
			w.charge("a", 30)
			w.void(&cofferv1.VoidGrantRequest{Grant: w.id("unpaid")})
		},
		later: func(w storyWallet) {
			w.refund("a")
			w.shows("80, 80 until 07-01")
		},
		inJune: "80, 80 until 07-01",
	},
	{
		// Voids of unspent credits. Whole voids follow, of a listed and a plain grant.
		name: "withdrawn",
		march: func(w storyWallet) {
			w.create(0)
			w.grant("trial", 30, storyGrant{ends: "05-01", free: true})
			w.grant("bonus", 50, storyGrant{ends: "07-01"})
			w.grant("pack", 100, storyGrant{})
			w.charge("a", 10)
			w.void(&cofferv1.VoidGrantRequest{Grant: w.id("trial"), KeepSpent: true})
			w.void(&cofferv1.VoidGrantRequest{Grant: w.id("bonus"), AmountMinor: new(int64(15))})
		},
		april: func(w storyWallet) {
			w.charge("b", 20)
		},
		later: func(w storyWallet) {
			w.void(&cofferv1.VoidGrantRequest{Grant: w.id("bonus")})
			w.shows("80")
			w.void(&cofferv1.VoidGrantRequest{Grant: w.id("pack")})
			w.shows("-20, 20 owed")
			w.refund("b")
			w.shows("0")
		},
		inJune: "0",
	},
}
