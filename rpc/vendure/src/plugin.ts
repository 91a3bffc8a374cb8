import { type OrderProcess, PluginCommonModule, VendurePlugin } from "@vendure/core";

import { Backlog } from "./backlog.js";
import { Checkout } from "./checkout.js";
import { CouponResolver, codeCondition, couponSchema } from "./coupons.js";
import { giftCardHandler } from "./gift-cards.js";
import { type CofferPluginOptions, Ledger } from "./ledger.js";
import { Recovery } from "./recovery.js";

let ledger: Ledger | undefined;
let checkout: Checkout;

const orderProcess: OrderProcess<never> = {
  init(injector) {
    checkout = injector.get(Checkout);
  },
  onTransitionStart: (_from, to, { ctx, order }) => checkout.transition(ctx, order, to),
  onTransitionEnd: (_from, to, { ctx, order }) => checkout.transitioned(ctx, order, to),
};

/** Adds the promotion condition `coffer_code`, the payment handler `coffer-gift-card`, and mutations for codes. */
@VendurePlugin({
  compatibility: ">=3.8.2 <3.10.0",
  imports: [PluginCommonModule],
  providers: [Backlog, Checkout, Recovery, { provide: Ledger, useFactory: configuredLedger }],
  shopApiExtensions: { schema: couponSchema, resolvers: [CouponResolver] },
  configuration(config) {
    config.customFields.Order.push({ name: "cofferCoupons", type: "text", internal: true });
    config.promotionOptions.promotionConditions.push(codeCondition);
    config.paymentOptions.paymentMethodHandlers.push(giftCardHandler);
    // It comes last, so that money moves only after the other processes have accepted a transition.
    config.orderOptions.process.push(orderProcess);
    return config;
  },
})
// biome-ignore lint/complexity/noStaticOnlyClass: Vendure requires a class.
export class CofferPlugin {
  static init(options: CofferPluginOptions): typeof CofferPlugin {
    ledger = new Ledger(options);
    return CofferPlugin;
  }
}

function configuredLedger(): Ledger {
  if (!ledger) {
    throw new Error("CofferPlugin has no options: list it as CofferPlugin.init({ baseUrl })");
  }
  return ledger;
}
