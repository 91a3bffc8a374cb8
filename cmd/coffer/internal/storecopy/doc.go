// Package storecopy moves a stopped ledger to another store, on any engine.
//
// Two usable copies of a ledger could spend each budget twice, so at most one side is unsealed at any time:
//
//	step      source    destination
//	claim     usable    sealed and empty; its record has a new ID
//	seal      sealed, with the same ID
//	transfer  sealed    sealed; each page commits with the position after it
//	verify    sealed    sealed; both sides are read again and compared
//	finish    sealed    usable
//
// The claim deletes a ledger that has no running node, and nothing that a user created.
//
// The seal is in the incarnation row, which every release reads when it opens a store and in every batch of commands.
// The ID ties a source to one destination, however their locations are spelled.
//
// Rows are copied unchanged, including the commit stamps in event positions, so event IDs and cursors stay valid. The
// destination's own stamps may be lower, so it gets a new incarnation, which sorts first. Unlike a restored backup, it
// lacks nothing and has no live original, so it is in standby only if the source was.
package storecopy
