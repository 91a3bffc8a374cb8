// Package health decides whether a node should leave its work to its peers. It imports ledger/kv and ledger/store/schema.
//
// There is one rule: a node gives up work when it fails repeatedly at something in which its peers succeed at the same
// time. If all fare alike, the fault is not the node's, and moving the work would only add to it.
//
//	what fails   measured by                  the node gives up
//	the store    the latency of its commits   buckets, partitions, the leadership and its readiness
//	a receiver   pings, while events wait     the partitions of the relay
//
// Each node judges only itself. It publishes its measurements with its heartbeat, and reads those of its peers with
// theirs, so that takes no further transaction. A node that cannot commit cannot publish its verdict, but its peers see its
// heartbeat stop. A node that cannot read has nothing to compare with, and only reports that it is not ready.
//
// A verdict takes effect only while some peer works. If the last two nodes withdraw at once, both are therefore back
// with their next heartbeat.
//
// A node returns once its measurements are good again. That is a trial, because some faults show only under load, so the
// minimum absence doubles with each relapse.
//
// No verdict affects safety, which rests on transactions and fences alone.
//
// The same reports tell a node whether its peers can read its archive files; see [ArchiveReaders]. They also carry its
// clock; see [ClockOf].
//
// # The store
//
// Each node samples its slowest commit of each second, and publishes a summary with its heartbeat:
// coffer_node_store_latency_seconds. A sample is slow if it reaches 200 ms and also four times a peer's summary less
// 240 ms. The node withdraws when four to seven of its last 14 samples are slow, depending on how slow they are. At
// least half of the working peers must fare better, and it takes more samples unless all do.
//
// For example, a node at 300 ms withdraws beside peers at 120 ms, but a node at 900 ms stays beside peers at 400 ms. A
// node that commits nothing withdraws after four heartbeats of its peers. These times assume the default heartbeat.
//
// Time without any commit counts too, as when the process is paused. On FoundationDB, so do reads that time out.
// Conflicts do not count, nor does the time in a queue while other commits complete. A node that is 200 ms or more from
// the store stays withdrawn for as long as nearer nodes work. While the peers themselves take over half a second, only
// a node that commits nothing withdraws.
//
// # Receivers
//
// When a node's deliveries to a sink have had no success for 3 seconds, every node pings the receiver, as "coffer
// events sinks ping" does. Pings are 2 seconds apart at first, and slow down to one in 30 seconds. A rejection, or an
// answer with Retry-After, counts as a success here.
//
// The node gives up its partitions if a peer gets farther with three pings in a row: an answer instead of none, or a
// success instead of an error. The peer's answer must come within 2 seconds. The new owners repeat the unconfirmed
// events, in order per key.
//
// A partition has one owner for all sinks. If no node reaches every receiver, all nodes therefore keep their share, and
// some events wait. A node that still delivers a part of a sink's events keeps its share too.
//
// # Coming back
//
// A node returns after 20 seconds without a slow sample, or once its ping gets as far as the peer's did. It stays away
// for at least 20 seconds. If it fails again within ten minutes, that minimum doubles, up to 160 seconds. A restart
// clears this history. The leadership does not move back.
//
// # Archive files
//
// Before a node first deletes archived data from the store, every other registered node must have opened the file. If a
// node cannot, the data stays, and the writer starts no further file.
//
// Once a node has opened a new file of another node, the two are known to share a location, and the writer no longer
// waits for that reader. The reader keeps opening the writer's latest file. If that fails, as when a volume is
// unmounted, that file's data has already left the store, but further deletion stops within a few seconds. After a
// restart of either node, the writer waits again.
//
// A node that has never answered also stops deletion, for example because it has no archive.files. If that node has
// stopped or died, the others wait for it for up to 20 minutes. The check cannot cover a node that joins later: with
// the wrong location, it answers GONE for what was archived before.
package health
