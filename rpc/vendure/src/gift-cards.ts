/**
 * Gift cards as a payment method. To Vendure, a card's payment is settled at once, so that the next payment completes
 * the order. Coffer only holds the amount, and the order cannot be placed unless Coffer commits it.
 */
import { CodeKind, CodeType } from "@coffer-ledger/client";
import {
  type CreatePaymentResult, idsAreEqual, LanguageCode, type Order, PaymentMethodHandler, Refund, type RequestContext,
  UserInputError,
} from "@vendure/core";

import { benefitsOf, giftCardPrefix, giftCardsOf, toMinor } from "./benefits.js";
import { Checkout, reasonOf } from "./checkout.js";

let checkout: Checkout;

export const giftCardHandler = new PaymentMethodHandler({
  code: "coffer-gift-card",
  description: [{ languageCode: LanguageCode.en, value: "Coffer gift card" }],
  args: {},
  init(injector) {
    checkout = injector.get(Checkout);
  },

  async createPayment(ctx, { id }, due, _args, { code }) {
    try {
      return await pay(ctx, await checkout.lock(ctx, id), due, String(code ?? ""));
    } catch (error) {
      return { state: "Declined", amount: 0, errorMessage: reasonOf(error) };
    }
  },

  settlePayment: () => ({ success: true }),

  async cancelPayment(ctx, { id }, payment) {
    const order = await checkout.lock(ctx, id);
    for (const own of order.payments.filter((other) => idsAreEqual(other.id, payment.id))) {
      own.state = "Cancelled"; // Vendure saves that afterwards
    }
    if (payment.state === "Settled") {
      const removal = checkout.ledger.remove(order, benefitsOf(order), payment.transactionId);
      await checkout.giveBack(ctx, order, removal);
    }
    return { success: true, metadata: { code: undefined } };
  },

  // A failure is returned, since an exception would roll back the records of other payments' refunds.
  async createRefund(ctx, _input, amount, { id }, payment) {
    const order = await checkout.lock(ctx, id);
    const card = giftCardsOf(order).find((card) => idsAreEqual(card.id, payment.id));
    if (!card) {
      return { state: "Failed", metadata: { reason: "NOT_CHARGED" } };
    }

    card.refunds.push(new Refund({ state: "Settled", total: amount })); // Vendure saves its own afterwards
    try {
      const refund = checkout.ledger.refundBenefit(order, benefitsOf(order), card.transactionId);
      await checkout.giveBack(ctx, order, refund);
      return { state: "Settled" };
    } catch (error) {
      return { state: "Failed", metadata: { reason: reasonOf(error) } };
    }
  },
});

/** Holds as much of what is due as the card has. */
async function pay(ctx: RequestContext, order: Order, due: number, code: string): Promise<CreatePaymentResult> {
  const { codeId, kind, balanceMinor, decimals } = await checkout.ledger.check(order, code, ctx.req?.ip);
  if (kind !== CodeKind.GIFT_CARD) {
    throw new UserInputError("NOT_A_GIFT_CARD");
  }
  const benefitKey = giftCardPrefix + codeId;
  if (giftCardsOf(order).some((card) => card.transactionId === benefitKey)) {
    throw new UserInputError("ALREADY_APPLIED");
  }
  const unit = checkout.unit(decimals);
  const amount = Math.max(0, Math.min(due, Math.floor(Number(balanceMinor) * unit)));
  const card = { benefitKey, code, codeType: CodeType.GIFT_CARD, amountMinor: toMinor(amount, unit), unit };
  await checkout.hold(ctx, order, [...benefitsOf(order), card]);
  return { state: "Settled", amount, transactionId: benefitKey, metadata: { code, unit } };
}
