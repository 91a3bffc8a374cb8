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
// The same reports tell a node whether its peers can read its archive files; see [ArchiveReaders].
package health
