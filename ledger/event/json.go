package event

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Content types of an event with its envelope, and of its data alone.
const (
	ContentType     = "application/cloudevents+json"
	DataContentType = "application/json"
	specVersion     = "1.0"
	timeLayout      = "2006-01-02T15:04:05.000Z07:00"
)

// Errors returned by Parse.
var (
	// ErrMalformed means that the input is not a valid Coffer event.
	ErrMalformed = errors.New("malformed event")
	// ErrUnknownType means that the event's type or version is unknown. A consumer that does not need new types may
	// acknowledge the event.
	ErrUnknownType = errors.New("unknown event type")
)

// Data is version 1 of an event's payload. As in the API, 64-bit integers are encoded as strings, because many
// languages would round them.
type Data struct {
	Tenant string `json:"tenant"`
	// Budget is "key" or "funder/key". Bucket is the index of the entry's bucket.
	Budget   string `json:"budget"`
	Bucket   uint16 `json:"bucket"`
	Currency string `json:"currency"`
	// OrderID and BenefitKey identify a reservation, and JobID a charge. All are absent for budget events.
	OrderID    string `json:"order_id,omitempty"`
	BenefitKey string `json:"benefit_key,omitempty"`
	JobID      string `json:"job_id,omitempty"`
	Attempt    uint32 `json:"attempt,omitempty"`
	// Sequence increases among the events with the same ordering key; see [Event.Key]. NextSequence is the sequence of
	// the next such event, and is absent if unknown.
	Sequence     uint64 `json:"sequence,string"`
	NextSequence uint64 `json:"next_sequence,omitempty,string"`
	// EntrySeq numbers the bucket's entries, and EventSeq those of the reservation or charge.
	EntrySeq uint64 `json:"entry_seq,string"`
	EventSeq uint32 `json:"event_seq,omitempty"`
	// Delta is the change in the bucket's balances, and After is the result, in minor units.
	Delta Balances `json:"delta"`
	After Balances `json:"after"`
	// RefersTo is the entry_seq of a related entry: the one that this entry undoes, or the one that created the grant
	// that this entry affects.
	RefersTo uint64 `json:"refers_to,omitempty,string"`
	// Cause is the command's payment ID, refund ID or idempotency key, or the reason for an internal command.
	Cause         string `json:"cause,omitempty"`
	CorrelationID string `json:"correlation_id,omitempty"`
	// CodeID is the ID of the coupon code that the reservation redeems.
	CodeID string `json:"code_id,omitempty"`
	// Actor is the token holder who sent the command, if any.
	Actor string `json:"actor,omitempty"`
	// Resent is the result of [Event.Resent].
	Resent bool `json:"resent,omitempty"`
	// Order is present only if the sink asks for attributes.
	Order *Order `json:"order,omitempty"`
	// Peer is the other bucket of a move, or the last active bucket after a reshard.
	Peer *Peer `json:"peer,omitempty"`
	// Threshold is the alert threshold reached, derived from Cause. "spent:80" means 80% of the funds are spent, and
	// "dry:2h0m0s" that the budget will be exhausted within two hours at the current rate.
	Threshold string `json:"threshold,omitempty"`
	// ReachedBy is "spending" if a wallet is below its Threshold, or "refusal", without a Threshold, if it has refused a
	// hold or a charge. Events from before release 0.10.0 may have "holds".
	ReachedBy string `json:"reached_by,omitempty"`
	// Scope says what has reached the Threshold of a shared budget: the "share" of Region, or "all_regions" together.
	Scope  string `json:"scope,omitempty"`
	Region string `json:"region,omitempty"`
	// MissingRegions lists, with commas, the regions that "all_regions" covers only with their last reported shares.
	MissingRegions string `json:"missing_regions,omitempty"`
	// Note is set for a budget.noted event. It says what happened, such as "case.opened", and is derived from Cause.
	// CorrelationID then identifies the case, code or other object that the note is about.
	Note string `json:"note,omitempty"`
	// Digest is the entry's fingerprint, which the API also returns with the entry.
	Digest string `json:"digest"`
}

// Balances is the JSON form of ledger.Balances, in minor units.
type Balances struct {
	Funded    int64 `json:"funded_minor,string"`
	Available int64 `json:"available_minor,string"`
	Reserved  int64 `json:"reserved_minor,string"`
	Committed int64 `json:"committed_minor,string"`
	Reversed  int64 `json:"reversed_minor,string"`
}

