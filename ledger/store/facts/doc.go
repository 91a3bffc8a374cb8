// Package facts stores the facts that other systems report about orders. The rules live in ledger/fact, and
// shard/facts applies facts through ordinary commands; this package never changes a balance.
package facts
