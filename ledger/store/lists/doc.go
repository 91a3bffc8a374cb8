// Package lists maintains the secondary index of orders: by budget, state and age, by attribute, and by the IDs in
// their commands. It imports ledger, ledger/event, ledger/kv, ledger/store/calls, db, outbox, schema and views.
//
//	commands ──▶ ledger blocks ──▶ Follow (about every second) ──▶ index keys ──▶ List, Find ──▶ reservations
//
// The index is written asynchronously, so it adds no cost to commands. It is only a hint: queries read the
// reservations and omit those that no longer match. If the index is missing or was dropped, Follow backfills it from
// the blocks, and results are incomplete until then.
//
// Each attempt has one row, under its current state. An attempt that is created and settled between two Follow calls is
// written once; otherwise the rows of its earlier states are deleted.
//
// Follow normally reads the state from the reservation. For a new attempt, the opening entry and the attributes in the
// block's outbox pointer are sufficient, so a sale is indexed without reading its reservations. The pointer does not
// describe the attempts if a clock step gave the block a later time, if their attributes exceed
// schema.MaxPointerBytes, or if they have attributes and the store has format 2.
package lists
