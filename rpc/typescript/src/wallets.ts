import type { Transport } from "@connectrpc/connect";

import * as api from "../gen/coffer/v1/credit_pb.js";
import type { ModelUsage, Outcome } from "../gen/coffer/v1/types_pb.js";
import { type Input, type Options, type Plain, type PlainCall, plainCall, type With, withAmountCheck } from "./plain.js";

const methods = api.CreditService.method;

/** A call's model and tokens. Coffer adds the tokens up, and prices nothing. */
export type UsageInput = Partial<Plain<ModelUsage>>;
export type WalletPolicyInput = Partial<Omit<Plain<api.WalletPolicy>, "overCommit">> & {
  overCommit?: Partial<Plain<NonNullable<api.WalletPolicy["overCommit"]>>>;
};

export type CreateWalletInput = Input<Omit<api.CreateWalletRequest, "policy">, "wallet" | "currency"> & { policy?: WalletPolicyInput };
export type UpdateWalletInput = Input<Omit<api.UpdateWalletRequest, "overCommit">, "wallet" | "idempotencyKey"> & Pick<WalletPolicyInput, "overCommit">;
export type GetWalletInput = Input<api.GetWalletRequest, "wallet">;
export type ListWalletsInput = Input<api.ListWalletsRequest, never>;
export type MergeWalletsInput = Input<api.MergeWalletsRequest, "wallet" | "into" | "idempotencyKey">;
export type StatementInput = Input<api.StatementRequest, "wallet">;
export type GrantInput = Input<api.GrantRequest, "wallet" | "amountMinor" | "currency" | "idempotencyKey">;
export type UpdateGrantInput = Input<api.UpdateGrantRequest, "wallet" | "grant" | "idempotencyKey">;
export type VoidGrantInput = Input<api.VoidGrantRequest, "wallet" | "grant" | "idempotencyKey">;
export type UndoVoidInput = Input<api.UndoVoidRequest, "wallet" | "grant" | "idempotencyKey">;
export type SyncPaymentInput = Input<api.SyncPaymentRequest, "paymentId" | "wallet" | "amountMinor" | "currency" | "priceMinor" | "priceCurrency">;
export type SetPlanInput = Input<api.SetPlanRequest, "wallet" | "plan" | "amountMinor" | "currency" | "idempotencyKey">;
export type EndPlanInput = Input<api.EndPlanRequest, "wallet" | "plan" | "idempotencyKey">;
export type TransferCreditsInput = Input<api.TransferCreditsRequest, "wallet" | "into" | "amountMinor" | "currency" | "idempotencyKey">;
export type RedeemCodeInput = Input<api.RedeemCodeRequest, "wallet" | "code" | "idempotencyKey">;
export type HoldInput = Input<api.HoldRequest, "jobId" | "wallet" | "amountMinor" | "currency" | "ttl">;
export type SettleInput = Input<Omit<api.SettleRequest, "usage">, "jobId" | "amountMinor"> & { usage?: UsageInput };
export type ReleaseHoldInput = Input<api.ReleaseHoldRequest, "jobId">;
export type ChargeInput = Input<Omit<api.ChargeRequest, "usage">, "jobId" | "wallet" | "amountMinor" | "currency"> & { usage?: UsageInput };
export type RefundInput = Input<api.RefundRequest, "jobId">;
export type ReclaimInput = Input<api.CreditServiceReclaimRequest, "jobId">;
export type SellGiftCardInput = Input<api.SellGiftCardRequest, "amountMinor" | "currency" | "idempotencyKey">;
export type ExtendGiftCardInput = Input<api.ExtendGiftCardRequest, "wallet" | "idempotencyKey">;
export type ReplaceGiftCardInput = Input<api.ReplaceGiftCardRequest, "wallet" | "idempotencyKey">;
export type GetJobInput = Input<api.GetJobRequest, "jobId">;

/** A plain response that always has its wallet. */
type WithWallet<Response extends { wallet?: api.Wallet }> = Plain<Response> & { wallet: With<Plain<api.Wallet>, "policy"> };

/**
 * The calls of usage credits and gift cards. They take and return plain objects, with numbers for amounts and strings for enums.
 * Each ends after 5 seconds, unless the client has a `deadlineMs` or the call has a `timeoutMs`.
 */
export class Wallets {
  private readonly call: PlainCall;

  constructor(transport: Transport, deadlineMs?: number) {
    this.call = withAmountCheck(plainCall(transport, deadlineMs));
  }

  /** Creates an empty wallet. */
  async createWallet(request: CreateWalletInput, options?: Options): Promise<WithWallet<api.CreateWalletResponse>> {
    return (await this.call(methods.createWallet, request, options)) as WithWallet<api.CreateWalletResponse>;
  }

  /** Changes a wallet's policy, alerts or limits. */
  async updateWallet(request: UpdateWalletInput, options?: Options): Promise<WithWallet<api.UpdateWalletResponse>> {
    return (await this.call(methods.updateWallet, request, options)) as WithWallet<api.UpdateWalletResponse>;
  }

  /** Returns a wallet with its balance and grants. */
  async getWallet(request: GetWalletInput, options?: Options): Promise<WithWallet<api.GetWalletResponse>> {
    return (await this.call(methods.getWallet, request, options)) as WithWallet<api.GetWalletResponse>;
  }

  /** Returns a page of the tenant's wallets. */
  async listWallets(request: ListWalletsInput, options?: Options): Promise<Plain<api.ListWalletsResponse>> {
    return this.call(methods.listWallets, request, options);
  }

  /** Moves all credits of a wallet into another, and closes it. */
  async mergeWallets(request: MergeWalletsInput, options?: Options): Promise<WithWallet<api.MergeWalletsResponse>> {
    return (await this.call(methods.mergeWallets, request, options)) as WithWallet<api.MergeWalletsResponse>;
  }

