// Package reports reads a tenant's entries, orders, codes and roll-forwards (opening balance, movements, closing
// balance) for a period, from the store and the archive. It also keeps the log of administrative calls.
//
// A read takes many short transactions and passes its results to a callback, so its memory use does not grow with the
// period. The result is still consistent, because the read first finalizes the cutoff in every budget that it covers:
// no entry can then be added at or before the cutoff, so the period is a fixed range of sequence numbers in each
// bucket. Commands and archiving continue during the read.
//
// To count the wallets, a report reads one small row for each time that an empty wallet was refilled in the period. A
// report replays the ledger while the sums are being built, if a ledger is damaged, and if its period begins or
// ends within a backward step of the clock.
package reports
