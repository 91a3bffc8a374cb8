// Package distant simulates the network latency and client rules of a remote FoundationDB cluster on top of any
// kv.Store. It is for tests.
//
// A [Store] adds and counts one round trip for each of the following:
//
//   - a read version, which a transaction fetches before its first read or, if it only writes, before its commit;
//   - a round of reads, which is all the reads issued before the transaction next waits for one of them;
//   - a commit that writes. The writes take effect halfway through the trip.
//
// A transaction that is offered a recent read version (kv.Options.Recent) does not fetch its own. If the offered
// version comes from one of the Store's latest commits, the transaction reads the data as of that commit, and its reads
// are checked for conflicts with all later writes.
//
// A point read of a key that the transaction has already read, set or cleared costs no round trip. A range read takes
// the time of one extra round trip, which is not counted, for every 80,000 bytes that it returns. Run tests in a
// testing/synctest bubble, where the delays take no real time and elapsed time is an exact multiple of the round trip.
//
// A Store also enforces the rules in which FoundationDB is stricter than the embedded engine:
//
//   - A transaction times out 4 s after it begins.
//   - At most 128 transactions are open at a time; Begin waits for a slot.
//   - AddReadConflict ignores keys that the transaction has already set or cleared.
//   - Commit waits for all reads and fails if one failed, even if nobody waited for it.
//   - A range read with a negative limit fails.
package distant
