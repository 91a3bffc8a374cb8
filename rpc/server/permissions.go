package server

import (
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// permission specifies who may call a procedure.
type permission struct {
	// roles are the permitted roles in addition to operator.
	roles access.Roles
	// allTenants is set if the procedure covers all tenants and so requires a token for all tenants.
	allTenants bool
}

// Role sets used in permissions.
const (
	serviceRole   = access.Service
	proposerRole  = access.Proposer
	readerRoles   = access.Service | access.Auditor | access.Approver | access.Proposer
	reviewerRoles = access.Auditor | access.Approver | access.Proposer
	auditorRole   = access.Auditor
	monitorRoles  = access.Auditor | access.Monitor
	regionRole    = access.Region
	operatorOnly  = access.Roles(0) // empty, because operators are always permitted

	checkoutRole  = access.Checkout
	marketingRole = access.Marketing
	supportRole   = access.Support
	financeRole   = access.Finance
	limiterRole   = access.Limiter
	orderStaff    = supportRole | financeRole // the staff who may see orders, wallets and customers
	staffRoles    = marketingRole | orderStaff
	chargeRoles   = checkoutRole | limiterRole | staffRoles

	// codeReaders see the whole text of the codes that they may read.
	codeReaders = marketingRole
	// codeFinders may look up a code by its text, which is not throttled.
	codeFinders = proposerRole | marketingRole | supportRole
)

// permissions lists every procedure. Unlisted procedures are denied. The table follows these rules:
//
//   - Operators may call everything, so no entry lists them. They may even spend from budgets, because resolving a
//     case can require it. Operators already control the funding of budgets, so spending gives them no extra power.
//   - Services handle orders, queues and facts without human involvement. They spend from budgets but cannot change
//     them. They may create and fund wallets, which belong to customers.
//   - Only operators may resolve dead letters, fact exceptions and unsettled payments. Only operators may configure
//     sinks and channels, which contain addresses and secrets.
//   - Auditors read everything and change nothing.
//   - Monitors see node status but no tenant data.
//   - Regions deliver transfers of shared budgets, read their shares, and ask where an order, wallet or code is.
//   - Proposers may send the commands that support approval, and each command that they send waits for an approver.
//     Proposers and approvers can read everything that services can read.
//   - The job roles (checkout, limiter, marketing, support and finance) have only the calls that their work needs.
//     permissions_requests.go narrows some of them by the request, and permissions_keys.go those of API keys.
var permissions = map[string]permission{
	cofferv1connect.BudgetServiceCreateBudgetProcedure:      {marketingRole, false},
	cofferv1connect.BudgetServiceGetBudgetProcedure:         {readerRoles | staffRoles, false},
	cofferv1connect.BudgetServiceListBudgetsProcedure:       {readerRoles | staffRoles, false},
	cofferv1connect.BudgetServiceFundBudgetProcedure:        {proposerRole | marketingRole, false},
	cofferv1connect.BudgetServiceDefundBudgetProcedure:      {proposerRole | marketingRole, false},
	cofferv1connect.BudgetServiceFreezeBudgetProcedure:      {marketingRole | supportRole, false},
	cofferv1connect.BudgetServiceUnfreezeBudgetProcedure:    {proposerRole | marketingRole, false},
	cofferv1connect.BudgetServiceCloseBudgetProcedure:       {proposerRole | marketingRole, false},
	cofferv1connect.BudgetServiceUpdateBudgetProcedure:      {proposerRole | marketingRole, false},
	cofferv1connect.BudgetServiceListBudgetChangesProcedure: {auditorRole | marketingRole | financeRole, false},
	cofferv1connect.BudgetServiceReshardBudgetProcedure:     {proposerRole, false},
	cofferv1connect.BudgetServiceGetBucketsProcedure:        {auditorRole | financeRole, false},
	cofferv1connect.BudgetServiceGetSpendingProcedure:       {readerRoles | staffRoles, false},
	cofferv1connect.BudgetServiceGetSharesProcedure:         {readerRoles | regionRole | staffRoles, false},
	cofferv1connect.BudgetServiceSendShareProcedure:         {operatorOnly, false},
	cofferv1connect.BudgetServiceReceiveShareProcedure:      {regionRole, false},
	cofferv1connect.BudgetServiceRecoverShareProcedure:      {proposerRole, false},

	cofferv1connect.ReservationServicePriceCartProcedure:           {serviceRole | checkoutRole, false},
	cofferv1connect.ReservationServiceHoldCartProcedure:            {serviceRole | checkoutRole, false},
	cofferv1connect.ReservationServiceHoldOrderProcedure:           {serviceRole | checkoutRole, false},
	cofferv1connect.ReservationServiceCommitOrderProcedure:         {serviceRole | checkoutRole, false},
	cofferv1connect.ReservationServiceReleaseOrderProcedure:        {serviceRole | checkoutRole | supportRole, false},
	cofferv1connect.ReservationServiceRefundOrderProcedure:         {serviceRole | proposerRole | checkoutRole | supportRole, false},
	cofferv1connect.ReservationServiceReversePaymentProcedure:      {serviceRole | proposerRole | checkoutRole | supportRole, false},
	cofferv1connect.ReservationServiceListOrdersProcedure:          {readerRoles | orderStaff, false},
	cofferv1connect.ReservationServiceListOrdersToCollectProcedure: {readerRoles | orderStaff, false},
	cofferv1connect.ReservationServiceListOwingOrdersProcedure:     {readerRoles | orderStaff, false},
	cofferv1connect.ReservationServiceGetOrderProcedure:            {readerRoles | checkoutRole | orderStaff, false},
	cofferv1connect.ReservationServiceReserveProcedure:             {serviceRole, false},
	cofferv1connect.ReservationServiceCommitProcedure:              {serviceRole | proposerRole, false},
	cofferv1connect.ReservationServiceExtendProcedure:              {serviceRole | checkoutRole, false},
	cofferv1connect.ReservationServiceReleaseProcedure:             {serviceRole | proposerRole | supportRole, false},
	cofferv1connect.ReservationServiceReclaimProcedure:             {serviceRole | proposerRole, false},
	cofferv1connect.ReservationServiceReverseProcedure:             {serviceRole | proposerRole | supportRole, false},
	cofferv1connect.ReservationServiceReinstateProcedure:           {serviceRole | proposerRole, false},
	cofferv1connect.ReservationServiceResolveProcedure:             {serviceRole, false},
	cofferv1connect.ReservationServiceGetReservationProcedure:      {readerRoles | orderStaff, false},
	cofferv1connect.ReservationServiceListReservationsProcedure:    {readerRoles | orderStaff, false},
	cofferv1connect.ReservationServiceFindReservationsProcedure:    {readerRoles | orderStaff, false},
	cofferv1connect.ReservationServicePreviewProcedure:             {readerRoles | checkoutRole | staffRoles, false},
	cofferv1connect.ReservationServiceExecuteBulkProcedure:         {serviceRole | proposerRole, false},
	cofferv1connect.ReservationServiceExecuteProcedure:             {serviceRole | proposerRole | checkoutRole | orderStaff, false},

	cofferv1connect.LimitServiceCreateLimitProcedure:   {marketingRole, false},
	cofferv1connect.LimitServiceUpdateLimitProcedure:   {marketingRole | supportRole | limiterRole, false},
	cofferv1connect.LimitServiceDeleteLimitProcedure:   {marketingRole, false},
	cofferv1connect.LimitServiceGetLimitProcedure:      {readerRoles | staffRoles | limiterRole, false},
	cofferv1connect.LimitServiceListLimitsProcedure:    {readerRoles | staffRoles | limiterRole, false},
	cofferv1connect.LimitServiceGetLimitUsageProcedure: {readerRoles | staffRoles | limiterRole, false},

	// Marketing may not see subjects, which even the page tokens spell out.
	cofferv1connect.LimitServiceListLimitExceptionsProcedure: {readerRoles | orderStaff | limiterRole, false},

	cofferv1connect.CouponServiceCreateCodeProcedure:         {serviceRole | marketingRole, false},
	cofferv1connect.CouponServiceCheckCodeProcedure:          {readerRoles | checkoutRole | supportRole, false},
	cofferv1connect.CouponServiceCheckCodesProcedure:         {readerRoles | checkoutRole | supportRole, false},
	cofferv1connect.CouponServiceGetCodeProcedure:            {readerRoles | staffRoles, false},
	cofferv1connect.CouponServiceListCodesProcedure:          {readerRoles | staffRoles, false},
	cofferv1connect.CouponServiceListCustomerCodesProcedure:  {readerRoles | orderStaff, false},
	cofferv1connect.CouponServiceClaimCodeProcedure:          {serviceRole | checkoutRole, false},
	cofferv1connect.CouponServiceClaimCodesProcedure:         {serviceRole | checkoutRole, false},
	cofferv1connect.CouponServiceGetCodeStockProcedure:       {readerRoles | staffRoles, false},
	cofferv1connect.CouponServiceUpdateCodeProcedure:         {proposerRole | marketingRole | supportRole, false},
	cofferv1connect.CouponServiceUpdateCodeBatchProcedure:    {proposerRole | marketingRole, false},
	cofferv1connect.CouponServiceFindGiftCardsProcedure:      {proposerRole | orderStaff, false},
	cofferv1connect.CouponServiceGetCodeRedemptionsProcedure: {readerRoles | staffRoles, false},
	cofferv1connect.CouponServiceRevokeCodeProcedure:         {marketingRole | supportRole, false},
	cofferv1connect.CouponServiceGenerateCodesProcedure:      {marketingRole, false},
	cofferv1connect.CouponServiceImportCodesProcedure:        {marketingRole, false},
	cofferv1connect.CouponServiceIssueCodesProcedure:         {marketingRole, false},
	cofferv1connect.CouponServiceGetCodeBatchProcedure:       {readerRoles | staffRoles, false},
	cofferv1connect.CouponServiceListCodeBatchesProcedure:    {readerRoles | staffRoles, false},
	cofferv1connect.CouponServiceCancelCodeBatchProcedure:    {marketingRole, false},

	cofferv1connect.CreditServiceCreateWalletProcedure: {serviceRole | supportRole, false},
	cofferv1connect.CreditServiceGrantProcedure:        {serviceRole | proposerRole | supportRole, false},
	cofferv1connect.CreditServiceVoidGrantProcedure:    {serviceRole | proposerRole, false},
	cofferv1connect.CreditServiceUndoVoidProcedure:     {serviceRole | proposerRole, false},
	cofferv1connect.CreditServiceUpdateGrantProcedure:  {serviceRole | proposerRole, false},
	cofferv1connect.CreditServiceSetPlanProcedure:      {serviceRole | proposerRole, false},
	cofferv1connect.CreditServiceEndPlanProcedure:      {serviceRole, false},
	cofferv1connect.CreditServiceUpdateWalletProcedure: {serviceRole | proposerRole, false},
	cofferv1connect.CreditServiceGetWalletProcedure:    {readerRoles | orderStaff, false},
	cofferv1connect.CreditServiceListWalletsProcedure:  {readerRoles | orderStaff, false},
	cofferv1connect.CreditServiceStatementProcedure:    {readerRoles | orderStaff, false},
	cofferv1connect.CreditServiceChargeProcedure:       {serviceRole, false},
	cofferv1connect.CreditServiceRefundProcedure:       {serviceRole | proposerRole | supportRole, false},
	cofferv1connect.CreditServiceReclaimProcedure:      {serviceRole | proposerRole, false},
	cofferv1connect.CreditServiceHoldProcedure:         {serviceRole, false},
	cofferv1connect.CreditServiceSettleProcedure:       {serviceRole, false},
	cofferv1connect.CreditServiceReleaseHoldProcedure:  {serviceRole | supportRole, false},
	cofferv1connect.CreditServiceGetJobProcedure:       {readerRoles | orderStaff, false},

	cofferv1connect.CreditServiceMergeWalletsProcedure:    {serviceRole | proposerRole, false},
	cofferv1connect.CreditServiceTransferCreditsProcedure: {serviceRole | proposerRole, false},
	cofferv1connect.CreditServiceSellGiftCardProcedure:    {serviceRole, false},
	cofferv1connect.CreditServiceRedeemCodeProcedure:      {serviceRole, false},
	cofferv1connect.CreditServiceExtendGiftCardProcedure:  {serviceRole | proposerRole, false},
	cofferv1connect.CreditServiceReplaceGiftCardProcedure: {operatorOnly, false},

	cofferv1connect.QueueServiceEnqueueProcedure:           {serviceRole, false},
	cofferv1connect.QueueServiceLeaseProcedure:             {serviceRole, false},
	cofferv1connect.QueueServiceWorkProcedure:              {serviceRole, false},
	cofferv1connect.QueueServiceExtendLeaseProcedure:       {serviceRole, false},
	cofferv1connect.QueueServiceCompleteProcedure:          {serviceRole, false},
	cofferv1connect.QueueServiceFailProcedure:              {serviceRole, false},
	cofferv1connect.QueueServiceReturnLeaseProcedure:       {serviceRole, false},
	cofferv1connect.QueueServiceGetQueueJobProcedure:       {readerRoles, false},
	cofferv1connect.QueueServiceListJobsProcedure:          {readerRoles, false},
	cofferv1connect.QueueServiceListQueuesProcedure:        {readerRoles, false},
	cofferv1connect.QueueServiceListDeadLettersProcedure:   {readerRoles, false},
	cofferv1connect.QueueServiceReplayDeadLetterProcedure:  {operatorOnly, false},
	cofferv1connect.QueueServiceDiscardDeadLetterProcedure: {operatorOnly, false},

	cofferv1connect.FactServiceSubmitFactsProcedure: {serviceRole | checkoutRole, false},
	cofferv1connect.FactServiceGetFactProcedure:     {readerRoles | checkoutRole | orderStaff, false},
	cofferv1connect.FactServiceListFactsProcedure:   {readerRoles | financeRole, false},
	cofferv1connect.FactServiceRetryFactProcedure:   {operatorOnly, false},
	cofferv1connect.FactServiceResolveFactProcedure: {operatorOnly, false},

	cofferv1connect.PaymentServiceStartPaymentProcedure:  {serviceRole | checkoutRole, false},
	cofferv1connect.PaymentServiceReportPaymentProcedure: {serviceRole | checkoutRole, false},
	cofferv1connect.PaymentServiceRefundPaymentProcedure: {serviceRole | checkoutRole, false},
	cofferv1connect.PaymentServiceSettlePaymentProcedure: {proposerRole, false},
	cofferv1connect.PaymentServiceGetPaymentProcedure:    {readerRoles | checkoutRole | orderStaff, false},
	cofferv1connect.PaymentServiceListPaymentsProcedure:  {readerRoles | orderStaff, false},
	cofferv1connect.PaymentServiceSetChannelProcedure:    {operatorOnly, false},
	cofferv1connect.PaymentServiceGetChannelProcedure:    {readerRoles | financeRole, false},
	cofferv1connect.PaymentServiceListChannelsProcedure:  {readerRoles | financeRole, false},
	cofferv1connect.PaymentServiceDeleteChannelProcedure: {operatorOnly, false},

	cofferv1connect.PaymentServiceBookStatementProcedure:    {serviceRole | financeRole, false},
	cofferv1connect.PaymentServiceCloseStatementProcedure:   {serviceRole | financeRole, false},
	cofferv1connect.PaymentServiceListStatementsProcedure:   {readerRoles | financeRole, false},
	cofferv1connect.PaymentServiceResolveStatementProcedure: {financeRole, false},

	cofferv1connect.SagaServiceStartSagaProcedure:      {serviceRole, false},
	cofferv1connect.SagaServiceGetSagaProcedure:        {readerRoles, false},
	cofferv1connect.SagaServiceListSagasProcedure:      {readerRoles, false},
	cofferv1connect.SagaServiceCompensateSagaProcedure: {serviceRole, false},
	cofferv1connect.SagaServiceRetrySagaProcedure:      {operatorOnly, false},
	cofferv1connect.SagaServiceStopSagaProcedure:       {operatorOnly, false},
	cofferv1connect.SagaServiceResumeSagaProcedure:     {operatorOnly, false},
	cofferv1connect.SagaServiceSettleSagaStepProcedure: {operatorOnly, false},

	cofferv1connect.ApprovalServiceSetApprovalPolicyProcedure: {operatorOnly, false},
	cofferv1connect.ApprovalServiceGetApprovalPolicyProcedure: {readerRoles | staffRoles, false},
	cofferv1connect.ApprovalServiceListApprovalsProcedure:     {readerRoles | staffRoles, false},
	cofferv1connect.ApprovalServiceGetApprovalProcedure:       {readerRoles | staffRoles, false},
	cofferv1connect.ApprovalServiceApproveProcedure:           {access.Approver, false},
	cofferv1connect.ApprovalServiceRejectProcedure:            {access.Approver | proposerRole | marketingRole | supportRole, false},

	cofferv1connect.KeyServiceCreateKeyProcedure: {operatorOnly, false},
	cofferv1connect.KeyServiceListKeysProcedure:  {auditorRole, false},
	cofferv1connect.KeyServiceRotateKeyProcedure: {operatorOnly, false},
	cofferv1connect.KeyServiceRevokeKeyProcedure: {operatorOnly, false},

	cofferv1connect.EventServiceSubscribeProcedure: {readerRoles, false},

	cofferv1connect.SinkServiceCreateSinkProcedure:  {operatorOnly, false},
	cofferv1connect.SinkServiceUpdateSinkProcedure:  {operatorOnly, false},
	cofferv1connect.SinkServiceGetSinkProcedure:     {auditorRole, false},
	cofferv1connect.SinkServiceListSinksProcedure:   {auditorRole, false},
	cofferv1connect.SinkServicePauseSinkProcedure:   {operatorOnly, false},
	cofferv1connect.SinkServiceResumeSinkProcedure:  {operatorOnly, false},
	cofferv1connect.SinkServiceRewindSinkProcedure:  {operatorOnly, false},
	cofferv1connect.SinkServicePingSinkProcedure:    {operatorOnly, false},
	cofferv1connect.SinkServiceDeleteSinkProcedure:  {operatorOnly, false},
	cofferv1connect.SinkServiceListParkedProcedure:  {auditorRole, false},
	cofferv1connect.SinkServiceGetParkedProcedure:   {auditorRole, false},
	cofferv1connect.SinkServiceRetryParkedProcedure: {operatorOnly, false},
	cofferv1connect.SinkServiceSkipParkedProcedure:  {operatorOnly, false},
	cofferv1connect.SinkServiceListSkippedProcedure: {auditorRole, false},

	cofferv1connect.LedgerServiceListEntriesProcedure:  {auditorRole | financeRole, false},
	cofferv1connect.LedgerServiceReplayProcedure:       {auditorRole | financeRole, false},
	cofferv1connect.LedgerServiceExplainOrderProcedure: {readerRoles | orderStaff, false},
	cofferv1connect.LedgerServiceLocateProcedure:       {regionRole, false},
	cofferv1connect.LedgerServiceListRefusalsProcedure: {readerRoles | staffRoles, false},
	cofferv1connect.LedgerServiceVerifyChainProcedure:  {auditorRole | financeRole, false},
	cofferv1connect.LedgerServiceReconcileProcedure:    {financeRole, false},

	cofferv1connect.ImportServiceImportRecordsProcedure:     {operatorOnly, false},
	cofferv1connect.ImportServiceListImportTargetsProcedure: {operatorOnly, false},

	cofferv1connect.ReportServiceGetSalesProcedure: {readerRoles | staffRoles, false},

	cofferv1connect.ReportServiceGetCodeSalesProcedure: {readerRoles | staffRoles, false},
	cofferv1connect.ReportServiceGetReportProcedure:    {reviewerRoles | financeRole, false},
	cofferv1connect.ReportServiceExportProcedure:       {auditorRole | marketingRole | financeRole, false},

	cofferv1connect.CaseServiceListCasesProcedure:     {reviewerRoles | financeRole, false},
	cofferv1connect.CaseServiceGetCaseProcedure:       {reviewerRoles | orderStaff, false},
	cofferv1connect.CaseServiceExportCaseProcedure:    {auditorRole | financeRole, false},
	cofferv1connect.CaseServiceCloseCaseProcedure:     {financeRole, false},
	cofferv1connect.CaseServiceRestoreEventsProcedure: {operatorOnly, false},

	cofferv1connect.CustomerServiceExportCustomerProcedure: {operatorOnly, false},
	cofferv1connect.CustomerServiceEraseCustomerProcedure:  {operatorOnly, false},
	cofferv1connect.CustomerServiceGetErasureProcedure:     {auditorRole, false},

	cofferv1connect.OperatorServiceAuditProcedure:         {auditorRole, true},
	cofferv1connect.OperatorServiceRebuildExpiryProcedure: {operatorOnly, true},
	cofferv1connect.OperatorServiceGetStatusProcedure:     {monitorRoles, true},
	cofferv1connect.OperatorServiceGetClusterProcedure:    {monitorRoles, true},
	cofferv1connect.OperatorServiceDrainNodeProcedure:     {operatorOnly, true},
	cofferv1connect.OperatorServiceGetClockProcedure:      {monitorRoles, true},
	cofferv1connect.OperatorServiceAdvanceClockProcedure:  {operatorOnly, true},
	cofferv1connect.OperatorServiceGoLiveProcedure:        {operatorOnly, true},
	cofferv1connect.OperatorServiceTakeSnapshotProcedure:  {operatorOnly, true},
	cofferv1connect.OperatorServicePlanArchiveProcedure:   {auditorRole, true},
	cofferv1connect.OperatorServiceSetRegionProcedure:     {operatorOnly, true},
	cofferv1connect.OperatorServiceListRegionsProcedure:   {monitorRoles, true},
	cofferv1connect.OperatorServiceDrainRegionProcedure:   {operatorOnly, true},
}

// PermittedRoles returns the roles that may call a procedure, and whether the call requires a token for all tenants.
// It returns no roles for an unknown procedure.
func PermittedRoles(procedure string) (roles access.Roles, allTenants bool) {
	p, ok := permissions[procedure]
	if !ok {
		return 0, false
	}
	return p.roles | access.Operator, p.allTenants
}

// metricsPermission guards the metrics and profiling endpoints.
var metricsPermission = permission{monitorRoles, true}

// reflectionPermission guards gRPC reflection, which accepts any role.
var reflectionPermission = permission{access.AllRoles(), false}
