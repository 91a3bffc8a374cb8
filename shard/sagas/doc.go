// Package sagas runs saga steps: it makes the calls that ledger/saga requests and stores the replies. It imports the
// domain packages, the store and shard/admission. node/sagas makes its HTTP calls. It is not public API.
//
//	Start, Change, Due ──▶ transaction: advance the saga, mark its calls as sent ──▶ calls ──▶ replies ──▶ next transaction
//
// The node that starts a saga drives it for as long as replies arrive. The leader's scan of the due index (scan.Work)
// picks up everything else: retries, lost replies and crashed nodes. The scan alone is sufficient for progress.
//
// The package has no scheduler or leases of its own. It reuses the due index (see scan.Work.Handle), the backoff and
// tasks of queues, the ledger's receipts, the signatures and address rules of webhooks, and per-tenant admission
// limits. A call counts as in flight until it times out, much like a lease. No fencing token is needed, because
// duplicate calls share an idempotency key.
//
// A step's ledger entry is committed before the saga's row is updated, because only a bucket's own batches change its
// balances and sagas would conflict with them. A crash between the two is safe. The row already records that the step
// needs compensation, and only a reply or a timeout advances the step. After the timeout the command is resent with
// the same key, and its receipt yields the original reply or, if the saga has been aborted, the amount to return. The
// only visible effect is a delay of one step timeout. TestKilledAtEveryWrite crashes a node at each write.
package sagas
