import type { Agent } from "node:https";

import { type Client, createClient, type Interceptor, type Transport } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";

import { ApprovalService } from "../gen/coffer/v1/approval_pb.js";
import { BudgetService } from "../gen/coffer/v1/budget_pb.js";
import { CaseService } from "../gen/coffer/v1/case_pb.js";
import { CouponService } from "../gen/coffer/v1/coupon_pb.js";
import { CreditService } from "../gen/coffer/v1/credit_pb.js";
import { EventService, SinkService } from "../gen/coffer/v1/event_pb.js";
import { FactService } from "../gen/coffer/v1/fact_pb.js";
import { ImportService } from "../gen/coffer/v1/import_pb.js";
import { KeyService } from "../gen/coffer/v1/key_pb.js";
import { CustomerService } from "../gen/coffer/v1/customer_pb.js";
import { LedgerService } from "../gen/coffer/v1/ledger_pb.js";
import { LimitService } from "../gen/coffer/v1/limit_pb.js";
import { OperatorService } from "../gen/coffer/v1/operator_pb.js";
import { PaymentService } from "../gen/coffer/v1/payment_pb.js";
import { QueueService } from "../gen/coffer/v1/queue_pb.js";
import { ReportService } from "../gen/coffer/v1/report_pb.js";
import { ReservationService } from "../gen/coffer/v1/reservation_pb.js";
import { SagaService } from "../gen/coffer/v1/saga_pb.js";
import { areValid, invalidArgument } from "./arguments.js";
import { withBatching } from "./batch.js";
import { withBoundedHandshakes } from "./handshakes.js";
import { Orders } from "./orders.js";
import { type PlainClients, plainCall, plainClients, withAmountCheck } from "./plain.js";
import { withRegions } from "./regions.js";
import { type RetryOptions, withRetries } from "./retry.js";
import { Wallets } from "./wallets.js";

/** The services of `plain`. The plain calls of CreditService are in `wallets`. */
const plainServices = {
  approvals: ApprovalService,
  budgets: BudgetService,
  cases: CaseService,
  coupons: CouponService,
  customers: CustomerService,
  events: EventService,
  facts: FactService,
  imports: ImportService,
  keys: KeyService,
  ledger: LedgerService,
  limits: LimitService,
  operator: OperatorService,
  payments: PaymentService,
  queue: QueueService,
  reports: ReportService,
  reservations: ReservationService,
  sagas: SagaService,
  sinks: SinkService,
};

/** The server's address, the credentials and the retry options. */
export interface Options extends Partial<RetryOptions> {
  /** The server's URL, such as "http://127.0.0.1:7420". */
  baseUrl: string;
  /** The bearer token. It is sent over http:// only to loopback addresses. */
  token?: string;
  /** Allows the token over http:// to any host. Set it only if another layer encrypts the connection. */
  plainToken?: boolean;
  /** The tenant. Optional if the token is for one tenant. */
  tenant?: string;
  /** Marks every call as resent after a restore, so that a waiting store accepts it. The token needs the role `resender`. */
  resent?: boolean;
  /** Whether concurrent carts, commands and checks of codes share requests. Defaults to true. */
  batching?: boolean;
  /** The other regions, by name. A call whose answer names one of them is sent there, with that region's token. */
  regions?: Record<string, { baseUrl: string; token?: string }>;
}

/**
 * A client for a Coffer server, with one property per service. Calls are retried while that is safe, and fail
 * with a `CofferError`. The services' amounts are `bigint`, in minor units. Create one client and reuse it.
 */
export class Coffer {
  /** The calls of a checkout, with plain objects and numbers. */
  readonly orders: Orders;
  /** The calls of usage credits and gift cards, with plain objects and numbers. */
  readonly wallets: Wallets;
  /** The calls of the other services, with plain objects and numbers, as in `plain.coupons.claimCode`. */
  readonly plain: PlainClients<typeof plainServices>;

