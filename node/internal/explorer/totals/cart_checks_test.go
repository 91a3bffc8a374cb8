//go:build long

package totals

// cartProperties are like properties, for an order whose revisions HoldCart makes.
var cartProperties = []func(*position) *fault{
	cartAddsUp,
	differenceHasOneCase,
	revisionMeansOneCart,
	paidOrderShowsNoPage,
	cartStaysSpent,
	restoreKeepsTheSale,
}

// cartAddsUp checks that the customer has given the price of their goods, or that a case is open.
func cartAddsUp(at *position) *fault {
	c, v := &at.checkout, at.seen
	given := v.spent.minus(c.drained).sum() + c.money()
	want := c.kept(v.paid).price() + c.pageOf(v.paid).taxes.sum() + v.owed + v.excess()

	switch {
	case v.verdict == review && v.otherCases+v.differences == "":
		return at.fault("the review", "it has no case")
	case v.verdict != review && given != want:
		return at.fault("the verdict "+v.verdict, "the customer has given %d, not %d", given, want)
	}
	return nil
}

// revisionMeansOneCart checks that the shop can store a cart under its revision.
func revisionMeansOneCart(at *position) *fault {
	if earlier := at.previous.checkout.pageOf(at.page.revision); earlier.revision != 0 && earlier != at.page {
		return at.fault("the revision", "it is %+v, and was %+v", at.page, earlier)
	}
	return nil
}

func paidOrderShowsNoPage(at *position) *fault {
	if money := at.checkout.money(); at.last.kind == shows && at.got.refusal == "" && money > 0 {
		return at.fault("the page of a paid order", "%d are paid", money)
	}
	return nil
}

func cartStaysSpent(at *position) *fault {
	returned := at.previous.seen.spent.beyond(at.seen.spent)
	mayReturn := at.last.kind == returns || at.last.kind == reverses || at.last.kind == restores
	if returned.sum() > 0 && !mayReturn {
		return at.fault("a return that nobody asked for", "%v have returned", returned)
	}
	return nil
}

func restoreKeepsTheSale(at *position) *fault {
	sale := func(v view) view {
		return view{figures: figures{verdict: v.verdict, paid: v.paid, owed: v.owed}, spent: v.spent, standing: v.standing}
	}

	before := at.previous.seen
	if at.last.kind == restores && before.verdict == ship && sale(at.seen) != sale(before) {
		return at.fault("the restored order", "it was %+v", before)
	}
	return nil
}
