/** A shop that is made of the Stripe sample. Each tab has its own intent or session, so several can be paid. */
import assert from "node:assert/strict";

import type { Cart, Offer } from "../stripe/cart.js";
import type { Purchase, Session } from "../stripe/purchase.fixture.js";
import type { Form, Pick, Store, Tab } from "./shopper.js";

export class StripeStore implements Store {
  constructor(
    private readonly p: Purchase,
    private readonly usesSessions: boolean,
  ) {}

  newTab(): Tab {
    return this.usesSessions ? this.sessionTab() : this.intentTab();
  }

  private intentTab(): Tab {
    const { p } = this;
    p.newIntent();
    const { intent } = p;
    let offer: Offer | undefined;

    return {
      show: async (form) => {
        offer = (await p.checkout.setCart(intent.id, this.cart(form)).catch(alreadyPaid)) ?? offer;
      },
      pay: async () => {
        if (offer?.next === "place-without-payment") {
          await p.checkout.placeWithoutPayment(intent.id, offer);
        } else if (offer?.next === "pay" && intent.status === "requires_payment_method") {
          p.intent = intent;
          p.payment("succeeded");
        }
      },
    };
  }

  private sessionTab(): Tab {
    const { p } = this;
    let session: Session | undefined;
    let offer: Offer | undefined;

    return {
      show: async (form) => {
        offer = await p.checkout.openSession(session?.id, this.cart(form), {}).catch(alreadyPaid);
        session = offer?.next === "pay" ? p.session : session;
      },
      pay: async () => {
        if (offer?.next === "place-without-payment") {
          await p.checkout.placeWithoutPayment(undefined, offer);
        } else if (session?.status === "open") {
          p.confirm("succeeded", session);
        }
      },
    };
  }

  private cart({ total, giftCode }: Form): Cart {
    const benefits = [
      { benefitKey: "sale", budget: this.p.id, amountMinor: 1250n },
      { benefitKey: "gift", code: giftCode, amountMinor: total, upTo: true },
    ];
    return { orderId: this.p.id, totalMinor: total, currency: "BRL", ttl: { seconds: 900n }, benefits };
  }

  webhooks() {
    return [...this.p.unacknowledged].map((payload) => () => this.p.post(payload));
  }

  refundDuplicate(pick: Pick): boolean {
    const paid = [...this.p.intents.values()].filter(({ status }) => status === "succeeded");
    if (paid.length > 1) {
      this.p.intent = pick(paid);
      this.p.refund("re_1", this.p.intent.amount, 0, "succeeded");
    }
    return paid.length > 1;
  }

  bankTook(): bigint {
    const intents = [...this.p.intents.values()];
    return BigInt(intents.reduce((sum, intent) => sum + intent.amount_received - intent.latest_charge.amount_refunded, 0));
  }

  ships(): bigint | undefined {
    const { decision, totals } = this.p;
    return decision?.action === "ship" ? (totals.get(decision.revision) ?? assert.fail("an unknown revision ships")) : undefined;
  }
}

function alreadyPaid(error: Error & { reason?: string }): undefined {
  if (error.reason !== "TOTAL_TOO_LOW") {
    assert.match(error.message, /the cart cannot change/);
  }
}
