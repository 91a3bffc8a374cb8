package client

import (
	"context"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// ListCases returns one page of cases that need manual review, most severe first.
func (c *Client) ListCases(ctx context.Context, req *cofferv1.ListCasesRequest) (*cofferv1.ListCasesResponse, error) {
	return call(ctx, c, kindRead, c.cases.ListCases, req)
}

// GetCase returns a case and the resolutions of similar cases.
func (c *Client) GetCase(ctx context.Context, id string) (*cofferv1.GetCaseResponse, error) {
	return call(ctx, c, kindRead, c.cases.GetCase, &cofferv1.GetCaseRequest{CaseId: id})
}

// CloseCase closes a case that requires no action. digest is the digest of the case as it was reviewed; an empty
// digest matches any version.
func (c *Client) CloseCase(ctx context.Context, id, digest, reason string) (*cofferv1.CloseCaseResponse, error) {
	return call(ctx, c, kindCommand, c.cases.CloseCase, &cofferv1.CloseCaseRequest{CaseId: id, Digest: digest, Reason: reason})
}

// RestoreEvents recreates the missing events of an EVENT_GAP case.
func (c *Client) RestoreEvents(ctx context.Context, id string) (*cofferv1.RestoreEventsResponse, error) {
	return call(ctx, c, kindCommand, c.cases.RestoreEvents, &cofferv1.RestoreEventsRequest{CaseId: id})
}
