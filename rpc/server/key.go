package server

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/apikeys"
)

var keyName = regexp.MustCompile(`^[a-z0-9-]+$`)

// keyService manages API keys. Only operators may change them, and only in their tenant, so a key never has more than
// the person who made it.
type keyService struct{ keys *apikeys.Ring }

func (s *keyService) CreateKey(ctx context.Context, m *cofferv1.CreateKeyRequest) (*cofferv1.CreateKeyResponse, error) {
	by := callerFrom(ctx)
	k := &schema.APIKey{
		Tenant: by.tenant, Name: m.GetName(), Rate: uint64(m.GetRate()), Created: time.Now().Truncate(time.Millisecond),
	}
	r := cmp.Or(ledger.CheckTenant("tenant", k.Tenant), setRoles(k, m.GetRoles()), restrict(k, m.GetBudgets(), m.GetFunders()))
	switch {
	case r != nil:
		return nil, r
	case !keyName.MatchString(k.Name):
		return nil, ledger.Invalid("name", ledger.Excerpt(k.Name), "lowercase letters, digits and hyphens", "has other characters")
	case by.Person == "":
		return nil, approval.AnonymousCaller()
	}
	if m.GetTtl() != nil {
		k.Expires = k.Created.Add(m.GetTtl().AsDuration())
	}
	token, err := s.keys.Create(ctx, k, by.Person)
	if err != nil {
		return nil, err
	}
	return &cofferv1.CreateKeyResponse{Key: keyMessage(k), Token: token}, nil
}

func setRoles(k *schema.APIKey, names []string) *ledger.Rejection {
	var roles access.Roles
	allowed := access.AllRoles() &^ access.Approver
	for _, name := range names {
		role, _ := access.ParseRole(name) // zero if unknown
		if role&allowed == 0 {
			return ledger.Invalid("roles", ledger.Excerpt(name), allowed.String(), "is not a role that a key can have")
		}
		roles |= role
	}
	k.Roles = roles.Names()
	return nil
}

// restrict sets the budgets and funders of a key, sorted and without overlap.
func restrict(k *schema.APIKey, budgets, funders []string) *ledger.Rejection {
	for _, funder := range funders {
		if r := ledger.CheckID("funders", funder); r != nil {
			return r
		}
		if strings.Contains(funder, "/") {
			return ledger.Invalid("funders", ledger.Excerpt(funder), "the part of a budget's name before the slash", "has a slash")
		}
	}
	for _, name := range budgets {
		id := ledger.ParseBudget(k.Tenant, name)
		if r := checkBudget(id); r != nil {
			return r
		}
		if !slices.Contains(funders, id.Funder) {
			k.Budgets = append(k.Budgets, id.String())
		}
	}
	k.Budgets = slices.Compact(slices.Sorted(slices.Values(k.Budgets)))
	k.Funders = slices.Compact(slices.Sorted(slices.Values(funders)))
	return nil
}

func (s *keyService) ListKeys(ctx context.Context, _ *cofferv1.ListKeysRequest) (*cofferv1.ListKeysResponse, error) {
	all, err := s.keys.List(ctx, tenantOf(ctx))
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListKeysResponse{}
	for i := range all {
		res.Keys = append(res.Keys, keyMessage(&all[i]))
	}
	return res, nil
}

func (s *keyService) RotateKey(ctx context.Context, m *cofferv1.RotateKeyRequest) (*cofferv1.RotateKeyResponse, error) {
	by := callerFrom(ctx)
	if by.Person == "" {
		return nil, approval.AnonymousCaller()
	}
	k, token, err := s.keys.Rotate(ctx, apikeys.Rotation{
		Tenant: by.tenant, Name: m.GetName(), Person: by.Person, ID: m.GetIdempotencyKey(), Overlap: m.GetOverlap().AsDuration(),
		TTL: m.GetTtl().AsDuration(),
	})
	if err != nil {
		return nil, err
	}
	return &cofferv1.RotateKeyResponse{Key: keyMessage(k), Token: token}, nil
}

func (s *keyService) RevokeKey(ctx context.Context, m *cofferv1.RevokeKeyRequest) (*cofferv1.RevokeKeyResponse, error) {
	k, err := s.keys.Revoke(ctx, tenantOf(ctx), m.GetName())
	if err != nil {
		return nil, err
	}
	return &cofferv1.RevokeKeyResponse{Key: keyMessage(k)}, nil
}

func keyMessage(k *schema.APIKey) *cofferv1.ApiKey {
	m := &cofferv1.ApiKey{
		Name: k.Name, KeyId: k.ID, State: cofferv1.ApiKeyState_API_KEY_STATE_ACTIVE, Roles: k.Roles,
		Budgets: k.Budgets, Funders: k.Funders, Rate: uint32(k.Rate), Person: k.Secrets[len(k.Secrets)-1].Person,
		CreateTime: convert.Timestamp(k.Created), ExpireTime: convert.Timestamp(k.Expires),
		RevokeTime: convert.Timestamp(k.Revoked), LastUseTime: convert.Timestamp(k.LastUsed),
	}
	switch {
	case !k.Revoked.IsZero():
		m.State = cofferv1.ApiKeyState_API_KEY_STATE_REVOKED
	case !k.Expires.IsZero() && !time.Now().Before(k.Expires):
		m.State = cofferv1.ApiKeyState_API_KEY_STATE_EXPIRED
	}
	return m
}

// callsIn returns how many calls a request takes from its key's rate.
func callsIn(request any) int {
	// Each cart takes its own.
	batch, _ := request.(*cofferv1.ExecuteRequest)
	if _, carts := cartsOf(batch); len(carts) > 0 {
		return 0
	}
	return max(1, batchSize(request))
}

// batchSize returns the number of items in a request that batches calls, or 0.
func batchSize(request any) int {
	switch m := request.(type) {
	case *cofferv1.ExecuteRequest:
		return len(m.GetCommands())
	case *cofferv1.ExecuteBulkRequest:
		return len(m.GetOrderIds())
	case *cofferv1.CheckCodesRequest:
		return len(m.GetChecks())
	case *cofferv1.ClaimCodesRequest:
		return len(m.GetClaims())
	case *cofferv1.SubmitFactsRequest:
		return len(m.GetFacts())
	case *cofferv1.EnqueueRequest:
		return len(m.GetJobs())
	}
	return 0
}
