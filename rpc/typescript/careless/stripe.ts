/** A shop that is made of the Stripe sample. Each tab has its own intent or session, so several can be paid. */
import assert from "node:assert/strict";

import { type Coffer, type HeldCart, toHoldOrderRequest } from "@coffer-ledger/client";

import type { Cart, Offer } from "../stripe/cart.js";
import type { Purchase, Session } from "../stripe/purchase.fixture.js";
import type { Traffic } from "./network.js";
import type { Form, Pick, Store, Tab } from "./shopper.js";

export class StripeStore implements Store {
  constructor(
    private readonly p: Purchase,
    private readonly usesSessions: boolean,
    traffic: Traffic,
    resender: Coffer,
  ) {
    p.onHold = (json) => {
      const hold: HeldCart["hold"] = JSON.parse(json);
      traffic.recordHold(hold.revision, () => resender.reservations.holdOrder(toHoldOrderRequest(hold)));
    };
  }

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
        return offer?.refused ?? [];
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
        const opened = await p.checkout.openSession(session?.id, this.cart(form), {}).catch(alreadyPaid);
        offer = opened;
        session = opened?.session ? p.sessions.get(opened.session.id) : session;
        return offer?.refused ?? [];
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

  private cart({ total, codes }: Form): Cart {
    const lines = [
      { lineId: "socks", quantity: 3, priceMinor: total - 500 },
      { lineId: "post", priceMinor: 500, shipping: true },
    ];
    return { orderId: this.p.id, customer: this.p.id, address: this.p.address, currency: "BRL", lines, codes };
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

  bankTook(): number {
    return this.p.bank.paid - this.p.bank.refunded;
  }

  ships(): number | undefined {
    const { decision, carts } = this.p;
    if (decision?.action !== "ship") {
      return undefined;
    }

    const lines = carts.get(decision.revision) ?? assert.fail("an unknown revision ships");
    return lines.reduce((sum, line) => sum + line.priceMinor, 0);
  }
}

function alreadyPaid(error: Error & { reason?: string }): undefined {
  if (error.reason !== "ORDER_PAID") {
    assert.match(error.message, /the cart cannot change/);
  }
}