  readonly approvals: Client<typeof ApprovalService>;
  readonly budgets: Client<typeof BudgetService>;
  readonly cases: Client<typeof CaseService>;
  readonly credits: Client<typeof CreditService>;
  readonly events: Client<typeof EventService>;
  readonly facts: Client<typeof FactService>;
  readonly ledger: Client<typeof LedgerService>;
  readonly coupons: Client<typeof CouponService>;
  readonly limits: Client<typeof LimitService>;
  readonly operator: Client<typeof OperatorService>;
  readonly payments: Client<typeof PaymentService>;
  readonly queue: Client<typeof QueueService>;
  readonly imports: Client<typeof ImportService>;
  readonly keys: Client<typeof KeyService>;
  readonly customers: Client<typeof CustomerService>;
  readonly reports: Client<typeof ReportService>;
  readonly reservations: Client<typeof ReservationService>;
  readonly sagas: Client<typeof SagaService>;
  readonly sinks: Client<typeof SinkService>;

  constructor(options: Options) {
    const regions = new Map<string, Transport>();
    for (const [name, { baseUrl, token = "" }] of Object.entries(options.regions ?? {})) {
      regions.set(name, transportOf({ ...options, baseUrl, token }));
    }

    const own = transportOf(options);
    const transport = regions.size > 0 ? withRegions(own, regions, options.deadlineMs) : own;
    this.orders = new Orders(transport, options.deadlineMs);
    this.wallets = new Wallets(transport, options.deadlineMs);
    this.plain = plainClients(plainServices, withAmountCheck(plainCall(transport, options.deadlineMs)));
    this.approvals = createClient(ApprovalService, transport);
    this.budgets = createClient(BudgetService, transport);
    this.cases = createClient(CaseService, transport);
    this.credits = createClient(CreditService, transport);
    this.events = createClient(EventService, transport);
    this.facts = createClient(FactService, transport);
    this.ledger = createClient(LedgerService, transport);
    this.coupons = createClient(CouponService, transport);
    this.limits = createClient(LimitService, transport);
    this.operator = createClient(OperatorService, transport);
    this.payments = createClient(PaymentService, transport);
    this.queue = createClient(QueueService, transport);
    this.imports = createClient(ImportService, transport);
    this.keys = createClient(KeyService, transport);
    this.customers = createClient(CustomerService, transport);
    this.reports = createClient(ReportService, transport);
    this.reservations = createClient(ReservationService, transport);
    this.sagas = createClient(SagaService, transport);
    this.sinks = createClient(SinkService, transport);
  }
}

/** Returns the transport to one server. */
function transportOf(options: Options): Transport {
  const { baseUrl } = options;
  const interceptors = [credentials(options)];
  const connect = (agent?: Agent) => createConnectTransport({ baseUrl, httpVersion: "1.1", interceptors, nodeOptions: { agent } });

  const base = new URL(baseUrl).protocol === "https:" ? withBoundedHandshakes(connect) : connect();
  return withRetries(options.batching === false ? base : withBatching(base), options);
}

/** Returns an interceptor that adds the token and the tenant to each call. */
function credentials({ baseUrl, token, plainToken, tenant, resent }: Options): Interceptor {
  const { protocol, hostname } = new URL(baseUrl);
  const local = /^(localhost|127\.[\d.]+|\[::1\])$/.test(hostname);
  if (token && protocol !== "https:" && !local && !plainToken) {
    throw new Error(`the token would be sent to ${hostname} in plain text: use https://, or set plainToken if another layer encrypts`);
  }

  const headers: [string, string][] = [];
  if (token) {
    headers.push(["Authorization", `Bearer ${token.trim()}`]);
  }
  if (tenant) {
    headers.push(["Coffer-Tenant", tenant]);
  }
  if (resent) {
    headers.push(["Coffer-Resent", "true"]);
  }
  const valid = areValid(headers);

  return (next) => async (request) => {
    if (protocol !== "http:" && protocol !== "https:") {
      throw invalidArgument("baseUrl must start with http:// or https://");
    }
    if (!valid) {
      throw invalidArgument("the token or the tenant has a character that HTTP does not allow");
    }

    for (const [name, value] of headers) {
      request.header.set(name, value);
    }
    return next(request);
  };
}
