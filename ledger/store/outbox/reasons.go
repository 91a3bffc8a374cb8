package outbox

import (
	"context"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/internal/reasons"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// revealReasons gives events the text of the reasons that they refer to.
func (s *Outbox) revealReasons(ctx context.Context, events []*event.Event) error {
	byTenant := map[string][]*string{}
	add := func(tenant string, text *string) {
		if strings.Contains(*text, schema.ReasonPrefix) {
			byTenant[tenant] = append(byTenant[tenant], text)
		}
	}

	for _, e := range events {
		tenant := e.Bucket.Budget.Tenant
		add(tenant, &e.Entry.Cause)
		add(tenant, &e.Entry.Correlation)
		if e.Milestone != nil {
			add(tenant, &e.Milestone.Correlation)
		}
	}

	for tenant, texts := range byTenant {
		if err := reasons.Reveal(ctx, s.db, tenant, texts); err != nil {
			return err
		}
	}
	return nil
}
