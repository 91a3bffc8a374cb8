package relay

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// relayWithDrivers starts a relay with the real drivers, which ends with the test.
func (w *world) relayWithDrivers() {
	w.open = NewDrivers(outbound.Deps{Private: true}).Open
	cfg := DefaultConfig()
	cfg.MaxBackoff = time.Second

	_, stop := w.run(cfg, w.st.Outbox, "n")
	w.t.Cleanup(func() { stop(); w.relays.Wait() })
}

// blockedBy waits until the status of a sink names a cause.
func (w *world) blockedBy(id schema.SinkID, cause string) {
	w.t.Helper()
	shown := ""
	w.wait("the status to name "+cause, func() bool {
		cursors, err := w.st.Outbox.Cursors(context.Background(), id)
		if err != nil {
			w.t.Fatal(err)
		}
		for _, c := range cursors {
			if strings.Contains(strings.ToLower(c.Trouble), strings.ToLower(cause)) {
				return true
			}
			if shown == "" && c.Trouble != "" {
				shown = c.Trouble
				w.t.Logf("the status has: %s", shown)
			}
		}
		return false
	})
}

// natsLogins accepts every client, unless it is told to refuse.
type natsLogins struct {
	refuses atomic.Bool
	refused atomic.Int64
}

func (l *natsLogins) Check(server.ClientAuthentication) bool {
	if l.refuses.Load() {
		l.refused.Add(1)
		return false
	}
	return true
}

// The NATS client closes its connection for good when a login is refused twice in a row.
func TestNATSRefusesLoginsForAWhile(t *testing.T) {
	long.Test(t)
	t.Parallel()
	logins := &natsLogins{}
	srv, err := server.NewServer(&server.Options{
		Host: "127.0.0.1", Port: -1, JetStream: true, StoreDir: t.TempDir(), NoLog: true, NoSigs: true, CustomClientAuthentication: logins,
	})
	if err != nil {
		t.Fatal(err)
	}
	srv.Start()
	t.Cleanup(func() { srv.Shutdown(); srv.WaitForShutdown() })
	if !srv.ReadyForConnections(time.Minute) {
		t.Fatal("the NATS server did not start")
	}

	nc, err := nats.Connect(srv.ClientURL(), nats.NoReconnect())
	if err != nil {
		t.Fatal(err)
	}
	js, _ := jetstream.New(nc)
	if _, err := js.CreateStream(slowContext(t), jetstream.StreamConfig{Name: "EVENTS", Subjects: []string{"coffer.>"}}); err != nil {
		t.Fatal(err)
	}
	nc.Close()

	w := newWorld(t)
	id := w.create(sink.Config{Kind: sink.KindNATS, NATS: &sink.NATS{Servers: []string{srv.ClientURL()}}})
	w.relayWithDrivers()
	w.orders("before", 20)
	w.caughtUp([]schema.SinkID{id})

	logins.refuses.Store(true)
	connections, _ := srv.Connz(nil)
	for _, c := range connections.Conns {
		srv.DisconnectClientByID(c.Cid)
	}
	w.wait("two refused logins", func() bool { return logins.refused.Load() >= 2 })
	w.orders("during", 20)
	w.blockedBy(id, "authorization violation")

	logins.refuses.Store(false)
	w.caughtUp([]schema.SinkID{id})

	if nc, err = nats.Connect(srv.ClientURL()); err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	js, _ = jetstream.New(nc)
	w.readNATS(slowContext(t), js)
	w.check(id)
}

func (w *world) kafkaSink() (*kfake.Cluster, schema.SinkID) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(3, "events"))
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(cluster.Close)

	config := &sink.Kafka{Brokers: cluster.ListenAddrs(), Topic: "events", Plaintext: true, Timeout: sink.Duration(3 * time.Second)}
	return cluster, w.create(sink.Config{Kind: sink.KindKafka, Kafka: config})
}

// The Kafka client does not ask for a producer ID again after one refusal.
func TestKafkaRefusesTheFirstProducerID(t *testing.T) {
	long.Test(t)
	t.Parallel()
	w := newWorld(t)
	cluster, id := w.kafkaSink()

	var mended atomic.Bool
	cluster.ControlKey(int16(kmsg.InitProducerID), func(req kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		refusal := req.ResponseKind().(*kmsg.InitProducerIDResponse)
		refusal.ErrorCode = kerr.ClusterAuthorizationFailed.Code
		return refusal, nil, !mended.Load()
	})

	w.orders("o", 20)
	w.relayWithDrivers()
	w.blockedBy(id, kerr.ClusterAuthorizationFailed.Message)

	mended.Store(true)
	w.caughtUp([]schema.SinkID{id})
	w.readKafka(cluster)
	w.check(id)
}

// The Kafka client keeps the ID of the topic that it has first seen.
func TestKafkaTopicIsCreatedAgain(t *testing.T) {
	long.Test(t)
	t.Parallel()
	w := newWorld(t)
	cluster, id := w.kafkaSink()
	w.relayWithDrivers()
	w.orders("before", 20)
	w.caughtUp([]schema.SinkID{id})
	w.readKafka(cluster)

	admin, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	for _, request := range []kmsg.Request{
		&kmsg.DeleteTopicsRequest{TopicNames: []string{"events"}, Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: new("events")}}},
		&kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{{Topic: "events", NumPartitions: 3, ReplicationFactor: 1}}},
	} {
		if _, err := admin.Request(t.Context(), request); err != nil {
			t.Fatal(err)
		}
	}

	w.orders("after", 20)
	w.caughtUp([]schema.SinkID{id})
	if got := w.readKafka(cluster); got < 40 {
		t.Errorf("the new topic has %d records, want those of 40 events", got)
	}
	w.check(id)
}

// stuckDriver is a driver whose client has given up, although it still answers pings.
type stuckDriver struct{ sink.Sink }

func (stuckDriver) Deliver(context.Context, *event.Event) error {
	return errors.New("the client has given up")
}

// A single order fails too few keys for a backoff of the sink, so its events are parked.
func TestStuckDriverIsReplaced(t *testing.T) {
	t.Parallel()
	for _, orders := range []int{1, 50} {
		testengine.OnEitherClock(t, func(t *testing.T) {
			w := newWorld(t)
			var opened atomic.Int64
			w.open = func(_ context.Context, s *schema.Sink) (sink.Sink, error) {
				driver, err := w.to.open(s)
				if opened.Add(1) == 1 {
					driver = stuckDriver{driver}
				}
				return driver, err
			}

			w.add(hook)
			w.orders("o", orders)
			_, stop := w.run(testConfig(), w.st.Outbox, "n")
			w.caughtUp([]schema.SinkID{hook})
			stop()
			w.relays.Wait()

			w.check(hook)
			if w.to.opened != 2 || w.to.closed != 2 {
				t.Errorf("%d orders: %d drivers opened, %d closed", orders, w.to.opened, w.to.closed)
			}
		})
	}
}
