package regions

import (
	"context"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger/region"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Locate asks a region which of a tenant's orders, wallets and codes it has.
func (r *Regions) Locate(
	ctx context.Context, target region.Region, tenant string, question *cofferv1.LocateRequest,
) (*cofferv1.LocateResponse, error) {
	c, err := r.clientFor(target)
	if err != nil {
		return nil, err
	}

	answer, err := c.ForTenant(tenant).Locate(ctx, question)
	return answer, redact.Error(err)
}
