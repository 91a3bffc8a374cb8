// Package cases stores all items that need manual review in a single list. It imports ledger, ledger/casefile,
// ledger/kv, ledger/store/db and ledger/store/schema.
//
// Writers derive cases from their state before and after a change (casefile.OfAttempt, payment.Cases and others) and
// pass both to [Cases.Change], which opens and closes cases and queues notes for the budget's ledger. This happens in
// the writer's transaction, so the list never lags. Commands that involve no case incur no extra cost.
package cases