// Peer names a bucket of the same tenant.
type Peer struct {
	Budget string `json:"budget"`
	Bucket uint16 `json:"bucket"`
}

// Data returns the event's payload. Event.Writer is not part of it. For a milestone, read [Event.Milestone].
func (e *Event) Data() *Data {
	en := &e.Entry
	d := &Data{
		Tenant: e.Bucket.Budget.Tenant, Budget: e.Bucket.Budget.String(), Bucket: e.Bucket.Index, Currency: e.Currency,
		Attempt: en.Attempt, Sequence: e.Sequence(), NextSequence: e.Next(), EntrySeq: en.Seq, EventSeq: en.EventSeq,
		Delta: Balances(en.Delta), After: Balances(en.After), RefersTo: en.RefersTo, Cause: en.Cause, CorrelationID: en.Correlation,
		CodeID: en.CodeID, Actor: en.Actor, Resent: en.Resent, Order: e.Order, Digest: en.Digest(e.Bucket),
	}
	if e.orderKey().IsCharge() {
		d.JobID = en.Order
	} else {
		d.OrderID, d.BenefitKey = en.Order, en.Benefit
	}
	if en.Peer != nil {
		d.Peer = &Peer{Budget: en.Peer.Budget.String(), Bucket: en.Peer.Index}
	}
	switch en.Type {
	case ledger.EntryThreshold:
		d.Threshold, d.ReachedBy = ledger.ThresholdOf(en.Cause), en.ReachedBy()
		d.Scope, d.Region, d.MissingRegions = en.ThresholdScope()
	case ledger.EntryNote:
		d.Note = ledger.NoteOf(en.Cause)
	}
	return d
}

// envelope is a CloudEvent in the JSON format.
type envelope struct {
	SpecVersion     string          `json:"specversion"`
	ID              string          `json:"id"`
	Source          string          `json:"source"`
	Type            string          `json:"type"`
	Subject         string          `json:"subject"`
	Time            string          `json:"time"`
	DataContentType string          `json:"datacontenttype"`
	PartitionKey    string          `json:"partitionkey"`
	Sequence        string          `json:"sequence"`
	CorrelationID   string          `json:"correlationid,omitempty"`
	TraceParent     string          `json:"traceparent,omitempty"`
	Data            json.RawMessage `json:"data"`
}

func (e *Event) envelope() (*envelope, error) {
	payload, correlation := e.payload()
	data, err := json.Marshal(payload)
	if err != nil {
		return nil, fmt.Errorf("encode event %s: %w", e.At, err)
	}
	v := &envelope{
		SpecVersion: specVersion, ID: e.ID(), Source: e.source(), Type: e.Type(), Subject: e.Subject(),
		Time: e.Time.UTC().Format(timeLayout), DataContentType: DataContentType, PartitionKey: e.Key(),
		// Zero-padded, so that string order matches numeric order.
		Sequence: fmt.Sprintf("%020d", e.Sequence()), CorrelationID: correlation, Data: data,
	}
	if isTraceParent(v.CorrelationID) {
		v.TraceParent = v.CorrelationID
	}
	return v, nil
}

// isTraceParent reports whether a correlation ID is a W3C Trace Context traceparent, version 00.
func isTraceParent(s string) bool {
	if len(s) != 55 || s[:3] != "00-" || s[35] != '-' || s[52] != '-' {
		return false
	}
	return strings.Trim(s[3:35]+s[36:52]+s[53:], "0123456789abcdef") == "" &&
		strings.Trim(s[3:35], "0") != "" && strings.Trim(s[36:52], "0") != ""
}

// MarshalJSON writes the event as a CloudEvent in the JSON format.
func (e *Event) MarshalJSON() ([]byte, error) {
	v, err := e.envelope()
	if err != nil {
		return nil, err
	}
	return json.Marshal(v)
}

// UnmarshalJSON decodes an event with Parse.
func (e *Event) UnmarshalJSON(b []byte) error {
	p, err := Parse(b)
	if err == nil {
		*e = *p
	}
	return err
}

// Parse decodes a CloudEvent in the JSON format. It ignores unknown fields and attributes, for forward compatibility.
// Errors wrap ErrMalformed or ErrUnknownType.
func Parse(b []byte) (*Event, error) {
	var v envelope
	if err := json.Unmarshal(b, &v); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return v.event()
}

