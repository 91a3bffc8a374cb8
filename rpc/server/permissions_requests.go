package server

import (
	"context"
	"iter"
	"slices"
	"strings"
	"sync"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// requestGuard checks the permissions that depend on a request's content: those of restricted keys, marketing,
// support and limiter. It costs other callers nothing.
type requestGuard struct{ store *store.Store }

func (g *requestGuard) interceptor(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		by := callerFrom(ctx)
		if by.key.Restricted() {
			stream = &observedStream{
				ServerStream: stream,
				received:     func(request any) error { return g.checkRestriction(ctx, by.key, request) },
				sending:      func(response any) error { return checkResponse(by.key, response) },
			}
		}
		previews := by.roles&(checkoutRole|financeRole) != 0 && spec.Procedure == cofferv1connect.ReservationServicePreviewProcedure
		updatesLimit := by.roles&limiterRole != 0 && spec.Procedure == cofferv1connect.LimitServiceUpdateLimitProcedure
		if (previews || updatesLimit || by.roles&(marketingRole|supportRole) != 0) && by.roles&access.Operator == 0 {
			p := procedures.Of(spec.Procedure)
			stream = &observedStream{ServerStream: stream, received: func(request any) error {
				return g.narrowRoles(ctx, p, request)
			}}
		}

		// A role such as checkout or region reads no customers in general, but gets the whole result of its own calls.
		campaignsOnly := seesOnlyCampaigns(by.roles) && by.roles&procedures.Of(spec.Procedure).Roles == marketingRole
		r := redactor{store: g.store, key: by.key, campaignsOnly: campaignsOnly}
		if r.campaignsOnly || r.key.Restricted() {
			return r.serve(ctx, spec, stream, next)
		}
		return next(ctx, spec, stream)
	}
}

// narrowRoles takes away, for this call, the roles that do not cover its request. A set of roles therefore permits
// exactly the requests that one of them does.
func (g *requestGuard) narrowRoles(ctx context.Context, p procedures.Row, request any) (err error) {
	by := callerFrom(ctx)
	roles := by.roles &^ (jobRoles &^ p.Roles)
	var objections []string
	for _, role := range []access.Roles{marketingRole, supportRole, checkoutRole, limiterRole, financeRole} {
		var objection string
		switch m, isPreview := request.(*cofferv1.PreviewRequest); {
		case roles&role == 0:
		case isPreview && role == financeRole && isRepair(m.GetCommand()):
		case isPreview && rolesForChoice(m)&role == 0:
			objection = "may preview only the commands that it may send"
		case role == checkoutRole && probesCurrency(m):
			objection = "learns the currency of a code from CheckCode"
		case role == limiterRole:
			objection = limitObjection(request)
		case role == supportRole:
			objection, err = g.supportObjection(ctx, request)
		case role == marketingRole:
			objection, err = g.marketingObjection(ctx, request, roles&p.Roles == role)
		}
		if err != nil {
			return err
		}
		if objection != "" {
			roles, objections = roles&^role, append(objections, objection)
		}
	}
	if roles&p.Roles == 0 {
		return roleDenied(ctx, strings.Join(objections, ", and "), p.Roles&^by.roles|access.Operator)
	}
	// Finance sends only repairs, which it can only propose.
	if _, isPreview := request.(*cofferv1.PreviewRequest); isPreview {
		p.Roles &^= financeRole
	}
	by.roles, by.Proposes = roles, p.OnlyProposes(roles)
	return nil
}

// isRepair reports whether m, which may be nil, is the repair of a case.
func isRepair(m *cofferv1.Command) bool {
	c, _ := convert.CommandOf("", m)
	return m.GetRepairVersion() != 0 || casefile.IsRepair(&c)
}

// probesCurrency reports whether m, which may be nil, is the command line's way to find the currency of a code. With the
// checkout role, that would fail for a repeated hold, and released command lines ask CheckCode only after a denial.
func probesCurrency(m *cofferv1.PreviewRequest) bool {
	return slices.ContainsFunc(m.GetCommand().GetHoldOrder().GetBenefits(), func(b *cofferv1.CartBenefit) bool {
		return strings.HasPrefix(b.GetCurrency(), "XXX/")
	})
}

// limitObjection objects to an update of a limit that changes more than its exceptions, and otherwise returns "".
func limitObjection(request any) string {
	m, isUpdate := request.(*cofferv1.UpdateLimitRequest)
	if !isUpdate {
		return ""
	}

	allowed := &cofferv1.UpdateLimitRequest{Limit: m.GetLimit(), Exceptions: m.GetExceptions(), ExpectedVersion: m.ExpectedVersion}
	if !proto.Equal(m, allowed) {
		return "may change only the exceptions of a limit"
	}
	return ""
}

