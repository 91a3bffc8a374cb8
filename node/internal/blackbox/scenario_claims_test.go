package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

func TestIssueGivesEachCustomerOneCode(t *testing.T) {
	onCampaign(t, func(w campaign) {
		issue := func(offset int64, from, to int) error {
			req := &cofferv1.IssueCodesRequest{Budget: "SPRING", BatchId: "mail", Count: 260, Offset: offset, Pattern: "M-##", Terms: &cofferv1.CodeTerms{ValidFor: durationpb.New(time.Hour)}}
			for i := from; i < to; i++ {
				req.Rows = append(req.Rows, &cofferv1.CodeRow{Customer: fmt.Sprint("c-", i)})
			}
			return failure(w.client.IssueCodes(w.Context(), req))
		}
		answered(0, issue(0, 0, 200))(w)
		answered(0, issue(0, 0, 200))(w)
		w.rejects(issue(200, 199, 259), ledger.DuplicateInBatch, "customer c-199 on line 201 repeats line 200")
		answered(0, issue(200, 200, 260))(w)
		w.finish("mail")
		holders := map[string]bool{}
		for _, c := range w.list("mail") {
			holders[c.GetCustomer()] = true
		}
		held := answered(w.client.ListCustomerCodes(w.Context(), &cofferv1.ListCustomerCodesRequest{Customer: "c-25"}))(w).GetCoupons()
		if len(holders) != 260 || len(held) != 1 || !held[0].GetExpireTime().AsTime().Equal(storetest.Start.Add(time.Hour)) {
			w.Errorf("%d holders; c-25 holds %v", len(holders), held)
		}
		w.expectStock(0, 260, 0, 0, 0)
		w.generate("stock", "", 1, nil)
		answered(w.claim("c-25", "k"))(w) // an issued code is not a claim
		if b := w.cancel("mail"); b.GetRevoked() != 260 {
			w.Errorf("batch: %v", b)
		}
		w.expectStock(0, 1, 0, 260, 1)
	})
}

// 500 customers send two claims each, one to each of two nodes.
func TestConcurrentClaimsOnTwoNodes(t *testing.T) {
	onCampaign(t, func(w campaign) {
		w.generate("stock", "", 100, nil)
		nodes := []campaign{w, {newWorld(w.T, w.store.OpenPeer(w.store.Engine, store.Options{Writer: "n2"}))}}
		results, errs := make([]*cofferv1.ClaimCodeResponse, 1000), make([]error, 1000)
		var wg sync.WaitGroup
		for i := range results {
			wg.Go(func() { results[i], errs[i] = nodes[i%2].claim(fmt.Sprint("c-", i/2), fmt.Sprint("key-", i)) })
		}
		wg.Wait()
		codes, holders, granted := map[string]bool{}, map[string]bool{}, 0
		for i, err := range errs {
			if reason := client.ReasonOf(err); err == nil {
				codes[results[i].GetCoupon().GetCode()], holders[results[i].GetCoupon().GetCustomer()] = true, true
				granted++
			} else if reason != ledger.OutOfStock && reason != ledger.ClaimLimit {
				w.Errorf("claim %d: %v", i, err)
			}
		}
		if granted != 100 || len(codes) != 100 || len(holders) != 100 {
			w.Errorf("%d claims got %d codes for %d holders", granted, len(codes), len(holders))
		}
		w.expectStock(0, 100, 0, 0, 100)
	})
}

