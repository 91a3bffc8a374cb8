package sink

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
	"golang.org/x/sync/semaphore"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
)

// KafkaHeaderPrefix is the prefix of Kafka headers that carry CloudEvents attributes.
const KafkaHeaderPrefix = "ce_"

// metadataMinAge is the minimum time between refreshes of partition metadata.
const metadataMinAge = 500 * time.Millisecond

// kafka is an idempotent producer of CloudEvents in the binary mode of the Kafka binding. Records use the event's
// key, so each key's events stay ordered in one topic partition.
type kafka struct {
	topic  string
	client *kgo.Client
	// capacity is a semaphore of maxPending units that limits the records in flight. A record normally takes one unit.
	// A rejected record takes more units on each retry. That leaves room for fewer other records, so the record is sent
	// in a smaller batch.
	capacity *semaphore.Weighted
}

// batchShrink is the factor by which a rejected record's batch shrinks on each attempt.
const batchShrink = 16

func newKafka(k *Kafka, d outbound.Deps) (*kafka, error) {
	timeout := durationOr(k.Timeout, DefaultTimeout)
	dial := d.Dialer()
	if !k.Plaintext {
		c, err := k.TLS.config()
		if err != nil {
			return nil, err
		}
		dial = outbound.OverTLS(dial, c)
	}
	opts := []kgo.Opt{
		kgo.SeedBrokers(k.Brokers...), kgo.ClientID(clientName), kgo.Dialer(dial), kgo.DefaultProduceTopic(k.Topic),
		kgo.RequiredAcks(kgo.AllISRAcks()), kgo.RecordDeliveryTimeout(timeout), kgo.ProduceRequestTimeout(timeout), kgo.RetryTimeout(timeout),
		kgo.MetadataMinAge(metadataMinAge),
		// If an ack is lost, give up at the timeout. The relay then sends a duplicate with the same id.
		kgo.AllowIdempotentProduceCancellation(),
	}
	switch user, pass := k.User, string(k.Password); k.Mechanism {
	case "PLAIN":
		opts = append(opts, kgo.SASL(plain.Auth{User: user, Pass: pass}.AsMechanism()))
	case "SCRAM-SHA-256":
		opts = append(opts, kgo.SASL(scram.Auth{User: user, Pass: pass}.AsSha256Mechanism()))
	case "SCRAM-SHA-512":
		opts = append(opts, kgo.SASL(scram.Auth{User: user, Pass: pass}.AsSha512Mechanism()))
	}
	client, err := kgo.NewClient(opts...)
	if err != nil {
		return nil, fmt.Errorf("kafka: %w", err)
	}
	return &kafka{topic: k.Topic, client: client, capacity: semaphore.NewWeighted(maxPending)}, nil
}

// Deliver waits for the record's ack. The client batches concurrent records, and the broker rejects a batch as a
// whole. A rejected record is therefore retried in smaller batches, and counts as rejected only when sent alone.
func (k *kafka) Deliver(ctx context.Context, e *event.Event) error {
	for units := int64(1); ; units = min(units*batchShrink, maxPending) {
		err := k.produce(ctx, e, units)
		if refused := (*outbound.RejectedError)(nil); !errors.As(err, &refused) || units == maxPending {
			return err
		}
	}
}

// produce sends one record while holding the given units of capacity.
func (k *kafka) produce(ctx context.Context, e *event.Event, units int64) error {
	r, err := newRecord(e)
	if err != nil {
		return err
	}
	if err := k.capacity.Acquire(ctx, units); err != nil {
		return kafkaError(err)
	}
	defer k.capacity.Release(units)
	return kafkaError(k.client.ProduceSync(ctx, r).FirstErr())
}

// Limits allows maxPending events in flight.
func (*kafka) Limits() Limits { return Limits{AtOnce: maxPending} }

func kafkaError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, kerr.MessageTooLarge), errors.Is(err, kerr.RecordListTooLarge), errors.Is(err, kerr.InvalidRecord):
		return &outbound.RejectedError{Reason: outbound.QuoteReason(err.Error())}
	default:
		return &outbound.TransientError{Err: fmt.Errorf("kafka: produce: %w", err)}
	}
}

func newRecord(e *event.Event) (*kgo.Record, error) {
	attrs, data, err := e.Attributes()
	if err != nil {
		return nil, err
	}
	r := &kgo.Record{Key: []byte(e.Key()), Value: data}
	for _, a := range attrs {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: KafkaHeaderPrefix + a.Name, Value: []byte(a.Value)})
	}
	r.Headers = append(r.Headers, kgo.RecordHeader{Key: "content-type", Value: []byte(event.DataContentType)})
	return r, nil
}

// Ping requests the topic's metadata. It produces no record, since consumers would receive it.
func (k *kafka) Ping(ctx context.Context) error {
	req := kmsg.NewPtrMetadataRequest()
	t := kmsg.NewMetadataRequestTopic()
	t.Topic = kmsg.StringPtr(k.topic)
	req.Topics = append(req.Topics, t)
	res, err := req.RequestWith(ctx, k.client)
	if err != nil {
		return &outbound.TransientError{Err: fmt.Errorf("kafka: %w", err)}
	}
	for _, t := range res.Topics {
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil {
			return &outbound.TransientError{Err: fmt.Errorf("kafka: topic %s: %w", k.topic, err)}
		}
	}
	return nil
}

func (k *kafka) Close() error {
	k.client.Close()
	return nil
}
