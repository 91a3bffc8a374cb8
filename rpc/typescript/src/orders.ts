import type { Transport } from "@connectrpc/connect";

import type { CartDiscount, CartLine, HoldCartRequest } from "../gen/coffer/v1/cart_pb.js";
import { type CheckCodeResponse, CouponService } from "../gen/coffer/v1/coupon_pb.js";
import * as api from "../gen/coffer/v1/reservation_pb.js";
import { invalidArgument } from "./arguments.js";
import { CofferError } from "./error.js";
import { fromPlain, type Input, type Options, type Plain, type PlainCall, plainCall, type With } from "./plain.js";

const methods = api.ReservationService.method;

export type CartLineInput = Input<CartLine, "lineId" | "priceMinor">;
export type CartDiscountInput = Input<CartDiscount, "campaign" | "amountMinor">;

export type PriceCartInput = Input<Omit<HoldCartRequest, "lines" | "discounts">, "currency"> & {
  /** The goods and shipping. */
  lines: CartLineInput[];
  /** The shop's own discounts, which need no code. */
  discounts?: CartDiscountInput[];
};
export type HoldCartInput = With<PriceCartInput, "orderId">;
export type CommitOrderInput = Input<api.CommitOrderRequest, "orderId" | "revision" | "amountMinor">;
export type ReleaseOrderInput = Input<api.ReleaseOrderRequest, "orderId">;
export type RefundOrderInput = Input<api.RefundOrderRequest, "orderId" | "refundId">;
export type ReversePaymentInput =
  | Input<api.ReversePaymentRequest, "orderId" | "reversalId" | "paymentId" | "wallets">
  | (Input<api.ReversePaymentRequest, "orderId" | "reversalId"> & { undo: true });
export type GetOrderInput = Input<api.GetOrderRequest, "orderId">;

/** Wrong codes are counted by `customer` and by `address`, so state at least one of them. */
export interface CheckGiftCardInput {
  /** The code as the shopper typed it. */
  code: string;
  /** The customer who has logged in. */
  customer?: string;
  /** The shopper's IP address. */
  address?: string;
}

export type PricedCart = Omit<Plain<api.HoldCartResponse>, "revision" | "hold" | "expireTime">;
export type HeldCart = With<Plain<api.HoldCartResponse>, "hold">;
export type OrderDetails = With<Plain<api.GetOrderResponse>, "order">;

/**
 * The calls of a checkout. They take and return plain objects, with numbers for amounts and strings for enums.
 * Each ends after 5 seconds, unless the client has a `deadlineMs` or the call has a `timeoutMs`.
 */
export class Orders {
  private readonly call: PlainCall;

  constructor(transport: Transport, deadlineMs?: number) {
    this.call = plainCall(transport, deadlineMs);
  }

  /** Returns what `holdCart` would charge, and holds nothing. Call it whenever you show a cart or a product. */
  async priceCart(request: PriceCartInput, options?: Options): Promise<PricedCart> {
    checkPrices(request.lines);
    const { revision, ...price } = await this.call(methods.priceCart, request, options);
    return price;
  }

  /**
   * Prices a cart's codes, holds its discounts and gift cards, and returns the amount to charge. Call it when the shopper
   * goes to pay. If `dueMinor` or `discountMinor` differs from what you have shown, show the new price, and ask again.
   * Keep `revision` with the payment. `hold` has the text of the codes: store it, but neither show nor log it.
   */
  async holdCart(request: HoldCartInput, options?: Options): Promise<HeldCart> {
    checkPrices(request.lines);
    return (await this.call(methods.holdCart, request, options)) as HeldCart;
  }

  /**
   * Spends the revision that was paid. A positive amount requires `paid`. The order's `verdict` says whether to ship.
   * For cash on delivery or an invoice, send `collectByTime` with the amount 0.
   */
  async commitOrder(request: CommitOrderInput, options?: Options): Promise<Plain<api.Order>> {
    return (await this.call(methods.commitOrder, request, options)).order!;
  }

  /** Returns the holds of a cancelled order. Do not call it for a closed payment page: another page may still be paid. */
  async releaseOrder(request: ReleaseOrderInput, options?: Options): Promise<Plain<api.Order>> {
    return (await this.call(methods.releaseOrder, request, options)).order!;
  }

  /** Reports that goods have come back or that money was paid out, or undoes such a report. */
  async refundOrder(request: RefundOrderInput, options?: Options): Promise<Plain<api.Order>> {
    return (await this.call(methods.refundOrder, request, options)).order!;
  }

  /** Reports that a payment has gone back though no goods did, as in a chargeback, or undoes such a report. */
  async reversePayment(request: ReversePaymentInput, options?: Options): Promise<Plain<api.Order>> {
    return (await this.call(methods.reversePayment, request, options)).order!;
  }

  /** Returns an order with its lines, payments and refunds. */
  async getOrder(request: GetOrderInput, options?: Options): Promise<OrderDetails> {
    return (await this.call(methods.getOrder, request, options)) as OrderDetails;
  }

  /**
   * Returns a gift card's `balanceMinor`, and the `heldMinor` that unpaid orders hold beside it. A refused code throws
   * no error: the response is not `valid`, and has a `rejection`. A wrong code counts as a guess, as in a cart.
   */
  async checkGiftCard({ customer, address, ...card }: CheckGiftCardInput, options?: Options): Promise<Plain<CheckCodeResponse>> {
    const attributes = { customer: customer || undefined, address: address || undefined };
    return this.call(CouponService.method.checkCode, { ...card, attributes, codeType: "CODE_TYPE_GIFT_CARD" }, options);
  }
}

/** Rejects a line whose price is null or undefined, as after a failed lookup. The API would read it as 0, and sell the line for nothing. */
function checkPrices(lines: unknown): void {
  for (const [index, line] of (Array.isArray(lines) ? lines : []).entries()) {
    for (const [name, price] of Object.entries(line ?? {})) {
      const isPrice = name === "priceMinor" || name === "price_minor";
      if (isPrice && (price === null || price === undefined)) {
        throw new CofferError(invalidArgument(`lines[${index}].${name} is ${price} (allowed: an integer, in minor units)`), 0, false);
      }
    }
  }
}

/** Turns a cart's stored `hold` into the request for `reservations.holdOrder`, which resends it after a restore. */
export function toHoldOrderRequest(hold: HeldCart["hold"]): api.HoldOrderRequest {
  return fromPlain(api.HoldOrderRequestSchema, hold);
}
