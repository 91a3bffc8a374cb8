// Package coupons stores coupon codes, their stock and the batches that create them. The rules live in ledger/coupon,
// and a code's uses are counted by package limits. It is not public API.
//
// # Design decisions
//
//   - The stock is an index, and its counter is changed by atomic adds. A claim conflicts only with a transaction that
//     takes the same code or serves the same customer, so claims need no routing and no allotments.
//   - Concurrent claims of one process share a transaction. After a conflict, a process moves to a random part of the
//     index and continues from there, which keeps nodes apart.
//   - A claim is stored in its code's row, and the holder index is both its receipt and the customer's count.
//   - Batches and expiries are lanes of the due index, served by the leader's work scanner.
//   - Events are notes in the budget's ledger. A note costs more than a claim, so the codes of a batch publish events
//     only if their terms ask for them.
package coupons
