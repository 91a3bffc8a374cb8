// Package saga defines sagas: multi-step transactions across systems that are compensated if a step fails. It is
// pure, and imports ledger, ledger/queue and ledger/casefile.
//
// Each saga carries its own definition, which [Parse] validates before the start. A new version of a definition never
// affects running sagas, and there is no registry of definitions to manage.
//
// A participant is the ledger, an HTTP service or a queue worker. All of them accept the same three messages: try,
// confirm and cancel. A step follows this state machine:
//
//	from        event                                                  to
//	WAITING     the steps that it depends on are done                  TRYING
//	WAITING     compensation starts                                    SKIPPED
//	TRYING      the try is accepted                                    DONE
//	TRYING      the try is rejected                                    REFUSED
//	TRYING      the try gets no response, even after retries           UNCERTAIN
//	DONE        all steps are done, and the step has confirm set       CONFIRMING
//	DONE        another step fails, or a caller requests compensation  CANCELLING
//	UNCERTAIN   compensation reaches the step                          CANCELLING
//	CONFIRMING  the confirm is accepted                                CONFIRMED
//	CANCELLING  the cancel is accepted                                 CANCELLED
//	CONFIRMING  the confirm is rejected or runs out of retries         STUCK
//	CANCELLING  the cancel is rejected or runs out of retries          STUCK
//
// An operator retries or settles a STUCK step. These rules make the state machine safe:
//
//   - A step is stored as TRYING before its message is sent, and from then on compensation includes it. Compensation
//     skips only the steps that were never sent or were rejected.
//   - A timeout is not a failure. The message is resent with the same idempotency key. A step that never responds is
//     cancelled, so a participant must accept a cancel without a prior try.
//   - Compensation starts immediately, but waits for a step's in-flight response before cancelling that step.
//   - Steps are cancelled in reverse dependency order.
//   - A final step cannot be cancelled, so it goes from UNCERTAIN to STUCK.
//   - A replayed ledger command counts as done only if its effect has not been undone since; see [Effect].
//   - A step that exhausts its retries stays STUCK until an operator acts.
//
// The backoff of a confirm or cancel doubles up to five minutes; that of a try follows the step's [Retry]. After an
// outage, a confirm or cancel is therefore resent within five minutes, or sooner if the outage was shorter. Adaptive
// backoff could reduce that delay, but would require per-step statistics, which are not kept.
package saga
