/** Brings Coffer up to date on orders that no request will: after an outage, and when a login leaves one behind. */
import { CofferError } from "@coffer-ledger/client";
import { Inject, Injectable, type OnModuleInit } from "@nestjs/common";
import {
  EventBus, idsAreEqual, LoginEvent, Order, OrderEvent, OrderService, type OrderState, type RequestContext,
  RequestContextService, TransactionalConnection,
} from "@vendure/core";

import { Backlog, isOutage, type Task } from "./backlog.js";
import { benefitsOf, couponsOf, isBankCharge, keptOnRelease } from "./benefits.js";
import { Checkout, summaryOf, usesCoffer } from "./checkout.js";
import { Ledger } from "./ledger.js";

const released: OrderState[] = ["AddingItems", "Draft", "Cancelled"];

@Injectable()
export class Recovery implements OnModuleInit {
  constructor(
    @Inject(Ledger) private readonly ledger: Ledger,
    @Inject(Backlog) private readonly backlog: Backlog,
    @Inject(Checkout) private readonly checkout: Checkout,
    @Inject(OrderService) private readonly orders: OrderService,
    @Inject(RequestContextService) private readonly contexts: RequestContextService,
    @Inject(TransactionalConnection) private readonly connection: TransactionalConnection,
    @Inject(EventBus) events: EventBus,
  ) {
    events.registerBlockingEventHandler({ id: "coffer-login", event: LoginEvent, handler: (e) => this.loggedIn(e) });
    events.registerBlockingEventHandler({ id: "coffer-deletion", event: OrderEvent, handler: (e) => this.deleted(e) });
  }

  onModuleInit(): Promise<void> {
    return this.backlog.open((task) => this.run(task));
  }

  private async run(task: Task): Promise<void> {
    const { id, channelToken, languageCode, currencyCode } = task;

    // While the outage lasts, the task fails here, and does not lock the shopper's order.
    await this.ledger.read(task);

    const ctx = await this.contexts.create({ apiType: "admin", channelOrToken: channelToken, languageCode, currencyCode });
    const exists = await this.connection.getRepository(ctx, Order).existsBy({ id });
    if (!exists) {
      return this.ledger.free(task);
    }

    await this.connection.withTransaction(ctx, (tx) => this.resume(tx, task));
    await this.connection.withTransaction(ctx, (tx) => this.returnSurplus(tx, task));
  }

  /** Repeats the transition, which commits. It records a rejection itself, and adds a task in another outage. */
  private async resume(ctx: RequestContext, { id, transition }: Task): Promise<void> {
    if (!transition) {
      return;
    }

    const order = await this.checkout.lock(ctx, id);
    if (summaryOf(order) === transition.summary) {
      // With a token that can only read, the task must fail here, or each transition would add a note and a task.
      await this.ledger.hold(order, benefitsOf(order)).catch((error) => isOutage(error) && Promise.reject(error));
      await this.orders.transitionToState(ctx, id, transition.to);
    }
  }

  /** Returns what Coffer holds or has spent beyond Vendure's records. */
  private async returnSurplus(ctx: RequestContext, { id, abandoned }: Task): Promise<void> {
    const order = await this.checkout.lock(ctx, id);
    try {
      if (abandoned && isUnpaid(order)) {
        await this.ledger.free(order);
      } else if (released.includes(order.state)) {
        await this.ledger.release(order, keptOnRelease(order));
      } else {
        await this.ledger.lowerTo(order, benefitsOf(order));
      }
      await this.ledger.settle(order, benefitsOf(order));
    } catch (error) {
      // Nothing comes back from the archive, or against a reviewer's decision. Any other error may pass.
      if (!(error instanceof CofferError && ["GONE", "APPROVAL_REJECTED"].includes(error.reason))) {
        throw error;
      }
      await this.orders.addNoteToOrder(ctx, { id, isPublic: false, note: `Coffer could not refund this order: ${error.reason}` });
    }
  }

  /** Vendure does not merge a guest's order that has a customer, so the new session may have lost it. */
  private async loggedIn({ ctx, user }: LoginEvent): Promise<void> {
    const id = ctx.session?.activeOrderId;
    const before = id ? await this.orders.findOne(ctx, id, ["payments"]) : undefined;
    if (!before || !usesCoffer(before) || released.includes(before.state)) {
      return;
    }

    const order = await this.checkout.lock(ctx, before.id);
    const active = await this.orders.getActiveOrderForUser(ctx, user.id);
    if (isUnpaid(order) && !idsAreEqual(active?.id, order.id)) {
      await this.abandon(ctx, order);
    }
  }

  /** Vendure deletes a guest's order after merging it into the customer's. */
  private async deleted({ ctx, entity, type }: OrderEvent): Promise<void> {
    if (type === "deleted" && couponsOf(entity).length > 0 && !released.includes(entity.state)) {
      await this.abandon(ctx, entity);
    }
  }

  /**
   * Ends the holds as if they had expired. Vendure's order stays as it is, because a payment may be on its way, whose
   * commit then takes them again. No error of Coffer may fail a login.
   */
  private async abandon(ctx: RequestContext, order: Order): Promise<void> {
    await this.ledger.free(order).catch(() => this.backlog.add(ctx, order, { abandoned: true }));
  }
}

/** Reports whether no money has moved for the order. Until it is placed, its gift cards are only held. */
function isUnpaid({ orderPlacedAt, payments }: Order): boolean {
  return !orderPlacedAt && !payments.some(isBankCharge);
}
