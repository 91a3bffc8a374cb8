package blackbox

import (
	"fmt"
	"strings"
	"testing"
)

// revisionStory is a story for [world.playStory], with the balances and the open cases at its end.
type revisionStory struct{ steps, books, cases string }

func playStories(t *testing.T, stories map[string]revisionStory) {
	t.Parallel()
	for name, story := range stories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onCarts(t, func(w *world) {
				w.createPayers()
				w.playStory(story.steps)
				if cases, books := w.storyCases(), w.storyBooks(); books != story.books || cases != story.cases {
					t.Errorf("the books are %q with the cases %q; want %q with %q", books, cases, story.books, story.cases)
				}
			})
		})
	}
}

func TestPaymentInFlightPinsItsRevision(t *testing.T) {
	playStories(t, map[string]revisionStory{
		"an emptied cart keeps the card from another order": {
			steps: `hold card=50; start p; hold -> #2; hold @rival card=50 -> INSUFFICIENT_BUDGET; report p succeeded`,
			books: "card spent 50",
		},
		"a card added during the payment stays unpaid": {
			steps: `hold sale=10; start p; hold sale=10 card=30; report p succeeded`,
			books: "sale spent 10, card holds 30",
		},
		"a revision that lowers one benefit and adds another is void": {
			steps: `hold sale=10; start p; hold #2 sale=8 card=30 -> #2 card=30/30/0 sale=8/8/0; books -> sale holds 10, card holds 30;
				report p succeeded; commit q #2 -> STALE_REVISION`,
			books: "sale spent 10",
		},
		"a revision that needs what is pinned waits": {
			steps: `hold card=50; start p; hold gift:GIFT-CARD=50 -> PAYMENT_IN_PROGRESS; report p failed; hold gift:GIFT-CARD=50`,
			books: "card holds 50",
		},
		"a failure ends only its own revision": {
			steps: `hold sale=10; start p; hold card=30; report p failed`,
			books: "card holds 30",
		},
		"a release ends the pin": {
			steps: `hold card=50; start p; release; hold @rival card=50; commit q @rival; report p succeeded`,
			books: "card spent 50", cases: "UNDERPAID 5000",
		},
		"a split payment is spent with its last part": {
			steps: `hold card=50; start p --part=bank; start q --part=points; report p succeeded; hold sale=10;
				books -> sale holds 10, card holds 50; report q succeeded`,
			books: "card spent 50",
		},
		"a paid part pins while the other is tried again": {
			steps: `hold card=50; start p --part=bank; start q --part=points; report p succeeded; report q declined; hold;
				hold @rival card=1 -> INSUFFICIENT_BUDGET; report q succeeded`,
			books: "card spent 50",
		},
		"a superseded payment succeeds": {
			steps: `hold card=50; start p; hold sale=10; start q --supersedes=p; hold @rival card=1 -> INSUFFICIENT_BUDGET;
				report p succeeded; report q failed`,
			books: "card spent 50",
		},
		"a superseded payment fails": {
			steps: `hold card=50; start p; hold sale=10; start q --supersedes=p; report p failed; books -> sale holds 10; report q succeeded`,
			books: "sale spent 10",
		},
	})
}

func TestPaymentBuysOneRevision(t *testing.T) {
	const edited = "hold sale=10; commit p; hold sale=10 card=30; "
	const unspent = "sale spent 10, card holds 30"
	playStories(t, map[string]revisionStory{
		"a late fact":            {steps: edited + "fact p succeeded -> APPLIED; fact p succeeded -> APPLIED", books: unspent},
		"a repeated commit":      {steps: edited + "commit p -> #2 card=30/30/0 sale=10/0/10 replayed", books: unspent},
		"a late paid commit":     {steps: edited + "commit p --paid -> #2 card=30/30/0 sale=10/0/10 replayed", books: unspent},
		"a late registration":    {steps: edited + "start p; report p succeeded", books: unspent},
		"a higher revision":      {steps: edited + "commit p #2 --amount=200", books: "sale spent 10, card spent 30"},
		"an edit's own payment":  {steps: edited + "start q; hold; report q succeeded", books: "sale spent 10, card spent 30"},
		"an edit's failure":      {steps: edited + "start q; report q failed", books: "sale spent 10"},
		"an edit that runs out":  {steps: edited + "wait 16; fact p succeeded", books: "sale spent 10"},
		"another payment, again": {steps: edited + "fact q succeeded #1 -> APPLIED", books: unspent, cases: "OVERPAID 10000"},
		"a late report": {
			steps: `hold sale=10; start p; commit p; hold sale=10 card=30; report p succeeded; report p succeeded`,
			books: unspent,
		},
		"two registered payments": {
			steps: `hold sale=10; start p; report p succeeded; hold sale=10 card=30; start q; report q succeeded`,
			books: "sale spent 10, card spent 30",
		},
		"an expired coupon keeps the card from being spent": {
			steps: `hold sale=10 card=30; wait 16; commit p -> LATE_COMMIT; hold @rival card=50`,
			books: "card holds 50",
		},
		"expired holds are taken again together": {
			steps: `hold late=10 card=30; wait 16; commit p -> #1 card=30/0/30 late=10/0/10`,
			books: "late spent 10, card spent 30",
		},
	})
}

