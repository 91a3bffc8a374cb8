package blackbox

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/node/internal/locate"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

func (r *askingRegion) fundWith(budget, key string) error {
	return lastError(r.client.FundBudget(r.Context(), &cofferv1.FundBudgetRequest{Budget: budget, AmountMinor: 500000, Currency: "BRL", IdempotencyKey: key}))
}

func (r *askingRegion) wantFunded(budget string, want int64) {
	r.Helper()
	if got := r.balances(budget).GetFundedMinor(); got != want {
		r.Errorf("%s has %d of funds, want %d", budget, got, want)
	}
}

func TestFundingRetriedInAnotherRegion(t *testing.T) {
	t.Parallel()
	eu, us := askingRegions(t)
	eu.succeeds(nil, eu.fundWith("SPRING", "more"))
	us.wantRejection(us.fundWith("SPRING", "more"), ledger.WrongRegion, "eu")
	us.wantFunded("SPRING", 1000)

	eu.followUp(0)
	asked := eu.questions.Load()
	eu.succeeds(nil, eu.fundWith("SPRING", "more"))
	eu.followUp(time.Hour)
	eu.wantCases()
	eu.wantFunded("SPRING", 501000)
	if again := eu.questions.Load() - asked; again != 0 {
		t.Errorf("a confirmed funding causes %d more questions", again)
	}

	// A campaign that is not shared has nothing to do with its namesake.
	for _, r := range []*askingRegion{eu, us} {
		r.succeeds(r.client.CreateBudget(t.Context(), &cofferv1.CreateBudgetRequest{Budget: "LOCAL", Currency: "BRL"}))
		r.succeeds(nil, r.fundWith("LOCAL", "local"))
	}
}

func TestFundingWhileRegionsAreApart(t *testing.T) {
	t.Parallel()
	for name, part := range map[string]func(*askingRegion, bool){
		"cut off":            func(r *askingRegion, apart bool) { r.cut.Store(apart) },
		"of another release": func(r *askingRegion, apart bool) { r.peerIsOlder.Store(apart) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			eu, us := askingRegions(t)
			eu.succeeds(nil, eu.fundWith("SPRING", "more"))

			part(us, true)
			us.succeeds(nil, us.fundWith("SPRING", "more"))
			us.succeeds(nil, us.fundWith("SPRING", "only here"))
			us.followUp(time.Hour)
			us.wantCases()

			part(us, false)
			us.followUp(0)
			us.wantCases(`FUNDED_TWICE: region eu has also added funds with the idempotency key "more"`)
			us.store.Audit()
		})
	}
}

// requestInBoth sends a call that needs approval to each region, and returns their offices and requests.
func requestInBoth(eu, us *askingRegion, call func(*office) error) (offices []*office, requests []*cofferv1.Approval) {
	staff := openOffice(eu.T)
	for _, r := range []*askingRegion{eu, us} {
		o := &office{tokens: staff.tokens, known: staff.known}
		o.world = newWorld(r.T, r.store, func(deps *server.Deps) {
			deps.Tokens, deps.Locator = func() *access.Set { return staff.known }, locate.New(r.store.Store, r)
		})
		o.client = o.as("ops")
		o.sets(&cofferv1.ApprovalRule{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_FUND})

		offices, requests = append(offices, o), append(requests, o.request(o.refused(call(o), ledger.ApprovalRequired).GetApprovalId()))
	}
	return offices, requests
}

func TestCardApprovedInTwoRegions(t *testing.T) {
	t.Parallel()
	eu, us := askingRegions(t)
	sell := func(o *office) error {
		return lastError(o.as("ana").SellGiftCard(t.Context(), &cofferv1.SellGiftCardRequest{
			IdempotencyKey: "sale", Wallet: "card", AmountMinor: 8000, Currency: "BRL",
		}))
	}

	us.cut.Store(true)
	offices, requests := requestInBoth(eu, us, sell)
	us.cut.Store(false)

	eu.succeeds(offices[0].approve("carla", requests[0]))
	us.refused(lastError(offices[1].approve("carla", requests[1])), ledger.IdempotencyConflict)

	// A caller repeats an approved sale to get its code.
	eu.succeeds(nil, sell(offices[0]))
	us.wantRejection(sell(offices[1]), ledger.WrongRegion, "eu")
}

