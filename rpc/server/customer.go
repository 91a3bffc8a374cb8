package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/privacy"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

type customerService struct {
	store     *store.Store
	oldCopies func() []string // may be nil
}

func (s *customerService) ExportCustomer(
	ctx context.Context, m *cofferv1.ExportCustomerRequest, stream cofferv1connect.CustomerServiceExportCustomerServerStream,
) error {
	subject := ledger.Attribute{Name: m.GetAttribute(), Value: m.GetCustomer()}
	send := func(r privacy.Record) error {
		res, err := s.describe(ctx, r)
		if err != nil {
			return err
		}
		return stream.Send(res)
	}
	if err := s.store.Privacy.Export(ctx, tenantOf(ctx), subject, send); err != nil {
		return err
	}

	regions, err := otherRegions(ctx, s.store)
	for i := 0; i < len(regions) && err == nil; i++ {
		err = send(privacy.Record{Kind: "not reached", Text: regions[i]})
	}
	return err
}

// otherRegions describes the regions that have stores of their own, in the order of their names.
func otherRegions(ctx context.Context, st *store.Store) (regions []string, err error) {
	all, err := st.Regions.All(ctx)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		regions = append(regions, fmt.Sprintf("region %s, at %s", name, redact.URL(all[name].Address)))
	}
	return regions, err
}

// describe converts a record, and reads the order, code or wallet that it names.
func (s *customerService) describe(ctx context.Context, r privacy.Record) (*cofferv1.ExportCustomerResponse, error) {
	res := &cofferv1.ExportCustomerResponse{Kind: r.Kind, Id: r.ID, Text: convert.Text(r.Text)}
	switch tenant := tenantOf(ctx); r.Kind {
	case privacy.KindOrder:
		e, err := s.store.Explain(ctx, tenant, r.ID, "")
		if err != nil {
			return nil, err
		}
		res.Order = convert.ExplanationOf(s.store.Now(), e)
		removeCosts(res.GetOrder())
		if res.OrderSummary, err = s.summarize(ctx, r.ID); err != nil {
			return nil, err
		}
	case privacy.KindCode:
		v, err := s.store.Coupons.Get(ctx, tenant, r.ID)
		if errors.Is(err, &ledger.Rejection{Code: ledger.CodeNotFound}) {
			res.Text = "not yet issued"
			break
		}
		if err != nil {
			return nil, err
		}
		res.Coupon = convert.CouponMessage(v, false)
	case privacy.KindWallet:
		v, err := s.store.Wallet(ctx, ledger.ParseBudget(tenant, r.ID))
		if err != nil {
			return nil, err
		}
		res.Wallet = walletOf(v)
	}
	return res, nil
}

// removeCosts removes what providers have charged, because an export is for the customer.
func removeCosts(order *cofferv1.ExplainOrderResponse) {
	for _, attempt := range order.GetReservations() {
		for _, receipt := range attempt.GetReceipts() {
			receipt.Usage = convert.WithoutCost(receipt.GetUsage())
		}
	}
}

// summarize returns what GetOrder says about an order, or nil if it can never show that order. The export still has
// the order's benefits then.
func (s *customerService) summarize(ctx context.Context, id string) (*cofferv1.GetOrderResponse, error) {
	summary, err := s.store.OrderSummary(ctx, tenantOf(ctx), id)
	if err == nil {
		return convert.OrderSummaryOf(id, summary), nil
	}

	switch convert.RejectionOf(err).Code {
	case ledger.ReservationNotFound, ledger.Gone, ledger.OperationLimit, ledger.Corrupt:
		return nil, nil
	}
	return nil, err
}