func TestClaimKeysAndLimits(t *testing.T) {
	onCampaign(t, func(w campaign) {
		w.generate("stock", "", 4, &cofferv1.CodeTerms{ClaimsPerCustomer: 2, Payload: `{"percent":20}`})
		req := &cofferv1.ClaimCodeRequest{Budget: "SPRING", Customer: "c-1", IdempotencyKey: "banner", Eligibility: &cofferv1.Eligibility{RuleVersion: "v3", Inputs: `{"orders":0}`}}
		w.store.NextCommits(embedded.FaultUnknownLanded)
		first := answered(w.client.ClaimCode(w.Context(), req))(w)
		stored := answered(w.get(first.GetCoupon().GetCode()))(w).GetCoupon()
		stored.Availability = cofferv1.Availability_AVAILABILITY_UNSPECIFIED // a claim does not read the campaign's funds
		if first.GetReplayed() || !proto.Equal(stored, first.GetCoupon()) || !proto.Equal(stored.GetEligibility(), req.GetEligibility()) || stored.GetTerms().GetPayload() != `{"percent":20}` {
			w.Errorf("claimed %v, stored %v", first, stored)
		}
		var got []string
		many := &cofferv1.ClaimCodesRequest{}
		for _, c := range []string{"SPRING c-1 banner", "SPRING c-1 mail", "SPRING c-1 mail", "SPRING c-1 third", "NONE c-1 k", "SPRING  k", "SPRING c-2 banner"} {
			f := strings.Split(c, " ")
			many.Claims = append(many.Claims, &cofferv1.ClaimCodeRequest{Budget: f[0], Customer: f[1], IdempotencyKey: f[2]})
		}
		for _, r := range answered(w.client.Coupons().ClaimCodes(w.Context(), many))(w).GetResults() {
			got = append(got, fmt.Sprint(r.GetError().GetDetail().GetReason(), " ", r.GetClaim().GetReplayed()))
		}
		if want := []string{" true", " false", " true", "CLAIM_LIMIT false", "BUDGET_NOT_FOUND false", "INVALID_ARGUMENT false", " false"}; !slices.Equal(got, want) {
			w.Errorf("results %q, want %q", got, want)
		}
		answered(w.client.FreezeBudget(w.Context(), &cofferv1.FreezeBudgetRequest{Budget: "SPRING", IdempotencyKey: "freeze"}))(w)
		w.rejects(failure(w.claim("c-3", "banner")), ledger.BudgetFrozenCode, "")
		w.rejects(failure(w.claim("c-\xff", "banner")), ledger.InvalidArgument, "UTF-8")
		if again := answered(w.claim("c-1", "banner"))(w); !again.GetReplayed() || !proto.Equal(again.GetCoupon(), stored) {
			w.Errorf("claimed again: %v", again)
		}
		w.expectStock(1, 3, 0, 0, 3)
		w.expect("SPRING", 100_000, 100_000, 0, 0, 0)
	})
}

// Codes in stock may be printed, so their bearers can use them before anyone claims them.
func TestUsedCodesCanBeRevokedButNotClaimed(t *testing.T) {
	onCampaign(t, func(w campaign) {
		w.generate("flyers", "", 12, nil)
		codes := w.list("flyers")
		for i, c := range codes[:10] {
			req := reserve("SPRING", fmt.Sprint("o-", i), 100)
			req.Code = c.GetCode()
			w.ok(w.client.Reserve(w.Context(), req))
		}
		if got := answered(w.claim("c-1", "k"))(w).GetCoupon(); got.GetCodeId() != codes[10].GetCodeId() {
			w.Errorf("claimed %v", got)
		}
		w.expectStock(1, 11, 0, 0, 1)
		revoked := answered(w.client.RevokeCode(w.Context(), &cofferv1.RevokeCodeRequest{Code: codes[0].GetCode()}))(w)
		if c := revoked.GetCoupon(); c.GetState() != cofferv1.CodeState_CODE_STATE_REVOKED || c.GetUsed() != 1 {
			w.Errorf("the held code is %v", c)
		}
		w.expectStock(1, 10, 0, 1, 1)
		w.ok(w.client.Commit(w.Context(), commit("o-2")))
		if b := w.cancel("flyers"); b.GetRevoked() != 11 {
			w.Errorf("batch: %v", b)
		}
		w.expectStock(0, 0, 0, 12, 1)
		w.ok(w.client.Commit(w.Context(), commit("o-0")))
		w.ok(w.client.Release(w.Context(), &cofferv1.ReleaseRequest{OrderId: "o-1", BenefitKey: "coupon:A"}))
		w.ok(w.client.Reverse(w.Context(), &cofferv1.ReverseRequest{OrderId: "o-2", BenefitKey: "coupon:A", RefundId: "r", AmountMinor: 100}))
		for i, uses := range []int64{1, 0, 0} {
			w.expectUses(codes[i].GetCodeId(), uses)
			w.refused(w.redeem(codes[i].GetCode(), fmt.Sprint("later-", i)), ledger.CodeRefused)
		}
		w.expectStock(0, 0, 0, 12, 1)
	})
}

