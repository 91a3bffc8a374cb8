// Package event defines how ledger entries are published to other systems: their identity, ordering and JSON
// encoding. It is pure and imports only ledger.
//
// # Identity and order
//
// Every entry is one event. Its [Position] in the outbox consists of the store's incarnation, the partition, the
// commit stamp of its block and its index in the block. The position is both the event's ID, which is stable across
// redeliveries, and the cursor for resuming. A store restored from a backup uses a new incarnation, so an installation
// never reuses an ID. Two installations may use the same ID, so a consumer that reads from several installations must
// also compare [Event.Source].
//
// Positions are ordered only within one partition and incarnation. Consumers should order events by key and sequence:
//
//	entry of           key                                         sequence      dense
//	a reservation      tenant, order and benefit, all attempts     event number  yes
//	a charge           tenant and job ID, all attempts             event number  yes
//	a budget           tenant, budget and bucket                   entry number  no
//	the control plane  tenant, budget and bucket                   entry number  no
//
// A dense sequence lets a consumer detect missing events: the first event has sequence 1, and [Event.Next] gives the
// sequence of the following event. Next is normally sequence + 1. After a refund that moved money to another bucket
// (the entry's peer), it is sequence + 2, because the internal entry in the peer bucket uses a number too.
//
// Entry numbers count all entries of a bucket, so the numbers of one key increase with gaps. A budget command may write
// to many buckets, as FUND does, and each entry is a separate event.
//
// A reservation stays in one bucket and therefore one partition, so its events arrive in order. A later attempt on a
// different budget is in another partition, so its events may overtake those of the earlier attempt. A consumer can
// detect this from the sequence numbers.
//
// # Types
//
// A type has the form "coffer.SUBJECT.ACTION.vN", such as coffer.reservation.committed.v1; [Types] lists them all.
// Fields may be added within a version, but changing or removing one requires a new version. Internal events
// (coffer.internal.…) record moves between buckets and are delivered only on request.
//
// # Milestones
//
// A [Milestone] is an event of a whole order or of a payment. It is not a ledger entry, because an order may have no
// benefit and a payment has no bucket. The transaction that makes the change writes it into the outbox itself, with no
// read. Its sequence increases with gaps. Consumers of earlier releases reject unknown types, so a [Filter] must ask for
// milestones.
//
// The milestones of an order and its payments share a partition, which the order's ID selects, so that all nodes deliver
// those of one tenant. An order that began before store format 8, or with a payment, stays in its tenant's partition.
// The milestones of limits and erasures are there too.
//
// # JSON
//
// [Event.MarshalJSON] writes a CloudEvents 1.0 event in the JSON format with [Data] as its payload, and [Parse] reads
// it. Transports that carry attributes in headers use [Event.Attributes] and [FromAttributes]. Amounts are in minor
// units and may exceed 2^53, so read them as 64-bit integers.
package event
