package simulation

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/coffer-ledger/coffer/node/relay/sink"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// sums holds a budget's balances as they appear in events.
type sums struct {
	Funded    int64 `json:"funded_minor,string"`
	Available int64 `json:"available_minor,string"`
	Reserved  int64 `json:"reserved_minor,string"`
	Committed int64 `json:"committed_minor,string"`
	Reversed  int64 `json:"reversed_minor,string"`
}

func (s sums) plus(d sums) sums {
	return sums{s.Funded + d.Funded, s.Available + d.Available, s.Reserved + d.Reserved, s.Committed + d.Committed, s.Reversed + d.Reversed}
}

// consumer receives the events of the first region by webhook, and keeps its own balances from them.
type consumer struct {
	*agent
	seen     map[string]bool
	sequence map[string]uint64
	balances map[string]sums
}

func startConsumer(a *agent) {
	if a.has("event consumer", 30) {
		a.finalChecks = append(a.finalChecks, newConsumer(a).check)
	}
}

func newConsumer(a *agent) *consumer {
	c := &consumer{
		agent: &agent{world: a.world, topic: "consumer", rng: a.random("consumer")},
		seen:  map[string]bool{}, sequence: map[string]uint64{}, balances: map[string]sums{},
	}
	a.createWebhook("consumer", a.handle("/events", c.receive))
	return c
}

func (a *agent) createWebhook(name, url string) {
	webhook := &cofferv1.WebhookSink{Url: url, Insecure: true, Keys: []*cofferv1.WebhookKey{{Id: "1", Secret: signingSecret}}}
	// The refunds of a closed budget reach their sink by an internal event.
	filter := &cofferv1.EventFilter{Internal: true}
	must(a, (*api).CreateSink, &cofferv1.CreateSinkRequest{
		Name: name, Config: &cofferv1.SinkConfig{Receiver: &cofferv1.SinkConfig_Webhook{Webhook: webhook}}, Filter: filter,
		Start: &cofferv1.EventStart{At: &cofferv1.EventStart_Beginning{Beginning: true}},
	})
}

func (c *consumer) receive(rw http.ResponseWriter, r *http.Request) {
	var e struct {
		ID, Type, PartitionKey string
		Data                   struct {
			Budget   string
			Bucket   int
			Sequence uint64 `json:",string"`
			Delta    sums
		}
	}
	if err := json.NewDecoder(r.Body).Decode(&e); err != nil {
		c.fail(c.topic, "an event cannot be read: %v", err)
	}
	if !c.seen[e.ID] && e.Type != sink.PingType {
		// Order is guaranteed only within a bucket. A benefit's next attempt may use another, after resharding or in
		// another budget.
		stream := fmt.Sprint(e.PartitionKey, " in bucket ", e.Data.Bucket, " of ", e.Data.Budget)
		if last := c.sequence[stream]; e.Data.Sequence <= last {
			c.fail(c.topic, "event %d of %s came after event %d", e.Data.Sequence, stream, last)
		}
		c.seen[e.ID], c.sequence[stream] = true, e.Data.Sequence
		c.counts["events"]++
		c.balances[e.Data.Budget] = c.balances[e.Data.Budget].plus(e.Data.Delta)
	}
	if c.suffers("lost answers", 4) {
		rw.WriteHeader(http.StatusInternalServerError)
	}
}

// check requires that the events add up to the balances of every budget and wallet.
func (c *consumer) check(a *agent) {
	for _, name := range slices.Sorted(maps.Keys(a.budgets)) {
		a.until("the events of "+name+" to add up to its balances", func() bool {
			b := a.balances(name)
			return c.balances[name] == sums{b.GetFundedMinor(), b.GetAvailableMinor(), b.GetReservedMinor(), b.GetCommittedMinor(), b.GetReversedMinor()}
		})
	}
}
