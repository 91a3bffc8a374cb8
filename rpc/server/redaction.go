package server

import (
	"context"
	"errors"
	"regexp"
	"slices"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/apikeys"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// withheld stands for a value that the caller may not read.
const withheld = "***"

// seesOnlyCampaigns reports whether roles has marketing, and no role that may read customers and wallets.
func seesOnlyCampaigns(roles access.Roles) bool {
	return roles&marketingRole != 0 && roles&(access.Operator|procedures.Readers|procedures.OrderStaff) == 0
}

// redactor removes what marketing or a restricted key may not read from the result of a call that it may make.
type redactor struct {
	store         *store.Store
	key           *apikeys.Key // may be nil
	campaignsOnly bool
}

func (r redactor) serve(ctx context.Context, spec connect.Spec, stream connect.ServerStream, next connect.ServerFunc) error {
	err := next(ctx, spec, &observedStream{ServerStream: stream, sending: func(response any) error {
		r.redactResponse(ctx, response)
		return nil
	}})

	if rejection, ok := errors.AsType[*ledger.Rejection](err); ok {
		if plain := r.plainConflict(ctx, convert.DetailOf(rejection)); plain != nil {
			return plain
		}
	}
	return err
}

func (r redactor) redactResponse(ctx context.Context, response any) {
	for f, v := range setFields(response) {
		if f.Message() == nil {
			continue
		}

		part := v.Message().Interface()
		if r.campaignsOnly {
			hideCustomers(part)
		}

		switch m := part.(type) {
		case *cofferv1.CommandError:
			if plain := r.plainConflict(ctx, m.GetDetail()); plain != nil {
				m.Detail = convert.DetailOf(plain)
			}
		case *cofferv1.Approval:
			if r.key.Restricted() {
				hideEarlierVersions(m)
			}
		}
	}
}

// hideCustomers hides the attributes of customers in one part of a response. The holders of codes stay, because
// marketing issues codes to them.
func hideCustomers(part any) {
	switch m := part.(type) {
	case *cofferv1.LimitException:
		withholdValues(m.GetAttributes())
	case *cofferv1.SharedSetting:
		withholdValues(m.GetAttributes())
	case *cofferv1.ApprovalValue:
		if m.GetField() == "exceptions" {
			m.Value = withheld
		}
	case *cofferv1.Eligibility:
		m.Inputs = ""
	}
}

func withholdValues(attributes map[string]string) {
	for name := range attributes {
		attributes[name] = withheld
	}
}

// hideEarlierVersions hides the amounts and reasons of a request's earlier versions. Its ID follows from the idempotency
// key alone, so they may have been about another budget.
func hideEarlierVersions(m *cofferv1.Approval) {
	earlier := false
	for _, event := range slices.Backward(m.GetStory()) {
		if earlier {
			event.AmountMinor, event.Reason = 0, ""
		}
		earlier = earlier || slices.Contains(versionActs, event.GetAct())
	}
}

// versionActs begin a version of an approval request.
var versionActs = []cofferv1.ApprovalAct{cofferv1.ApprovalAct_APPROVAL_ACT_ASKED, cofferv1.ApprovalAct_APPROVAL_ACT_CHANGED}

// Idempotency keys, codes and limits belong to the whole tenant, so a conflict on one can describe any budget. Only the
// message says which, also when it comes from a node of another release. A message that does not match is withheld.
var (
	keyOwner   = regexp.MustCompile(`^was first used for \S+ of budget (.+) with different values for `)
	codeOwner  = regexp.MustCompile(`^already belongs to budget (.+?)(?:, in batch .+| \(line \d+\))?$`)
	limitOwner = regexp.MustCompile(`^is listed by (.+)$`)
	rowSuffix  = regexp.MustCompile(` \(line \d+\)$`)
)

// plainConflict returns the replacement for a rejection that describes a budget which the caller may not read, or nil.
func (r redactor) plainConflict(ctx context.Context, d *cofferv1.ErrorDetail) *ledger.Rejection {
	plain := &ledger.Rejection{Code: ledger.Code(d.GetReason()), Field: d.GetField(), Value: d.GetValue()}

	var owner *regexp.Regexp
	switch {
	case plain.Code == ledger.IdempotencyConflict && plain.Field == "idempotency_key":
		owner = keyOwner
		plain.Message, plain.Fields = "was first used for another budget", []string{"budget"}
	case plain.Code == ledger.CodeExists && plain.Field == "code":
		owner = codeOwner
		plain.Message = "already belongs to another budget" + rowSuffix.FindString(d.GetMessage())
	case plain.Code == ledger.LimitInUse:
		owner = limitOwner
		plain.Message = "is listed by a wallet"
	default:
		return nil
	}

	match := owner.FindStringSubmatch(d.GetMessage())
	if match != nil && r.mayRead(ctx, ledger.ParseBudget(tenantOf(ctx), match[1])) {
		return nil
	}
	return plain
}

// mayRead reports whether the caller is known to have access to a budget.
func (r redactor) mayRead(ctx context.Context, id ledger.BudgetID) bool {
	if r.key.Restricted() && !r.key.Covers(id) {
		return false
	}
	if !r.campaignsOnly {
		return true
	}

	campaign, err := hasKind(ctx, r.store, id, ledger.KindPromotion)
	return err == nil && campaign
}
