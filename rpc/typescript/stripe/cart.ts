/** Holds a cart's benefits, and computes what is left to pay from Coffer's response. */
import { type BenefitState, type Coffer, CofferError } from "@coffer-ledger/client";

type Hold = Parameters<Coffer["reservations"]["holdOrder"]>[0];
type Benefit = NonNullable<Hold["benefits"]>[number];

export interface Cart {
  orderId: string;
  currency: string;
  /** The full price, before discounts and gift cards. */
  totalMinor: bigint;
  /** Give gift cards `upTo`. They then share what the other benefits leave of the total. */
  benefits: Benefit[];
  ttl: { seconds: bigint };
  attributes?: Record<string, string>;
}

/** What to show the shopper. It may have less than the cart asked for. */
export interface Offer {
  orderId: string;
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
}

/** Holds as much of the cart as Coffer accepts. Each further round has fewer benefits, or leaves more to pay. */
export async function holdCart(coffer: Coffer, carts: Carts, cart: Cart): Promise<Offer> {
  const { totalMinor, ...request } = cart;
  const minimum = minimumOf(carts, cart);
  const dropped: Offer["dropped"] = {};
  let leftToStripe = 0n;

  for (;;) {
    const wanted = cart.benefits.filter(({ benefitKey = "" }) => !Object.hasOwn(dropped, benefitKey));
    const fixed = wanted.filter((benefit) => !benefit.upTo);
    const upToTotalMinor = totalMinor - sum(fixed) - leftToStripe;
    if (upToTotalMinor < 0n) {
      throw new RangeError(`the benefits of order ${cart.orderId} exceed its total`);
    }

    // To Coffer, a total of 0 means no limit.
    const shared = upToTotalMinor > 0n && wanted.length > fixed.length;
    const amounts = shared ? { benefits: wanted, upToTotalMinor } : { benefits: fixed };
    const revision = await carts.newRevision(cart);

    let benefits: BenefitState[];
    try {
      const { order } = await coffer.reservations.holdOrder({ ...request, ...amounts, revision } as Hold);
      benefits = order!.benefits.filter((held) => amounts.benefits.some((b) => b.benefitKey === held.benefitKey));
    } catch (error) {
      Object.assign(dropped, malformedCode(error, amounts.benefits) ?? rejectedBenefits(error, wanted));
      leftToStripe = 0n;
      continue;
    }

    const dueMinor = totalMinor - sum(benefits);
    const next = nextStep(dueMinor, minimum);
    const cardsCanPayLess = leftToStripe === 0n && upToTotalMinor >= minimum;
    if (next !== "below-minimum" || !cardsCanPayLess) {
      return { orderId: cart.orderId, revision, dueMinor, next, benefits, dropped, unsent: false };
    }
    leftToStripe = minimum;
  }
}

/** Offers the cart without Coffer. That takes a new revision, because an unanswered hold may have taken effect. */
export async function atFullPrice(carts: Carts, cart: Cart): Promise<Offer> {
  return {
    orderId: cart.orderId,
    revision: await carts.newRevision(cart),
    dueMinor: cart.totalMinor,
    next: nextStep(cart.totalMinor, minimumOf(carts, cart)),
    benefits: [],
    dropped: Object.fromEntries(cart.benefits.map((benefit) => [benefit.benefitKey, "UNAVAILABLE"])),
    unsent: true,
  };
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

export function sum(benefits: { amountMinor?: bigint }[]): bigint {
  return benefits.reduce((total, { amountMinor = 0n }) => total + amountMinor, 0n);
}
