package server

import (
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// allowedRoles independently lists who, besides operators, may call each procedure.
const allowedRoles = `
BudgetService GetBudget service auditor approver proposer
BudgetService ListBudgets service auditor approver proposer
BudgetService GetBuckets auditor
BudgetService ListBudgetChanges auditor
BudgetService GetSpending service auditor approver proposer
ReservationService PriceCart service approver
ReservationService HoldCart service
ReservationService HoldOrder service
ReservationService CommitOrder service
ReservationService ReleaseOrder service
ReservationService RefundOrder service proposer
ReservationService ReversePayment service proposer
ReservationService GetOrder service auditor approver proposer
ReservationService ListOwingOrders service auditor approver proposer
ReservationService ListOrdersToCollect service auditor approver proposer
ReservationService ListOrders service auditor approver proposer
ReportService GetSales service auditor approver proposer
ReportService GetCodeSales service auditor approver proposer
ReservationService Reserve service
ReservationService Commit service proposer
ReservationService Extend service
ReservationService Release service proposer
ReservationService Reclaim service proposer
ReservationService Reverse service proposer
ReservationService Reinstate service proposer
ReservationService Resolve service
ReservationService GetReservation service auditor approver proposer
ReservationService ListReservations service auditor approver proposer
ReservationService FindReservations service auditor approver proposer
ReservationService Preview service auditor approver proposer
ReservationService Execute service proposer
ReservationService ExecuteBulk service proposer
CreditService CreateWallet service
CreditService Grant service proposer
CreditService VoidGrant service proposer
CreditService UndoVoid service proposer
CreditService SyncPayment service
CreditService UpdateGrant service proposer
CreditService SetPlan service proposer
CreditService EndPlan service
CreditService MergeWallets service proposer
CreditService TransferCredits service proposer
CreditService SellGiftCard service
CreditService RedeemCode service
CreditService ExtendGiftCard service proposer
CreditService UpdateWallet service proposer
CreditService GetWallet service auditor approver proposer
CreditService ListWallets service auditor approver proposer
CreditService Statement service auditor approver proposer
CreditService Charge service
LimitService GetLimit service auditor approver proposer
LimitService ListLimits service auditor approver proposer
LimitService GetLimitUsage service auditor approver proposer
LimitService ListLimitExceptions service auditor approver proposer
CreditService Refund service proposer
CreditService Reclaim service proposer
CreditService Hold service
CreditService Settle service
CreditService ReleaseHold service
CreditService GetJob service auditor approver proposer
QueueService Enqueue service
QueueService Lease service
QueueService Work service
QueueService ExtendLease service
QueueService Complete service
QueueService Fail service
QueueService ReturnLease service
QueueService GetQueueJob service auditor approver proposer
QueueService ListJobs service auditor approver proposer
QueueService ListQueues service auditor approver proposer
QueueService ListDeadLetters service auditor approver proposer
FactService SubmitFacts service
FactService GetFact service auditor approver proposer
FactService ListFacts service auditor approver proposer
PaymentService StartPayment service
PaymentService ReportPayment service
PaymentService RefundPayment service
PaymentService SettlePayment proposer
PaymentService GetPayment service auditor approver proposer
PaymentService ListPayments service auditor approver proposer
PaymentService BookStatement service
PaymentService CloseStatement service
PaymentService ListStatements service auditor approver proposer
PaymentService GetChannel service auditor approver proposer
PaymentService ListChannels service auditor approver proposer
CouponService CreateCode service
CouponService CheckCode service auditor approver proposer
CouponService CheckCodes service auditor approver proposer
CouponService GetCode service auditor approver proposer
CouponService ListCodes service auditor approver proposer
CouponService ListCustomerCodes service auditor approver proposer
CouponService ClaimCode service
CouponService ClaimCodes service
CouponService GetCodeStock service auditor approver proposer
CouponService UpdateCode proposer
CouponService UpdateCodeBatch proposer
CouponService FindGiftCards proposer
CouponService GetCodeRedemptions service auditor approver proposer
CouponService GetCodeBatch service auditor approver proposer
CouponService ListCodeBatches service auditor approver proposer
SagaService StartSaga service
SagaService GetSaga service auditor approver proposer
SagaService ListSagas service auditor approver proposer
SagaService CompensateSaga service
KeyService ListKeys auditor
EventService Subscribe service auditor approver proposer
SinkService GetSink auditor
SinkService ListSinks auditor
SinkService ListParked auditor
SinkService GetParked auditor
SinkService ListSkipped auditor
LedgerService ListEntries auditor
LedgerService Replay auditor
LedgerService ExplainOrder service auditor approver proposer
LedgerService ListRefusals service auditor approver proposer
LedgerService VerifyChain auditor
CaseService ListCases auditor approver proposer
LedgerService ListCases auditor approver proposer
CaseService GetCase auditor approver proposer
CaseService ExportCase auditor
CustomerService GetErasure auditor
OperatorService Audit auditor
OperatorService GetStatus auditor monitor
OperatorService GetCluster auditor monitor
OperatorService GetClock auditor monitor
OperatorService PlanArchive auditor
ApprovalService GetApprovalPolicy service auditor approver proposer
ApprovalService ListApprovals service auditor approver proposer
ApprovalService GetApproval service auditor approver proposer
ReportService GetReport auditor approver proposer
ReportService Export auditor
ApprovalService Approve approver
ApprovalService Reject approver proposer
BudgetService FundBudget proposer
BudgetService GetShares service auditor approver proposer region
BudgetService ReceiveShare region
LedgerService Locate region
BudgetService RecoverShare proposer
OperatorService ListRegions auditor monitor
OperatorService PlanArchive auditor
BudgetService DefundBudget proposer
BudgetService UnfreezeBudget proposer
BudgetService CloseBudget proposer
BudgetService UpdateBudget proposer
BudgetService ReshardBudget proposer
`

// chargeCalls independently lists the calls of each job role.
const chargeCalls = `
checkout ReservationService PriceCart HoldCart HoldOrder CommitOrder ReleaseOrder RefundOrder ReversePayment GetOrder Execute Preview Extend
checkout CouponService CheckCode CheckCodes ListCustomerCodes ClaimCode ClaimCodes
checkout PaymentService StartPayment ReportPayment RefundPayment GetPayment
checkout FactService SubmitFacts GetFact
gateway CreditService Hold Settle ReleaseHold Charge GetWallet
gateway ReservationService Execute
limiter LimitService GetLimit ListLimits ListLimitExceptions GetLimitUsage UpdateLimit
marketing BudgetService GetBudget ListBudgets GetSpending GetShares CreateBudget FundBudget
marketing ReportService GetSales GetCodeSales
marketing ReservationService PriceCart
marketing BudgetService DefundBudget FreezeBudget UnfreezeBudget CloseBudget UpdateBudget ListBudgetChanges
marketing LimitService GetLimit ListLimits GetLimitUsage CreateLimit UpdateLimit DeleteLimit
marketing CouponService GetCode ListCodes GetCodeStock GetCodeBatch ListCodeBatches CreateCode
marketing CouponService UpdateCode UpdateCodeBatch GetCodeRedemptions
marketing CouponService RevokeCode GenerateCodes ImportCodes IssueCodes CancelCodeBatch
marketing ApprovalService GetApprovalPolicy ListApprovals GetApproval Reject
marketing LedgerService ListRefusals
marketing ReservationService Preview
marketing ReportService Export
support BudgetService GetBudget ListBudgets GetSpending GetShares
support ReportService GetSales GetCodeSales
support LimitService GetLimit ListLimits ListLimitExceptions GetLimitUsage UpdateLimit
support CouponService UpdateCode FindGiftCards GetCodeRedemptions
support CouponService GetCode ListCodes GetCodeStock GetCodeBatch ListCodeBatches ListCustomerCodes
support CouponService CheckCode CheckCodes
support ApprovalService GetApprovalPolicy ListApprovals GetApproval Reject
support LedgerService ListRefusals ExplainOrder
support ReservationService GetOrder ListOrders ListOwingOrders ListOrdersToCollect GetReservation ListReservations FindReservations RefundOrder Refund
support ReservationService Reverse ReversePayment Preview Execute
support CreditService GetWallet ListWallets Statement GetJob CreateWallet Grant
support CreditService Refund ReleaseHold
support ReservationService Release ReleaseOrder
support BudgetService FreezeBudget
support CaseService GetCase
support CouponService RevokeCode
support PaymentService GetPayment ListPayments
support FactService GetFact
finance BudgetService GetBudget ListBudgets GetSpending GetShares ListBudgetChanges GetBuckets
finance ReportService GetSales GetCodeSales
finance LimitService GetLimit ListLimits ListLimitExceptions GetLimitUsage
finance CouponService FindGiftCards
finance CouponService GetCodeRedemptions
finance CouponService GetCode ListCodes GetCodeStock GetCodeBatch ListCodeBatches ListCustomerCodes
finance ApprovalService GetApprovalPolicy ListApprovals GetApproval Reject
finance LedgerService ListRefusals ExplainOrder ListEntries Replay VerifyChain ListCases
finance LedgerService Reconcile
finance ReservationService GetOrder ListOrders ListOwingOrders ListOrdersToCollect GetReservation ListReservations FindReservations Preview Execute
finance CreditService GetWallet ListWallets Statement GetJob
finance PaymentService GetPayment ListPayments BookStatement CloseStatement ListStatements ResolveStatement
finance PaymentService GetChannel ListChannels
finance FactService GetFact ListFacts
finance ReportService GetReport Export
finance CaseService ListCases GetCase ExportCase CloseCase
`

// callersProcedures returns the schema's procedures, except the node-to-node ones.
func callersProcedures() (out []string) {
	protoregistry.GlobalFiles.RangeFilesByPackage("coffer.v1", func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			s := f.Services().Get(i)
			for j := range s.Methods().Len() {
				if string(s.FullName()) != cofferv1connect.ClusterServiceName {
					out = append(out, "/"+string(s.FullName())+"/"+string(s.Methods().Get(j).Name()))
				}
			}
		}
		return true
	})
	return out
}

