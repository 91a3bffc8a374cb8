package blackbox

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Days are written MM-DD, and stand for noon of that day in 2026.

func noonOf(day string) string { return "2026-" + day + "T12:00:00Z" }

// stampOf returns nil for an empty day.
func stampOf(day string) *timestamppb.Timestamp {
	if day == "" {
		return nil
	}
	return timestamppb.New(instant(noonOf(day)))
}

func dayOrNever(t *timestamppb.Timestamp) string {
	if t == nil {
		return "never"
	}
	return t.AsTime().Format("01-02")
}

// passTo moves the clock to a day, and expires and renews what is due.
func (w release) passTo(day string) {
	w.goTo(noonOf(day))
	w.expire(0)
}

// describeCredits returns a wallet's balance, then its debt, held and free credits unless they are 0, and what ends when.
func describeCredits(v *cofferv1.Wallet) string {
	parts := []string{fmt.Sprint(v.GetBalanceMinor())}
	add := func(amount int64, label string) {
		if amount != 0 {
			parts = append(parts, fmt.Sprint(amount, " ", label))
		}
	}
	add(v.GetDebtMinor(), "owed")
	add(v.GetHeldMinor(), "held")
	add(v.GetFreeMinor(), "free")

	ending := map[string]int64{}
	for _, g := range v.GetGrants() {
		if g.GetExpireTime() != nil {
			ending[dayOrNever(g.GetExpireTime())] += g.GetLeftMinor()
		}
	}
	for _, day := range slices.Sorted(maps.Keys(ending)) {
		add(ending[day], "until "+day)
	}
	return strings.Join(parts, ", ")
}

// storyWallet makes public calls on one wallet. Each must succeed; a failure does not stop the other wallets.
type storyWallet struct {
	release
	name string
	// allBought is set if the release that began the history had no free credits.
	allBought bool
	// refundsExpired is set if that release let a refund to an ended card expire at once.
	refundsExpired bool
	// hasReservations is set if that release held its orders without lines.
	hasReservations bool
}

// storyGrant holds the optional terms of a grant.
type storyGrant struct {
	starts, ends string
	kinds        string
	priority     uint32
	free         bool
}

// storyHold is the lifetime of holds: one from March expires before the store is saved, and one from April after it.
const storyHold = 10 * 24 * time.Hour

// id makes a key or the name of a charge, an order or a related wallet unique in the store.
func (w storyWallet) id(name string) string { return w.name + "-" + name }

func (w storyWallet) related(name string) storyWallet {
	w.name = w.id(name)
	return w
}

func (w storyWallet) accepted(_ any, err error) {
	w.Helper()
	if err != nil {
		w.Errorf("wallet %s: %v", w.name, err)
	}
}

// shows checks the wallet's description by describeCredits.
func (w storyWallet) shows(want string) {
	w.Helper()
	v, err := w.client.GetWallet(w.Context(), &cofferv1.GetWalletRequest{Wallet: w.name})
	w.must(nil, err)

	if w.allBought {
		want = freeCredits.ReplaceAllString(want, "")
	}
	if got := describeCredits(v.GetWallet()); got != want {
		w.Errorf("wallet %s has %q, want %q", w.name, got, want)
	}
}

func (w storyWallet) create(overdraft int64) {
	w.Helper()
	policy := &cofferv1.WalletPolicy{OverdraftMinor: overdraft, DebtCapMinor: new(int64(1000)), MaxLifetime: durationpb.New(storyHold)}
	w.accepted(w.client.CreateWallet(w.Context(), &cofferv1.CreateWalletRequest{Wallet: w.name, Currency: "BRL", Policy: policy}))
}

func (w storyWallet) update(req *cofferv1.UpdateWalletRequest) {
	w.Helper()
	req.Wallet, req.IdempotencyKey = w.name, w.id("update")
	w.accepted(w.client.UpdateWallet(w.Context(), req))
}

func (w storyWallet) grant(key string, amount int64, g storyGrant) {
	w.Helper()
	w.accepted(w.client.Grant(w.Context(), &cofferv1.GrantRequest{
		Wallet: w.name, IdempotencyKey: w.id(key), AmountMinor: amount, Currency: "BRL",
		StartTime: stampOf(g.starts), ExpireTime: stampOf(g.ends), Kinds: strings.Fields(g.kinds), Priority: g.priority, Free: g.free,
	}))
}

func (w storyWallet) extend(grant, day string) {
	w.Helper()
	w.accepted(w.client.UpdateGrant(w.Context(), &cofferv1.UpdateGrantRequest{Wallet: w.name, IdempotencyKey: w.id(day), Grant: w.id(grant), ExpireTime: stampOf(day)}))
}

func (w storyWallet) void(req *cofferv1.VoidGrantRequest) {
	w.Helper()
	req.Wallet, req.IdempotencyKey = w.name, w.id(fmt.Sprint("void-", req.GetGrant(), req.GetAmountMinor()))
	w.accepted(w.client.VoidGrant(w.Context(), req))
}

