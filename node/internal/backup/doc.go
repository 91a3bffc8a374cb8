// Package backup copies an embedded store to a directory or bucket.
//
// A [Schedule] uploads snapshots and deletes old ones. A [Stream] adds the commits in between, about once a second, and
// [Commits.Replay] applies them to a restored snapshot:
//
//	TIME-STORE/                  a snapshot
//	commits/STORE/VERSION-TIME   a piece: consecutive commits, named after the last
//	commits/STORE/END            the version at which the node last stopped with a complete backup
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
