// Package receiver verifies and handles Coffer's webhook events. It is public API, intended for applications, and
// does not import the server.
//
// [Receiver] verifies a request's signature and timestamp, parses the event and calls Config.Handle. The result
// determines the response and what the sender does next:
//
//	nil          204  The sender delivers the key's next event.
//	*inbox.Gap   425  The event is early. The sender retries after Retry-After (1 s).
//	ErrRefused   422  After five attempts (relay.tries) the key is parked until an
//	                  operator retries or skips the event.
//	other error  500  The sender retries with exponential backoff from 100 ms to 1 h,
//	                  as it does after a panic or no response. After about six hours
//	                  (relay.failing_tries) the key is parked.
//
// A failure affects only the event's key, which identifies one reservation or charge. Later events of that key wait;
// all other keys are still delivered.
//
// Return an ordinary error for a temporary failure, such as a database outage, and [ErrRefused] for a permanent one,
// such as an unknown order. If the consumer fails on every event, the sender treats it as down: it parks no key, loses
// no event, and retries at intervals of at most 30 s.
//
// [InOrder] builds a handler that applies an SQL effect once per event, in order per key. InOrder and [Message] also
// work for events from NATS, Kafka or Subscribe. A Receiver acknowledges events of an unknown type, such as webhook
// pings and types added in a later version, without calling the handler.
//
// After a restore, a resent call publishes its events again under new IDs; see [event.Event.Resent]. Do not skip them,
// because the first ones may never have arrived. Record a key of your own with each effect, as the example does.
//
// A sink that filters out event types creates sequence gaps. A consumer that relies on order must receive all types
// except the internal ones.
//
// # Signatures
//
// Requests are signed according to Standard Webhooks (www.standardwebhooks.com), so any library for that standard can
// verify them:
//
//	webhook-id:        the event ID, the same on every delivery
//	webhook-timestamp: the time of this request, in Unix seconds
//	webhook-signature: v1,BASE64 of HMAC-SHA256(secret, "ID.TIMESTAMP.BODY"), one per key
//	webhook-key-id:    the key of the first signature (not part of the standard)
//
// A secret is "whsec_" followed by 24 to 64 random bytes in base64. To rotate keys, list the new key second in the
// sink's configuration, add the new key to the receiver, and then remove the old key from the sink.
//
// The signature covers the ID and the timestamp. A replayed request is rejected once its timestamp is older than
// Config.Tolerance. Until then, the consumer can recognize it as a duplicate by its ID.
package receiver
