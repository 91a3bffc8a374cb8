// Package saga defines sagas: multi-step transactions across systems that are compensated if a step fails. It is
// pure, and imports ledger, ledger/work and ledger/casefile.
//
// Each saga carries its own definition, which [Parse] validates before the start. A new version of a definition never
// affects running sagas, and there is no registry of definitions to manage.
//
// A participant is the ledger, an HTTP service or a queue worker. All of them accept the same three messages: try,
// confirm and cancel. A step follows this state machine:
//
//	                 yes                  all steps done, and confirm is set              yes
//	WAITING ─▶ TRYING ───────▶ DONE ─────────────────────────────────────▶ CONFIRMING ───────▶ CONFIRMED
//	   │         │ │            │                                              │
//	   │      no │ │ timeout    │ another step failed, or on request           │ no, or timeout
//	   │         │ └─▶ UNCERTAIN┤                                              ▼
//	   ▼         ▼              ▼            yes                             STUCK: an operator
//	SKIPPED   REFUSED       CANCELLING ───────────▶ CANCELLED                  ▲    retries or settles it
//	                            └──────────────────────────────────────────────┘
//
// These rules make it safe:
//
//   - A step is stored as TRYING before its message is sent, and from then on compensation includes it. Only steps
//     that were never sent or were rejected are not cancelled.
//   - A timeout is not a failure. The message is resent with the same idempotency key. A step that never responds is
//     cancelled, so a participant must accept a cancel without a prior try.
//   - Compensation starts immediately, but waits for a step's in-flight response before cancelling that step.
//   - Steps are cancelled in reverse dependency order.
//   - A final step cannot be cancelled, so it goes from UNCERTAIN to STUCK.
//   - A replayed ledger command counts as done only while its effect stands; see [Effect].
//   - A step that exhausts its retries stays STUCK until an operator acts.
//
// The backoff doubles up to five minutes, so a recovered participant is retried within the length of its outage or
// five minutes. Adaptive backoff could shorten that, but would require per-step statistics, which are not kept.
package saga
