package client

import (
	"context"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// ImportRecords takes over up to 250 codes, balances and past uses from another system. A rejected record is not an
// error; see its result.
func (c *Client) ImportRecords(ctx context.Context, req *cofferv1.ImportRecordsRequest) (*cofferv1.ImportRecordsResponse, error) {
	return call(ctx, c, kindCommand, c.imports.ImportRecords, req)
}

// ListImportTargets returns a page of the wallets, codes or imported uses with which an export can be compared.
func (c *Client) ListImportTargets(ctx context.Context, req *cofferv1.ListImportTargetsRequest) (*cofferv1.ListImportTargetsResponse, error) {
	return call(ctx, c, kindRead, c.imports.ListImportTargets, req)
}
