export { Billing, type BillingOptions } from "./billing.js";
export { Coffer, type Options } from "./client.js";
export { CofferError } from "./error.js";
export { type Journal, MemoryJournal } from "./journal.js";
export { Meter, type MeteredCall, type MeterOptions } from "./meter.js";
export type * from "./orders.js";
export { toHoldOrderRequest } from "./orders.js";
export { pages } from "./pages.js";
export { type Provider, type ProviderPayment, type Reversal, renewalGraceSeconds, type TopUpProvider } from "./payment.js";
export type { Plain } from "./plain.js";
export { type AnthropicUsage, anthropicUsage, type GeminiUsage, geminiUsage, type OpenAIUsage, openaiUsage } from "./usage.js";
export type * from "./wallets.js";
export { verifyWebhook } from "./webhook.js";

export * from "./schema.js";
