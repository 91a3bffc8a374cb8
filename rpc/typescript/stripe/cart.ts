/** Holds a cart's benefits, and learns from Coffer what is left to pay. */
import { type BenefitState, CodeType, type Coffer, CofferError, type Order } from "@coffer-ledger/client";

type Hold = Parameters<Coffer["reservations"]["holdOrder"]>[0];
type Benefit = NonNullable<Hold["benefits"]>[number];

export interface Cart {
  orderId: string;
  currency: string;
  /** The goods and shipping. A price is for all units together, with tax and before discounts and gift cards. */
  lines: { lineId: string; quantity?: bigint; priceMinor: bigint; shipping?: boolean }[];
  /** Give gift cards `upTo`. Without a `codeType`, a code with `upTo` must be a gift card, and any other a coupon. */
  benefits: Benefit[];
  ttl: { seconds: bigint };
  attributes?: Record<string, string>;
  /** Set this for an exchange, whose lines and benefits leave out the goods that were returned. */
  net?: boolean;
}

/** What to show the shopper. It may have less than the cart asked for. */
export interface Offer extends Pick<Cart, "orderId" | "currency"> {
  revision: bigint;
  dueMinor: bigint;
  /** Stripe takes `dueMinor`; or nothing is due; or it is too little for Stripe, and the cart must change. */
  next: "pay" | "place-without-payment" | "below-minimum";
  benefits: BenefitState[];
  /** The reason for each benefit that was left out, by its key: Coffer's error code, or UNAVAILABLE. */
  dropped: Record<string, string>;
  /** The revision has no benefits, and Coffer has yet to get it. */
  unsent: boolean;
}

export interface Carts {
  /** Stripe's minimum charge for your account, by currency, such as { USD: 50n }. */
  minimumMinor: Record<string, bigint>;
  /**
   * Stores the cart in your database under the order's next revision, and returns that number. One change of the cart
   * may take several. Throw if the order is already placed.
   */
  newRevision(cart: Cart): Promise<bigint>;
  /** Returns the cart as newRevision has stored it. */
  cartOf(orderId: string, revision: bigint): Promise<Cart>;
}

/** Holds as much of the cart as Coffer accepts. Each further round has fewer benefits, or leaves more to pay. */
export async function holdCart(coffer: Coffer, carts: Carts, cart: Cart): Promise<Offer> {
  const { orderId, currency } = cart;
  const minimum = minimumOf(carts, cart);
  const dropped: Offer["dropped"] = {};
  let upToTotalMinor: bigint | undefined;

  for (;;) {
    const wanted = cart.benefits.filter(({ benefitKey = "" }) => !Object.hasOwn(dropped, benefitKey));
    const sent = wanted.filter(({ upTo }) => !upTo || upToTotalMinor !== 0n).map(withCodeType); // to Coffer, 0 is no limit
    const revision = await carts.newRevision(cart);

    let order: Order;
    try {
      order = (await coffer.reservations.holdOrder({ ...cart, benefits: sent, upToTotalMinor, revision } as Hold)).order!;
    } catch (error) {
      Object.assign(dropped, malformedCode(error, sent) ?? rejectedBenefits(error, sent));
      upToTotalMinor = undefined;
      continue;
    }

    const { dueMinor, benefits } = order;
    if (dueMinor === undefined) {
      throw new Error(`Coffer cannot say what is due for order ${orderId}`);
    }

    // If Stripe would refuse so small an amount, the gift cards leave it more.
    const next = nextStep(dueMinor, minimum);
    const cards = benefits.filter(({ benefitKey }) => sent.some((b) => b.upTo && b.benefitKey === benefitKey));
    const lowered = cards.reduce((sum, card) => sum + card.amountMinor, dueMinor - minimum);
    const cardsCanPayLess = upToTotalMinor === undefined && lowered >= 0n;
    if (next !== "below-minimum" || !cardsCanPayLess) {
      return { orderId, currency, revision, dueMinor, next, benefits, dropped, unsent: false };
    }
    upToTotalMinor = lowered;
  }
}

/** Without a type, a coupon in the gift card's field would pay the whole order from its campaign. */
function withCodeType(benefit: Benefit): Benefit {
  const codeType = benefit.codeType || (benefit.upTo ? CodeType.GIFT_CARD : CodeType.COUPON);
  return { ...benefit, codeType: benefit.code ? codeType : CodeType.UNSPECIFIED };
}

/** Offers the cart without Coffer. That takes a new revision, because an unanswered hold may have taken effect. */
export async function atFullPrice(carts: Carts, cart: Cart): Promise<Offer> {
  const { orderId, currency } = cart;
  const revision = await carts.newRevision(cart);
  const dueMinor = cart.lines.reduce((sum, line) => sum + line.priceMinor, 0n);
  const next = nextStep(dueMinor, minimumOf(carts, cart));
  const dropped = Object.fromEntries(cart.benefits.map((benefit) => [benefit.benefitKey, "UNAVAILABLE"]));
  return { orderId, currency, revision, dueMinor, next, benefits: [], dropped, unsent: true };
}

/** Returns the benefit whose text cannot be a code, if that is the error. Coffer reports an empty code as a missing budget. */
function malformedCode(error: unknown, sent: Benefit[]): Offer["dropped"] | undefined {
  const field = error instanceof CofferError && error.reason === "INVALID_ARGUMENT" ? error.detail.field : "";
  const benefit = sent.find(({ code }, i) => field === `benefits[${i}].${code === "" ? "budget" : "code"}`);
  return benefit && { [benefit.benefitKey ?? ""]: "CODE_REFUSED" };
}

/** Returns the reason for each of the benefits that an error rejects. Throws the error if it rejects none. */
function rejectedBenefits(error: unknown, wanted: Benefit[]): Offer["dropped"] {
  const named = error instanceof CofferError && !error.unanswered ? error.detail.benefits : [];
  const rejected = named.filter(({ benefitKey }) => wanted.some((b) => b.benefitKey === benefitKey));
  if (rejected.length === 0) {
    throw error;
  }
  return Object.fromEntries(rejected.map(({ benefitKey, detail }) => [benefitKey, detail!.reason]));
}

function nextStep(due: bigint, minimum: bigint): Offer["next"] {
  if (due === 0n) {
    return "place-without-payment";
  }
  return due < minimum ? "below-minimum" : "pay";
}

function minimumOf({ minimumMinor }: Carts, { currency }: Cart): bigint {
  const minimum = minimumMinor[currency];
  if (minimum === undefined || minimum < 1n) {
    throw new RangeError(`minimumMinor needs a positive amount for ${currency}`);
  }
  return minimum;
}
