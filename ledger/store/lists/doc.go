// Package lists lists orders: by budget, state and age, and by the ids that came with their
// commands. It imports ledger, ledger/event, ledger/kv, ledger/store/calls, db, outbox,
// schema and views.
//
//	commands ──▶ ledger blocks ──▶ Follow, about every second ──▶ rows without values
//	                  │                                                │ List, Find
//	                  └─ Follow, once: what was there before           ▼
//	                                              the reservations, which are the truth
//
// The index is written apart from the commands, so a command costs what it costs without it.
// It is a hint: each list reads the reservations that its rows name, and leaves out those
// that have changed since. Where there is no index, or it was dropped, Follow makes it from
// the blocks, and lists are incomplete until that is done.
//
// An attempt has one row, under the state that it has. An attempt that was made and settled
// since the last time is written once, and of any other the rows of its earlier states are
// removed.
//
// Follow reads the state from the reservation, with one exception, which saves half of the reads
// of a sale. An entry that opens an attempt says all that the index needs, unless the attempt has
// attributes, or a clock went back and the block has a later time. A block without such attempts
// is plain, and its outbox pointer says so. A reservation that only such an entry names is not read.
package lists
