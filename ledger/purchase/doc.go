// Package purchase derives the grants and voids of a payment for credits. It is pure.
//
// A caller reports a payment as its provider has it. A [Purchase] remembers the terms and the reversals, and says which
// command comes next. The store runs one command in each transaction, so any later report continues where an earlier one
// has stopped.
//
// # The rules
//
// The examples of each rule are in the script of its name, in testdata.
//
//  1. payment: A payment is granted once, and the terms of that grant stand ([Purchase.TakeTerms]).
//  2. payment-reversals: Reversals form a set that only grows ([Purchase.Add]), and voids follow from their sums
//     ([Purchase.NextCorrection]).
//  3. payment-months: A payment for several months is a grant for each ([Purchase.Grant]). Reversals take the last first.
//  4. payment-renewals: A renewal marks the payments that it replaces. One that arrives later ends at once, and carries over
//     what the renewals since have left room for ([Purchase.Lateness]).
//  5. payment-by-client: What a client of release 0.10.0 has granted and voided counts as the payment's own.
//
// # Design decisions
//
//   - Receipts say which commands have run, because an approved command runs without a report.
//   - A correction is derived anew by each report, under the same key. A dispute that is won while its void waits for
//     approval therefore ends that request.
//   - If a refund follows a dispute of the same money, the spent credits that the dispute has charged stay owed.
package purchase
