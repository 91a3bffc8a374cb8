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
// An attempt has one row, under the state that it has. Follow reads the state from the
// reservation. An attempt that was made and settled since the last time is written once, and
// of any other the rows of its earlier states are removed.
//
// Reading reservations is most of the work, and doubles the reads of a sale on FoundationDB. An
// attempt that was just opened needs no read, unless it has what no entry says, such as
// attributes. The outbox pointer tells whether a block has none of those: it is plain then.
package lists
