/** Takes back a gift card that an order has bought. */
import type { Coffer } from "@coffer-ledger/client";

export interface SoldCard {
  orderId: string;
  lineId: string;
  /** The wallet, the idempotency key and the amount of the card's SellGiftCard call. */
  wallet: string;
  saleKey: string;
  amountMinor: number;
}

/**
 * Voids the card, and then returns its line, so that the order owes its price. Call payOut afterwards.
 * The token needs the role `service`. Calls may repeat.
 */
export async function returnGiftCard(coffer: Coffer, { orderId, lineId, wallet, saleKey, amountMinor }: SoldCard): Promise<void> {
  const refundId = `${saleKey}:return`;

  // With its amount, the void is rejected unless the card is unused. Otherwise a shopper could spend 30.00 of a card of
  // 50.00, and still get 50.00 back.
  await coffer.credits.voidGrant({ wallet, grant: saleKey, amountMinor: BigInt(amountMinor), idempotencyKey: refundId });
  await coffer.orders.refundOrder({ orderId, refundId, lines: [{ lineId, quantity: 1 }] });
}
