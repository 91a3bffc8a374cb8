// Package sink delivers events to webhooks, NATS JetStream and Kafka. Sinks are configured at run time, and each
// [Config] is stored with the tenant's data. Package rpc/receiver implements the receiving side of webhooks.
//
// A sink sends one event and returns the outcome: nil if delivered, *outbound.RejectedError if permanently rejected, and any
// other error to request a retry. The relay handles ordering, retries, parking and backoff uniformly for all sinks. A
// response can be lost, so an event may arrive twice.
//
//	driver   event format                       acknowledged by       deduplicated by
//	webhook  signed POST, structured JSON       2xx                   webhook-id
//	nats     message, binary mode, ce- headers  the stream's ack      Nats-Msg-Id, in the server
//	kafka    record, binary mode, ce_ headers   all in-sync replicas  ce_id; the broker drops producer retries
//
// Tenants choose the destinations, so only public addresses are dialed unless the node's configuration allows others.
package sink