// Package procedures lists exactly the schema's procedures.
func TestEveryProcedureHasARow(t *testing.T) {
	all := callersProcedures()
	for _, p := range all {
		if _, ok := procedures.Find(p); !ok {
			t.Errorf("%s has no row in internal/procedures/table.go: decide who may call it, and how", p)
		}
	}
	if rows := len(maps.Collect(procedures.All())); len(all) < 75 || rows != len(all) {
		t.Errorf("%d rows for %d procedures", rows, len(all))
	}
	for _, p := range all {
		if name := strings.Split(p, "/")[1]; !slices.Contains(services, name) {
			t.Errorf("health, reflection and the schema's rules do not know %s", name)
		}
	}
	server, err := NewServer(DefaultConfig(), (&tokenStore{t: t}).deps())
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	for spec := range server.rpc.Specs() {
		n++
		if _, ok := procedures.Find(spec.Procedure); !ok {
			t.Errorf("%s is served and has no row", spec.Procedure)
		}
	}
	if n != len(all) {
		t.Errorf("%d of %d procedures are served", n, len(all))
	}
}

// emptyStream is a stream without messages.
type emptyStream struct{}

func (emptyStream) Receive(any) error  { return io.EOF }
func (emptyStream) SendHeaders() error { return nil }
func (emptyStream) Send(any) error     { return nil }

