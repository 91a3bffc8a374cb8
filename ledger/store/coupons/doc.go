// Package coupons stores coupon codes, their stock and the batches that create them. The rules live in ledger/coupon,
// and a code's uses are counted by package limits.
//
// # Design decisions
//
//   - The stock (a budget's unclaimed codes) is an index with an atomic counter. A claim conflicts only with a
//     transaction that takes the same code or serves the same customer, so any node can serve it and no codes are
//     preallocated.
//   - Concurrent claims of one process share a transaction. After a conflict, a process moves to a random part of the
//     index and continues from there, so nodes rarely compete for the same codes.
//   - A claim is stored in its code's row. The index by holder detects duplicate claims and counts each customer's
//     codes.
//   - Batches and expiries are scheduled in the due index and processed by the leader's work scanner.
//   - Events are written as notes in the budget's ledger. A note costs more than a claim, so the codes of a batch emit
//     events only if their terms enable them.
package coupons
