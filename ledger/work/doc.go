// Package work defines the retry queue: tasks, their retry policy and their state transitions. The API calls a task a
// job; it is unrelated to a wallet charge, which has the same name. The package has no clock, I/O or randomness.
//
//	           Enqueue            Grant              Complete
//	(none) ───────────▶ READY ───────────▶ LEASED ───────────▶ DONE ──┐
//	                     ▲  ▲                │ │                      │ kept for
//	                     │  └─ Fail, Lapse ──┘ │ the last attempt     │ policy.keep,
//	                     │     Return          ▼                      │ then removed
//	                     └────── Replay ───── DEAD ───▶ DISCARDED ────┘
//	                                              Discard(reason)
//
// An attempt is a lease that ended without success. Fail counts one and sets the backoff. An expired lease also
// counts, so that a task that crashes its workers ends up as a dead letter, but the task is due again immediately.
// Return does not count, so a graceful shutdown costs nothing. After policy.max_attempts attempts the task is a dead
// letter, which only an operator can replay or discard.
//
// The backoff after attempt n, counted from 0, is at most min(base·2ⁿ, max). Its upper half is jittered by a hash
// of the task's key and n, so the delay is deterministic and tasks that failed together are retried at different
// times ("equal jitter" in Marc Brooker, Exponential Backoff and Jitter, AWS Architecture Blog, 2015).
//
// A lease stays valid until it is ended explicitly: an overdue lease can be extended, completed or failed until Lapse
// runs. Each lease has a unique token. Repeating the call that ended a lease returns the original result, and any other
// token gets LEASE_LOST.
//
// A task may name the wallet charge that paid for it ([Charge]). When the task is done, the charge is kept or
// reclaimed. When it becomes a dead letter, the charge is refunded or its hold released. Intermediate failures do not
// affect the charge, so the work is paid once however often it is retried. If a replayed dead letter succeeds, the
// refund is reclaimed.
//
// A queue belongs to one tenant, and its tasks are leased in order of due time. Code that serves several tenants, such
// as a node's background scans, divides its capacity with [Share], so one tenant's backlog delays only its own tasks.
package work
