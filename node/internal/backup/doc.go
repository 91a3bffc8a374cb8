// Package backup copies an embedded store to a directory or bucket.
//
// A [Schedule] uploads snapshots and deletes old ones. A [Stream] adds the commits in between, about once a second, and
// [Commits.Replay] applies them to a restored snapshot:
//
//	TIME-STORE/                  a snapshot
//	commits/STORE/VERSION-TIME   a piece: consecutive commits, named after the last
//	commits/STORE/END            the version at which the node last stopped with a complete backup
//	.stores/STORE                the store's record, which its [Presence] rewrites every five seconds
//
// # The owner
//
// Several stores may back up to one location: the original, its rehearsals, and its successors. A restored or copied
// store has a new ID, and each store writes only its own files. One rule says which store a restore chooses:
//
// A store that goes live records every other store's last upload. If the owner uploads again within 20 seconds, the
// claim has failed, and only an operator can repeat it. Otherwise the store is the owner, and has replaced each of the
// others for as long as that one uploads nothing more.
//
// The record is an upload too, so an idle owner is not taken for lost. The rule compares a store's times only with
// its own, and needs neither agreeing clocks nor conditional writes. A live store without a record, such as a new
// store or one of release 0.7.0, is an owner that has replaced nobody.
//
// [Stores.Choose] asks instead of guessing:
//
//   - if there are two owners, as when a replaced owner was only cut off from the location;
//   - if a store is in standby or claiming, and the owner has been silent since, because it may hold resent calls. That
//     does not apply to a store in standby that lacks commits of the owner's backup;
//   - if a store has uploaded for an hour after the owner. Only this safeguard compares two clocks.
//
// # The witness
//
// A store cannot see its own rollback, but its backup can. Before a node uploads anything, it asks its engine for the last
// commit that the location knows under the store's ID ([Location.WentBack]). A store that lacks it gets a new ID, so the
// true backup stays whole. So does a store in whose absence another has gone live.
// Before a store goes live, it does the same with the owner's backup ([Location.Behind]).
//
// # The chain
//
// Each commit records the version that it follows, and a snapshot contains its own. A restore therefore needs no index
// and no clock to find its first commit or to notice a gap. Pieces belong to the store and not to a snapshot, so they
// keep extending the previous snapshot while the next one is uploaded.
//
// Commits wait for their upload in memory. The chain breaks if the node crashes or the backlog passes its bound, and the
// next snapshot that begins afterwards starts it again. A restored store has another ID, and so a chain of its own.
//
// # Falling behind
//
// Commits never wait for the destination, but they are slower while a snapshot's checksums are computed. There are up
// to 86,400 pieces a day, which are kept back to the oldest snapshot. The backlog's bound is 128 MiB.
//
// A node uploads its last commits as it stops, and needs no new snapshot when it starts. If that upload fails, it logs
// a warning, and only its directory has those commits. After a crash, or a command that has changed the stopped store,
// the lag is +Inf until a new snapshot is complete. If the destination is emptied or replaced, the node notices within
// a minute, and uploads a new snapshot. Until it notices, it reports too low a lag.
package backup
