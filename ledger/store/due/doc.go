// Package due combines the stores of scheduled work: ledger/store/queues, facts, payments and sagas. They share the
// due index, which orders pending work by due time and has one section (lane) for each kind of work. The package also
// finds the queues and tenants that have due work. Finally, it holds notes until they are appended to a ledger. A note
// is a ledger entry that records an event and moves no money.
package due