// subscribe starts the plan "pro", which renews on the first of each month.
func (w storyWallet) subscribe(amount, rollover int64) {
	w.Helper()
	plan := monthly(w.id("subscribe"), amount, rollover, noonOf("03-01"), "UTC")
	plan.Wallet, plan.Currency = w.name, "BRL"
	w.accepted(w.client.SetPlan(w.Context(), plan))
}

func (w storyWallet) absorb(from storyWallet) {
	w.Helper()
	w.accepted(w.client.MergeWallets(w.Context(), &cofferv1.MergeWalletsRequest{Wallet: from.name, IdempotencyKey: from.id("merge"), Into: w.name}))
}

func (w storyWallet) charge(job string, amount int64) {
	w.Helper()
	w.chargeFor("cpu", job, amount)
}

func (w storyWallet) chargeFor(kind, job string, amount int64) {
	w.Helper()
	w.accepted(w.client.Charge(w.Context(), &cofferv1.ChargeRequest{
		JobId: w.id(job), Wallet: w.name, AmountMinor: new(amount), Currency: "BRL", Attributes: map[string]string{"kind": kind},
	}))
}

func (w storyWallet) refund(job string) {
	w.Helper()
	w.accepted(w.client.Refund(w.Context(), &cofferv1.RefundRequest{JobId: w.id(job)}))
}

func (w storyWallet) refundPart(job string, amount int64) {
	w.Helper()
	w.accepted(w.client.Refund(w.Context(), &cofferv1.RefundRequest{JobId: w.id(job), RefundId: fmt.Sprint(amount), AmountMinor: amount}))
}

func (w storyWallet) reclaim(job string) {
	w.Helper()
	w.accepted(w.client.ReclaimCharge(w.Context(), &cofferv1.CreditServiceReclaimRequest{JobId: w.id(job)}))
}

func (w storyWallet) hold(job string, amount int64) {
	w.Helper()
	w.accepted(w.client.Hold(w.Context(), &cofferv1.HoldRequest{
		JobId: w.id(job), Wallet: w.name, AmountMinor: amount, Currency: "BRL", Ttl: durationpb.New(storyHold),
	}))
}

func (w storyWallet) settle(job string, amount int64) {
	w.Helper()
	w.accepted(w.client.Settle(w.Context(), &cofferv1.SettleRequest{JobId: w.id(job), AmountMinor: new(amount)}))
}

func (w storyWallet) settlePart(job string, amount int64) {
	w.Helper()
	w.accepted(w.client.Settle(w.Context(), &cofferv1.SettleRequest{JobId: w.id(job), AmountMinor: new(amount), Partial: true, OperationId: "part"}))
}

func (w storyWallet) releaseHold(job string) {
	w.Helper()
	w.accepted(w.client.ReleaseHold(w.Context(), &cofferv1.ReleaseHoldRequest{JobId: w.id(job)}))
}

func (w storyWallet) cardCode() string { return strings.ToUpper(w.id("7K2M-9QXD-4HTP")) }

func (w storyWallet) sell(amount int64, ends string) {
	w.Helper()
	w.accepted(w.client.SellGiftCard(w.Context(), &cofferv1.SellGiftCardRequest{
		Wallet: w.name, IdempotencyKey: w.id("sale"), AmountMinor: amount, Currency: "BRL", ExpireTime: stampOf(ends), Code: w.cardCode(),
	}))
	w.update(&cofferv1.UpdateWalletRequest{MaxLifetime: durationpb.New(storyHold)})
}

func (w storyWallet) extendCard(day string) {
	w.Helper()
	w.accepted(w.client.ExtendGiftCard(w.Context(), &cofferv1.ExtendGiftCardRequest{Wallet: w.name, IdempotencyKey: w.id(day), ExpireTime: stampOf(day)}))
}

// holdOrder sends a cart that the wallet's gift card pays.
func (w storyWallet) holdOrder(order string, revision uint64, amount int64) {
	w.Helper()
	cart := cartWithCodes(revision, cardBenefit("card", w.cardCode(), amount))
	cart.OrderId, cart.Ttl = w.id(order), durationpb.New(storyHold)
	w.accepted(w.client.HoldOrder(w.Context(), cart))
}

// buy holds and commits a revision.
func (w storyWallet) buy(order string, revision uint64, amount int64) {
	w.Helper()
	w.holdOrder(order, revision, amount)
	w.commitOrder(order)
}

func (w storyWallet) commitOrder(order string) {
	w.Helper()
	w.accepted(w.commitDue(w.id(order), w.id(order)))
}

func (w storyWallet) refundOrder(order, refund string, amount int64) {
	w.Helper()
	if w.hasReservations {
		w.accepted(w.client.Reverse(w.Context(), &cofferv1.ReverseRequest{OrderId: w.id(order), BenefitKey: "card", RefundId: refund, AmountMinor: amount}))
		return
	}

	w.accepted(w.client.RefundOrder(w.Context(), &cofferv1.RefundOrderRequest{
		OrderId: w.id(order), RefundId: refund, AmountsMinor: map[string]int64{"card": amount},
	}))
}

func (w storyWallet) undo(order, refund string) {
	w.Helper()
	w.accepted(w.client.RefundOrder(w.Context(), &cofferv1.RefundOrderRequest{OrderId: w.id(order), RefundId: refund, Undo: true}))
}
