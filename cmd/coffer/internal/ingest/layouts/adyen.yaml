# Adyen: the settlement details report. The payment's id is the merchant reference.
# Types: https://docs.adyen.com/reporting/settlement-reconciliation/transaction-level/settlement-details-report
kind: statement
columns:
  payment: Merchant Reference
  reference: Psp Reference
  modification: Modification Reference
  credit: Gross Credit (GC)
  debit: Gross Debit (GC)
  currency: Gross Currency
  date: Creation Date
  type: Type
optional: [modification]
types:
  paid: [Settled, SettledExternallyWithInfo]
  returned: [Refunded, Chargeback, SecondChargeback, CaptureFailed, SettledReversed, RefundedExternallyWithInfo, ChargebackExternallyWithInfo]
  reversed: [ChargebackReversed, RefundedReversed, RefundFailed, RefundNotCleared, ChargebackReversedExternallyWithInfo]
  review: [ManualCorrected, SettledInstallment, RefundedInstallment]
  ignored: [
    Fee, MiscCosts, PaymentCost, SettleCost, AuthorisationSchemeFee, InvoiceDeduction,
    MerchantPayout, MerchantPayin, MerchantPayinReversed, BankInstructionReturned, InternalCompanyPayout, EpaPaid, MatchedStatement,
    Balancetransfer, DepositCorrection, ReserveAdjustment, PaidOut, PaidOutReversed]
