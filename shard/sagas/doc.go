// Package sagas runs saga steps: it makes the calls that ledger/saga requests and stores the replies. It imports the
// domain packages, the store and shard/admission. Package node/internal/outbound/participants makes its HTTP calls.
//
// Start, Change and Due each run a transaction that advances the saga and marks its next calls as sent. The Runner then
// makes those calls. Each reply is stored by another such transaction, which may produce further calls.
//
// The node that starts a saga drives it for as long as replies arrive. The leader's scan of the due index (scan.Work)
// picks up everything else: retries, lost replies and crashed nodes. The scan alone is sufficient for progress.
//
// The package has no scheduler or leases of its own. It reuses the due index (see scan.Work.Handle), the backoff and
// tasks of queues, the ledger's receipts, the signatures and address rules of webhooks, and per-tenant admission
// limits. A call counts as in flight until it times out, much like a lease. No fencing token is needed, because
// duplicate calls share an idempotency key.
//
// A step's ledger entry is committed before the saga's row is updated, in a separate transaction: a saga transaction
// that changed a bucket's balances would conflict with the bucket's batches. A crash between the two transactions is
// safe. The row already records that the step would need compensation if the saga were aborted, and only a reply or a
// timeout advances the step. After the timeout the command is resent with the same key, and the ledger responds from
// the command's receipt. The response gives the step's original result or, if the saga has been aborted, the amount to
// refund. The only visible effect is a delay of one step timeout. TestKilledAtEveryWrite crashes a node at each write.
package sagas
