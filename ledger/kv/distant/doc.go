// Package distant makes a kv.Store behave like a FoundationDB cluster at a distance. It is for tests and is not
// public API.
//
// A [Store] charges one round trip, and counts it, for each of these:
//
//   - a read version, which a transaction fetches before its first read or, if it only writes, before its commit;
//   - a round of reads, which is all the reads issued before the transaction next waits for one of them;
//   - a commit that writes. The writes take effect halfway through the trip.
//
// A transaction that is offered a recent read version (kv.Options.Recent) fetches none. If that version comes from one
// of the Store's own latest commits, the transaction reads the data of that time and conflicts with all later writes.
//
// A point read of a key that the transaction has already read, set or cleared costs no further trip. A range read
// takes one more trip of time, which is not counted as a round, for every 80,000 bytes that it returns. Run tests in
// a testing/synctest bubble, where the delays take no real time and elapsed time is an exact multiple of the trip.
//
// A Store also has the behavior in which FoundationDB is stricter than the embedded engine:
//
//   - A transaction times out 4 s after it begins.
//   - At most 128 transactions are open at a time; Begin waits for a slot.
//   - AddReadConflict ignores keys that the transaction has already set or cleared.
//   - Commit waits for all reads and fails if one failed, even if nobody waited for it.
//   - A range read with a negative limit fails.
package distant
