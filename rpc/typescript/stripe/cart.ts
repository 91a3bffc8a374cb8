/** Turns a cart into a price or an offer for the shopper, with or without Coffer. */
import type { CartLineInput, Coffer, HeldCart, HoldCartInput } from "@coffer-ledger/client";

import { checkCurrency } from "./money.js";

export interface Cart extends Omit<HoldCartInput, "minimumChargeMinor"> {
  /** The customer who has logged in, or "" for a guest. */
  customer: string;
  /** The shopper's IP address, by which Coffer counts wrong codes. */
  address: string;
}

/** A cart that is only shown. A product page has no order. */
export type View = Omit<Cart, "orderId"> & { orderId?: string };

/** What to show the shopper. It has no secret code. */
export type Price = Pick<HeldCart, "dueMinor" | "discountMinor" | "taxMinor" | "applied" | "refused">;

/** The amounts that the shopper has last seen. */
export type Shown = Pick<Price, "dueMinor" | "discountMinor">;

/** What a payment buys: a revision, or else a draft. */
export interface Purchase {
  orderId: string;
  currency: string;
  revision?: number;
  /** The ID of a cart that is offered at the full price, because Coffer has not answered. */
  draftId?: string;
}

export type Bill = Purchase & { dueMinor: number };

/** The price at which the shopper can pay. */
export interface Offer extends Bill, Price {
  /**
   * Stripe takes `dueMinor`; or nothing is due; or it is too little for Stripe, and the cart must change; or the shopper
   * has seen another price, and must confirm this one.
   */
  next: "pay" | "place-without-payment" | "below-minimum" | "confirm";
}

export interface Carts {
  /** Stripe's minimum charge for your account, by currency, such as { USD: 50 }. */
  minimumMinor: Record<string, number>;
  /** Stores what to ship if this revision is paid. A reload stores the same revision again. */
  saveLines(orderId: string, revision: number, lines: CartLineInput[]): Promise<void>;
  /** Stores the call to resend after a restore. It has the text of the codes, so neither show nor log it. */
  saveHold(hold: HeldCart["hold"]): Promise<void>;
  /** Stores a cart under a new ID, and returns that ID. Throw if the order is already placed. */
  saveDraft(cart: Cart): Promise<string>;
  draftOf(draftId: string): Promise<Cart>;
}

export async function priceCart(coffer: Coffer, carts: Carts, cart: View): Promise<Price> {
  const minimumChargeMinor = minimumOf(carts, cart);
  const { dueMinor, discountMinor, taxMinor, applied, refused } = await coffer.orders.priceCart({ ...cart, minimumChargeMinor });
  return { dueMinor, discountMinor, taxMinor, applied, refused };
}

export async function holdCart(coffer: Coffer, carts: Carts, cart: Cart): Promise<Offer & { revision: number }> {
  const { orderId, currency } = cart;
  const minimumChargeMinor = minimumOf(carts, cart);
  const { hold, revision, dueMinor, discountMinor, taxMinor, applied, refused } = await coffer.orders.holdCart({ ...cart, minimumChargeMinor });

  await carts.saveHold(hold);
  await carts.saveLines(orderId, revision, cart.lines);
  return { orderId, currency, revision, dueMinor, discountMinor, taxMinor, applied, refused, next: nextStep(dueMinor, minimumChargeMinor) };
}

/** Offers the cart without Coffer, which gets the draft once it is paid. */
export async function atFullPrice(carts: Carts, cart: Cart): Promise<Offer> {
  const { orderId, currency } = cart;
  const draftId = await carts.saveDraft({ ...cart, codes: [], discounts: [], useWallet: false });

  const price = fullPrice(cart);
  return { orderId, currency, draftId, ...price, next: nextStep(price.dueMinor, minimumOf(carts, cart)) };
}

export function fullPrice({ lines }: View): Price {
  const taxMinor = lines.reduce((sum, line) => sum + taxOn(line), 0);
  const dueMinor = lines.reduce((sum, line) => sum + line.priceMinor, taxMinor);
  return { dueMinor, discountMinor: 0, taxMinor, applied: [], refused: [] };
}

/**
 * Asks the shopper to confirm an offer that differs from what they have seen. The discount counts too: if 10.00 off have
 * run out, a gift card pays 100.00 instead of 90.00, although nothing is due either way.
 */
export function comparedWith(shown: Shown | undefined, offer: Offer): Offer {
  const hasChanged = shown !== undefined && (offer.dueMinor !== shown.dueMinor || offer.discountMinor !== shown.discountMinor);
  const canBeAccepted = offer.next !== "below-minimum";
  return hasChanged && canBeAccepted ? { ...offer, next: "confirm" } : offer;
}

/** Rounds half up, as Coffer does. It uses integers, because floats make 4.35 % of 30.00 a little less than 1.305. */
function taxOn({ priceMinor, taxPercent = 0 }: CartLineInput): number {
  const millionths = BigInt(Math.round(taxPercent * 10_000));
  return Number((BigInt(priceMinor) * millionths + 500_000n) / 1_000_000n);
}

function nextStep(due: number, minimum: number): Offer["next"] {
  if (due === 0) {
    return "place-without-payment";
  }
  return due < minimum ? "below-minimum" : "pay";
}

function minimumOf({ minimumMinor }: Carts, { currency }: View): number {
  checkCurrency(currency);

  const minimum = minimumMinor[currency];
  if (minimum === undefined || minimum < 1) {
    throw new RangeError(`minimumMinor needs a positive amount for ${currency}`);
  }
  return minimum;
}
