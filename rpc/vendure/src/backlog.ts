/** Keeps the work that Coffer cannot do yet in Vendure's job queue. */
import { CofferError } from "@coffer-ledger/client";
import { Inject, Injectable } from "@nestjs/common";
import {
  type CurrencyCode, type ID, type JobQueue, JobQueueService, type LanguageCode, Logger, type Order, OrderService,
  type OrderState, type RequestContext,
} from "@vendure/core";

import { PendingRefund } from "./refunds.js";

/** An order to bring up to date. It has no amounts, so tasks may repeat and run in any order. */
export type Task = {
  id: ID;
  code: string;
  channelToken: string;
  languageCode: LanguageCode;
  currencyCode: CurrencyCode;
  /** A transition that waits for its commit. It lapses if the order no longer has this summary. */
  transition?: { to: OrderState; summary: string };
  /** The shopper can no longer reach the order. */
  abandoned?: boolean;
};

/** Vendure cannot retry without limit. This fits its integer column, and lasts for decades at one attempt a second. */
const retries = 1_000_000_000;

@Injectable()
export class Backlog {
  private queue!: JobQueue<Task>;

  constructor(
    @Inject(JobQueueService) private readonly queues: JobQueueService,
    @Inject(OrderService) private readonly orders: OrderService,
  ) {}

  /** Creates the queue. A task is repeated until `run` returns. */
  async open(run: (task: Task) => Promise<void>): Promise<void> {
    this.queue = await this.queues.createQueue<Task>({ name: "coffer", process: (job) => run(job.data) });
  }

  /** The caller must have locked the order, so that the task waits for the end of the caller's transaction. */
  async add(ctx: RequestContext, order: Order, details: Pick<Task, "transition" | "abandoned"> = {}): Promise<void> {
    const { id, code, currencyCode } = order;
    const task = { id, code, currencyCode, channelToken: ctx.channel.token, languageCode: ctx.languageCode, ...details };
    await this.queue.add(task, { ctx, retries });
    Logger.warn(`Order ${code} waits for Coffer in the job queue`, "CofferPlugin");
  }

  /** Adds a task for the work that has failed with the error, or throws the error if it is final. */
  async postpone(ctx: RequestContext, order: Order, error: unknown): Promise<void> {
    // The approval runs the refund. If Vendure recorded it as failed, the staff would pay it a second time.
    if (error instanceof PendingRefund) {
      await this.orders.addNoteToOrder(ctx, { id: order.id, isPublic: false, note: error.message });
    } else if (!isOutage(error)) {
      throw error;
    }

    await this.add(ctx, order);
  }
}

/** Reports whether Coffer has refused a call as overloaded, and no attempt of the call can have taken effect. */
export function isBusy(error: unknown): boolean {
  return error instanceof CofferError && error.reason === "OVERLOADED" && !error.unknown;
}

/** A refused token, or a proxy's rejection without a reason, says nothing about the order, and so counts as an outage. */
export function isOutage(error: unknown): boolean {
  return error instanceof CofferError && (error.unanswered || ["", "UNAUTHENTICATED", "PERMISSION_DENIED"].includes(error.reason));
}
