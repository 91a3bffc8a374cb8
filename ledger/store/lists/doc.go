// Package lists maintains the secondary index of orders: by budget, state and age, by attribute, by code, and by the IDs in
// their commands. It imports ledger, ledger/event, ledger/kv, ledger/store/calls, db, outbox, schema and views.
//
//	commands ──▶ ledger blocks ──▶ Follow (about every second) ──▶ index keys ──▶ List, Find ──▶ reservations
//
// The index is written asynchronously, so it adds no cost to commands. It is only a hint: queries read the
// reservations and omit those that no longer match. If the index is missing or was dropped, Follow backfills it from
// the blocks, and results are incomplete until then.
//
// Follow also passes each block to the sums of reports, and runs the backfills of those and of the indexes of budgets.
// It keeps the totals of large wallets with package internal/charges.
//
// Each attempt has one row, under its current state. When the state changes, Follow writes a new row and deletes the
// rows of earlier states. An attempt that is created and settled between two Follow calls is written only once.
//
// Follow normally reads an attempt's state from its reservation. For a new attempt, it can usually skip that read,
// because the opening entry and the block's outbox pointer together describe the attempt. Follow must still read the
// reservation if a clock step gave the block a later time than the attempt, or if the pointer lacks the attributes: they
// exceed schema.MaxPointerBytes, they belong to a block's only new attempt, or format 2 wrote the pointer.
//
// Package internal/hints adds what exports and erasures need beyond that: rejected and archived orders.
//
// A list with a filter reads on until it has found something. It returns an empty page with a token only if half of the
// call's deadline has passed. An export of orders reads all orders unless it names a budget with at most 260,000 stored
// orders in the period.
package lists