// plainNumbers matches the unquoted integers in events that older releases wrote. Such events may remain in external
// queues for a long time.
var plainNumbers = regexp.MustCompile(`"(sequence|next_sequence|entry_seq|refers_to|[a-z]+_minor)":\s*(-?[0-9]+)`)

// event decodes and validates the event in v.
func (v *envelope) event() (*Event, error) {
	if v.SpecVersion != specVersion {
		return nil, fmt.Errorf("%w: specversion is %.20q (allowed: %s)", ErrMalformed, v.SpecVersion, specVersion)
	}
	t, ok := entryTypeByName[v.Type]
	if !ok && milestoneKind(v.Type) == 0 {
		return nil, fmt.Errorf("%w %.80q in event %.80q", ErrUnknownType, v.Type, v.ID)
	}
	at, err := ParsePosition(v.ID)
	if err != nil {
		return nil, fmt.Errorf("%w: id: %w", ErrMalformed, err)
	}
	when, err := time.Parse(time.RFC3339, v.Time)
	if err != nil {
		return nil, fmt.Errorf("%w %s: time: %w", ErrMalformed, at, err)
	}
	if !ok {
		return v.milestone(at, when.UTC())
	}
	var d Data
	err = json.Unmarshal(v.Data, &d)
	if err != nil {
		err = json.Unmarshal(plainNumbers.ReplaceAll(v.Data, []byte(`"$1":"$2"`)), &d)
	}
	if err != nil {
		return nil, fmt.Errorf("%w %s: data: %w", ErrMalformed, at, err)
	}
	e := d.event(at, t, when.UTC())
	digest := e.Entry.Digest(e.Bucket)
	e.Source = v.installation(d.Tenant)
	// Reject an event whose attributes or derived fields contradict its data.
	for _, c := range []struct{ name, got, want string }{
		{"type", v.Type, e.Type()},
		{"source", v.Source, e.source()},
		{"subject", v.Subject, e.Subject()},
		{"data.tenant", d.Tenant, e.Bucket.Budget.Tenant},
		{"data.sequence", fmt.Sprint(d.Sequence), fmt.Sprint(e.Sequence())},
		{"data.next_sequence", fmt.Sprint(d.NextSequence), fmt.Sprint(e.Next())},
		{"data.digest", cmp.Or(d.Digest, digest), digest},
	} {
		if c.got != c.want {
			return nil, fmt.Errorf("%w %s: %s is %.80q, but the event's data implies %.80q", ErrMalformed, at, c.name, c.got, c.want)
		}
	}
	if d.Tenant == "" || d.Budget == "" || d.Currency == "" || d.EntrySeq == 0 || d.Sequence == 0 {
		return nil, fmt.Errorf("%w %s: tenant, budget, currency, entry_seq or sequence is missing from the data", ErrMalformed, at)
	}
	return e, nil
}

// installation returns the Source of the tenant's event in v.
func (v *envelope) installation(tenant string) string {
	if base, ok := strings.CutSuffix(v.Source, "/"+url.PathEscape(tenant)); ok && base != DefaultSource {
		return base
	}
	return ""
}

func (d *Data) event(at Position, t ledger.EntryType, when time.Time) *Event {
	e := &Event{
		At: at, Bucket: ledger.BucketID{Budget: ledger.ParseBudget(d.Tenant, d.Budget), Index: d.Bucket}, Currency: d.Currency, Time: when, Order: d.Order,
		Entry: ledger.Entry{
			Seq: d.EntrySeq, Type: t, Order: d.OrderID, Benefit: d.BenefitKey, Attempt: d.Attempt, EventSeq: d.EventSeq,
			Delta: ledger.Balances(d.Delta), After: ledger.Balances(d.After), RefersTo: d.RefersTo, Cause: d.Cause, Correlation: d.CorrelationID,
			CodeID: d.CodeID, Actor: d.Actor, Resent: d.Resent,
		},
	}
	if d.JobID != "" {
		e.Entry.Order, e.Entry.Benefit = d.JobID, ledger.ChargeBenefit
	}
	if d.Peer != nil {
		e.Entry.Peer = &ledger.BucketID{Budget: ledger.ParseBudget(d.Tenant, d.Peer.Budget), Index: d.Peer.Bucket}
	}
	return e
}
