package console

import (
	"cmp"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// sinkRow is a sink with its delivery progress.
type sinkRow struct {
	*cofferv1.Sink
	Kind, Address, State string
	Delivered, Parked    uint64 // numbers of events
	Behind               uint32 // number of ledger blocks not yet delivered, summed over all partitions
	OldestPending        *timestamppb.Timestamp
	Failure              string // error of the partition that has been failing longest
	FailingSince         *timestamppb.Timestamp
	Cursors              []*cofferv1.SinkCursor
}

// sinkRows reads the tenant's sinks, of which there are at most 16.
func (v *visit) sinkRows() ([]sinkRow, error) {
	res, err := v.sinks.ListSinks(v.ctx, &cofferv1.ListSinksRequest{})
	if err != nil {
		return nil, err
	}
	out := make([]sinkRow, len(res.GetSinks()))
	for i, s := range res.GetSinks() {
		if out[i], err = v.sinkRow(s.GetName()); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (v *visit) sinkRow(name string) (row sinkRow, err error) {
	res, err := v.sinks.GetSink(v.ctx, &cofferv1.GetSinkRequest{Name: name})
	if err != nil {
		return row, err
	}
	row = sinkRow{Sink: res.GetSink(), State: enumLabel(res.GetSink().GetState()), Cursors: res.GetCursors()}
	row.Kind, row.Address = describeReceiver(res.GetSink().GetConfig())
	for _, c := range res.GetCursors() {
		row.Delivered += c.GetDelivered()
		row.Parked += c.GetParked()
		row.Behind += c.GetBehindBlocks()
		if at := c.GetOldestTime(); at != nil && (row.OldestPending == nil || at.AsTime().Before(row.OldestPending.AsTime())) {
			row.OldestPending = at
		}
		if c.GetTrouble() != "" && (row.FailingSince == nil || c.GetTroubleTime().AsTime().Before(row.FailingSince.AsTime())) {
			row.Failure, row.FailingSince = c.GetTrouble(), c.GetTroubleTime()
		}
	}
	if row.Failure != "" && row.State == "running" {
		row.State = "failing"
	}
	return row, nil
}

// describeReceiver returns a sink's protocol and address.
func describeReceiver(c *cofferv1.SinkConfig) (kind, address string) {
	switch to := c.GetReceiver().(type) {
	case *cofferv1.SinkConfig_Webhook:
		return "webhook", to.Webhook.GetUrl()
	case *cofferv1.SinkConfig_Nats:
		return "NATS", firstOrEmpty(to.Nats.GetServers())
	case *cofferv1.SinkConfig_Kafka:
		return "Kafka", to.Kafka.GetTopic() + " at " + firstOrEmpty(to.Kafka.GetBrokers())
	}
	return "", ""
}

func firstOrEmpty(list []string) string {
	if len(list) == 0 {
		return ""
	}
	return list[0]
}

func (v *visit) sinkList() (*page, error) {
	rows, err := v.sinkRows()
	if err != nil {
		return nil, err
	}
	return &page{Title: "Events", Area: "Events", Name: "events", Data: rows, CLI: "coffer events sinks list"}, nil
}

// sinkData is a sink with its parked keys and skipped events.
type sinkData struct {
	sinkRow
	Keys    listPage[*cofferv1.ParkedKey]
	Skipped []*cofferv1.SkippedEvent
}

func (v *visit) sink() (*page, error) {
	id := v.arg("id")
	row, err := v.sinkRow(id)
	if err != nil {
		return nil, err
	}
	parked, err := v.sinks.ListParked(v.ctx, &cofferv1.ListParkedRequest{Sink: id, PageSize: pageSize, PageToken: v.arg("page")})
	if err != nil {
		return nil, err
	}
	skipped, err := v.sinks.ListSkipped(v.ctx, &cofferv1.ListSkippedRequest{Sink: id, PageSize: 10})
	if err != nil {
		return nil, err
	}
	d := &sinkData{sinkRow: row, Keys: newListPage(v, parked.GetKeys(), parked.GetNextPageToken()), Skipped: skipped.GetEvents()}
	return &page{Title: id, Area: "Events", Name: "sink", Data: d, CLI: "coffer events sinks get " + shellQuote(id)}, nil
}

// maxParkedEvents is how many events of a parked key are shown.
const maxParkedEvents = 10

// parkedData is a parked key with its first events.
type parkedData struct {
	Sink   string
	Key    string
	Keys   []*cofferv1.ParkedKey // Key's records; more than one if the order's attempts used different budgets
	Events []parkedEvent
	More   int // number of further events
}

// parkedEvent is an event with its formatted payload.
type parkedEvent struct {
	*cofferv1.Event
	Payload string
}

func (v *visit) parked() (*page, error) {
	sink, key := v.arg("sink"), v.arg("id")
	res, err := v.sinks.GetParked(v.ctx, &cofferv1.GetParkedRequest{Sink: sink, Key: key})
	if err != nil {
		return nil, err
	}
	if len(res.GetKeys()) == 0 {
		return nil, notFoundError("This key has no parked events.")
	}
	d := &parkedData{Sink: sink, Key: key, Keys: res.GetKeys(), More: max(0, len(res.GetEvents())-maxParkedEvents)}
	for _, e := range res.GetEvents()[:min(maxParkedEvents, len(res.GetEvents()))] {
		raw, err := protojson.Marshal(e)
		if err != nil {
			return nil, err
		}
		d.Events = append(d.Events, parkedEvent{e, formatPayload(raw)})
	}
	return &page{Title: key, Area: "Events", Name: "parked", Data: d, CLI: "coffer events parked get " + shellQuote(sink) + " " + shellQuote(key)}, nil
}

// sinkForm returns the base confirmation page for a sink.
func (v *visit) sinkForm(verb string) (*confirmation, error) {
	id := v.arg("id")
	if _, err := v.sinks.GetSink(v.ctx, &cofferv1.GetSinkRequest{Name: id}); err != nil {
		return nil, err
	}
	return &confirmation{Title: verb + " sink " + id, Area: "Events", Button: verb, Back: v.To("sink", "id", id)}, nil
}

func (v *visit) confirmPause() (*confirmation, error) {
	form, err := v.sinkForm("Pause")
	if err == nil {
		form.Text, form.Fields = "Deliveries stop. Undelivered events are kept indefinitely.", []field{reasonField(v, "Shown on the sink's page")}
	}
	return form, err
}

func (v *visit) pause() (string, error) {
	_, err := v.sinks.PauseSink(v.ctx, &cofferv1.PauseSinkRequest{Name: v.arg("id"), Reason: v.arg("reason")})
	return v.successURL(err, "sink", "id", v.arg("id"))
}

func (v *visit) confirmResume() (*confirmation, error) {
	form, err := v.sinkForm("Resume")
	if err == nil {
		form.Text = "Deliveries continue where they stopped."
	}
	return form, err
}

func (v *visit) resume() (string, error) {
	_, err := v.sinks.ResumeSink(v.ctx, &cofferv1.ResumeSinkRequest{Name: v.arg("id")})
	return v.successURL(err, "sink", "id", v.arg("id"))
}

func (v *visit) confirmRewind() (*confirmation, error) {
	form, err := v.sinkForm("Rewind")
	if err == nil {
		form.Danger, form.Text = true, "All events since this time are redelivered with their original IDs. A time after the last delivery skips events."
		form.Fields = []field{{Name: "since", Label: "Since", Hint: "Time in " + v.Zone(), Value: v.arg("since"), Kind: "datetime-local"}, {Name: "zone", Value: v.Zone(), Hidden: true}}
	}
	return form, err
}

func (v *visit) rewind() (string, error) {
	at, err := v.timeArg("since")
	if err != nil || at == nil {
		return "", cmp.Or[error](err, formError("Enter the time to rewind to."))
	}
	start := &cofferv1.EventStart{At: &cofferv1.EventStart_Time{Time: at}}
	_, err = v.sinks.RewindSink(v.ctx, &cofferv1.RewindSinkRequest{Name: v.arg("id"), Start: start})
	return v.successURL(err, "sink", "id", v.arg("id"))
}

// parkedForm returns the base confirmation page for a parked key.
func (v *visit) parkedForm(verb string) (*confirmation, error) {
	sink, key := v.arg("sink"), v.arg("id")
	res, err := v.sinks.GetParked(v.ctx, &cofferv1.GetParkedRequest{Sink: sink, Key: key})
	if err != nil {
		return nil, err
	}
	if len(res.GetKeys()) == 0 {
		return nil, notFoundError("This key has no parked events.")
	}
	return &confirmation{
		Title: verb + " " + key, Area: "Events", Button: verb, Back: v.To("parked", "sink", sink, "id", key),
	}, nil
}

func (v *visit) confirmRetry() (*confirmation, error) {
	form, err := v.parkedForm("Retry")
	if err == nil {
		form.Text = "Sink " + v.arg("sink") + " receives the events of this key again, in order."
	}
	return form, err
}

func (v *visit) retry() (string, error) {
	_, err := v.sinks.RetryParked(v.ctx, &cofferv1.RetryParkedRequest{Sink: v.arg("sink"), Key: v.arg("id")})
	if err != nil {
		return "", err
	}

	res, _ := v.sinks.GetSink(v.ctx, &cofferv1.GetSinkRequest{Name: v.arg("sink")}) // the sink's page shows an error
	if res.GetSink().GetState() == cofferv1.SinkState_SINK_STATE_PAUSED {
		return v.To("sink", "id", v.arg("sink"), "done", awaitsResume), nil
	}
	return v.successURL(nil, "sink", "id", v.arg("sink"))
}

func (v *visit) confirmSkip() (*confirmation, error) {
	form, err := v.parkedForm("Skip")
	if err == nil {
		form.Danger, form.Text = true, "Sink "+v.arg("sink")+" will never receive event "+v.arg("event")+". The events queued behind it are delivered."
		form.Fields = []field{reasonField(v, "Saved with the event")}
	}
	return form, err
}

// skip skips a parked event. The request names the event, so that a different one is never skipped if the queue
// has advanced.
func (v *visit) skip() (string, error) {
	req := &cofferv1.SkipParkedRequest{Sink: v.arg("sink"), Key: v.arg("id"), Reason: v.arg("reason"), EventId: v.arg("event")}
	if req.EventId == "" {
		return "", formError("The form names no event; open the key again.")
	}
	_, err := v.sinks.SkipParked(v.ctx, req)
	return v.successURL(err, "sink", "id", v.arg("sink"))
}