  /** Returns a page of a wallet's rows, or its totals. `totalBy: "model"` adds up credits and tokens by model. */
  async statement(request: StatementInput, options?: Options): Promise<Plain<api.StatementResponse>> {
    return this.call(methods.statement, request, options);
  }

  /** Adds credits to a wallet. The idempotency key becomes the grant's name. */
  async grant(request: GrantInput, options?: Options): Promise<WithWallet<api.GrantResponse>> {
    return (await this.call(methods.grant, request, options)) as WithWallet<api.GrantResponse>;
  }

  /** Changes when a grant expires. */
  async updateGrant(request: UpdateGrantInput, options?: Options): Promise<WithWallet<api.UpdateGrantResponse>> {
    return (await this.call(methods.updateGrant, request, options)) as WithWallet<api.UpdateGrantResponse>;
  }

  /** Takes back a grant, or a part of its credits. Set `forgive` for a refund. */
  async voidGrant(request: VoidGrantInput, options?: Options): Promise<WithWallet<api.VoidGrantResponse>> {
    return (await this.call(methods.voidGrant, request, options)) as WithWallet<api.VoidGrantResponse>;
  }

  /** Returns the credits that voids have taken, or `amountMinor` of them. */
  async undoVoid(request: UndoVoidInput, options?: Options): Promise<WithWallet<api.UndoVoidResponse>> {
    return (await this.call(methods.undoVoid, request, options)) as WithWallet<api.UndoVoidResponse>;
  }

  /** Turns a payment into credits, and its refunds and disputes into voids. `Billing` calls it for you. */
  async syncPayment(request: SyncPaymentInput, options?: Options): Promise<WithWallet<api.SyncPaymentResponse>> {
    return (await this.call(methods.syncPayment, request, options)) as WithWallet<api.SyncPaymentResponse>;
  }

  /** Creates or changes a plan, which grants credits in every period. */
  async setPlan(request: SetPlanInput, options?: Options): Promise<WithWallet<api.SetPlanResponse>> {
    return (await this.call(methods.setPlan, request, options)) as WithWallet<api.SetPlanResponse>;
  }

  /** Stops a plan from granting further periods. */
  async endPlan(request: EndPlanInput, options?: Options): Promise<WithWallet<api.EndPlanResponse>> {
    return (await this.call(methods.endPlan, request, options)) as WithWallet<api.EndPlanResponse>;
  }

  /** Moves credits into another wallet. */
  async transferCredits(request: TransferCreditsInput, options?: Options): Promise<WithWallet<api.TransferCreditsResponse>> {
    return (await this.call(methods.transferCredits, request, options)) as WithWallet<api.TransferCreditsResponse>;
  }

  /** Turns a campaign's code into credits. */
  async redeemCode(request: RedeemCodeInput, options?: Options): Promise<WithWallet<api.RedeemCodeResponse>> {
    return (await this.call(methods.redeemCode, request, options)) as WithWallet<api.RedeemCodeResponse>;
  }

  /** Creates a gift card once its buyer has paid. Anyone who knows the `code` can spend the card, so do not log it. */
  async sellGiftCard(request: SellGiftCardInput, options?: Options): Promise<WithWallet<api.SellGiftCardResponse>> {
    return (await this.call(methods.sellGiftCard, request, options)) as WithWallet<api.SellGiftCardResponse>;
  }

  /** Changes the end of a gift card, also after it has passed. */
  async extendGiftCard(request: ExtendGiftCardInput, options?: Options): Promise<WithWallet<api.ExtendGiftCardResponse>> {
    return (await this.call(methods.extendGiftCard, request, options)) as WithWallet<api.ExtendGiftCardResponse>;
  }

  /** Revokes the codes of a gift card, and returns its new code. */
  async replaceGiftCard(request: ReplaceGiftCardInput, options?: Options): Promise<WithWallet<api.ReplaceGiftCardResponse>> {
    return (await this.call(methods.replaceGiftCard, request, options)) as WithWallet<api.ReplaceGiftCardResponse>;
  }

  /** Holds the most that work can cost, before it starts. */
  async hold(request: HoldInput, options?: Options): Promise<Plain<Outcome>> {
    return (await this.call(methods.hold, request, options)).outcome!;
  }

  /** Bills the actual cost of held work, with its `usage`, and returns the rest of the hold to the wallet. */
  async settle(request: SettleInput, options?: Options): Promise<Plain<Outcome>> {
    return (await this.call(methods.settle, request, options)).outcome!;
  }

  /** Returns the hold of work that has failed. */
  async releaseHold(request: ReleaseHoldInput, options?: Options): Promise<Plain<Outcome>> {
    return (await this.call(methods.releaseHold, request, options)).outcome!;
  }

  /** Bills a known price without a hold. Set `delivered` if the work is done, so that only the debt cap can stop the charge. */
  async charge(request: ChargeInput, options?: Options): Promise<Plain<Outcome>> {
    return (await this.call(methods.charge, request, options)).outcome!;
  }

  /** Gives back a charge, or `amountMinor` of it. */
  async refund(request: RefundInput, options?: Options): Promise<Plain<Outcome>> {
    return (await this.call(methods.refund, request, options)).outcome!;
  }

  /** Reports that work has succeeded, and bills it if it is unpaid. */
  async reclaim(request: ReclaimInput, options?: Options): Promise<Plain<Outcome>> {
    return (await this.call(methods.reclaim, request, options)).outcome!;
  }

  /** Returns the attempts of a charge. */
  async getJob(request: GetJobInput, options?: Options): Promise<Plain<api.GetJobResponse>> {
    return this.call(methods.getJob, request, options);
  }
}
