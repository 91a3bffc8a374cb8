// Package participant defines the contract for services that take part in sagas, and verifies that a service meets
// it. It is public API, intended for applications, and does not import the server.
//
// A saga posts JSON messages to a single URL of the service:
//
//	{"message": "try", "key": "o-17/payment", "saga": "o-17", "step": "payment", "with": {"amount": "1250"}}
//
// There are three messages:
//
//   - try: perform the step or reserve its resources. The JSON response, up to 2 KiB, is the step's result and is
//     available to later steps.
//   - confirm: the saga has completed, so finalize the step. It is sent only if the saga's definition requests it.
//   - cancel: undo the try with the same key.
//
// A service must meet this contract:
//
//   - A repeated message has the same key, gets the same response and has no further effect.
//   - Status 2xx means success. Status 409 or 422 means permanent rejection. After any other status, or no response,
//     the outcome is unknown and the message is retried.
//   - A cancel succeeds even if it is repeated or no try preceded it. A try that arrives after its cancel is rejected.
//   - A cancel after a confirm is rejected.
//   - Keys are unique only within a tenant. A service shared by tenants must distinguish them by URL or signing key.
//   - Messages are signed like webhooks (see [receiver.Verifier]). A message without a valid signature is rejected.
//
// [Verify] tests a running service against the contract, as does the command "coffer saga verify".
package participant
