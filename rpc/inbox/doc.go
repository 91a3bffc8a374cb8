// Package inbox applies an event's effect to a consumer's SQL database exactly once, however often the event is
// delivered. It is public API, intended for applications, and imports no other Coffer package.
//
// The inbox inserts (consumer, event ID) in the same transaction as the effect. If the row exists, the effect is
// skipped. Acknowledge the event after the commit.
//
// Of all committed transactions that call [Inbox.First] with the same consumer and event ID, exactly one gets true.
// This guarantee relies only on the table's primary key and covers only effects inside that transaction. Emails and
// calls to other services are not rolled back, so make them idempotent by event ID.
//
// A call that is resent after a restore publishes its events again under new IDs. To apply an effect once even then,
// pass a key of your own as the event ID, such as the IDs of the order and its payment.
//
// Use [Inbox.DoInOrder] for ordered events. A second table holds the next sequence number of each key and is updated
// in the same transaction; its rows are never purged. An event that arrives too early fails with a [Gap] and must be
// redelivered. The consumer does not acknowledge that event, so the sender keeps it.
//
// If the result of a commit is lost, the event is not acknowledged, and on redelivery the row shows whether it was
// applied. Of two concurrent deliveries, the second waits for the first and gets true only if the first rolled back.
// (At the repeatable read and serializable isolation levels, PostgreSQL fails the second with a serialization error
// instead, and the event is redelivered.)
//
// Purge rows only when their events cannot be redelivered: keep them for as long as the sender may retry an event or an
// operator may replay it.
package inbox
