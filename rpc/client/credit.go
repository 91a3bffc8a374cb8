package client

import (
	"context"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// Credits returns the generated CreditService client.
func (c *Client) Credits() cofferv1connect.CreditServiceClient { return c.credits }

// CreateWallet creates an empty wallet.
func (c *Client) CreateWallet(ctx context.Context, req *cofferv1.CreateWalletRequest) (*cofferv1.CreateWalletResponse, error) {
	return call(ctx, c, kindCommand, c.credits.CreateWallet, req)
}

// Grant adds credits to a wallet.
func (c *Client) Grant(ctx context.Context, req *cofferv1.GrantRequest) (*cofferv1.GrantResponse, error) {
	return call(ctx, c, kindCommand, c.credits.Grant, req)
}

// VoidGrant revokes one grant. The part that was already spent may become debt.
func (c *Client) VoidGrant(ctx context.Context, req *cofferv1.VoidGrantRequest) (*cofferv1.VoidGrantResponse, error) {
	return call(ctx, c, kindCommand, c.credits.VoidGrant, req)
}

// UndoVoid gives back what the void of a grant took, or an amount of what its partial voids took.
func (c *Client) UndoVoid(ctx context.Context, req *cofferv1.UndoVoidRequest) (*cofferv1.UndoVoidResponse, error) {
	return call(ctx, c, kindCommand, c.credits.UndoVoid, req)
}

// SyncPayment grants the credits of a payment once, and voids the share of its refunds and disputes.
func (c *Client) SyncPayment(ctx context.Context, req *cofferv1.SyncPaymentRequest) (*cofferv1.SyncPaymentResponse, error) {
	return call(ctx, c, kindCommand, c.credits.SyncPayment, req)
}

// UpdateGrant changes a grant's expiry.
func (c *Client) UpdateGrant(ctx context.Context, req *cofferv1.UpdateGrantRequest) (*cofferv1.UpdateGrantResponse, error) {
	return call(ctx, c, kindCommand, c.credits.UpdateGrant, req)
}

// SetPlan creates or changes a recurring grant.
func (c *Client) SetPlan(ctx context.Context, req *cofferv1.SetPlanRequest) (*cofferv1.SetPlanResponse, error) {
	return call(ctx, c, kindCommand, c.credits.SetPlan, req)
}

// EndPlan stops a recurring grant at the end of its current period.
func (c *Client) EndPlan(ctx context.Context, req *cofferv1.EndPlanRequest) (*cofferv1.EndPlanResponse, error) {
	return call(ctx, c, kindCommand, c.credits.EndPlan, req)
}

// UpdateWallet changes a wallet's policy or limits.
func (c *Client) UpdateWallet(ctx context.Context, req *cofferv1.UpdateWalletRequest) (*cofferv1.UpdateWalletResponse, error) {
	return call(ctx, c, kindCommand, c.credits.UpdateWallet, req)
}

// GetWallet returns a wallet.
func (c *Client) GetWallet(ctx context.Context, req *cofferv1.GetWalletRequest) (*cofferv1.GetWalletResponse, error) {
	return call(ctx, c, kindRead, c.credits.GetWallet, req)
}

// ListWallets returns one page of wallets, ordered by name.
func (c *Client) ListWallets(ctx context.Context, req *cofferv1.ListWalletsRequest) (*cofferv1.ListWalletsResponse, error) {
	return call(ctx, c, kindRead, c.credits.ListWallets, req)
}

// Statement returns one page of a wallet's account statement.
func (c *Client) Statement(ctx context.Context, req *cofferv1.StatementRequest) (*cofferv1.StatementResponse, error) {
	return call(ctx, c, kindRead, c.credits.Statement, req)
}

// Charge debits a wallet. The request's job ID identifies the charge.
func (c *Client) Charge(ctx context.Context, req *cofferv1.ChargeRequest) (*cofferv1.Outcome, error) {
	return command(ctx, c, c.credits.Charge, req)
}

// Refund returns a charge's credits to the wallet. Call it whenever the charged work fails. With an amount and a
// refund ID, it refunds part of the charge.
func (c *Client) Refund(ctx context.Context, req *cofferv1.RefundRequest) (*cofferv1.Outcome, error) {
	return command(ctx, c, c.credits.Refund, req)
}

// ReclaimCharge undoes the refund of a charge, if there was one. Call it whenever the charged work succeeds, because an
// earlier failure of the same work may have caused a refund.
func (c *Client) ReclaimCharge(ctx context.Context, req *cofferv1.CreditServiceReclaimRequest) (*cofferv1.Outcome, error) {
	return command(ctx, c, c.credits.Reclaim, req)
}

// Hold reserves the estimated cost of a charge.
func (c *Client) Hold(ctx context.Context, req *cofferv1.HoldRequest) (*cofferv1.Outcome, error) {
	return command(ctx, c, c.credits.Hold, req)
}

// Settle charges the actual cost of a hold.
func (c *Client) Settle(ctx context.Context, req *cofferv1.SettleRequest) (*cofferv1.Outcome, error) {
	return command(ctx, c, c.credits.Settle, req)
}

// ReleaseHold releases a hold on a wallet. If it arrives before the charge, it leaves a tombstone that blocks the
// charge.
func (c *Client) ReleaseHold(ctx context.Context, req *cofferv1.ReleaseHoldRequest) (*cofferv1.Outcome, error) {
	return command(ctx, c, c.credits.ReleaseHold, req)
}

// GetJob returns all attempts and the history of a wallet charge. For queue tasks, see [Client.GetQueueJob].
func (c *Client) GetJob(ctx context.Context, job string) (*cofferv1.GetJobResponse, error) {
	return call(ctx, c, kindRead, c.credits.GetJob, &cofferv1.GetJobRequest{JobId: job})
}

// MergeWallets closes a wallet and moves its credits to another.
func (c *Client) MergeWallets(ctx context.Context, req *cofferv1.MergeWalletsRequest) (*cofferv1.MergeWalletsResponse, error) {
	return call(ctx, c, kindCommand, c.credits.MergeWallets, req)
}

// TransferCredits moves unspent credits to another wallet, with their terms.
func (c *Client) TransferCredits(ctx context.Context, req *cofferv1.TransferCreditsRequest) (*cofferv1.TransferCreditsResponse, error) {
	return call(ctx, c, kindCommand, c.credits.TransferCredits, req)
}

// RedeemCode has a coupon code's budget pay for credits in a wallet.
func (c *Client) RedeemCode(ctx context.Context, req *cofferv1.RedeemCodeRequest) (*cofferv1.RedeemCodeResponse, error) {
	return call(ctx, c, kindCommand, c.credits.RedeemCode, req)
}

// SellGiftCard creates a gift card: its wallet, its grant and its code.
func (c *Client) SellGiftCard(ctx context.Context, req *cofferv1.SellGiftCardRequest) (*cofferv1.SellGiftCardResponse, error) {
	return call(ctx, c, kindCommand, c.credits.SellGiftCard, req)
}

// ExtendGiftCard changes a gift card's end, also after it has passed.
func (c *Client) ExtendGiftCard(ctx context.Context, req *cofferv1.ExtendGiftCardRequest) (*cofferv1.ExtendGiftCardResponse, error) {
	return call(ctx, c, kindCommand, c.credits.ExtendGiftCard, req)
}

// ReplaceGiftCard revokes a gift card's codes and gives it a new one.
func (c *Client) ReplaceGiftCard(ctx context.Context, req *cofferv1.ReplaceGiftCardRequest) (*cofferv1.ReplaceGiftCardResponse, error) {
	return call(ctx, c, kindCommand, c.credits.ReplaceGiftCard, req)
}
