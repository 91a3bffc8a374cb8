/** Follows Vendure's orders through their states. */
import { CofferError } from "@coffer-ledger/client";
import { Inject, Injectable } from "@nestjs/common";
import {
  assertFound, ConfigService, EventBus, HistoryEntryEvent, type ID, idsAreEqual, Logger, Order, OrderEvent, type OrderHistoryEntry,
  OrderService, type OrderState, Payment, PaymentStateTransitionEvent, RefundStateTransitionEvent, type RequestContext,
  TransactionalConnection, UserInputError,
} from "@vendure/core";

import { Backlog, isBusy, isOutage } from "./backlog.js";
import { type Benefit, benefitsOf, type Coupon, couponsOf, giftCardsOf, isGiftCard, keptOnRelease } from "./benefits.js";
import { editing, Ledger, rejectedKeys } from "./ledger.js";

const paid: OrderState[] = ["PaymentAuthorized", "PaymentSettled"];

@Injectable()
export class Checkout {
  constructor(
    @Inject(Ledger) readonly ledger: Ledger,
    @Inject(Backlog) readonly backlog: Backlog,
    @Inject(OrderService) private readonly orders: OrderService,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
    @Inject(ConfigService) private readonly config: ConfigService,
    @Inject(EventBus) events: EventBus,
  ) {
    events.registerBlockingEventHandler({ id: "coffer", event: OrderEvent, handler: (e) => this.modified(e) });
    events.registerBlockingEventHandler({ id: "coffer", event: HistoryEntryEvent, handler: (e) => this.cancelled(e) });
    events.registerBlockingEventHandler({ id: "coffer", event: RefundStateTransitionEvent, handler: (e) => this.paidBack(e, "Settled") });
    events.registerBlockingEventHandler({ id: "coffer", event: PaymentStateTransitionEvent, handler: (e) => this.paidBack(e, "Cancelled") });
  }

  /** Locks the order until the transaction ends, and returns it with all that its benefits depend on. */
  async lock(ctx: RequestContext, id: ID): Promise<Order> {
    await this.connection.getRepository(ctx, Order).update(id, { updatedAt: new Date() });
    return assertFound(this.orders.findOne(ctx, id, ["lines", "shippingLines", "customer", "payments.refunds"]));
  }

  /** Returns Vendure's amount for one minor unit of a currency with these decimals. */
  unit(decimals: number): number {
    return 10 ** ((this.config.entityOptions.moneyStrategy.precision ?? 2) - decimals);
  }

  /** Stores the order's coupons, and prices it again. */
  async setCoupons(ctx: RequestContext, { id }: Order, coupons: Coupon[]): Promise<Order> {
    const order = await this.orders.updateCustomFields(ctx, id, { cofferCoupons: JSON.stringify(coupons) });
    return this.orders.applyPriceAdjustments(ctx, order);
  }

  /** Runs before a transition, and prevents it by returning a reason. */
  async transition(ctx: RequestContext, before: Order, to: OrderState): Promise<string | undefined> {
    const { id, state: from, orderPlacedAt } = before;
    const releases = to === "Cancelled" || (to === "AddingItems" && from !== "Created");
    const holds = to === "ArrangingPayment" || to === "ArrangingAdditionalPayment";
    const commits = editing.includes(from) || (paid.includes(to) && !orderPlacedAt);
    const order = releases || holds || commits ? await this.lock(ctx, id) : undefined;
    if (!order || !usesCoffer(order)) {
      return undefined;
    }
    // Vendure made its checks before the lock. Another request may have placed the order or taken a gift card off.
    // To cancel an order, Vendure 3.9 passes a copy whose lines are cancelled already, so the totals differ.
    const total = to === "Cancelled" ? order.totalWithTax : before.totalWithTax;
    if (summaryOf(order) !== summaryOf(before, total)) {
      return "ORDER_CHANGED";
    }
    if (cancelsPurchase(order, to)) {
      return undefined;
    }

    try {
      if (releases) {
        await this.release(ctx, order, to);
      } else if (holds) {
        await this.hold(ctx, order);
      } else {
        await this.commit(ctx, order, to);
      }
      return undefined;
    } catch (error) {
      const reason = reasonOf(error);
      // Vendure discards the error of a transition that follows a payment.
      await this.orders.addNoteToOrder(ctx, { id, isPublic: false, note: `Coffer prevented ${to}: ${reason}` });
      if (!orderPlacedAt && !releases) {
        await this.drop(ctx, order, rejectedKeys(error));
      }
      return reason;
    }
  }

  /** Runs after a transition. Only now has Vendure saved the lines of a cancelled order. An error rolls the cancellation back. */
  async transitioned(ctx: RequestContext, after: Order, to: OrderState): Promise<void> {
    if (!cancelsPurchase(after, to)) {
      return;
    }

    const order = await this.lock(ctx, after.id);
    if (usesCoffer(order)) {
      await this.release(ctx, order, to);
    }
  }

  /** Holds the benefits. An unanswered hold may have taken effect, so a task frees what the order does not need. */
  async hold(ctx: RequestContext, order: Order, benefits = benefitsOf(order)): Promise<void> {
    try {
      await this.ledger.hold(order, benefits);
    } catch (error) {
      // In a flood, the shopper tries again. A task would have nothing to free, and would add to the load.
      const shopperWaits = isBusy(error) && needConsent(benefits);
      if (shopperWaits || !isOutage(error)) {
        throw error;
      }

      await this.backlog.add(ctx, order);
      if (needConsent(benefits)) {
        throw error;
      }
    }
  }

