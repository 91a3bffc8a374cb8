package blackbox

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// walletHistory is the life of one wallet, which a release begins and a later version continues.
type walletHistory struct {
	name string
	// march and april run on March 1 and April 2, before the store is saved. april may be nil.
	march, april func(storyWallet)
	// later runs on savedDay, after the store is opened.
	later func(storyWallet)
	// inJune describes the wallet on June 15.
	inJune string
}

var walletHistories = slices.Concat(grantHistories, debtHistories, cardHistories)

var grantHistories = []walletHistory{
	{
		// One charge spans three grants.
		name: "mixed",
		march: func(w storyWallet) {
			w.create(0)
			w.grant("pack", 100, storyGrant{})
			w.grant("trial", 30, storyGrant{ends: "05-01", free: true})
			w.grant("bonus", 20, storyGrant{ends: "07-01"})
			w.charge("a", 70)
		},
		april: func(w storyWallet) {
			w.refundPart("a", 5)
		},
		later: func(w storyWallet) {
			w.grant("pack", 100, storyGrant{})
			w.charge("a", 70) // two retries
			w.shows("85")
			w.refundPart("a", 25)
			w.shows("110, 10 until 07-01")
			w.refund("a")
			w.shows("150, 30 free, 30 until 05-01, 20 until 07-01")
			w.reclaim("a")
			w.shows("110, 10 until 07-01")
		},
		inJune: "110, 10 until 07-01",
	},
	{
		// A grant expires after it has paid for one charge, and after another was refunded to it.
		name: "expired",
		march: func(w storyWallet) {
			w.create(0)
			w.grant("pack", 100, storyGrant{})
			w.grant("trial", 50, storyGrant{ends: "03-20", free: true})
			w.charge("a", 20)
			w.charge("b", 10)
			w.refund("b")
		},
		later: func(w storyWallet) {
			w.refund("a")
			w.shows("100")
			w.reclaim("b")
			w.shows("100")
			w.reclaim("a")
			w.shows("100")
		},
		inJune: "100",
	},
	{
		// Refunds to an expired grant last for 20 days.
		name: "grace",
		march: func(w storyWallet) {
			w.create(0)
			w.update(&cofferv1.UpdateWalletRequest{RefundGrace: durationpb.New(20 * 24 * time.Hour)})
			w.grant("pack", 50, storyGrant{ends: "03-20"})
			w.charge("a", 20)
			w.charge("b", 10)
		},
		april: func(w storyWallet) {
			w.refund("a")
		},
		later: func(w storyWallet) {
			w.reclaim("a")
			w.shows("0")
			w.refund("b")
			w.shows("10, 10 until 04-30")
		},
		inJune: "0",
	},
	{
		// Grants with kinds, a priority, a later start and an extension.
		name: "terms",
		march: func(w storyWallet) {
			w.create(0)
			w.grant("gpu", 40, storyGrant{kinds: "gpu", ends: "07-01", free: true})
			w.grant("last", 60, storyGrant{priority: 5, ends: "04-20"})
			w.grant("summer", 25, storyGrant{starts: "05-01", ends: "09-01"})
			w.chargeFor("gpu", "a", 15)
			w.charge("b", 60)
		},
		april: func(w storyWallet) {
			w.extend("last", "05-20")
		},
		later: func(w storyWallet) {
			w.refund("b")
			w.shows("85, 25 free, 60 until 05-20, 25 until 07-01")
			w.chargeFor("gpu", "c", 30)
			w.refund("a")
			w.charge("d", 5)
			w.shows("65, 15 free, 50 until 05-20, 15 until 07-01")
		},
		inJune: "40, 15 free, 15 until 07-01, 25 until 09-01",
	},
	{
		// Holds that are open, partly settled or expired. The grant of one expires under it.
		name: "holds",
		march: func(w storyWallet) {
			w.create(0)
			w.grant("pack", 100, storyGrant{})
			w.hold("late", 8)
		},
		april: func(w storyWallet) {
			w.grant("week", 10, storyGrant{ends: "04-05"})
			w.grant("trial", 50, storyGrant{ends: "07-01", free: true})
			w.hold("a", 20)
			w.hold("b", 30)
			w.settlePart("b", 12)
			w.hold("c", 25)
			w.hold("abandoned", 7)
		},
		later: func(w storyWallet) {
			w.settle("late", 6)
			w.shows("72, 70 held")
			w.releaseHold("a")
			w.shows("82, 50 held, 10 free, 10 until 07-01")
			w.settle("b", 3)
			w.shows("97, 32 held, 25 free, 25 until 07-01")
			w.settle("c", 20)
			w.shows("102, 7 held, 25 free, 25 until 07-01")
		},
		inJune: "109, 25 free, 25 until 07-01",
	},
	{
		// 40 of 70 credits roll over, and the cap is full.
		name: "plan",
		march: func(w storyWallet) {
			w.create(0)
			w.subscribe(100, 40)
			w.charge("a", 30)
		},
		april: func(w storyWallet) {
			w.charge("b", 50)
			w.hold("c", 20)
		},
		later: func(w storyWallet) {
			w.refund("a")
			w.shows("70, 20 held, 70 until 05-01")
			w.refund("b")
			w.settle("c", 5)
			w.shows("135, 135 until 05-01")
		},
		inJune: "140, 140 until 07-01",
	},
	{
		// 10 credits roll over, so the cap has room for a refund.
		name: "rollover",
		march: func(w storyWallet) {
			w.create(0)
			w.subscribe(100, 40)
			w.charge("a", 70)
			w.charge("b", 20)
		},
		later: func(w storyWallet) {
			w.refund("b")
			w.shows("130, 130 until 05-01")
			w.refund("a")
			w.shows("140, 140 until 05-01")
			w.void(&cofferv1.VoidGrantRequest{Grant: "pro/2026-04-01"})
			w.shows("40, 40 until 05-01")
		},
		inJune: "140, 140 until 07-01",
	},
}
