// Package cases stores all items that need manual review in a single list. It imports ledger, ledger/casefile,
// ledger/kv, ledger/store/db and ledger/store/schema.
//
// A writer computes the cases that its data calls for before and after a change (with casefile.OfAttempt,
// payment.Cases and others) and passes both lists to [Cases.Change], which opens and closes cases and queues notes for
// the budget's ledger. Change runs in the writer's transaction, so the list of cases is always up to date. Commands
// that involve no case incur no extra cost.
package cases