  /** In an outage, an order with benefits keeps its state, so that it cannot ship, and a task repeats the transition. */
  private async commit(ctx: RequestContext, order: Order, to: OrderState): Promise<void> {
    const benefits = benefitsOf(order);
    try {
      await this.ledger.commit(order, benefits, to);
      if (order.orderPlacedAt) {
        await this.settle(ctx, order, to);
      }
    } catch (error) {
      if (isOutage(error) && needConsent(benefits)) {
        await this.backlog.add(ctx, order, { transition: { to, summary: summaryOf(order) } });
        throw error;
      }
      await this.backlog.postpone(ctx, order, error);
    }

    await this.eraseCodes(ctx, giftCardsOf(order));
  }

  private async release(ctx: RequestContext, order: Order, to: OrderState): Promise<void> {
    await this.giveBack(ctx, order, this.ledger.release(order, keptOnRelease(order), to), to);
    if (!order.orderPlacedAt) {
      await this.drop(ctx, order, giftCardsOf(order).map((card) => card.transactionId));
    }
  }

  /** Takes coupons and gift cards off an order, so that their amounts are due again. */
  private async drop(ctx: RequestContext, order: Order, keys: string[]): Promise<void> {
    const coupons = couponsOf(order);
    if (coupons.some((coupon) => keys.includes(coupon.key))) {
      await this.setCoupons(ctx, order, coupons.map((c) => (keys.includes(c.key) ? { ...c, removed: true } : c)));
    }
    for (const card of giftCardsOf(order).filter((card) => keys.includes(card.transactionId))) {
      await this.orders.cancelPayment(ctx, card.id);
    }
  }

  /** A gift card's code is a bearer secret, and refunds do not need it. */
  private async eraseCodes(ctx: RequestContext, cards: Payment[]): Promise<void> {
    for (const { id, metadata } of cards) {
      await this.connection.getRepository(ctx, Payment).save({ id, metadata: { ...metadata, code: undefined } });
    }
  }

  /**
   * Holds what a modification adds; an error rolls the modification back. That must not happen once a provider has
   * refunded, so a modification with refunds waits for the next transition.
   */
  private async modified({ ctx, entity, input }: OrderEvent): Promise<void> {
    const modification = input && "dryRun" in input ? input : undefined;
    if (modification && !modification.refund && !modification.refunds?.length && couponsOf(entity).length > 0) {
      const order = await this.lock(ctx, entity.id);
      await this.hold(ctx, order);
    }
  }

  /** Reports a refunded or cancelled payment. A refund that is pending or fails leaves its money owed. */
  private async paidBack(event: PaymentStateTransitionEvent | RefundStateTransitionEvent, state: string): Promise<void> {
    if (event.toState !== state) {
      return;
    }

    const order = await this.lock(event.ctx, event.order.id);
    const id = "payment" in event ? event.payment.id : event.refund.paymentId;
    const ofGiftCard = order.payments.some((payment) => idsAreEqual(payment.id, id) && isGiftCard(payment));
    const reportedByHandler = ofGiftCard && ("payment" in event || !event.refund.destination);
    if (usesCoffer(order) && !reportedByHandler) {
      await this.settle(event.ctx, order);
    }
  }

  /** Awaits work that returns benefits, and then reports what a placed order owes. In an outage, one task does both. */
  async giveBack(ctx: RequestContext, order: Order, work: Promise<void>, state = order.state): Promise<void> {
    try {
      await work;
    } catch (error) {
      return this.backlog.postpone(ctx, order, error);
    }

    if (order.orderPlacedAt) {
      await this.settle(ctx, order, state);
    }
  }

  /** Reports what is owed and paid out. Money has already moved, so no error of Coffer may roll this back. */
  private async settle(ctx: RequestContext, order: Order, state = order.state): Promise<void> {
    await this.ledger.settle(order, benefitsOf(order), state).catch(() => this.backlog.add(ctx, order));
  }

  /** Returns cancelled lines. Modifications cancel lines too, even in dry runs, and settle later. */
  private async cancelled({ ctx, entity, type }: HistoryEntryEvent): Promise<void> {
    if (type === "created" && entity.type === "ORDER_CANCELLATION") {
      const order = await this.lock(ctx, (entity as OrderHistoryEntry).order.id);
      if (usesCoffer(order) && order.state !== "Modifying") {
        await this.giveBack(ctx, order, this.ledger.refundTo(order, benefitsOf(order)));
      }
    }
  }
}

function cancelsPurchase({ orderPlacedAt }: Order, to: OrderState): boolean {
  return to === "Cancelled" && Boolean(orderPlacedAt);
}

/** Reports whether Coffer could refuse any of the benefits. It cannot refuse a removed code or a charged gift card. */
function needConsent(benefits: Benefit[]): boolean {
  return benefits.some(({ code, amountMinor }) => code && amountMinor > 0n);
}

/** Returns a value that changes with the order's state, total and gift cards. */
export function summaryOf(order: Order, total = order.totalWithTax): string {
  const cards = giftCardsOf(order).map((card) => card.id);
  return JSON.stringify([order.state, total, cards.sort()]);
}

export function usesCoffer(order: Order): boolean {
  return couponsOf(order).length > 0 || order.payments.some(isGiftCard);
}

/** Returns the error code for the shopper, and logs the details, which can name balances. Throws other errors. */
export function reasonOf(error: unknown): string {
  if (error instanceof UserInputError) {
    return error.message;
  }
  if (!(error instanceof CofferError)) {
    throw error;
  }
  Logger.warn(error.message, "CofferPlugin");
  return error.reason || "UNAVAILABLE";
}
