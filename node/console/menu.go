package console

import (
	"context"
	"sync"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// menuTimeout is how long a page waits to learn which features the tenant uses.
const menuTimeout = 2 * time.Second

// area is a navigation section, with the procedure that it requires.
type area struct{ page, name, procedure string }

// audiences groups the navigation sections by who uses them.
var audiences = []struct {
	name  string
	areas []area
}{
	{"", []area{{"", "Overview", cofferv1connect.BudgetServiceListBudgetsProcedure}}},
	{"Marketing", []area{
		{"budgets", "Campaigns", cofferv1connect.BudgetServiceListBudgetsProcedure},
		{"limits", "Limits", cofferv1connect.LimitServiceListLimitsProcedure},
	}},
	{"Support", []area{
		{"customer", "Customers", cofferv1connect.ReservationServiceFindReservationsProcedure},
		{"orders", "Orders", cofferv1connect.ReservationServiceListReservationsProcedure},
		{"wallets", "Wallets", cofferv1connect.CreditServiceListWalletsProcedure},
	}},
	{"Finance", []area{
		{"report", "Reports", cofferv1connect.ReportServiceGetReportProcedure},
		{"export", "Export", cofferv1connect.ReportServiceExportProcedure},
		{"payments", "Payments", cofferv1connect.PaymentServiceListPaymentsProcedure},
		{"cases", "Cases", cofferv1connect.CaseServiceListCasesProcedure},
		{"approvals", "Approvals", cofferv1connect.ApprovalServiceListApprovalsProcedure},
	}},
	{"Operations", []area{
		{"events", "Events", cofferv1connect.SinkServiceListSinksProcedure},
		{"queues", "Queues", cofferv1connect.QueueServiceListQueuesProcedure},
		{"sagas", "Sagas", cofferv1connect.SagaServiceListSagasProcedure},
		{"keys", keysArea, cofferv1connect.KeyServiceListKeysProcedure},
		{"cluster", "Cluster", cofferv1connect.OperatorServiceGetClusterProcedure},
	}},
}

// link is a navigation link or tab.
type link struct {
	To, Name string
	Current  bool
}

// navGroup is the navigation links of one audience.
type navGroup struct {
	Name  string
	Links []link
}

// Navigation returns links to the sections that the user may see and has a use for.
func (f frame) Navigation() (out []navGroup) {
	ctx, cancel := context.WithTimeout(f.ctx, menuTimeout)
	defer cancel()

	var offered sync.Map
	var checks sync.WaitGroup
	for _, audience := range audiences {
		for _, a := range audience.areas {
			checks.Go(func() {
				if a.isOffered(ctx, f) {
					offered.Store(a, nil)
				}
			})
		}
	}
	checks.Wait()

	for _, audience := range audiences {
		group := navGroup{Name: audience.name}
		for _, a := range audience.areas {
			if _, ok := offered.Load(a); ok {
				group.Links = append(group.Links, link{f.To(a.page), a.name, a.name == f.Area})
			}
		}
		if len(group.Links) > 0 {
			out = append(out, group)
		}
	}
	return out
}

// firstActions has, by section, the action with which a user starts to use its feature.
var firstActions = map[string]string{"limits": "create-limit", "wallets": "create-wallet"}

// tenantFeature is a tenant and the page of a section.
type tenantFeature struct{ tenant, page string }

// isOffered reports whether the section belongs in a page's menu. Only a feature that is not known to be in use costs a
// call, whose list is then empty.
func (a area) isOffered(ctx context.Context, f frame) bool {
	if !f.May(a.procedure) {
		return false
	}

	feature := tenantFeature{f.Tenant, a.page}
	_, known := f.usedFeatures.Load(feature)
	isUsed, optional := optionalFeatures[a.page]
	mayStart := firstActions[a.page] != "" && f.Can(firstActions[a.page])
	if !optional || known || mayStart || a.name == f.Area {
		return true
	}

	used, err := isUsed(ctx, f.Console)
	if used {
		f.usedFeatures.Store(feature, nil)
	}
	return used || err != nil // a failure must not hide a section
}

// optionalFeatures has, by section, a function that reports whether the tenant uses its feature.
var optionalFeatures = map[string]func(context.Context, *Console) (bool, error){
	"limits": func(ctx context.Context, c *Console) (bool, error) {
		res, err := c.limits.ListLimits(ctx, &cofferv1.ListLimitsRequest{PageSize: 1})
		return len(res.GetLimits()) > 0, err
	},
	"wallets": func(ctx context.Context, c *Console) (bool, error) {
		res, err := c.credits.ListWallets(ctx, &cofferv1.ListWalletsRequest{PageSize: 1})
		return len(res.GetWallets()) > 0 || res.GetNextPageToken() != "", err
	},
	"payments": func(ctx context.Context, c *Console) (bool, error) {
		res, err := c.payments.ListPayments(ctx, &cofferv1.ListPaymentsRequest{PageSize: 1})
		return len(res.GetPayments()) > 0, err
	},
	"approvals": func(ctx context.Context, c *Console) (bool, error) {
		res, err := c.approvals.ListApprovals(ctx, &cofferv1.ListApprovalsRequest{PageSize: 1})
		return len(res.GetApprovals()) > 0 || res.GetNextPageToken() != "", err
	},
	"events": func(ctx context.Context, c *Console) (bool, error) {
		res, err := c.sinks.ListSinks(ctx, &cofferv1.ListSinksRequest{})
		return len(res.GetSinks()) > 0, err
	},
	"queues": func(ctx context.Context, c *Console) (bool, error) {
		res, err := c.queues.ListQueues(ctx, &cofferv1.ListQueuesRequest{PageSize: 1})
		return len(res.GetQueues()) > 0, err
	},
	"sagas": func(ctx context.Context, c *Console) (bool, error) {
		res, err := c.sagas.ListSagas(ctx, &cofferv1.ListSagasRequest{PageSize: 1})
		return len(res.GetSagas()) > 0, err
	},
}