func (s *customerService) EraseCustomer(
	ctx context.Context, m *cofferv1.EraseCustomerRequest,
) (*cofferv1.EraseCustomerResponse, error) {
	regions, err := otherRegions(ctx, s.store)
	if err != nil {
		return nil, err
	}

	// The erasure is not forwarded, because a region's token could then erase any customer of any other region.
	if len(regions) > 0 && !m.GetThisRegion() {
		return nil, &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "this_region", Value: "unset",
			Message: "is required, because the erasure would not reach " + strings.Join(regions, ", or "),
			Instead: "erase the customer here and in each of those regions, with this_region set (--this-region)",
		}
	}

	subject := ledger.Attribute{Name: m.GetAttribute(), Value: m.GetCustomer()}
	task, err := s.store.Privacy.Erase(ctx, tenantOf(ctx), m.GetErasureId(), subject, m.GetIgnoreBalances())
	if err != nil {
		return nil, err
	}

	erasure, err := s.erasureMessage(ctx, task, regions)
	return &cofferv1.EraseCustomerResponse{Erasure: erasure}, err
}

func (s *customerService) GetErasure(
	ctx context.Context, m *cofferv1.GetErasureRequest,
) (*cofferv1.GetErasureResponse, error) {
	regions, err := otherRegions(ctx, s.store)
	if err != nil {
		return nil, err
	}

	res := &cofferv1.GetErasureResponse{OtherRegions: regions}
	if m.GetUnfinished() {
		return res, s.addUnfinished(ctx, res)
	}

	task, err := s.store.Privacy.Erasure(ctx, tenantOf(ctx), m.GetErasureId())
	if err != nil {
		return nil, err
	}

	res.Erasure, err = s.erasureMessage(ctx, task, regions)
	return res, err
}

// maxUnfinished bounds the list of unfinished erasures.
const maxUnfinished = 50

func (s *customerService) addUnfinished(ctx context.Context, res *cofferv1.GetErasureResponse) error {
	tasks, err := s.store.Privacy.Unfinished(ctx, tenantOf(ctx), maxUnfinished+1)
	if err != nil {
		return err
	}

	res.MoreUnfinished = len(tasks) > maxUnfinished
	slices.SortFunc(tasks, func(a, b schema.Erasure) int { return a.Created.Compare(b.Created) })
	for i := range min(len(tasks), maxUnfinished) {
		erasure, err := s.erasureMessage(ctx, &tasks[i], res.GetOtherRegions())
		if err != nil {
			return err
		}
		res.Unfinished = append(res.Unfinished, erasure)
	}
	return nil
}

// erasureMessage adds the regions and the old copies as they are now, so that a deleted copy leaves the list.
func (s *customerService) erasureMessage(ctx context.Context, task *schema.Erasure, regions []string) (*cofferv1.Erasure, error) {
	var copies []string
	if s.oldCopies != nil {
		copies = s.oldCopies()
	}

	m := &cofferv1.Erasure{
		ErasureId: task.ID, State: cofferv1.ErasureState_ERASURE_STATE_RUNNING, WaitingFor: task.Waiting,
		ChangedRecords: task.Changed, NotReached: slices.Concat(regions, copies, task.Remaining), NobodyFound: privacy.FoundNobody(task),
		CreateTime: convert.Timestamp(task.Created), EndTime: convert.Timestamp(task.Ended),
	}
	if !task.Ended.IsZero() {
		m.State = cofferv1.ErasureState_ERASURE_STATE_COMPLETED
		return m, nil
	}

	standby, err := s.store.Outbox.Quiet(ctx)
	if standby {
		m.WaitingFor = append(m.WaitingFor, "the store is in standby, until you run coffer cluster live")
	}
	if len(m.WaitingFor) > 0 {
		m.State = cofferv1.ErasureState_ERASURE_STATE_WAITING
	}
	return m, err
}

// KeepReason stores the reason that a person has typed into the console, which must stay out of the ledger. It checks no
// permissions.
func (s *Server) KeepReason(ctx context.Context, r *schema.Reason) error {
	return s.store.Privacy.KeepReason(ctx, r)
}

// HasReason reports whether [Server.KeepReason] has stored a reason.
func (s *Server) HasReason(ctx context.Context, r *schema.Reason) (bool, error) {
	stored, err := s.store.Privacy.Reason(ctx, r.Tenant, r.ID)
	return stored != nil, err
}

// PredatesAssignedWallets reports whether the store dates from when a goodwill wallet had its customer's ID as its name.
func (s *Server) PredatesAssignedWallets(ctx context.Context) (bool, error) {
	return s.store.Privacy.PredatesAssignedWallets(ctx)
}
