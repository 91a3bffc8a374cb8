package simulation

import (
	"context"
	"fmt"
	"maps"
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// usageCharges is a little more than the entries after which the index totals a wallet.
const usageCharges = 516

// totalUsage reads a large team's usage by member: after its charges, after a refund, and after a member is erased.
func totalUsage(s *solo) {
	wallet := s.ownWallet(&cofferv1.WalletPolicy{})
	s.give(wallet, "pack", &cofferv1.GrantRequest{AmountMinor: 2000, PriceMinor: new(int64(999))})

	leaver := s.topic + "-leaver"
	first := s.chargeRequest(wallet, "cpu", 30)
	first.Attributes = map[string]string{"customer": leaver, "member": leaver}
	must(s.agent, (*api).Charge, first)

	var commands []*cofferv1.Command
	for i := range usageCharges {
		call := s.another(fmt.Sprint(i))
		call.received[wallet] = 2
		request := call.chargeRequest(wallet, "cpu", 2)
		request.Attributes["member"] = []string{"ann", "bob"}[i%2]
		request.Usage, request.Delivered = &cofferv1.ModelUsage{Model: "small", InputTokens: 10}, i%3 == 0
		commands = append(commands, &cofferv1.Command{Command: &cofferv1.Command_Charge{Charge: request}})
	}
	for batch := range slices.Chunk(commands, 43) {
		must(s.agent, executeAll, &cofferv1.ExecuteRequest{Commands: batch})
	}
	s.expectTotals(wallet, leaver, 30)

	must(s.agent, (*api).Refund, &cofferv1.RefundRequest{JobId: s.id, RefundId: "goodwill", AmountMinor: 10})
	s.received[wallet] = 20
	s.expectTotals(wallet, leaver, 20)

	must(s.operator, (*api).EraseCustomer, &cofferv1.EraseCustomerRequest{ErasureId: "offboarding", Customer: leaver, IgnoreBalances: true, ThisRegion: true})
	s.until("the erasure", func() bool {
		return read(s.operator, (*api).GetErasure, "offboarding").GetState() == cofferv1.ErasureState_ERASURE_STATE_COMPLETED
	})
	s.expectTotals(wallet, "", 20)
}

// expectTotals waits until the wallet is totalled, and requires the usage of ann, bob and a member with one charge.
func (s *solo) expectTotals(wallet, member string, spent int64) {
	var page *cofferv1.StatementResponse
	s.until("the totals of "+wallet, func() bool {
		// Without totals, a page of this size ends after 50 charges.
		page = read(s.agent, (*api).Statement, &cofferv1.StatementRequest{Wallet: wallet, TotalBy: "member", PageSize: 5})
		return page.GetNextPageToken() == ""
	})

	got := map[string][3]int64{}
	for _, total := range page.GetTotals() {
		got[total.GetValue()] = [3]int64{total.GetCount(), total.GetSpentMinor(), total.GetUsage().GetInputTokens()}
	}

	half := [3]int64{usageCharges / 2, usageCharges, usageCharges / 2 * 10}
	if want := (map[string][3]int64{"ann": half, "bob": half, member: {1, spent}}); !maps.Equal(got, want) {
		s.abort("the usage by member is %v, but the customer expects %v", got, want)
	}
}

// executeAll adapts Execute to fail if any command does.
func executeAll(c *api, ctx context.Context, req *cofferv1.ExecuteRequest) (*cofferv1.ExecuteResponse, error) { //nolint:revive // the shape of a method expression
	results, err := c.Execute(ctx, req.GetCommands())
	for _, result := range results {
		if e := result.GetError(); e != nil {
			return nil, refusal(e.GetDetail())
		}
	}
	return &cofferv1.ExecuteResponse{Results: results}, err
}
