package blackbox

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/event"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// consumer is a webhook receiver that deduplicates by event ID.
type consumer struct {
	*httptest.Server
	mu      sync.Mutex
	ids     map[string]bool
	entries map[string]bool   // ledger entries of the received events
	last    map[string]uint64 // last sequence number per key, ignoring redeliveries
	late    []string
	total   int
}

func newConsumer(t *testing.T) *consumer {
	c := &consumer{ids: map[string]bool{}, entries: map[string]bool{}, last: map[string]uint64{}}
	c.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return // the process was killed
		}
		e, err := event.Parse(body)
		if err != nil {
			t.Error(err)
			return
		}
		c.take(e)
		w.WriteHeader(http.StatusNoContent)
	}))
	t.Cleanup(c.Close)
	return c
}

func (c *consumer) take(e *event.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.total++; c.ids[e.ID()] {
		return
	}
	c.ids[e.ID()] = true
	c.entries[fmt.Sprintf("%s/%d/%d", e.Bucket.Budget.Key, e.Bucket.Index, e.Entry.Seq)] = true
	if e.Sequence() <= c.last[e.Key()] {
		c.late = append(c.late, e.ID())
	}
	c.last[e.Key()] = e.Sequence()
}

// env returns the environment that lets a node deliver to c. lease sets the takeover delay after a kill.
func (c *consumer) env(lease string) []string {
	return []string{"COFFER_RELAY_PRIVATE_WEBHOOKS=true", "COFFER_RELAY_LEASE=" + lease}
}

// attach creates the sink in the first round.
func (c *consumer) attach(t *testing.T, to *client.Client) {
	t.Helper()
	config := &cofferv1.SinkConfig{Receiver: &cofferv1.SinkConfig_Webhook{Webhook: &cofferv1.WebhookSink{
		Url: c.URL, Insecure: true, Keys: []*cofferv1.WebhookKey{{Id: "1", Secret: receiver.NewSecret()}},
	}}}
	if _, err := to.CreateSink(t.Context(), &cofferv1.CreateSinkRequest{
		Name: "consumer", Config: config, Start: &cofferv1.EventStart{At: &cofferv1.EventStart_Beginning{Beginning: true}},
	}); err != nil {
		t.Fatal(err)
	}
}

// addEntries adds a budget's entries that have public events to the set.
func addEntries(t *testing.T, reader *client.Client, budget string, want map[string]bool) {
	t.Helper()
	req := &cofferv1.ListEntriesRequest{Budget: budget, PageSize: 1000}
	for {
		page, err := reader.ListEntries(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range page.GetEntries() {
			if e.GetType() != cofferv1.EntryType_ENTRY_TYPE_MOVE_IN && e.GetType() != cofferv1.EntryType_ENTRY_TYPE_MOVE_OUT {
				want[fmt.Sprintf("%s/%d/%d", budget, e.GetBucket(), e.GetSeq())] = true
			}
		}
		if req.PageToken = page.GetNextPageToken(); req.PageToken == "" {
			break
		}
	}
}

// complete waits until the consumer has received exactly the ledger's events.
func (c *consumer) complete(t *testing.T, reader *client.Client) {
	t.Helper()
	want := map[string]bool{}
	for _, budget := range append([]string{"B", checkoutBudget}, checkoutWallets...) {
		addEntries(t, reader, budget, want)
	}
	waitFor(t, func() bool { c.mu.Lock(); defer c.mu.Unlock(); return len(c.entries) >= len(want) })
	c.mu.Lock()
	defer c.mu.Unlock()
	for e := range want {
		if !c.entries[e] {
			t.Errorf("entry %s was never delivered", e)
		}
	}
	if len(c.entries) != len(want) || len(c.ids) != len(want) || len(c.late) > 0 {
		t.Errorf("%d entries and %d ids were delivered, the ledger has %d; %d came late", len(c.entries), len(c.ids), len(want), len(c.late))
	}
	t.Logf("%d events, %d deliveries", len(want), c.total)
}
