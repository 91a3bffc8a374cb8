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
package backup