func TestReportedSuccessIsNeverRejected(t *testing.T) {
	playStories(t, map[string]revisionStory{
		"the cart has grown": {
			steps: `hold #1 sale=10; hold #2 sale=12 card=30; commit p #1 -> STALE_REVISION;
				commit p #1 --paid -> #2 card=30/30/0 sale=12/2/10`,
			books: "sale spent 10, sale holds 2, card holds 30",
		},
		"the cart has moved on": {
			steps: `hold #1 late=10; hold #2 card=30; commit p #1 --paid -> #1 late=10/0/10`,
			books: "late spent 10",
		},
		"the cart has moved on, by a fact": {
			steps: `hold #1 late=10; hold #2 late=8 card=30; fact p succeeded #1 -> APPLIED`,
			books: "late spent 10",
		},
		"what cannot be taken again is one case": {
			steps: `hold #1 sale=10 card=30; hold #2 sale=8; commit p #1 --paid; books -> sale spent 8, card spent 30;
				cases -> UNDERPAID 200; repair`,
			books: "sale spent 10, card spent 30",
		},
		"an earlier decline does not hide the case": {
			steps: `hold #1 sale=10; fact p declined; hold #2 sale=8; commit p #1 --paid -> #1 sale=10/0/8 noted`,
			books: "sale spent 8", cases: "UNDERPAID 200",
		},
		"a success before its revision": {
			steps: `hold #1 sale=10; fact p succeeded #2 -> PENDING; books -> sale holds 10; hold #2 sale=12`,
			books: "sale spent 12",
		},
		"a success before any revision": {
			steps: `fact p succeeded -> PENDING; hold sale=10; hold sale=10 card=30`,
			books: "sale spent 10, card holds 30",
		},
		"a skipped revision": {
			steps: `hold #1 sale=10; hold #3 sale=12; commit p #2 --paid -> #3 sale=12/12/0 noted`,
			books: "sale holds 12", cases: "FACT_EXCEPTION 0",
		},
		"a rejected revision": {
			steps: `hold #1 card=10; hold #2 card=60 -> INSUFFICIENT_BUDGET; fact p succeeded #2 -> EXCEPTION`,
			books: "card holds 10", cases: "FACT_EXCEPTION 0",
		},
	})
}

func TestWaitingPaymentPinsNothing(t *testing.T) {
	playStories(t, map[string]revisionStory{
		"a declined card succeeds": {
			steps: `hold sale=10 card=50; start p; report p declined -> CREATED 100; hold @rival card=1 -> INSUFFICIENT_BUDGET;
				report p accepted -> PROCESSING 100; report p succeeded; report p declined -> SUCCEEDED 100`,
			books: "sale spent 10, card spent 50",
		},
		"a declined card succeeds, by facts": {
			steps: `hold sale=10 card=50; fact p declined -> APPLIED; hold @rival card=1 -> INSUFFICIENT_BUDGET;
				fact p succeeded -> APPLIED; fact p declined -> APPLIED`,
			books: "sale spent 10, card spent 50",
		},
		"a decline returns what only the pin kept": {
			steps: `hold card=50; start p; hold sale=10; report p declined`,
			books: "sale holds 10",
		},
		"the holds of a declined payment expire": {steps: `hold card=50; start p; report p declined; wait 16`},
		"the cart and the amount change": {
			steps: `hold #1 sale=10 card=30; start p #1 --amount=60 --waits; hold #2 sale=12; books -> sale holds 12;
				start p #2 --waits -> CREATED 100 #2; start p #1 --amount=60 --waits -> STALE_REVISION;
				report p succeeded --amount=100 -> SUCCEEDED 100`,
			books: "sale spent 12",
		},
		"the amount of a payment in flight is fixed": {
			steps: `hold #1 sale=10; start p #1; hold #2 sale=12; start p #2 --amount=108 -> IDEMPOTENCY_CONFLICT; report p succeeded`,
			books: "sale spent 10, sale holds 2",
		},
	})
}