func TestRolesSeeOnlyTheCodesTheyNeed(t *testing.T) {
	onCampaign(t, func(w campaign) {
		w.generate("stock", "", 1, nil)
		answered(w.create("SPRING", "SAVE20"))(w)
		answered(w.client.CreateWallet(w.Context(), &cofferv1.CreateWalletRequest{Wallet: "card", Currency: "BRL"}))(w)
		claimed := answered(w.claim("c-1", "k"))(w).GetCoupon()
		full, masked := claimed.GetCode(), "…"+claimed.GetCode()[10:]
		for role, want := range map[access.Roles][4]string{ // by ID, in the budget's list, in the customer's list, by text
			access.Operator: {full, full, full, full},
			access.Service:  {masked, masked, full, "PERMISSION_DENIED"},
			access.Auditor:  {masked, masked, masked, "PERMISSION_DENIED"},
			access.Proposer: {masked, masked, masked, masked},
		} {
			token, sum, _ := access.New("t")
			entry := access.Entry{ID: "t", Tenant: "default", Roles: role, Sum: sum}
			set := answered(access.Parse([]byte("tokens:\n" + entry.YAML(2))))(w)
			guarded := newWorld(w.T, w.store, func(d *server.Deps) { d.Tokens = func() *access.Set { return set } })
			c := client.New(guarded.url, client.WithToken(token))
			w.Cleanup(c.Close)
			listed := answered(c.ListCodes(w.Context(), &cofferv1.ListCodesRequest{Budget: "SPRING"}))(w).GetCoupons()
			byText, err := c.GetCode(w.Context(), &cofferv1.GetCodeRequest{Code: full})
			got := [4]string{
				answered(c.GetCode(w.Context(), &cofferv1.GetCodeRequest{CodeId: claimed.GetCodeId()}))(w).GetCoupon().GetCode(), listed[1].GetCode(),
				answered(c.ListCustomerCodes(w.Context(), &cofferv1.ListCustomerCodesRequest{Customer: "c-1"}))(w).GetCoupons()[0].GetCode(),
				byText.GetCoupon().GetCode() + string(client.ReasonOf(err)),
			}
			if got != want || listed[0].GetCode() != "SAVE20" {
				w.Errorf("%s sees %q and %s, want %q", role, got, listed[0].GetCode(), want)
			}
			if role != access.Service {
				continue
			}
			w.rejects(failure(c.CreateCode(w.Context(), &cofferv1.CreateCodeRequest{Budget: "card", Code: full})), ledger.PermissionDenied, "")
			w.rejects(failure(c.CreateCode(w.Context(), &cofferv1.CreateCodeRequest{Budget: "SPRING", IdempotencyKey: "k"})), ledger.BudgetKindMismatch, "")
			card := &cofferv1.CreateCodeRequest{Budget: "card", IdempotencyKey: "k"}
			first, again := answered(c.CreateCode(w.Context(), card))(w).GetCoupon(), answered(c.CreateCode(w.Context(), card))(w)
			if first.GetKind() != cofferv1.CodeKind_CODE_KIND_GIFT_CARD || first.GetTerms().GetUses() != coupon.Unlimited || !again.GetReplayed() || !proto.Equal(first, again.GetCoupon()) {
				w.Errorf("created %v, then %v", first, again)
			}
		}
	})
}

func TestAuditRecountsStockAndClaims(t *testing.T) {
	onCampaign(t, func(w campaign) {
		w.generate("stock", "", 3, nil)
		answered(w.claim("c-1", "k"))(w)
		keys, inStock := w.store.Keys, &coupon.Code{Budget: ledger.BudgetID{Tenant: "default", Key: "SPRING"}, State: coupon.InStock}
		entry := w.store.Rows(schema.CodeStock.Prefix(keys, "default").All())[0]
		w.store.Drop(entry.Key)
		w.store.Set(schema.CodesInState.Key(keys, inStock), schema.Plus(5))
		w.store.Drop(schema.CodesClaimed.Key(keys, inStock))
		found := storetest.Failures(answered(w.store.Auditor().Audit(w.Context(), nil))(w))
		for _, want := range []string{"missing from the stock index", "counts 5 codes that are IN_STOCK, and has 2", "counts 0 codes that are claimed, and has 1"} {
			if !strings.Contains(found, want) {
				w.Errorf("the audit does not say %q: %s", want, found)
			}
		}
		w.store.Set(entry.Key, nil)
		if r := answered(w.store.Auditor().Recount(w.Context(), nil))(w); r.Wrong != 2 {
			w.Errorf("recount: %+v", r)
		}
	})
}