// Each region has a request of its own, because neither has funded anything yet.
func TestFundingApprovedInTwoRegions(t *testing.T) {
	t.Parallel()
	eu, us := askingRegions(t)
	offices, requests := requestInBoth(eu, us, func(o *office) error {
		return lastError(o.as("ana").FundBudget(t.Context(), &cofferv1.FundBudgetRequest{
			Budget: "SPRING", AmountMinor: 500000, Currency: "BRL", IdempotencyKey: "more",
		}))
	})

	// The approval may come long after the request.
	eu.followUp(time.Hour)
	eu.succeeds(offices[0].approve("carla", requests[0]))
	us.refused(lastError(offices[1].approve("carla", requests[1])), ledger.IdempotencyConflict)
	eu.wantFunded("SPRING", 501000)
	us.wantFunded("SPRING", 1000)
}

func TestGeneratedCardRetriedInAnotherRegion(t *testing.T) {
	t.Parallel()
	eu, us := askingRegions(t)
	sell := func(r *askingRegion, key string) error {
		return lastError(r.client.SellGiftCard(t.Context(), &cofferv1.SellGiftCardRequest{IdempotencyKey: key, AmountMinor: 5000, Currency: "BRL"}))
	}

	// The last release answers this question too.
	us.peerIsOlder.Store(true)
	eu.succeeds(nil, sell(eu, "sale"))
	us.wantRejection(sell(us, "sale"), ledger.WrongRegion, "eu")
	eu.followUp(0)
	eu.wantCases()

	us.cut.Store(true)
	us.succeeds(nil, sell(us, "sale"))
	us.succeeds(nil, sell(us, "only here"))
	us.followUp(time.Hour)
	us.wantCases()

	us.cut.Store(false)
	us.followUp(0)
	us.wantCases("CARD_SOLD_TWICE: region eu has made the same sale")
	us.succeeds(nil, sell(us, "sale")) // a retry where the card is
	if sent := eu.codes.Load() + us.codes.Load(); sent != 0 {
		t.Errorf("%d generated codes have left their region", sent)
	}
	us.store.Audit()
}

// A caller who opens a wallet and tops it up retries both calls, so the second finds a wallet in either region.
func TestFirstCreditsRetriedInAnotherRegion(t *testing.T) {
	t.Parallel()
	for name, topUp := range map[string]func(r *askingRegion, key string) error{
		"grant": func(r *askingRegion, key string) error {
			return lastError(r.client.Grant(r.Context(), &cofferv1.GrantRequest{Wallet: "ann", IdempotencyKey: key, AmountMinor: 100, Currency: "BRL"}))
		},
		"reward": func(r *askingRegion, key string) error {
			return lastError(r.client.Grant(r.Context(), &cofferv1.GrantRequest{
				Wallet: "ann", IdempotencyKey: key, AmountMinor: 100, Currency: "BRL",
				Campaign: "SPRING", Attributes: map[string]string{ledger.HomeAttribute: r.name},
			}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			eu, us := askingRegions(t)
			for _, r := range []*askingRegion{eu, us} {
				r.succeeds(r.client.CreateWallet(t.Context(), &cofferv1.CreateWalletRequest{Wallet: "ann", Currency: "BRL"}))
			}

			eu.succeeds(nil, topUp(eu, "first"))
			asked := eu.questions.Load()
			eu.succeeds(nil, topUp(eu, "second"))
			if again := eu.questions.Load() - asked; again != 0 {
				t.Errorf("a wallet in use causes %d more questions", again)
			}

			us.wantRejection(topUp(us, "first"), ledger.WrongRegion, "eu")
			us.wantRejection(topUp(us, "second"), ledger.WrongRegion, "eu")
			us.wantFunded("ann", 0)
		})
	}
}
