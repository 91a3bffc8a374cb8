// Package queue defines the retry queue: tasks, their retry policy and their state transitions. The API calls a task a
// job. It also uses that word for a wallet charge, which is a different thing. The package has no clock, I/O or
// randomness.
//
//	           Enqueue            Grant              Complete
//	(none) ───────────▶ READY ───────────▶ LEASED ───────────▶ DONE
//	                     ▲  ▲                │  │
//	                     │  └────────────────┘  │
//	                     │        retry         │ last attempt fails
//	                     │                      ▼
//	                     └────── Replay ────── DEAD ── Discard ──▶ DISCARDED
//
// Fail, ExpireLease and Return follow the arrow labelled retry. A DONE or DISCARDED task is deleted after policy.keep.
//
// Only leases that end in failure count as attempts. Fail counts an attempt and delays the retry by the backoff. An
// expired lease also counts, so that a task that crashes its workers ends up as a dead letter; its retry is due
// immediately. Return does not count, so a worker's graceful shutdown uses up no attempt. After policy.max_attempts
// attempts the task is a dead letter, which only an operator can replay or discard.
//
// The backoff after attempt n, counted from 0, is between 50% and 100% of min(base·2ⁿ, max). The exact value comes from
// a hash of the task's key and n, so the delay is deterministic and tasks that failed together are retried at different
// times ("equal jitter" in Marc Brooker, Exponential Backoff and Jitter, AWS Architecture Blog, 2015).
//
// A lease stays valid until it is ended explicitly: an overdue lease can be extended, completed or failed until
// ExpireLease runs. Each lease has a unique token. Repeating the call that ended a lease returns the original result,
// and any other token gets LEASE_LOST.
//
// A task may name the wallet charge that paid for it ([Charge]). When the task is done, the wallet pays: the charge
// stands, or is taken again if the money had been returned. When the task becomes a dead letter, the charge is refunded
// or its hold is released. Intermediate failures do not affect the charge, so the work is paid once however often it is
// retried. If a replayed dead letter succeeds, the wallet is charged again.
//
// A queue belongs to one tenant, and its tasks are leased in order of due time. Code that serves several tenants, such
// as a node's background scans, divides its capacity with [Share], so one tenant's backlog delays only its own tasks.
package queue
