package procedures

import (
	api "github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// The roles of the table.
const (
	operatorOnly = access.Roles(0) // empty, because operators are always permitted

	service  = access.Service
	proposer = access.Proposer
	approver = access.Approver
	auditor  = access.Auditor
	region   = access.Region
	monitors = auditor | access.Monitor

	checkout  = access.Checkout
	gateway   = access.Gateway
	limiter   = access.Limiter
	marketing = access.Marketing
	support   = access.Support
	finance   = access.Finance
)

// Sets of roles, which also say what a response may show.
const (
	Reviewers  = auditor | approver | proposer
	Readers    = Reviewers | service
	OrderStaff = support | finance // the staff who may see orders, wallets and customers
	Staff      = marketing | OrderStaff
)

// table has the row of every procedure. Its roles follow these rules:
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
//   - The job roles (checkout, gateway, limiter, marketing, support and finance) have only the calls that their work needs.
//     Package server narrows some of them by the request.
var table = map[string]Row{
	api.BudgetServiceCreateBudgetProcedure:      {Roles: marketing, Kind: Command, Keys: AnyKey},
	api.BudgetServiceGetBudgetProcedure:         {Roles: Readers | Staff, Keys: AnyKey, Lookup: true},
	api.BudgetServiceListBudgetsProcedure:       {Roles: Readers | Staff, Keys: AnyKey},
	api.BudgetServiceFundBudgetProcedure:        {Roles: proposer | marketing, Kind: Command, Keys: AnyKey},
	api.BudgetServiceDefundBudgetProcedure:      {Roles: proposer | marketing, Kind: Command, Keys: AnyKey},
	api.BudgetServiceFreezeBudgetProcedure:      {Roles: marketing | support, Kind: Command, Keys: AnyKey},
	api.BudgetServiceUnfreezeBudgetProcedure:    {Roles: proposer | marketing, Kind: Command, Keys: AnyKey},
	api.BudgetServiceCloseBudgetProcedure:       {Roles: proposer | marketing, Kind: Command, Keys: AnyKey},
	api.BudgetServiceUpdateBudgetProcedure:      {Roles: proposer | marketing, Kind: Command, Keys: AnyKey},
	api.BudgetServiceListBudgetChangesProcedure: {Roles: auditor | marketing | finance, Keys: AnyKey},
	api.BudgetServiceReshardBudgetProcedure:     {Roles: proposer, Kind: Command, Keys: AnyKey},
	api.BudgetServiceGetBucketsProcedure:        {Roles: auditor | finance, Keys: AnyKey},
	api.BudgetServiceGetSpendingProcedure:       {Roles: Readers | Staff, Keys: AnyKey},
	api.BudgetServiceGetSharesProcedure:         {Roles: Readers | region | Staff},
	api.BudgetServiceSendShareProcedure:         {Roles: operatorOnly, Kind: Command},
	api.BudgetServiceReceiveShareProcedure:      {Roles: region, Kind: Command},
	api.BudgetServiceRecoverShareProcedure:      {Roles: proposer, Kind: Command},

	api.ReservationServicePriceCartProcedure:           {Roles: service | checkout | approver | marketing, Kind: Check, NewWork: true},
	api.ReservationServiceHoldCartProcedure:            {Roles: service | checkout, Kind: Command, NewWork: true},
	api.ReservationServiceHoldOrderProcedure:           {Roles: service | checkout, Kind: Command, NewWork: true},
	api.ReservationServiceCommitOrderProcedure:         {Roles: service | checkout, Kind: Command},
	api.ReservationServiceReleaseOrderProcedure:        {Roles: service | checkout | support, Kind: Command},
	api.ReservationServiceRefundOrderProcedure:         {Roles: service | proposer | checkout | support, Kind: Command},
	api.ReservationServiceReversePaymentProcedure:      {Roles: service | proposer | checkout | support, Kind: Command},
	api.ReservationServiceListOrdersProcedure:          {Roles: Readers | OrderStaff},
	api.ReservationServiceListOrdersToCollectProcedure: {Roles: Readers | OrderStaff},
	api.ReservationServiceListOwingOrdersProcedure:     {Roles: Readers | OrderStaff},
	api.ReservationServiceGetOrderProcedure:            {Roles: Readers | checkout | OrderStaff, Lookup: true},
	api.ReservationServiceReserveProcedure:             {Roles: service, Kind: Command},
	api.ReservationServiceCommitProcedure:              {Roles: service | proposer, Kind: Command},
	api.ReservationServiceExtendProcedure:              {Roles: service | checkout, Kind: Command},
	api.ReservationServiceReleaseProcedure:             {Roles: service | proposer | support, Kind: Command},
	api.ReservationServiceReclaimProcedure:             {Roles: service | proposer, Kind: Command},
	api.ReservationServiceReverseProcedure:             {Roles: service | proposer | support, Kind: Command},
	api.ReservationServiceReinstateProcedure:           {Roles: service | proposer, Kind: Command},
	api.ReservationServiceResolveProcedure:             {Roles: service, Kind: Command},
	api.ReservationServiceGetReservationProcedure:      {Roles: Readers | OrderStaff, Lookup: true},
	api.ReservationServiceListReservationsProcedure:    {Roles: Readers | OrderStaff, Keys: AnyKey},
	api.ReservationServiceFindReservationsProcedure:    {Roles: Readers | OrderStaff},
	api.ReservationServicePreviewProcedure:             {Roles: Readers | checkout | Staff, Keys: AnyKey, Itemized: true},
	api.ReservationServiceExecuteBulkProcedure:         {Roles: service | proposer, Kind: Command, Itemized: true},
	api.ReservationServiceExecuteProcedure:             {Roles: service | proposer | checkout | gateway | OrderStaff, Kind: Command, Itemized: true},

	api.LimitServiceCreateLimitProcedure:   {Roles: marketing, Logged: true},
	api.LimitServiceUpdateLimitProcedure:   {Roles: marketing | support | limiter, Logged: true},
	api.LimitServiceDeleteLimitProcedure:   {Roles: marketing, Logged: true},
	api.LimitServiceGetLimitProcedure:      {Roles: Readers | Staff | limiter},
	api.LimitServiceListLimitsProcedure:    {Roles: Readers | Staff | limiter},
	api.LimitServiceGetLimitUsageProcedure: {Roles: Readers | Staff | limiter},

	// Marketing may not see subjects, which even the page tokens spell out.
	api.LimitServiceListLimitExceptionsProcedure: {Roles: Readers | OrderStaff | limiter},

	api.CouponServiceCreateCodeProcedure:         {Roles: service | marketing, Keys: AnyKey, Logged: true},
	api.CouponServiceCheckCodeProcedure:          {Roles: Readers | checkout | support, Kind: Check, NewWork: true},
	api.CouponServiceCheckCodesProcedure:         {Roles: Readers | checkout | support, Kind: Check, Itemized: true},
	api.CouponServiceGetCodeProcedure:            {Roles: Readers | Staff, Keys: AnyKey, Lookup: true},
	api.CouponServiceListCodesProcedure:          {Roles: Readers | Staff, Keys: AnyKey},
	api.CouponServiceListCustomerCodesProcedure:  {Roles: Readers | OrderStaff | checkout},
	api.CouponServiceClaimCodeProcedure:          {Roles: service | checkout, Keys: AnyKey, NeedsLive: true},
	api.CouponServiceClaimCodesProcedure:         {Roles: service | checkout, Keys: AnyKey, NeedsLive: true, Itemized: true},
	api.CouponServiceGetCodeStockProcedure:       {Roles: Readers | Staff, Keys: AnyKey},
	api.CouponServiceUpdateCodeProcedure:         {Roles: proposer | marketing | support, Keys: AnyKey, Logged: true, Lookup: true},
	api.CouponServiceUpdateCodeBatchProcedure:    {Roles: proposer | marketing, Keys: AnyKey, Logged: true},
	api.CouponServiceFindGiftCardsProcedure:      {Roles: proposer | OrderStaff, Logged: true},
	api.CouponServiceGetCodeRedemptionsProcedure: {Roles: Readers | Staff, Keys: AnyKey},
	api.CouponServiceRevokeCodeProcedure:         {Roles: marketing | support, Keys: AnyKey, Logged: true, Lookup: true},
	api.CouponServiceGenerateCodesProcedure:      {Roles: marketing, Keys: AnyKey, Logged: true},
	api.CouponServiceImportCodesProcedure:        {Roles: marketing, Keys: AnyKey, Logged: true},
	api.CouponServiceIssueCodesProcedure:         {Roles: marketing, Keys: AnyKey, Logged: true},
	api.CouponServiceGetCodeBatchProcedure:       {Roles: Readers | Staff, Keys: AnyKey},
	api.CouponServiceListCodeBatchesProcedure:    {Roles: Readers | Staff, Keys: AnyKey},
	api.CouponServiceCancelCodeBatchProcedure:    {Roles: marketing, Keys: AnyKey, Logged: true},

	api.CreditServiceCreateWalletProcedure: {Roles: service | support, Kind: Command, Keys: AnyKey},
	api.CreditServiceGrantProcedure:        {Roles: service | proposer | support, Kind: Command, Keys: AnyKey},
	api.CreditServiceVoidGrantProcedure:    {Roles: service | proposer, Kind: Command, Keys: AnyKey},
	api.CreditServiceUndoVoidProcedure:     {Roles: service | proposer, Kind: Command, Keys: AnyKey},
	api.CreditServiceUpdateGrantProcedure:  {Roles: service | proposer, Kind: Command, Keys: AnyKey},
	api.CreditServiceSetPlanProcedure:      {Roles: service | proposer, Kind: Command, Keys: AnyKey},
	api.CreditServiceEndPlanProcedure:      {Roles: service, Kind: Command, Keys: AnyKey},
	api.CreditServiceUpdateWalletProcedure: {Roles: service | proposer, Kind: Command, Keys: AnyKey},
	api.CreditServiceGetWalletProcedure:    {Roles: Readers | OrderStaff | gateway, Keys: AnyKey, Lookup: true},
	api.CreditServiceListWalletsProcedure:  {Roles: Readers | OrderStaff, Keys: AnyKey},
	api.CreditServiceStatementProcedure:    {Roles: Readers | OrderStaff, Keys: AnyKey, Lookup: true},
	api.CreditServiceChargeProcedure:       {Roles: service | gateway, Kind: Command},
	api.CreditServiceRefundProcedure:       {Roles: service | proposer | support, Kind: Command},
	api.CreditServiceReclaimProcedure:      {Roles: service | proposer, Kind: Command},
	api.CreditServiceHoldProcedure:         {Roles: service | gateway, Kind: Command, NewWork: true},
	api.CreditServiceSettleProcedure:       {Roles: service | gateway, Kind: Command},
	api.CreditServiceReleaseHoldProcedure:  {Roles: service | support | gateway, Kind: Command},
	api.CreditServiceGetJobProcedure:       {Roles: Readers | OrderStaff, Lookup: true},

	api.CreditServiceSyncPaymentProcedure:     {Roles: service, Kind: Command, Keys: AnyKey},
	api.CreditServiceMergeWalletsProcedure:    {Roles: service | proposer, Kind: Command},
	api.CreditServiceTransferCreditsProcedure: {Roles: service | proposer, Kind: Command},
	api.CreditServiceSellGiftCardProcedure:    {Roles: service, Kind: Command, Logged: true},
	api.CreditServiceRedeemCodeProcedure:      {Roles: service, Kind: Command, Lookup: true},
	api.CreditServiceExtendGiftCardProcedure:  {Roles: service | proposer, Kind: Command, Lookup: true},
	api.CreditServiceReplaceGiftCardProcedure: {Roles: operatorOnly, Kind: Command, Logged: true, Lookup: true},

	api.QueueServiceEnqueueProcedure:           {Roles: service},
	api.QueueServiceLeaseProcedure:             {Roles: service},
	api.QueueServiceWorkProcedure:              {Roles: service, Kind: WorkStream},
	api.QueueServiceExtendLeaseProcedure:       {Roles: service},
	api.QueueServiceCompleteProcedure:          {Roles: service},
	api.QueueServiceFailProcedure:              {Roles: service},
	api.QueueServiceReturnLeaseProcedure:       {Roles: service},
	api.QueueServiceGetQueueJobProcedure:       {Roles: Readers},
	api.QueueServiceListJobsProcedure:          {Roles: Readers},
	api.QueueServiceListQueuesProcedure:        {Roles: Readers},
	api.QueueServiceListDeadLettersProcedure:   {Roles: Readers},
	api.QueueServiceReplayDeadLetterProcedure:  {Roles: operatorOnly, Logged: true},
	api.QueueServiceDiscardDeadLetterProcedure: {Roles: operatorOnly, Logged: true},

	api.FactServiceSubmitFactsProcedure: {Roles: service | checkout, Itemized: true},
	api.FactServiceGetFactProcedure:     {Roles: Readers | checkout | OrderStaff},
	api.FactServiceListFactsProcedure:   {Roles: Readers | finance},
	api.FactServiceRetryFactProcedure:   {Roles: operatorOnly, Logged: true},
	api.FactServiceResolveFactProcedure: {Roles: operatorOnly, Logged: true},

	api.PaymentServiceStartPaymentProcedure:  {Roles: service | checkout},
	api.PaymentServiceReportPaymentProcedure: {Roles: service | checkout},
	api.PaymentServiceRefundPaymentProcedure: {Roles: service | checkout},
	api.PaymentServiceSettlePaymentProcedure: {Roles: proposer, Logged: true},
	api.PaymentServiceGetPaymentProcedure:    {Roles: Readers | checkout | OrderStaff},
	api.PaymentServiceListPaymentsProcedure:  {Roles: Readers | OrderStaff},
	api.PaymentServiceSetChannelProcedure:    {Roles: operatorOnly, Logged: true},
	api.PaymentServiceGetChannelProcedure:    {Roles: Readers | finance},
	api.PaymentServiceListChannelsProcedure:  {Roles: Readers | finance},
	api.PaymentServiceDeleteChannelProcedure: {Roles: operatorOnly, Logged: true},

	api.PaymentServiceBookStatementProcedure:    {Roles: service | finance},
	api.PaymentServiceCloseStatementProcedure:   {Roles: service | finance},
	api.PaymentServiceListStatementsProcedure:   {Roles: Readers | finance},
	api.PaymentServiceResolveStatementProcedure: {Roles: finance, Logged: true},

	api.SagaServiceStartSagaProcedure:      {Roles: service, NeedsLive: true},
	api.SagaServiceGetSagaProcedure:        {Roles: Readers},
	api.SagaServiceListSagasProcedure:      {Roles: Readers},
	api.SagaServiceCompensateSagaProcedure: {Roles: service, Logged: true},
	api.SagaServiceRetrySagaProcedure:      {Roles: operatorOnly, Logged: true},
	api.SagaServiceStopSagaProcedure:       {Roles: operatorOnly, Logged: true},
	api.SagaServiceResumeSagaProcedure:     {Roles: operatorOnly, Logged: true},
	api.SagaServiceSettleSagaStepProcedure: {Roles: operatorOnly, Logged: true},

	api.ApprovalServiceSetApprovalPolicyProcedure: {Roles: operatorOnly, Logged: true},
	api.ApprovalServiceGetApprovalPolicyProcedure: {Roles: Readers | Staff},
	api.ApprovalServiceListApprovalsProcedure:     {Roles: Readers | Staff},
	api.ApprovalServiceGetApprovalProcedure:       {Roles: Readers | Staff, Keys: AnyKey},
	api.ApprovalServiceApproveProcedure:           {Roles: approver, Keys: NoKey, Logged: true},
	api.ApprovalServiceRejectProcedure:            {Roles: approver | proposer | marketing | support | finance, Logged: true},

	api.KeyServiceCreateKeyProcedure: {Roles: operatorOnly, Keys: NoKey, Logged: true},
	api.KeyServiceListKeysProcedure:  {Roles: auditor},
	api.KeyServiceRotateKeyProcedure: {Roles: operatorOnly, Keys: NoKey, Logged: true},
	api.KeyServiceRevokeKeyProcedure: {Roles: operatorOnly, Keys: NoKey, Logged: true},

	api.EventServiceSubscribeProcedure: {Roles: Readers, Kind: EventStream},

	api.SinkServiceCreateSinkProcedure:  {Roles: operatorOnly, Logged: true},
	api.SinkServiceUpdateSinkProcedure:  {Roles: operatorOnly, Logged: true},
	api.SinkServiceGetSinkProcedure:     {Roles: auditor},
	api.SinkServiceListSinksProcedure:   {Roles: auditor},
	api.SinkServicePauseSinkProcedure:   {Roles: operatorOnly, Logged: true},
	api.SinkServiceResumeSinkProcedure:  {Roles: operatorOnly, Logged: true},
	api.SinkServiceRewindSinkProcedure:  {Roles: operatorOnly, Logged: true},
	api.SinkServicePingSinkProcedure:    {Roles: operatorOnly, Logged: true},
	api.SinkServiceDeleteSinkProcedure:  {Roles: operatorOnly, Logged: true},
	api.SinkServiceListParkedProcedure:  {Roles: auditor},
	api.SinkServiceGetParkedProcedure:   {Roles: auditor},
	api.SinkServiceRetryParkedProcedure: {Roles: operatorOnly, Logged: true},
	api.SinkServiceSkipParkedProcedure:  {Roles: operatorOnly, Logged: true},
	api.SinkServiceListSkippedProcedure: {Roles: auditor},

	api.LedgerServiceListEntriesProcedure:  {Roles: auditor | finance, Keys: AnyKey},
	api.LedgerServiceReplayProcedure:       {Roles: auditor | finance, Kind: Scan, Keys: AnyKey},
	api.LedgerServiceExplainOrderProcedure: {Roles: Readers | OrderStaff, Lookup: true},
	api.LedgerServiceLocateProcedure:       {Roles: region},
	api.LedgerServiceListRefusalsProcedure: {Roles: Readers | Staff, Keys: AnyKey},
	api.LedgerServiceVerifyChainProcedure:  {Roles: auditor | finance, Kind: Scan, ScanBytes: 32 << 20, Keys: AnyKey},
	api.LedgerServiceReconcileProcedure:    {Roles: finance, Kind: Scan},

	api.ImportServiceImportRecordsProcedure:     {Roles: operatorOnly, Logged: true},
	api.ImportServiceListImportTargetsProcedure: {Roles: operatorOnly, Logged: true},

	api.ReportServiceGetSalesProcedure:     {Roles: Readers | Staff},
	api.ReportServiceGetCodeSalesProcedure: {Roles: Readers | Staff, Kind: Scan},
	api.ReportServiceGetReportProcedure:    {Roles: Reviewers | finance, Kind: Scan, Keys: AnyKey},
	api.ReportServiceExportProcedure:       {Roles: auditor | marketing | finance, Kind: Scan, ScanBytes: 32 << 20, Keys: AnyKey, Logged: true},

	api.CaseServiceListCasesProcedure:     {Roles: Reviewers | finance},
	api.CaseServiceGetCaseProcedure:       {Roles: Reviewers | OrderStaff},
	api.CaseServiceExportCaseProcedure:    {Roles: auditor | finance, Kind: Scan, Logged: true},
	api.CaseServiceCloseCaseProcedure:     {Roles: finance, Logged: true},
	api.CaseServiceRestoreEventsProcedure: {Roles: operatorOnly, Logged: true},

	api.CustomerServiceExportCustomerProcedure: {Roles: operatorOnly, Kind: Scan, Logged: true},
	api.CustomerServiceEraseCustomerProcedure:  {Roles: operatorOnly, Logged: true},
	api.CustomerServiceGetErasureProcedure:     {Roles: auditor},

	api.OperatorServiceAuditProcedure:         {Roles: auditor, AllTenants: true, Kind: Scan, ScanBytes: 128 << 20},
	api.OperatorServiceRebuildExpiryProcedure: {Roles: operatorOnly, AllTenants: true, Kind: Scan},
	api.OperatorServiceGetStatusProcedure:     {Roles: monitors, AllTenants: true},
	api.OperatorServiceGetClusterProcedure:    {Roles: monitors, AllTenants: true},
	api.OperatorServiceDrainNodeProcedure:     {Roles: operatorOnly, AllTenants: true},
	api.OperatorServiceGetClockProcedure:      {Roles: monitors, AllTenants: true},
	api.OperatorServiceAdvanceClockProcedure:  {Roles: operatorOnly, AllTenants: true},
	api.OperatorServiceGoLiveProcedure:        {Roles: operatorOnly, AllTenants: true},
	api.OperatorServiceTakeSnapshotProcedure:  {Roles: operatorOnly, AllTenants: true, Kind: Scan},
	api.OperatorServicePlanArchiveProcedure:   {Roles: auditor, AllTenants: true, Kind: Scan},
	api.OperatorServiceSetRegionProcedure:     {Roles: operatorOnly, AllTenants: true},
	api.OperatorServiceListRegionsProcedure:   {Roles: monitors, AllTenants: true},
	api.OperatorServiceDrainRegionProcedure:   {Roles: operatorOnly, AllTenants: true},
}