// supportObjection says why support may not make a request, or returns "".
func (g *requestGuard) supportObjection(ctx context.Context, request any) (string, error) {
	const stopsOnlyWallets = "may stop only gift cards and wallets"

	switch m := request.(type) {
	case *cofferv1.UpdateLimitRequest:
		return limitObjection(m), nil
	case *cofferv1.PreviewRequest:
		if m.GetFreeze() != nil {
			return g.supportObjection(ctx, m.GetFreeze())
		}
	case *cofferv1.FreezeBudgetRequest, *cofferv1.RevokeCodeRequest:
		return g.objectToKind(ctx, request, ledger.KindPromotion, stopsOnlyWallets)
	case *cofferv1.UpdateCodeRequest:
		if proto.Equal(m, &cofferv1.UpdateCodeRequest{CodeId: m.GetCodeId(), Code: m.GetCode(), Paused: new(true)}) {
			return g.objectToKind(ctx, request, ledger.KindPromotion, stopsOnlyWallets)
		}
		if !proto.Equal(m, &cofferv1.UpdateCodeRequest{CodeId: m.GetCodeId(), Code: m.GetCode(), Exceptions: m.GetExceptions()}) {
			return "may only pause a gift card, or change the exceptions of a code", nil
		}
	case *cofferv1.GetCaseRequest:
		c, err := g.store.Cases.Case(ctx, tenantOf(ctx), m.GetCaseId())
		if isFailure(err) {
			return "", err
		}

		// An unknown case gets the same answer, which so does not reveal which other cases exist.
		if isOfOrder := err == nil && c.Order != ""; !isOfOrder {
			return "may read only the cases of orders", nil
		}
	case *cofferv1.CreateWalletRequest:
		spelledOut := &cofferv1.WalletPolicy{LateSettle: cofferv1.LateCommit_LATE_COMMIT_RECLAIM}
		if proto.Size(m.GetPolicy()) > 0 && !proto.Equal(m.GetPolicy(), spelledOut) {
			return "may create only wallets with the default policy", nil
		}
	}
	return "", nil
}

// marketingObjection says why marketing may not make a request, or returns "". If no other role permits the call, it
// narrows an export to campaigns.
func (g *requestGuard) marketingObjection(ctx context.Context, request any, onlyRole bool) (string, error) {
	switch m := request.(type) {
	case *cofferv1.HoldCartRequest: // see checkPricingRole
		return "", nil
	case *cofferv1.ListRefusalsRequest:
		if m.GetCustomer() != "" {
			return "may not list a customer's refusals", nil
		}
	case *cofferv1.GetSalesRequest:
		if m.GetCredits() {
			return "may not see the sales of wallets or gift cards", nil
		}
	case *cofferv1.ExportRequest:
		const campaigns = cofferv1.BudgetKind_BUDGET_KIND_PROMOTION
		if onlyRole && m.GetScope().GetKind() == cofferv1.BudgetKind_BUDGET_KIND_UNSPECIFIED {
			proto.Merge(m, &cofferv1.ExportRequest{Scope: &cofferv1.ReportScope{Kind: campaigns}})
		}
		// An export of all kinds is another role's, to which marketing adds the campaigns' whole codes; see codeRows.
		ofCampaigns := m.GetScope().GetKind() != cofferv1.BudgetKind_BUDGET_KIND_WALLET || m.GetScope().GetBudget() != ""
		if m.GetDataset() != cofferv1.ExportDataset_EXPORT_DATASET_CODES || !ofCampaigns {
			return "may export only the codes of campaigns", nil
		}
	}
	return g.objectToKind(ctx, request, ledger.KindWallet, "may not use wallets or gift cards")
}

// objectToKind returns objection if a request concerns a budget of the given kind, and otherwise "".
func (g *requestGuard) objectToKind(ctx context.Context, request any, kind ledger.BudgetKind, objection string) (string, error) {
	budgets, err := g.budgetsOf(ctx, request)
	if err != nil {
		return "", err
	}

	for _, id := range budgets {
		found, err := hasKind(ctx, g.store, id, kind)
		if err != nil {
			return "", err
		}
		if found {
			return objection, nil
		}
	}
	return "", nil
}

// hasKind reports whether a budget exists and is of the given kind.
func hasKind(ctx context.Context, st *store.Store, id ledger.BudgetID, kind ledger.BudgetKind) (bool, error) {
	b, err := st.Budget(ctx, id)
	if isFailure(err) {
		return false, err
	}
	return err == nil && b.Kind == kind, nil
}

// isFailure reports whether a lookup failed, as opposed to finding its item or finding that there is none.
func isFailure(err error) bool {
	if err == nil {
		return false
	}
	code := convert.RejectionOf(err).Code
	return code.Info().Class != ledger.ClassNotFound && code != ledger.InvalidArgument
}

