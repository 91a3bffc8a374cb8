// Package activity writes the activity log, which says who has made administrative calls, has logged in or was denied.
package activity

import (
	"context"
	"crypto/rand"
	"maps"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

const (
	// countWindow is how long equal events share a row.
	countWindow = time.Minute
	// maxCounts bounds the rows that a node counts in at one time. Further events share a row for each outcome.
	maxCounts = 1024
)

// Log writes the activity log. It counts the events that any caller can cause, so that they cannot fill the
// store. A nil log records nothing.
type Log struct {
	store         *reports.Reports
	now           func() time.Time
	defaultTenant string

	flushing sync.Mutex // keeps an older count from overwriting a newer one
	mu       sync.Mutex
	counts   map[report.Activity]*eventCount // by row, without its time and ID
}

// eventCount is a row that stands for equal events.
type eventCount struct {
	row          report.Activity
	fields       Subject
	opened       time.Time
	seen, stored int
}

// New returns the log of a store. The events that belong to no single tenant go to defaultTenant.
func New(st *store.Store, defaultTenant string) *Log {
	return &Log{store: st.Reports(), now: st.Now, defaultTenant: defaultTenant, counts: map[report.Activity]*eventCount{}}
}

// Save stores a row of [Log.NewRow], or replaces it.
func (l *Log) Save(ctx context.Context, row *report.Activity) error { return l.store.Record(ctx, row) }

// NewRow completes a row of which the tenant, actor, action and outcome are set. The action may be a procedure.
func (l *Log) NewRow(a report.Activity, fields Subject) *report.Activity {
	if a.Tenant == "" || a.Tenant == access.EveryTenant {
		a.Tenant = l.defaultTenant
	}
	a.Time, a.ID = l.now(), rand.Text()
	a.Action, a.Subject = strings.TrimPrefix(a.Action, "/coffer.v1."), fields.String()
	return &a
}

// Record stores a row of its own before it returns.
func (l *Log) Record(ctx context.Context, a report.Activity, fields Subject) error {
	if l == nil {
		return nil
	}
	return l.store.Record(ctx, l.NewRow(a, fields))
}

// RecordFirst is like Record, but only counts the repetitions of an event, as on a page that refreshes itself.
func (l *Log) RecordFirst(ctx context.Context, a report.Activity, fields Subject) error {
	a.Subject = fields.String()
	l.mu.Lock()
	repeated := l.counts[a]
	if repeated != nil {
		repeated.seen++
	}
	l.mu.Unlock()
	if repeated != nil {
		return nil
	}
	row := l.NewRow(a, fields)
	if err := l.store.Record(ctx, row); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.counts[a] == nil && len(l.counts) < maxCounts/2 { // leave room for the events that can only be counted
		l.counts[a] = &eventCount{row: *row, fields: fields, opened: time.Now(), seen: 1, stored: 1}
	}
	return nil
}

// Count adds an event to the row that the next Flush stores.
func (l *Log) Count(a report.Activity, fields Subject) {
	if l == nil {
		return
	}
	a.Subject = fields.String()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.counts[a] == nil && len(l.counts) >= maxCounts {
		a, fields = report.Activity{Action: "Other", Outcome: a.Outcome}, nil
	}
	if l.counts[a] == nil {
		l.counts[a] = &eventCount{row: *l.NewRow(a, fields), fields: fields, opened: time.Now()}
	}
	l.counts[a].seen++
}

// Flush stores the counts that have changed, and closes the rows whose window has passed.
func (l *Log) Flush(ctx context.Context) error {
	if l == nil {
		return nil
	}

	l.flushing.Lock()
	defer l.flushing.Unlock()
	l.mu.Lock()
	counts := maps.Clone(l.counts)
	l.mu.Unlock()
	for key, c := range counts {
		l.mu.Lock()
		seen := c.seen
		l.mu.Unlock()
		if seen > c.stored {
			fields := Subject{"count": strconv.Itoa(seen)}
			maps.Copy(fields, c.fields)
			row := c.row
			row.Subject = fields.String()
			if err := l.store.Record(ctx, &row); err != nil {
				return err
			}
			c.stored = seen
		}
		if time.Since(c.opened) >= countWindow {
			l.closeRow(key, c)
		}
	}
	return nil
}

// closeRow ends a row. The events that arrived while it was being stored begin the next one.
func (l *Log) closeRow(key report.Activity, c *eventCount) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.counts, key)
	if late := c.seen - c.stored; late > 0 {
		l.counts[key] = &eventCount{row: *l.NewRow(key, c.fields), fields: c.fields, opened: time.Now(), seen: late}
	}
}
