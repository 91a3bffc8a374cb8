export { Coffer, type Options } from "./client.js";
export { CofferError } from "./error.js";
export { verifyWebhook } from "./webhook.js";

export * from "../gen/coffer/v1/approval_pb.js";
export * from "../gen/coffer/v1/budget_pb.js";
export * from "../gen/coffer/v1/case_pb.js";
export * from "../gen/coffer/v1/coupon_pb.js";
export * from "../gen/coffer/v1/credit_pb.js";
export * from "../gen/coffer/v1/event_pb.js";
export * from "../gen/coffer/v1/fact_pb.js";
export * from "../gen/coffer/v1/ledger_pb.js";
export * from "../gen/coffer/v1/limit_pb.js";
export * from "../gen/coffer/v1/operator_pb.js";
export * from "../gen/coffer/v1/payment_pb.js";
export * from "../gen/coffer/v1/queue_pb.js";
export * from "../gen/coffer/v1/reservation_pb.js";
export * from "../gen/coffer/v1/saga_pb.js";
export * from "../gen/coffer/v1/types_pb.js";
