package client

import (
	"context"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// GetApprovalPolicy returns the rules that determine which commands require approval.
func (c *Client) GetApprovalPolicy(ctx context.Context) (*cofferv1.ApprovalPolicy, error) {
	res, err := call(ctx, c, kindRead, c.approvals.GetApprovalPolicy, &cofferv1.GetApprovalPolicyRequest{})
	if err != nil {
		return nil, err
	}
	return res.GetPolicy(), nil
}

// SetApprovalPolicy replaces all approval rules. If rules already exist, the change itself requires approval.
func (c *Client) SetApprovalPolicy(ctx context.Context, p *cofferv1.ApprovalPolicy) (*cofferv1.ApprovalPolicy, error) {
	res, err := call(ctx, c, kindCommand, c.approvals.SetApprovalPolicy, &cofferv1.SetApprovalPolicyRequest{Policy: p})
	if err != nil {
		return nil, err
	}
	return res.GetPolicy(), nil
}

// ListApprovals returns one page of approval requests.
func (c *Client) ListApprovals(ctx context.Context, req *cofferv1.ListApprovalsRequest) (*cofferv1.ListApprovalsResponse, error) {
	return call(ctx, c, kindRead, c.approvals.ListApprovals, req)
}

// GetApproval returns an approval request and its history.
func (c *Client) GetApproval(ctx context.Context, id string) (*cofferv1.Approval, error) {
	res, err := call(ctx, c, kindRead, c.approvals.GetApproval, &cofferv1.GetApprovalRequest{ApprovalId: id})
	if err != nil {
		return nil, err
	}
	return res.GetApproval(), nil
}

// Approve approves the given version of a request. The request takes effect with its last required approval.
func (c *Client) Approve(ctx context.Context, id string, version uint64, reason string) (*cofferv1.ApproveResponse, error) {
	return call(ctx, c, kindCommand, c.approvals.Approve, &cofferv1.ApproveRequest{ApprovalId: id, Version: version, Reason: reason})
}

// Reject rejects an approval request and records the reason.
func (c *Client) Reject(ctx context.Context, id string, version uint64, reason string) (*cofferv1.Approval, error) {
	res, err := call(ctx, c, kindCommand, c.approvals.Reject, &cofferv1.RejectRequest{ApprovalId: id, Version: version, Reason: reason})
	if err != nil {
		return nil, err
	}
	return res.GetApproval(), nil
}