// Each role may call exactly the listed procedures, and all-tenant procedures require a token for all tenants.
func TestRoles(t *testing.T) {
	allowed := map[string]bool{}
	for line := range strings.Lines(strings.TrimSpace(allowedRoles)) {
		fields := strings.Fields(line)
		for _, role := range fields[2:] {
			allowed["/coffer.v1."+fields[0]+"/"+fields[1]+" "+role] = true
		}
	}
	for line := range strings.Lines(strings.TrimSpace(chargeCalls)) {
		fields := strings.Fields(line)
		for _, method := range fields[2:] {
			allowed["/coffer.v1."+fields[1]+"/"+method+" "+fields[0]] = true
		}
	}
	r := &tokenStore{t: t}
	tokens := map[string]string{}
	for _, role := range access.AllRoles().Names() {
		set, _ := access.ParseRole(role)
		tokens[role+" *"], tokens[role+" shop"] = r.add(role+"-all", "*", set, time.Time{}), r.add(role+"-shop", "shop", set, time.Time{})
	}
	s, err := NewServer(DefaultConfig(), r.deps())
	if err != nil {
		t.Fatal(err)
	}
	for _, procedure := range callersProcedures() {
		for who, token := range tokens {
			role, tenant, _ := strings.Cut(who, " ")
			info := &connect.CallInfo{}
			info.RequestHeader().Set("Authorization", "Bearer "+token)
			err := s.rpc.Call(t.Context(), procedure, info, emptyStream{})
			may := role == "operator" || allowed[procedure+" "+role]
			if tenant != "*" && strings.HasPrefix(procedure, "/coffer.v1.OperatorService/") {
				may = false
			}
			if code := connect.CodeOf(err); err == nil || (code == connect.CodePermissionDenied) == may || code == connect.CodeUnauthenticated {
				t.Errorf("%s of tenant %s calls %s: %v, allowed %v", role, tenant, procedure, err, may)
			}
		}
		for _, none := range []*connect.CallInfo{nil, {}} {
			if err := s.rpc.Call(t.Context(), procedure, none, emptyStream{}); connect.CodeOf(err) != connect.CodeUnauthenticated {
				t.Errorf("nobody calls %s: %v", procedure, err)
			}
		}
	}
}
