/** What both samples need to know of Stripe's currencies and disputes. */
import type Stripe from "stripe";

/**
 * Stripe counts ISK and UGX in hundredths, and MGA in whole units, unlike Coffer: 5,000 ISK would be charged as 50. In a
 * currency with three decimals, it takes only multiples of 10, which a discount of 10 % on 1.250 KWD does not leave.
 */
const unsupportedCurrencies = ["ISK", "UGX", "MGA", "BHD", "IQD", "JOD", "KWD", "LYD", "OMR", "TND"];

/** Throws unless Stripe can charge each of Coffer's amounts in a currency as it is. */
export function checkCurrency(currency: string): void {
  if (unsupportedCurrencies.includes(currency.toUpperCase())) {
    throw new RangeError(`this sample cannot charge ${currency}, because Stripe's amounts in it are not Coffer's minor units`);
  }
}

/** A dispute is prevented either by blocking it, which leaves you the money, or by paying the shopper back. */
export function claimsMoney({ status, payment_method_details, balance_transactions }: Stripe.Dispute): boolean {
  if (status !== "prevented") {
    return status !== "warning_closed";
  }

  const withdrawn = balance_transactions.reduce((sum, { amount }) => sum - amount, 0);
  return withdrawn > 0 || payment_method_details?.card?.case_type === "resolution";
}
