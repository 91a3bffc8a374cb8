/** Turns a cart into an offer for the shopper, with or without Coffer. */
import type { CartLineInput, Coffer, HeldCart, HoldCartInput } from "@coffer-ledger/client";

export interface Cart extends Omit<HoldCartInput, "minimumChargeMinor"> {
  /** The customer who has logged in, or "" for a guest. */
  customer: string;
  /** The shopper's IP address, by which Coffer counts wrong codes. */
  address: string;
}

/** What a payment buys: a revision, or else a draft. */
export interface Purchase {
  orderId: string;
  currency: string;
  revision?: number;
  /** The ID of a cart that is offered at the full price, because Coffer has not answered. */
  draftId?: string;
}

export type Bill = Purchase & { dueMinor: number };

/** What to show the shopper. It has no secret code. */
export interface Offer extends Bill, Pick<HeldCart, "applied" | "refused" | "taxMinor"> {
  /** Stripe takes `dueMinor`; or nothing is due; or it is too little for Stripe, and the cart must change. */
  next: "pay" | "place-without-payment" | "below-minimum";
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

export async function holdCart(coffer: Coffer, carts: Carts, cart: Cart): Promise<Offer & { revision: number }> {
  const { orderId, currency } = cart;
  const minimumChargeMinor = minimumOf(carts, cart);
  const { hold, revision, dueMinor, taxMinor, applied, refused } = await coffer.orders.holdCart({ ...cart, minimumChargeMinor });

  await carts.saveHold(hold);
  await carts.saveLines(orderId, revision, cart.lines);
  return { orderId, currency, revision, dueMinor, taxMinor, applied, refused, next: nextStep(dueMinor, minimumChargeMinor) };
}

/** Offers the cart without Coffer, which gets the draft once it is paid. */
export async function atFullPrice(carts: Carts, cart: Cart): Promise<Offer> {
  const { orderId, currency, lines } = cart;
  const draftId = await carts.saveDraft({ ...cart, codes: [], discounts: [], useWallet: false });

  const taxMinor = lines.reduce((sum, line) => sum + taxOn(line), 0);
  const dueMinor = lines.reduce((sum, line) => sum + line.priceMinor, taxMinor);
  return { orderId, currency, draftId, dueMinor, taxMinor, applied: [], refused: [], next: nextStep(dueMinor, minimumOf(carts, cart)) };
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

function minimumOf({ minimumMinor }: Carts, { currency }: Cart): number {
  const minimum = minimumMinor[currency];
  if (minimum === undefined || minimum < 1) {
    throw new RangeError(`minimumMinor needs a positive amount for ${currency}`);
  }
  return minimum;
}
