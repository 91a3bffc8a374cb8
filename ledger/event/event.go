package event

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Event is a ledger entry with metadata from its block and budget. Its accessors do not modify it.
type Event struct {
	// Source identifies the installation; see CheckSource. Empty means DefaultSource.
	Source string
	// At is the event's position in the outbox.
	At     Position
	Bucket ledger.BucketID
	// Currency is the budget's currency.
	Currency string
	// Time is the block's timestamp, with millisecond precision. Writer is the node that wrote the block.
	Time   time.Time
	Writer string
	Entry  ledger.Entry
	// Order is set only if the sink or stream requested attributes and the event's order or charge has attributes.
	Order *Order
	// Milestone is set instead of Entry for an event of a whole order or a payment. Bucket then has only the tenant.
	Milestone *Milestone
}

// Order holds the attributes of an event's order or charge. They are not part of the entry, so the entry's digest does
// not cover them.
type Order struct {
	Attributes map[string]string `json:"attributes"`
}

// DefaultSource is the Source of an installation that has none configured.
const DefaultSource = "/coffer"

// maxSource is the maximum length of a Source in bytes.
const maxSource = 256

// CheckSource returns an error unless s is a valid Source: a URI reference to which "/TENANT" can be appended.
func CheckSource(s string) error {
	u, err := url.Parse(s)
	validChars := strings.IndexFunc(s, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("\"<>\\^`{|}?#", r) }) < 0
	if err != nil || !validChars || s == "" || len(s) > maxSource || strings.HasSuffix(s, "/") || strings.HasSuffix(s, ":") || u.Path+u.Opaque+u.Host == "" {
		return fmt.Errorf("source is %.80q (allowed: a URI such as https://ledger.example.com/eu or %s, up to %d bytes, without a query, fragment or trailing slash)",
			s, DefaultSource, maxSource)
	}
	return nil
}

// source returns the CloudEvents source: the installation's source followed by the tenant.
func (e *Event) source() string {
	base := e.Source
	if base == "" {
		base = DefaultSource
	}
	return base + "/" + url.PathEscape(e.Bucket.Budget.Tenant)
}

// ID returns the event's ID, which is stable across deliveries and unique within an installation.
func (e *Event) ID() string { return e.At.String() }

// Resent reports whether the event comes from a call that was resent after a restore. The original call's event had
// another ID, and may or may not have been delivered.
func (e *Event) Resent() bool { return e.Entry.Resent || e.Milestone != nil && e.Milestone.Resent }

// Type returns the event's type, or "" for an unknown entry type.
func (e *Event) Type() string {
	if e.Milestone != nil {
		return milestoneTypes[e.Milestone.Kind]
	}
	if name, ok := jobTypes[e.Entry.Type]; ok && e.orderKey().IsCharge() {
		return name
	}
	return types[e.Entry.Type]
}

// Internal reports whether this is a control plane event, which records a move of funds between buckets.
func (e *Event) Internal() bool { return InternalType(types[e.Entry.Type]) }

// isOrderEvent reports whether the event belongs to a reservation or charge.
func (e *Event) isOrderEvent() bool { return e.Entry.Order != "" && !e.Internal() }

func (e *Event) orderKey() ledger.OrderKey {
	return ledger.OrderKey{Tenant: e.Bucket.Budget.Tenant, Order: e.Entry.Order, Benefit: e.Entry.Benefit}
}

// Subject returns the event's subject within its tenant, as a path of escaped segments: reservations/ORDER/BENEFIT,
// jobs/JOB, orders/ORDER, payments/PAYMENT, limits/LIMIT/ORDER or budgets/[FUNDER/]KEY/BUCKET.
func (e *Event) Subject() string {
	k := e.orderKey()
	switch {
	case e.Milestone != nil:
		return e.Milestone.subject()
	case !e.isOrderEvent():
		s := "budgets/"
		if f := e.Bucket.Budget.Funder; f != "" {
			s += url.PathEscape(f) + "/"
		}
		return s + url.PathEscape(e.Bucket.Budget.Key) + "/" + strconv.Itoa(int(e.Bucket.Index))
	case k.IsCharge():
		return "jobs/" + url.PathEscape(k.Order)
	default:
		return "reservations/" + url.PathEscape(k.Order) + "/" + url.PathEscape(k.Benefit)
	}
}

// Key returns the ordering key: the tenant and the subject. Events with the same key are delivered sequentially.
func (e *Event) Key() string { return url.PathEscape(e.Bucket.Budget.Tenant) + "/" + e.Subject() }

// Sequence returns the event's number, which increases within a key. Use Next to detect gaps.
func (e *Event) Sequence() uint64 {
	if e.Milestone != nil {
		return e.Milestone.Sequence
	}
	if e.isOrderEvent() {
		return uint64(e.Entry.EventSeq)
	}
	return e.Entry.Seq
}

// Next returns the sequence of the key's next event, or 0 if the key's sequence has gaps.
func (e *Event) Next() uint64 {
	switch {
	case !e.isOrderEvent():
		return 0
	case e.Entry.Peer != nil:
		return e.Sequence() + 2
	default:
		return e.Sequence() + 1
	}
}
