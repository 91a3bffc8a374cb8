package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"maps"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// Actions that are not calls.
const (
	actionAuthenticate = "Authenticate"
	actionLogin        = "Login"
	actionLogout       = "Logout"
)

const (
	// countWindow is how long equal events share a row.
	countWindow = time.Minute
	// maxCounts bounds the rows that a node counts in at one time. Further events share a row for each outcome.
	maxCounts = 1024
)

// activityLog writes the activity log. It counts the events that any caller can cause, so that they cannot fill the
// store. A nil log records nothing.
type activityLog struct {
	store *reports.Reports
	now   func() time.Time
	// defaultTenant gets the events that belong to no single tenant.
	defaultTenant string
	log           zerolog.Logger

	flushing sync.Mutex // keeps an older count from overwriting a newer one
	mu       sync.Mutex
	counts   map[report.Activity]*eventCount // by row, without its time and ID
}

// eventCount is a row that stands for equal events.
type eventCount struct {
	row          report.Activity
	fields       subject
	opened       time.Time
	seen, stored int
}

func newActivityLog(deps *Deps, defaultTenant string) *activityLog {
	return &activityLog{
		store: deps.Store.Reports(), now: deps.Store.Now, log: deps.Log,
		defaultTenant: cmp.Or(defaultTenant, DefaultConfig().DefaultTenant),
		counts:        map[report.Activity]*eventCount{},
	}
}

// newRow completes a row of which the tenant, actor, action and outcome are set. The action may be a procedure.
func (l *activityLog) newRow(a report.Activity, fields subject) *report.Activity {
	if a.Tenant == "" || a.Tenant == access.EveryTenant {
		a.Tenant = l.defaultTenant
	}
	a.Time, a.ID = l.now(), rand.Text()
	a.Action, a.Subject = strings.TrimPrefix(a.Action, "/coffer.v1."), fields.String()
	return &a
}

// record stores a row of its own before it returns.
func (l *activityLog) record(ctx context.Context, a report.Activity, fields subject) error {
	if l == nil {
		return nil
	}
	return l.store.Record(ctx, l.newRow(a, fields))
}

// recordFirst is like record, but only counts the repetitions of an event, as on a page that refreshes itself.
func (l *activityLog) recordFirst(ctx context.Context, a report.Activity, fields subject) error {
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
	row := l.newRow(a, fields)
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

// count adds an event to the row that the next flush stores.
func (l *activityLog) count(a report.Activity, fields subject) {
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
		l.counts[a] = &eventCount{row: *l.newRow(a, fields), fields: fields, opened: time.Now()}
	}
	l.counts[a].seen++
}

// flush stores the counts that have changed, and closes the rows whose window has passed.
func (l *activityLog) flush(ctx context.Context) error {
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
			fields := subject{"count": strconv.Itoa(seen)}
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
func (l *activityLog) closeRow(key report.Activity, c *eventCount) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.counts, key)
	if late := c.seen - c.stored; late > 0 {
		l.counts[key] = &eventCount{row: *l.newRow(key, c.fields), fields: c.fields, opened: time.Now(), seen: late}
	}
}

// countRejected counts a rejected credential. It records a token's ID only if the ID exists, since the rest is chosen by
// the caller.
func (g *gate) countRejected(action, token string) {
	fields := subject{}
	id, tenant := g.claimedBy(token)
	if id != "" {
		fields["token"] = id
	}
	g.activity.count(report.Activity{Tenant: tenant, Action: action, Outcome: string(ledger.Unauthenticated)}, fields)
}

// countDenied counts a denied action. Nobody can write to the log of a tenant in which they have no role.
func (g *gate) countDenied(c credential, tenant, action string) {
	if c.rolesIn(tenant) == 0 {
		tenant = c.Tenant
	}
	a := report.Activity{Tenant: tenant, Actor: c.Holder(), Action: action, Outcome: string(ledger.PermissionDenied)}
	g.activity.count(a, nil)
}
