# PayPal: the activity download or the monthly statement, in English. The payment's id is the invoice number.
# The order of day and month depends on the account's country; set date_order if a file does not show it.
# Types: https://developer.paypal.com/docs/reports/reference/tcodes/
kind: statement
columns:
  payment: [Invoice Number, Invoice ID]
  reference: Transaction ID
  amount: Gross
  currency: Currency
  date: Date
  type: [Type, Description]
  status: Status
optional: [status]
types:
  paid: &payments [
    Express Checkout Payment, Website Payment, General Payment, Mobile Payment, Subscription Payment, PreApproved Payment Bill User Payment,
    Direct Credit Card Payment, Virtual Terminal Payment, eBay Auction Payment, Donation Payment, PayPal Here Payment]
  returned: [Payment Refund, Payment Reversal, Chargeback, Instant Payment Review (IPR) reversal]
  reversed: [Chargeback Reversal, Reimbursement of Chargeback]
  review: [General Account Correction, General Account Adjustment, Charge-off Adjustment, General Reversal]
  ignored: [
    Chargeback Fee, Dispute Fee, Partner Fee, Payment Fee, Fee Reversal, Fee Refund, General Bonus, Mass Pay Payment, Postage Payment,
    General Withdrawal, User Initiated Withdrawal, Auto-sweep, Bank Deposit to PP Account, General Credit Card Deposit, General Credit Card Withdrawal,
    General PayPal Debit Card Transaction, General Currency Conversion, User Initiated Currency Conversion,
    Hold on Balance for Dispute Investigation, Cancellation of Hold for Dispute Resolution, Hold on Available Balance,
    General Hold, General Hold Release, General Account Hold, Reversal of General Account Hold, Account Hold for Open Authorization,
    Account Hold for ACH Deposit, Reserve Hold, Reserve Release, Payment Hold, Payment Release, Payment Review Hold, Payment Review Release,
    General Authorization, ReAuthorization, Void of Authorization, Order, Shopping Cart Item, Invoice Sent, Invoice Received, Request Sent, Request Received]
purchases: # of the shop itself, if the money moves the other way
  paid: *payments
  returned: [Payment Refund]
statuses:
  booked: [Completed, Cleared, Refunded, Partially Refunded, Reversed]
  review: [Pending, Held, Uncleared, Unclaimed]
  ignored: [Denied, Failed, Canceled, Cancelled, Expired, Removed]
