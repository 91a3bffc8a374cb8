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
    const lines = [
      { lineId: "socks", quantity: 3n, priceMinor: total - 500n },
      { lineId: "post", priceMinor: 500n, shipping: true },
    ];
    const benefits = [
      { benefitKey: "sale", budget: this.p.id, amountMinor: 1250n },
      { benefitKey: "gift", code: giftCode, amountMinor: total, upTo: true },
    ];
    return { orderId: this.p.id, lines, currency: "BRL", ttl: { seconds: 900n }, benefits };
  }

  webhooks() {
    return [...this.p.unacknowledged].map((payload) => () => this.p.post(payload));
  }

  refundDuplicate(pick: Pick): boolean {
    const paid = [...this.p.intents.values()].filter(({ status }) => status === "succeeded");
    if (paid.length > 1) {
      this.p.intent = pick(paid);
      this.p.refund(this.p.intent.amount);
    }
    return paid.length > 1;
  }

  bankTook(): bigint {
    return BigInt(this.p.bank.paid - this.p.bank.refunded);
  }

  ships(): bigint | undefined {
    const { decision, carts } = this.p;
    if (decision?.action !== "ship") {
      return undefined;
    }

    const { lines } = carts.get(decision.revision) ?? assert.fail("an unknown revision ships");
    return lines.reduce((sum, line) => sum + line.priceMinor, 0n);
  }
}

function alreadyPaid(error: Error & { reason?: string }): undefined {
  if (error.reason !== "TOTAL_TOO_LOW") {
    assert.match(error.message, /the cart cannot change/);
  }
}