// budgetsOf returns the budgets that a request names, directly or through an existing code, batch or approval request.
func (g *requestGuard) budgetsOf(ctx context.Context, request any) (budgets []ledger.BudgetID, _ error) {
	for f, v := range setFields(request) {
		if f.Kind() != protoreflect.StringKind {
			continue
		}
		id, err := g.budgetOf(ctx, f, v.String())
		if isFailure(err) {
			return nil, err
		}
		if id != (ledger.BudgetID{}) {
			budgets = append(budgets, id)
		}
	}
	return budgets, nil
}

// budgetOf returns the budget that a field refers to, or the zero ID.
func (g *requestGuard) budgetOf(
	ctx context.Context, f protoreflect.FieldDescriptor, value string,
) (none ledger.BudgetID, err error) {
	tenant, name := tenantOf(ctx), f.Name()
	if name == "code" && f.ContainingMessage().Fields().ByName("code_id") != nil {
		name = "code_id"
		if value, err = g.store.Coupons.LatestID(ctx, tenant, value); err != nil {
			return none, err
		}
	}
	switch name {
	case "budget", "wallet", "reversal_sink":
		return ledger.ParseBudget(tenant, value), nil
	case "code_id":
		code, err := g.store.Coupons.Get(ctx, tenant, value)
		if err != nil {
			return none, err
		}
		return code.Budget, nil
	case "batch_id":
		batch, err := g.store.Coupons.Batch(ctx, tenant, value)
		if err != nil {
			return none, err
		}
		return batch.Budget, nil
	case "approval_id":
		r, err := g.store.Approvals.Get(ctx, tenant, value)
		if err != nil || !r.Command.Op.OnBudget() {
			return none, err
		}
		return r.Command.Budget, nil
	}
	return none, nil
}

// setFields yields the set fields of a message at any depth. It yields each item of a list, and skips maps.
func setFields(msg any) iter.Seq2[protoreflect.FieldDescriptor, protoreflect.Value] {
	return func(yield func(protoreflect.FieldDescriptor, protoreflect.Value) bool) {
		more := true
		var visit func(protoreflect.FieldDescriptor, protoreflect.Value) bool
		visit = func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
			switch value := v.Interface().(type) {
			case protoreflect.Map:
			case protoreflect.List:
				for i := 0; more && i < value.Len(); i++ {
					visit(f, value.Get(i))
				}
			default:
				more = yield(f, v)
				if more && f.Message() != nil {
					v.Message().Range(visit)
				}
			}
			return more
		}
		if m, ok := msg.(proto.Message); ok {
			m.ProtoReflect().Range(visit)
		}
	}
}

// rolesByRequest maps each type of request to the roles that may send it as a call of its own.
var rolesByRequest = sync.OnceValue(func() map[protoreflect.FullName]access.Roles {
	roles := map[protoreflect.FullName]access.Roles{}
	for procedure, p := range procedures.All() {
		roles[procedures.Method(procedure).Input().FullName()] |= p.Roles
	}
	return roles
})

// rolesForChoice returns the roles that may send the request inside a Command or PreviewRequest as a call of its own.
func rolesForChoice(choice proto.Message) access.Roles {
	m := choice.ProtoReflect()
	switch f := m.WhichOneof(m.Descriptor().Oneofs().Get(0)); {
	case f == nil:
		return jobRoles // validation rejects it
	case f.Message() == nil:
		return 0
	case f.Name() == "command":
		return rolesForChoice(m.Get(f).Message().Interface())
	default:
		return rolesByRequest()[f.Message().FullName()]
	}
}

// checkBatched rejects a command of Execute that the caller's job roles may not send alone. If the caller is also a
// proposer, it makes the command a proposal instead. So it does for the repairs that finance sends.
func (by *caller) checkBatched(m *cofferv1.Command, c *ledger.Command) *ledger.Rejection {
	if by.roles&jobRoles == 0 || by.roles&(serviceRole|access.Operator) != 0 {
		return nil
	}

	// A repair that commits an order overrides late_commit, as a reclaim does.
	permitted := rolesForChoice(m)
	if c.ApprovedAs() == ledger.OpReclaim {
		permitted = procedures.Of(cofferv1connect.ReservationServiceReclaimProcedure).Roles
	}

	switch {
	case by.roles&jobRoles&permitted != 0:
	case by.roles&proposerRole != 0, by.roles&financeRole != 0 && casefile.IsRepair(c):
		c.By.Proposes = true
	default:
		by.partlyDenied = true
		return &ledger.Rejection{
			Code: ledger.PermissionDenied, Field: "command", Value: c.Op.String(),
			Limit: (permitted | access.Operator).String(), Message: "may not be sent by role " + by.roles.String(),
		}
	}
	return nil
}
