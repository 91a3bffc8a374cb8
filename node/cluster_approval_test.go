package node

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// pairWithUsers runs two nodes with named tokens. as returns a client for a token and a node.
func pairWithUsers(t *testing.T) (nodes []*components, as func(id string, node int) *client.Client) {
	t.Helper()
	tokens, list := map[string]string{}, "tokens:\n"
	for _, e := range []access.Entry{
		{ID: "ana", Person: "ana", Roles: access.Operator},
		{ID: "ana-phone", Person: "ana", Roles: access.Approver},
		{ID: "ben", Person: "ben", Roles: access.Approver},
		{ID: "assistant", Roles: access.Proposer},
	} {
		token, sum, err := access.New(e.ID)
		if err != nil {
			t.Fatal(err)
		}
		e.Tenant, e.Sum = access.EveryTenant, sum
		tokens[e.ID], list = token, list+e.YAML(2)
	}
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	write(t, file, []byte(list))
	nodes, urls, pool := pair(t, func(c *Config) { c.Tokens = file })
	tr := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}}
	t.Cleanup(tr.CloseIdleConnections)
	return nodes, func(id string, node int) *client.Client {
		return client.New(urls[node], client.WithHTTPClient(&http.Client{Transport: tr}), client.WithToken(tokens[id]), client.WithAttemptTimeout(waitTimeout))
	}
}

// A forwarded command is subject to the same approval rules, under the same user.
func TestApprovalsThroughAnotherNode(t *testing.T) {
	nodes, as := pairWithUsers(t)
	ctx, ana := t.Context(), as("ana", 0)
	ok := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	refused := func(err error, code ledger.Code, why string) {
		t.Helper()
		if client.ReasonOf(err) != code || !strings.Contains(err.Error(), why) {
			t.Fatalf("got %v, want %s: %s", err, code, why)
		}
	}
	fund(t, ana, 1)
	ok(ana.SetApprovalPolicy(ctx, &cofferv1.ApprovalPolicy{Rules: []*cofferv1.ApprovalRule{{Operation: cofferv1.ApprovalOperation_APPROVAL_OPERATION_REFUND, AboveMinor: 10}}}))
	forwarded := uint64(0)
	for n := range nodes { // one of the nodes does not own the bucket
		order := fmt.Sprint("o", n)
		ok(nil, reserve(ctx, ana, order, time.Hour))
		ok(ana.Commit(ctx, &cofferv1.CommitRequest{OrderId: order, BenefitKey: "b"}))
		before := nodes[n].exec.Stats().Forwarded
		waits := func(who string, amount int64) (id string) {
			t.Helper()
			_, err := as(who, n).Reverse(ctx, &cofferv1.ReverseRequest{OrderId: order, BenefitKey: "b", RefundId: "r", AmountMinor: amount})
			refused(err, ledger.ApprovalRequired, "the approval of another person")
			_, id, _ = strings.Cut(err.Error(), "request ")
			return id[:16]
		}
		waits("assistant", 5)
		id := waits("ana", 40)
		_, err := as("ana-phone", 1-n).Approve(ctx, id, 2, "")
		refused(err, ledger.PermissionDenied, "submitted or changed this request")
		_, err = as("ben", 1-n).Approve(ctx, id, 1, "")
		refused(err, ledger.ApprovalChanged, "is out of date")
		for i, through := range []int{n, 1 - n} {
			res, err := as("ben", through).Approve(ctx, id, 2, "")
			if err != nil || res.GetReplayed() != (i > 0) || res.GetOutcome().GetReversedMinor() != 40 || !slices.Equal(res.GetApproval().GetProposers(), []string{"assistant", "ana"}) {
				t.Errorf("approval %d: %v, %v", i+1, res, err)
			}
		}
		forwarded += nodes[n].exec.Stats().Forwarded - before
	}
	if failed := nodes[0].exec.Stats().ForwardFailed + nodes[1].exec.Stats().ForwardFailed; forwarded < 3 || failed > 0 {
		t.Errorf("%d refunds were forwarded, and %d calls failed", forwarded, failed)
	}
}