func TestRevisionStatesTheWholeOrder(t *testing.T) {
	var moves strings.Builder
	for i := range 18 {
		fmt.Fprintf(&moves, "hold sale=10 card=30 --address=%d; ", i)
	}
	playStories(t, map[string]revisionStory{
		"a new address keeps an expired grant": {
			steps: `hold promo=30 --address=a; wait 6; hold promo=30 --address=b; commit p -> #2 promo=30/0/30`,
			books: "promo spent 30",
		},
		"the address changes 17 times": {steps: moves.String() + "commit p", books: "sale spent 10, card spent 30"},
		"amounts are net of refunds": {
			steps: `hold card=40; commit p; refund r card=15; hold card=40 -> AMBIGUOUS_AMOUNT; hold card=20 -> ILLEGAL_STATE;
				hold card=40 --net; books -> card spent 25, card holds 15; commit q`,
			books: "card spent 40",
		},
		"a released edit leaves no trace": {
			steps: `hold card=10; commit p; hold card=40; release; hold card<=10 -> #3 card=10/0/10`,
			books: "card spent 10",
		},
		"two cards share a total": {
			steps: `hold card<=70 card2<=70 --total=70 -> #1 card=50/50/0 card2=20/20/0; commit p --amount=170`,
			books: "card spent 50, card2 spent 20",
		},
		"a card that the total does not need is left out": {
			steps: `hold card2<=40 card<=40 --total=40 -> #1 card2=40/40/0`,
			books: "card2 holds 40",
		},
	})
}

func TestRefundsOfARevision(t *testing.T) {
	const shipped = "hold sale=10 ship:FREESHIP=0; start p; report p succeeded; uses FREESHIP -> 1; "
	playStories(t, map[string]revisionStory{
		"the gift card alone":   {steps: `hold card=30; start p; report p succeeded; refund r card=20`, books: "card spent 10"},
		"the bank card alone":   {steps: `hold card=30; start p; report p succeeded; return p r; report p succeeded --refund=r`, books: "card spent 30", cases: "UNDERPAID 10000"},
		"free shipping returns": {steps: shipped + "refund all --all; uses FREESHIP -> 0"},
		"a payout fails later": {
			steps: shipped + `refund all --all; return p r; report p succeeded --refund=r; report p failed --refund=r; uses FREESHIP -> 0`,
		},
		"a return is undone": {steps: shipped + "refund all --all; refund all --undo; uses FREESHIP -> 1", books: "sale spent 10"},
	})
}

func TestCodesOfARevision(t *testing.T) {
	playStories(t, map[string]revisionStory{
		"a revoked card is raised while held": {
			steps: `hold g:GIFT-BIG=1; revoke GIFT-BIG; hold g:GIFT-BIG=500 -> CODE_REFUSED; hold g:GIFT-BIG<=500 -> CODE_REFUSED;
				commit p -> LIMIT_REACHED`,
		},
		"a revoked card is raised once paid": {
			steps: `hold g:GIFT-BIG=1; commit p; revoke GIFT-BIG; hold g:GIFT-BIG=500 -> CODE_REFUSED; commit p`,
			books: "big spent 1",
		},
		"one code in two spellings": {steps: `hold a:many=10 b:MANY=10 -> CODE_REFUSED; uses MANY -> 0`},
		"one code beside its paid benefit": {
			steps: `hold a:many=10; commit p; hold b:MANY=10 -> CODE_REFUSED; uses MANY -> 1`,
			books: "sale spent 10",
		},
		"the order's own code is valid": {
			steps: `hold a:SAVE20=10; check SAVE20 -> valid; check SAVE20 @rival -> CODE_REFUSED`,
			books: "sale holds 10",
		},
		"the order's fully held card is valid": {
			steps: `hold g:GIFT-CARD=50; check GIFT-CARD -> valid; check GIFT-CARD @rival -> others hold 50`,
			books: "card holds 50",
		},
		"free shipping needs no funds": {steps: `check FREESHIP -> valid`},
	})
}
