package blackbox

var cardHistories = []walletHistory{
	{
		// A topped-up card with a partly refunded order and an open cart.
		name: "card",
		march: func(w storyWallet) {
			w.sell(100, "07-01")
			w.grant("top-up", 50, storyGrant{ends: "08-01"})
			w.buy("a", 1, 120)
			w.refundOrder("a", "r-1", 30)
		},
		april: func(w storyWallet) {
			w.holdOrder("b", 1, 5)
		},
		later: func(w storyWallet) {
			w.commitOrder("b")
			w.shows("55, 5 until 07-01, 50 until 08-01")
			w.refundOrder("b", "r-1", 5)
			w.undo("a", "r-1")
			w.shows("30, 30 until 08-01")
			w.refundOrder("a", "r-2", 120)
			w.shows("150, 100 until 07-01, 50 until 08-01")
		},
		inJune: "150, 100 until 07-01, 50 until 08-01",
	},
	{
		// A card ends, and refunds return to it. Those before 0.10.0 have expired at once.
		name: "ended",
		march: func(w storyWallet) {
			w.sell(100, "03-20")
			w.buy("a", 1, 60)
		},
		april: func(w storyWallet) {
			w.refundOrder("a", "r-1", 10)
		},
		later: func(w storyWallet) {
			w.refundOrder("a", "r-2", 20)
			if w.refundsExpired {
				w.shows("20, 20 until 05-10")
			} else {
				w.shows("30, 10 until 05-02, 20 until 05-10")
			}
			w.extendCard("07-01")
			w.shows("70, 70 until 07-01")
			w.undo("a", "r-1")
			w.shows("60, 60 until 07-01")
		},
		inJune: "60, 60 until 07-01",
	},
	{
		// A card was extended after its end.
		name: "revived",
		march: func(w storyWallet) {
			w.sell(100, "03-20")
			w.buy("a", 1, 60)
		},
		april: func(w storyWallet) {
			w.extendCard("07-01")
		},
		later: func(w storyWallet) {
			w.refundOrder("a", "r-1", 60)
			w.shows("100, 100 until 07-01")
		},
		inJune: "100, 100 until 07-01",
	},
	{
		// The wallet has absorbed a card with a refund, and a wallet with a charge and an open hold.
		name: "merged",
		march: func(w storyWallet) {
			w.create(0)
			w.grant("pack", 10, storyGrant{})
			w.related("card").sell(100, "07-01")
			w.related("card").buy("a", 1, 60)
			w.related("card").refundOrder("a", "r-1", 15)
			w.absorb(w.related("card"))
			w.related("guest").create(0)
			w.related("guest").grant("trial", 50, storyGrant{ends: "05-01", free: true})
			w.related("guest").charge("a", 20)
		},
		april: func(w storyWallet) {
			w.related("guest").hold("b", 5)
			w.absorb(w.related("guest"))
		},
		later: func(w storyWallet) {
			w.related("guest").refund("a")
			w.related("guest").releaseHold("b")
			w.related("guest").shows("0")
			w.shows("115, 50 free, 50 until 05-01, 55 until 07-01")
			w.related("card").undo("a", "r-1")
			w.shows("100, 50 free, 50 until 05-01, 40 until 07-01")
			w.related("card").refundOrder("a", "r-2", 60)
			w.shows("160, 50 free, 50 until 05-01, 100 until 07-01")
		},
		inJune: "110, 100 until 07-01",
	},
	{
		// Two old wallets are merged by the next release.
		name: "merging",
		march: func(w storyWallet) {
			w.create(0)
			w.grant("pack", 10, storyGrant{})
			w.related("card").sell(100, "07-01")
			w.related("card").buy("a", 1, 60)
		},
		later: func(w storyWallet) {
			w.absorb(w.related("card"))
			w.shows("50, 40 until 07-01")
			w.related("card").refundOrder("a", "r-1", 25)
			w.shows("75, 65 until 07-01")
		},
		inJune: "75, 65 until 07-01",
	},
}
