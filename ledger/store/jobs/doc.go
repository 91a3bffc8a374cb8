// Package jobs stores scheduled work: queue tasks (called jobs in the API) with their leases and dead letters, facts
// that other systems report about orders, payments, and sagas. It imports the domain packages, ledger/kv, and
// ledger/store/approvals, cases, db and schema.
//
// The rules live in ledger/work, ledger/fact, ledger/payment and ledger/saga. Only putJob, putFact, writePayment and
// changeSaga write rows. They update the due index, counters and wake-up signal in the same transaction, which keeps
// them consistent. This package never changes a balance: facts do so through the store's ordinary commands.
//
// The transaction that ends a task paid for by a wallet also writes a fact (charge.go). The intake applies that fact
// to the wallet within a second, exactly once even across crashes. Writing the wallet entry in the same transaction
// would make workers contend with the wallet's batches, and a refund blocked by a settlement or the debt cap would
// keep the task from ending.
package jobs
